package io.meshd.daemon.proxy;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.files.Home;
import io.meshd.config.files.Owner;
import io.meshd.config.ports.PortForward;
import io.meshd.config.ports.ProxyPassword;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.netlink.SocketOwner;
import io.meshd.operator.control.StatusReport;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the proxy and the forwarded and exposed ports open as the configuration says. A port that another program has
 * is only a warning, and is tried again. Thread-safe.
 */
public final class UserspacePorts implements AutoCloseable {

    private static final int BACKLOG = 1_024;
    private static final Duration EVENT_AGAIN = Duration.ofMinutes(1);

    private final MeshSockets sockets;
    private final Home home;
    private final EventLog log;
    private final Faults faults;
    private final MeshResolver resolver;
    private final Dialer dialer;
    private final Splicer splicer = new Splicer();
    private final SocketOwner.Lookup owners = new SocketOwner.Lookup();
    private final int user;
    private final Map<Wanted, OpenPort> open = new LinkedHashMap<>();
    private List<Wanted> wanted = List.of();
    private List<String> problems = List.of();
    private boolean isClosed;
    private volatile StatusReport.Userspace status = new StatusReport.Userspace(0, List.of(), List.of());

    private sealed interface Wanted {}

    private record Proxied(int port, boolean isShared) implements Wanted {}

    private record Forwarded(PortForward forward, boolean isShared) implements Wanted {}

    private record Exposed(PortForward forward) implements Wanted {}

    /** Also gives the sockets their names. */
    public UserspacePorts(MeshSockets sockets, Home home, EventLog log, Faults faults) throws IOException {
        this.sockets = sockets;
        this.home = home;
        this.log = log;
        this.faults = faults;
        this.user = Owner.ofThisProcess().uid();
        this.resolver = new MeshResolver(sockets);
        this.dialer = new Dialer(sockets, resolver);
        sockets.resolver(resolver);
    }

    public void follow(Snapshot now, @Nullable MeshZone zone) {
        follow(now.config().userspace(), MeshResolver.View.of(now, zone));
    }

    synchronized void follow(UserspaceConfig config, MeshResolver.View view) {
        resolver.follow(view);
        List<Wanted> all = new ArrayList<>();
        if (config.proxyPort() != 0) {
            all.add(new Proxied(config.proxyPort(),
                    config.allUsers().contains(new PortForward.Port(false, config.proxyPort()))));
        }
        config.forward().forEach(one -> all.add(new Forwarded(one, config.allUsers().contains(one.port()))));
        config.expose().forEach(one -> all.add(new Exposed(one)));
        if (!isClosed && !all.equals(wanted)) {
            wanted = all;
            apply();
        }
    }

    public synchronized void tryAgain() {
        if (open.size() < wanted.size()) {
            apply();
        }
    }

    /** The ports that are open. */
    public StatusReport.Userspace status() {
        return status;
    }

    private void apply() {
        open.entrySet().stream().filter(one -> !wanted.contains(one.getKey())).forEach(one -> one.getValue().close());
        open.keySet().retainAll(wanted);
        List<String> found = new ArrayList<>();
        List<String> forwarded = new ArrayList<>();
        List<String> exposed = new ArrayList<>();
        int proxyPort = 0;
        for (Wanted one : wanted) {
            try {
                OpenPort port = open.containsKey(one) ? open.get(one) : open(one);
                open.put(one, port);
                switch (one) {
                    case Forwarded(PortForward forward, var _) -> forwarded.add(forward.toString());
                    case Exposed(PortForward forward) -> exposed.add(forward.toString());
                    case Proxied(int configured, var _) -> {
                        proxyPort = port.number();
                        if (proxyPort != configured) {
                            found.add("the proxy uses port " + proxyPort + ", because " + configured
                                    + " was taken: set another userspace.proxy_port, and run `meshd reload`");
                        }
                    }
                }
            } catch (IOException e) {
                found.add("cannot " + switch (one) {
                    case Proxied _ -> "open the proxy";
                    case Forwarded(PortForward forward, var _) -> "forward " + forward.port();
                    case Exposed(PortForward forward) -> "expose " + forward.port();
                } + ": " + e.getMessage() + ". The daemon keeps trying");
            }
        }
        problems.stream().filter(problem -> !found.contains(problem)).forEach(log::resolved);
        found.stream().filter(problem -> !problems.contains(problem)).forEach(log::warning);
        problems = found;
        status = new StatusReport.Userspace(proxyPort, forwarded, exposed);
    }

    private OpenPort open(Wanted one) throws IOException {
        return switch (one) {
            case Proxied(int port, boolean isShared) -> proxy(port, isShared);
            case Forwarded(PortForward forward, boolean isShared) -> forward(forward, isShared);
            case Exposed(PortForward forward) -> expose(forward);
        };
    }

    private OpenPort proxy(int port, boolean isShared) throws IOException {
        ProxyHandler handler = new ProxyHandler(client -> isShared || isUser(owner(client)),
                ProxyPassword.readOrCreate(home), dialer);
        try {
            return listen(port, handler);
        } catch (BindException _) {
            return listen(0, handler);
        }
    }

    private OpenPort listen(int port, OpenPort.Handler handler) throws IOException {
        return OpenPort.tcp(new ServerSocket(port, BACKLOG, UserspaceConfig.LOOPBACK), handler, splicer, faults);
    }

    private OpenPort forward(PortForward forward, boolean isShared) throws IOException {
        int port = forward.port().number();
        if (forward.port().isUdp()) {
            return DatagramFlows.start(new DatagramSocket(port, UserspaceConfig.LOOPBACK),
                    from -> isShared || admits(forward, SocketOwner.ofDatagram(from)),
                    () -> datagrams(forward, Dialer.Scope.MESH), faults);
        }
        BrowserCheck check = new BrowserCheck(forward,
                () -> tell(forward, "refused a request that came from a foreign web page, or was not for localhost"));
        return listen(port,
                client -> isShared || admits(forward, owner(client))
                        ? new Splicer.Target(connect(forward, Dialer.Scope.MESH), check, Splicer.Opening.none())
                        : null);
    }

    private OpenPort expose(PortForward forward) throws IOException {
        int port = forward.port().number();
        if (forward.port().isUdp()) {
            return DatagramFlows.start(sockets.datagrams(port), _ -> true, () -> datagrams(forward, Dialer.Scope.HOST),
                    faults);
        }
        return OpenPort.tcp(sockets.listen(port), _ -> {
            Socket service = connect(forward, Dialer.Scope.HOST);
            if (service.getPort() == status.proxyPort() && service.getInetAddress().isLoopbackAddress()) {
                service.close();
                tell(forward, "refused a peer, which would get the rights of this host from its proxy");
                return null;
            }
            return new Splicer.Target(service);
        }, splicer, faults);
    }

    private Socket connect(PortForward forward, Dialer.Scope scope) throws IOException {
        try {
            return dialer.connect(forward.target(), scope);
        } catch (IOException e) {
            tell(forward, Dialer.failure(forward.target(), e));
            throw e;
        }
    }

    private DatagramSocket datagrams(PortForward forward, Dialer.Scope scope) throws IOException {
        try {
            return dialer.datagrams(forward.target(), scope);
        } catch (IOException e) {
            tell(forward, Dialer.failure(forward.target(), e));
            throw e;
        }
    }

    private int owner(Socket client) {
        return owners.of((InetSocketAddress) client.getRemoteSocketAddress(),
                (InetSocketAddress) client.getLocalSocketAddress());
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
        log.event("port " + forward.port() + " " + what, EVENT_AGAIN);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        wanted = List.of();
        apply();
        owners.close();
    }
}
