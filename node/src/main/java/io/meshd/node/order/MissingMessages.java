package io.meshd.node.order;

import io.meshd.protocol.time.Deadlines;
import java.util.Arrays;

/**
 * Knows which messages of a session are missing, and which of them may still come.
 *
 * <p>Counters are unsigned and compared by subtraction.
 */
final class MissingMessages {
    /** Number of counters that are remembered: 20 ms at 500 Mbit/s. Older messages do not count as missing. */
    static final int WINDOW = 1024;

    /**
     * A message counts as overtaken when this many later ones have arrived. A few that came early say nothing about those
     * before them.
     */
    private static final int OVERTAKEN_BY = 8;
    private static final long ARRIVED = Deadlines.NEVER;
    private static final long NOT_OVERTAKEN = Deadlines.NEVER - 1;

    /** The receiver index of the session. */
    final int session;
    /** Greater for later sessions. */
    final long number;
    private final ReorderDelay delay;
    /** For each counter in the window, when its message was overtaken, or one of the constants above. */
    private final long[] overtakenNanos = new long[WINDOW];
    /** For each missing message in the window, when the first later one arrived. */
    private final long[] missedNanos = new long[WINDOW];
    /** The greatest counters that have arrived, in descending order. */
    private final long[] greatest = new long[OVERTAKEN_BY];
    /** The smallest counter whose message may still come. */
    private long awaited;
    /** The late message that arrived last. */
    private long late;

    /** Begins with the first message that was received. */
    MissingMessages(ReorderDelay delay, int session, long number, long counter) {
        this.delay = delay;
        this.session = session;
        this.number = number;
        begin(counter);
    }

    private void begin(long counter) {
        Arrays.fill(overtakenNanos, ARRIVED);
        for (int i = 0; i < OVERTAKEN_BY; i++) {
            greatest[i] = counter - i;
        }
        awaited = counter + 1;
        late = counter;
    }

    /** Notes a message, which has not arrived before. */
    void arrived(long nowNanos, long counter) {
        long ahead = counter - greatest[0];
        if (ahead >= WINDOW) {
            begin(counter);
            return;
        }
        if (ahead <= -WINDOW) {
            return;
        }
        for (long missing = greatest[0] + 1; missing - counter < 0; missing++) {
            missedNanos[slot(missing)] = nowNanos;
            overtakenNanos[slot(missing)] = NOT_OVERTAKEN;
        }
        if (ahead < 0) {
            noteLate(nowNanos, counter);
        } else {
            delay.inOrder();
        }
        overtakenNanos[slot(counter)] = ARRIVED;
        if (counter - greatest[OVERTAKEN_BY - 1] > 0) {
            overtake(nowNanos, counter);
        }
        if (awaited - greatest[0] <= -WINDOW) {
            awaited = greatest[0] - WINDOW + 1;
        }
        giveUp(nowNanos);
    }

    private void noteLate(long nowNanos, long counter) {
        long overtaken = overtakenNanos[slot(counter)];
        if (overtaken != ARRIVED) {
            delay.late(counter != late + 1, nowNanos - missedNanos[slot(counter)],
                    overtaken == NOT_OVERTAKEN ? 0 : nowNanos - overtaken);
        }
        late = counter;
    }

    private void overtake(long nowNanos, long counter) {
        long from = greatest[OVERTAKEN_BY - 1];
        int place = OVERTAKEN_BY - 1;
        for (; place > 0 && counter - greatest[place - 1] > 0; place--) {
            greatest[place] = greatest[place - 1];
        }
        greatest[place] = counter;
        for (long passed = from + 1; passed - greatest[OVERTAKEN_BY - 1] < 0; passed++) {
            if (overtakenNanos[slot(passed)] == NOT_OVERTAKEN) {
                overtakenNanos[slot(passed)] = nowNanos;
            }
        }
    }

    /** Gives up the messages that are too late by now. */
    void giveUp(long nowNanos) {
        for (; awaited - greatest[0] <= 0; awaited++) {
            long overtaken = overtakenNanos[slot(awaited)];
            if (overtaken == ARRIVED) {
                continue;
            }
            if (overtaken == NOT_OVERTAKEN || nowNanos - overtaken < delay.nanos()) {
                return;
            }
            delay.lost();
        }
    }

    /** Gives up the messages before this one that were overtaken, even if they are not too late. */
    void giveUpOvertakenBefore(long counter) {
        while (awaited - counter < 0 && overtakenNanos[slot(awaited)] != NOT_OVERTAKEN) {
            awaited++;
        }
    }

    /** Gives up all missing messages. */
    void giveUpAll() {
        awaited = greatest[0] + 1;
    }

    /** Whether a message that was sent before this one may still come. */
    boolean isAwaitedBefore(long counter) {
        return awaited - counter < 0;
    }

    /** When {@link #giveUp} has something to do, if no message arrives until then. */
    long nextDeadlineNanos() {
        long overtaken = awaited - greatest[0] < 0 ? overtakenNanos[slot(awaited)] : NOT_OVERTAKEN;
        return overtaken == NOT_OVERTAKEN ? Deadlines.NEVER : overtaken + delay.nanos();
    }

    private static int slot(long counter) {
        return (int) counter & WINDOW - 1;
    }
}
