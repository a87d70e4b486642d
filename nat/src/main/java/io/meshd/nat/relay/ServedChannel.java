package io.meshd.nat.relay;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;

/** A channel between two peers for which this node is the relay. Any thread may call {@link #used}. */
public final class ServedChannel {
    /** Precision of {@link #usedNanos}. Updating it more often would only move a cache line between threads. */
    private static final long MARK_NANOS = 1_000_000_000L;

    /** An end with packets repeats its request twice in this time. */
    private static final long NEEDED_NANOS = 100_000_000_000L;

    private final int channel;
    private final PublicKey first;
    private final PublicKey second;
    private volatile long usedNanos;
    private volatile boolean isMarkedByFirst;
    private volatile boolean isMarkedBySecond;
    private volatile boolean heedsMarks = true;
    private long neededUntilNanos;

    ServedChannel(int channel, PublicKey first, PublicKey second, long nowNanos) {
        this.channel = channel;
        this.first = first;
        this.second = second;
        this.usedNanos = nowNanos;
        this.neededUntilNanos = nowNanos;
    }

    /** Returns this relay's number for the channel, the same at both ends. */
    public int channel() {
        return channel;
    }

    /** Returns the end that first requested the channel. */
    public PublicKey first() {
        return first;
    }

    /** Returns the other end. */
    public PublicKey second() {
        return second;
    }

    /** Notes how an end has last requested the channel. */
    void requested(long nowNanos, PublicKey end, Frame.RelayOpen request) {
        if (end.equals(first)) {
            isMarkedByFirst = !request.isFallback();
        } else {
            isMarkedBySecond = !request.isFallback();
        }
        if (!request.isIdle()) {
            neededUntilNanos = nowNanos + NEEDED_NANOS;
        }
    }

    /** Whether no end has lately said that packets need this channel. */
    boolean isIdle(long nowNanos) {
        return nowNanos - neededUntilNanos >= 0;
    }

    /** Sets whether an end's word makes this node a marked relay. */
    void heedMarks(boolean heeds) {
        heedsMarks = heeds;
    }

    /** Whether this node carries the channel as a last resort, and not as a marked relay. Any thread. */
    public boolean isFallback() {
        return !heedsMarks || (!isMarkedByFirst && !isMarkedBySecond);
    }

    PublicKey other(PublicKey end) {
        return end.equals(first) ? second : first;
    }

    boolean joins(PublicKey end) {
        return end.equals(first) || end.equals(second);
    }

    /** Records that a datagram passed. */
    public void used(long nowNanos) {
        if (nowNanos - usedNanos > MARK_NANOS) {
            usedNanos = nowNanos;
        }
    }

    long usedNanos() {
        return usedNanos;
    }
}
