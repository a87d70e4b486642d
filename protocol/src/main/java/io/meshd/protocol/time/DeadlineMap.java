package io.meshd.protocol.time;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one deadline for each key and finds the earliest. Every method costs O(log n), and a replaced deadline leaves
 * no entry behind.
 *
 * <p>Times are compared as in {@link Deadlines}, so all of them lie within 292 years.
 */
public final class DeadlineMap<K> {
    private final Map<K, Entry<K>> entries = new HashMap<>();
    private final TreeSet<Entry<K>> ordered = new TreeSet<>();
    private long made;

    /** Deadlines at the same time are due in the order in which they were set. */
    private record Entry<K>(K key, long atNanos, long number) implements Comparable<Entry<K>> {
        @Override
        public int compareTo(Entry<K> other) {
            return atNanos == other.atNanos
                    ? Long.compare(number, other.number)
                    : Long.signum(atNanos - other.atNanos);
        }
    }

    /** Replaces the deadline of a key; {@link Deadlines#NEVER} removes it. */
    public void set(K key, long atNanos) {
        Entry<K> before = entries.get(key);
        if (before != null && before.atNanos == atNanos) {
            return;
        }
        remove(key);
        if (atNanos != Deadlines.NEVER) {
            Entry<K> entry = new Entry<>(key, atNanos, made++);
            entries.put(key, entry);
            ordered.add(entry);
        }
    }

    /** Removes the deadline of a key. */
    public void remove(K key) {
        Entry<K> entry = entries.remove(key);
        if (entry != null) {
            ordered.remove(entry);
        }
    }

    /** Removes the earliest deadline if it has passed, and returns its key; null when none has passed. */
    public @Nullable K takeDue(long nowNanos) {
        if (ordered.isEmpty() || !Deadlines.isDue(ordered.getFirst().atNanos, nowNanos)) {
            return null;
        }
        K key = ordered.getFirst().key;
        remove(key);
        return key;
    }

    /** The earliest deadline, or {@link Deadlines#NEVER}. */
    public long nextNanos() {
        return ordered.isEmpty() ? Deadlines.NEVER : ordered.getFirst().atNanos;
    }
}
