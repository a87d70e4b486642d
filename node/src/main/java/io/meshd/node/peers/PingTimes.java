package io.meshd.node.peers;

import io.meshd.node.PingView;
import io.meshd.protocol.time.Deadlines;

/**
 * Measures round trip and loss to one neighbour from the pings that membership sends anyway. Probes of paths cannot
 * serve for that, because a path that works is probed as seldom as twice an hour. Node thread.
 */
public final class PingTimes {
    /** An answer that takes longer counts as lost. */
    private static final long PATIENCE_NANOS = 3_000_000_000L;
    /** Older measurements say nothing about the present. In a mesh of 200, each member is pinged in this time. */
    private static final long RECENT_NANOS = 300_000_000_000L;
    /** The weight of a ping for the recent loss falls to 1/e in this time. */
    private static final double FADING_NANOS = 60e9;
    private static final double NANOS_PER_MILLI = 1e6;

    // The ping that is under way, with its repetitions.
    private long cid;
    private int copies;
    private int acks;
    private long sentNanos;
    private long tookNanos;

    private long pings;
    private long lost;
    private long roundTrips;
    private long roundTripNanos;
    private double recentLost;
    private double recentPings;
    private long lastTookNanos = Deadlines.NEVER;
    private long lastNanos;

    public void sent(long nowNanos, long pingCid) {
        if (copies == 0 || pingCid != cid) {
            count();
            cid = pingCid;
            sentNanos = nowNanos;
        }
        copies++;
    }

    public void acked(long arrivedNanos, long ackCid) {
        if (ackCid == cid && acks < copies && arrivedNanos - sentNanos < PATIENCE_NANOS) {
            tookNanos = acks == 0 ? Math.max(0, arrivedNanos - sentNanos) : tookNanos;
            acks++;
        }
    }

    /** Forgets the recent pings, which say nothing about another path or one that has returned. The sums remain. */
    public void pathChanged() {
        if (acks == copies) {
            count();
        }
        copies = 0;
        acks = 0;
        recentLost = 0;
        recentPings = 0;
        lastTookNanos = Deadlines.NEVER;
    }

    /** Adds the ping that was under way to the sums. */
    private void count() {
        if (copies == 0) {
            return;
        }
        double weight = recentPings == 0 ? 0 : Math.exp((lastNanos - sentNanos) / FADING_NANOS);
        recentLost = recentLost * weight + copies - acks;
        recentPings = recentPings * weight + copies;
        pings += copies;
        lost += copies - acks;
        // If one copy was lost, nobody knows which one the first ack answers (RFC 6298 section 3).
        if (acks == copies) {
            roundTrips++;
            roundTripNanos += tookNanos;
            lastTookNanos = tookNanos;
        }
        lastNanos = sentNanos;
        copies = 0;
        acks = 0;
    }

    PingView view(long nowNanos) {
        if (acks == copies || nowNanos - sentNanos >= PATIENCE_NANOS) {
            count();
        }
        boolean isRecent = recentPings > 0 && nowNanos - lastNanos < RECENT_NANOS;
        return new PingView(pings, lost, roundTrips, roundTripNanos / NANOS_PER_MILLI,
                isRecent && lastTookNanos != Deadlines.NEVER ? lastTookNanos / NANOS_PER_MILLI : null,
                isRecent ? Math.round(100 * recentLost / recentPings) / 100.0 : null);
    }
}
