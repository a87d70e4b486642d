package io.meshd.nat;

import io.meshd.protocol.time.Deadlines;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The last probes of one path: their tokens and results.
 *
 * <p>A token is valid for one answer, and only on this path. An answer that comes after its timeout turns the loss into
 * a success if the probe is still among the last.
 */
final class ProbeWindow {
    private static final byte FREE = 0;
    private static final byte PENDING = 1;
    private static final byte ANSWERED = 2;
    private static final byte LOST = 3;
    private static final int SIZE = PathTimings.LOSS_WINDOW_PROBES;

    private final long[] tokens = new long[SIZE];
    private final long[] sentNanos = new long[SIZE];
    private final long[] dueNanos = new long[SIZE];
    private final byte[] outcomes = new byte[SIZE];
    private int next;
    private int pending;
    /** Number of latest probes over which loss is counted; at most {@link #SIZE}. */
    private int counted;
    /** The lost probes for which the path was last found lossy, and which have not been answered since. */
    private long[] blamed = {};

    /** Records that a probe was sent. It is lost unless answered by {@code dueAtNanos}. Replaces the oldest one. */
    void sent(long token, long nowNanos, long dueAtNanos) {
        pending += outcomes[next] == PENDING ? 0 : 1;
        tokens[next] = token;
        sentNanos[next] = nowNanos;
        dueNanos[next] = dueAtNanos;
        outcomes[next] = PENDING;
        next = (next + 1) % SIZE;
        counted = Math.min(SIZE, counted + 1);
    }

    /**
     * Marks the probe with this token as answered. Returns when it was sent, or {@link Deadlines#NEVER} if no such
     * probe awaits an answer.
     */
    long answer(long token) {
        for (int back = 1; back <= SIZE; back++) {
            int at = index(back);
            if (tokens[at] == token && (outcomes[at] == PENDING || outcomes[at] == LOST)) {
                pending -= outcomes[at] == PENDING ? 1 : 0;
                outcomes[at] = ANSWERED;
                if (blamed.length > 0) {
                    blamed = Arrays.stream(blamed).filter(one -> one != token).toArray();
                }
                return sentNanos[at];
            }
        }
        return Deadlines.NEVER;
    }

    /** Whether the probe with this token counts as lost, so that its answer is late. */
    boolean isOverdue(long token) {
        for (int back = 1; back <= SIZE; back++) {
            if (tokens[index(back)] == token && outcomes[index(back)] == LOST) {
                return true;
            }
        }
        return false;
    }

    /** Whether a probe with this token is among the last. */
    boolean knows(long token) {
        for (int at = 0; at < SIZE; at++) {
            if (outcomes[at] != FREE && tokens[at] == token) {
                return true;
            }
        }
        return false;
    }

    /** Counts overdue probes as lost, and returns how many there were. */
    int expire(long nowNanos) {
        int lost = 0;
        for (int at = 0; at < SIZE && pending > 0; at++) {
            if (outcomes[at] == PENDING && Deadlines.isDue(dueNanos[at], nowNanos)) {
                outcomes[at] = LOST;
                pending--;
                lost++;
            }
        }
        return lost;
    }

    /** Returns when the next pending probe is overdue, or {@link Deadlines#NEVER}. */
    long nextDueNanos() {
        long due = Deadlines.NEVER;
        for (int at = 0; at < SIZE && pending > 0; at++) {
            if (outcomes[at] == PENDING) {
                due = Deadlines.earlier(due, dueNanos[at]);
            }
        }
        return due;
    }

    /** Whether probes are pending, neither answered nor lost. */
    boolean hasPending() {
        return pending > 0;
    }

    /** Notes the losses that count now as the reason for a verdict. A restart of the count does not change that. */
    void blameLosses(long nowNanos) {
        blamed = IntStream.rangeClosed(1, counted).map(this::index)
                .filter(at -> outcomes[at] == LOST && nowNanos - sentNanos[at] <= PathTimings.LOSS_WINDOW_NANOS)
                .mapToLong(at -> tokens[at]).toArray();
    }

    /** Whether all probes of {@link #blameLosses} were answered in the end. */
    boolean areBlamedAnswered() {
        return blamed.length == 0;
    }

    /** Restarts the count of losses with the next probe. */
    void restartLossCount() {
        counted = 0;
    }

    /** Forgets all probes and their tokens. */
    void clear() {
        Arrays.fill(outcomes, FREE);
        counted = 0;
        pending = 0;
    }

    /** Counts the lost ones among the last probes that were sent within {@code withinNanos}. */
    int lost(long nowNanos, long withinNanos) {
        return count(LOST, nowNanos, withinNanos);
    }

    /** Counts those among the last probes that were sent within {@code withinNanos} and were answered or lost. */
    int settled(long nowNanos, long withinNanos) {
        return count(LOST, nowNanos, withinNanos) + count(ANSWERED, nowNanos, withinNanos);
    }

    private int count(byte outcome, long nowNanos, long withinNanos) {
        int count = 0;
        for (int back = 1; back <= counted; back++) {
            int at = index(back);
            if (outcomes[at] == outcome && nowNanos - sentNanos[at] <= withinNanos) {
                count++;
            }
        }
        return count;
    }

    /** Whether the recent loss is 5 % or more, and too many probes were lost for an accident. */
    boolean isLossy(long nowNanos) {
        int lost = lost(nowNanos, PathTimings.LOSS_WINDOW_NANOS);
        return lost >= PathTimings.UNSOUND_LOST_MIN && !isClean(nowNanos);
    }

    /** Whether the recent loss is less than 5 %. */
    boolean isClean(long nowNanos) {
        int lost = lost(nowNanos, PathTimings.LOSS_WINDOW_NANOS);
        return lost == 0
                || lost * PathTimings.UNSOUND_DIVISOR < settled(nowNanos, PathTimings.LOSS_WINDOW_NANOS);
    }

    /** Returns how many of the latest probes in a row were lost, without pending ones. */
    int lostRun() {
        return lostRunAfter(Deadlines.NEVER);
    }

    /** The same for probes that were sent after this moment; {@link Deadlines#NEVER} for all. */
    int lostRunAfter(long afterNanos) {
        int run = 0;
        for (int back = 1; back <= SIZE; back++) {
            int at = index(back);
            boolean isOlder = afterNanos != Deadlines.NEVER && sentNanos[at] - afterNanos < 0;
            if (outcomes[at] == ANSWERED || outcomes[at] == FREE || isOlder) {
                break;
            }
            run += outcomes[at] == LOST ? 1 : 0;
        }
        return run;
    }

    private int index(int back) {
        return Math.floorMod(next - back, SIZE);
    }
}
