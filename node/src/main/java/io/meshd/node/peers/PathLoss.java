package io.meshd.node.peers;

import io.meshd.protocol.Frame;
import io.meshd.protocol.TransportHeader;
import io.meshd.protocol.time.Deadlines;

/**
 * Knows whether the path to one neighbour loses packets, from what the neighbour reports. Node thread, except
 * {@link #isLossy}.
 */
public final class PathLoss {
    /**
     * How long the path counts as lossy after a report, because repeated packets hide further losses. Each further
     * report within that time doubles it.
     */
    static final long FIRST_NANOS = 30_000_000_000L;
    static final long LONGEST_NANOS = 600_000_000_000L;
    /** Reports about the previous path may arrive this long after a change. */
    static final long FORMER_NANOS = 2_000_000_000L;
    /** How many excepted datagrams are remembered: as many as are sent before the neighbour reports on them. */
    private static final int EXCEPTED_MAX = 64;

    private volatile long untilNanos = Deadlines.NEVER;
    private long keptNanos;
    private long changedNanos = Deadlines.NEVER;
    /** Sessions and counters of the last messages that say nothing about the path in use. */
    private final int[] exceptedSessions = new int[EXCEPTED_MAX];
    private final long[] exceptedCounters = new long[EXCEPTED_MAX];
    private int exceptedCount;

    /** Whether small packets are worth repeating now. Any thread. */
    public boolean isLossy(long nowNanos) {
        long until = untilNanos;
        return until != Deadlines.NEVER && nowNanos - until < 0;
    }

    /** Another path is in use, which may be better. */
    public void pathChanged(long nowNanos) {
        untilNanos = Deadlines.NEVER;
        changedNanos = nowNanos;
    }

    /** Notes a datagram that went by another path, or tests a size, so that its loss means nothing. */
    public void except(byte[] datagram) {
        exceptedSessions[exceptedCount % EXCEPTED_MAX] = TransportHeader.receiver(datagram, 0);
        exceptedCounters[exceptedCount % EXCEPTED_MAX] = TransportHeader.counter(datagram, 0);
        exceptedCount = exceptedCount + 1 == 2 * EXCEPTED_MAX ? EXCEPTED_MAX : exceptedCount + 1;
    }

    /**
     * Handles a loss report of the neighbour. Returns true if the report names lost packets and the path was not known
     * to be lossy. The caller must then tell the neighbour that the path loses packets.
     */
    public boolean handle(long nowNanos, Frame.LossReport report) {
        boolean isFormer = changedNanos != Deadlines.NEVER && nowNanos - changedNanos < FORMER_NANOS;
        boolean isEmpty = report.counters().isEmpty();
        if (isFormer || (!isEmpty
                && report.counters().stream().allMatch(counter -> isExcepted(report.session(), counter)))) {
            return false;
        }
        boolean wasLossy = isLossy(nowNanos);
        keptNanos = wasLossy ? Math.min(2 * keptNanos, LONGEST_NANOS) : FIRST_NANOS;
        untilNanos = nowNanos + keptNanos;
        return !wasLossy && !isEmpty;
    }

    private boolean isExcepted(int session, long counter) {
        boolean isForgotten = exceptedCount >= EXCEPTED_MAX;
        for (int i = 0; i < Math.min(exceptedCount, EXCEPTED_MAX); i++) {
            if (exceptedSessions[i] == session && exceptedCounters[i] == counter) {
                return true;
            }
            isForgotten &= exceptedSessions[i] == session && exceptedCounters[i] > counter;
        }
        // The counter is older than all remembered ones, so it may be an exception that was overwritten.
        return isForgotten;
    }
}
