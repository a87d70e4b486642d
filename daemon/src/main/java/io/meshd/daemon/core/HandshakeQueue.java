package io.meshd.daemon.core;

import io.meshd.node.MeshNode;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Queues handshake messages, and limits how long they wait. The {@link Inbox} guards it.
 *
 * <p>An initiator waits 5 s for the response, and then begins anew. A host without processor time that took the messages
 * in order would answer each one too late, and complete no handshake at all. So while messages wait for long, the newest
 * comes first (adaptive LIFO), and the oldest are dropped.
 */
final class HandshakeQueue {
    /** Beyond this wait, the order is reversed. */
    static final long IN_ORDER_NANOS = 500_000_000L;
    /** Leaves time for the response to travel, and to wait at the other end. */
    static final long WAIT_NANOS_MAX = 3_000_000_000L;

    private final Deque<Waiting> waiting = new ArrayDeque<>();

    private record Waiting(long sinceNanos, NodeTask task) {}

    /** Counts dropped messages in the turn of the next one. On a busy host, some message expires before every turn. */
    record AfterDrops(int dropped, @Nullable NodeTask next) implements NodeTask {
        @Override
        public void run(MeshNode node, long nowNanos) {
            node.counters().overflowed(dropped);
            if (next != null) {
                next.run(node, nowNanos);
            }
        }
    }

    void add(long nowNanos, NodeTask task) {
        waiting.add(new Waiting(nowNanos, task));
    }

    /** Returns the task of the next message, which also counts the dropped ones; null if nothing waits. */
    @Nullable
    NodeTask poll(long nowNanos) {
        int before = waiting.size();
        while (longestWaitNanos(nowNanos) > WAIT_NANOS_MAX) {
            waiting.removeFirst();
        }
        int dropped = before - waiting.size();

        Waiting next = longestWaitNanos(nowNanos) > IN_ORDER_NANOS ? waiting.pollLast() : waiting.pollFirst();
        NodeTask task = next == null ? null : next.task();
        return dropped == 0 ? task : new AfterDrops(dropped, task);
    }

    private long longestWaitNanos(long nowNanos) {
        return waiting.isEmpty() ? 0 : nowNanos - waiting.getFirst().sinceNanos();
    }

    int size() {
        return waiting.size();
    }

    void clear() {
        waiting.clear();
    }
}
