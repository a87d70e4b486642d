package io.meshd.node.shaping;

import io.meshd.protocol.time.Deadlines;

/**
 * Estimates how long packets wait in queues on their way to a peer: the one-way delay above its minimum, as in LEDBAT
 * (RFC 6817). A queue on the way back does not count.
 *
 * <p>The clocks of two hosts differ, drift and jump. But no queue is longer than the rise of the round trip, which needs
 * one clock only, so that rise corrects the minimum.
 */
final class QueueDelay {
    /** The least round trip is that of this time and the one before, because routes change. */
    private static final long PERIOD_NANOS = 300_000_000_000L;
    /** Timestamps of two quiet hosts agree within this. */
    private static final long SAME_NANOS = 1_500_000L;
    private static final int JITTER_SAMPLES = 16;
    /** A single stall of a host or a radio is no jitter. */
    private static final long JITTER_SAMPLE_NANOS_MAX = 30_000_000L;

    private final LastThree oneWay = new LastThree();
    private final LastThree roundTrip = new LastThree();
    private int samples;
    private long periodNanos;
    private long leastNanos;
    private long leastBeforeNanos = Deadlines.NEVER;
    private long oneWayBaseNanos = Long.MIN_VALUE;
    private long queueNanos;
    private long loweredNanos;
    private long jitterNanos;
    /** The round trip when a drain last failed, and the least one since. */
    private long stuckNanos = Deadlines.NEVER;
    private long leastSinceStuckNanos = Deadlines.NEVER;

    /** Their median ignores a single probe that was late, or has overtaken others. */
    private static final class LastThree {
        long first;
        long second;
        long third;

        void add(long value) {
            first = second;
            second = third;
            third = value;
        }

        long median() {
            return Math.clamp(third, Math.min(first, second), Math.max(first, second));
        }

        /** How far the second lies from the line between the others; 0 for a queue that grows evenly. */
        long deviation() {
            return Math.abs((second - first) - (third - second)) / 2;
        }
    }

    /** {@code idleRoundTripNanos} is what the path had before, or {@link Deadlines#NEVER}. */
    QueueDelay(long nowNanos, long idleRoundTripNanos) {
        periodNanos = nowNanos;
        leastNanos = idleRoundTripNanos;
    }

    /** Forgets the last samples after a pause, and keeps the minimum. */
    void resume() {
        samples = 0;
    }

    /**
     * Adds a sample, and returns whether there are enough for an estimate.
     *
     * @param oneWayNanos includes the difference between the clocks
     */
    boolean add(long nowNanos, long oneWayNanos, long roundTripNanos) {
        oneWay.add(oneWayNanos);
        roundTrip.add(roundTripNanos);
        samples = Math.min(3, samples + 1);
        if (samples < 3) {
            return false;
        }
        if (nowNanos - periodNanos > PERIOD_NANOS) {
            periodNanos = nowNanos;
            leastBeforeNanos = leastNanos;
            leastNanos = Deadlines.NEVER;
        }
        loweredNanos = baseNanos() == Deadlines.NEVER ? 0 : Math.max(0, baseNanos() - roundTrip.median());
        leastNanos = Math.min(leastNanos, roundTrip.median());
        leastSinceStuckNanos = Math.min(leastSinceStuckNanos, roundTrip.median());
        long riseNanos = roundTrip.median() - baseNanos();
        queueNanos = oneWayBaseNanos == Long.MIN_VALUE
                ? riseNanos
                : Math.clamp(oneWay.median() - oneWayBaseNanos, 0, riseNanos);
        oneWayBaseNanos = oneWay.median() - queueNanos;
        jitterNanos += (Math.clamp(oneWay.deviation(), 0, JITTER_SAMPLE_NANOS_MAX) - jitterNanos) / JITTER_SAMPLES;
        return true;
    }

    /**
     * Notes that sending less has not removed the queue. The queue of a rival rises and falls. So if the round trip is
     * the same as at the last such time, and was never less, it is that of a longer route, and becomes the minimum.
     *
     * @return whether the route is longer
     */
    boolean isStuckAtLongerRoute() {
        long presentNanos = roundTrip.median();
        boolean isLonger = stuckNanos != Deadlines.NEVER
                && Math.max(stuckNanos, presentNanos) - leastSinceStuckNanos < SAME_NANOS + 2 * jitterNanos;
        if (isLonger) {
            leastNanos = leastSinceStuckNanos;
            leastBeforeNanos = Deadlines.NEVER;
            oneWayBaseNanos = Long.MIN_VALUE;
            queueNanos = 0;
        }
        stuckNanos = isLonger ? Deadlines.NEVER : presentNanos;
        leastSinceStuckNanos = presentNanos;
        return isLonger;
    }

    long queueNanos() {
        return queueNanos;
    }

    /** The round trip without queues. */
    long baseNanos() {
        return Math.min(leastNanos, leastBeforeNanos);
    }

    /** By how much the last sample has lowered {@link #baseNanos}. */
    long loweredNanos() {
        return loweredNanos;
    }

    long jitterNanos() {
        return jitterNanos;
    }
}
