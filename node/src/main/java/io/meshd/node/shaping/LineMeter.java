package io.meshd.node.shaping;

import io.meshd.protocol.Frame;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Times probes on one path while large packets flow, and passes the results to {@link RateControl}. Node thread. */
final class LineMeter {
    private static final long MILLI = 1_000_000L;
    /** There are this many bytes of large packets for each probe, which so costs less than 1 %. */
    private static final int SPACING_BYTES = 12_000;
    private static final long FREE_NANOS = 50 * MILLI;
    private static final long SHAPED_NANOS = 15 * MILLI;
    /** A very slow line that has a limit is probed after this time, whatever it has carried. */
    private static final long SLOW_NANOS = 100 * MILLI;
    /** After this time without an answer, the last results say nothing about the line. */
    static final long PAUSE_NANOS = 2_000 * MILLI;
    /** Enough for a queue of 6 s. A peer that leaves so many unanswered gets one for each pause. */
    private static final int PENDING_MAX = 400;

    private record Probe(int id, long sentNanos, long bytes, long largeBytes) {}

    private final ArrayDeque<Probe> pending = new ArrayDeque<>();
    final QueueDelay delay;
    final RateControl control;
    private @Nullable Probe last;
    private long answeredNanos = Deadlines.NEVER;

    LineMeter(long nowNanos, long idleRoundTripNanos) {
        delay = new QueueDelay(nowNanos, idleRoundTripNanos);
        control = new RateControl(delay);
    }

    /** Notes a probe with this id if one is due after so many bytes, and returns whether it is. */
    boolean probe(long nowNanos, int id, long bytes, long largeBytes, long freeNanos) {
        long more = largeBytes - (last == null ? 0 : last.largeBytes);
        long afterNanos = last == null ? Long.MAX_VALUE : nowNanos - last.sentNanos;
        boolean isDue = control.state() == LineState.SHAPED
                ? more > 0 && afterNanos >= (more >= SPACING_BYTES ? SHAPED_NANOS : SLOW_NANOS)
                : more >= SPACING_BYTES && afterNanos >= Math.max(FREE_NANOS, freeNanos);
        if (!isDue || (pending.size() == PENDING_MAX && afterNanos < PAUSE_NANOS)) {
            return false;
        }
        if (pending.size() == PENDING_MAX) {
            pending.removeFirst();
        }
        last = new Probe(id, nowNanos, bytes, largeBytes);
        pending.add(last);
        return true;
    }

    /** Handles an answer, and returns false if no probe waits for it. Earlier probes count as lost. */
    boolean answered(long nowNanos, long wallNanos, long arrivedNanos, Frame.DelayReport report, long bytes) {
        Probe first = pending.peek();
        if (first == null || Integer.compareUnsigned(report.id() - first.id, pending.size()) >= 0) {
            return false;
        }
        Probe probe = pending.removeFirst();
        while (probe.id != report.id()) {
            probe = pending.removeFirst();
        }
        if (answeredNanos != Deadlines.NEVER && nowNanos - answeredNanos > PAUSE_NANOS) {
            delay.resume();
            control.resume();
        }
        answeredNanos = nowNanos;
        long roundTripNanos = Math.max(0,
                arrivedNanos - probe.sentNanos - 1_000L * Integer.toUnsignedLong(report.heldMicros()));
        if (delay.add(nowNanos, report.arrivedNanos() - probe.sentNanos, roundTripNanos)) {
            control.handle(nowNanos, wallNanos,
                    new Arrivals.Arrival(probe.sentNanos, probe.bytes, probe.largeBytes, report), bytes);
        }
        return true;
    }

    /** When the last answer came, or {@link Deadlines#NEVER}. */
    long answeredNanos() {
        return answeredNanos;
    }
}
