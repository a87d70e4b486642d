package io.meshd.nat.dht;

import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The nodes of one DHT at which lookups begin, also after a restart.
 *
 * <p>A lookup adds only the nodes that were nearest to its target: liars name only liars, so their share of all that answer
 * would grow with each lookup. Even so, a lookup that liars have misled adds only liars. Later lookups therefore begin at
 * nodes from different earlier ones.
 */
final class RememberedNodes {
    /** If a tenth are left after the host's absence, that is enough. */
    private static final int MAX = 96;
    /** A node that has answered within this time is fresh. */
    private static final long FRESH_NANOS = 8 * 3_600_000_000_000L;
    /** With fresh nodes of fewer origins, a lookup also tries the bootstrap nodes and {@link #STALE_TRIED} stale ones. */
    private static final int ORIGINS_ENOUGH = 6;
    private static final int STALE_TRIED = 16;

    /**
     * @param origin        the same for all nodes that one lookup has found
     * @param answeredNanos {@link Deadlines#NEVER} if it has not answered in this run
     */
    private record Memory(long origin, long answeredNanos) {
        boolean isFresh(long nowNanos) {
            return answeredNanos != Deadlines.NEVER && nowNanos - answeredNanos < FRESH_NANOS;
        }
    }

    /** The latest last. */
    private final SequencedMap<InetSocketAddress, Memory> nodes = new LinkedHashMap<>();
    private long origins;

    /** Adds a node of an earlier run, an invitation or a peer. */
    void named(InetSocketAddress node) {
        put(node, nodes.getOrDefault(node, new Memory(++origins, Deadlines.NEVER)));
    }

    /** Adds the result of a lookup. */
    void found(long nowNanos, List<InetSocketAddress> nearest) {
        Memory memory = new Memory(++origins, nowNanos);
        nearest.forEach(node -> put(node, memory));
    }

    void answered(long nowNanos, InetSocketAddress node) {
        Memory memory = nodes.get(node);
        if (memory != null) {
            put(node, new Memory(memory.origin, nowNanos));
        }
    }

    private void put(InetSocketAddress node, Memory memory) {
        if (DhtNode.mayBeAt(node)) {
            nodes.putLast(node, memory);
        }
        if (nodes.size() > MAX) {
            nodes.pollFirstEntry();
        }
    }

    void forget(InetSocketAddress node) {
        nodes.remove(node);
    }

    /** The latest last. */
    List<InetSocketAddress> all() {
        return List.copyOf(nodes.keySet());
    }

    int size() {
        return nodes.size();
    }

    int fresh(long nowNanos) {
        return (int) nodes.values().stream().filter(memory -> memory.isFresh(nowNanos)).count();
    }

    /** All nodes and the bootstrap nodes, in the order in which a lookup tries them. */
    List<InetSocketAddress> starts(long nowNanos, List<InetSocketAddress> bootstrap, RandomGenerator random) {
        Map<Long, List<InetSocketAddress>> fresh = new LinkedHashMap<>();
        List<InetSocketAddress> stale = new ArrayList<>();
        nodes.reversed().forEach((node, memory) -> {
            if (memory.isFresh(nowNanos)) {
                fresh.computeIfAbsent(memory.origin, _ -> new ArrayList<>()).add(node);
            } else {
                stale.add(node);
            }
        });
        fresh.values().forEach(ofOrigin -> Collections.shuffle(ofOrigin, random));
        // Hosts behind one NAT have the same nodes, and should not all ask the same ones.
        Collections.shuffle(stale.subList(0, Math.min(stale.size(), 2 * STALE_TRIED)), random);

        List<InetSocketAddress> starts = new ArrayList<>(fresh.values().stream().map(List::getFirst).toList());
        Collections.shuffle(starts, random);
        if (fresh.size() < ORIGINS_ENOUGH) {
            starts.addAll(bootstrap);
            stale.stream().limit(STALE_TRIED).forEach(starts::add);
        }
        List<InetSocketAddress> further = new ArrayList<>(fresh.values().stream().flatMap(List::stream).toList());
        Collections.shuffle(further, random);
        return Stream.of(starts, further, stale, bootstrap).flatMap(List::stream).distinct().toList();
    }
}
