package io.meshd.daemon.report;

import io.meshd.control.CountersReport;
import io.meshd.control.PeersReport;
import io.meshd.control.PingReport;
import io.meshd.control.RoutesReport;
import io.meshd.control.SessionsReport;
import io.meshd.daemon.packets.NodeCiphers;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.PathCounters;
import io.meshd.nat.PathView;
import io.meshd.nat.lan.LanCounters;
import io.meshd.node.Counters;
import io.meshd.node.NeighbourView;
import io.meshd.node.RouteView;
import io.meshd.node.core.StunCounters;
import io.meshd.node.diagnosis.Verdict;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.tunnel.CipherSuite;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Turns the state of the node into reports for operators. */
public final class ReportBuilder {
    private final Function<PublicKey, String> names;
    private final Predicate<PublicKey> newcomers;
    private final Predicate<TunnelKey> byKernel;
    private final Moments moments;

    /** Converts times of the node's clock to the time of day. */
    public record Moments(long nowNanos, Instant now) {
        @Nullable
        Instant of(@Nullable Long atNanos) {
            return atNanos == null ? null : now.minusNanos(nowNanos - atNanos);
        }
    }

    public ReportBuilder(Function<PublicKey, String> names, Predicate<PublicKey> newcomers,
            Predicate<TunnelKey> byKernel, Moments moments) {
        this.names = names;
        this.newcomers = newcomers;
        this.byKernel = byKernel;
        this.moments = moments;
    }

    public long nowNanos() {
        return moments.nowNanos();
    }

    public @Nullable Instant time(@Nullable Long atNanos) {
        return moments.of(atNanos);
    }

    public PingReport.Reply reply(int sequence, double rttMillis, Endpoint via, @Nullable NeighbourView from) {
        PathClass pathClass = from == null ? PathClass.NONE : from.pathClass();
        return new PingReport.Reply(sequence, rttMillis,
                via instanceof Endpoint.Relayed ? PathClass.RELAY : pathClass, address(via), relay(via));
    }

    /** Summarises the state of the peers in one line. */
    public static String line(Collection<NeighbourView> neighbours) {
        long alive = neighbours.stream().filter(view -> view.state() == MemberState.ALIVE).count();
        long relayed = neighbours.stream().filter(view -> view.pathClass() == PathClass.RELAY).count();
        return alive + " of " + neighbours.size() + " peers alive"
                + (relayed == 0 ? "" : ", " + relayed + " by a relay");
    }

    public PeersReport peers(Collection<NeighbourView> neighbours, Function<NeighbourView, @Nullable Verdict> whyNot,
            Predicate<NeighbourView> isIdle) {
        return new PeersReport(neighbours.stream().map(view -> peer(view, whyNot.apply(view), isIdle.test(view)))
                .sorted(Comparator.comparing(PeersReport.Peer::name))
                .toList());
    }

    public PeersReport.Peer peer(NeighbourView view, @Nullable Verdict whyNot, boolean isIdle) {
        PublicKey key = view.grant().key();
        List<Prefix> prefixes = view.grant().prefixes();
        return new PeersReport.Peer(view.grant().name(), key == null ? null : key.peerId(),
                key == null ? null : key.fingerprint(), prefixes.stream().map(Prefix::toString).toList(),
                prefixes.stream().filter(p -> p.length() == p.address().bits()).map(p -> p.address().toString())
                        .toList(),
                view.state(), moments.of(lastSeen(view)), view.grant().relayCapable(), path(view),
                moments.of(view.lastHandshakeNanos()), view.rxBytes(), view.txBytes(), view.relayedBytes(),
                source(view), whyNot == null ? null : whyNot.explanation(), whyNot == null ? null : whyNot.distrust(),
                view.pings().recentLoss() == null
                        ? null
                        : new PeersReport.RecentPings(view.pings().lastRttMillis(), view.pings().recentLoss()),
                isIdle);
    }

    private PeersReport.Source source(NeighbourView view) {
        PublicKey key = view.grant().key();
        if (view.grant().isEphemeral()) {
            return PeersReport.Source.EPHEMERAL;
        }
        return key != null && newcomers.test(key) ? PeersReport.Source.OPEN : PeersReport.Source.TRUST;
    }

    /** When a peer was last heard, directly or by membership; null if never. */
    static @Nullable Long lastSeen(NeighbourView view) {
        Long heard = view.lastHeardNanos();
        Long seen = view.member() == null ? null : view.member().lastSeenNanos();
        if (heard == null || seen == null) {
            return heard == null ? seen : heard;
        }
        return heard - seen >= 0 ? heard : seen;
    }

    private PeersReport.Path path(NeighbourView view) {
        PathClass pathClass = view.pathClass();
        if (pathClass == PathClass.NONE) {
            return PeersReport.Path.NONE;
        }
        PathView chosen = view.candidates().stream().filter(PathView::chosen).findFirst().orElse(null);
        return new PeersReport.Path(pathClass, address(view.endpoint()), relay(view.endpoint()),
                chosen == null ? null : chosen.rttMillis(), chosen == null ? null : chosen.loss(), isByKernel(view),
                view.isByStream());
    }

    /** Whether the kernel's own WireGuard carries a peer's packets. */
    public boolean isByKernel(NeighbourView view) {
        return byKernel.test(view.grant().tunnelKey());
    }

    /** Address and port, or the relay's name. */
    @Nullable
    String place(@Nullable Endpoint endpoint) {
        String relay = relay(endpoint);
        return relay == null ? address(endpoint) : relay;
    }

    String name(PublicKey key) {
        return names.apply(key);
    }

    static @Nullable String address(@Nullable Endpoint endpoint) {
        return endpoint instanceof Endpoint.Direct ? endpoint.toString() : null;
    }

    @Nullable
    String relay(@Nullable Endpoint endpoint) {
        return endpoint instanceof Endpoint.Relayed(PublicKey relay, PublicKey _) ? names.apply(relay) : null;
    }

    public RoutesReport routes(List<RouteView> plan, Collection<NeighbourView> neighbours,
            Function<Prefix, @Nullable RouteProblem> problem) {
        Map<TunnelKey, NeighbourView> owners = new HashMap<>();
        neighbours.forEach(view -> owners.put(view.grant().tunnelKey(), view));
        List<RoutesReport.Route> routes = new ArrayList<>();
        for (RouteView route : plan) {
            NeighbourView owner = owners.get(route.owner());
            PublicKey key = owner == null ? null : owner.grant().key();
            RouteProblem reason = route.active() ? problem.apply(route.prefix()) : route.reason();
            routes.add(
                    RoutesReport.Route.of(route.prefix().toString(), route.peer(), key == null ? null : key.peerId(),
                            owner == null ? PathClass.NONE : owner.pathClass(), reason));
        }
        return new RoutesReport(routes);
    }

    public SessionsReport sessions(Collection<NeighbourView> neighbours) {
        List<SessionsReport.Session> sessions = new ArrayList<>();
        for (NeighbourView view : neighbours) {
            Instant established = moments.of(view.lastHandshakeNanos());
            if (view.hasSession() && established != null) {
                PublicKey key = view.grant().key();
                sessions.add(new SessionsReport.Session(view.grant().name(), key == null ? null : key.peerId(),
                        view.pathClass(), address(view.endpoint()), relay(view.endpoint()), view.grant().relayCapable(),
                        established, label(view.cipher()), view.postQuantum(),
                        view.candidates().stream().map(this::candidate).toList()));
            }
        }
        sessions.sort(Comparator.comparing(SessionsReport.Session::peer));
        return new SessionsReport(neighbours.size(),
                new SessionsReport.ByClass(count(sessions, PathClass.DIRECT),
                        count(sessions, PathClass.SIGNALING_THEN_DIRECT),
                        count(sessions, PathClass.RELAY)),
                sessions);
    }

    private static @Nullable String label(@Nullable CipherSuite cipher) {
        return cipher == null ? null : NodeCiphers.label(cipher);
    }

    private static int count(List<SessionsReport.Session> sessions, PathClass pathClass) {
        return (int) sessions.stream().filter(session -> session.pathClass() == pathClass).count();
    }

    private SessionsReport.Candidate candidate(PathView path) {
        return new SessionsReport.Candidate(Objects.requireNonNull(place(path.endpoint())), path.kind().label(),
                path.rttMillis(), path.loss(), path.chosen() ? "chosen" : path.state().label());
    }

    public static CountersReport counters(Counters counters, StunCounters stun, LanCounters lan, PathCounters paths,
            CountersReport.Kernel kernel) {
        return new CountersReport(counters.packetsSent(), counters.packetsReceived(), counters.bytesSent(),
                counters.bytesReceived(), counters.routeMisses(), counters.sessionFailures(),
                counters.fallbackTransitions(), counters.upgradeTransitions(), counters.relayUsage(),
                counters.relayedForOthers(), counters.rejectedHandshakes(),
                new CountersReport.RejectedClaims(counters.claimsNotTrusted(), counters.claimsWrongNetwork(),
                        counters.claimsWrongPrefix()),
                new CountersReport.Drops(counters.drops(DropReason.UNKNOWN_ROUTE),
                        counters.drops(DropReason.UNAUTHORIZED_PEER), counters.drops(DropReason.UNAUTHORIZED_SOURCE),
                        counters.drops(DropReason.UNAUTHORIZED_DESTINATION),
                        counters.drops(DropReason.UNRELATED_ICMP), counters.drops(DropReason.NOT_ACCEPTED),
                        counters.drops(DropReason.NO_SESSION), counters.drops(DropReason.REPLAY),
                        counters.drops(DropReason.DUPLICATE),
                        counters.drops(DropReason.MALFORMED) + counters.drops(DropReason.BAD_MAC),
                        counters.drops(DropReason.SEND_QUEUE)),
                new CountersReport.Stun(stun.asked(), stun.heard(), stun.unexpected(), stun.answered(),
                        stun.refused()),
                new CountersReport.Lan(lan.callsSent(), lan.callsHeard(), lan.answersSent(), lan.answersHeard(),
                        lan.found(), lan.unexpected(), lan.refused(), lan.malformed()),
                new CountersReport.Searches(paths.searches(), paths.searchesFound(), paths.searchesStopped(),
                        paths.searchesRefused(), paths.searchFlows()),
                kernel, counters.packetsRepeated());
    }
}
