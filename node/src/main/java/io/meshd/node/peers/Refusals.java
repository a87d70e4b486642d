package io.meshd.node.peers;

import io.meshd.protocol.time.Deadlines;
import java.util.Map;
import java.util.TreeMap;

/** Counts the refused attempts of a peer by their target, such as a port or an address. Any thread. */
public final class Refusals {
    /** Keeps the list short enough to read. Further targets are counted together. */
    private static final int KINDS_MAX = 64;

    private final Map<String, Long> counts = new TreeMap<>();
    private long others;
    private long lastNanos = Deadlines.NEVER;

    public synchronized void add(long nowNanos, String wanted) {
        lastNanos = nowNanos;
        if (counts.size() < KINDS_MAX || counts.containsKey(wanted)) {
            counts.merge(wanted, 1L, Long::sum);
        } else {
            others++;
        }
    }

    /** Returns when the peer last tried, or {@link Deadlines#NEVER}. */
    public synchronized long lastNanos() {
        return lastNanos;
    }

    /** Returns how often each target was refused. Targets beyond the limit are added up as {@code other}. */
    public synchronized Map<String, Long> counts() {
        Map<String, Long> all = new TreeMap<>(counts);
        if (others > 0) {
            all.put("other", others);
        }
        return all;
    }
}
