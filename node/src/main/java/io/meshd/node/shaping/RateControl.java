package io.meshd.node.shaping;

import io.meshd.protocol.time.Deadlines;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rate at which a line to one peer has no queue.
 *
 * <p>While there is a queue, the rate at which probes arrive is what the line carries. The node sends less until the
 * queue is gone, then more and more until it is back. So the queue is empty about once a second, and all senders on the
 * line see its true minimum; with a standing queue, the latest would displace the others (RFC 6817 section 4.4).
 *
 * <p>On a line whose rate changes, it keeps the reserve of {@link Variability} in the queue, and gives that up only every
 * few seconds.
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
    /** A node that has fewer packets in a queue does not cause it. */
    private static final int OWN_PACKETS = 6;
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
    /** So does a fall to this share by short queues that never go, which may also be a route that is a little longer. */
    private static final double CREPT_SHARE = 0.7;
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

    /** A line that fades looks like a rival at times, so it gets some earlier attempts. */
    private static final int EARLY_RETRIES = 2;
    /** A reserve is kept for this many times its length. Then the queue must go, to show that it is the node's own. */
    private static final int RESERVE_LENGTHS = 25;
    /** The rise on an empty line grows exponentially, by this much a second for a reserve of {@link #DRAIN_NANOS}. */
    private static final double RISE_PER_RESERVE = 6;
    /**
     * Below this share of the line's rate, an own queue shrinks, so that probes arrive closer together than they left. If
     * their spacing stays within a tenth for some time, yielding does not help.
     */
    private static final double LOW_SHARE = 0.8;
    private static final double SPACING_TOLERANCE = 0.1;
    private static final long NO_EFFECT_NANOS = 150 * MILLI;
    private static final int NO_EFFECT_RESERVES = 6;
    /**
     * A flow may keep a round trip of packets waiting, within these bounds, and not a twentieth as in RFC 8289. It waits
     * only behind itself, and needs that much to keep the line busy after it has halved its window.
     */
    private static final long BACKLOG_NANOS_MIN = 20 * MILLI;
    private static final long BACKLOG_NANOS_MAX = 200 * MILLI;
    /** And this with some reserves, as far as the line's buffer holds it: the window for a faster line, or for a rival. */
    private static final long SPARE_NANOS = 100 * MILLI;
    private static final int SPARE_RESERVES = 4;
    /** While the line is this much slower than usual, flows keep their windows. */
    private static final double USUAL_SHARE = 0.8;

    /** Jitter above this calls for a reserve of so many times the excess. */
    private static final long STEADY_JITTER_NANOS = 8 * MILLI;
    private static final int RESERVE_JITTERS = 8;

    private enum Phase {
        FREE, DRAINING, RISING, CONTESTED
    }

    private final QueueDelay delay;
    private final Arrivals recent = new Arrivals();
    private Variability variability = Variability.UNKNOWN;
    /** As it was when the queue was last gone. What came later, the node may have caused by yielding to a rival. */
    private Variability confirmed = variability;
    private Phase phase = Phase.FREE;
    /** When the phase began; on a free line, when the last probe was sent that met no queue. */
    private long sinceNanos;

    private double capacity;
    /** The highest since the line was free: nearest to its whole rate, of which this peer may have a share. */
    private double fastest = RATE_MAX;
    private double rate;

    /** The line's rate when it last had next to no queue. */
    private double emptyCapacity;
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
    private int retries;
    /** From then on, the drain keeps no reserve. */
    private long yieldingNanos;
    /** Since when the rate is low, and when the last probe was sent that did not show this to be useless. */
    private long lowSinceNanos = Deadlines.NEVER;
    private long effectNanos;
    /** The longest queue that the line has had. */
    private long longestNanos;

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
        emptyCapacity = delay.queueNanos() < toleratedNanos() / 2 ? capacity : emptyCapacity;
        longestNanos = Math.max(longestNanos, delay.queueNanos());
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
        boolean isStuck = phase == Phase.DRAINING && hasRival(arrival);
        if (isStuck && delay.isStuckAtLongerRoute()) {
            enter(Phase.FREE, nowNanos);
        } else if (isStuck) {
            boolean isEarly = confirmed.hasRisen() && retries++ < EARLY_RETRIES;
            // The reserve of one node would look like a rival to the others.
            variability = isEarly ? confirmed : Variability.UNKNOWN;
            retryNanos = isEarly
                    ? SECOND
                    : RETRY_NANOS_MIN + Math.floorMod(-wallNanos - RETRY_NANOS_MIN, RETRY_NANOS);
            enter(Phase.CONTESTED, nowNanos);
        } else if (phase == Phase.RISING && nowNanos - limitedNanos > TRIAL_NANOS) {
            retries = 0;
        }
    }

    private void watch(long nowNanos, Arrivals.Arrival arrival) {
        fastest = Math.max(RATE_MIN, recent.rate(0));
        // Without a transfer, a limit has nothing to slow down.
        if (!recent.hasTransfer() || delay.queueNanos() < toleratedNanos()
                + Math.max(MARGIN_NANOS, OWN_PACKETS * packetNanos()) + reserveNanos() || fastest > RATE_MAX) {
            sinceNanos = arrival.sentNanos();
        } else if (arrival.sentNanos() - sinceNanos > SPAN_NANOS + Math.min(delay.baseNanos(), DRAIN_NANOS)
                && !recent.isCatchingUp()) {
            // The bursts of a slow start form shorter queues, long before the line is full.
            enter(Phase.DRAINING, nowNanos);
            limitedNanos = nowNanos;

            emptyCapacity = 0;
            isDeep = reserveNanos() == 0;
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
        rate = capacity * (RESTART_SHARE + reserveShare() + slope * seconds + 0.1 * seconds * seconds * seconds)
                * Math.exp(RISE_PER_RESERVE * reserveShare() * seconds);
        variability = variability.with(nowNanos, Math.clamp(recent.rate(0), capacity, RATE_MAX));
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
                rate = capacity * (RESTART_SHARE + reserveShare());
                enter(Phase.RISING, nowNanos);
            }
            return;
        }
        queuedNanos = arrival.sentNanos();
        if (queueNanos < toleratedNanos() && reserveNanos() > toleratedNanos()) {
            renewReserve(arrival.sentNanos());
        }
        // With a short queue, the line may have been idle between the probes.
        double least = queueNanos < 2 * toleratedNanos() ? Math.min(capacity, fastest) * RESTART_SHARE : 0;
        capacity = Math.clamp(Math.max(least, recent.rate(capacity)), RATE_MIN, RATE_MAX);
        fastest = Math.max(fastest, capacity);
        variability = variability.with(nowNanos, capacity);
        long reserveNanos = arrival.sentNanos() - yieldingNanos < 0 ? reserveNanos() : 0;
        if (queueNanos > peakNanos) {
            peakNanos = queueNanos;
            peakCapacity = capacity;
        }
        // The probe tells of the past. What was sent since then has changed the queue.
        double presentNanos = queueNanos + (bytes - arrival.bytes()) / capacity * SECOND
                - (nowNanos - arrival.sentNanos());
        isDeep &= reserveNanos == 0;
        rate = capacity
                * Math.clamp(RESTART_SHARE + (reserveNanos - Math.max(0, presentNanos)) / DRAIN_NANOS, DRAIN_SHARE,
                        isDeep ? DEEP_SHARE : RESTART_SHARE + reserveShare());
        noteEffect(nowNanos, arrival);
    }

    private void noteEffect(long nowNanos, Arrivals.Arrival arrival) {
        boolean isLow = rate < LOW_SHARE * capacity;
        lowSinceNanos = !isLow ? Deadlines.NEVER : lowSinceNanos == Deadlines.NEVER ? nowNanos : lowSinceNanos;
        if (!isLow || recent.firstSentNanos() - lowSinceNanos < 0
                || Math.abs(recent.compression() - 1) > SPACING_TOLERANCE) {
            effectNanos = arrival.sentNanos();
        }
    }

    private boolean hasRival(Arrivals.Arrival arrival) {
        if (reserveNanos() == 0 && capacity < CREPT_SHARE * emptyCapacity && peakNanos > 0
                && peakNanos < 2 * toleratedNanos()) {
            return true;
        }
        long patienceNanos = PATIENCE_NANOS;
        if (capacity > YIELDED_SHARE * peakCapacity) {
            // Another node may tolerate a short queue while it gains its share.
            patienceNanos += delay.queueNanos() < 2 * toleratedNanos() ? 3 * peakNanos + SECOND : 3 * peakNanos;
        }
        return delay.queueNanos() >= toleratedNanos() && (arrival.sentNanos() - yieldingNanos > patienceNanos
                || arrival.sentNanos() - effectNanos > NO_EFFECT_NANOS
                        + NO_EFFECT_RESERVES * reserveNanos());
    }

    private void enter(Phase next, long atNanos) {
        baseBeforeNanos = delay.baseNanos();
        queuedNanos = atNanos;
        phase = next;
        effectNanos = atNanos;
        lowSinceNanos = Deadlines.NEVER;
        sinceNanos = atNanos;
        renewReserve(atNanos);
    }

    private void renewReserve(long atNanos) {
        confirmed = variability;
        yieldingNanos = atNanos + RESERVE_LENGTHS * reserveNanos();
        peakNanos = 0;
    }

    /** A line that delivers in fits and starts needs one too, though its mean rate may be steady. */
    private long reserveNanos() {
        return Math.max(variability.reserveNanos(),
                Math.clamp(RESERVE_JITTERS * (delay.jitterNanos() - STEADY_JITTER_NANOS - packetNanos() / 2), 0,
                        Variability.RESERVE_NANOS_MAX));
    }

    private double reserveShare() {
        return reserveNanos() / (double) DRAIN_NANOS;
    }

    private long toleratedNanos() {
        return TOLERATED_NANOS + 2 * delay.jitterNanos() + packetNanos();
    }

    /** A probe leaves right behind a packet, and waits for it even on an empty line. */
    private long packetNanos() {
        return (long) (PACKET_BYTES / fastest * SECOND);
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
        boolean mayDrop = delay.queueNanos() < toleratedNanos() + reserveNanos()
                && nowNanos - limitedNanos > TRIAL_NANOS
                && capacity > USUAL_SHARE * variability.mean();
        long backlogNanos = Math.clamp(delay.baseNanos(), BACKLOG_NANOS_MIN, BACKLOG_NANOS_MAX)
                + Math.min(longestNanos, SPARE_NANOS + SPARE_RESERVES * reserveNanos());
        return state() == LineState.SHAPED
                ? new SendLimit((long) Math.min(rate, RATE_MAX), (long) capacity, (long) variability.mean(),
                        backlogNanos, mayDrop,
                        untilNanos)
                : null;
    }
}
