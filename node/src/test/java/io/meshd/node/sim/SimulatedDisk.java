package io.meshd.node.sim;

import io.meshd.discovery.KnownPeer;
import io.meshd.nat.rendezvous.DhtMemory;
import java.util.List;

/** The data that survives a crash, because the daemon writes it to its state directory. */
final class SimulatedDisk {
    /** The number of the last run; 0 before the first. */
    long epoch;
    /** Upper bound of the handshake timestamps that may have been used. */
    long timestampSeconds;
    /** Second part of that bound. */
    int timestampNanos;
    List<KnownPeer> knownPeers = List.of();
    DhtMemory dht = DhtMemory.EMPTY;

    /**
     * Returns the number of a new run. It is greater than all before, and the time in milliseconds if the clock allows.
     */
    long nextEpoch(long wallNanos) {
        epoch = Math.max(epoch + 1, wallNanos / SimulatedNetwork.MILLI);
        return epoch;
    }
}
