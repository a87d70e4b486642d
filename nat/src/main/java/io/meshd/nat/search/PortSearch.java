package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.SignallingContext;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.PortSearchMessage;
import io.meshd.protocol.SignalCandidate;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds a direct path when one end is behind a hard NAT, whose outside port for the peer is unknown.
 *
 * <p>If the NAT assigns ports in order, its next ports are predicted. Otherwise the hard side sends from
 * {@link Search#HOLES} ports, and the easy side tries {@link PortTries#RANDOM} random ports, one of which is very
 * likely right.
 *
 * <p>Both ends must agree to a search, by signals or by calls in the DHT. A node asks for one when ordinary hole
 * punching has failed and {@link SearchPlanner} finds it useful. It makes one search at a time, and stops when the router
 * is overloaded.
 *
 * <p>Has no clock or socket of its own; belongs to {@code Signalling}. A search does not prove that a path works.
 * Endpoints at which the peer is heard become candidates of {@link PeerPaths}, which probes them.
 */
public final class PortSearch {
    private static final long SECONDS = 1_000_000_000L;

    /** Pause after the other side was busy. */
    static final long BUSY_PAUSE_NANOS = 3 * SECONDS;
    /**
     * Pause after the peer refused a search or did not do its part. The peer may agree later, and must not delay
     * searches with other peers meanwhile.
     */
    static final long REFUSED_PAUSE_NANOS = 300 * SECONDS;

    /**
     * Replaces {@link #REFUSED_PAUSE_NANOS} if a direct path is needed. The request was probably lost on a path that
     * had just failed.
     */
    static final long URGENT_PAUSE_NANOS = 10 * SECONDS;
    /**
     * Replaces {@link #REFUSED_PAUSE_NANOS} for a standby relay, because the peer has no spare path meanwhile. A peer
     * also refuses for a short time after a search that it has made in vain.
     */
    private static final long STANDBY_REFUSED_PAUSE_NANOS = 2 * SearchBudget.PAUSE_NANOS;
    /** Time for ordinary hole punching after the signal of an idle peer. */
    private static final long STANDBY_DELAY_NANOS = 3 * SECONDS;
    private final Paths paths;
    private final SignallingContext context;
    private final SearchSocketPool sockets;
    private final RandomGenerator random;
    private final SignalSender sender;
    private final SearchSource source;
    private final SearchBudget budget = new SearchBudget();
    private final SearchPlanner planner;
    /** The peers to ask for a search, and when. Contains only peers that {@link Paths} knows. */
    private final Map<PublicKey, Long> wanted = new LinkedHashMap<>();
    private final Map<PublicKey, Long> pausedUntilNanos = new LinkedHashMap<>();
    private @Nullable Search search;

    /** Whether {@link SearchPlanner#isRelayEnough} was false when the search began. */
    private boolean needsDirectPath;
    private boolean allowed = true;

    public PortSearch(PublicKey self, Paths paths, SignallingContext context, LocalSockets localSockets,
            RandomGenerator random, SignalSender sender) {
        this.paths = paths;
        this.context = context;
        this.sockets = new SearchSocketPool(localSockets, paths);
        this.random = random;
        this.sender = sender;
        this.source = new SearchSource(paths, context, random);
        this.planner = new SearchPlanner(self, paths, context, sockets, budget, random, sender);
    }

    /** Returns the extra sockets of this node, each with a number of its own. */
    public SearchSocketPool sockets() {
        return sockets;
    }

    /** Returns the count of flows that searches share with the DHT. */
    public RecentFlows flows() {
        return sockets.flows;
    }

    // Called by Signalling.

    boolean isRunning() {
        return search != null;
    }

    /** Returns the endpoint from which a search for this peer sends, if it is not the main port. Signals name it first. */
    public Optional<SignalCandidate> source(PublicKey peer) {
        return Optional.ofNullable(search).filter(current -> current.peer.equals(peer)).map(Search::source)
                .map(endpoint -> new SignalCandidate(SignalCandidate.Kind.REFLEXIVE, endpoint));
    }

    public void allow(long nowNanos, boolean maySearch, Outbox out) {
        allowed = maySearch;
        Search current = search;
        if (!maySearch) {
            wanted.clear();
            if (current != null) {
                stop(nowNanos, current, "policy.allow_signaling_upgrade is now false", out);
            }
        }
    }

    /** Whether a search for this peer has to wait for up to an hour, because too many have failed. */
    public boolean isExhausted(long nowNanos, PublicKey peer) {
        return planner.isExhausted(nowNanos, peer);
    }

    /**
     * Whether tries from other ports have to wait. For idle members of a crowd behind hard NATs they would go on without
     * end, and take the room in the NAT that searches need.
     */
    boolean postponesOtherTries(long nowNanos, PeerPaths peerPaths) {
        return peerPaths.isSparing(nowNanos) && planner.seemsHard(peerPaths.peer()) && !flows().allowsIdleTry(nowNanos);
    }

    /** See {@link SearchPlanner#isPendingForStandby}. */
    public boolean isPendingForStandby(long nowNanos, PublicKey peer) {
        return !isPaused(nowNanos, peer) && planner.isPendingForStandby(nowNanos, peer);
    }

    /** Requests a search, because rounds of signals have failed. */
    public void want(long nowNanos, PublicKey peer) {
        if (allowed && !isPaused(nowNanos, peer)) {
            pausedUntilNanos.remove(peer);
            wanted.putIfAbsent(peer, nowNanos);
        }
    }

    private boolean isPaused(long nowNanos, PublicKey peer) {
        Long untilNanos = pausedUntilNanos.get(peer);
        return untilNanos != null && nowNanos - untilNanos < 0;
    }

    /** Forgets a peer that is no longer trusted. */
    public void remove(long nowNanos, PublicKey peer, Outbox out) {
        Search current = search;
        if (current != null && current.peer.equals(peer)) {
            end(nowNanos, current, null, out);
        }

        wanted.remove(peer);
        pausedUntilNanos.remove(peer);
        planner.remove(peer);
        sockets.remove(nowNanos, peer, out);
    }

    /** Processes a new and correctly signed signal of a peer. */
    public void handle(long nowNanos, Frame.Signal signal, Outbox out) {
        PublicKey peer = signal.from();
        planner.signalled(nowNanos, signal);
        if ((context.isStandbyRelay() && paths.of(peer).isSparing(nowNanos))
                || planner.isNeededForStandby(nowNanos, paths.of(peer))) {
            want(nowNanos + STANDBY_DELAY_NANOS, peer);
        }
        Search current = search != null && search.peer.equals(peer) ? search : null;
        if (current != null && (signal.search().step() == PortSearchMessage.Step.ASK
                || signal.search().step() == PortSearchMessage.Step.READY)) {
            current.handleEndpoint(PublicAddresses.stableEndpoint(signal));
        }
        if (signal.search().step() == PortSearchMessage.Step.ASK) {
            handleAsk(nowNanos, peer, current, out);
        } else if (current != null) {
            handleStep(nowNanos, signal, current, out);
        } else if (search == null && signal.search().step() == PortSearchMessage.Step.OPEN) {
            // The peer began its search after a call in the DHT, while this node was busy with another search.
            Search planned = plan(nowNanos, peer, Search.Phase.READY);
            if (planned != null && planned.role == SearchRole.EASY) {
                begin(planned);
                handleOpen(nowNanos, planned);
            }
        }
    }

    private void handleAsk(long nowNanos, PublicKey peer, @Nullable Search current, Outbox out) {
        if (current != null) {
            // Both sides asked at the same time, or the answer was lost.
            sender.send(peer, PortSearchMessage.of(PortSearchMessage.Step.READY), 0, out);
            current.announceAgain(nowNanos);
            agreeIfAsking(nowNanos, current, out);
            return;
        }
        if (search != null) {
            sender.send(peer, PortSearchMessage.of(PortSearchMessage.Step.BUSY), 0, out);
            return;
        }
        Search planned = plan(nowNanos, peer, Search.Phase.READY);
        if (planned == null) {
            paths.tally().searchesRefused++;
            sender.send(peer, PortSearchMessage.of(PortSearchMessage.Step.STOP), 0, out);
            return;
        }
        if (!planner.hasRoom(nowNanos, planned)) {
            sender.send(peer, PortSearchMessage.of(PortSearchMessage.Step.BUSY), 0, out);
            return;
        }
        source.choose(planned);
        begin(planned);
        sender.send(peer, PortSearchMessage.of(PortSearchMessage.Step.READY), 0, out);
        agree(nowNanos, planned, out);
    }

    private void handleStep(long nowNanos, Frame.Signal signal, Search current, Outbox out) {
        switch (signal.search().step()) {
            case NONE, ASK -> current.announceAgain(nowNanos);
            case READY -> agreeIfAsking(nowNanos, current, out);
            case AIM -> {
                agreeIfAsking(nowNanos, current, out);
                if (current.handleAim(nowNanos, signal.search().port(), signal.portStep(), out)) {
                    spend(nowNanos, current, "the peer's NAT uses ports in order; meshd tries the next ones");
                }
            }
            case OPEN -> {
                agreeIfAsking(nowNanos, current, out);
                handleOpen(nowNanos, current);
            }
            case STOP -> {
                if (!retryIfCutShort(nowNanos, current)) {
                    pause(nowNanos, current.peer);
                }
                end(nowNanos, current, "the peer refused or stopped it", out);
            }
            case BUSY -> {
                if (current.phase() == Search.Phase.ASKING) {
                    end(nowNanos, current, null, out);
                    wantAfterPause(nowNanos, current.peer);
                }
            }
        }
    }

    private void handleOpen(long nowNanos, Search current) {
        if (current.handleOpen(nowNanos)) {
            spend(nowNanos, current, "the peer sends from many ports; meshd tries random ones");
        }
    }

    private void agreeIfAsking(long nowNanos, Search current, Outbox out) {
        if (current.phase() == Search.Phase.ASKING) {
            agree(nowNanos, current, out);
        }
    }

    private void agree(long nowNanos, Search current, Outbox out) {
        if (current.handleAgreement(nowNanos, out)) {
            spend(nowNanos, current, "this host's NAT uses another port for each destination");
        }
    }

    /**
     * Processes a probe reply, and returns whether it belongs to a search. If so, it must not count for the peer's
     * paths.
     */
    public boolean answered(long nowNanos, Frame.PathProbeReply reply) {
        return search != null && search.answered(nowNanos, reply);
    }

    // Searches on which the hosts have agreed through the DHT.

    /** Holds ports of this node's hard NAT open towards a peer. Returns false if that is not allowed now. */
    public boolean hold(long nowNanos, PublicKey peer, InetSocketAddress peerOutside, Outbox out) {
        Search begun = beginAgreed(nowNanos, peer, peerOutside.getAddress(), peerOutside, out);
        if (begun != null) {
            agree(nowNanos, begun, out);
        }
        return begun != null;
    }

    /**
     * Tries random ports of a peer that has held ports open since {@code heldNanos}. Returns false if that is not
     * allowed now.
     */
    public boolean tryPorts(long nowNanos, PublicKey peer, InetAddress peerOutside, long heldNanos, Outbox out) {
        Search begun = nowNanos - heldNanos < Search.SLOW_HOLD_NANOS
                ? beginAgreed(nowNanos, peer, peerOutside, null, out)
                : null;
        if (begun != null) {
            handleOpen(nowNanos, begun);
            begun.limitToHoldTime(heldNanos);
        }
        return begun != null;
    }

    /** Begins a slow search, or returns null. This node is the hard side if {@code stableEndpoint} is given. */
    private @Nullable Search beginAgreed(long nowNanos, PublicKey peer, InetAddress outside,
            @Nullable InetSocketAddress stableEndpoint, Outbox out) {
        Search current = search;
        SearchRole role = stableEndpoint == null ? SearchRole.EASY : SearchRole.HARD;
        // Room usually becomes free during a slow search, but not in a NAT that keeps its flows for minutes.
        if (flows().hasFilled() && !flows().hasRoomFor(nowNanos, role)) {
            return null;
        }
        if (!allowed || (current != null && !yieldsTo(nowNanos, current, peer, outside)) || paths.find(peer) == null
                || !planner.isInBudget(nowNanos, peer, outside)) {
            return null;
        }
        if (current != null) {
            end(nowNanos, current,
                    current.peer.equals(peer) ? "the peer has called again" : "another peer has its turn", out);
        }
        begin(planner.planSlow(nowNanos, peer, outside, stableEndpoint));
        return search;
    }

    /**
     * Whether the current search is ended in favour of one for this peer. Every search fails at some routers, and peers
     * behind those must not keep the others waiting.
     */
    private boolean yieldsTo(long nowNanos, Search current, PublicKey peer, InetAddress outside) {
        return current.peer.equals(peer) || (current.hasProbablyFailed(nowNanos) && !current.outside.equals(outside)
                && budget.count(peer) < budget.count(current.peer));
    }

    private @Nullable Search plan(long nowNanos, PublicKey peer, Search.Phase first) {
        return allowed ? planner.plan(nowNanos, peer, first) : null;
    }

    private void begin(Search planned) {
        search = planned;
        sockets.keepForAllMembers(context.offersStandby());
        planned.hasSucceededBefore = budget.wasFound(planned.peer, planned.outside);
        PeerPaths peerPaths = paths.find(planned.peer);
        needsDirectPath = peerPaths != null && !planner.isRelayEnough(peerPaths);
        if (peerPaths != null) {
            // A path that the search finds is attributed to the relay or third peer that helped.
            peerPaths.searchSockets().begin(peerPaths.chosen() instanceof Endpoint.Relayed(PublicKey relay, PublicKey _)
                    ? relay
                    : planned.third());
        }
    }

    /** Counts the search in the budget when its first new flows begin, and logs the reason. */
    private void spend(long nowNanos, Search current, String why) {
        if (!current.isCounted) {
            current.isCounted = true;
            budget.spend(nowNanos, current.peer, context.network(), current.outside);
            paths.tally().searches++;
        }
        note(nowNanos, current, why);
    }

    private void wantAfterPause(long nowNanos, PublicKey peer) {
        wanted.put(peer, nowNanos + BUSY_PAUSE_NANOS + random.nextLong(BUSY_PAUSE_NANOS));
    }

    private void pause(long nowNanos, PublicKey peer) {
        long usualNanos = context.isStandbyRelay() ? STANDBY_REFUSED_PAUSE_NANOS : REFUSED_PAUSE_NANOS;
        pausedUntilNanos.put(peer, nowNanos + (needsDirectPath ? URGENT_PAUSE_NANOS : usualNanos));
        if (needsDirectPath) {
            wanted.put(peer, nowNanos + URGENT_PAUSE_NANOS);
        }
    }

    // Deadlines.

    /** Handles all deadlines that have passed. */
    public void handleTimeout(long nowNanos, Outbox out) {
        sockets.handleTimeout(nowNanos, out);
        Search current = search;
        if (current != null && Deadlines.isDue(current.nextDeadlineNanos(), nowNanos)) {
            tick(nowNanos, current, out);
        }
        if (search == null) {
            startNext(nowNanos);
        }
    }

    private void tick(long nowNanos, Search current, Outbox out) {
        PeerPaths peerPaths = paths.find(current.peer);
        if (peerPaths == null || peerPaths.hasWorkingDirectPath()) {
            paths.tally().searchesFound += current.isCounted ? 1 : 0;
            // A successful search is refunded, because a laptop without a relay needs one each time it wakes.
            // Beside a marked relay it counts, but another may follow soon: a router that restarts loses the path.
            // The peer may be found before this node's first try, at a port that an earlier search has opened.
            if (peerPaths != null && worksAt(peerPaths, current.outside)) {
                source.succeeded(current);
                if (needsDirectPath || context.offersStandby()) {
                    budget.refund(nowNanos, current.peer, current.outside);
                } else {
                    budget.found(nowNanos, current.peer, current.outside);
                }
            }
            end(nowNanos, current, "a direct path works", out);
            return;
        }
        if (current.isCounted) {
            // The peer may have lost its side of the session, and could then not decrypt the probe that hits its port.
            context.replaceSilentSession(current.peer, out);
        }
        if (current.isCounted && !context.hasSession(current.peer)) {
            // Without a session, the search sends copies of a pending handshake.
            out.connect(current.peer, null);
        }
        current.isUrgent = peerPaths.pathClass() != PathClass.RELAY;
        switch (current.tick(nowNanos, out)) {
            case RUNNING -> {}
            case NOT_FOUND -> {
                end(nowNanos, current, "nothing found", out);
                if (source.failed(current)) {
                    planner.forgetFailure();
                    retryAfterPause(nowNanos, current.peer);
                }
            }
            case NO_ORDER ->
                stop(nowNanos, current, "this host's NAT uses ports in no order, so it cannot succeed", out);
            case NO_ANSWER -> {
                if (current.phase() == Search.Phase.READY) {
                    budget.spendUnstarted(nowNanos, current.peer, context.network());
                }
                pause(nowNanos, current.peer);
                end(nowNanos, current, "no answer from the peer", out);
            }
            case ROUTER_OVERLOADED -> {
                paths.tally().searchesStopped++;
                boolean _ = retryIfCutShort(nowNanos, current);
                stop(nowNanos, current, "the router is overloaded (" + current.overloadReason() + ")", out);
            }
        }
    }

    /** The chosen path may not count as alive yet, if its port was tried in vain before the search. */
    private static boolean worksAt(PeerPaths peerPaths, InetAddress outside) {
        return peerPaths.isAliveAt(at -> at.getAddress().equals(outside))
                || (peerPaths.chosen() instanceof Endpoint.Direct direct
                        && direct.address().getAddress().equals(outside));
    }

    /**
     * If the search is ending when it has hardly begun, schedules another one for when the busy router or host has
     * recovered. Returns whether it did.
     */
    private boolean retryIfCutShort(long nowNanos, Search current) {
        boolean isShort = current.isCounted && current.flows() < Search.FLOWS_A_SECOND;
        if (isShort) {
            retryAfterPause(nowNanos, current.peer);
        }
        return isShort;
    }

    private void retryAfterPause(long nowNanos, PublicKey peer) {
        budget.allowRetry(nowNanos, peer);
        wanted.put(peer, nowNanos + SearchBudget.PAUSE_NANOS);
    }

    private void startNext(long nowNanos) {
        for (PublicKey peer : List.copyOf(wanted.keySet())) {
            if (nowNanos - wanted.getOrDefault(peer, nowNanos) < 0) {
                continue;
            }
            wanted.remove(peer);
            Search planned = context.isWanted(peer) || planner.isForStandby(nowNanos, paths.of(peer))
                    ? plan(nowNanos, peer, Search.Phase.ASKING)
                    : null;
            if (planned != null && !planner.hasRoom(nowNanos, planned)) {
                wantAfterPause(nowNanos, peer);
            } else if (planned != null && !planner.isNeedless(nowNanos, planned)) {
                source.choose(planned);
                begin(planned);
                return;
            }
        }
    }

    private void stop(long nowNanos, Search current, String why, Outbox out) {
        sender.send(current.peer, PortSearchMessage.of(PortSearchMessage.Step.STOP), 0, out);
        end(nowNanos, current, why, out);
    }

    private void end(long nowNanos, Search current, @Nullable String why, Outbox out) {
        search = null;
        paths.tally().searchFlows += current.flows();
        if (why != null) {
            note(nowNanos, current, why);
        }
        current.end(nowNanos, out);
        PeerPaths peerPaths = paths.find(current.peer);
        if (peerPaths != null) {
            peerPaths.searchSockets().end(nowNanos);
        }
        planner.ended(nowNanos, current);
    }

    private void note(long nowNanos, Search current, String what) {
        PeerPaths peerPaths = paths.find(current.peer);
        if (peerPaths != null) {
            peerPaths.note(nowNanos, "port search: " + what, current.flows() + " new flows", current.third());
        }
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        long next = sockets.nextDeadlineNanos();

        if (search != null) {
            return Deadlines.earlier(next, search.nextDeadlineNanos());
        }
        for (long atNanos : wanted.values()) {
            next = Deadlines.earlier(next, atNanos);
        }
        return next;
    }
}
