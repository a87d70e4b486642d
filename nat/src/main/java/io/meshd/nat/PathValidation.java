package io.meshd.nat;

import io.meshd.protocol.time.Deadlines;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Examines the chosen path of one peer when there is reason to doubt it.
 *
 * <p>Sends ten probes a second on that path, and after the first lost one also on its best alternatives, until the path
 * is known to work, to be lossy or to be dead. Silence alone proves nothing, because flows may be one-way.
 */
final class PathValidation {
    /** Why the path is doubted. */
    enum Cause {
        /** Packets or a keepalive are sent on it, and nothing comes back. */
        SILENCE("and no packets come from the peer"),
        /** A probe was lost while packets flow and another path is available. */
        LOSS("so it may lose packets"),
        /** The peer is heard on another path that works, so it may have left this one. */
        HEARD_BESIDE("and the peer uses another path"),
        /** The peer was heard at another address that was not known to work. */
        HEARD_ELSEWHERE("and the peer sends from another address"),
        /** This host's network changed. */
        NETWORK_CHANGE("and this host's network has changed");

        private final String words;

        Cause(String words) {
            this.words = words;
        }
    }

    /** The result of the examination. */
    enum Verdict {
        NONE, LOSSY, DEAD
    }

    private final PathChoice choice;
    private final CandidateSet candidates;
    private final PathProber prober;
    /** The path in doubt; null while there is none. */
    private @Nullable Path path;
    private Cause cause = Cause.SILENCE;
    private long sinceNanos;
    private int lost;
    /** How often recently a silence turned out to be a one-way flow. */
    private int oneWay;

    PathValidation(PathChoice choice, CandidateSet candidates, PathProber prober) {
        this.choice = choice;
        this.candidates = candidates;
        this.prober = prober;
    }

    boolean isActive() {
        return path != null;
    }

    boolean isAbout(@Nullable Path other) {
        return path == other;
    }

    /** Begins to examine the chosen path, unless an examination is already running. */
    void begin(Cause newCause, long nowNanos) {
        Path chosen = choice.chosen();
        if (path != null || chosen == null || chosen.state() == PathState.DEAD) {
            return;
        }
        path = chosen;
        cause = newCause;
        sinceNanos = nowNanos;
        lost = 0;
        choice.doubt(nowNanos);
        chosen.probes().restartLossCount();
        chosen.startTrain(PathTimings.TRAIN_DOUBT, nowNanos);
    }

    /** Ends the examination: there is a verdict, or there will be none, or the session ended. */
    void end() {
        if (path != null) {
            path.stopTrain();
        }
        path = null;
    }

    /** A packet arrived by the chosen path. */
    void heard(boolean mayBeLossy, long nowNanos) {
        if (path == null || cause == Cause.LOSS) {
            return;
        }
        if (lost > 0 && mayBeLossy) {
            cause = Cause.LOSS;
            probeRivals(nowNanos);
            return;
        }
        if (cause == Cause.SILENCE && lost == 0) {
            oneWay++;
        }
        pathWorks(nowNanos);
    }

    /** Ends the examination because the path works. */
    void pathWorks(long nowNanos) {
        if (path != null && lost > 0) {
            choice.note("the path in use still works", nowNanos);
        }
        end();
    }

    /** Traffic other than answers to probes arrives by the chosen path. */
    void heardTraffic() {
        oneWay = 0;
    }

    /** Probes of the chosen path were lost. */
    void lost(long nowNanos) {
        lost++;
        if (lost == 1) {
            // The first loss is logged. Before it, the examination is routine and has decided nothing.
            choice.note("the path in use lost a probe, " + cause.words, nowNanos);
            probeRivals(nowNanos);
        } else if (lost == 2 && cause != Cause.LOSS) {
            probeSilentPaths(nowNanos);
        }
    }

    private void probeRivals(long nowNanos) {
        int length = cause == Cause.LOSS ? PathTimings.TRAIN_RIVAL : PathTimings.TRAIN_PROVING;
        List<Path> rivals = choice.rivals();
        for (Path rival : rivals.subList(0, Math.min(rivals.size(), PathTimings.RIVALS_MAX))) {
            rival.startTrain(length, nowNanos);
        }
    }

    /** Probes the silent paths, because one of them may work by now. */
    private void probeSilentPaths(long nowNanos) {
        for (Path other : candidates.paths()) {
            if (other != path && (other.state() == PathState.DEAD || other.state() == PathState.UNPROVEN)) {
                prober.retryNow(other, nowNanos);
            }
        }
    }

    /** Returns what the probes have proved about the chosen path so far. */
    Verdict verdict(Path chosen, long nowNanos) {
        int silentRun = chosen.probes().lostRunAfter(chosen.heardNanos());
        int run = chosen.state() == PathState.UNPROVEN ? chosen.probes().lostRun() : silentRun;
        // If no further probe may be sent, one lost probe is enough.
        if (run >= (chosen.isWithheld() ? 1 : PathTimings.DEAD_LOST)
                || chosen.probes().lostRun() >= PathTimings.ONE_WAY_LOST) {
            return Verdict.DEAD;
        }
        boolean isElsewhere = path == chosen && lost > 0
                && (cause == Cause.HEARD_ELSEWHERE || cause == Cause.NETWORK_CHANGE);
        if (isElsewhere && isSilentSince(chosen, sinceNanos) && choice.hasProvenRival(nowNanos)) {
            return Verdict.DEAD;
        }
        // While nothing at all arrives, the question is whether the path is dead, which takes less time to answer.
        boolean isLossy = chosen.state() == PathState.ALIVE && silentRun == 0 && chosen.probes().isLossy(nowNanos);
        return isLossy ? Verdict.LOSSY : Verdict.NONE;
    }

    private static boolean isSilentSince(Path chosen, long sinceNanos) {
        return chosen.heardNanos() == Deadlines.NEVER || chosen.heardNanos() - sinceNanos < 0;
    }

    /** Whether a probe of the path in doubt was lost, and nothing has come by it since. */
    boolean hasUnansweredProbe() {
        return path != null && path.probes().lostRunAfter(path.heardNanos()) > 0;
    }

    /**
     * Returns the path that gets copies of what is sent; null if there is none. There can be one in three cases: a
     * probe of the path in doubt was lost and no packet has arrived by it since; the chosen path is dead; or the peer
     * has not yet proved to be at the address where it was last heard.
     */
    @Nullable
    Path standby() {
        Path chosen = choice.chosen();
        boolean isInDoubt = hasUnansweredProbe()
                || (chosen != null && (chosen.state() == PathState.DEAD || chosen.credit() != null));
        if (!isInDoubt) {
            return null;
        }
        // A pulled cable ends all direct paths at once. So prefer paths that have answered since the doubt began, then
        // those of the other kind (relayed or direct).
        return choice.rivals().stream().filter(rival -> rival.credit() == null)
                .min(Comparator.comparing((Path rival) -> !choice.hasAnsweredInDoubt(rival))
                        .thenComparing(rival -> chosen != null && rival.isDirect() == chosen.isDirect()))
                .orElse(null);
    }

    /** Returns after what silence, while packets are sent, the path is examined. */
    long silenceNanos(Path chosen) {
        long first = Math.max(PathTimings.SILENCE_MIN_NANOS, chosen.roundTrip().timeoutNanos());
        return PathTimings.doubled(first, oneWay, Math.max(first, PathTimings.SILENCE_ONE_WAY_NANOS));
    }
}
