package io.meshd.node.sim;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;

/** Measures the reachable objects of the whole JVM, so no other test may run meanwhile. */
public final class LiveHeap {

    private static final long CHANGE_BYTES = 16 << 10;

    private LiveHeap() {}

    /**
     * Collects garbage until nothing more is freed for a while. Some objects of earlier tests only become unreachable after
     * others were collected, or when a thread ends.
     */
    public static long bytes() {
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
