package io.meshd.nat.dht;

import io.meshd.protocol.time.Deadlines;

/** Limits the bytes that one purpose sends to and receives from the DHT, with their IP and UDP headers. */
public final class DhtBudget {

    private static final double DAY_NANOS = 86_400e9;
    private static final int MEGABYTE = 1_000_000;

    private final double burstBytes;
    private final double bytesPerNano;
    private double leftBytes;
    private long countedNanos = Deadlines.NEVER;

    /** A full budget, of which {@code burstMegabytes} can be spent at once. */
    public DhtBudget(double burstMegabytes, double megabytesADay) {
        this.burstBytes = burstMegabytes * MEGABYTE;
        this.bytesPerNano = megabytesADay * MEGABYTE / DAY_NANOS;
        this.leftBytes = burstBytes;
    }

    /** May overdraw the budget, so that a lookup can end. */
    void spend(long nowNanos, int bytes) {
        leftBytes = leftBytes(nowNanos) - bytes;
        countedNanos = nowNanos;
    }

    private double leftBytes(long nowNanos) {
        return countedNanos == Deadlines.NEVER
                ? leftBytes
                : Math.min(burstBytes, leftBytes + (nowNanos - countedNanos) * bytesPerNano);
    }

    public boolean isSpent(long nowNanos) {
        return leftBytes(nowNanos) <= 0;
    }

    public boolean isHalfSpent(long nowNanos) {
        return leftBytes(nowNanos) <= burstBytes / 2;
    }
}
