package io.meshd.protocol.time;

/** Limits a rate: allows a burst, and then a number of events each second. Any thread. */
public final class TokenBucket {
    private static final long SECOND_NANOS = 1_000_000_000L;

    private final long burstNanos;
    private final long costNanos;
    /** The remaining tokens, in nanoseconds that refilling them takes. */
    private long creditNanos;
    private long countedNanos;
    private boolean used;

    /** A full bucket. */
    public TokenBucket(int burst, int perSecond) {
        this(burst, SECOND_NANOS / perSecond);
    }

    private TokenBucket(int burst, long costNanos) {
        this.costNanos = costNanos;
        this.burstNanos = burst * costNanos;
        this.creditNanos = burstNanos;
    }

    /** A full bucket that regains one token each {@code nanos}. */
    public static TokenBucket oneEach(long nanos, int burst) {
        return new TokenBucket(burst, nanos);
    }

    /** Takes one token and returns true, or returns false when none is left. */
    public synchronized boolean take(long nowNanos) {
        creditNanos = creditNanos(nowNanos);
        // A time before the last one adds no tokens, now or later.
        countedNanos = used && nowNanos - countedNanos < 0 ? countedNanos : nowNanos;
        used = true;
        if (creditNanos < costNanos) {
            return false;
        }
        creditNanos -= costNanos;
        return true;
    }

    /** Whether {@link #take} would succeed. */
    public synchronized boolean hasToken(long nowNanos) {
        return creditNanos(nowNanos) >= costNanos;
    }

    /** Whether the bucket is full, so that a new one would behave the same. */
    public synchronized boolean isFull(long nowNanos) {
        return creditNanos(nowNanos) == burstNanos;
    }

    private long creditNanos(long nowNanos) {
        return used
                ? Math.min(burstNanos, creditNanos + Math.clamp(nowNanos - countedNanos, 0, burstNanos))
                : burstNanos;
    }
}
