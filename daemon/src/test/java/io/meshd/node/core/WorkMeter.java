package io.meshd.node.core;

/**
 * Estimates the processor time of one run of a daemon from what its node does. It reads no clock, so that a simulation
 * repeats exactly.
 *
 * <p>The figures follow the times of threads in {@code /proc/PID/task}, rounded up. In a new daemon, the reader thread
 * needed 50 µs to drop a data message and 120 to 200 µs for an initiation, and the node thread 500 to 700 µs for a task
 * with one curve operation. Hybrid keys took 0.6 ms for both ends. The time for a neighbour and the pace of warming
 * are estimates. Dozens of daemons on the same cores need about twice as long for each task.
 */
public final class WorkMeter {

    /** From the start of the JVM to that of the node. */
    public static final long START_NANOS = 1_000_000_000;

    /** What the compilers need after a start. */
    public static final long COMPILERS_NANOS = 3_900_000_000L;

    private static final long TASK_NANOS = 100_000;
    private static final long DATAGRAM_NANOS = 40_000;
    /** X25519, or a signature. */
    private static final long CURVE_NANOS = 200_000;
    /** Half of what both ends need for ML-KEM. */
    private static final long HYBRID_NANOS = 300_000;
    /** For each neighbour that the node examines, mostly to compute routes. */
    private static final long VISIT_NANOS = 3_000;

    /**
     * A new JVM is this much slower. The excess halves after {@link #WARMING_NANOS} of work, then falls ever more
     * slowly.
     */
    private static final double COLD_FACTOR = 4;
    private static final double WARMING_NANOS = 500_000_000;

    private final MeshNode node;
    private long notedNanos;
    private long takenNanos;

    public WorkMeter(MeshNode node) {
        this.node = node;
    }

    /** Runs a task or a timeout of the node thread. */
    public void task(Runnable task) {
        long before = countedNanos();
        task.run();
        notedNanos += TASK_NANOS + countedNanos() - before;
    }

    private long countedNanos() {
        // A node verifies about as many signals as it signs.
        long curves = node.curveOperations() + 2 * node.inspection().pathCounters().signalsSent();
        return curves * CURVE_NANOS + node.visits() * VISIT_NANOS;
    }

    /** Notes a datagram that was sent or received. */
    public void datagram() {
        notedNanos += DATAGRAM_NANOS;
    }

    /** Notes a data message without a session. */
    public void dropped() {
        notedNanos += DATAGRAM_NANOS / 3;
    }

    /** Notes new sessions, each with its hybrid keys and the signature of a hello. */
    public void sessions(long count) {
        notedNanos += count * (HYBRID_NANOS + CURVE_NANOS);
    }

    /** Returns the processor time since the last call. */
    public long takeNanos() {
        long warmNanos = notedNanos - takenNanos;
        takenNanos += warmNanos;
        return (long) (warmNanos * (1 + (COLD_FACTOR - 1) / (1 + takenNanos / WARMING_NANOS)));
    }
}
