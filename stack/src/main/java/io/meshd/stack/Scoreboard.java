package io.meshd.stack;

import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.PriorityQueue;

/** The segments that are not acknowledged yet. Finds the lost ones by the times of their sending (RACK, RFC 8985). */
final class Scoreboard {
    static final int DUP_THRESH = 3;
    /** So many recoveries without a needless retransmission make the reordering window small again. */
    private static final int RECOVERIES_REMEMBERED = 16;

    private enum Fate {
        IN_FLIGHT, LOST, DELIVERED
    }

    /** A range of offsets that was sent as one segment. */
    static final class Sent {
        long start;
        final long end;
        private Fate fate = Fate.LOST;
        private long atNanos;
        /** Orders transmissions, of which many have the same time. */
        private long serial;
        private boolean isRepeated;

        private Sent(long start, long end) {
            this.start = start;
            this.end = end;
        }

        int length() {
            return (int) (end - start);
        }
    }

    private final RttEstimator rtt;
    /** In the order of offsets, from {@link #head} on. */
    private final List<Sent> segments = new ArrayList<>();
    /** In the order of sending. Both queues may still have segments that were delivered since. */
    private final ArrayDeque<Sent> flying = new ArrayDeque<>(1);
    private final PriorityQueue<Sent> lost = new PriorityQueue<>(1, (one, other) -> Long.compare(one.end, other.end));
    private final RangeSet sacked = new RangeSet();
    private int head;
    private int sackedSegments;
    private long flightBytes;
    private long deliveredBytes;
    private long serial;

    private long rackSerial;
    private long rackRttNanos;
    private long highestDelivered;
    private long sampleNanos = -1;
    private boolean hasSeenReordering;
    private int reorderingQuarters = 1;
    private long widenedSerial;
    private int recoveries;
    private long lossNanos = Deadlines.NEVER;

    Scoreboard(RttEstimator rtt) {
        this.rtt = rtt;
    }

    int size() {
        return segments.size() - head;
    }

    long flightBytes() {
        return flightBytes;
    }

    /** All bytes that have ever been acknowledged, also selectively. */
    long deliveredBytes() {
        return deliveredBytes;
    }

    Sent sendNew(long nowNanos, long start, long end) {
        segments.add(new Sent(start, end));
        return send(nowNanos, segments.getLast());
    }

    boolean hasLost() {
        while (!lost.isEmpty() && lost.element().fate != Fate.LOST) {
            lost.remove();
        }
        return !lost.isEmpty();
    }

    /** Repeats the first lost segment, after {@link #hasLost}. */
    Sent sendLost(long nowNanos) {
        lost.element().isRepeated = true;
        return send(nowNanos, lost.remove());
    }

    private Sent send(long nowNanos, Sent one) {
        one.fate = Fate.IN_FLIGHT;
        one.atNanos = nowNanos;
        one.serial = ++serial;
        flightBytes += one.length();
        flying.add(one);
        return one;
    }

    /** Handles a cumulative acknowledgement. */
    void acknowledge(long nowNanos, long offset) {
        for (; size() > 0 && segments.get(head).end <= offset; head++) {
            deliver(nowNanos, segments.get(head));
            sackedSegments--;
        }
        if (size() > 0) {
            Sent partial = segments.get(head);
            flightBytes -= partial.fate == Fate.IN_FLIGHT ? offset - partial.start : 0;
            partial.start = offset;
        }
        if (head >= size()) {
            segments.subList(0, head).clear();
            head = 0;
        }
        sacked.dropBefore(offset);
    }

    /** Handles a SACK block. The cost depends on what is new in it. */
    void acknowledge(long nowNanos, long start, long end) {
        int index = indexFrom(sacked.endOf(start));
        long from = index < segments.size() ? segments.get(index).start : end;
        long to = from;
        while (index < segments.size() && segments.get(index).end <= end) {
            Sent one = segments.get(index);
            index = one.fate == Fate.DELIVERED ? indexFrom(sacked.endOf(one.end)) : index + 1;
            deliver(nowNanos, one);
            to = one.end;
        }
        if (from < to) {
            sacked.add(from, to);
        }
    }

    /** The first segment that begins at or after an offset. */
    private int indexFrom(long offset) {
        int found = Collections.binarySearch(segments, new Sent(offset, offset),
                (one, other) -> Long.compare(one.start, other.start));
        return Math.max(head, found < 0 ? -found - 1 : found);
    }

    private void deliver(long nowNanos, Sent one) {
        if (one.fate == Fate.DELIVERED) {
            return;
        }
        flightBytes -= one.fate == Fate.IN_FLIGHT ? one.length() : 0;
        deliveredBytes += one.length();
        one.fate = Fate.DELIVERED;
        sackedSegments++;
        long nanos = nowNanos - one.atNanos;
        if (!one.isRepeated) {
            sampleNanos = nanos;
            hasSeenReordering |= one.end < highestDelivered;
        }
        // An answer that comes too soon is for the first transmission.
        if (one.serial > rackSerial && (!one.isRepeated || nanos >= rtt.minimumNanos())) {
            rackSerial = one.serial;
            rackRttNanos = nanos;
        }
    }

    /** Ends an acknowledgement that reaches up to this offset. Returns its round trip, or -1 if it tells none. */
    long endAcknowledgement(long highest) {
        highestDelivered = Math.max(highestDelivered, highest);
        long sample = sampleNanos;
        sampleNanos = -1;
        return sample;
    }

    /** Notes a needless retransmission. Segments get more time then, once in a round trip. */
    void widenReorderingWindow() {
        hasSeenReordering = true;
        recoveries = 0;
        if (rackSerial >= widenedSerial) {
            widenedSerial = serial;
            reorderingQuarters = Math.min(reorderingQuarters + 1, Byte.MAX_VALUE);
        }
    }

    void recovered() {
        if (++recoveries >= RECOVERIES_REMEMBERED) {
            reorderingQuarters = 1;
        }
    }

    /** Marks the segments that a later one has overtaken long enough ago. Returns whether there were any. */
    boolean detectLoss(long nowNanos, boolean isRecovering) {
        long windowNanos = !hasSeenReordering && (isRecovering || sackedSegments >= DUP_THRESH)
                ? 0
                : Math.min(reorderingQuarters * rtt.minimumNanos() / 4, rtt.smoothedNanos());
        long before = flightBytes;
        lossNanos = Deadlines.NEVER;
        for (Sent one = flying.peek(); one != null; one = flying.peek()) {
            long dueNanos = one.atNanos + rackRttNanos + windowNanos;
            if (one.fate == Fate.IN_FLIGHT && (one.serial > rackSerial || !Deadlines.isDue(dueNanos, nowNanos))) {
                lossNanos = one.serial > rackSerial ? Deadlines.NEVER : dueNanos;
                break;
            }
            lose(flying.remove());
        }
        return flightBytes < before;
    }

    /** Replaces {@link #detectLoss} without SACK, where an acknowledgement tells nothing of later segments. */
    void forgetDelivered() {
        while (!flying.isEmpty() && flying.element().fate != Fate.IN_FLIGHT) {
            flying.remove();
        }
    }

    private void lose(Sent one) {
        if (one.fate == Fate.IN_FLIGHT) {
            one.fate = Fate.LOST;
            flightBytes -= one.length();
            lost.add(one);
        }
    }

    /** Marks the first segment, unless it was repeated already. */
    void loseFirst() {
        if (!segments.get(head).isRepeated && flying.remove(segments.get(head))) {
            lose(segments.get(head));
        }
    }

    /** Marks the segment that was sent last of those in flight. */
    void loseLast() {
        for (long before = flightBytes; flightBytes == before && !flying.isEmpty();) {
            lose(flying.removeLast());
        }
    }

    /** Marks all that are not delivered, and cuts them to this size. */
    void loseAll(int mss) {
        List<Sent> all = List.copyOf(segments.subList(head, segments.size()));
        // A receiver may drop what it has acknowledged selectively (RFC 2018 section 8).
        boolean hasReneged = !all.isEmpty() && all.getFirst().fate == Fate.DELIVERED;
        if (hasReneged) {
            sacked.dropBefore(Long.MAX_VALUE);
            sackedSegments = 0;
        }
        segments.clear();
        flying.clear();
        lost.clear();
        head = 0;
        flightBytes = 0;
        lossNanos = Deadlines.NEVER;
        for (Sent one : all) {
            if (one.fate == Fate.DELIVERED && !hasReneged) {
                segments.add(one);
                continue;
            }
            for (long start = one.start; start < one.end; start += mss) {
                Sent part = new Sent(start, Math.min(start + mss, one.end));
                part.isRepeated = true;
                segments.add(part);
                lost.add(part);
            }
        }
    }

    /** When {@link #detectLoss} must be called again. */
    long nextDeadlineNanos() {
        return lossNanos;
    }
}
