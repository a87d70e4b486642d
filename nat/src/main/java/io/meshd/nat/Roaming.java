package io.meshd.nat;

import io.meshd.protocol.Outbox;

/**
 * Decides what to do when packets of one peer come by another path than the chosen one, because its address may have
 * changed.
 *
 * <p>Usually probes decide which of both paths is used. But if the chosen path has been silent for three round trips,
 * the new one is used at once, although it is unproven, and examined. Until the peer has answered there, the address
 * gets at most three times the bytes that came from it ({@link io.meshd.protocol.time.AmplificationLimit}), and the previous
 * path gets copies.
 */
final class Roaming {
    private final PathChoice choice;
    private final PathValidation validation;
    private final TrafficMonitor monitor;

    Roaming(PathChoice choice, PathValidation validation, TrafficMonitor monitor) {
        this.choice = choice;
        this.validation = validation;
        this.monitor = monitor;
    }

    /**
     * An authenticated packet arrived by another path than the chosen one.
     *
     * @param isNew     whether its endpoint was no candidate before
     * @param wasSilent whether nothing had arrived by that path for a while
     */
    void heard(Path chosen, Path other, boolean isNew, boolean wasSilent, long nowNanos, Outbox out) {
        if (!other.isUsable()) {
            heardOnUnproven(chosen, other, isNew, wasSilent, nowNanos, out);
        } else if (wasSilent && monitor.isActive(nowNanos) && isSilent(chosen, nowNanos)) {
            validation.begin(PathValidation.Cause.HEARD_BESIDE, nowNanos);
        }
    }

    /** The peer was heard by a path that is not known to work. Follows it there, or examines the chosen path. */
    private void heardOnUnproven(Path chosen, Path other, boolean isNew, boolean wasSilent, long nowNanos,
            Outbox out) {
        boolean isInTrouble = chosen.state() == PathState.DEAD || validation.hasUnansweredProbe();
        boolean isUnanswered = isInTrouble || monitor.isUnanswered();
        boolean isNoWorse = other.isDirect() || !chosen.isDirect() || isInTrouble;
        // A path that failed is probed before it is used. Otherwise the chosen path, which has answered recently, would
        // replace it again at once.
        boolean isAnswering = other.state() == PathState.DEAD && chosen.isUsable() && chosen.isFresh(nowNanos);
        if (isSilent(chosen, nowNanos) && isNoWorse && !isAnswering && (isNew || isUnanswered)) {
            validation.end();
            choice.move(other, "the peer sends from there, and nothing comes by the old path", true, nowNanos, out);
            validation.begin(PathValidation.Cause.HEARD_ELSEWHERE, nowNanos);
        } else if (wasSilent) {
            validation.begin(PathValidation.Cause.HEARD_ELSEWHERE, nowNanos);
        }
    }

    /** Whether the path has been silent for so long that an unproven one may replace it. */
    private static boolean isSilent(Path chosen, long nowNanos) {
        long silenceNanos = Math.max(PathTimings.SILENCE_MIN_NANOS, 3 * chosen.roundTrip().smoothedNanos());
        return PathTimings.since(chosen.heardNanos(), nowNanos) >= silenceNanos;
    }
}
