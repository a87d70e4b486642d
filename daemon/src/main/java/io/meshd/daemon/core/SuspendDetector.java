package io.meshd.daemon.core;

/** Detects that the host has slept, by two clocks of which only one counts that time. Used by one thread only. */
final class SuspendDetector {
    /** The two clocks are read microseconds apart, and a shorter sleep breaks nothing. */
    private static final long NANOS_MIN = 500_000_000L;

    private long asleepNanos;

    SuspendDetector(long bootNanos, long monotonicNanos) {
        this.asleepNanos = bootNanos - monotonicNanos;
    }

    /** Returns true once after each sleep. */
    boolean hasSlept(long bootNanos, long monotonicNanos) {
        long sinceNanos = bootNanos - monotonicNanos - asleepNanos;
        if (sinceNanos < NANOS_MIN) {
            return false;
        }
        asleepNanos += sinceNanos;
        return true;
    }
}
