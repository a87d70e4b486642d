package io.meshd.daemon.report;

import io.meshd.control.HistoryReport.LineState;
import io.meshd.control.HistoryReport.PeerState;
import io.meshd.control.history.Figures;
import io.meshd.control.history.SeriesId;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.AddressScope;
import io.meshd.nat.PathView;
import io.meshd.node.NeighbourView;
import io.meshd.node.PingView;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Turns the state of the peers into one sample of the history, and concludes from it how this host's own uplink is. It
 * sends nothing: a line is as good as the best path that leads over it. Node thread.
 */
final class HistorySampler {
    /** While packets flow, membership pings somebody at least every 6 s. */
    private static final long HEARD_NANOS = 8_000_000_000L;
    /** Idle members ping each other within this time. */
    private static final long IDLE_HEARD_NANOS = 65_000_000_000L;
    /** So long after the start, peers that are not reached yet are no outage. */
    private static final long STARTING_NANOS = 20_000_000_000L;
    /** In a large mesh, the peers behind a cut are missed one by one within this time. */
    private static final long TOGETHER_NANOS = 120_000_000_000L;
    private static final int SITE_PREFIX_LENGTH = 56;

    private final long startedNanos;
    private Map<TunnelKey, Known> known = new HashMap<>();
    private long sampledNanos;
    /** The beginning of the last interval in which a ping was lost. */
    private long lostNanos;

    /** The host's own network, of which the daemon knows without asking anybody. */
    interface Surroundings {
        /** Whether an address is in a network to which this host is attached. */
        boolean isOnLink(InetAddress address);

        /** What is wrong between this host and its router; null if nothing is known to be. */
        @Nullable
        LineState fault();
    }

    /**
     * A peer at the last sample.
     *
     * @param address   where its last direct path led; null if it never had one
     * @param pathNanos when it last had that path
     */
    private record Known(SeriesId id, String name, PingView pings, long rxBytes, long txBytes, long pathChanges,
            @Nullable InetAddress address, long pathNanos) {}

    /** A peer that can tell how the line is. */
    private record Witness(PingView pings, Figures figures, Prefix place, long pathNanos, boolean isOutside,
            boolean isReached, boolean isDirect) {}

    HistorySampler(long startedNanos) {
        this.startedNanos = startedNanos;
        this.sampledNanos = startedNanos;
        this.lostNanos = startedNanos;
    }

    /** Returns what has happened in the seconds since the last call, with the line first. */
    Map<SeriesId, Figures> sample(long nowNanos, long seconds, Collection<NeighbourView> neighbours,
            Predicate<NeighbourView> isReached, Surroundings host) {
        Figures line = new Figures();
        Map<SeriesId, Figures> sample = new LinkedHashMap<>(Map.of(SeriesId.LINE, line));
        Map<TunnelKey, Known> next = new HashMap<>();
        List<Witness> witnesses = new ArrayList<>();
        Set<PublicKey> byTcp = new HashSet<>();
        for (NeighbourView view : neighbours) {
            if (view.isByStream()) {
                byTcp.add(view.grant().key());
            }
        }
        for (NeighbourView view : neighbours) {
            Known before = known.get(view.grant().tunnelKey());
            Known now = remember(view, before, nowNanos);
            next.put(view.grant().tunnelKey(), now);
            lostNanos = before != null && now.pings.lost() > before.pings.lost() ? sampledNanos : lostNanos;
            PeerState state = state(view, isReached.test(view), byTcp, nowNanos);
            Figures figures = since(before, now, line).state(state, (double) seconds)
                    .left(view.state() == MemberState.LEFT);
            if (view.grant().isEphemeral()) {
                // It leaves no history, and its end says nothing about the line.
                continue;
            }
            sample.put(now.id, figures);
            if (view.pings().lastRttMillis() == null) {
                view.candidates().stream().filter(PathView::chosen).map(PathView::rttMillis).filter(Objects::nonNull)
                        .forEach(ms -> figures.roundTrip(ms, 1));
            }
            if (now.address != null && !view.grant().isStock() && view.state() != MemberState.LEFT) {
                witnesses.add(new Witness(now.pings, figures, place(now.address), now.pathNanos,
                        AddressScope.of(now.address) == AddressScope.GLOBAL && !host.isOnLink(now.address),
                        state != PeerState.UNREACHED, view.endpoint() instanceof Endpoint.Direct));
            }
        }
        known = next;
        sampledNanos = nowNanos;
        if (witnesses.stream().anyMatch(one -> !one.isOutside && one.isReached && one.isDirect)) {
            witnesses.forEach(one -> one.figures.alone(!one.isOutside && !one.isReached));
        }
        // A mesh within one local network has no other line than that.
        if (witnesses.stream().anyMatch(Witness::isOutside)) {
            witnesses.removeIf(witness -> !witness.isOutside);
        }
        judge(line, witnesses, neighbours.stream().anyMatch(view -> isHeard(view, nowNanos)), seconds, host);
        return sample;
    }

    /** The hosts of one site share an IPv4 address, or a prefix of IPv6 (RFC 6177). */
    private static Prefix place(InetAddress address) {
        IpAddress ip = IpAddress.of(address);
        return Prefix.around(ip, ip.isV6() ? SITE_PREFIX_LENGTH : ip.bits());
    }

    /** A longer silence is normal on an idle host, until a ping gets no answer. */
    private boolean isHeard(NeighbourView view, long nowNanos) {
        Long heardNanos = view.lastHeardNanos();
        return heardNanos != null
                && nowNanos - heardNanos < (heardNanos - lostNanos > 0 ? IDLE_HEARD_NANOS : HEARD_NANOS);
    }

    private static Known remember(NeighbourView view, @Nullable Known before, long nowNanos) {
        String name = view.grant().name();
        InetAddress address = before == null ? null : before.address;
        long pathNanos = before == null ? nowNanos : before.pathNanos;
        if (view.state() == MemberState.ALIVE && view.pathClass() != PathClass.NONE
                && view.endpoint() instanceof Endpoint.Direct direct) {
            pathNanos = nowNanos;
            address = direct.address().getAddress();
        }
        return new Known(
                before != null && before.name.equals(name) ? before.id : SeriesId.of(view.grant().tunnelKey(), name),
                name, view.pings(), view.rxBytes(), view.txBytes(), view.pathChanges(), address, pathNanos);
    }

    private PeerState state(NeighbourView view, boolean isReached, Set<PublicKey> byTcp, long nowNanos) {
        if (!isReached) {
            // A phone sends nothing while it sleeps.
            return view.grant().isStock() || nowNanos - startedNanos < STARTING_NANOS
                    ? PeerState.IDLE
                    : PeerState.UNREACHED;
        }
        if (view.pathClass() == PathClass.NONE) {
            return PeerState.IDLE;
        }
        if (view.endpoint() instanceof Endpoint.Relayed relayed) {
            return byTcp.contains(relayed.relay()) ? PeerState.TCP : PeerState.RELAY;
        }
        return view.isByStream() ? PeerState.TCP : PeerState.DIRECT;
    }

    /** Returns the differences of a peer's counters, and adds its traffic to that of the line. */
    private static Figures since(@Nullable Known before, Known now, Figures line) {
        // The counters begin again when a node that failed is replaced.
        Known base = before != null && before.txBytes <= now.txBytes && before.rxBytes <= now.rxBytes
                && before.pings.sent() <= now.pings.sent()
                        ? before
                        : new Known(now.id, now.name, new PingView(0, 0, 0, 0, null, null), 0, 0, 0, null, 0);
        long received = now.rxBytes - base.rxBytes;
        long sent = now.txBytes - base.txBytes;
        line.traffic((double) received, (double) sent);
        Figures figures = new Figures().traffic((double) received, (double) sent)
                .pathChanges((double) Math.max(0, now.pathChanges - base.pathChanges));
        long pings = now.pings.sent() - base.pings.sent();
        if (pings > 0) {
            figures.loss(Math.clamp((double) (now.pings.lost() - base.pings.lost()) / pings, 0, 1), (double) pings);
        }
        long timed = now.pings.timed() - base.pings.timed();
        if (timed > 0) {
            figures.roundTrip(Math.max(0, now.pings.rttSumMillis() - base.pings.rttSumMillis()) / timed,
                    (double) timed);
        }
        return figures;
    }

    private static void judge(Figures line, List<Witness> witnesses, boolean isAnyHeard, long seconds,
            Surroundings host) {
        List<PingView> reached = witnesses.stream().filter(one -> one.isReached && one.isDirect).map(Witness::pings)
                .toList();
        if (isAnyHeard && !reached.isEmpty()) {
            line.state(LineState.UP, (double) seconds);
            reached.stream().map(PingView::lastRttMillis).filter(Objects::nonNull).min(Double::compare)
                    .ifPresent(ms -> line.roundTrip(ms, (double) seconds));
            // Loss is only the line's if all paths have it.
            reached.stream().map(PingView::recentLoss).filter(Objects::nonNull).min(Double::compare)
                    .ifPresent(share -> line.loss(share, (double) seconds));
            return;
        }
        // A peer that went long before the others tells nothing.
        long lastNanos = witnesses.stream().mapToLong(Witness::pathNanos).max().orElse(0);
        long places = witnesses.stream().filter(one -> lastNanos - one.pathNanos <= TOGETHER_NANOS)
                .map(Witness::place).distinct().count();
        boolean isSilent = places >= 2 && !(isAnyHeard && witnesses.stream().anyMatch(Witness::isReached));
        line.state(Objects.requireNonNullElse(host.fault(), isSilent ? LineState.SILENT : LineState.UNKNOWN),
                (double) seconds);
    }
}
