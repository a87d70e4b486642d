package io.meshd.nat.rendezvous;

import java.util.List;

/**
 * The times by which a host chooses the day of a slot. If its clock is far behind a time that it has seen, it cannot tell
 * which of the two is wrong, and uses both.
 */
final class SlotClock {
    private static final long SECOND = 1_000_000_000L;
    /** A smaller difference mostly leaves the day the same, and callers try the neighbouring days. */
    private static final long FAR_SECONDS = 3 * 3_600;
    private static final long STEP_NANOS = 300 * SECOND;

    private long offsetNanos;
    private long behindSeconds;

    /** {@code offsetNanos} is what to add to {@code nowNanos} for nanoseconds since 1970. */
    SlotClock(long offsetNanos) {
        this.offsetNanos = offsetNanos;
    }

    /** Follows the host's clock. Returns whether that has made a large step. */
    boolean set(long nextOffsetNanos) {
        boolean isStep = Math.abs(nextOffsetNanos - offsetNanos) > STEP_NANOS;
        offsetNanos = nextOffsetNanos;
        behindSeconds = isStep ? 0 : behindSeconds;
        return isStep;
    }

    /** Notes a time that has passed by some clock. Returns whether {@link #all} changes by that. */
    boolean hasPassed(long nowNanos, long seconds) {
        boolean isNews = seconds - wallSeconds(nowNanos) > behindSeconds + FAR_SECONDS;
        behindSeconds = isNews ? seconds - wallSeconds(nowNanos) : behindSeconds;
        return isNews;
    }

    /** The time of the host's clock, in seconds since 1970. */
    long wallSeconds(long nowNanos) {
        return Math.floorDiv(nowNanos + offsetNanos, SECOND);
    }

    /** By how much the host's clock seems to be behind; 0 if it seems right. */
    long behindSeconds() {
        return behindSeconds;
    }

    /** One or two times in seconds since 1970, the likelier first. */
    List<Long> all(long nowNanos) {
        long own = wallSeconds(nowNanos);
        return behindSeconds == 0 ? List.of(own) : List.of(own + behindSeconds, own);
    }
}
