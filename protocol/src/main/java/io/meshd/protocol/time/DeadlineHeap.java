package io.meshd.protocol.time;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the earliest deadline of many objects.
 *
 * <p>A binary heap in which every member knows its position. So a changed deadline costs O(log n), allocates nothing
 * and leaves no outdated entry: deadlines change with every batch of packets. {@link DeadlineMap} does the same for
 * keys.
 */
public final class DeadlineHeap<M extends DeadlineHeap.Member> {
    private static final int NOWHERE = -1;

    private final List<M> heap = new ArrayList<>();

    /** An object with a deadline. It can be in one heap at a time. */
    public abstract static class Member {
        /** Position in the heap. Only the heap uses this field and the next. */
        int position = NOWHERE;
        /** The deadline by which the heap has sorted this member. */
        long atNanos = Deadlines.NEVER;

        protected Member() {}

        /** The present deadline, or {@link Deadlines#NEVER}. */
        public abstract long nextDeadlineNanos();
    }

    /** Moves a member to the position of its present deadline, or removes it when it has none. */
    public void update(M member) {
        long atNanos = member.nextDeadlineNanos();
        if (atNanos == Deadlines.NEVER) {
            remove(member);
        } else if (member.position == NOWHERE) {
            member.atNanos = atNanos;
            put(member, heap.size());
            rise(member);
        } else if (atNanos != member.atNanos) {
            member.atNanos = atNanos;
            rise(member);
            sink(member);
        }
    }

    public void remove(M member) {
        int hole = member.position;
        if (hole == NOWHERE) {
            return;
        }
        member.position = NOWHERE;
        M last = heap.removeLast();
        if (hole < heap.size()) {
            put(last, hole);
            rise(last);
            sink(last);
        }
    }

    /** The earliest deadline, or {@link Deadlines#NEVER}. */
    public long nextNanos() {
        return heap.isEmpty() ? Deadlines.NEVER : heap.getFirst().atNanos;
    }

    /** The member with the earliest deadline if that has passed, else null. */
    public @Nullable M firstDue(long nowNanos) {
        return Deadlines.isDue(nextNanos(), nowNanos) ? heap.getFirst() : null;
    }

    private void put(M member, int position) {
        if (position == heap.size()) {
            heap.add(member);
        } else {
            heap.set(position, member);
        }
        member.position = position;
    }

    private void rise(M member) {
        while (member.position > 0) {
            M parent = heap.get((member.position - 1) / 2);
            if (!isBefore(member, parent)) {
                return;
            }
            swap(member, parent);
        }
    }

    private void sink(M member) {
        while (true) {
            int least = member.position;
            for (int child = 2 * member.position + 1; child <= 2 * member.position + 2
                    && child < heap.size(); child++) {
                least = isBefore(heap.get(child), heap.get(least)) ? child : least;
            }
            if (least == member.position) {
                return;
            }
            swap(heap.get(least), member);
        }
    }

    private static boolean isBefore(Member a, Member b) {
        return a.atNanos - b.atNanos < 0;
    }

    private void swap(M a, M b) {
        int position = a.position;
        put(a, b.position);
        put(b, position);
    }
}
