package io.meshd.node.shaping;

import org.jspecify.annotations.Nullable;

/**
 * Finds the rate at which a line to one peer has no queue.
 *
 * <p>While there is a queue, the rate at which probes arrive is what the line carries. The node sends less until the
 * queue is gone, then more and more until it is back. So the queue is empty about once a second, and all senders on the
 * line see its true minimum; with a standing queue, the latest would displace the others (RFC 6817 section 4.4).
 *
 * <p>A sender that yields to delay starves beside one that does not. So if the queue stays, the limit ends for a while.
 */
final class RateControl {
    private static final long MILLI = 1_000_000L;
    private static final long SECOND = 1_000 * MILLI;
    /** In bytes a second. Faster lines empty their buffers quickly, and the hosts' processors cause similar delays. */
    static final double RATE_MAX = 250e6 / 8;
    static final double RATE_MIN = 128e3 / 8;
    /** A queue of this length, and twice the jitter, is drained to half of it. */
    private static final long TOLERATED_NANOS = 10 * MILLI;
    private static final int PACKET_BYTES = 1_500;
    /** A free line gets a limit only for a queue that is this much longer, and stays so. */
    private static final long MARGIN_NANOS = 8 * MILLI;
    /** The least time over which a rate is measured. */
    private static final long SPAN_NANOS = 100 * MILLI;
    private static final long DRAIN_NANOS = 250 * MILLI;
    /** The shares of the line's rate at which a long queue is drained, and at which the rise begins. */
    private static final double DRAIN_SHARE = 0.5;
    private static final double RESTART_SHARE = 0.96;
    /**
     * A deep drain goes on at this share until the delay no longer falls, because the known minimum may include a queue.
     * The first drain is deep, and one that follows a fall of the minimum.
     */
    private static final double DEEP_SHARE = 0.7;
    /** Without a queue at this multiple of the line's last rate, the line is free. */
    private static final double FREE_SHARE = 4;
    /** If the line's rate falls to this share during a drain, a rival takes what the node leaves. */
    private static final double YIELDED_SHARE = 0.4;
    /** An own queue is gone after twice its length. It gets three times its length, and this. */
    private static final long PATIENCE_NANOS = 700 * MILLI;
    /**
     * The next attempt is at a multiple of this time since 1970. Nodes behind one modem that took each other for rivals
     * then yield together.
     */
    private static final long RETRY_NANOS = 20 * SECOND;
    private static final long RETRY_NANOS_MIN = 3 * SECOND;
    /** A rival that began with the transfer shows within this time. */
    private static final long TRIAL_NANOS = 2 * SECOND;

    private enum Phase {
        FREE, DRAINING, RISING, CONTESTED
    }

    private final QueueDelay delay;
    private final Arrivals recent = new Arrivals();
    private Phase phase = Phase.FREE;
    /** When the phase began; on a free line, when the last probe was sent that met no queue. */
    private long sinceNanos;
    private double capacity;
    /** The highest since the line was free: nearest to its whole rate, of which this peer may have a share. */
    private double fastest = RATE_MAX;
    private double rate;
    /** The longest queue of this drain, and the line's rate then. */
    private long peakNanos;
    private double peakCapacity;
    private boolean isDeep;
    /** The least round trip when the phase began. */
    private long baseBeforeNanos;
    /** When the first drain began, and when the last probe was sent that met a queue or lowered the minimum. */
    private long limitedNanos;
    private long queuedNanos;
    private long retryNanos;

    RateControl(QueueDelay delay) {
        this.delay = delay;
    }

    /** Begins anew after a pause. A rival may still be there. */
    void resume() {
        recent.clear();
        phase = phase == Phase.CONTESTED ? phase : Phase.FREE;
    }

    /** Handles a probe that {@link QueueDelay} has just got. {@code bytes} have been sent until now. */
    void handle(long nowNanos, long wallNanos, Arrivals.Arrival arrival, long bytes) {
        recent.add(arrival, SPAN_NANOS + 20 * delay.jitterNanos());
        switch (phase) {
            case FREE -> watch(nowNanos, arrival);
            case RISING -> rise(nowNanos, arrival);
            case CONTESTED -> {
                if (nowNanos - sinceNanos > retryNanos) {
                    enter(Phase.FREE, nowNanos);
                }
            }
            case DRAINING -> {}
        }
        if (phase == Phase.DRAINING) {
            drain(nowNanos, arrival, bytes);
        }
        if (phase == Phase.DRAINING && hasRival(arrival)) {
            retryNanos = RETRY_NANOS_MIN + Math.floorMod(-wallNanos - RETRY_NANOS_MIN, RETRY_NANOS);
            enter(Phase.CONTESTED, nowNanos);
        }
    }

    private void watch(long nowNanos, Arrivals.Arrival arrival) {
        fastest = Math.max(RATE_MIN, recent.rate(0));
        // A call cannot slow down, so a limit would only add to the delay that others cause.
        if (!recent.areMostlyLarge() || delay.queueNanos() < toleratedNanos() + MARGIN_NANOS || fastest > RATE_MAX) {
            sinceNanos = arrival.sentNanos();
        } else if (arrival.sentNanos() - sinceNanos > SPAN_NANOS + Math.min(delay.baseNanos(), DRAIN_NANOS)) {
            // The bursts of a slow start form shorter queues, long before the line is full.
            enter(Phase.DRAINING, nowNanos);
            limitedNanos = nowNanos;
            isDeep = true;
        }
    }

    private void rise(long nowNanos, Arrivals.Arrival arrival) {
        isDeep = baseBeforeNanos - delay.baseNanos() > toleratedNanos() / 2;
        if (isDeep || delay.queueNanos() > toleratedNanos()) {
            enter(Phase.DRAINING, nowNanos);
            return;
        }
        double seconds = (nowNanos - sinceNanos) / (double) SECOND;
        // Slower senders gain a greater share, 15 % a second at 10 Mbit/s, so that those on one line become equal. The
        // cube finds a line that has become faster.
        double slope = Math.clamp(0.15 * Math.sqrt(10e6 / 8 / capacity), 0.03, 0.4);
        rate = capacity * (RESTART_SHARE + slope * seconds + 0.1 * seconds * seconds * seconds);
        if (rate > FREE_SHARE * capacity || rate > RATE_MAX) {
            enter(Phase.FREE, arrival.sentNanos());
        }
    }

    private void drain(long nowNanos, Arrivals.Arrival arrival, long bytes) {
        long queueNanos = delay.queueNanos();
        // Another node on the line may tolerate more, and rise before the queue is gone.
        if (queueNanos < toleratedNanos() / (arrival.sentNanos() - sinceNanos < DRAIN_NANOS ? 2 : 1)) {
            if (delay.loweredNanos() > MILLI) {
                queuedNanos = arrival.sentNanos();
            }
            rate = capacity * DEEP_SHARE;
            if (!isDeep || arrival.sentNanos() - queuedNanos > SPAN_NANOS) {
                rate = capacity * RESTART_SHARE;
                enter(Phase.RISING, nowNanos);
            }
            return;
        }
        queuedNanos = arrival.sentNanos();
        // With a short queue, the line may have been idle between the probes.
        double least = queueNanos < 2 * toleratedNanos() ? Math.min(capacity, fastest) * RESTART_SHARE : 0;
        capacity = Math.clamp(Math.max(least, recent.rate(capacity)), RATE_MIN, RATE_MAX);
        fastest = Math.max(fastest, capacity);
        if (queueNanos > peakNanos) {
            peakNanos = queueNanos;
            peakCapacity = capacity;
        }
        // The probe tells of the past. What was sent since then has changed the queue.
        double presentNanos = queueNanos + (bytes - arrival.bytes()) / capacity * SECOND
                - (nowNanos - arrival.sentNanos());
        rate = capacity * Math.clamp(RESTART_SHARE - presentNanos / DRAIN_NANOS, DRAIN_SHARE,
                isDeep ? DEEP_SHARE : RESTART_SHARE);
    }

    private boolean hasRival(Arrivals.Arrival arrival) {
        long patienceNanos = PATIENCE_NANOS;
        if (capacity > YIELDED_SHARE * peakCapacity) {
            // Another node may tolerate a short queue while it gains its share.
            patienceNanos += delay.queueNanos() < 2 * toleratedNanos() ? 3 * peakNanos + SECOND : 3 * peakNanos;
        }
        return delay.queueNanos() >= toleratedNanos() && arrival.sentNanos() - sinceNanos > patienceNanos;
    }

    private void enter(Phase next, long atNanos) {
        baseBeforeNanos = delay.baseNanos();
        queuedNanos = atNanos;
        phase = next;
        sinceNanos = atNanos;
        peakNanos = 0;
    }

    private long toleratedNanos() {
        // A probe leaves right behind a packet, and waits for it even on an empty line.
        return TOLERATED_NANOS + 2 * delay.jitterNanos() + (long) (PACKET_BYTES / fastest * SECOND);
    }

    LineState state() {
        return switch (phase) {
            case FREE -> LineState.FREE;
            case DRAINING, RISING -> LineState.SHAPED;
            case CONTESTED -> LineState.CONTESTED;
        };
    }

    /** What the line carried when it was last full, in bytes a second. */
    long capacity() {
        return (long) capacity;
    }

    @Nullable
    SendLimit limit(long nowNanos, long untilNanos) {
        boolean mayDrop = phase == Phase.RISING && nowNanos - limitedNanos > TRIAL_NANOS;
        return state() == LineState.SHAPED ? new SendLimit((long) rate, delay.baseNanos(), mayDrop, untilNanos) : null;
    }
}
