package io.meshd.node.sim;

import io.meshd.discovery.KnownPeer;
import io.meshd.nat.rendezvous.DhtMemory;
import java.util.List;

/** The data that survives a crash, because the daemon writes it to its state directory. */
final class SimulatedDisk {
    /** An idle daemon writes so often. */
    private static final long IDLE_WRITE_NANOS = 6 * 3_600 * SimulatedNetwork.SECOND;

    /** The number of the last run; 0 before the first. */
    long epoch;
    /** Upper bound of the handshake timestamps that may have been used. */
    long timestampSeconds;
    /** Second part of that bound. */
    int timestampNanos;
    List<KnownPeer> knownPeers = List.of();
    DhtMemory dht = DhtMemory.EMPTY;
    private long dhtWrittenNanos;

    /**
     * Returns the number of a new run. It is greater than all before, and the time in milliseconds if the clock allows.
     */
    long nextEpoch(long wallNanos) {
        epoch = Math.max(epoch + 1, wallNanos / SimulatedNetwork.MILLI);
        return epoch;
    }

    /** Saves as seldom as the daemon does, so that a crash loses as much. */
    void offer(long nowNanos, DhtMemory memory) {
        if (!memory.essence().equals(dht.essence()) || nowNanos - dhtWrittenNanos >= IDLE_WRITE_NANOS) {
            dht = memory;
            dhtWrittenNanos = nowNanos;
        }
    }
}
