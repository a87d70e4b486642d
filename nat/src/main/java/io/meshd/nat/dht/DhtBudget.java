package io.meshd.nat.dht;

import io.meshd.protocol.time.Deadlines;
import org.jspecify.annotations.Nullable;

/** Limits the bytes that one purpose sends to and receives from the DHT, with their IP and UDP headers. */
public final class DhtBudget {

    private static final double DAY_NANOS = 86_400e9;
    private static final int MEGABYTE = 1_000_000;
    private static final int SHARES = 4;

    private final double burstBytes;
    private final double bytesPerNano;
    private final @Nullable DhtBudget whole;
    private double leftBytes;
    private long countedNanos = Deadlines.NEVER;

    /** A full budget, of which {@code burstMegabytes} can be spent at once. */
    public DhtBudget(double burstMegabytes, double megabytesADay) {
        this(burstMegabytes, megabytesADay, null);
    }

    private DhtBudget(double burstMegabytes, double megabytesADay, @Nullable DhtBudget whole) {
        this.whole = whole;
        this.burstBytes = burstMegabytes * MEGABYTE;
        this.bytesPerNano = megabytesADay * MEGABYTE / DAY_NANOS;
        this.leftBytes = burstBytes;
    }

    /**
     * A budget for one of several users, which spends from this one. The last quarter is kept for those users that have
     * spent less than a quarter themselves.
     */
    public DhtBudget share() {
        return new DhtBudget(burstBytes / MEGABYTE / SHARES, bytesPerNano * DAY_NANOS / MEGABYTE / SHARES, this);
    }

    /** May overdraw the budget, so that a lookup can end. */
    void spend(long nowNanos, int bytes) {
        leftBytes = leftBytes(nowNanos) - bytes;
        countedNanos = nowNanos;
        if (whole != null) {
            whole.spend(nowNanos, bytes);
        }
    }

    private double leftBytes(long nowNanos) {
        return countedNanos == Deadlines.NEVER
                ? leftBytes
                : Math.min(burstBytes, leftBytes + (nowNanos - countedNanos) * bytesPerNano);
    }

    public boolean isSpent(long nowNanos) {
        boolean isEmpty = leftBytes(nowNanos) <= 0;
        return whole == null ? isEmpty : whole.leftBytes(nowNanos) <= (isEmpty ? burstBytes : 0);
    }

    public boolean isHalfSpent(long nowNanos) {
        return leftBytes(nowNanos) <= burstBytes / 2;
    }
}
