package io.meshd.node.peers;

/**
 * Limits the bytes of repeated packets to one neighbour: 2 % of what is sent to it, or a small rate if that is more.
 * Any thread.
 */
public final class RepeatBudget {
    /** One byte in this many. */
    static final double SHARE = 50;
    /** The minimum rate, for a path that carries only a voice call or keystrokes. */
    static final double BYTES_PER_SECOND = 8_192;
    /** The largest budget that can be saved up: two seconds at the minimum rate. */
    public static final double BYTES_MAX = 16_384;

    private static final double SECOND_NANOS = 1e9;

    private double left = BYTES_MAX;
    private long countedNanos;
    private long countedBytes;

    /**
     * Takes these bytes and returns true, or returns false if they are not left.
     *
     * @param sentBytes all bytes sent to the neighbour so far, without repeated ones
     * @param reserve   bytes that must be left afterwards
     */
    public synchronized boolean take(long nowNanos, long sentBytes, int bytes, double reserve) {
        double share = (sentBytes - countedBytes) / SHARE;
        double rate = (nowNanos - countedNanos) / SECOND_NANOS * BYTES_PER_SECOND;
        left = Math.min(BYTES_MAX, left + Math.max(0, Math.max(share, rate)));
        countedNanos = nowNanos;
        countedBytes = sentBytes;
        if (left - bytes < reserve) {
            return false;
        }
        left -= bytes;
        return true;
    }
}
