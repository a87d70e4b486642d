package io.meshd.nat.lan;

import io.meshd.protocol.time.Deadlines;
import java.util.random.RandomGenerator;

/**
 * Decides when to call: a few times in quick succession after a change, then ever more rarely while a peer is missing.
 *
 * <p>A host that enters a network calls by itself. The later calls are for changes that no host notices: two networks
 * were joined, a switch works again, or beacons were lost.
 */
final class LanSchedule {
    private static final long MILLI = 1_000_000L;
    private static final long SECOND = 1_000 * MILLI;
    /** Intervals between the first calls after a change. They are at 0, 0.3, 1 and 3 s, so three may be lost. */
    private static final long[] FIRST_NANOS = {300 * MILLI, 700 * MILLI, 2 * SECOND};
    /** The next interval, which then doubles. Also the interval at which the node checks whether a peer is missing. */
    static final long REST_NANOS = 10 * SECOND;
    /** Longest interval while the node has no session at all, because nothing else may lead it to the others. */
    static final long REST_ALONE_NANOS_MAX = 30 * SECOND;
    /**
     * Longest interval while the node has a session. Its peers then tell it the addresses of others, and each call may
     * cause answers from everybody.
     */
    static final long REST_NANOS_MAX = 300 * SECOND;
    private static final int DOUBLINGS_MAX = 5;
    /** Intervals vary at random by up to a fifth, so that hosts switched on together do not call together for long. */
    private static final int JITTER_PART = 5;

    private final RandomGenerator random;
    private long nextNanos = Deadlines.NEVER;
    private int calls;

    LanSchedule(RandomGenerator random) {
        this.random = random;
    }

    /** Starts calling at once, because something has changed. */
    void begin(long nowNanos) {
        nextNanos = nowNanos;
        calls = 0;
    }

    /** Stops calling, because there is no link. */
    void end() {
        nextNanos = Deadlines.NEVER;
    }

    boolean isDue(long nowNanos) {
        return Deadlines.isDue(nextNanos, nowNanos);
    }

    /** Schedules the next check, because no peer is missing now or the links are busy. */
    void scheduleCheck(long nowNanos) {
        calls = Math.max(calls, FIRST_NANOS.length);
        nextNanos = nowNanos + jittered(REST_NANOS);
    }

    /** Schedules the next call after one was sent. */
    void called(long nowNanos, boolean isAlone) {
        nextNanos = nowNanos + jittered(calls < FIRST_NANOS.length ? FIRST_NANOS[calls] : restNanos(isAlone));
        calls++;
    }

    private long restNanos(boolean isAlone) {
        int doublings = Math.min(calls - FIRST_NANOS.length, DOUBLINGS_MAX);
        return Math.min(REST_NANOS << doublings, isAlone ? REST_ALONE_NANOS_MAX : REST_NANOS_MAX);
    }

    private long jittered(long nanos) {
        long part = nanos / JITTER_PART;
        return nanos - part + random.nextLong(2 * part + 1);
    }

    long nextDeadlineNanos() {
        return nextNanos;
    }
}
