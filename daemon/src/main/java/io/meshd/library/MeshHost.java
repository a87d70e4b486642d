package io.meshd.library;

import io.meshd.config.files.Home;
import io.meshd.config.ports.PortForward;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.proxy.ProgramPorts;
import io.meshd.daemon.runtime.EmbeddedDaemon;
import io.meshd.daemon.runtime.ExitHook;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Parsed;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.trust.policy.Party;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import javax.net.ServerSocketFactory;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * This program as a host of a mesh, without root or an interface. Thread-safe. Its sockets block, and suit virtual
 * threads. Peers reach only the ports that the program opens, as far as the policy allows.
 */
public final class MeshHost implements AutoCloseable {

    private static final Duration HOOKS_MAX = Duration.ofSeconds(30);

    private final EmbeddedDaemon daemon;
    private final MeshSockets sockets;
    private final ProgramPorts ports;
    /** A kernel delivers after its program has exited. This closes nothing, because other hooks may need the mesh. */
    private final ExitHook atExit;

    @SuppressWarnings("SystemOut")
    private MeshHost(EmbeddedDaemon daemon) {
        this.daemon = daemon;
        this.sockets = daemon.sockets();
        this.ports = daemon.ports();
        this.atExit = new ExitHook(hook -> {
            // A server may finish its requests in a hook.
            hook.awaitOthers(HOOKS_MAX);
            long ofPorts = ports.deliver();
            long missing = Math.max(ofPorts, sockets.deliverAtExit(patienceAfter(ofPorts)));
            if (missing > 0) {
                // The logging has shut down in a hook of its own.
                System.err.println("meshd: " + undelivered(missing));
            }
        });

    }

    /** A peer that has taken nothing for a whole wait gets no second one. */
    private static Duration patienceAfter(long missing) {
        return missing == 0 ? ProgramPorts.PATIENCE : Duration.ofSeconds(1);
    }

    private static String undelivered(long bytes) {
        return "peers did not acknowledge at least " + bytes + " bytes that were written";
    }

    /**
     * Starts the host, and first joins a mesh unless it is in one. So the same call serves each start.
     *
     * @param directory  keeps key, trust and configuration; created if missing
     * @param invitation the line of {@code meshd invite}, or the name of a file with it. It may be null or empty once the
     *                   host has joined
     * @throws IOException if the host cannot join or start; the message says what to do
     */
    public static MeshHost join(Path directory, @Nullable String invitation) throws IOException {
        if (invitation != null && !invitation.isBlank()) {
            return new MeshHost(EmbeddedDaemon.start(directory, invitation));
        }
        if (!Files.notExists(Home.at(directory.toAbsolutePath()).config())) {
            MeshHost host = open(directory);
            if (!host.daemon.snapshot().trust().peers().isEmpty()) {
                return host;
            }
            host.close();
        }
        throw new IOException("the invitation is empty: `meshd invite` on an administrator prints one");
    }

    /** Starts the host of a directory. In a new directory, this is a host without peers. */
    public static MeshHost open(Path directory) throws IOException {
        return new MeshHost(EmbeddedDaemon.start(directory, ""));
    }

    /** The name of this host. */
    public String name() {
        return daemon.snapshot().config().node().name();
    }

    /** The addresses of a name; at least one. For names outside the mesh, the system or the exit node is asked. */
    public List<InetAddress> resolve(String host) throws IOException {
        return sockets.resolve(host);
    }

    /** The same as {@link #resolve}, for OkHttp's {@code Dns}, which allows only this exception. */
    public List<InetAddress> lookup(String host) throws UnknownHostException {
        try {
            return resolve(host);
        } catch (UnknownHostException e) {
            throw e;
        } catch (IOException e) {
            throw (UnknownHostException) new UnknownHostException(host + ": " + e.getMessage()).initCause(e);
        }
    }

    /** The same in the form of {@link InetAddress#getAllByName}, for Apache's {@code DnsResolver}. */
    public InetAddress[] getAllByName(String host) throws UnknownHostException {
        return lookup(host).toArray(InetAddress[]::new);
    }

    /** Connects by TCP to a name or an address. */
    public Socket connect(String host, int port) throws IOException {
        return sockets.connect(host, port, Duration.ZERO);
    }

    /** For clients that make their own connections. */
    public SocketFactory socketFactory() {
        return new MeshSocketFactory(this);
    }

    /** Opens a TCP port in the mesh; any port for 0. */
    public ServerSocket listen(int port) throws IOException {
        return sockets.listen(port);
    }

    /** For servers that make their own listening sockets. */
    public ServerSocketFactory serverSocketFactory() {
        return new MeshServerSocketFactory(sockets);
    }

    /**
     * Lets peers reach a server of this machine, such as one built on NIO. It should listen only on loopback, where {@link
     * #peer(InetSocketAddress)} tells who each client is.
     *
     * @param port in the mesh; any port for 0
     */
    public MeshPort expose(int port, InetSocketAddress server) throws IOException {
        InetAddress address = server.getAddress();
        String host = address == null
                ? server.getHostString()
                : address.isAnyLocalAddress() ? PortForward.LOCALHOST : IpAddress.of(address).toString();
        return new MeshPort(ports.expose(leading(port, host, server.getPort())));
    }

    /**
     * Opens a free port at 127.0.0.1 that leads to a port in the mesh, for clients built on NIO. Only programs of this user
     * may connect.
     *
     * @throws IOException on other systems than Linux, which do not tell the user
     */
    public MeshPort forward(String host, int port) throws IOException {
        return new MeshPort(ports.forward(leading(0, host, port), false));
    }

    /** The same for all users of this machine, on any system. */
    public MeshPort forwardForAllUsers(String host, int port) throws IOException {
        return new MeshPort(ports.forward(leading(0, host, port), true));
    }

    private static PortForward leading(int from, String host, int port) {
        return switch (HostPort
                .parse((host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port)) {
            case Parsed.Valid(HostPort target) -> new PortForward(new PortForward.Port(false, from), target);
            case Parsed.Invalid<HostPort> invalid -> throw new IllegalArgumentException(invalid.message());
        };
    }

    /** Opens a proxy at a free port, for {@code java.net.http} and other clients that take one. */
    public MeshProxy proxy() throws IOException {
        String credentials = ports.credentials();
        return new MeshProxy(ports.proxy(), credentials);
    }

    /** Opens a UDP port in the mesh; any port for 0. */
    public DatagramSocket datagrams(int port) throws IOException {
        return sockets.datagrams(port);
    }

    /**
     * Who is at the other end of a socket of this mesh, or of an exposed server; see {@link #peer(InetAddress)}. Empty for
     * all other sockets.
     */
    public Optional<MeshPeer> peer(Socket socket) {
        return socket.getRemoteSocketAddress() instanceof InetSocketAddress client
                ? sockets.carries(socket) ? peer(client.getAddress()) : peer(client)
                : Optional.empty();
    }

    /**
     * Who is the client with this remote address of a server that {@link #expose} has opened. Empty for a program of this
     * machine, and once the connection has ended.
     */
    public Optional<MeshPeer> peer(InetSocketAddress client) {
        return Optional.ofNullable(ports.peer(client)).flatMap(this::peer);
    }

    /**
     * Who has this address now. Empty for a removed host, and for a machine behind a gateway, which must not get the
     * gateway's groups. The address proves something only if it comes from a socket of this mesh.
     */
    public Optional<MeshPeer> peer(InetAddress address) {
        Snapshot now = daemon.snapshot();
        IpAddress wanted = IpAddress.of(address);
        Party party = now.parties().members().stream()
                .filter(member -> member.addresses().stream().anyMatch(own -> own.contains(wanted))).findFirst()
                .orElse(null);
        PublicKey key = party == null ? null : party.key();
        if (party == null || key == null) {
            return now.trust().peers().stream().filter(peer -> now.addressesOf(peer.tunnelKey()).contains(wanted))
                    .findFirst().map(peer -> new MeshPeer(peer.name(), Set.of()));
        }
        TrustedPeer trusted = now.trust().peer(key);
        return Optional.of(
                new MeshPeer(trusted == null ? party.name() : trusted.name(), now.policy().policy().groupsOf(party)));
    }

    MeshSockets sockets() {
        return sockets;
    }

    /**
     * Closes all sockets, and waits while the peers take what was written. Then tells them, and ends all threads. The host
     * stays a member.
     *
     * @throws UncheckedIOException if written data was not delivered. The host is closed all the same
     */
    @Override
    public void close() {
        requireDelivered(() -> {
            long ofPorts = ports.deliver();
            // Their connections that are still open get a reset, so that no peer takes a part for the whole.
            ports.closeAll();
            long missing = Math.max(ofPorts, sockets.finish(patienceAfter(ofPorts)));
            daemon.close();
            atExit.close();
            return missing;
        });
    }

    /** A thread that was interrupted earlier, as by {@code shutdownNow}, still delivers. */
    static void requireDelivered(LongSupplier closing) {
        boolean wasInterrupted = Thread.interrupted();
        long missing = closing.getAsLong();
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
        if (missing > 0) {
            throw new UncheckedIOException(new SocketException(undelivered(missing)));
        }
    }
}
