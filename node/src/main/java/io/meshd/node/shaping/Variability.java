package io.meshd.node.shaping;

/**
 * How much the rate of a line swings, and the queue that this calls for. A sender learns of a faster line only a round trip
 * later, and until then the line is busy only with what waits in its buffer. A single step is no swing: it may be another
 * node that begins or ends a transfer.
 *
 * @param mean  of the rates; 0 before the first
 * @param above how far they have lately been above it, as a share
 * @param below the same below it
 */
record Variability(long lastNanos, double mean, double above, double below) {
    static final Variability UNKNOWN = new Variability(0, 0, 0, 0);

    /** The times over which the rate is averaged, and in which its deviations rise and fall. */
    private static final double MEAN_NANOS = 2e9;
    private static final double RISE_NANOS = 0.5e9;
    private static final double FALL_NANOS = 10e9;
    /** A rate after a pause weighs no more than another. */
    private static final long STEP_NANOS_MAX = 100_000_000L;
    /** Measurements on a steady line differ by this share, also where several nodes take turns. */
    private static final double NOISE = 0.07;
    private static final double NANOS_PER_SHARE = 1_500e6;
    static final long RESERVE_NANOS_MAX = 70_000_000L;

    /** After a positive rate that the line has carried. */
    Variability with(long nowNanos, double rate) {
        double nanos = Math.clamp(nowNanos - lastNanos, 0, STEP_NANOS_MAX);
        double next = mean == 0 ? rate : mean + (rate - mean) * nanos / MEAN_NANOS;
        return new Variability(nowNanos, next, follow(above, 1 - next / rate, nanos),
                follow(below, 1 - rate / next, nanos));
    }

    private static double follow(double deviation, double now, double nanos) {
        return deviation + (Math.max(0, now) - deviation) * nanos / (now > deviation ? RISE_NANOS : FALL_NANOS);
    }

    boolean hasRisen() {
        return above > NOISE;
    }

    /** The queue to keep on the line. */
    long reserveNanos() {
        return Math.clamp((long) ((Math.min(above, below) - NOISE) * NANOS_PER_SHARE), 0, RESERVE_NANOS_MAX);
    }
}
