package io.meshd.protocol.time;

import java.util.Arrays;

/**
 * Keeps one deadline for each timer of an enum, and finds the earliest.
 *
 * <p>Times are nanoseconds of one monotonic clock. They are compared by subtraction, because that clock may start
 * anywhere. {@link #NEVER} means that a timer is not set.
 *
 * @param <T> the timers of one state machine; at most some 16, because the earliest is found by a scan
 */
public final class Deadlines<T extends Enum<T>> {
    /** The value of {@code nextDeadlineNanos()} when no timer is set. */
    public static final long NEVER = Long.MAX_VALUE;

    private final long[] at;

    /** All timers of the enum, unset. */
    public Deadlines(Class<T> timers) {
        this.at = new long[timers.getEnumConstants().length];
        Arrays.fill(at, NEVER);
    }

    /** Sets a timer, or moves it. */
    public void set(T timer, long atNanos) {
        at[timer.ordinal()] = atNanos == NEVER ? NEVER - 1 : atNanos;
    }

    /** Sets a timer unless it is set already. */
    public void setIfUnset(T timer, long atNanos) {
        if (!isSet(timer)) {
            set(timer, atNanos);
        }
    }

    /** Unsets a timer. */
    public void cancel(T timer) {
        at[timer.ordinal()] = NEVER;
    }

    /** Unsets all timers. */
    public void cancelAll() {
        Arrays.fill(at, NEVER);
    }

    /** Whether the timer is set. */
    public boolean isSet(T timer) {
        return at[timer.ordinal()] != NEVER;
    }

    /** The deadline of a timer, or {@link #NEVER}. */
    public long get(T timer) {
        return at[timer.ordinal()];
    }

    /** Unsets the timer and returns true if its deadline has passed. */
    public boolean expire(T timer, long nowNanos) {
        boolean due = isSet(timer) && at[timer.ordinal()] - nowNanos <= 0;
        if (due) {
            cancel(timer);
        }
        return due;
    }

    /** The earliest deadline of all timers, or {@link #NEVER}. */
    public long next() {
        return earliest(at);
    }

    /** The earlier of two times, either of which may be {@link #NEVER}. */
    public static long earlier(long a, long b) {
        if (a == NEVER || b == NEVER) {
            return a == NEVER ? b : a;
        }
        return a - b <= 0 ? a : b;
    }

    /** The earliest of several times, each of which may be {@link #NEVER}. */
    public static long earliest(long... moments) {
        long earliest = NEVER;
        for (long moment : moments) {
            earliest = earlier(earliest, moment);
        }
        return earliest;
    }

    /** Whether the time {@code atNanos} has come. */
    public static boolean isDue(long atNanos, long nowNanos) {
        return atNanos != NEVER && atNanos - nowNanos <= 0;
    }
}
