package io.meshd.daemon.sockets;

import io.meshd.identity.IpAddress;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;

/**
 * Makes blocking sockets on the mesh for a host without an interface. They work well with virtual threads. Peers reach
 * only the ports that are opened here. Thread-safe.
 */
public final class MeshSockets {
    private final SharedStack shared;
    private volatile Resolver resolver = _ -> List.of();

    /** Finds the addresses of a name, best first. */
    public interface Resolver {
        List<InetAddress> resolve(String name) throws IOException;
    }

    public MeshSockets(SharedStack shared) {
        this.shared = shared;
    }

    public void resolver(Resolver names) {
        resolver = names;
    }

    /** The addresses of a name or a literal; at least one. */
    public List<InetAddress> resolve(String host) throws IOException {
        IpAddress literal = IpAddress.parse(host.replaceFirst("^\\[(.*)]$", "$1")).orNull();
        List<InetAddress> found = literal == null ? resolver.resolve(host) : List.of(literal.toInetAddress());
        if (found.isEmpty()) {
            throw new UnknownHostException(host);
        }
        return found;
    }

    /** A socket that is not connected yet. It looks up an unresolved address by the {@link Resolver}. */
    public Socket socket() throws IOException {
        return new StackSocket(new TcpSocketImpl(shared, this::resolve));
    }

    /** Connects to the first address of a host that answers. A timeout of zero means none. */
    public Socket connect(String host, int port, Duration timeout) throws IOException {
        Socket socket = socket();
        socket.connect(InetSocketAddress.createUnresolved(host, port),
                Math.clamp(timeout.toMillis(), 0, Integer.MAX_VALUE));
        return socket;
    }

    /** Opens a TCP port at all addresses of this host; any port for 0. */
    public ServerSocket listen(int port) throws IOException {
        ServerSocket server = new ServerSocket(new TcpSocketImpl(shared, this::resolve)) {
            @Override
            public Socket accept() throws IOException {
                Socket accepted = socket();
                implAccept(accepted);
                return accepted;
            }
        };
        server.bind(new InetSocketAddress(port));
        return server;
    }

    /** Opens a UDP port at all addresses of this host; any port for 0. */
    public DatagramSocket datagrams(int port) throws IOException {
        DatagramSocket socket = new DatagramSocket(new UdpSocketImpl(shared)) {};
        socket.bind(new InetSocketAddress(port));
        return socket;
    }
}
