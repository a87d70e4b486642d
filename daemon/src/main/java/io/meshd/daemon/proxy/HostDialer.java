package io.meshd.daemon.proxy;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.ports.PortForward;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Parsed;
import io.meshd.netio.netlink.SocketOwner;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;

/** Connects by the host's own network and resolver, also to loopback. Thread-safe. */
public final class HostDialer {

    /** Each takes a thread. A browser that asks a silent name server for dozens of names must not stall others. */
    private static final int LOOKUPS_MAX = 512;

    private final Semaphore lookups = new Semaphore(LOOKUPS_MAX);

    /** Makes an unconnected socket. */
    public interface Sockets {
        Socket open() throws IOException;
    }

    /** Connects to the first address that answers. */
    public Socket connect(HostPort target, Sockets sockets) throws IOException {
        return connect(target, sockets, Preparation.none());
    }

    Socket connect(HostPort target, Sockets sockets, Preparation beforeConnect) throws IOException {
        List<InetAddress> addresses = addresses(target);
        IOException first = null;
        for (InetAddress address : addresses) {
            Socket socket = sockets.open();
            try {
                beforeConnect.prepare(socket, address);
                socket.connect(new InetSocketAddress(address, target.port()),
                        address.equals(addresses.getLast()) ? Dialer.CONNECT_MILLIS : Dialer.NEXT_MILLIS);
                return socket;
            } catch (IOException e) {
                socket.close();
                first = first == null ? e : first;
            }
        }
        throw Objects.requireNonNull(first);
    }

    static Socket direct() {
        return new Socket(Proxy.NO_PROXY);
    }

    /** Gets each socket that is tried. */
    interface Preparation {
        void prepare(Socket socket, InetAddress target) throws IOException;

        static Preparation none() {
            return (_, _) -> {};
        }
    }

    /** Where datagrams for a target go. A service of this host may listen at only one of the addresses of localhost. */
    InetSocketAddress datagramTarget(HostPort target) throws IOException {
        List<InetSocketAddress> all = addresses(target).stream()
                .map(address -> new InetSocketAddress(address, target.port())).toList();
        return target.host().equals(PortForward.LOCALHOST) && SocketOwner.isKnown()
                ? all.stream().filter(SocketOwner::takesDatagrams).findFirst().orElse(all.getFirst())
                : all.getFirst();
    }

    List<InetAddress> addresses(HostPort target) throws IOException {
        return target.host().equals(PortForward.LOCALHOST)
                ? List.of(UserspaceConfig.LOOPBACK, InetAddress.ofLiteral("::1"))
                : lookUp(target.host());
    }

    /** Asks the host's resolver on a platform thread, because it would block the carrier of all connections. */
    List<InetAddress> lookUp(String name) throws IOException {
        if (IpAddress.parse(name) instanceof Parsed.Valid(IpAddress literal)) {
            return List.of(literal.toInetAddress());
        }
        FutureTask<List<InetAddress>> lookup = new FutureTask<>(() -> {
            try {
                return List.of(InetAddress.getAllByName(name));
            } finally {
                lookups.release();
            }
        });
        try {
            lookups.acquire();
            Thread.ofPlatform().daemon().name("meshd-names").start(lookup);
            return lookup.get();
        } catch (ExecutionException e) {
            throw (IOException) new UnknownHostException(name).initCause(e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }
}
