package io.meshd.daemon.core;

import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Queues tasks for one thread by their source. Sources take turns (fair queueing, RFC 970), and none gets more than its
 * share of the thread's time or of the memory. The tasks of one source wait in a {@link TimelyQueue}.
 *
 * <p>Not thread-safe: its owner guards it.
 *
 * @param <K> identifies a source
 * @param <T> a task
 */
final class FairQueue<K, T> {
    private static final int SOURCES_SWEPT_MIN = 64;

    private final Limits limits;
    private final Runnable dropped;
    private final Map<K, Source> sources = new HashMap<>();
    /** Sources with waiting tasks, in the order of their turns. */
    private final Deque<Source> turns = new ArrayDeque<>();
    private long bytes;
    private int count;
    private int sweepAt = SOURCES_SWEPT_MIN;

    /**
     * The limits of each source.
     *
     * @param tasksMax      waiting tasks
     * @param bytesMax      size of its waiting tasks
     * @param allBytesMax   size of the waiting tasks of all sources; beyond it only a source without waiting tasks may
     *                      add one
     * @param timeDivisor   part of the thread's time that a source gets in the long run: 5 is a fifth
     * @param burstNanos    thread time that a source may use at once after a pause
     * @param waitNanosMax  time after which a waiting task is dropped
     */
    record Limits(int tasksMax, int bytesMax, long allBytesMax, int timeDivisor, long burstNanos, long waitNanosMax) {}

    /** A task, its source and its size. */
    record Turn<K, T>(K source, T task, int size) {}

    private final class Source {
        final TimelyQueue<Turn<K, T>> tasks = new TimelyQueue<>(limits.waitNanosMax, late -> {
            release(late);
            dropped.run();
        });
        int bytes;
        /**
         * When its share makes up for the time that it has used (as in GCRA, ITU-T I.371); {@link Deadlines#NEVER} at
         * first.
         */
        long paidNanos = Deadlines.NEVER;

        void release(Turn<K, T> turn) {
            bytes -= turn.size;
            FairQueue.this.bytes -= turn.size;
            count--;
        }

        boolean isPaid(long nowNanos) {
            return paidNanos == Deadlines.NEVER || paidNanos - nowNanos <= 0;
        }

        /** When its next task may run. */
        long readyNanos() {
            return paidNanos - limits.burstNanos * limits.timeDivisor;
        }

        boolean isReady(long nowNanos) {
            return paidNanos == Deadlines.NEVER || readyNanos() - nowNanos <= 0;
        }
    }

    /** {@code dropped} is told of each task that has waited too long. */
    FairQueue(Limits limits, Runnable dropped) {
        this.limits = limits;
        this.dropped = dropped;
    }

    /** Adds a task at the end of its source's queue; returns false if that would exceed a limit. */
    boolean offer(long nowNanos, K key, T task, int size) {
        Source source = sources.get(key);
        if (source == null) {
            sweep(nowNanos);
            source = new Source();
            sources.put(key, source);
        }
        boolean isFirst = source.tasks.isEmpty();
        if (!isFirst && (source.tasks.size() >= limits.tasksMax || source.bytes + size > limits.bytesMax
                || bytes + size > limits.allBytesMax)) {
            return false;
        }
        source.tasks.add(nowNanos, new Turn<>(key, task, size));
        source.bytes += size;
        bytes += size;
        count++;
        if (isFirst) {
            turns.add(source);
        }
        return true;
    }

    /**
     * Removes sources that have no waiting tasks and have made up for their time, once the number of sources has
     * doubled.
     */
    private void sweep(long nowNanos) {
        if (sources.size() >= sweepAt) {
            sources.values().removeIf(source -> source.tasks.isEmpty() && source.isPaid(nowNanos));
            sweepAt = Math.max(SOURCES_SWEPT_MIN, 2 * sources.size());
        }
    }

    /** Returns the next task of the first source in turn that has time left; null if there is none. */
    @Nullable
    Turn<K, T> poll(long nowNanos) {
        for (Iterator<Source> next = turns.iterator(); next.hasNext();) {
            Source source = next.next();
            if (source.isReady(nowNanos)) {
                next.remove();
                Turn<K, T> turn = source.tasks.poll(nowNanos);
                if (turn != null) {
                    source.release(turn);
                    if (!source.tasks.isEmpty()) {
                        turns.add(source);
                    }
                    return turn;
                }
            }
        }
        return null;
    }

    /** Charges a source for the time that its task took. */
    void spent(long nowNanos, K key, long tookNanos) {
        Source source = sources.get(key);
        if (source != null) {
            long from = source.isPaid(nowNanos) ? nowNanos : source.paidNanos;
            source.paidNanos = from + Math.max(0, tookNanos) * limits.timeDivisor;
        }
    }

    /** When {@link #poll} will return a task if none is added; {@link Deadlines#NEVER} if none waits. */
    long nextNanos(long nowNanos) {
        long next = Deadlines.NEVER;
        for (Source source : turns) {
            if (source.isReady(nowNanos)) {
                return nowNanos;
            }
            next = Deadlines.earlier(next, source.readyNanos());
        }
        return next;
    }

    int size() {
        return count;
    }

    /** Removes all tasks and sources. */
    void clear() {
        sources.clear();
        turns.clear();
        bytes = 0;
        count = 0;
    }
}
