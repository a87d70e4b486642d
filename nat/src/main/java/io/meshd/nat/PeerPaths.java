package io.meshd.nat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.time.AmplificationLimit;
import io.meshd.protocol.time.DeadlineHeap;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Manages all paths to one peer: which exist, which work, and which one is used.
 *
 * <p>Belongs to {@link Paths}, which creates it and calls {@link #handleTimeout}. All calls come from the owner thread.
 * Probes travel inside a session, so without one nothing is probed.
 *
 * <p>A path is chosen only after a probe or handshake was answered on it. The only exception is {@link Roaming}.
 */
public final class PeerPaths extends DeadlineHeap.Member {
    /** Most endpoints that one handshake is sent to. */
    public static final int ENDPOINTS_TO_TRY_MAX = 16;
    /** Most endpoints of a peer that are worth keeping on disk. */
    public static final int LAST_GOOD_MAX = 4;
    /** Most relays that are kept ready for a peer: one in use and one for when it fails. */
    public static final int RELAYS_WANTED_MAX = 2;
    /** Least time between the probes of {@link #confirmWithin}, however many callers ask. */
    public static final long CONFIRM_NANOS = 100_000_000L;

    private final PublicKey peer;
    private final PathCounts tally;
    private final PathAgenda agenda;
    private final Predicate<Endpoint> isOpenTowards;
    private final CandidateSet candidates = new CandidateSet();
    private final PathProber prober;
    private final PathChoice choice;
    private final PathValidation validation;
    private final TrafficMonitor monitor;
    private final Roaming roaming;
    private final PathStateMachine states;
    private final MtuProber sizes;
    private final Backlog backlog;
    private boolean isForgotten;
    private boolean hasSession;
    private long usedNanos = Deadlines.NEVER;
    private long heardNanos = Deadlines.NEVER;
    private long sparedUntilNanos = Deadlines.NEVER;
    private @Nullable PublicKey signaler;
    private long signaledNanos = Deadlines.NEVER;
    private final SearchSockets searchSockets = new SearchSockets();

    PeerPaths(PublicKey self, PublicKey peer, BindingLifetime lifetime, RandomGenerator random, PathCounts tally,
            PathAgenda agenda, IntSupplier largest, Predicate<Endpoint> isOpenTowards) {
        this.peer = peer;
        this.tally = tally;
        this.agenda = agenda;
        this.isOpenTowards = isOpenTowards;
        this.prober = new PathProber(peer, candidates, random, tally);
        this.choice = new PathChoice(peer, self.compareTo(peer) < 0, candidates, tally);
        this.validation = new PathValidation(choice, candidates, prober);
        this.monitor = new TrafficMonitor(lifetime, random, choice, validation);
        this.roaming = new Roaming(choice, validation, monitor);
        this.states = new PathStateMachine(candidates, prober, choice, validation, monitor);
        this.sizes = new MtuProber(peer, largest, random);
        this.backlog = new Backlog(agenda);
    }

    // Input.

    /** Adds an endpoint at which the peer may be. Probes it at once if it is new and there is a session. */
    public void candidate(long nowNanos, Candidate candidate, Outbox out) {
        Path path = learn(nowNanos, candidate);
        boolean isToTry = path != null && (path.probedNanos() == Deadlines.NEVER || candidate.signaler() != null);
        if (path != null && isToTry && hasSession && !path.isUsable()) {
            prober.retryNow(path, nowNanos);
        }
        conclude(nowNanos, out);
    }

    /**
     * Removes an endpoint that no longer leads to the peer, because a relay channel ended or a local socket closed. If
     * it was in use, the best working path replaces it, and all paths are probed.
     */
    public void withdraw(long nowNanos, Endpoint endpoint, Outbox out) {
        Path path = candidates.remove(endpoint);
        if (path != null && path == choice.chosen()) {
            validation.end();
            List<Path> rivals = choice.rivals();
            choice.move(rivals.isEmpty() ? null : rivals.getFirst(), "the old path has ended", true, nowNanos, out);
            prober.probeAll(nowNanos);
        }
        conclude(nowNanos, out);
    }

    /**
     * Records authenticated packets from an endpoint that passed the replay window.
     *
     * <p>A new address becomes a candidate and is probed at once.
     *
     * @param bytes size of all such packets from this endpoint since the last call; it determines how much may be sent
     *              there
     */
    public void heardFrom(long nowNanos, Endpoint from, long bytes, Outbox out) {
        heard(nowNanos, from, bytes, out);
        conclude(nowNanos, out);
    }

    /**
     * Records how many packets of the host were sent to the peer since the last call. Packets that wait because no path
     * is left count too, so that relays are still wanted.
     */
    public void sent(long nowNanos, int packets) {
        if (!hasSession) {
            return;
        }
        used(nowNanos);
        advanceProbesIfIdle(nowNanos);
        Path chosen = choice.chosen();
        monitor.sent(chosen, packets, nowNanos);
        if (chosen != null) {
            // The round-trip time decides how soon a failure is noticed.
            chosen.measureAgain(nowNanos);
        }
        sizes.markActive();
        agenda.markChanged(this);
    }

    /**
     * Records that the node itself sent a frame to the peer. Probes and their answers do not count, because with them
     * the two sides would keep each other active.
     *
     * @param isQuestion whether the peer answers it at once, so that silence after it means something
     */
    public void frameSent(long nowNanos, boolean isQuestion) {
        if (hasSession) {
            advanceProbesIfIdle(nowNanos);
            monitor.frameSent(choice.chosen(), isQuestion, nowNanos);
            agenda.markChanged(this);
        }
    }

    /** Records that packets of a host depend on this peer, also as their relay. Makes up for spared measurements. */
    public void used(long nowNanos) {
        sparedUntilNanos = isSparing(nowNanos) ? nowNanos : sparedUntilNanos;
        if (hasSession && isSparing(nowNanos)) {
            prober.probeAll(nowNanos);
            agenda.markChanged(this);
        }
        usedNanos = nowNanos;
    }

    /** Whether it is enough to know that a path answers, because the peer is one of a crowd and carries no packets. */
    public boolean isSparing(long nowNanos) {
        return agenda.isCrowd && PathTimings.since(usedNanos, nowNanos) > PathTimings.USED_NANOS;
    }

    /**
     * Whether the peer is one of a crowd, and has been heard since the last packet of the host. Nobody waits for a path to
     * it then, even if its path has failed meanwhile.
     */
    public boolean isAnsweredInCrowd() {
        return agenda.isCrowd && hasSession && heardNanos != Deadlines.NEVER
                && (usedNanos == Deadlines.NEVER || heardNanos - usedNanos >= 0);
    }

    /** Whether the peer is one of a crowd, and packets of the host have lately waited for a session that it lacks. */
    public boolean isAwaitedInCrowd(long nowNanos) {
        return agenda.isCrowd && !hasSession && !isSparing(nowNanos);
    }

    /** Whether packets of the host flow to the peer. */
    public boolean isFlowing(long nowNanos) {
        return hasSession && monitor.isFlowing(nowNanos);
    }

    /**
     * Returns for how long this node has done all it can for a path to the peer: 0 while it is {@linkplain #isSparing
     * sparing}, and very long if it never was.
     */
    public long fullEffortNanos(long nowNanos) {
        return isSparing(nowNanos) ? 0 : PathTimings.since(sparedUntilNanos, nowNanos);
    }

    /** Whether a session with this idle peer is worth neither a relay nor a port search. */
    public boolean isDispensable(long nowNanos) {
        return isSparing(nowNanos) && agenda.sparesSessions.getAsBoolean();
    }

    private void advanceProbesIfIdle(long nowNanos) {
        if (!monitor.isActive(nowNanos)) {
            prober.advanceProbes(nowNanos, choice.hasWorkingDirectPath());
        }
    }

    /**
     * Records how many authenticated packets other than probes and their answers came from an endpoint since the last
     * call and passed the replay window. Includes what {@link #heardFrom} does.
     */
    public void received(long nowNanos, Endpoint from, int packets, Outbox out) {
        Path chosen = choice.chosen();
        boolean isChosen = chosen != null && chosen.endpoint().equals(from);
        Path path = heard(nowNanos, from, 0, out);
        if (path != null && packets > 0) {
            path.traffic(nowNanos);
        }
        if (isChosen && packets > 0) {
            validation.heardTraffic();
        }
        if (isChosen && chosen != null && chosen.state() == PathState.ALIVE && !validation.isActive()) {
            // This runs for every batch of a busy peer. Only one timer can have changed.
            agenda.markChanged(this);
        } else {
            conclude(nowNanos, out);
        }
    }

    /** Records that a frame of the peer, which reached this host at {@code arrivedNanos}, is handled now. */
    public void frameHandled(long nowNanos, long arrivedNanos) {
        backlog.handled(nowNanos, arrivedNanos);
    }

    /** Answers a peer's probe on the path by which it came. */
    public void handle(long nowNanos, Frame.PathProbe probe, Endpoint from, Outbox out) {
        if (searchSockets.isOpen(from)) {
            prober.answer(probe, from, nowNanos, out);
        }
        heard(nowNanos, from, 0, out);
        conclude(nowNanos, out);
    }

    /**
     * Processes the answer to a probe, which reached this host at {@code arrivedNanos}. Returns whether it proves its
     * path: it came by the same path as the probe, and is the first answer. Then what it says about this host's address
     * is current.
     */
    public boolean handle(long nowNanos, Frame.PathProbeReply reply, long arrivedNanos, Endpoint from, Outbox out) {
        Path path = candidates.find(from);
        boolean isLate = path != null && path.probes().isOverdue(reply.token());
        long tookNanos = prober.answered(path, reply.token(), arrivedNanos, nowNanos);
        boolean proves = false;
        if (path != null && hasSession && tookNanos != Deadlines.NEVER) {
            proves = true;
            backlog.answered(nowNanos, tookNanos);
            path.roundTrip().sample(tookNanos, nowNanos);
            if (path.credit() != null && path == choice.chosen()) {
                // Sends what had to wait for this proof.
                out.connect(peer, null);
            }
            path.proveAddress();
            states.answered(path, nowNanos);
            if (isLate) {
                states.answeredLate(path, nowNanos);
            }
            if (isSparing(nowNanos)) {
                states.skipMeasurement(path);
            }
        }
        heard(nowNanos, from, 0, out);
        conclude(nowNanos, out);
        return proves;
    }

    /** Answers an MTU probe of the peer, or processes the answer to an own one. */
    public void handle(long nowNanos, Frame.MtuProbe probe, Endpoint from, Outbox out) {
        Path path = candidates.find(from);
        sizes.handle(probe, path, from, nowNanos, out);
        heard(nowNanos, from, 0, out);
        conclude(nowNanos, out);
    }

    /** The peer asks for silence on a path, and for a probe after it. This node complies if it has nothing to send. */
    public void handle(long nowNanos, Frame.CallBack call, Endpoint from, Outbox out) {
        heard(nowNanos, from, 0, out);
        Path chosen = choice.chosen();
        if (hasSession && chosen != null && chosen.endpoint().equals(from)) {
            monitor.silenceRequested(call.seconds() * PathTimings.SECOND_NANOS, nowNanos);
        }
        conclude(nowNanos, out);
    }

    /**
     * A key pair came into use, and its handshake was answered over this path.
     *
     * @param asInitiator whether this side began the handshake
     * @param proves      whether the handshake proved that packets to this endpoint arrive; if not, a probe must do so
     */
    public void sessionEstablished(long nowNanos, Endpoint via, boolean asInitiator, boolean proves, Outbox out) {
        boolean isFirst = !hasSession;
        hasSession = true;
        monitor.renewed(asInitiator, nowNanos);
        Path path = candidates.find(via);
        if (path == null) {
            path = observe(nowNanos, via);
        }
        if (path != null && proves) {
            path.proveAddress();
        }
        // The first session has no other path to use.
        if (path != null && (proves || isFirst)) {
            states.answered(path, nowNanos);
            if (choice.chosen() == null) {
                choice.move(path, "the session began there", true, nowNanos, out);
            }
        }
        if (isFirst) {
            monitor.begin(nowNanos, !isSparing(nowNanos));
            prober.probeAll(nowNanos);
        }
        conclude(nowNanos, out);
    }

    /** No key pair is left. Keeps the candidates and the times when they last worked. */
    public void sessionLost(long nowNanos, Outbox out) {
        hasSession = false;
        validation.end();
        monitor.end();
        choice.sessionLost(nowNanos, out);
        candidates.paths().forEach(Path::sessionLost);
        agenda.markChanged(this);
    }

    /** Removes all state, because the peer is no longer trusted. */
    void forget(long nowNanos, Outbox out) {
        sessionLost(nowNanos, out);
        isForgotten = true;
        agenda.remove(this);
    }

    boolean isForgotten() {
        return isForgotten;
    }

    /** An address, link or route of this host changed. All earlier proofs are void, and all candidates are probed. */
    public void networkChanged(long nowNanos, Outbox out) {
        Path chosen = choice.chosen();
        validation.end();
        for (Path path : candidates.paths()) {
            if (path == chosen) {
                path.forgetSetbacks();
                path.mtu().doubt(nowNanos);
            } else {
                path.resetToUnproven();
            }
        }
        if (hasSession) {
            choice.note("this host's network has changed; meshd tries all paths", nowNanos);
            validation.begin(PathValidation.Cause.NETWORK_CHANGE, nowNanos);
            monitor.networkChanged(nowNanos);
            prober.probeAll(nowNanos);
        }
        conclude(nowNanos, out);
    }

    /**
     * Sets whether a direct path that has failed may return without a hold time. That is for the paths of a marked relay,
     * which serves only peers that it reaches directly.
     */
    public void insistOnDirect(boolean insists) {
        choice.insistsOnDirect = insists;
    }

    /** Logs an action or decision about this peer that was made elsewhere, for {@code meshd why}. */
    public void note(long nowNanos, String what, String figures, @Nullable PublicKey helper) {
        choice.note(what, figures, helper, nowNanos);
    }

    /**
     * Records that a third peer carried a signal between this node and the peer. If the peer is heard at a new address
     * shortly afterwards, the signal was the cause.
     */
    public void signaled(long nowNanos, @Nullable PublicKey by) {
        signaler = by;
        signaledNanos = by == null ? Deadlines.NEVER : nowNanos;
    }

    /** Returns the third peer that last helped to find an endpoint; null if none did. */
    public @Nullable PublicKey signalerOf(Endpoint endpoint) {
        Path path = candidates.find(endpoint);
        return path == null ? null : path.signaler();
    }

    /** Probes the path in use once, so that its measurements are current. */
    public void probeChosen(long nowNanos, Outbox out) {
        Path chosen = choice.chosen();
        if (hasSession && chosen != null && chosen.isUsable() && !chosen.isInTrain()) {
            chosen.startTrain(1, nowNanos);
            conclude(nowNanos, out);
        }
    }

    /**
     * Whether the peer has answered at an address in this network since that time. If not, probes it there. The state
     * of a path does not tell this: it outlasts a move to another network with the same addresses.
     */
    public boolean confirmWithin(long nowNanos, long sinceNanos, Prefix network, Outbox out) {
        List<Path> there = candidates.paths().stream()
                .filter(path -> hasSession && path.endpoint() instanceof Endpoint.Direct direct
                        && network.contains(IpAddress.of(direct.address().getAddress())))
                .toList();
        if (there.stream()
                .anyMatch(path -> PathTimings.since(path.answeredNanos(), nowNanos) <= nowNanos - sinceNanos)) {
            return true;
        }
        for (Path path : there) {
            if (!path.isInTrain() && PathTimings.since(path.probedNanos(), nowNanos) >= CONFIRM_NANOS) {
                path.probeAt(nowNanos);
            }
        }
        conclude(nowNanos, out);
        return false;
    }

    /**
     * Asks the peer at which address it sees this host, unless it reported that a moment ago. Asks by the direct path
     * in use and by one of the other address family, which may have another NAT. Returns whether there is a direct path
     * in use.
     */
    boolean askObservedEndpoint(long nowNanos) {
        Path chosen = choice.chosen();
        if (!hasSession || chosen == null || !choice.hasWorkingDirectPath()) {
            return false;
        }
        askObservedEndpoint(chosen, nowNanos);
        candidates.paths().stream().filter(path -> path.isUsable() && path.isOfOtherFamilyThan(chosen)).findFirst()
                .ifPresent(path -> askObservedEndpoint(path, nowNanos));
        return true;
    }

    private void askObservedEndpoint(Path path, long nowNanos) {
        if (!path.isFresh(nowNanos) && !path.isInTrain() && !path.probes().hasPending()) {
            path.probeAt(nowNanos);
            agenda.markChanged(this);
        }
    }

    // Port searches.

    /** Returns the state that port searches for this peer keep for its paths. */
    public SearchSockets searchSockets() {
        return searchSockets;
    }

    /** A socket of a port search closes, so all paths that use it end. */
    public void socketClosed(long nowNanos, int socket, Outbox out) {
        searchSockets.closed(socket);
        for (Path path : List.copyOf(candidates.paths())) {
            if (SearchSockets.isBy(path, socket)) {
                withdraw(nowNanos, path.endpoint(), out);
            }
        }
    }

    /** Whether the peer was heard on an extra socket, so that the socket may be useful. */
    public boolean isHeardBy(int socket) {
        return candidates.paths().stream().anyMatch(path -> SearchSockets.isBy(path, socket));
    }

    /** Whether a path through an extra socket works, and was heard recently enough to be the choice of an idle peer. */
    public boolean mayBePeersChoice(long nowNanos, int socket) {
        return candidates.paths().stream().anyMatch(path -> SearchSockets.isBy(path, socket) && path.isUsable()
                && PathTimings.since(path.heardNanos(), nowNanos) <= PathTimings.SESSION_NANOS);
    }

    /** Whether packets are sent through an extra socket, or have arrived there recently. */
    public boolean isInUse(long nowNanos, int socket) {
        return candidates.paths().stream().anyMatch(path -> SearchSockets.isBy(path, socket) && (path == choice.chosen()
                || PathTimings.since(path.trafficNanos(), nowNanos) <= SearchSockets.IN_USE_NANOS));
    }

    /**
     * Returns the IPv4 addresses that do not answer this node's main port, but may answer another one; the best first.
     * Addresses that others reported count only if everybody can reach them.
     */
    public List<InetSocketAddress> unansweredAddresses(int most) {
        return candidates.unanswered(choice.chosen(), most);
    }

    /** Whether a direct path by this node's main port is in use and works. */
    public boolean usesMainPort() {
        Path chosen = choice.chosen();
        return choice.hasWorkingDirectPath() && chosen != null && chosen.isByMainPort();
    }

    /** Whether nothing that this node sends in the present session arrives, although the peer may still be heard. */
    public boolean isCutOff() {
        Path chosen = choice.chosen();
        return hasSession && chosen != null && chosen.state() == PathState.DEAD && choice.rivals().isEmpty();
    }

    /** Whether a direct path is in use that is not known to be dead. */
    public boolean hasDirectPath() {
        Path chosen = choice.chosen();
        return hasSession && chosen != null && chosen.isDirect() && chosen.state() != PathState.DEAD;
    }

    /** Whether a direct path is in use and has proved that packets pass in both directions. */
    public boolean hasWorkingDirectPath() {
        return choice.hasWorkingDirectPath();
    }

    /** Handles all deadlines that have passed. */
    public void handleTimeout(long nowNanos, Outbox out) {
        states.expire(nowNanos);
        monitor.handleTimeout(nowNanos,
                () -> PathTimings.since(usedNanos, nowNanos) > PathTimings.NEEDED_AFTER_USE_NANOS
                        && agenda.sparesSessions.getAsBoolean());
        conclude(nowNanos, out);
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    @Override
    public long nextDeadlineNanos() {
        if (!hasSession) {
            return Deadlines.NEVER;
        }
        long next = Deadlines.earlier(monitor.nextDeadlineNanos(), choice.nextReviewNanos());
        next = Deadlines.earlier(next, sizes.nextDeadlineNanos(choice.chosen()));
        next = Deadlines.earlier(next, sizes.nextDeadlineNanos(validation.standby()));
        for (Path path : candidates.paths()) {
            next = Deadlines.earlier(next, path.nextDeadlineNanos());
        }
        return next;
    }

    // Queries.

    /** Whether a probe of the path in use is pending. */
    public boolean isProbingChosen() {
        Path chosen = choice.chosen();
        return chosen != null && chosen.probes().hasPending();
    }

    /** Returns the peer to which these paths lead. */
    public PublicKey peer() {
        return peer;
    }

    /** Returns until when the peer counts as active; {@link Deadlines#NEVER} if nothing was sent to it. */
    public long activeUntilNanos() {
        return hasSession ? monitor.activeUntilNanos() : Deadlines.NEVER;
    }

    /**
     * Whether the search for a path can wait: this node lacks processor time, and no packets of the host flow, or it is far
     * behind with what the peer sends.
     */
    public boolean mayWait(long nowNanos) {
        return (agenda.slowdown > 1 && !monitor.isFlowing(nowNanos)) || backlog.isLong(nowNanos);
    }

    /** Whether the path in use leads to a private or link-local address, as on a LAN. */
    public boolean isInPrivateNetwork() {
        return chosen() instanceof Endpoint.Direct direct && AddressScope.of(direct.address()) != AddressScope.GLOBAL;
    }

    /** Returns where packets for the peer go; null without a session. */
    public @Nullable Endpoint chosen() {
        Path chosen = choice.chosen();
        return chosen == null ? null : chosen.endpoint();
    }

    /**
     * Returns where copies of the same encrypted packets go as well. Null except while the chosen path is in doubt.
     * Always null for stock WireGuard peers.
     */
    public @Nullable Endpoint standby() {
        Path standby = validation.standby();
        return standby == null ? null : standby.endpoint();
    }

    /**
     * Returns where copies of the messages of relay channels go; null if nowhere. These cannot wait until the chosen
     * address is proven, so they also use a path that has failed. It may still deliver: a peer that moves to another
     * port receives on the former one for a while, but answers from the new one.
     */
    public Endpoint.@Nullable Direct channelStandby() {
        Path chosen = choice.chosen();
        if (standby() instanceof Endpoint.Direct direct) {
            return direct;
        }
        return chosen == null || chosen.credit() == null
                ? null
                : candidates.lastGood().stream().filter(endpoint -> credit(endpoint) == null).findFirst().orElse(null);
    }

    /** Returns another path that is about as fast as the chosen one and has worked lately; null if there is none. */
    public @Nullable Endpoint alternative(long nowNanos) {
        Path alternative = choice.alternative(nowNanos);
        return alternative == null ? null : alternative.endpoint();
    }

    /** Returns the largest inner packet, in bytes, that all paths in use are known to carry. */
    public int mtuBytes() {
        return sizes.bytes(choice.chosen(), validation.standby());
    }

    /** Returns how the peer is reached now. */
    public PathClass pathClass() {
        Path chosen = choice.chosen();
        return chosen == null || chosen.state() == PathState.DEAD
                ? PathClass.NONE
                : chosen.label(isOpenTowards.test(chosen.endpoint()));
    }

    /** Returns how an endpoint was found, as far as that can be told if it is no longer a candidate. */
    public PathClass label(Endpoint endpoint) {
        Path path = candidates.find(endpoint);
        if (path != null) {
            return path.label(isOpenTowards.test(endpoint));
        }
        return endpoint instanceof Endpoint.Relayed ? PathClass.RELAY : PathClass.DIRECT;
    }

    /** Whether there is a session, so that paths are probed. */
    public boolean hasSession() {
        return hasSession;
    }

    /** Returns the state of the path to an endpoint; null if it is no candidate. */
    public @Nullable PathState state(Endpoint endpoint) {
        Path path = candidates.find(endpoint);
        return path == null ? null : path.state();
    }

    /** Whether the path to an endpoint works, and has answered at or after this time. */
    public boolean isProvenSince(Endpoint endpoint, long sinceNanos) {
        Path path = candidates.find(endpoint);
        return path != null && path.state() == PathState.ALIVE && path.answeredNanos() - sinceNanos >= 0;
    }

    /** Whether a direct path to such an address works. */
    public boolean isAliveAt(Predicate<InetSocketAddress> address) {
        return candidates.alive().anyMatch(address);
    }

    /** Returns the round-trip time of the chosen path; {@link Deadlines#NEVER} if it is unknown. */
    public long rttNanos() {
        Path chosen = choice.chosen();
        return chosen == null || chosen.roundTrip().samples() == 0
                ? Deadlines.NEVER
                : chosen.roundTrip().smoothedNanos();
    }

    /**
     * Returns how many relays to keep ready. Two while anything is sent and no direct path works; one while a direct
     * path has failed a probe or is busy.
     *
     * <p>Loss of a path is sampled only while another path is available. Without a relay, traffic would stay on a
     * direct path that loses a fifth of its packets. A quiet direct path needs no relay.
     *
     * @param isBusy whether packets of the host have flowed to the peer for a while
     */
    public int relaysWanted(long nowNanos, boolean isBusy) {
        if (!hasSession || !monitor.isActive(nowNanos) || backlog.isLong(nowNanos)) {
            return 0;
        }
        if (!choice.hasWorkingDirectPath()) {
            return RELAYS_WANTED_MAX;
        }
        return isBusy || validation.hasUnansweredProbe() ? 1 : 0;
    }

    /**
     * Returns where to send a handshake: the best direct endpoint, the best relay, then the rest by their last answer.
     */
    public List<Endpoint> endpointsToTry() {
        return candidates.toTry(choice.chosen()).stream()
                .filter(path -> !path.isHeardOnly() && !candidates.isAnsweredElsewhere(path))
                .limit(ENDPOINTS_TO_TRY_MAX).map(Path::endpoint).toList();
    }

    /**
     * Returns the limit for what may be sent to an endpoint, apart from probes, until the peer has proved to be there;
     * null if there is no limit.
     */
    public @Nullable AmplificationLimit credit(Endpoint endpoint) {
        Path path = candidates.find(endpoint);
        return path == null ? null : path.credit();
    }

    /** Returns the direct endpoints that worked, the latest first, for the file of known peers. */
    public List<Endpoint.Direct> lastGood() {
        return candidates.lastGood().stream().limit(LAST_GOOD_MAX).toList();
    }

    /**
     * Returns since when packets of this session go only by relays, whichever these were; {@link Deadlines#NEVER} if
     * they do not.
     */
    public long relayedSinceNanos() {
        return choice.relayedSinceNanos();
    }

    /** Returns all candidates, the chosen one first, then by state and kind. */
    public List<PathView> candidates(long nowNanos) {
        return candidates.views(choice.chosen(), nowNanos);
    }

    /** Returns the last decisions, the newest last. */
    public List<Decision> decisions() {
        return choice.log();
    }

    // Implementation.

    private @Nullable Path learn(long nowNanos, Candidate candidate) {
        Path path = candidates.find(candidate.endpoint());
        if (path == null && candidate.isPlausible() && searchSockets.isOpen(candidate.endpoint())) {
            path = candidates.add(candidate, nowNanos, choice.chosen());
        } else if (path != null && path.addEvidence(candidate, nowNanos) && hasSession && !path.isUsable()) {
            prober.retryNow(path, nowNanos);
        }
        if (path == null) {
            tally.candidatesRefused++;
        }
        return path;
    }

    /** Adds the endpoint at which the peer was heard, with the third peer that helped to find it, if any. */
    private @Nullable Path observe(long nowNanos, Endpoint from) {
        boolean isPunched = PathTimings.since(signaledNanos, nowNanos) <= PathTimings.PUNCH_NANOS
                && !choice.hasWorkingDirectPath();
        return learn(nowNanos, from instanceof Endpoint.Relayed
                ? new Candidate(from, CandidateKind.RELAY)
                : new Candidate(from, CandidateKind.OBSERVED,
                        isPunched ? signaler : searchSockets.helper(nowNanos)));
    }

    private @Nullable Path heard(long nowNanos, Endpoint from, long bytes, Outbox out) {
        Path path = candidates.find(from);
        boolean isNew = path == null;
        if (path == null && from instanceof Endpoint.Direct) {
            path = observe(nowNanos, from);
        }
        if (path != null) {
            path.received(bytes);
        }
        // A relay that is no candidate can only deliver packets that were on their way when its channel ended.
        if (path == null || !hasSession) {
            return path;
        }
        Path chosen = choice.chosen();
        boolean wasSilent = PathTimings.since(path.heardNanos(), nowNanos) > PathTimings.FRESH_NANOS;
        path.heard(nowNanos);
        heardNanos = nowNanos;
        if (path == chosen) {
            monitor.heard(nowNanos);
            validation.heard(monitor.isLossRelevant(nowNanos), nowNanos);
        }
        if ((!path.isUsable() || path.isWithheld()) && !path.probes().hasPending()) {
            prober.retryNow(path, nowNanos);
        }
        if (chosen != null && path != chosen && (isNew || !isSparing(nowNanos))) {
            roaming.heard(chosen, path, isNew, wasSilent, nowNanos, out);
        }
        return path;
    }

    private void callBack(Outbox out) {
        long silenceNanos = monitor.takeSilenceToRequestNanos();
        Path chosen = choice.chosen();
        if (silenceNanos != Deadlines.NEVER && chosen != null) {
            out.sendVia(peer, chosen.endpoint(), new Frame.CallBack((int) (silenceNanos / PathTimings.SECOND_NANOS)));
        }
    }

    /** Ends every event: evaluates probes, reviews the choice, sends due probes and updates the deadline. */
    private void conclude(long nowNanos, Outbox out) {
        if (hasSession) {
            states.evaluateProbes(nowNanos);
            choice.review(nowNanos, out);
            monitor.review(nowNanos);
            if (validation.isActive() && !validation.isAbout(choice.chosen())) {
                validation.end();
            }
            boolean isFlowing = monitor.isFlowing(nowNanos);
            boolean isSparing = isSparing(nowNanos);
            int slowdown = isSparing ? PathTimings.UNUSED_SLOWDOWN : agenda.slowdown;
            int leastSlowdown = backlog.slowdown(nowNanos);
            prober.sendDue(nowNanos, !isSparing && monitor.isActive(nowNanos), choice.hasWorkingDirectPath(),
                    Math.max(leastSlowdown, isFlowing ? 1 : slowdown), out);
            callBack(out);
            if (monitor.takeRenewal()) {
                out.renew(peer);
            }
            sizes.pause(isSparing);
            int sizesSlowdown = Math.max(leastSlowdown, agenda.slowdown);
            sizes.sendDue(choice.chosen(), nowNanos, isFlowing, sizesSlowdown, out);
            sizes.sendDue(validation.standby(), nowNanos, isFlowing, sizesSlowdown, out);
            sizes.note(choice, nowNanos);
        }
        agenda.markChanged(this);
    }
}
