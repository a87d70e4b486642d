package io.meshd.nat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.time.AmplificationLimit;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One candidate of one peer, with the results of its probes.
 *
 * <p>Holds only these facts and the schedule of the probes. {@link PathProber} sends the probes, and {@link PathChoice}
 * decides which path is used.
 */
final class Path {
    private static final double MILLI = 1e6;

    private final Endpoint endpoint;
    private final EnumSet<CandidateKind> evidence = EnumSet.noneOf(CandidateKind.class);
    private final RoundTrip roundTrip = new RoundTrip();
    private final ProbeWindow probes = new ProbeWindow();
    private final PathMtu mtu = new PathMtu();
    /** Limits what may be sent there. Null for relays, and once an answer in this session has proved the address. */
    private @Nullable AmplificationLimit credit;
    /** Whether an answer proved the address at any time, also in an earlier session. */
    private boolean hasArrived;
    private boolean isWithheld;
    private PathState state = PathState.UNPROVEN;
    /** When it last answered after it was dead. */
    private long revivedNanos = Deadlines.NEVER;
    /** Whether all information about this path came through a third peer. */
    private boolean signaled = true;
    private @Nullable PublicKey signaler;
    private long namedNanos;

    /** When the peer last answered there, or named it in the DHT. */
    private long vouchedNanos = Deadlines.NEVER;
    private long heardNanos = Deadlines.NEVER;
    private long answeredNanos = Deadlines.NEVER;
    /**
     * Since when only new answers count, because the path was left while in doubt; {@link Deadlines#NEVER} if all
     * count.
     */
    private long evidenceFromNanos = Deadlines.NEVER;
    private long trafficNanos = Deadlines.NEVER;
    private long probedNanos = Deadlines.NEVER;
    private long diedNanos = Deadlines.NEVER;

    private long nextProbeNanos = Deadlines.NEVER;
    private int retries;
    private int trainLeft;
    /** A probe train has begun, and its result has not been evaluated. */
    private boolean trainOpen;

    /** The path was lossy when last examined. Only a complete train with little loss clears this. */
    private boolean wasLossy;
    /** The path failed before, and has not yet completed a train that shows that it works again. */
    private boolean onProbation;
    private int setbacks;
    private long heldUntilNanos = Deadlines.NEVER;
    private int trials;
    private long nextTrialNanos = Deadlines.NEVER;

    Path(Endpoint endpoint) {
        this.endpoint = endpoint;
        this.credit = newCredit();
    }

    // Proof of the address.

    /** The session is over, and the peer may have another address in the next one. */
    void sessionLost() {
        resetToUnproven();
        credit = newCredit();
    }

    private @Nullable AmplificationLimit newCredit() {
        return isDirect() ? new AmplificationLimit() : null;
    }

    /** The peer answered something that was sent there, which proves the address. */
    void proveAddress() {
        credit = null;
        hasArrived = true;
    }

    /** Counts authenticated bytes that came from there. */
    void received(long bytes) {
        if (credit != null) {
            credit.received(bytes);
        }
    }

    /** Returns the limit for what may be sent there; null if there is none. */
    @Nullable
    AmplificationLimit credit() {
        return credit;
    }

    /** Whether the only evidence is the source address of authentic packets, which anybody on their way can change. */
    boolean isHeardOnly() {
        return credit != null && !hasArrived && evidence.size() == 1 && evidence.contains(CandidateKind.OBSERVED);
    }

    /** Holds back all probes until more bytes come from there. */
    void withhold() {
        stopTrain();
        nextProbeNanos = Deadlines.NEVER;
        isWithheld = true;
    }

    /** Whether probes are held back by {@link #withhold}. */
    boolean isWithheld() {
        return isWithheld;
    }

    // Evidence.

    /** Adds evidence for this endpoint, and says whether it is of a new kind. */
    boolean addEvidence(Candidate candidate, long nowNanos) {
        namedNanos = nowNanos;
        vouchedNanos = candidate.kind() == CandidateKind.DHT ? nowNanos : vouchedNanos;
        signaled &= candidate.signaler() != null || candidate.kind() == CandidateKind.DHT;
        signaler = candidate.signaler() == null ? signaler : candidate.signaler();
        return evidence.add(candidate.kind());
    }

    Endpoint endpoint() {
        return endpoint;
    }

    /** Returns the strongest kind of evidence. */
    CandidateKind kind() {
        return evidence.iterator().next();
    }

    @Nullable
    PublicKey signaler() {
        return signaler;
    }

    long vouchedNanos() {
        return vouchedNanos;
    }

    long namedNanos() {
        return namedNanos;
    }

    /** Whether the path uses UDP and no relay. */
    boolean isDirect() {
        return endpoint instanceof Endpoint.Direct direct && !direct.isByStream();
    }

    /** Whether the path uses this node's main UDP port, which other hosts and routers know. */
    boolean isByMainPort() {
        return endpoint instanceof Endpoint.Direct direct && direct.isByOnePort();
    }

    /** Whether a try from another local port may help: see {@code SourcePorts}. */
    boolean isWorthOtherPort() {
        return endpoint instanceof Endpoint.Direct(InetSocketAddress at, int _) && isByMainPort() && !isHeardOnly()
                && at.getAddress() instanceof Inet4Address
                && (hasArrived || !kind().isHearsay() || AddressScope.of(at) == AddressScope.GLOBAL);
    }

    /** Whether both paths are direct, one over IPv4 and the other over IPv6. */
    boolean isOfOtherFamilyThan(Path other) {
        return endpoint instanceof Endpoint.Direct(InetSocketAddress here, int _)
                && other.endpoint instanceof Endpoint.Direct(InetSocketAddress there, int _)
                && here.getAddress() instanceof Inet6Address != there.getAddress() instanceof Inet6Address;
    }

    /**
     * Returns the label for operators. {@code isOpen}: everybody can reach this host, so no hole punching was needed.
     */
    PathClass label(boolean isOpen) {
        if (endpoint instanceof Endpoint.Relayed) {
            return PathClass.RELAY;
        }
        return signaled && !isOpen ? PathClass.SIGNALING_THEN_DIRECT : PathClass.DIRECT;
    }

    // Events on the path.

    /** An authenticated packet arrived by this path. */
    void heard(long nowNanos) {
        heardNanos = nowNanos;
    }

    /** Packets other than probes and their answers arrived by this path, so the peer uses it. */
    void traffic(long nowNanos) {
        trafficNanos = nowNanos;
    }

    long trafficNanos() {
        return trafficNanos;
    }

    /** A probe was answered or a handshake completed, so packets pass in both directions. */
    void answered(long nowNanos, boolean isChosen) {
        heardNanos = nowNanos;
        answeredNanos = nowNanos;
        vouchedNanos = nowNanos;
        revivedNanos = state == PathState.DEAD ? nowNanos : revivedNanos;
        if (state == PathState.DEAD && !wasLossy) {
            onProbation = !isChosen;
            // The probes of an outage say nothing about loss, and an idle path that seems lossy is not tested again.
            probes.restartLossCount();
        }
        state = wasLossy ? PathState.UNSOUND : PathState.ALIVE;
    }

    void died(long nowNanos) {
        state = PathState.DEAD;
        diedNanos = nowNanos;
        onProbation = false;
    }

    void becameUnsound() {
        state = PathState.UNSOUND;
        wasLossy = true;
        onProbation = false;
    }

    /** A complete train of probes had little loss. */
    void recovered() {
        state = PathState.ALIVE;
        wasLossy = false;
        onProbation = false;
    }

    /**
     * Returns how many probes in a row must be lost before the path counts as dead. On a lossy path, a few losses in a
     * row mean little.
     */
    int lostToDie() {
        return state == PathState.UNSOUND ? PathTimings.DEAD_LOST_UNSOUND : PathTimings.DEAD_LOST;
    }

    /**
     * Blocks the path after a failure, for a time that doubles with each failure.
     *
     * @param isInUse whether it failed while in use, not only in a test
     */
    void hold(boolean isInUse, long nowNanos) {
        long first = wasLossy ? PathTimings.HOLD_UNSOUND_NANOS : PathTimings.HOLD_DEAD_NANOS;
        heldUntilNanos = nowNanos + PathTimings.doubled(first, setbacks, PathTimings.HOLD_MAX_NANOS);
        if (isInUse || setbacks < PathTimings.SETBACKS_TESTED_MAX) {
            setbacks++;
        }
    }

    /** Takes back the last {@link #hold}. */
    void release() {
        setbacks = Math.max(0, setbacks - 1);
        heldUntilNanos = Deadlines.NEVER;
    }

    void forgetSetbacks() {
        setbacks = 0;
        heldUntilNanos = Deadlines.NEVER;
        trials = 0;
        nextTrialNanos = Deadlines.NEVER;
    }

    /** Resets the path to unproven, because the session ended or this host has moved. Keeps when it last worked. */
    void resetToUnproven() {
        state = PathState.UNPROVEN;
        wasLossy = false;
        onProbation = false;
        diedNanos = Deadlines.NEVER;
        roundTrip.reset();
        mtu.reset();
        probes.clear();
        probedNanos = Deadlines.NEVER;
        stopProbing();
        forgetSetbacks();
    }

    PathState state() {
        return state;
    }

    boolean isUsable() {
        return state == PathState.ALIVE || state == PathState.UNSOUND;
    }

    boolean isOnProbation() {
        return onProbation;
    }

    /** Lets only answers from now on count as evidence that the path works. */
    void requireNewAnswers(long nowNanos) {
        evidenceFromNanos = nowNanos;
    }

    /** Whether it has failures that still count. */
    boolean hasSetbacks() {
        return setbacks > 0;
    }

    long heldUntilNanos() {
        return heldUntilNanos;
    }

    boolean isHeld(long nowNanos) {
        return heldUntilNanos != Deadlines.NEVER && !Deadlines.isDue(heldUntilNanos, nowNanos);
    }

    long heardNanos() {
        return heardNanos;
    }

    long answeredNanos() {
        return answeredNanos;
    }

    /** Returns when the last probe was sent, or {@link Deadlines#NEVER}. */
    long probedNanos() {
        return probedNanos;
    }

    boolean isFresh(long nowNanos) {
        return PathTimings.since(answeredNanos, nowNanos) <= PathTimings.FRESH_NANOS
                && (evidenceFromNanos == Deadlines.NEVER || answeredNanos - evidenceFromNanos >= 0);
    }

    /** Whether it worked in this session and died within {@link PathTimings#RECENT_NANOS}. */
    boolean diedRecently(long nowNanos) {
        return state == PathState.DEAD && PathTimings.since(diedNanos, nowNanos) <= PathTimings.RECENT_NANOS;
    }

    RoundTrip roundTrip() {
        return roundTrip;
    }

    ProbeWindow probes() {
        return probes;
    }

    PathMtu mtu() {
        return mtu;
    }

    // Schedule of the probes.

    /** Measures the round-trip time again if the last measurement is old. */
    void measureAgain(long nowNanos) {
        if (isUsable() && !isInTrain() && !probes.hasPending() && roundTrip.isOld(nowNanos)) {
            startTrain(1, nowNanos);
        }
    }

    /** Begins a train of probes, or lengthens the current one. Its next probe is due at {@code atNanos}. */
    void startTrain(int length, long atNanos) {
        nextProbeNanos = trainLeft == 0 ? atNanos : Deadlines.earlier(nextProbeNanos, atNanos);
        trainLeft = Math.max(trainLeft, length);
        trainOpen = true;
    }

    /** Cancels the rest of a train. */
    void stopTrain() {
        if (trainLeft > 0) {
            nextProbeNanos = Deadlines.NEVER;
        }
        trainLeft = 0;
        trainOpen = false;
    }

    void stopProbing() {
        stopTrain();
        nextProbeNanos = Deadlines.NEVER;
        retries = 0;
    }

    boolean isInTrain() {
        return trainLeft > 0;
    }

    /** Returns true once, when every probe of a train has been answered or lost. */
    boolean takeFinishedTrain() {
        boolean settled = trainOpen && trainLeft == 0 && !probes.hasPending();
        if (settled) {
            trainOpen = false;
        }
        return settled;
    }

    /** Records that a probe was sent, whose answer may take {@code slowdown} times as long as usual. */
    void probed(long token, long nowNanos, int slowdown) {
        probes.sent(token, nowNanos, nowNanos + slowdown * roundTrip.timeoutNanos());
        probedNanos = nowNanos;
        isWithheld = false;
    }

    /**
     * Counts one probe of the train as sent and schedules the next. Says whether there was a train. One that is slowed down
     * is also just long enough to tell whether the path is dead.
     */
    boolean advanceTrain(long nowNanos, int slowdown) {
        if (trainLeft == 0) {
            return false;
        }
        trainLeft = (slowdown > 1 ? Math.min(trainLeft, PathTimings.DEAD_LOST) : trainLeft) - 1;
        nextProbeNanos = trainLeft > 0 ? nowNanos + slowdown * PathTimings.TRAIN_PACE_NANOS : Deadlines.NEVER;
        return true;
    }

    void probeAt(long atNanos) {
        nextProbeNanos = atNanos;
    }

    long nextProbeNanos() {
        return nextProbeNanos;
    }

    /** Counts one more retry, and returns how many there were before. */
    int countRetry() {
        return retries++;
    }

    void restartRetries() {
        retries = 0;
    }

    long nextDeadlineNanos() {
        return Deadlines.earlier(nextProbeNanos, probes.nextDueNanos());
    }

    /** Whether this path may be measured again as an alternative to the one in use. Counts the measurement if so. */
    boolean beginTrial(long nowNanos) {
        if (nextTrialNanos != Deadlines.NEVER && !Deadlines.isDue(nextTrialNanos, nowNanos)) {
            return false;
        }
        nextTrialNanos = nowNanos
                + PathTimings.doubled(PathTimings.TRIAL_FIRST_NANOS, trials++, PathTimings.TRIAL_MAX_NANOS);
        if (PathTimings.since(answeredNanos, nowNanos) > PathTimings.STALE_NANOS) {
            roundTrip.reset();
        }
        return true;
    }

    // Reports.

    PathView view(long nowNanos, boolean isChosen) {
        int settled = probes.settled(nowNanos, Long.MAX_VALUE);
        Double rtt = roundTrip.samples() == 0 ? null : roundTrip.smoothedNanos() / MILLI;
        // A path that works is probed seldom, so the probes of an outage would count for hours.
        long withinNanos = state == PathState.ALIVE
                ? Math.min(PathTimings.LOSS_WINDOW_NANOS, PathTimings.since(revivedNanos, nowNanos))
                : Long.MAX_VALUE;
        Double loss = settled == 0
                ? null
                : probes.lost(nowNanos, withinNanos) / (double) Math.max(1, probes.settled(nowNanos, withinNanos));
        return new PathView(endpoint, kind(), List.copyOf(evidence), state, rtt, loss, nowNanos - namedNanos, isChosen,
                signaler, probedNanos != Deadlines.NEVER, isHeld(nowNanos) ? heldUntilNanos - nowNanos : 0,
                state == PathState.DEAD && PathTimings.since(diedNanos, nowNanos) < PathTimings.PAUSE_NANOS);
    }

    /** Returns the path and its measurements as text, for the reasons of decisions. */
    String figures(long nowNanos) {
        String rtt = roundTrip.samples() == 0
                ? "rtt unknown"
                : String.format(Locale.ROOT, "rtt %.1f ms ±%.1f", roundTrip.smoothedNanos() / MILLI,
                        roundTrip.variationNanos() / MILLI);
        long settled = probes.settled(nowNanos, Long.MAX_VALUE);
        return endpoint + ": " + rtt
                + (settled == 0
                        ? ""
                        : ", " + probes.lost(nowNanos, Long.MAX_VALUE) + " of " + settled + " probes lost");
    }
}
