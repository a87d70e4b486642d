package io.meshd.daemon.proxy;

import io.meshd.config.ServicesConfig;
import io.meshd.config.UserspaceConfig;
import io.meshd.config.files.Home;
import io.meshd.config.ports.PortForward;
import io.meshd.control.StatusReport;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.netlink.SocketOwner;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the proxy and the forwarded and exposed ports open as the configuration says. A port that another program has
 * is only a warning, and is tried again. Thread-safe.
 */
public final class ConfiguredPorts implements AutoCloseable {

    /** For so long after the start of the daemon, a service that does not answer may still be starting. */
    public static final Duration SERVICES_START = Duration.ofMinutes(1);

    private static final Duration STOP_MAX = Duration.ofSeconds(5);
    private static final Upload.Patience WAIT = new Upload.Patience(STOP_MAX, STOP_MAX, STOP_MAX);

    private final EventLog log;
    private final PortExposer exposer;
    /** Both are null unless the host is in user space. */
    private final @Nullable PortOpener opener;
    private final @Nullable ProgramPorts ofProgram;
    private final ExposedClients httpsClients = new ExposedClients(SocketOwner.isKnown());

    private final Map<Wanted, OpenPort> open = new LinkedHashMap<>();
    private final Set<OpenPort> removed = ConcurrentHashMap.newKeySet();
    private List<Wanted> local = List.of();
    private List<PortForward> plain = List.of();
    private List<PortForward> https = List.of();
    private List<Wanted> wanted = List.of();
    private List<String> problems = List.of();
    private boolean isClosed;
    private volatile StatusReport.Userspace status = new StatusReport.Userspace(0, List.of(), List.of(), null);

    private sealed interface Wanted {}

    /** {@code isFirst} is false for a further address beside loopback. */
    private record Proxied(InetSocketAddress at, boolean isFirst, boolean isShared) implements Wanted {}

    private record Forwarded(PortForward forward, boolean isShared) implements Wanted {}

    private record Exposed(PortForward forward, InetAddress at, boolean isHttps) implements Wanted {}

    /** For a host in user space. Also gives the sockets their names. */
    public ConfiguredPorts(MeshSockets sockets, Home home, EventLog log, Faults faults, NodeQueries node,
            StartPeriod start)
            throws IOException {
        this.log = log;
        this.opener = new PortOpener(sockets, home, log, faults, node, start);
        this.exposer = opener.exposer;
        this.ofProgram = new ProgramPorts(opener);
    }

    /** For a host with an interface, which has only exposed ports. */
    public ConfiguredPorts(MeshListener listener, EventLog log, Faults faults) {
        this.log = log;
        this.opener = null;
        this.exposer = new PortExposer(listener, _ -> false, log, faults);
        this.ofProgram = null;
    }

    public @Nullable ProgramPorts ofProgram() {
        return ofProgram;
    }

    public void follow(Snapshot now, Supplier<@Nullable MeshZone> zone) {
        exposer.isWokenByConnections = now.config().services().wake() == ServicesConfig.Wake.CONNECTION;
        if (opener == null) {
            expose(now.config().userspace().expose());
            return;
        }
        follow(now.config().userspace(), MeshResolver.View.of(now, zone.get()),
                new UpstreamProxy(System.getenv(), now.config().nat().proxy(), now.config().userspace().proxyPort()));
    }

    synchronized void follow(UserspaceConfig config, MeshResolver.View view, UpstreamProxy upstream) {
        opener().resolver.follow(view);
        opener().dialer.follow(upstream);
        List<Wanted> all = new ArrayList<>();
        if (config.proxyPort() != 0) {
            InetAddress address = config.proxyAddress().toInetAddress();
            boolean isShared = config.allUsers().contains(new PortForward.Port(false, config.proxyPort()));
            // The commands use loopback.
            boolean isFirst = address.isAnyLocalAddress() || address.equals(UserspaceConfig.LOOPBACK);
            if (!isFirst) {
                all.add(new Proxied(new InetSocketAddress(UserspaceConfig.LOOPBACK, config.proxyPort()), true,
                        isShared));
            }
            all.add(new Proxied(new InetSocketAddress(address, config.proxyPort()), isFirst, isShared));
        }

        config.forward().forEach(one -> all.add(new Forwarded(one, config.allUsers().contains(one.port()))));
        local = all;
        expose(config.expose());
    }

    /** Of all TCP ports that lead into the mesh, only the proxy can listen beyond loopback. */
    public boolean isProxy(int port) {
        return opener().isProxy(port);
    }

    /** Whether an address of a gateway's LAN leads to another machine where this host is now. May wait for the node. */
    public boolean isOfStranger(InetAddress address) {
        return opener().resolver.isOfStranger(address);
    }

    private PortOpener opener() {
        return Objects.requireNonNull(opener);
    }

    private synchronized void expose(List<PortForward> ports) {
        plain = ports;
        want();
    }

    /** Also exposes these ports of the daemon's own web server. */
    public synchronized void exposeHttps(List<PortForward> ports) {
        https = ports;
        exposer.httpsPorts = ports.stream().map(one -> one.port().number()).toList();
        want();
    }

    /** For whom that server has this client; null if it is a local program. */
    public @Nullable Visitor httpsVisitor(InetSocketAddress client) {
        return httpsClients.visitor(client);
    }

    /** Whether a port of that server is open, at least at the first address of this host. */
    public synchronized boolean isHttpsOpen(int port) {
        return wanted.stream().filter(
                one -> one instanceof Exposed exposed && exposed.isHttps && exposed.forward.port().number() == port)
                .limit(1).anyMatch(open::containsKey);
    }

    private void want() {
        List<Wanted> all = new ArrayList<>(local);
        for (InetAddress at : exposer.listener.addresses()) {
            plain.forEach(one -> all.add(new Exposed(one, at, false)));
            https.forEach(one -> all.add(new Exposed(one, at, true)));
        }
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
        open.entrySet().stream().filter(one -> !wanted.contains(one.getKey())).forEach(one -> remove(one.getValue()));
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
                    case Exposed own when own.isHttps -> {}
                    case Exposed other -> exposed.add(other.forward.toString());
                    case Proxied(InetSocketAddress at, boolean isFirst, var _) -> {
                        int configured = at.getPort();
                        proxyPort = isFirst ? port.number() : proxyPort;
                        if (port.number() != configured) {
                            found.add("the proxy uses port " + proxyPort + ", because " + configured
                                    + " was taken: set another userspace.proxy_port, and run `meshd reload`");
                        }
                    }
                }
            } catch (IOException e) {
                found.add("cannot " + switch (one) {
                    case Proxied(InetSocketAddress at, var _, var _) ->
                        "open the proxy at " + at.getAddress().getHostAddress();
                    case Forwarded(PortForward forward, var _) -> "forward " + forward.port();
                    case Exposed port -> "expose " + port.forward.port();
                } + ": " + e.getMessage() + ". The daemon keeps trying"
                        + advice(e));
            }
        }
        problems.stream().filter(problem -> !found.contains(problem)).forEach(log::resolved);
        found.stream().filter(problem -> !problems.contains(problem))
                .forEach(text -> log.warning(WarningCode.PORT, text));
        problems = found;
        status = new StatusReport.Userspace(proxyPort, forwarded, exposed, null);
    }

    private String advice(IOException failure) {
        // Java looks for IPv6 only once.
        if (String.valueOf(failure.getMessage()).contains("family unavailable")) {
            return "; restart it if IPv6 was off at its start";
        }
        return opener == null ? "; as root, `meshd expose` names a program that has the port" : "";
    }

    /** What programs have written still arrives. */
    private void remove(OpenPort port) {
        if (isClosed || !port.hasConnections()) {
            port.close();
            return;
        }
        port.stopListening();
        removed.add(port);
        Thread.ofVirtual().name("removed-port").start(() -> {
            long missing = OpenPort.deliver(List.of(port), WAIT);
            port.close();
            removed.remove(port);
            if (missing > 0) {
                log.event(WarningCode.PORT,
                        "port " + port.number() + " was removed before at least " + missing + " bytes were delivered",
                        Duration.ZERO);
            }
        });
    }

    private OpenPort open(Wanted one) throws IOException {
        return switch (one) {
            case Proxied proxy -> open(proxy);
            case Forwarded(PortForward forward, boolean isShared) -> opener().forward(forward, isShared);
            case Exposed(PortForward forward, InetAddress at, boolean isHttps) ->
                exposer.expose(forward, at, isHttps ? httpsClients : null);
        };
    }

    private OpenPort open(Proxied proxy) throws IOException {
        try {
            return opener().proxy(proxy.at, proxy.isShared);
        } catch (BindException e) {
            if (!proxy.isFirst) {
                throw e;
            }
            return opener().proxy(new InetSocketAddress(proxy.at.getAddress(), 0), proxy.isShared);
        }
    }

    /** Lets peers take what programs have written, closes all ports, and returns the bytes that peers lack. */
    public long finish() {
        List<OpenPort> all = new ArrayList<>(ofProgram == null ? List.of() : ofProgram.all());
        synchronized (this) {
            all.addAll(open.values());
            all.addAll(removed);
        }
        long missing = OpenPort.deliver(all, WAIT);
        close();
        return missing;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        wanted = List.of();
        apply();
        removed.forEach(OpenPort::close);
        if (ofProgram != null) {
            ofProgram.closeAll();
            opener().close();
        }
    }
}
