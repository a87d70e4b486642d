package io.meshd.tunnel;

import io.meshd.protocol.Event;
import io.meshd.protocol.Outbox;
import java.util.concurrent.TimeUnit;

/**
 * Generates handshake timestamps that never decrease, even if the wall clock is set back or the node restarts.
 *
 * <p>A peer accepts only timestamps greater than the last one that it received. The clock therefore announces a ceiling
 * before it uses any timestamp up to it. The node stores this ceiling and uses it as the floor after a restart. Owned
 * by the node thread.
 */
final class TimestampClock {
    /** Lets an idle disk sleep. After a crash, timestamps are ahead of the wall clock by at most this much. */
    private static final long RESERVE_SECONDS = TimeUnit.HOURS.toSeconds(12);
    /** For timestamps that are ahead already, so that crashes do not add up, and for a node that is about to stop. */
    private static final long SHORT_RESERVE_SECONDS = 60;

    /** Each crash in a row adds a short reserve. */
    private static final int CRASHES = 10;

    private Tai64n floor;
    private Tai64n ceiling;
    private Tai64n greatest;
    private long reserveSeconds = RESERVE_SECONDS;
    private long wallClockOffsetNanos;

    TimestampClock(Tai64n floor, long wallClockOffsetNanos) {
        this.floor = floor;
        this.ceiling = floor;
        this.greatest = floor;
        this.wallClockOffsetNanos = wallClockOffsetNanos;
    }

    void setWallClockOffsetNanos(long offsetNanos) {
        wallClockOffsetNanos = offsetNanos;
    }

    /**
     * Returns a timestamp greater than {@code last}, the previous one for this peer. Announces a new ceiling first if
     * needed.
     */
    Tai64n next(long nowNanos, Tai64n last, Outbox out) {
        Tai64n wanted = Tai64n.whitened(nowNanos + wallClockOffsetNanos);
        Tai64n least = Tai64n.latest(last, floor).next();
        Tai64n timestamp = Tai64n.latest(wanted, least);
        greatest = Tai64n.latest(greatest, timestamp);
        if (timestamp.compareTo(ceiling) > 0) {
            announce(Tai64n.latest(wanted.plusSeconds(reserveSeconds), timestamp.plusSeconds(SHORT_RESERVE_SECONDS)),
                    out);
        }
        return timestamp;
    }

    /**
     * Returns a timestamp beyond all that an earlier run can have used, even one that a restored backup does not know.
     */
    Tai64n beyondEarlierRuns(long nowNanos) {
        return Tai64n.whitened(nowNanos + wallClockOffsetNanos)
                .plusSeconds(RESERVE_SECONDS + CRASHES * SHORT_RESERVE_SECONDS);
    }

    long wallClockOffsetNanos() {
        return wallClockOffsetNanos;
    }

    /** Lowers the ceiling to what was used, so that the next run can follow the wall clock from its start. */
    void releaseReserve(Outbox out) {
        reserveSeconds = SHORT_RESERVE_SECONDS;
        if (greatest.compareTo(ceiling) < 0) {
            announce(greatest, out);
        }
    }

    private void announce(Tai64n reserved, Outbox out) {
        ceiling = reserved;
        out.emit(new Event.TimestampReserved(ceiling.seconds(), ceiling.nanos()));
    }

    /** Excludes all timestamps up to this one. Needed when a peer is removed, because it may be added again. */
    void raiseFloor(Tai64n used) {
        floor = Tai64n.latest(floor, used);
    }
}
