package io.meshd.daemon.core;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Queues messages whose senders wait for an answer. Not thread-safe: its owner guards it.
 *
 * <p>A host without processor time that took the messages in order would answer each one too late. Their senders would
 * repeat them, and so keep the queue full for ever. So while messages wait for long, the newest comes first (adaptive
 * LIFO), and the oldest are dropped.
 */
final class TimelyQueue<T> {

    /** Beyond this wait, the order is reversed. */
    static final long IN_ORDER_NANOS = 500_000_000L;

    private final long waitNanosMax;
    private final Consumer<T> dropped;
    private final Deque<Waiting<T>> waiting = new ArrayDeque<>();

    private record Waiting<T>(long sinceNanos, T message) {}

    /** {@code dropped} is told of each message that has waited for more than {@code waitNanosMax}. */
    TimelyQueue(long waitNanosMax, Consumer<T> dropped) {
        this.waitNanosMax = waitNanosMax;
        this.dropped = dropped;
    }

    void add(long nowNanos, T message) {
        waiting.add(new Waiting<>(nowNanos, message));
    }

    /** Returns the next message; null if none is left. */
    @Nullable
    T poll(long nowNanos) {
        while (longestWaitNanos(nowNanos) > waitNanosMax) {
            dropped.accept(waiting.removeFirst().message());
        }
        Waiting<T> next = longestWaitNanos(nowNanos) > IN_ORDER_NANOS ? waiting.pollLast() : waiting.pollFirst();
        return next == null ? null : next.message();
    }

    private long longestWaitNanos(long nowNanos) {
        return waiting.isEmpty() ? 0 : nowNanos - waiting.getFirst().sinceNanos();
    }

    int size() {
        return waiting.size();
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    void clear() {
        waiting.clear();
    }
}
