package io.meshd.nat;

/** Changes the states of one peer's paths when their probes are answered or lost. */
final class PathStateMachine {
    private static final long SECOND_NANOS = 1_000_000_000L;

    private final CandidateSet candidates;
    private final PathProber prober;
    private final PathChoice choice;
    private final PathValidation validation;
    private final TrafficMonitor monitor;

    PathStateMachine(CandidateSet candidates, PathProber prober, PathChoice choice, PathValidation validation,
            TrafficMonitor monitor) {
        this.candidates = candidates;
        this.prober = prober;
        this.choice = choice;
        this.validation = validation;
        this.monitor = monitor;
    }

    /** A probe or a handshake was answered on this path. */
    void answered(Path path, long nowNanos) {
        boolean wasUsable = path.isUsable();
        boolean isChosen = path == choice.chosen();
        if (isChosen && path.state() == PathState.DEAD) {
            choice.note("the path in use answers again", nowNanos);
        }
        path.answered(nowNanos, isChosen);
        monitor.answered(nowNanos);
        if (wasUsable) {
            return;
        }
        // Probes of sizes were lost with all others.
        path.mtu().doubt(nowNanos);
        if (!isChosen && choice.chosen() != null) {
            choice.note("another path answers", path, nowNanos);
        }
        if (path.state() == PathState.UNSOUND) {
            path.probeAt(path.isHeld(nowNanos) ? path.heldUntilNanos() : nowNanos);
        } else {
            // The path may have died of loss. With eight probes only, half of the paths that lose a fifth of their
            // packets would pass.
            path.startTrain(path.isOnProbation() ? PathTimings.TRAIN_RIVAL : PathTimings.TRAIN_PROVING,
                    nowNanos + PathTimings.TRAIN_PACE_NANOS);
        }
    }

    /**
     * A probe that counted as lost was answered. If that was so for all of them, the path is not lossy: a host was
     * busy, or a queue was full.
     */
    void answeredLate(Path path, long nowNanos) {
        if (path.state() == PathState.UNSOUND && path.probes().areBlamedAnswered()
                && path.probes().lost(nowNanos, PathTimings.LOSS_WINDOW_NANOS) == 0) {
            recover(path, nowNanos);
        }
    }

    /** Ends the train of a path that has answered, unless a verdict on the path depends on it. */
    void skipMeasurement(Path path) {
        if (path.state() == PathState.ALIVE && !path.isOnProbation() && !validation.isAbout(path)) {
            path.stopTrain();
        }
    }

    /** Counts overdue probes as lost. */
    void expire(long nowNanos) {
        for (Path path : candidates.paths()) {
            if (path.probes().expire(nowNanos) == 0) {
                continue;
            }
            if (path == choice.chosen()) {
                chosenLost(path, nowNanos);
            } else {
                otherLost(path, nowNanos);
            }
        }
    }

    private void chosenLost(Path chosen, long nowNanos) {
        // A path that is known to be lossy is not examined after each lost probe while traffic shows whether it works.
        if (chosen.state() != PathState.UNSOUND || !monitor.isActive(nowNanos)) {
            validation.begin(
                    monitor.isLossRelevant(nowNanos) ? PathValidation.Cause.LOSS : PathValidation.Cause.SILENCE,
                    nowNanos);
        }
        if (validation.isActive()) {
            validation.lost(nowNanos);
        }
    }

    private void otherLost(Path path, long nowNanos) {
        if (path.isUsable() && path.probes().lostRun() >= path.lostToDie()) {
            path.stopTrain();
            path.died(nowNanos);
            choice.note("another path no longer answers", path, nowNanos);
            prober.retryNow(path, nowNanos + PathTimings.RETRY_FIRST_NANOS);
        } else if (path.state() == PathState.ALIVE && path.probes().isLossy(nowNanos)) {
            becomeUnsound(path, nowNanos);
        }
    }

    /** Evaluates complete trains, and the doubt about the chosen path. */
    void evaluateProbes(long nowNanos) {
        for (Path path : candidates.paths()) {
            if (path.takeFinishedTrain()) {
                evaluateTrain(path, nowNanos);
            }
        }
        Path chosen = choice.chosen();
        if (chosen == null || chosen.state() == PathState.DEAD) {
            return;
        }
        switch (validation.verdict(chosen, nowNanos)) {
            case DEAD -> chosenDied(chosen, nowNanos);
            case LOSSY -> {
                validation.end();
                becomeUnsound(chosen, nowNanos);
            }
            case NONE -> {}
        }
    }

    private void chosenDied(Path chosen, long nowNanos) {
        validation.end();
        chosen.died(nowNanos);
        monitor.died(chosen, nowNanos);
        choice.note("the path in use failed: no packets arrive, and probes are lost", nowNanos);
        if (!choice.hasProvenRival(nowNanos)) {
            prober.probeAll(nowNanos);
        }
        prober.retryNow(chosen, nowNanos + PathTimings.RETRY_FIRST_NANOS);
    }

    private void evaluateTrain(Path path, long nowNanos) {
        if (path == choice.chosen() && path.probes().lostRun() >= PathTimings.DEAD_LOST) {
            // The short train of an overloaded node can end before the verdict.
            validation.end();
        } else if (path == choice.chosen()) {
            validation.pathWorks(nowNanos);
        }
        if (path.state() == PathState.UNSOUND) {
            evaluateUnsound(path, nowNanos);
        } else if (path.isOnProbation()) {
            // One lost probe in the whole train does not count. A path that loses more fails here or later in use.
            if (path.probes().lost(nowNanos, PathTimings.LOSS_WINDOW_NANOS) <= 1) {
                path.recovered();
            } else {
                becomeUnsound(path, nowNanos);
            }
        }
    }

    private void evaluateUnsound(Path path, long nowNanos) {
        if (path.probes().settled(nowNanos, PathTimings.LOSS_WINDOW_NANOS) < PathTimings.TRAIN_RIVAL) {
            path.probeAt(path.isHeld(nowNanos) ? path.heldUntilNanos() : nowNanos);
        } else if (path.probes().isClean(nowNanos)) {
            recover(path, nowNanos);
        } else {
            becomeUnsound(path, nowNanos);
        }
    }

    private void recover(Path path, long nowNanos) {
        path.recovered();
        // A lossy path is tested again when its block has ended. Before that, only late answers clear it.
        if (path.isHeld(nowNanos)) {
            path.release();
            choice.note("the answers on a path were late, not lost", path, nowNanos);
        } else {
            choice.note("a path no longer loses packets", path, nowNanos);
        }
    }

    private void becomeUnsound(Path path, long nowNanos) {
        path.stopTrain();
        path.becameUnsound();
        path.probes().blameLosses(nowNanos);
        path.hold(path == choice.chosen(), nowNanos);
        choice.note("a path loses probes; meshd checks it again in "
                + (path.heldUntilNanos() - nowNanos) / SECOND_NANOS + " s", path, nowNanos);
        path.probeAt(path.heldUntilNanos());
    }
}
