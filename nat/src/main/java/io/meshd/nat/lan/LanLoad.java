package io.meshd.nat.lan;

import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.MeshSize;
import java.util.random.RandomGenerator;
import io.meshd.protocol.time.TokenBucket;

/**
 * Thins out the beacons of a crowd. Each host reads every beacon, and all answer each call, so hosts that start together
 * would do little else.
 */
final class LanLoad {

    /** Links with more beacons than this, at once and then each second, are busy. */
    private static final int BURST = 32;
    private static final int RATE = 2;

    /** Longer than the pause between the calls of hosts that are alone. */
    private static final long BUSY_NANOS = 40_000_000_000L;

    /** About this many hosts of a crowd still call, or answer one call. */
    private static final int SENDERS = 4;

    private final RandomGenerator random;
    private final TokenBucket heard = new TokenBucket(BURST, RATE);
    private long busyNanos = Deadlines.NEVER;

    LanLoad(RandomGenerator random) {
        this.random = random;
    }

    /** Counts a beacon, and returns whether the links have become busy by it. */
    boolean becomesBusy(long nowNanos) {
        if (heard.take(nowNanos)) {
            return false;
        }
        boolean wasBusy = isBusy(nowNanos);
        busyNanos = nowNanos;
        return !wasBusy;
    }

    private boolean isBusy(long nowNanos) {
        return busyNanos != Deadlines.NEVER && nowNanos - busyNanos < BUSY_NANOS;
    }

    /** Whether a node that trusts this many others sends a beacon that is due. */
    boolean maySend(long nowNanos, int peers) {
        return !isBusy(nowNanos) || !MeshSize.isCrowd(peers) || random.nextInt(peers) < SENDERS;
    }
}
