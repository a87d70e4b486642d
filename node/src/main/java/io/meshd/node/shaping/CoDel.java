package io.meshd.node.shaping;

import io.meshd.protocol.time.Deadlines;

/** Decides which packets of one flow tell its sender to slow down: Controlled Delay, RFC 8289. */
final class CoDel {
    private static final long INTERVAL_NANOS_MIN = 100_000_000L;
    /** Dropping that returns within this many intervals goes on at its last rate. */
    private static final int RECENT_INTERVALS = 16;

    private long aboveSinceNanos = Deadlines.NEVER;
    private boolean isDropping;
    private long nextNanos;
    private int count;
    private int lastCount;

    /**
     * Returns whether to drop or mark a packet that leaves the queue.
     *
     * @param isShort whether so few packets are behind it that a slow line explains their wait
     */
    boolean drops(long nowNanos, long waitedNanos, boolean isShort, SendLimit limit) {
        long targetNanos = limit.backlogNanos();
        long intervalNanos = Math.max(INTERVAL_NANOS_MIN, 3 * targetNanos);
        if (waitedNanos < targetNanos || isShort) {
            aboveSinceNanos = Deadlines.NEVER;
            isDropping = false;
            return false;
        }
        if (aboveSinceNanos == Deadlines.NEVER) {
            aboveSinceNanos = nowNanos;
        }
        if (!limit.mayDrop()) {
            nextNanos = isDropping && nowNanos - nextNanos > 0 ? nowNanos : nextNanos;
            return false;
        }
        if (isDropping ? nowNanos - nextNanos < 0 : nowNanos - aboveSinceNanos < intervalNanos) {
            return false;
        }
        if (isDropping) {
            count++;
        } else {
            isDropping = true;
            count = nowNanos - nextNanos < RECENT_INTERVALS * intervalNanos ? Math.max(1, count - lastCount) : 1;
            lastCount = count;
            nextNanos = nowNanos;
        }
        nextNanos += (long) (intervalNanos / Math.sqrt(count));
        return true;
    }
}
