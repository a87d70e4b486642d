package io.meshd.nat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.AmplificationLimit;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.net.InetSocketAddress;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends the probes of one peer when they are due, and matches the answers to them.
 *
 * <p>There are three kinds of probes. Trains answer a question within a second. Single probes keep a path open or
 * sample its loss. Retries test, for ever but ever more rarely, whether a silent candidate works again.
 */
final class PathProber {
    private final PublicKey peer;
    private final CandidateSet candidates;
    private final RandomGenerator random;
    private final PathCounts tally;
    private final TokenBucket unproven = new TokenBucket(PathTimings.UNPROVEN_BURST, PathTimings.UNPROVEN_RATE);
    private final TokenBucket answers = new TokenBucket(PathTimings.ANSWER_BURST, PathTimings.ANSWER_RATE);

    PathProber(PublicKey peer, CandidateSet candidates, RandomGenerator random, PathCounts tally) {
        this.peer = peer;
        this.candidates = candidates;
        this.random = random;
        this.tally = tally;
    }

    /**
     * Sends the probes that are due.
     *
     * @param isActive  whether packets flow to the peer
     * @param hasWorkingDirectPath whether a direct path is in use, so that only another direct one could be better
     * @param slowdown  the factor for pauses and timeouts; see {@link Paths#slowDown}
     */
    void sendDue(long nowNanos, boolean isActive, boolean hasWorkingDirectPath, int slowdown, Outbox out) {
        for (Path path : candidates.paths()) {
            if (Deadlines.isDue(path.nextProbeNanos(), nowNanos)) {
                send(path, nowNanos, isActive, hasWorkingDirectPath, slowdown, out);
            }
        }
    }

    private void send(Path path, long nowNanos, boolean isActive, boolean hasWorkingDirectPath, int slowdown,
            Outbox out) {
        if (path.state() == PathState.UNSOUND && !path.isInTrain()) {
            if (!isActive) {
                path.probeAt(nowNanos + spread(PathTimings.RETRY_IDLE_NANOS));
                return;
            }
            path.probes().restartLossCount();
            path.startTrain(PathTimings.TRAIN_DOUBT, nowNanos);
        }
        if (path.state() == PathState.UNPROVEN && !unproven.take(nowNanos)) {
            tally.probesWithheld++;
            path.probeAt(nowNanos + spread(PathTimings.RETRY_FIRST_NANOS));
            return;
        }
        AmplificationLimit credit = path.isHeardOnly() ? path.credit() : null;
        if (credit != null && !credit.take(PathTimings.PROBE_BYTES)) {
            tally.probesWithheld++;
            path.withhold();
            return;
        }
        long token = random.nextLong();
        path.probed(token, nowNanos, slowdown);
        if (!path.advanceTrain(nowNanos, slowdown)) {
            path.probeAt(path.isUsable()
                    ? Deadlines.NEVER
                    : nowNanos + spread(Math.max(retryPauseNanos(path, nowNanos, isActive, hasWorkingDirectPath),
                            slowdown * PathTimings.RETRY_FIRST_NANOS)));
        }
        tally.probesSent++;
        out.sendVia(peer, path.endpoint(), new Frame.PathProbe(token));
    }

    private long retryPauseNanos(Path path, long nowNanos, boolean isActive, boolean hasWorkingDirectPath) {
        return candidates.isAnsweredElsewhere(path)
                ? PathTimings.RETRY_FORGOTTEN_NANOS
                : PathTimings.doubled(PathTimings.RETRY_FIRST_NANOS, path.countRetry(),
                        retryLimitNanos(path, nowNanos, isActive, hasWorkingDirectPath));
    }

    private long retryLimitNanos(Path path, long nowNanos, boolean isActive, boolean hasWorkingDirectPath) {
        if (isActive && path.diedRecently(nowNanos)) {
            return PathTimings.RETRY_RECENT_NANOS;
        }
        if (isActive && !hasWorkingDirectPath) {
            return PathTimings.RETRY_ACTIVE_NANOS;
        }
        long together = hasWorkingDirectPath ? PathTimings.RETRY_DIRECT_NANOS : PathTimings.RETRY_IDLE_NANOS;
        return together * candidates.paths().stream().filter(other -> !other.isUsable()).count();
    }

    /** Packets begin to flow, so probes scheduled at the long intervals of idle times are moved forward. */
    void advanceProbes(long nowNanos, boolean hasWorkingDirectPath) {
        for (Path path : candidates.paths()) {
            if (path.isInTrain() || path.nextProbeNanos() == Deadlines.NEVER || candidates.isAnsweredElsewhere(path)) {
                continue;
            }
            if (path.state() == PathState.UNSOUND) {
                probeNoLaterThan(path, path.isHeld(nowNanos) ? path.heldUntilNanos() : nowNanos);
            } else if (path.diedRecently(nowNanos)) {
                probeNoLaterThan(path, nowNanos + random.nextLong(PathTimings.TRAIN_PACE_NANOS));
            } else if (!hasWorkingDirectPath) {
                probeNoLaterThan(path, nowNanos + random.nextLong(PathTimings.RETRY_ACTIVE_NANOS));
            }
        }
    }

    private static void probeNoLaterThan(Path path, long atNanos) {
        path.probeAt(Deadlines.earlier(path.nextProbeNanos(), atNanos));
    }

    /** Probes all candidates at once. */
    void probeAll(long nowNanos) {
        for (Path path : candidates.paths()) {
            if (path.isUsable()) {
                path.startTrain(PathTimings.TRAIN_PROVING, nowNanos);
            } else {
                retryNow(path, nowNanos);
            }
        }
    }

    /** Schedules a probe of a silent path, and restarts its retry intervals. */
    void retryNow(Path path, long nowNanos) {
        if (!path.isInTrain()) {
            path.restartRetries();
            path.probeAt(nowNanos);
        }
    }

    /**
     * Processes an answer that reached this host at {@code arrivedNanos}, which may be earlier than now if it had to
     * wait. If that time is not after the probe was sent, the clock was set, and the present time is used instead.
     *
     * @return how long the answer took, or {@link Deadlines#NEVER} if it proves nothing
     */
    long answered(@Nullable Path from, long token, long arrivedNanos, long nowNanos) {
        long sentNanos = from == null ? Deadlines.NEVER : from.probes().answer(token);
        if (sentNanos != Deadlines.NEVER) {
            tally.probesAnswered++;
            return arrivedNanos - sentNanos > 0 ? arrivedNanos - sentNanos : nowNanos - sentNanos;
        }
        if (candidates.paths().stream().anyMatch(path -> path != from && path.probes().knows(token))) {
            tally.answersElsewhere++;
        } else {
            tally.unknownTokens++;
        }
        return Deadlines.NEVER;
    }

    /** Answers a peer's probe on the path by which it came. */
    void answer(Frame.PathProbe probe, Endpoint from, long nowNanos, Outbox out) {
        if (!answers.take(nowNanos)) {
            tally.answersWithheld++;
            return;
        }
        tally.answersSent++;
        // Only the side that keeps an idle path alive measures it by that, so the other side measures it here.
        Path path = candidates.find(from);
        if (path != null) {
            path.measureAgain(nowNanos);
        }
        InetSocketAddress observed = switch (from) {
            case Endpoint.Direct direct -> direct.address();
            case Endpoint.Relayed _ -> null;
        };
        out.sendVia(peer, from, new Frame.PathProbeReply(probe.token(), observed));
    }

    /** Adds up to a quarter at random, so that probes do not fall into step with other timers. */
    private long spread(long nanos) {
        return nanos + random.nextLong(nanos / 4 + 1);
    }
}
