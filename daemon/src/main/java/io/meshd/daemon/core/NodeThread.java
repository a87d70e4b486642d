package io.meshd.daemon.core;

import io.meshd.netio.BootClock;
import io.meshd.node.core.MeshNode;
import io.meshd.node.forwarding.DataPlane;
import io.meshd.protocol.time.Deadlines;
import java.util.concurrent.TimeUnit;

/**
 * Runs the one thread that owns the node: it takes tasks from the {@link Inbox} and handles the node's deadlines.
 *
 * <p>A task that fails is dropped, and the thread continues. If the node itself fails, its state may be half changed.
 * Another node then replaces it, in this process and at once, while the interface and its routes stay.
 */
public final class NodeThread {
    /** The longest wait. The clock of the deadlines also counts the time in which the host sleeps, waiting does not. */
    private static final long WAIT_NANOS_MAX = 1_000_000_000L;
    /** Tasks between two checks of the deadlines, while many tasks wait. */
    static final int TASKS_IN_A_ROW = 256;
    private static final long HOUSEKEEPING_NANOS = 1_000_000_000L;
    /** A node that fails within this time does so because of what it remembers, or of its first input. */
    private static final long SHORT_LIFE_NANOS = 10_000_000_000L;
    private static final long REST_MILLIS_MAX = 500;

    private final NodeReplacement replacement;
    private final NodeTask housekeeping;
    private final Inbox inbox;
    private final BootClock clock;
    private final Faults faults;
    private final Thread thread;
    private final SuspendDetector suspendDetector;
    private volatile MeshNode node;
    private long bornNanos;
    private long housekeepingNanos;
    private long restMillis;
    private volatile boolean stopped;

    /** Replaces a node that failed. Node thread. */
    public interface NodeReplacement {
        /**
         * Ends a node that failed: it gets no more input.
         *
         * @param remembers whether the next node takes over what this one knew
         */
        void end(MeshNode failed, boolean remembers);

        /** Creates and starts a node that replaces the one that was ended. */
        MeshNode next();
    }

    /**
     * Creates the thread of a node, without starting it.
     *
     * @param housekeeping runs about once a second, when the thread is awake anyway, because waking it would cost more
     *                     than this work
     */
    public NodeThread(MeshNode first, NodeReplacement replacement, NodeTask housekeeping, Inbox inbox, BootClock clock,
            Faults faults) {
        this.node = first;
        this.replacement = replacement;
        this.housekeeping = housekeeping;
        this.inbox = inbox;
        this.clock = clock;
        this.faults = faults;
        this.bornNanos = clock.bootNanos();
        this.housekeepingNanos = bornNanos;
        this.suspendDetector = new SuspendDetector(bornNanos, clock.monotonicNanos());
        this.thread = Thread.ofPlatform().name("meshd-node").daemon(true).unstarted(this::run);
    }

    public void start() {
        thread.start();
    }

    /** What reader threads use of the present node; another object once the node was replaced. Any thread. */
    public DataPlane dataPlane() {
        return node.dataPlane();
    }

    private void run() {
        boolean isBroken = false;
        try {
            while (!stopped) {
                try {
                    // A turn catches the exceptions of tasks, so this one comes from the node itself.
                    isBroken = isBroken || !attempt(this::turn) || node.hasFailed();
                    if (isBroken) {
                        replace();
                        isBroken = false;
                    }
                } catch (OutOfMemoryError _) {
                    // In a library, the program can fill the heap for a moment. Without this thread, all would hang.
                    TimeUnit.MILLISECONDS.sleep(REST_MILLIS_MAX);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Work that may be interrupted. */
    private interface Step {
        void run() throws InterruptedException;
    }

    private boolean attempt(Step step) throws InterruptedException {
        try {
            step.run();
            return true;
        } catch (RuntimeException | Error e) {
            faults.caught("the daemon did its work", e);
            return false;
        }
    }

    private void turn() throws InterruptedException {
        Inbox.Work work = inbox.poll(untilNextDeadline());
        long woken = clock.bootNanos();
        if (suspendDetector.hasSlept(woken, clock.monotonicNanos())) {
            node.networkChanged(woken);
        }
        for (int i = 1; work != null; i++) {
            work(work);
            // On a slow host, a whole row lasts longer than the watchdog waits.
            doHousekeepingIfDue();
            // Tasks that still wait when a node fails are for the next one.
            work = i < TASKS_IN_A_ROW && !node.hasFailed() ? inbox.poll(0) : null;
        }
        long now = clock.bootNanos();
        if (!node.hasFailed() && Deadlines.isDue(node.nextDeadlineNanos(), now)) {
            node.handleTimeout(now);
        }
        doHousekeepingIfDue();
    }

    private void doHousekeepingIfDue() throws InterruptedException {
        long now = clock.bootNanos();
        if (!node.hasFailed() && Deadlines.isDue(housekeepingNanos, now)) {
            housekeepingNanos = now + HOUSEKEEPING_NANOS;
            boolean _ = attempt(() -> housekeeping.run(node, now));
        }
    }

    private void work(Inbox.Work work) throws InterruptedException {
        long begun = clock.bootNanos();
        boolean _ = attempt(() -> work.task().run(node, begun));
        inbox.done(work, clock.bootNanos() - begun);
    }

    private long untilNextDeadline() {
        long deadline = node.nextDeadlineNanos();
        if (deadline == Deadlines.NEVER) {
            return WAIT_NANOS_MAX;
        }
        return Math.clamp(deadline - clock.bootNanos(), 0, WAIT_NANOS_MAX);
    }

    /** Replaces the node that failed. If the new ones fail soon as well, the pause before each replacement grows. */
    private void replace() throws InterruptedException {
        boolean wasShort = clock.bootNanos() - bornNanos < SHORT_LIFE_NANOS;
        restMillis = wasShort ? Math.min(REST_MILLIS_MAX, 2 * restMillis + 50) : 0;
        boolean _ = attempt(() -> replacement.end(node, !wasShort));
        TimeUnit.MILLISECONDS.sleep(restMillis);
        inbox.forgetInput();
        boolean _ = attempt(() -> node = replacement.next());
        bornNanos = clock.bootNanos();
    }

    /** Ends the thread after its present task, and wipes the node's secrets. */
    public void stop() throws InterruptedException {
        stopped = true;
        // Wakes the thread.
        inbox.change((owned, now) -> {});
        thread.join(TimeUnit.SECONDS.toMillis(2));
        if (!thread.isAlive()) {
            node.shutdown();
        }
    }
}
