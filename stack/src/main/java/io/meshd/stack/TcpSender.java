package io.meshd.stack;

import io.meshd.protocol.time.Deadlines;

/**
 * The sending half of a connection: chooses the next segment, and has the timers that repeat segments. Offsets count
 * from the first byte after the SYN, and never wrap. The FIN has the offset after the last byte.
 */
final class TcpSender {
    /** No smaller size is believed, because it would multiply segments and the memory for them. */
    private static final int MSS_MIN = 256;
    /** About eight minutes without an answer. */
    private static final int TIMEOUTS_MAX = 15;
    /** What a program may write ahead of the congestion window. */
    private static final int UNSENT_BYTES = 256 << 10;
    /** Short segments go at once while so few are outstanding. Then only one at a time does (Minshall's rule). */
    private static final int SHORT_SEGMENTS_MAX = 16;
    /** On a fast line, a busy receiver needs longer than two round trips. */
    private static final long PROBE_NANOS_MIN = 10_000_000L;

    final RttEstimator rtt = new RttEstimator();

    private final ChunkPool pool;
    private final StreamBuffer buffer;
    private final Cubic cubic = new Cubic();
    private final Scoreboard board = new Scoreboard(rtt);
    private final LossRecovery recovery = new LossRecovery(cubic, board);
    private final int first;
    private int mss = Integer.MAX_VALUE;
    private int scale;
    private boolean sacks;
    private boolean isShut;

    /** SND.UNA. */
    private long unacknowledged;
    /** SND.NXT. */
    private long next;
    /** The right edge of the peer's window, and the sequence number of the segment that has told it. */
    private long edge;
    private int edgeSequence;
    private long largestWindow;
    private long shortEnd;
    private int duplicateAcks;

    private long roundEnd;
    private long roundFlightBytes;
    private long lastRoundFlightBytes;
    private long sentNanos;

    private int timeouts;
    /** Doublings of the timeout. They last until a round trip is measured again (Karn's rule). */
    private int backoff;
    /** Whether none was measured since the last probe. Further probes would keep it so (RFC 8985 section 7.3). */
    private boolean lacksSample;
    private long timeoutNanos = Deadlines.NEVER;
    private long probeNanos = Deadlines.NEVER;
    private boolean owesProbe;
    /** The end of what was sent at the last tail loss probe, until that is settled; else 0. */
    private long probeEnd;
    private boolean hasProbeRepeated;

    TcpSender(ChunkPool pool, int initialSequence) {
        this.pool = pool;
        this.buffer = new StreamBuffer(pool);
        this.first = initialSequence + 1;
    }

    void begin(TcpHeader syn) {
        scale = Math.max(0, syn.scale);
        sacks = syn.permitsSack;
        edge = syn.window;
        largestWindow = syn.window;
        edgeSequence = syn.sequence;
    }

    /** Lowers the size of segments. Those that are outstanding are sent again, which is no sign of congestion. */
    void limitMss(int bytes) {
        if (Math.max(MSS_MIN, bytes) < mss) {
            mss = Math.max(MSS_MIN, bytes);
            board.loseAll(mss);
        }
    }

    /** Lets new segments have this size, even if that is more than before. */
    void restoreMss(int bytes) {
        mss = Math.max(MSS_MIN, bytes);
    }

    int unacknowledgedSequence() {
        return first + (int) unacknowledged;
    }

    /** The number for a segment without data, which a receiver whose window has shrunk accepts too. */
    int nextSequence() {
        return first + (int) Math.clamp(edge, unacknowledged, next);
    }

    private long offset(int sequence) {
        int distance = sequence - unacknowledgedSequence();
        return unacknowledged + distance;
    }

    boolean isOutstanding(int sequence) {
        return offset(sequence) >= unacknowledged && offset(sequence) < next;
    }

    /** Whether the peer can have sent this acknowledgement (RFC 5961 section 5.2). */
    boolean isAcceptable(int acknowledged) {
        return offset(acknowledged) <= next && offset(acknowledged) >= Math.max(0, unacknowledged - largestWindow);
    }

    // The program's side.

    private long room() {
        return Math.min(pool.sending.share(buffer.length()) - buffer.length(),
                UNSENT_BYTES + (long) (cubic.window() * mss) / 2 - (buffer.end() - next));
    }

    /** Whether it is worth waking a writer. */
    boolean hasRoom() {
        return room() >= UNSENT_BYTES / 2 || next >= buffer.end();
    }

    int write(byte[] from, int at, int length) {
        int count = Math.clamp(room(), 0, length);
        buffer.put(buffer.end(), from, at, count);
        pool.sending.add(count);
        return count;
    }

    void shut() {
        isShut = true;
    }

    boolean isShut() {
        return isShut;
    }

    /** The bytes that were written and that the peer has not acknowledged, also after {@link #release}. */
    long undeliveredBytes() {
        return Math.max(0, buffer.end() - unacknowledged);
    }

    /** Whether the FIN is acknowledged. */
    boolean hasEnded() {
        return unacknowledged > buffer.end();
    }

    /** Whether data waits for a window, and no acknowledgement is to come that could open one. */
    boolean isBlocked() {
        return unacknowledged == next && edge <= next && next < end();
    }

    private long end() {
        return buffer.end() + (isShut ? 1 : 0);
    }

    // Acknowledgements.

    /**
     * Handles an acceptable acknowledgement. Returns whether it advances.
     *
     * @param echoNanos the age of the timestamp that it echoes; negative if it has none
     */
    boolean acknowledge(long nowNanos, TcpHeader segment, long echoNanos) {
        long offset = offset(segment.acknowledged);
        boolean advances = offset > unacknowledged;
        boolean wasClosed = edge <= unacknowledged;
        boolean movesWindow = offset >= unacknowledged && updateWindow(segment, offset);
        if (wasClosed && movesWindow && !advances && unacknowledged < next) {
            // The peer has dropped what was sent before its window shrank.
            backoff = 0;
            board.loseAll(mss);
        }
        if (unacknowledged == next && segment.blocks == 0) {
            return false;
        }
        long before = board.deliveredBytes();
        int outstanding = board.size();
        if (advances) {
            board.acknowledge(nowNanos, offset);
            drop(offset);
            unacknowledged = offset;
        }
        long sample = board.endAcknowledgement(takeBlocks(nowNanos, segment, offset));
        if (sample >= 0) {
            cubic.sampled(sample);
        }
        // For repeated segments, only the timestamp tells which transmission has arrived (RFC 7323 section 4.1).
        if (sample >= 0 || (advances && echoNanos >= 0)) {
            rtt.sample(nowNanos, sample >= 0 ? sample : echoNanos);
            backoff = 0;
            lacksSample = false;
        }
        long delivered = board.deliveredBytes() - before;
        boolean wasFast = recovery.isFast();
        if (advances) {
            advance(nowNanos, segment);
        }
        if (!sacks && (advances || (offset == unacknowledged && !movesWindow && segment.span() == 0))) {
            delivered += countDuplicates(outstanding - board.size(), advances);
        }
        detectLoss(nowNanos, delivered);
        if (!wasFast && !recovery.isFast() && delivered > 0) {
            cubic.acknowledged(nowNanos, (double) delivered / mss,
                    (double) Math.max(roundFlightBytes, lastRoundFlightBytes) / mss, rtt.smoothedNanos());
        }
        if (delivered > 0) {
            armProbe(nowNanos);
        }
        return advances;
    }

    private boolean updateWindow(TcpHeader segment, long offset) {
        long before = edge;
        if (offset > unacknowledged || segment.sequence - edgeSequence >= 0) {
            edge = offset + ((long) segment.window << scale);
            edgeSequence = segment.sequence;
            largestWindow = Math.max(largestWindow, edge - offset);
        }
        if (segment.window == 0) {
            // A peer that answers may keep its window closed for ever (RFC 9293 section 3.8.6.1).
            timeouts = Math.min(timeouts, TIMEOUTS_MAX / 2);
        }
        return edge != before;
    }

    /** Returns the highest offset that the segment acknowledges. */
    private long takeBlocks(long nowNanos, TcpHeader segment, long offset) {
        long highest = offset;
        for (int i = 0; sacks && i < segment.blocks; i++) {
            long start = offset(segment.edges[2 * i]);
            long end = offset(segment.edges[2 * i + 1]);
            if (start >= end || end > next) {
                continue;
            }
            if (i == 0 && (start < offset
                    || (segment.blocks > 1 && start >= offset(segment.edges[2]) && end <= offset(segment.edges[3])))) {
                hasProbeRepeated = false;
                board.widenReorderingWindow();
                recovery.duplicated(start, end);
            } else {
                board.acknowledge(nowNanos, start, end);
                highest = Math.max(highest, end);
            }
        }
        return highest;
    }

    private void advance(long nowNanos, TcpHeader segment) {
        timeouts = 0;
        timeoutNanos = unacknowledged == next ? Deadlines.NEVER : nowNanos + rtt.timeoutNanos(backoff);
        owesProbe = false;
        if (probeEnd != 0 && unacknowledged >= probeEnd + (hasProbeRepeated ? 1 : 0)) {
            probeEnd = 0;
            if (hasProbeRepeated && recovery.isOpen()) {
                recovery.repaired();
            }
        }
        recovery.advanced(segment, unacknowledged);
        if (unacknowledged > roundEnd) {
            roundEnd = next;
            lastRoundFlightBytes = roundFlightBytes;
            roundFlightBytes = 0;
            cubic.roundEnded();
        }
    }

    /** Without SACK, each duplicate stands for a delivered segment (RFC 6582). Returns the change in bytes. */
    private long countDuplicates(int segments, boolean advances) {
        int before = duplicateAcks;
        int count = !advances ? before + 1 : recovery.isFast() ? before - segments + 1 : 0;
        duplicateAcks = Math.clamp(count, 0, Math.max(0, board.size() - 1));
        if (recovery.isOpen() ? duplicateAcks >= Scoreboard.DUP_THRESH : advances && recovery.isFast()) {
            board.loseFirst();
            recovery.begin(unacknowledged, next);
        }
        return (long) (duplicateAcks - before) * mss;
    }

    private long flightBytes() {
        return Math.max(0, board.flightBytes() - (long) duplicateAcks * mss);
    }

    private void detectLoss(long nowNanos, long delivered) {
        if (!sacks) {
            board.forgetDelivered();
        } else if (board.detectLoss(nowNanos, !recovery.isOpen())) {
            recovery.begin(unacknowledged, next);
            probeEnd = 0;
        }
        if (recovery.isFast()) {
            recovery.delivered(delivered, flightBytes(), mss);
        }
    }

    // Segments.

    boolean hasSegment() {
        return (owesProbe || recovery.maySend(flightBytes(), mss)) && (board.hasLost() || newLength() > 0);
    }

    /** How many offsets the next new segment takes; 0 if it should wait. */
    private int newLength() {
        long waiting = end() - next;
        // As in Linux, a small window gets two segments, so that its receiver does not delay the acknowledgement.
        long full = largestWindow > 2 * MSS_MIN ? Math.min(mss, largestWindow / 2) : mss;
        int length = Math.clamp(Math.min(waiting, edge - next), 0, (int) full);
        boolean isWorthIt = length == full || unacknowledged == next
                || (length == waiting && (isShut || board.size() < SHORT_SEGMENTS_MAX || shortEnd <= unacknowledged));
        return isWorthIt ? length : 0;
    }

    /** Fills in the next segment, after {@link #hasSegment}. */
    void nextSegment(long nowNanos, TcpHeader segment) {
        if (unacknowledged == next) {
            cubic.paused((nowNanos - sentNanos) / rtt.timeoutNanos(0));
        }
        boolean isRepeated = board.hasLost();
        Scoreboard.Sent sent = isRepeated
                ? board.sendLost(nowNanos)
                : board.sendNew(nowNanos, next, next + newLength());
        next = Math.max(next, sent.end);
        shortEnd = sent.length() < mss ? sent.end : shortEnd;
        sentNanos = nowNanos;
        roundFlightBytes = Math.max(roundFlightBytes, flightBytes());
        recovery.sent(sent.length(), isRepeated, segment.timestamp);
        if (sent.start == unacknowledged || owesProbe) {
            timeoutNanos = nowNanos + rtt.timeoutNanos(backoff);
        }
        if (owesProbe) {
            owesProbe = false;
            lacksSample = true;
            probeEnd = next;
            hasProbeRepeated = isRepeated;
        }
        armProbe(nowNanos);
        segment.sequence = first + (int) sent.start;
        segment.dataBytes = (int) (Math.min(sent.end, buffer.end()) - sent.start);
        segment.flags |= (sent.end >= buffer.end() ? TcpHeader.PSH : 0) | (sent.end > buffer.end() ? TcpHeader.FIN : 0);
    }

    void copyData(TcpHeader segment, byte[] to, int at) {
        buffer.get(offset(segment.sequence), to, at, segment.dataBytes);
    }

    // Timers.

    /** RFC 8985 section 7.2. */
    private void armProbe(long nowNanos) {
        probeNanos = sacks && unacknowledged < next && probeEnd <= unacknowledged && recovery.isOpen()
                && rtt.smoothedNanos() > 0 && !lacksSample
                        ? nowNanos + Math.max(PROBE_NANOS_MIN, 2 * rtt.smoothedNanos())
                                + (board.size() == 1 ? RttEstimator.MARGIN_NANOS / 2 : 0)
                        : Deadlines.NEVER;
    }

    void handleTimeout(long nowNanos) {
        if (Deadlines.isDue(board.nextDeadlineNanos(), nowNanos)) {
            detectLoss(nowNanos, 0);
            armProbe(nowNanos);
        }
        if (Deadlines.isDue(probeNanos, nowNanos)
                || (probeNanos != Deadlines.NEVER && Deadlines.isDue(timeoutNanos, nowNanos))) {
            probeNanos = Deadlines.NEVER;
            timeoutNanos = unacknowledged == next ? Deadlines.NEVER : nowNanos + rtt.timeoutNanos(backoff);
            if (newLength() == 0) {
                board.loseLast();
            }
            owesProbe = board.hasLost() || newLength() > 0;
        } else if (Deadlines.isDue(timeoutNanos, nowNanos)) {
            timeouts++;
            backoff = Math.min(backoff + 1, TIMEOUTS_MAX);
            timeoutNanos = nowNanos + rtt.timeoutNanos(backoff);
            probeEnd = 0;
            duplicateAcks = 0;
            recovery.timedOut(unacknowledged, next);
            board.loseAll(mss);
        }
    }

    /** How often the retransmission timer has expired since the last progress. */
    int timeouts() {
        return timeouts;
    }

    boolean hasGivenUp() {
        return timeouts > TIMEOUTS_MAX;
    }

    long nextDeadlineNanos() {
        return Deadlines.earlier(board.nextDeadlineNanos(), Deadlines.earlier(probeNanos, timeoutNanos));
    }

    /** Drops all bytes. */
    void release() {
        drop(Long.MAX_VALUE);
    }

    private void drop(long beforeOffset) {
        long before = buffer.length();
        buffer.dropBefore(beforeOffset);
        pool.sending.add(buffer.length() - before);
    }

    /** All bytes that the program has written. */
    long writtenBytes() {
        return buffer.end();
    }
}
