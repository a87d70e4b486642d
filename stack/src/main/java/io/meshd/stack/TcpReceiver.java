package io.meshd.stack;

import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The receiving half of a connection: puts bytes in order, and decides about window and acknowledgements. Offsets count
 * from the first byte after the SYN, and never wrap.
 */
final class TcpReceiver {
    /** With it, a window can be as large as a buffer. */
    static final int SCALE = 8;
    static final int UNSCALED_MAX = 65_535;

    /** Long enough for an answer to carry the acknowledgement, and short for a sender that waits for it (Nagle). */
    private static final long ACK_DELAY_NANOS = 5_000_000L;
    /** A window grows to twice what arrives in this time, which is longer than most round trips. */
    private static final long PERIOD_NANOS = 1_000_000_000L;
    /** A sender that leaves more holes must repeat what follows them. */
    private static final int RANGES_MAX = 2_048;
    private static final long NO_FIN = Long.MAX_VALUE;

    private final ChunkPool pool;
    private final StreamBuffer buffer;
    private final RangeSet ahead = new RangeSet();
    /** An offset in each range that has changed lately, the newest first. */
    private final List<Long> recent = new ArrayList<>();
    /** How many of these no SACK block has reported yet. */
    private int unreported;
    private int first;
    private int scale;
    private boolean sacks;
    /** RCV.NXT. */
    private long next;
    private long acknowledged;
    /** The right edge of the window, which never moves back. */
    private long edge;
    private final int firstWindow;
    /** What the budgets of the pool hold for this half. */
    private long heldBytes;
    private boolean isStopped;
    private long periodNanos;
    /** The value of {@link #next} at the beginning of this period, and of the one before. */
    private long periodStart;
    private long lastPeriodStart;
    private long fin = NO_FIN;
    private long duplicateStart;
    private long duplicateEnd;
    private int segments;
    private int acksOwed;
    private long ackNanos = Deadlines.NEVER;

    TcpReceiver(long nowNanos, ChunkPool pool) {
        this.pool = pool;
        this.buffer = new StreamBuffer(pool);
        this.firstWindow = pool.firstWindows.share(0);
        this.edge = firstWindow;
        this.periodNanos = nowNanos;
        hold();
    }

    /** The window in the SYN. */
    int firstWindow() {
        return firstWindow;
    }

    /** Brings the budgets up to date. */
    private void hold() {
        long bytes = isStopped || hasEnded() ? buffer.length() : edge - buffer.start();
        pool.firstWindows.add(Math.min(bytes, firstWindow) - Math.min(heldBytes, firstWindow));
        pool.grownWindows.add(Math.max(bytes, firstWindow) - Math.max(heldBytes, firstWindow));
        heldBytes = bytes;
    }

    void begin(TcpHeader syn) {
        first = syn.sequence + 1;
        scale = syn.scale == TcpHeader.ABSENT ? 0 : SCALE;
        sacks = syn.permitsSack;
    }

    int nextSequence() {
        return first + (int) next;
    }

    /** Whether a segment touches the window. At a closed window, its acknowledgement must count nevertheless. */
    boolean isAcceptable(TcpHeader segment) {
        long start = offset(segment);
        return start + segment.span() >= acknowledged && start <= Math.max(edge, next);
    }

    /** Whether the timestamp of a segment is the one to echo (RFC 7323 section 4.3). */
    boolean isEchoed(TcpHeader segment) {
        return offset(segment) <= acknowledged;
    }

    private long offset(TcpHeader segment) {
        int distance = segment.sequence - nextSequence();
        return next + distance;
    }

    boolean hasNewData(TcpHeader segment) {
        return segment.dataBytes > 0 && offset(segment) + segment.dataBytes > next;
    }

    /** Takes data and FIN of an acceptable segment. */
    void receive(long nowNanos, TcpHeader segment, byte[] packet) {
        long start = offset(segment);
        long end = start + segment.dataBytes;
        boolean isPlain = start == next && ahead.size() == 0 && !segment.has(TcpHeader.FIN);
        noteDuplicate(segment);
        if (nowNanos - periodNanos >= PERIOD_NANOS) {
            lastPeriodStart = nowNanos - periodNanos < 2 * PERIOD_NANOS ? periodStart : next;
            periodStart = next;
            periodNanos = nowNanos;
        }
        long from = ahead.endOf(Math.max(start, next));
        long to = Math.min(end, Math.min(edge, fin));
        if (from < to && (from == next || ahead.size() < RANGES_MAX || ahead.startOf(from) < from)) {
            buffer.put(from, packet, segment.dataAt + (int) (from - start), (int) (to - from));
            store(from, to);
        }
        if (segment.has(TcpHeader.FIN) && fin == NO_FIN && end <= edge && end >= buffer.end()) {
            fin = end;
        }
        if (next == fin) {
            next++;
            hold();
        }
        if (!sacks && start > next) {
            // Such a sender counts duplicate acknowledgements.
            acksOwed++;
        } else if (!isPlain || next < end || ++segments > 1) {
            ackNow();
        } else {
            ackNanos = Deadlines.earlier(ackNanos, nowNanos + ACK_DELAY_NANOS);
        }
    }

    /** Has a segment that came twice reported, so that the sender can undo its reaction (RFC 2883). */
    void noteDuplicate(TcpHeader segment) {
        long start = offset(segment);
        long end = Math.min(start + segment.dataBytes, start < next ? next : ahead.endOf(start));
        if (sacks && start < end) {
            duplicateStart = start;
            duplicateEnd = end;
            if (start > next) {
                noteRange(start);
            }
        }
    }

    private void store(long start, long end) {
        if (start == next) {
            ahead.dropBefore(end);
            next = ahead.endOf(end);
            ahead.dropBefore(next);
        } else {
            ahead.add(start, end);
            if (sacks) {
                noteRange(start);
            }
        }
    }

    private void noteRange(long offset) {
        if (recent.isEmpty() || ahead.startOf(recent.getFirst()) != ahead.startOf(offset)) {
            recent.addFirst(offset);
            unreported = Math.min(unreported + 1, RANGES_MAX);
        }
        unreported = Math.max(unreported, 1);
        recent.subList(Math.min(recent.size(), unreported + TcpHeader.BLOCKS_SENT_MAX), recent.size()).clear();
    }

    int available() {
        return (int) Math.max(0, Math.min(next, fin) - buffer.start());
    }

    boolean hasEnded() {
        return next > fin;
    }

    int read(byte[] to, int at, int length) {
        int count = Math.min(length, available());
        buffer.get(buffer.start(), to, at, count);
        buffer.dropBefore(buffer.start() + count);
        hold();
        if (count > 0 && !hasEnded() && wantedEdge() - next > 2 * (edge - next)) {
            ackNow();
        }
        return count;
    }

    /** The window grows as the program reads a fast stream, faster than a slow start, and in no small steps (RFC 813). */
    private long wantedEdge() {
        long growth = Math.min(2 * Math.min(buffer.start(), next - lastPeriodStart),
                pool.grownWindows.share(Math.max(0, heldBytes - firstWindow)));
        long wanted = Math.min(buffer.start() + firstWindow + growth, next + ((long) UNSCALED_MAX << scale));
        return wanted - edge >= ChunkPool.CHUNK_BYTES / 2 ? wanted : edge;
    }

    void ackNow() {
        acksOwed = Math.max(acksOwed, 1);
    }

    boolean owesAck() {
        return acksOwed > 0 || unreported > 0;
    }

    /** Whether the acknowledgement needs a segment of its own, because those with data have no room for blocks. */
    boolean owesBlocks() {
        return owesAck() && (ahead.size() > 0 || duplicateStart < duplicateEnd);
    }

    /** Fills in what a segment says about this half. */
    void acknowledge(TcpHeader segment) {
        edge = wantedEdge();
        hold();
        segment.acknowledged = nextSequence();
        segment.window = (int) (Math.max(0, edge - next) >> scale);
        if (segment.dataBytes == 0) {
            addBlocks(segment);
        }
        acknowledged = next;
        segments = 0;
        acksOwed = ahead.size() > 0 ? Math.max(0, acksOwed - 1) : 0;
        ackNanos = Deadlines.NEVER;
    }

    /** Many segments may have come since the last acknowledgement. The oldest news go first, as if each had its own. */
    private void addBlocks(TcpHeader segment) {
        if (duplicateStart < duplicateEnd && (unreported <= 1 || duplicateEnd <= next)) {
            segment.addBlock(first + (int) duplicateStart, first + (int) duplicateEnd);
            duplicateEnd = duplicateStart;
        }
        unreported = ahead.size() == 0 ? 0 : Math.max(0, unreported - 1);
        if (ahead.size() == 0) {
            return;
        }
        Set<Long> reported = new HashSet<>();
        for (int i = unreported; i < recent.size() && segment.blocks < TcpHeader.BLOCKS_SENT_MAX; i++) {
            long start = ahead.startOf(recent.get(i));
            if (start > next && reported.add(start)) {
                long end = ahead.endOf(start);
                segment.addBlock(first + (int) start, first + (int) (end == fin ? end + 1 : end));

            }
        }
    }

    void handleTimeout(long nowNanos) {
        if (Deadlines.isDue(ackNanos, nowNanos)) {
            ackNanos = Deadlines.NEVER;
            ackNow();
        }
    }

    long nextDeadlineNanos() {
        return ackNanos;
    }

    /** Nothing more arrives. What has come can still be read. */
    void stop() {
        isStopped = true;
        hold();
    }

    /** Drops all bytes. */
    void release() {
        buffer.dropBefore(Long.MAX_VALUE);
        stop();
    }
}
