package io.meshd.netio;

import java.util.function.LongSupplier;

/**
 * Counts the time in suspend too, without CLOCK_BOOTTIME: it adds each leap of the wall clock ahead of the monotonic one.
 * A clock that is set forward thus counts as sleep, which only ends sessions early. Thread-safe.
 */
final class SleepClock {
    /** Smaller differences are corrections of the wall clock, or pauses of the calling thread. */
    private static final long LEAP_NANOS = 1_000_000_000;

    private final LongSupplier monotonic;
    private final LongSupplier wall;
    private long lead;
    private long slept;

    SleepClock(LongSupplier monotonicNanos, LongSupplier wallNanos) {
        this.monotonic = monotonicNanos;
        this.wall = wallNanos;
        this.lead = -monotonic.getAsLong() + wall.getAsLong();
    }

    synchronized long nanos() {
        long before = monotonic.getAsLong();
        long leadNow = wall.getAsLong() - before;
        long now = monotonic.getAsLong();
        if (now - before < LEAP_NANOS / 2) {
            slept += leadNow - lead > LEAP_NANOS ? leadNow - lead : 0;
            lead = leadNow;
        }
        return now + slept;
    }
}
