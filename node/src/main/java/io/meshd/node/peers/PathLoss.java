package io.meshd.node.peers;

import io.meshd.protocol.Frame;
import io.meshd.protocol.TransportHeader;
import io.meshd.protocol.time.Deadlines;

/**
 * Knows whether the path to one neighbour loses packets, from what the neighbour reports. Node thread, except
 * {@link #isLossy}.
 */
public final class PathLoss {
    /** Repeated packets hide further losses, so a report counts for this long, and for twice as long each time. */
    static final long FIRST_NANOS = 30_000_000_000L;
    static final long LONGEST_NANOS = 600_000_000_000L;
    /** Reports about the previous path may arrive this long after a change. */
    static final long FORMER_NANOS = 2_000_000_000L;
    /** Most probes that are sent on other paths while the neighbour examines their counters. */
    private static final int OTHERS_MAX = 64;

    private volatile long untilNanos = Deadlines.NEVER;
    private long keptNanos;
    private long changedNanos = Deadlines.NEVER;
    /** Sessions and counters of the last messages that say nothing about the path in use. */
    private final int[] otherSessions = new int[OTHERS_MAX];
    private final long[] otherCounters = new long[OTHERS_MAX];
    private int others;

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
        otherSessions[others % OTHERS_MAX] = TransportHeader.receiver(datagram, 0);
        otherCounters[others % OTHERS_MAX] = TransportHeader.counter(datagram, 0);
        others = others + 1 == 2 * OTHERS_MAX ? OTHERS_MAX : others + 1;
    }

    /**
     * Handles a report of the neighbour. Returns whether the neighbour must be told that the path loses packets, because
     * it has found that out only now.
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
        boolean isForgotten = others >= OTHERS_MAX;
        for (int i = 0; i < Math.min(others, OTHERS_MAX); i++) {
            if (otherSessions[i] == session && otherCounters[i] == counter) {
                return true;
            }
            isForgotten &= otherSessions[i] == session && otherCounters[i] > counter;
        }
        // It may be one of those that were replaced.
        return isForgotten;
    }
}
