package io.meshd.stack;

/**
 * Decides how many bytes may be in flight. After a loss, it brings them down to the new window in proportion to what
 * is delivered (RFC 6937), and takes the reduction back if nothing was lost (RFC 3522, RFC 3708).
 */
final class LossRecovery {
    private enum Phase {
        OPEN, FAST_RECOVERY, AFTER_TIMEOUT
    }

    private final Cubic cubic;
    private final Scoreboard board;
    private Phase phase = Phase.OPEN;
    /** The recovery ends when this offset is acknowledged. */
    private long end;
    private long start;
    private double priorWindow;
    private long deliveredBytes;
    private long sentBytes;
    private long allowedBytes;

    private boolean mayUndo;
    private boolean hasRepeated;
    private boolean awaitsFirstAck;
    private int firstRepeatTimestamp;
    /** Repeated bytes that the receiver has not reported as duplicates. */
    private long repeatedBytes;

    LossRecovery(Cubic cubic, Scoreboard board) {
        this.cubic = cubic;
        this.board = board;
    }

    boolean isOpen() {
        return phase == Phase.OPEN;
    }

    boolean isFast() {
        return phase == Phase.FAST_RECOVERY;
    }

    boolean maySend(long flightBytes, int mss) {
        return flightBytes == 0 || (isFast() ? allowedBytes > 0 : flightBytes + mss / 2.0 <= cubic.window() * mss);
    }

    /** Begins a recovery for the offsets that are outstanding, unless there is one. */
    void begin(long unacknowledged, long next) {
        if (isOpen()) {
            phase = Phase.FAST_RECOVERY;
            start = unacknowledged;
            end = next;
            priorWindow = cubic.window();
            cubic.reduce();
            deliveredBytes = 0;
            sentBytes = 0;
            allowedBytes = 1;
            mayUndo = true;
            hasRepeated = false;
            awaitsFirstAck = true;
            repeatedBytes = 0;
        }
    }

    void timedOut(long unacknowledged, long next) {
        begin(unacknowledged, next);
        phase = Phase.AFTER_TIMEOUT;
        end = next;
        cubic.collapse();
    }

    /** Reacts to a loss that a probe has repaired already. */
    void repaired() {
        cubic.reduce();
        mayUndo = false;
    }

    void sent(int bytes, boolean isRepeated, int timestamp) {
        sentBytes += bytes;
        allowedBytes -= bytes;
        if (isRepeated) {
            firstRepeatTimestamp = hasRepeated ? firstRepeatTimestamp : timestamp;
            hasRepeated = true;
            repeatedBytes += bytes;
        }
    }

    /** Handles an acknowledgement that advances. Its timestamp tells whether the first transmission caused it. */
    void advanced(TcpHeader segment, long unacknowledged) {
        if (mayUndo && awaitsFirstAck
                && (!hasRepeated || (segment.hasTimestamps && segment.echoed - firstRepeatTimestamp < 0))) {
            undo();
        }
        awaitsFirstAck = false;
        if (!isOpen() && unacknowledged >= end) {
            phase = Phase.OPEN;
            board.recovered();
        }
    }

    /** Handles the report that these offsets have arrived twice. */
    void duplicated(long from, long to) {
        if (mayUndo && hasRepeated && from >= start) {
            repeatedBytes -= to - from;
            if (repeatedBytes <= 0 && !board.hasLost()) {
                undo();
            }
        }
    }

    private void undo() {
        cubic.undo();
        mayUndo = false;
        phase = Phase.OPEN;
    }

    /** Handles any acknowledgement during a fast recovery. */
    void delivered(long bytes, long flightBytes, int mss) {
        deliveredBytes += bytes;
        long room = Math.round(cubic.window()) * mss - flightBytes;
        allowedBytes = room < 0
                ? (long) (deliveredBytes * cubic.window() / priorWindow) - sentBytes
                : Math.min(room, Math.max(deliveredBytes - sentBytes, bytes) + mss);
        if (sentBytes == 0) {
            allowedBytes = Math.max(allowedBytes, 1);
        }
    }
}
