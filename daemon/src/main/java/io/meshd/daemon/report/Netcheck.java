package io.meshd.daemon.report;

import io.meshd.control.DhtReport;
import io.meshd.control.NetcheckReport;
import io.meshd.identity.IpAddress;
import io.meshd.nat.AddressScope;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.PathView;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.nat.mapping.MappingProtocol;
import io.meshd.nat.mapping.PortMappings;
import io.meshd.nat.observed.FilteringBehaviour;
import io.meshd.nat.observed.NatView;
import io.meshd.nat.observed.Observer;
import io.meshd.nat.observed.OwnEndpoint;
import io.meshd.nat.stun.StunServerView;
import io.meshd.netio.netlink.DefaultGateway;
import io.meshd.netio.netlink.DefaultGateways;
import io.meshd.netio.netlink.NetworkTables;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RouteType;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Builds the answer to {@code netcheck} from what the node, the routers and the kernel report. */
public final class Netcheck {
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final double MILLI = 1e6;

    private final Host host;
    private final boolean mapsPorts;
    private final List<PortMappings.Attempt> attempts;

    /**
     * What the kernel reports.
     *
     * @param gateways    the routers of default routes, for each family the one in use first
     * @param hasDefault4 whether there is a default route, over a router or not
     * @param hasDefault6 the same for IPv6
     * @param problem6    why the daemon has no socket for IPv6; null when it has one
     */
    public record Host(List<DefaultGateway> gateways, boolean hasDefault4, boolean hasDefault6,
            @Nullable String problem6) {
        public static Host look(int ownInterface, @Nullable String problem6) throws IOException {
            try (NetworkTables tables = NetworkTables.open()) {
                List<Route> defaults = tables.routes(RouteFilter.ALL.where(route -> route.isDefault()
                        && route.type() == RouteType.UNICAST && route.interfaceIndex() != ownInterface));
                return new Host(DefaultGateways.list(tables, Set.of(ownInterface)),
                        defaults.stream().anyMatch(route -> !(route.destination() instanceof Inet6Address)),
                        defaults.stream().anyMatch(route -> route.destination() instanceof Inet6Address), problem6);
            }
        }
    }

    public Netcheck(Host host, boolean mapsPorts, List<PortMappings.Attempt> attempts) {
        this.host = host;
        this.mapsPorts = mapsPorts;
        this.attempts = attempts;
    }

    public NetcheckReport report(MeshNode node, ReportBuilder reportBuilder, DhtReport dht) {
        Map<MappedPort, Boolean> mapped = node.inspection().mappedPorts();
        List<OwnEndpoint> all = node.inspection().ownEndpoints().all(reportBuilder.nowNanos());
        List<OwnEndpoint> seen = node.inspection().ownEndpoints().publicEndpoints(reportBuilder.nowNanos());
        Collection<NeighbourView> neighbours = node.neighbours(reportBuilder.nowNanos());
        return new NetcheckReport(
                List.of(family(node, reportBuilder, false, all, mapped),
                        family(node, reportBuilder, true, all, mapped)),
                seen.stream().map(own -> endpoint(own, reportBuilder)).toList(),
                portMapping(mapped, reportBuilder.nowNanos()),
                node.inspection().stunServers().stream().map(server -> server(server, reportBuilder.nowNanos()))
                        .toList(),
                neighbours.stream()
                        .filter(view -> view.grant().relayCapable() || node.inspection().isFallbackRelay(view)
                                || (view.grant().isFallbackRelay() && view.record() != null && !serves(view)))
                        .map(Netcheck::relay).toList(),
                neighbours.stream().flatMap(view -> path(view, reportBuilder).stream()).toList(),
                node.inspection().bindingLifetimeNanos() / SECOND_NANOS, dht);
    }

    private NetcheckReport.Family family(MeshNode node, ReportBuilder reportBuilder, boolean v6, List<OwnEndpoint> all,
            Map<MappedPort, Boolean> mapped) {
        List<OwnEndpoint> local = all.stream()
                .filter(own -> own.kind() == CandidateKind.LOCAL && isV6(own.endpoint()) == v6).toList();
        DefaultGateway gateway = host.gateways.stream().filter(one -> one.local() instanceof Inet6Address == v6)
                .findFirst().orElse(null);
        NatView nat = node.inspection().ownEndpoints().nat(reportBuilder.nowNanos(), v6);
        boolean isSeen = all.stream().anyMatch(own -> isV6(own.endpoint()) == v6 && !own.observers().isEmpty());
        boolean isMapped = mapped.entrySet().stream()
                .anyMatch(entry -> entry.getValue() && isV6(entry.getKey().external()) == v6);
        boolean isPublic = local.stream().anyMatch(own -> AddressScope.of(own.endpoint()) == AddressScope.GLOBAL);
        String problem = v6 ? host.problem6 : null;
        String overTcp = v6 || isSeen ? null : WhyReportBuilder.overTcp(node.neighbours(reportBuilder.nowNanos()));
        return new NetcheckReport.Family(v6 ? "ipv6" : "ipv4", !local.isEmpty() && problem == null, problem,
                local.stream().map(own -> text(own.endpoint().getAddress())).toList(),
                v6 ? host.hasDefault6 : host.hasDefault4, gateway == null ? null : text(gateway.router()),
                gateway == null ? null : text(gateway.local()),
                new NetcheckReport.Nat(nat.mapping(), nat.filtering().label(), nat.portStep(),
                        nat.ports(), overTcp == null
                                ? NatExplanation.of(nat, isSeen, isPublic, isMapped)
                                : overTcp));
    }

    private static NetcheckReport.PublicEndpoint endpoint(OwnEndpoint own, ReportBuilder reportBuilder) {
        return new NetcheckReport.PublicEndpoint(new Endpoint.Direct(own.endpoint()).toString(), own.kind().label(),
                own.observers().stream().map(observer -> switch (observer) {
                    case Observer.Peer peer -> new NetcheckReport.Observer(reportBuilder.name(peer.key()), "peer");
                    case Observer.OfDht node ->
                        new NetcheckReport.Observer(new Endpoint.Direct(node.at()).toString(), "dht");
                    case Observer.StunServer server ->
                        new NetcheckReport.Observer(new Endpoint.Direct(server.at()).toString(), "stun");
                }).toList(), (reportBuilder.nowNanos() - own.lastNanos()) / SECOND_NANOS);
    }

    private NetcheckReport.PortMapping portMapping(Map<MappedPort, Boolean> mapped, long nowNanos) {
        List<NetcheckReport.Mapping> mappings = new ArrayList<>();
        mapped.forEach((port, confirmed) -> mappings.add(new NetcheckReport.Mapping(label(port.protocol()),
                text(port.gateway().router()), new Endpoint.Direct(port.external()).toString(), port.isPublic(),
                confirmed, lifetimeSeconds(port, nowNanos))));
        return new NetcheckReport.PortMapping(mapsPorts, mappings, attempts.stream()
                .map(attempt -> new NetcheckReport.Attempt(text(attempt.gateway().router()),
                        label(attempt.protocol()), attempt.state()))
                .toList());
    }

    private @Nullable Long lifetimeSeconds(MappedPort port, long nowNanos) {
        return attempts.stream()
                .filter(attempt -> attempt.isUsed() && attempt.gateway().equals(port.gateway())
                        && attempt.untilNanos() != Deadlines.NEVER)
                .map(attempt -> (attempt.untilNanos() - nowNanos) / SECOND_NANOS).findFirst().orElse(null);
    }

    private static NetcheckReport.StunServer server(StunServerView server, long nowNanos) {
        String place = server.place().toString();
        boolean isKnown = server.atNanos() != Deadlines.NEVER;
        InetSocketAddress at = server.at();
        return new NetcheckReport.StunServer(place, at == null ? null : new Endpoint.Direct(at).toString(),
                server.answers() ? server.tookNanos() / MILLI : null,
                server.answers()
                        ? null
                        : at == null ? "its name has no address" : isKnown ? "no answer" : "no answer yet",
                isKnown ? (nowNanos - server.atNanos()) / SECOND_NANOS : null);
    }

    private static boolean serves(NeighbourView view) {
        return view.record() != null && (view.record().capabilities() & Capability.RELAY) != 0;
    }

    private static NetcheckReport.Relay relay(NeighbourView view) {
        boolean isDirect = view.hasSession() && view.endpoint() instanceof Endpoint.Direct
                && view.pathClass() != PathClass.NONE;
        boolean isGone = view.state() == MemberState.DEAD || view.state() == MemberState.LEFT;
        String reason = isGone || !view.hasSession()
                ? isGone ? "it is not reached" : "it has no session with this host"
                : !serves(view)
                        ? "relay.serve is false there"
                        : !isDirect ? "this host has no direct path to it" : null;
        Double rtt = view.candidates().stream().filter(PathView::chosen).map(PathView::rttMillis)
                .filter(Objects::nonNull).findFirst().orElse(null);
        return new NetcheckReport.Relay(view.grant().name(), reason == null, reason, rtt);
    }

    private static List<NetcheckReport.Path> path(NeighbourView view, ReportBuilder reportBuilder) {
        String place = reportBuilder.place(view.endpoint());
        return view.hasSession() && place != null && view.pathClass() != PathClass.NONE && view.mtuBytes() != null
                ? List.of(new NetcheckReport.Path(view.grant().name(), place, view.mtuBytes()))
                : List.of();
    }

    private static String label(MappingProtocol protocol) {
        return protocol.label().toLowerCase(Locale.ROOT);
    }

    private static String text(InetAddress address) {
        return IpAddress.of(address).toString();
    }

    private static boolean isV6(InetSocketAddress endpoint) {
        return endpoint.getAddress() instanceof Inet6Address;
    }

    /** Explains in plain words how a NAT affects peers that want to reach this host. */
    static final class NatExplanation {
        private NatExplanation() {}

        /**
         * Explains the NAT of one address family.
         *
         * @param isSeen   whether a peer or server outside has seen this host
         * @param isPublic whether this host has a public address
         * @param isMapped whether a router forwards a port to this host, confirmed by a peer
         */
        static String of(NatView nat, boolean isSeen, boolean isPublic, boolean isMapped) {
            if (isMapped) {
                return "the router maps a port, so every peer can reach this host directly";
            }
            if (nat.mapping() == MappingBehaviour.NONE && !isPublic) {
                return "no NAT between this host and its present peers; none has seen it from the internet yet";
            }
            return switch (nat.mapping()) {
                case NONE -> nat.filtering() == FilteringBehaviour.ADDRESS_AND_PORT_DEPENDENT
                        || nat.filtering() == FilteringBehaviour.ADDRESS_DEPENDENT
                                ? "no NAT, but a firewall that accepts only replies: peers reach this host directly, by "
                                        + "hole punching"
                                : "no NAT, so every peer can reach this host directly, unless a firewall blocks it";
                case ENDPOINT_INDEPENDENT -> switch (nat.filtering()) {
                    case ENDPOINT_INDEPENDENT -> "an open NAT, so every peer can reach this host directly";
                    case ADDRESS_DEPENDENT -> "peers behind any NAT reach this host directly, by hole punching";
                    case ADDRESS_AND_PORT_DEPENDENT, UNKNOWN -> "peers behind most NATs reach this host directly, by "
                            + "hole punching; those whose NAT uses another port for each destination need a port "
                            + "search, or a relay if that fails";
                };
                case ADDRESS_DEPENDENT, ADDRESS_AND_PORT_DEPENDENT -> "this NAT uses another port for each destination"
                        + (nat.portStep() == 0
                                ? ""
                                : ", each " + Math.abs(nat.portStep()) + (nat.portStep() > 0 ? " above" : " below")
                                        + " the last, so others can predict it")
                        + ": peers behind most home routers reach this host after a port search; those behind a similar "
                        + "NAT need a relay. A mapped port avoids that, except behind a carrier-grade NAT";
                case UNKNOWN -> isSeen
                        ? "a NAT, whose type is not known yet. Another peer outside, or a server in nat.stun_servers, "
                                + "would help to find out"
                        : "no peer or server outside has seen this host yet";
            };
        }
    }
}
