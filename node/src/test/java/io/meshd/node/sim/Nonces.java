package io.meshd.node.sim;

import io.meshd.identity.Bytes;
import io.meshd.protocol.TransportHeader;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks the counters with which one run of a host has encrypted. Each may occur only once, except in copies of the
 * same message.
 */
final class Nonces {
    /** Copies follow within milliseconds. The first message may have gone through a relay, where it is not visible. */
    private static final int RECENT_MAX = 256;

    private final String host;
    /** The last messages for each receiver index, by their counters. */
    private final Map<Integer, TreeMap<Long, Bytes>> recent = new HashMap<>();

    Nonces(String host) {
        this.host = host;
    }

    void used(Bytes message) {
        byte[] bytes = message.toArray();
        // Without the mark of partial encryption: both forms share one sequence.
        long counter = TransportHeader.counter(bytes, 0) & ~(1L << 62);
        TreeMap<Long, Bytes> messages = recent.computeIfAbsent(TransportHeader.receiver(bytes, 0),
                _ -> new TreeMap<>());
        Bytes before = messages.put(counter, message);
        Invariants.require(before == null || before.equals(message), host + " uses counter " + counter + " twice");
        if (messages.size() > RECENT_MAX) {
            Invariants.require(messages.pollFirstEntry().getKey() != counter,
                    host + " seals with counter " + counter + " after " + messages.lastKey());
        }
    }
}
