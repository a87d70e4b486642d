package io.meshd.nat.mapping;

import io.meshd.protocol.time.Deadlines;
import java.util.random.RandomGenerator;

/**
 * Schedules the retransmissions of a request. The interval doubles each time and varies by a tenth (RFC 6887 section
 * 8.1.1).
 */
final class Retransmission {
    private static final int SPREAD_DIVISOR = 10;

    private final RandomGenerator random;
    private long intervalNanos;
    private long nextNanos = Deadlines.NEVER;
    private int left;

    Retransmission(RandomGenerator random) {
        this.random = random;
    }

    /** Starts after the first transmission of a request that is sent at most {@code times} times. */
    void begin(long nowNanos, int times) {
        intervalNanos = MappingTimings.REPEAT_FIRST_NANOS;
        left = times - 1;
        arm(nowNanos);
    }

    private void arm(long nowNanos) {
        long spread = intervalNanos / SPREAD_DIVISOR;
        nextNanos = nowNanos + intervalNanos + random.nextLong(-spread, spread + 1);
    }

    /**
     * Returns whether to send the request again. Call it when due. After false, the schedule has ended without an
     * answer.
     */
    boolean again(long nowNanos) {
        if (left == 0) {
            end();
            return false;
        }
        left--;
        intervalNanos *= 2;
        arm(nowNanos);
        return true;
    }

    void end() {
        nextNanos = Deadlines.NEVER;
    }

    boolean isDue(long nowNanos) {
        return Deadlines.isDue(nextNanos, nowNanos);
    }

    long nextNanos() {
        return nextNanos;
    }
}
