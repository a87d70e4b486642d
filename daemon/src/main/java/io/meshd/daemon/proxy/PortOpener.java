package io.meshd.daemon.proxy;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.files.Home;
import io.meshd.config.files.Owner;
import io.meshd.config.ports.PortForward;
import io.meshd.config.ports.ProxyPassword;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.netio.netlink.SocketOwner;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** Opens the proxy, and forwarded and exposed ports, and decides who may use them. Thread-safe. */
final class PortOpener implements AutoCloseable {

    private static final int BACKLOG = 1_024;
    private static final Duration EVENT_AGAIN = Duration.ofMinutes(1);

    final MeshResolver resolver;
    final Dialer dialer;

    private final MeshSockets sockets;
    private final Home home;
    private final EventLog log;
    private final Faults faults;
    private final Splicer splicer = new Splicer();
    private final SocketOwner.Lookup owners = new SocketOwner.Lookup();
    private final List<ServerSocket> proxies = new CopyOnWriteArrayList<>();
    private final int user;

    PortOpener(MeshSockets sockets, Home home, EventLog log, Faults faults, NodeQueries node) throws IOException {
        this.sockets = sockets;
        this.home = home;
        this.log = log;
        this.faults = faults;
        this.user = Owner.ofThisProcess().uid();
        this.resolver = new MeshResolver(sockets, node);
        this.dialer = new Dialer(sockets, resolver);
        sockets.resolver(resolver);
    }

    ProxyPassword password() throws IOException {
        return ProxyPassword.readOrCreate(home);
    }

    /** {@code isShared} lets all users of this host in. Other machines always need the password. */
    OpenPort proxy(InetSocketAddress at, boolean isShared) throws IOException {
        ProxyHandler handler = new ProxyHandler(
                client -> client.getInetAddress().isLoopbackAddress() && (isShared || isUser(owner(client))),
                password(),
                dialer);
        ServerSocket server = new ServerSocket(at.getPort(), BACKLOG, at.getAddress());
        proxies.removeIf(ServerSocket::isClosed);
        proxies.add(server);
        return OpenPort.tcp(server, OpenPort.Delivered.REQUESTS, handler, splicer, faults);
    }

    OpenPort forward(PortForward forward, boolean isShared) throws IOException {
        int port = forward.port().number();
        if (forward.port().isUdp()) {
            return DatagramFlows.start(new DatagramSocket(port, UserspaceConfig.LOOPBACK),
                    from -> isShared || admits(forward, SocketOwner.ofDatagram(from)),
                    datagrams(forward, Dialer.Scope.MESH), faults);
        }
        Runnable onRefusal = () -> tell(forward,
                "refused a request that came from a foreign web page, or was not for localhost");
        return OpenPort.tcp(new ServerSocket(port, BACKLOG, UserspaceConfig.LOOPBACK), OpenPort.Delivered.REQUESTS,
                client -> isShared || admits(forward, owner(client))
                        ? new Splicer.Target(connect(forward, Dialer.Scope.MESH_OR_LAN, Dialer.Preparation.none()),
                                new BrowserCheck(client, resolver.spellings(forward.target().host()), onRefusal),
                                Splicer.Opening.none())
                        : null,
                splicer, faults);
    }

    /** {@code clients} is null if nobody asks who they are. */
    OpenPort expose(PortForward forward, @Nullable ExposedClients clients) throws IOException {
        int port = forward.port().number();
        if (forward.port().isUdp()) {
            return DatagramFlows.start(sockets.datagrams(port), _ -> true, datagrams(forward, Dialer.Scope.HOST),
                    faults);
        }
        // A program that closes its own port wants no more requests.
        return OpenPort.tcp(sockets.listen(port),
                clients == null ? OpenPort.Delivered.BOTH : OpenPort.Delivered.RESPONSES, peer -> {
                    Socket service = connect(forward, Dialer.Scope.HOST, clients == null
                            ? Dialer.Preparation.none()
                            : (socket, address) -> clients.add(socket, address, peer.getInetAddress()));
                    if (service.getInetAddress().isLoopbackAddress()
                            && proxies.stream()
                                    .anyMatch(
                                            proxy -> !proxy.isClosed() && proxy.getLocalPort() == service.getPort())) {
                        service.close();
                        tell(forward, "refused a peer, which would get the rights of this host from its proxy");
                        return null;
                    }
                    return new Splicer.Target(service);
                }, splicer, faults);
    }

    private Socket connect(PortForward forward, Dialer.Scope scope, Dialer.Preparation beforeConnect)
            throws IOException {
        try {
            return dialer.connect(forward.target(), scope, beforeConnect);
        } catch (IOException e) {
            tell(forward, Dialer.failure(forward.target(), e));
            throw e;
        }
    }

    private DatagramFlows.Opener datagrams(PortForward forward, Dialer.Scope scope) {
        return new DatagramFlows.Opener() {
            @Override
            public DatagramSocket open() throws IOException {
                return scope == Dialer.Scope.MESH ? sockets.datagrams(0) : new DatagramSocket();
            }

            @Override
            public InetSocketAddress target() throws IOException {
                try {
                    return dialer.datagramTarget(forward.target(), scope);
                } catch (IOException e) {
                    tell(forward, Dialer.failure(forward.target(), e));
                    throw e;
                }
            }
        };
    }

    private int owner(Socket client) {
        return client.getInetAddress() instanceof Inet4Address
                ? owners.of((InetSocketAddress) client.getRemoteSocketAddress(),
                        (InetSocketAddress) client.getLocalSocketAddress())
                : SocketOwner.UNKNOWN;
    }

    /** Root could read the key anyway. */
    private boolean isUser(int owner) {
        return owner == user || owner == 0;
    }

    private boolean admits(PortForward forward, int owner) {
        if (!isUser(owner)) {
            tell(forward,
                    "refused " + (owner == SocketOwner.UNKNOWN ? "a program whose user is unknown" : "another user")
                            + ": see --all-users in `meshd help forward`");
        }
        return isUser(owner);
    }

    private void tell(PortForward forward, String what) {
        log.event((forward.port().number() == 0 ? "a port of the program" : "port " + forward.port()) + " " + what,
                EVENT_AGAIN);
    }

    @Override
    public void close() {
        owners.close();
    }
}
