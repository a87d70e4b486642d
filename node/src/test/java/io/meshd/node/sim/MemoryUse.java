package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** Measures how much memory the nodes of a network hold after a test. */
final class MemoryUse {
    /** Twice what an idle node holds. */
    private static final long NODE_BYTES_MAX = 512 << 10;
    /** What a node may keep for each peer, whatever that peer sends. */
    private static final long PEER_BYTES_MAX = 128 << 10;
    /** Allowance for memory of the rest of the process that is freed during the measurement. */
    private static final long OTHER_BYTES_MAX = 512 << 10;

    private static final long CHANGE_BYTES = 16 << 10;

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
        long with = settled();
        network.hosts().forEach(end);
        return with - settled();
    }

    /**
     * Collects garbage until nothing more is freed for a while. Some objects of earlier tests only become unreachable after
     * others were collected, or when a thread ends.
     */
    private static long settled() {
        long bytes = used();
        for (int unchanged = 0; unchanged < 3; unchanged++) {
            LockSupport.parkNanos(50_000_000);
            long now = used();
            if (now < bytes - CHANGE_BYTES) {
                unchanged = -1;
            }
            bytes = now;
        }
        return bytes;
    }

    private static long used() {
        // The build sets MarkSweepAlwaysCompactCount=1, so that the serial collector leaves no garbage.
        System.gc();
        // The present use would include the whole allocation buffer of each thread that has run since.
        return ManagementFactory.getMemoryPoolMXBeans().stream().map(MemoryPoolMXBean::getCollectionUsage)
                .filter(Objects::nonNull).mapToLong(MemoryUsage::getUsed).sum();
    }
}
