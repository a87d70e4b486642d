package io.meshd.stack;

/** The round-trip time of a connection, and its retransmission timeout (RFC 6298). */
final class RttEstimator {
    /** As in Linux, the least that is added to the round trip. It covers a delayed acknowledgement. */
    static final long MARGIN_NANOS = 200_000_000L;

    private static final long FIRST_TIMEOUT_NANOS = 1_000_000_000L;
    /** RFC 6298 section 5.7. */
    private static final long AFTER_LOST_SYN_NANOS = 3_000_000_000L;
    private static final long TIMEOUT_NANOS_MAX = 60_000_000_000L;
    /** The minimum is forgotten after this time, because the mesh may have moved to a slower path. */
    private static final long MINIMUM_KEPT_NANOS = 60_000_000_000L;

    private long unmeasuredNanos = FIRST_TIMEOUT_NANOS;
    private long smoothed;
    private long variation;
    private long minimum;
    private long minimumAtNanos;

    void sample(long nowNanos, long nanos) {
        if (smoothed == 0 || nanos <= minimum || nowNanos - minimumAtNanos > MINIMUM_KEPT_NANOS) {
            minimum = nanos;
            minimumAtNanos = nowNanos;
        }
        variation = smoothed == 0 ? nanos / 2 : (3 * variation + Math.abs(smoothed - nanos)) / 4;
        smoothed = Math.max(1, smoothed == 0 ? nanos : (7 * smoothed + nanos) / 8);
    }

    /** The handshake has given no sample, because its SYN was repeated. */
    void missedSample() {
        unmeasuredNanos = AFTER_LOST_SYN_NANOS;
    }

    /** 0 before the first sample. */
    long smoothedNanos() {
        return smoothed;
    }

    long minimumNanos() {
        return minimum;
    }

    long timeoutNanos(int doublings) {
        long nanos = smoothed == 0 ? unmeasuredNanos : smoothed + Math.max(MARGIN_NANOS, 4 * variation);
        return Math.min(TIMEOUT_NANOS_MAX, nanos << Math.min(doublings, 10));
    }
}
