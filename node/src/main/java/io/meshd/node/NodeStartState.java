package io.meshd.node;

import io.meshd.discovery.KnownPeer;
import io.meshd.nat.rendezvous.DhtMemory;
import java.util.List;

/**
 * The start time of a node, and what earlier runs left.
 *
 * @param nowNanos         the start time, on the node's clock
 * @param epochOffsetNanos what to add to that clock for nanoseconds since 1970; exact to a second is enough
 * @param epoch            number of this run: greater than that of every earlier one
 * @param timestampSeconds greatest handshake timestamp (TAI64N label) that an earlier run may have used; 0 for none
 * @param timestampNanos   second part of that label
 * @param knownPeers       the remembered peers
 * @param dht              what is remembered of the DHT
 */
public record NodeStartState(long nowNanos, long epochOffsetNanos, long epoch, long timestampSeconds,
        int timestampNanos, List<KnownPeer> knownPeers, DhtMemory dht) {
    public NodeStartState {
        knownPeers = List.copyOf(knownPeers);
    }

    /** The state of a node that has never used the DHT. */
    public NodeStartState(long nowNanos, long epochOffsetNanos, long epoch, long timestampSeconds, int timestampNanos,
            List<KnownPeer> knownPeers) {
        this(nowNanos, epochOffsetNanos, epoch, timestampSeconds, timestampNanos, knownPeers, DhtMemory.EMPTY);
    }
}
