package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;

import java.util.function.Consumer;

/** Measures how much memory the nodes of a network hold after a test. */
final class MemoryUse {
    /** Twice what an idle node holds. */
    private static final long NODE_BYTES_MAX = 512 << 10;
    /** What a node may keep for each peer, whatever that peer sends. */
    private static final long PEER_BYTES_MAX = 128 << 10;
    /** Allowance for memory of the rest of the process that is freed during the measurement. */
    private static final long OTHER_BYTES_MAX = 512 << 10;

    private MemoryUse() {}

    /** Stops all nodes, and requires that they held no more memory than allowed. */
    static void require(SimulatedNetwork network) {
        long most = OTHER_BYTES_MAX + network.hosts().stream()
                .mapToLong(host -> NODE_BYTES_MAX + host.grants().size() * PEER_BYTES_MAX).sum();
        long bytes = held(network, SimulatedHost::crash);
        network.note("nodes", "held " + bytes + " bytes");
        Invariants.require(bytes <= most, "the nodes hold " + bytes + " bytes, more than " + most);
    }

    /** Returns how much memory becomes free when each host is ended in this way. */
    static long held(SimulatedNetwork network, Consumer<SimulatedHost> end) {
        network.run(MILLI);
        network.forget();
        long with = LiveHeap.bytes();
        network.hosts().forEach(end);
        return with - LiveHeap.bytes();
    }
}
