package io.meshd.node.sim;

import java.util.ArrayDeque;
import java.util.Deque;

/** Cores that simulated daemons share. Those with work take turns, for a slice of time each, as under Linux. */
final class SimulatedProcessor {

    private static final long SLICE_NANOS = 3 * SimulatedNetwork.MILLI;

    private final SimulatedNetwork network;
    private double speed = 1;
    private final Deque<Job> runnable = new ArrayDeque<>();
    private int idleCores;
    private long usedNanos;

    /** A thread. */
    interface Job {
        /** Works for at most this much processor time, and returns how much; 0 to sleep until the next {@link #wake}. */
        long work(long mostNanos);
    }

    SimulatedProcessor(SimulatedNetwork network, int cores) {
        this.network = network;
        this.idleCores = cores;
    }

    /** Sets the speed of each core: 0.1 is a tenth of the usual one. */
    void speed(double factor) {
        speed = factor;
    }

    void wake(Job job) {
        runnable.add(job);
        if (idleCores > 0) {
            idleCores--;
            network.in(0, this::runNext);
        }
    }

    private void runNext() {
        Job next = runnable.poll();
        if (next == null) {
            idleCores++;
        } else {
            run(next, SLICE_NANOS);
        }
    }

    private void run(Job job, long leftNanos) {
        if (leftNanos == 0) {
            runnable.add(job);
            runNext();
            return;
        }
        long nanos = job.work(leftNanos);
        usedNanos += nanos;
        if (nanos == 0) {
            runNext();
        } else {
            network.in((long) (nanos / speed), () -> run(job, leftNanos - nanos));
        }
    }

    /** Returns the processor time of all jobs so far. */
    long usedNanos() {
        return usedNanos;
    }
}
