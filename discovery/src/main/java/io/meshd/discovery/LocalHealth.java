package io.meshd.discovery;

/**
 * Judges by the delay of its timers whether this node lacks processor time, and by what factor membership must then slow
 * down: the local health multiplier of Lifeguard.
 *
 * <p>Such a node reads answers late and accuses healthy members. Each accusation costs all members processor time, so
 * that hosts which share processors would keep each other busy for ever. Lifeguard counts failed probes; late timers
 * come earlier, and members that have really died do not cause them.
 */
final class LocalHealth {
    static final int MULTIPLIER_MAX = 8;
    /** A timer that is later than this counts. It is longer than a collection of the heap. */
    static final long LATE_NANOS = 50_000_000;
    /** Late timers that change nothing, because each suspend and each start causes one. */
    private static final int TOLERATED = 2;
    /** One late timer is forgotten in this time. */
    private static final long FORGET_NANOS = 4_000_000_000L;

    private int lateTimers;
    private long changedNanos;

    /** Notes that membership runs now, {@code lateNanos} after it wanted to. */
    void woke(long nowNanos, long lateNanos) {
        if (lateNanos > LATE_NANOS) {
            lateTimers = Math.min(lateTimers + 1, TOLERATED + MULTIPLIER_MAX - 1);
            changedNanos = nowNanos;
        } else if (lateTimers > 0 && nowNanos - changedNanos >= FORGET_NANOS) {
            long forgotten = Math.min(lateTimers, (nowNanos - changedNanos) / FORGET_NANOS);
            lateTimers -= (int) forgotten;
            changedNanos += forgotten * FORGET_NANOS;
        }
    }

    /** The factor for all intervals and timeouts: 1 for a healthy node. */
    int multiplier() {
        return 1 + Math.max(0, lateTimers - TOLERATED);
    }
}
