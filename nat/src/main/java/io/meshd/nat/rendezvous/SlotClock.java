package io.meshd.nat.rendezvous;

import java.util.List;

/**
 * Provides the time from which the day of a slot is computed. If the host's clock is far behind a time that the host
 * has saved or read from a peer, either may be wrong, so both are used.
 */
final class SlotClock {
    private static final long SECOND = 1_000_000_000L;
    /** A smaller difference is ignored: it seldom changes the day, and callers also try the adjacent days. */
    private static final long TOLERANCE_SECONDS = 3 * 3_600;
    private static final long STEP_NANOS = 300 * SECOND;

    private long offsetNanos;
    private long behindSeconds;

    /** {@code offsetNanos} is what to add to {@code nowNanos} for nanoseconds since 1970. */
    SlotClock(long offsetNanos) {
        this.offsetNanos = offsetNanos;
    }

    /** Must be called when the host's clock was set. Returns whether it has jumped by more than {@link #STEP_NANOS}. */
    boolean set(long nextOffsetNanos) {
        boolean isStep = Math.abs(nextOffsetNanos - offsetNanos) > STEP_NANOS;
        offsetNanos = nextOffsetNanos;
        behindSeconds = isStep ? 0 : behindSeconds;
        return isStep;
    }

    /** Records a time that some clock has already shown. Returns whether this changes {@link #candidateSeconds}. */
    boolean observe(long nowNanos, long seconds) {
        boolean isFurtherBehind = seconds - wallSeconds(nowNanos) > behindSeconds + TOLERANCE_SECONDS;
        behindSeconds = isFurtherBehind ? seconds - wallSeconds(nowNanos) : behindSeconds;
        return isFurtherBehind;
    }

    /** The time of the host's clock, in seconds since 1970. */
    long wallSeconds(long nowNanos) {
        return Math.floorDiv(nowNanos + offsetNanos, SECOND);
    }

    /** By how much the host's clock seems to be behind; 0 if it seems right. */
    long behindSeconds() {
        return behindSeconds;
    }

    /** Returns one or two times in seconds since 1970, the more likely one first. */
    List<Long> candidateSeconds(long nowNanos) {
        long own = wallSeconds(nowNanos);
        return behindSeconds == 0 ? List.of(own) : List.of(own + behindSeconds, own);
    }
}
