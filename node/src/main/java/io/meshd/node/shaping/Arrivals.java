package io.meshd.node.shaping;

import io.meshd.protocol.Frame;
import java.util.ArrayList;
import java.util.List;

/** The last probes that have reached a peer. While there is a queue, their spacing tells what the line carries. */
final class Arrivals {
    private static final int COUNT_MIN = 4;
    private static final int COUNT_MAX = 64;
    /** The peer reads its count later than the probe has arrived, so the count is less exact than the sender's. */
    private static final double RECEIVED_TOLERANCE = 1.2;

    /**
     * A probe and its answer.
     *
     * @param bytes      sent to the peer before it
     * @param largeBytes those of them in large packets of TCP and QUIC
     */
    record Arrival(long sentNanos, long bytes, long largeBytes, Frame.DelayReport report) {
        long nanosSince(Arrival earlier) {
            return report.arrivedNanos() - earlier.report.arrivedNanos();
        }
    }

    private final List<Arrival> recent = new ArrayList<>();

    /** Adds one, and keeps as many as cover this time. */
    void add(Arrival arrival, long spanNanos) {
        recent.add(arrival);
        while (recent.size() > COUNT_MAX
                || (recent.size() > COUNT_MIN && arrival.nanosSince(recent.get(1)) >= spanNanos)) {
            recent.removeFirst();
        }
    }

    void clear() {
        recent.clear();
    }

    /** Whether a fifth of the bytes were in large packets of senders that slow down. */
    boolean hasTransfer() {
        return 5 * (recent.getLast().largeBytes - recent.getFirst().largeBytes) > recent.getLast().bytes
                - recent.getFirst().bytes;
    }

    /**
     * The rate in bytes a second. It stays at {@code former} if a single delay explains the difference, because radios
     * stall and then go on as before.
     */
    double rate(double former) {
        Arrival first = recent.getFirst();
        Arrival last = recent.getLast();
        long bytes = last.bytes - first.bytes;
        long nanos = last.nanosSince(first);
        double rate = perSecond(bytes, nanos);
        for (int i = 1; i < recent.size(); i++) {
            Arrival before = recent.get(i - 1);
            Arrival after = recent.get(i);
            rate = Math.max(rate, Math.min(former,
                    perSecond(bytes - (after.bytes - before.bytes), nanos - after.nanosSince(before))));
        }
        // A buffer that overflows carries less than was sent.
        long received = last.report.receivedBytes() - first.report.receivedBytes();
        return received > 0 ? rate * Math.min(1, RECEIVED_TOLERANCE * received / bytes) : rate;
    }

    private static double perSecond(long bytes, long nanos) {
        return bytes * 1e9 / Math.max(1, nanos);
    }

    /** How many times faster the probes arrived than they were sent. */
    double compression() {
        return (recent.getLast().sentNanos - recent.getFirst().sentNanos)
                / (double) Math.max(1, recent.getLast().nanosSince(recent.getFirst()));
    }

    /** Whether the last two arrived less than half as far apart as they left, as after a stall. */
    boolean isCatchingUp() {
        Arrival before = recent.get(Math.max(0, recent.size() - 2));
        return 2 * recent.getLast().nanosSince(before) < recent.getLast().sentNanos - before.sentNanos;
    }

    long firstSentNanos() {
        return recent.getFirst().sentNanos;
    }
}
