package io.meshd.discovery;

import static io.meshd.discovery.MembershipSimulation.MILLI;

import io.meshd.discovery.MembershipSimulation.Node;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * One processor for all nodes of a simulation. Nodes that have work take turns, as under Linux. A node runs its
 * timers before its datagrams, and loses those that its socket has no room for.
 */
final class SharedProcessor {
    private static final long SLICE_NANOS = 3 * MILLI;
    private static final int DATAGRAMS_MAX = 200;
    private static final long TIMER_NANOS = MILLI / 10;

    private final MembershipSimulation mesh;
    private final Map<Node, Deque<Job>> jobs = new HashMap<>();
    private final Deque<Node> runnable = new ArrayDeque<>();

    private record Job(long nanos, Runnable action) {}

    SharedProcessor(MembershipSimulation mesh) {
        this.mesh = mesh;
    }

    void timer(Node node, Runnable action) {
        jobsOf(node).addFirst(new Job(TIMER_NANOS, action));
    }

    void datagram(Node node, long nanos, Runnable action) {
        Deque<Job> waiting = jobsOf(node);
        if (waiting.size() < DATAGRAMS_MAX) {
            waiting.addLast(new Job(nanos, action));
        }
    }

    private Deque<Job> jobsOf(Node node) {
        return jobs.computeIfAbsent(node, _ -> {
            if (runnable.isEmpty()) {
                mesh.in(0, () -> run(0));
            }
            runnable.add(node);
            return new ArrayDeque<>();
        });
    }

    private void run(long usedNanos) {
        Node node = runnable.getFirst();
        Deque<Job> waiting = jobsOf(node);
        Job job = waiting.remove();
        mesh.in(job.nanos(), () -> {
            job.action().run();
            long used = usedNanos + job.nanos();
            if (waiting.isEmpty()) {
                jobs.remove(runnable.remove());
                used = 0;
            } else if (used >= SLICE_NANOS) {
                runnable.add(runnable.remove());
                used = 0;
            }
            if (!runnable.isEmpty()) {
                run(used);
            }
        });
    }
}
