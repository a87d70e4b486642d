package io.meshd.operator.cli.trust;

import io.meshd.config.InterfaceAddress;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DhtReport;
import io.meshd.control.NetcheckReport;
import io.meshd.control.SessionsReport;
import io.meshd.control.StatusReport;
import io.meshd.control.WhyReport;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.host.Container;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.doctor.RouterAdvice;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.PathClass;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint at which WireGuard devices can reach this node.
 *
 * @param hostPort            HOST:PORT
 * @param reachabilityWarning why a device in another network may not reach it, and what helps; null if it can
 */
record NodeEndpoint(String hostPort, Kind kind, @Nullable String reachabilityWarning) {
    /** What this host knows about the address. */
    enum Kind {
        /** A DNS name, or the host's own public IPv4 address. */
        LASTING,
        /** That of a NAT, or in an IPv6 prefix. Many providers change both. */
        OF_PROVIDER,
        /** A local address, or one of the operator at which nobody sees this host. */
        OTHER
    }

    private static final int EXAMINED_PEERS_MAX = 16;
    /** Addresses that are valid only inside one network: RFC 1918, RFC 6598, RFC 4193. */
    private static final List<Prefix> INSIDE = Stream
            .of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10",
                    "fc00::/7")
            .map(text -> Prefix.parse(text).orThrow()).toList();

    /** Whether a device that the node has not contacted can reach it; the best is first. */
    private enum Reach {
        OPEN,
        MAPPED,
        UNKNOWN,
        CLOSED,
        /** Mostly the NAT of a carrier, which forwards no port. */
        SYMMETRIC
    }

    private record Seen(String hostPort, IpAddress address, boolean isLocal, Reach reach,
            NetcheckReport.Family family) {}

    /**
     * Finds the endpoint that the running daemon knows, else one of this host's own addresses; null if there is none.
     *
     * @param option the option by which the operator can give another endpoint
     */
    static @Nullable NodeEndpoint find(Invocation invocation, ComparedSetup node, String option)
            throws CommandException {
        int port = node.config().node().listenPort();
        String keep = "";
        try {
            StatusReport status = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class);
            port = status.node().listenPort();
            NodeEndpoint seen = seen(invocation.daemon().ask(ControlRequest.Simple.NETCHECK, NetcheckReport.class),
                    port,
                    option);
            if (seen != null) {
                return seen.behind(RouterAdvice.ofThisHost(status), node);
            }
            keep = keepForward(RouterAdvice.ofThisHost(status));
        } catch (IOException | ControlException _) {
            // The daemon does not run, so use the configured port.
        }
        IpAddress own = port == 0 ? null : ownAddress(node);
        if (own == null) {
            return null;
        }
        String hostPort = text(own, port);
        if (Container.hasThisOwnNetwork()) {
            return new NodeEndpoint(hostPort, Kind.OTHER, "other machines do not reach the endpoint " + hostPort
                    + ", which is the address of this container: " + Container.publish(port)
                    + ", and give the address of its host or router with --" + option + " HOST:" + port);
        }
        return new NodeEndpoint(hostPort, Kind.OTHER,
                keep + "the address of this host on the internet is unknown, so the endpoint is its local address "
                        + hostPort + ": for a device in another network, let the router forward UDP port " + port
                        + ", and give a reachable one with --" + option
                        + " HOST:PORT");
    }

    /** A router forwards a port to one machine, and another member in this network may depend on it. */
    private static String keepForward(RouterAdvice router) {
        return router.beside().isEmpty()
                ? ""
                : "if the router forwards a port to " + router.beside()
                        + ", keep that forward, and add the device on that host. Otherwise, ";
    }

    /** Takes account of what the router forwards already: to this host, or perhaps to another member. */
    private NodeEndpoint behind(RouterAdvice router, ComparedSetup node) {
        IpAddress address = HostPort.parse(hostPort).orThrow().address();
        if (reachabilityWarning == null || address == null || address.isV6()) {
            return this;
        }
        if (!router.letsPeersIn()) {
            return router.beside().isEmpty()
                    ? this
                    : new NodeEndpoint(hostPort, kind, keepForward(router) + reachabilityWarning);
        }
        // The router's port may have another number, which the configurations of other devices have.
        int port = router.status().node().listenPort();
        return new NodeEndpoint(text(address, node.trust().peers().stream()
                .flatMap(peer -> Stream.ofNullable(DeviceProfile.of(peer.entry())))
                .flatMap(profile -> Stream.ofNullable(profile.endpoint())).filter(at -> address.equals(at.address()))
                .map(HostPort::port).findFirst().orElse(port)), kind, null);
    }

    /** An endpoint that the operator has named. */
    static NodeEndpoint chosen(Invocation invocation, HostPort at) throws CommandException {
        IpAddress address = at.address();
        Kind kind = address == null ? Kind.LASTING : Kind.OTHER;
        try {
            StatusReport status = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class);
            RouterAdvice router = RouterAdvice.ofThisHost(status);
            if (router.mayBlockPeers() && (address == null || (isPublic(at.toString()) && !address.isV6()))) {
                invocation.note("the device reaches " + at + " only if the router is set to " + router.forward());
            }
            if (address != null && isPublic(at.toString()) && status.publicEndpoints().stream()
                    .anyMatch(seen -> address.equals(HostPort.parse(seen).orThrow().address()))) {
                kind = status.nat().mapping() == MappingBehaviour.NONE ? Kind.LASTING : Kind.OF_PROVIDER;
            }
        } catch (IOException | ControlException _) {
            // Only a running daemon knows the public address.
        }
        return new NodeEndpoint(at.toString(), kind, null);
    }

    /** The profile of a device whose configuration has this endpoint. */
    static DeviceProfile noted(DeviceProfile profile, @Nullable NodeEndpoint endpoint) {
        return profile
                .at(endpoint == null || endpoint.kind == Kind.OTHER
                        ? null
                        : HostPort.parse(endpoint.hostPort).orNull());
    }

    /** The name of a peer that strangers reach over IPv4, if there is one. */
    static Optional<String> publicMember(Invocation invocation) throws CommandException {
        try {
            List<String> direct = invocation.daemon().ask(ControlRequest.Simple.SESSIONS, SessionsReport.class)
                    .sessions()
                    .stream().filter(session -> session.pathClass() == PathClass.DIRECT)
                    .map(SessionsReport.Session::peer).limit(EXAMINED_PEERS_MAX).toList();
            for (String peer : direct) {
                // A host's record has only endpoints that need no hole punching.
                if (invocation.daemon().ask(new ControlRequest.Why(peer), WhyReport.class).candidates().stream()
                        .anyMatch(path -> path.evidence().contains("record") && isPublic(path.endpoint())
                                && !path.endpoint().startsWith("["))) {
                    return Optional.of(peer);
                }
            }
            return Optional.empty();
        } catch (IOException | ControlException _) {
            return Optional.empty();
        }
    }

    private static boolean isPublic(String endpoint) {
        HostPort hostPort = HostPort.parse(endpoint).orNull();
        IpAddress address = hostPort == null ? null : hostPort.address();
        return address != null && !address.toInetAddress().isLoopbackAddress()
                && !address.toInetAddress().isLinkLocalAddress()
                && INSIDE.stream().noneMatch(range -> range.contains(address));
    }

    /** Returns the endpoint seen by other hosts that a device can reach best; null if no host has seen one. */
    static @Nullable NodeEndpoint seen(NetcheckReport report, int port, String option) {
        // Nobody may have used IPv6 yet.
        Stream<NetcheckReport.PublicEndpoint> ownV6 = report.families().getLast().addresses().stream()
                .filter(_ -> report.families().getFirst().nat().mapping().isDependent())
                .map(address -> new NetcheckReport.PublicEndpoint("[" + address + "]:" + port, "local", List.of(), 0));
        Seen best = Stream.concat(report.publicEndpoints().stream(), ownV6).flatMap(one -> seen(report, one).stream())
                .min(Comparator.comparing(Seen::reach).thenComparing(one -> one.address.isV6())).orElse(null);
        return best == null
                ? null
                : new NodeEndpoint(best.reach == Reach.SYMMETRIC ? text(best.address, port) : best.hostPort,
                        best.isLocal && !best.address.isV6() ? Kind.LASTING : Kind.OF_PROVIDER,
                        withDht(reachabilityWarning(best, port, option), report.dht()));
    }

    private static @Nullable String withDht(@Nullable String warning, @Nullable DhtReport dht) {
        return warning == null || dht == null || dht.state() == DhtReport.State.OFF
                ? warning
                : warning + ". A WireGuard device cannot use the DHT: it needs a host that it can reach";
    }

    private static Optional<Seen> seen(NetcheckReport report, NetcheckReport.PublicEndpoint one) {
        HostPort hostPort = HostPort.parse(one.endpoint()).orNull();
        IpAddress address = hostPort == null ? null : hostPort.address();
        if (address == null || !isPublic(one.endpoint())) {
            return Optional.empty();
        }
        NetcheckReport.Family family = report.families().get(address.isV6() ? 1 : 0);
        boolean isLocal = one.kind().equals("local");
        return Optional.of(new Seen(one.endpoint(), address, isLocal, reach(report, one, isLocal, family), family));
    }

    private static Reach reach(NetcheckReport report, NetcheckReport.PublicEndpoint one, boolean isLocal,
            NetcheckReport.Family family) {
        for (NetcheckReport.Mapping mapping : report.portMapping().mappings()) {
            if (mapping.external().equals(one.endpoint())) {
                return mapping.confirmed() ? Reach.OPEN : Reach.MAPPED;
            }
        }
        if (!isLocal && family.nat().mapping().isDependent()) {
            return Reach.SYMMETRIC;
        }
        String filtering = family.nat().filtering();
        if (filtering.equals("endpoint_independent")) {
            return Reach.OPEN;
        }
        if (!filtering.equals("unknown")) {
            return Reach.CLOSED;
        }
        // A host with a public IPv4 address of its own is taken for a server, which is reachable. Home routers filter
        // incoming packets for IPv6 addresses, too.
        return isLocal && family.family().equals("ipv4") ? Reach.OPEN : Reach.UNKNOWN;
    }

    private static @Nullable String reachabilityWarning(Seen seen, int port, String option) {
        if (seen.reach == Reach.OPEN || seen.reach == Reach.MAPPED) {
            return null;
        }
        Container container = Container.ofThisProcess();
        if (seen.reach == Reach.SYMMETRIC) {
            return "this host is behind a symmetric NAT, so the device reaches " + text(seen.address, port)
                    + " only if "
                    + "that NAT forwards UDP port " + port + " to "
                    + Container.forwardTarget(container, port, "this host")
                    + ". Carrier-grade NATs do not: then add the device on a host that it can reach";
        }
        String what = seen.isLocal ? "the firewall" : "the router";
        String why = seen.reach == Reach.CLOSED
                ? what + " accepts packets only from addresses that this host has contacted, so the device gets no "
                        + "answer from "
                        + seen.hostPort
                : what + " may block packets from the device to " + seen.hostPort;
        String source = Container.forwardTarget(container, port,
                seen.family.source() == null ? "this host" : seen.family.source());
        return why + (seen.isLocal
                ? ": let it accept UDP port " + port + " to this host"
                : ": let it forward UDP port " + port + " to " + source
                        + (seen.hostPort.equals(text(seen.address, port))
                                ? ""
                                : ", and give --" + option + " "
                                        + text(seen.address, port)))
                + ", or add the device on a host that it can reach"
                + (seen.address.isV6()
                        ? ". This endpoint works only while the device has IPv6"
                        : seen.isLocal
                                ? ""
                                : ". If the router shows another public address than " + seen.address
                                        + ", it is behind a second NAT, and this alone does not help");
    }

    private static String text(IpAddress address, int port) {
        return (address.isV6() ? "[" + address + "]" : address.toString()) + ":" + port;
    }

    /** Prefers IPv4, because more networks have it. */
    private static @Nullable IpAddress ownAddress(ComparedSetup node) {
        List<IpAddress> found = new ArrayList<>();
        try {
            for (NetworkInterface device : NetworkInterface.networkInterfaces().toList()) {
                if (device.isUp() && !device.isLoopback() && !device.isPointToPoint()) {
                    device.inetAddresses().filter(address -> isOutside(node, address)).map(IpAddress::of)
                            .forEach(found::add);
                }
            }
        } catch (SocketException _) {
            return null;
        }
        return found.stream().min(Comparator.comparing(IpAddress::isV6)).orElse(null);
    }

    private static boolean isOutside(ComparedSetup node, InetAddress address) {
        return !address.isLinkLocalAddress() && node.config().interfaceAddresses(node.key()).stream()
                .map(InterfaceAddress::network).noneMatch(range -> range.contains(IpAddress.of(address)));
    }
}
