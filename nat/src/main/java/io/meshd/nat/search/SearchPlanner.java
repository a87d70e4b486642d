package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.nat.AddressScope;
import io.meshd.nat.PathState;
import io.meshd.nat.PathTimings;
import io.meshd.nat.PathView;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.SignallingContext;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a port search with a peer is useful and allowed, and prepares it. It judges by the peer's last signal,
 * by who needs the path, and by {@link SearchBudget} and {@link RecentFlows}.
 */
final class SearchPlanner {
    private static final double MILLIS = 1e6;
    private static final long SECONDS = 1_000_000_000L;

    /** The addresses in an older signal may be outdated, so no search is based on it. */
    static final long SIGNAL_VALID_NANOS = 30 * SECONDS;
    /**
     * Pause of searches for idle peers after any search has failed. The cause, such as a busy router, may persist, and
     * these searches must not use up the budget.
     */
    private static final long STANDBY_PAUSE_NANOS = 90 * SECONDS;

    /** A node looks for a {@linkplain #needsSecondPath second path} only while it has made fewer searches in the hour. */
    private static final int SECOND_PATH_SEARCHES_MAX = 2;

    private final PublicKey self;
    private final Paths paths;
    private final SignallingContext context;
    private final SearchSocketPool sockets;
    private final SearchBudget budget;
    private final RandomGenerator random;
    private final SignalSender sender;
    private final Map<PublicKey, LastSignal> lastSignals = new LinkedHashMap<>();
    /** The outside address of each peer when a search for it was last considered. */
    private final Map<PublicKey, InetAddress> targets = new HashMap<>();
    /** Whether the last search could detect a full NAT table, so that {@link RecentFlows} did not limit it. */
    private boolean wasTableMonitored;
    /** When the last search ended that had begun new flows and found no path. */
    private long failedNanos = Deadlines.NEVER;

    /** The last signal of a peer. */
    private record LastSignal(Frame.Signal signal, long atNanos) {}

    SearchPlanner(PublicKey self, Paths paths, SignallingContext context, SearchSocketPool sockets, SearchBudget budget,
            RandomGenerator random, SignalSender sender) {
        this.self = self;
        this.paths = paths;
        this.context = context;
        this.sockets = sockets;
        this.budget = budget;
        this.random = random;
        this.sender = sender;
    }

    void signalled(long nowNanos, Frame.Signal signal) {
        lastSignals.put(signal.from(), new LastSignal(signal, nowNanos));
    }

    void remove(PublicKey peer) {
        lastSignals.remove(peer);
        targets.remove(peer);
    }

    /** Notes how a search has ended. */
    void ended(long nowNanos, Search search) {
        if (search.isCounted) {
            PeerPaths peerPaths = paths.find(search.peer);
            wasTableMonitored = search.isTableMonitored();
            failedNanos = peerPaths != null && !peerPaths.hasWorkingDirectPath() ? nowNanos : failedNanos;
        }
    }

    /** Lets searches for idle peers go on at once, because the cause of the last failure is gone. */
    void forgetFailure() {
        failedNanos = Deadlines.NEVER;
    }

    /** Prepares a search that a call in the DHT has agreed on. This node is the hard side if the endpoint is given. */
    Search planSlow(long nowNanos, PublicKey peer, InetAddress outside, @Nullable InetSocketAddress stableEndpoint) {
        return new Search(nowNanos, peer, stableEndpoint == null ? SearchRole.EASY : SearchRole.HARD, outside,
                stableEndpoint, false, null, sockets, random, sender, Search.Phase.READY);
    }

    /** Without room in the NAT table, a search would fail and still count in the budgets of both sides. */
    boolean hasRoom(long nowNanos, Search planned) {
        return (wasTableMonitored && planned.third() != null) || sockets.flows.hasRoomFor(nowNanos, planned.role);
    }

    boolean isInBudget(long nowNanos, PublicKey peer, InetAddress outside) {
        targets.put(peer, outside);
        PeerPaths peerPaths = paths.of(peer);
        if (!isRelayEnough(peerPaths)) {
            return budget.allowsUrgent(nowNanos, peer, context.network(), outside);
        }
        // Only a standby relay searches for an idle member of a crowd. It may retry soon, but must not use the reserved
        // searches.
        return peerPaths.isSparing(nowNanos)
                ? budget.allowsUrgent(nowNanos, peer, context.network(), outside) && !budget.isLow()
                : budget.allows(nowNanos, peer, context.network(), outside);
    }

    /** Whether a search for this peer has to wait for up to an hour, because too many have failed. */
    boolean isExhausted(long nowNanos, PublicKey peer) {
        InetAddress target = targets.get(peer);
        return target != null && (budget.isExhausted(nowNanos, peer, context.network(), target)
                || isReservedForOthers(paths.of(peer), target));
    }

    /**
     * Whether this peer is denied a search because only the reserved ones are left, which are for peers without any
     * path. A peer on a fallback relay still gets one in two cases: a search has found it at this address before, so
     * this one will probably succeed and be refunded; or a third host needs the direct path for relaying.
     */
    private boolean isReservedForOthers(PeerPaths peerPaths, InetAddress outside) {
        return budget.isLow() && peerPaths.chosen() instanceof Endpoint.Relayed by
                && context.isFallbackRelay(by.relay())
                && !budget.wasFound(peerPaths.peer(), outside)
                && !context.isNeededForRelaying(peerPaths.peer());
    }

    /**
     * Prepares a search with a peer. Returns null if the search would be useless or is not allowed, or if it would be
     * slow and a relay makes it unnecessary.
     */
    @Nullable
    Search plan(long nowNanos, PublicKey peer, Search.Phase first) {
        PeerPaths peerPaths = paths.find(peer);
        LastSignal last = lastSignals.get(peer);
        if (peerPaths == null || peerPaths.hasDirectPath() || last == null
                || nowNanos - last.atNanos > SIGNAL_VALID_NANOS) {
            return null;
        }
        SearchRole role = SearchRole.of(context.mapping(), last.signal.mapping());
        if (role == null && (first != Search.Phase.ASKING || peerPaths.isFlowing(nowNanos)
                || peerPaths.isAwaitedInCrowd(nowNanos) || isForStandby(nowNanos, peerPaths)
                || needsSecondPath(nowNanos, peerPaths))) {
            role = SearchRole.guess(context.mapping(), last.signal.mapping());
        }
        InetSocketAddress stableEndpoint = role == SearchRole.HARD ? PublicAddresses.stableEndpoint(last.signal) : null;
        InetAddress outside = stableEndpoint == null
                ? PublicAddresses.outside(last.signal)
                : stableEndpoint.getAddress();
        if (role == null || outside == null || (role == SearchRole.HARD && stableEndpoint == null) || isOwn(outside)
                || !isInBudget(nowNanos, peer, outside)) {
            return null;
        }
        if (isReservedForOthers(peerPaths, outside)) {
            return null;
        }
        RouterLoadMonitor routerLoad = routerLoad(nowNanos, peer);
        return routerLoad == null && (role == SearchRole.BOTH_HARD || isRelayEnough(peerPaths))
                ? null
                : new Search(nowNanos, peer, role, outside, stableEndpoint, self.compareTo(peer) < 0, routerLoad,
                        sockets, random, sender, first);
    }

    /** Whether the address is this node's own. Then both hosts are behind one NAT, and no probe would arrive. */
    private boolean isOwn(InetAddress outside) {
        return context.ownCandidates().stream().anyMatch(own -> own.address().getAddress().equals(outside));
    }

    /**
     * Whether this node, as a standby relay, needs a direct path to a peer that is idle or has no marked relay. The
     * search should come before the marked relay fails, because a host behind a hard NAT gets signals through that relay.
     */
    boolean isNeededForStandby(long nowNanos, PeerPaths peerPaths) {
        return context.isStandbyRelay() && context.mapping() == MappingBehaviour.ENDPOINT_INDEPENDENT
                && !peerPaths.hasDirectPath() && (peerPaths.isSparing(nowNanos) || !isRelayEnough(peerPaths));
    }

    /**
     * Whether this node, in a small mesh, needs a path to this peer for the time when the marked relays fail. One path to
     * any member at another site lets it exchange signals. Two hosts behind hard NATs also need the same member as their
     * relay, so each looks for the members that would be standby relays in a crowd.
     */
    private boolean needsSecondPath(long nowNanos, PeerPaths peerPaths) {
        return context.mapping() == MappingBehaviour.UNKNOWN && !peerPaths.isSparing(nowNanos)
                && (context.offersStandby(peerPaths.peer())
                        || (budget.count(nowNanos) < SECOND_PATH_SEARCHES_MAX && !reachesOtherSite(peerPaths.peer())));
    }

    private boolean reachesOtherSite(PublicKey except) {
        return context.messengers(except).stream().filter(context::isFallbackRelay)
                .anyMatch(member -> paths.of(member).chosen() instanceof Endpoint.Direct direct
                        && AddressScope.of(direct.address()) == AddressScope.GLOBAL);
    }

    /** Whether a search for the standby relay may begin now. It never waits if a third host needs the path. */
    boolean isForStandby(long nowNanos, PeerPaths peerPaths) {
        return isNeededForStandby(nowNanos, peerPaths) && (context.isNeededForRelaying(peerPaths.peer())
                || (!peerPaths.mayWait(nowNanos) && PathTimings.since(failedNanos, nowNanos) > STANDBY_PAUSE_NANOS));
    }

    /**
     * Whether this node, as a standby relay, still owes a peer a search that the limits allow. It may have been busy when
     * the peer's last signal came, and then needs another one.
     */
    boolean isPendingForStandby(long nowNanos, PublicKey peer) {
        LastSignal last = lastSignals.get(peer);
        InetAddress outside = last == null ? null : PublicAddresses.outside(last.signal);
        return last != null && outside != null && isNeededForStandby(nowNanos, paths.of(peer)) && !isOwn(outside)
                && (last.signal.mapping().isDependent() || last.signal.mapping() == MappingBehaviour.UNKNOWN)
                && !budget.isExhausted(nowNanos, peer, context.network(), outside) && !budget.isLow();
    }

    /** Whether the last signal of a peer suggests that it is behind a hard NAT, and this node is not. */
    boolean seemsHard(PublicKey peer) {
        LastSignal last = lastSignals.get(peer);
        return last != null && (SearchRole.of(context.mapping(), last.signal.mapping()) == SearchRole.EASY
                || SearchRole.guess(context.mapping(), last.signal.mapping()) == SearchRole.EASY);
    }

    /** Whether a marked relay carries the packets, and no third host needs a direct path to this peer for relaying. */
    boolean isRelayEnough(PeerPaths peerPaths) {
        return peerPaths.pathClass() == PathClass.RELAY && peerPaths.chosen() instanceof Endpoint.Relayed relayed
                && !context.isFallbackRelay(relayed.relay())
                && !context.isNeededForRelaying(peerPaths.peer());
    }

    /** Returns a monitor that probes a third peer beyond the router; null if there is no such peer. */
    private @Nullable RouterLoadMonitor routerLoad(long nowNanos, PublicKey peer) {
        List<PublicKey> thirdPeers = new ArrayList<>(context.messengers(peer));
        if (paths.of(peer).isSparing(nowNanos)) {
            // For an idle peer, marked relays are last in the list. They are preferred here, because they may be the
            // only peers that answer probes from new sockets.
            thirdPeers.sort(Comparator.comparing(context::isFallbackRelay));
        }
        for (PublicKey third : thirdPeers) {
            PeerPaths peerPaths = paths.find(third);
            for (PathView path : peerPaths == null ? List.<PathView>of() : peerPaths.candidates(nowNanos)) {
                Double rtt = path.rttMillis();
                if (path.state() == PathState.ALIVE && rtt != null && path.endpoint() instanceof Endpoint.Direct direct
                        && direct.isByOnePort() && PublicAddresses.isPublicV4(direct.address())) {
                    return new RouterLoadMonitor(nowNanos, third, direct, (long) (rtt * MILLIS), sockets);
                }
            }
        }
        return null;
    }

    /**
     * Whether a search for an idle member of a crowd might close the socket to another member. That one would then ask
     * for the next search, without end. Only the hard side knows whether it has room.
     */
    boolean isNeedless(long nowNanos, Search planned) {
        return paths.of(planned.peer).isSparing(nowNanos) && !context.isStandbyRelay()
                && !context.isNeededForRelaying(planned.peer) && (planned.role == SearchRole.EASY || sockets.isFull());
    }
}
