package io.meshd.discovery;

import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;

/**
 * Runs all timers of membership, including the library's, as a Reactor scheduler inside the calls of
 * {@link Membership}.
 *
 * <p>It has no thread and no clock: {@link #advance} sets the time, and {@link #run} runs the tasks that are due, in
 * the order of their time and then of scheduling, so that a simulation repeats exactly. Owner: the node thread.
 *
 * <p>Its clock leaves out pauses of the node. If a task is long overdue, this host was suspended or overloaded, and
 * answers that arrived in the meantime still wait to be read. The delay is then subtracted from the clock for all
 * tasks, so that this node accuses no member whose answer it has not read yet. If tasks are late again and again,
 * the clock also runs more slowly ({@link LocalHealth}).
 */
final class Timers implements Scheduler {
    private final PriorityQueue<Task> timed = new PriorityQueue<>(Comparator.naturalOrder());
    /**
     * The library's gossip task, which runs five times a second. If there is nothing to spread, it waits until another
     * task runs.
     */
    private final PriorityQueue<Task> gossip = new PriorityQueue<>(Comparator.naturalOrder());
    private final ArrayDeque<Task> ready = new ArrayDeque<>();
    private final LocalHealth health = new LocalHealth();
    /** If a task is late by more than this, the node has paused. */
    private static final long PAUSE_NANOS = 300_000_000;

    private long nowNanos;
    private long callersNanos;
    private @Nullable Long gossipUntilNanos;
    private boolean isHurried;
    private long scheduled;
    private long failures;
    private boolean disposed;

    /** Sets the time at the start, before anything is scheduled. */
    void begin(long nowNanos) {
        this.nowNanos = nowNanos;
        this.callersNanos = nowNanos;
    }

    /** The time without the pauses. */
    long nowNanos() {
        return nowNanos;
    }

    /** The time of the caller's clock. */
    long callersNanos() {
        return callersNanos;
    }

    /** Number of tasks that ended in an exception. Each is a defect, but the other tasks continue. */
    long failures() {
        return failures;
    }

    /** Sets the time to this moment of the caller's clock, without running tasks. */
    void advance(long toNanos) {
        long next = nextCallersNanos();
        long late = next == Deadlines.NEVER ? 0 : toNanos - next;
        long passed = Math.max(0, toNanos - callersNanos);
        nowNanos += Math.max(0, late > PAUSE_NANOS ? passed - late : passed) / multiplier();
        callersNanos += passed;
        health.woke(callersNanos, late);
    }

    /** How many times slower than the caller's this clock runs. */
    int multiplier() {
        return isHurried ? 1 : health.multiplier();
    }

    /** Keeps the clock at full speed from now on, for a node that leaves. */
    void hurry() {
        isHurried = true;
    }

    /** Runs all tasks that are due, and those that they schedule for now. */
    void run() {
        drain();
        for (Task next = takeDue(); next != null; next = takeDue()) {
            execute(next);
            drain();
        }
    }

    private @Nullable Task takeDue() {
        Task next = timed.peek();
        Task other = gossip.peek();
        boolean isGossip = other != null && (next == null || other.compareTo(next) < 0);
        if (isGossip) {
            next = other;
        }
        if (next == null || next.atNanos - nowNanos > 0) {
            return null;
        }
        return isGossip ? gossip.remove() : timed.remove();
    }

    /** Lets the gossip task wake the node for this long, because there may be something to spread. */
    void gossipFor(long nanos) {
        if (gossipUntilNanos == null || gossipUntilNanos - nowNanos < nanos) {
            gossipUntilNanos = nowNanos + nanos;
        }
    }

    private void drain() {
        for (Task next = ready.poll(); next != null; next = ready.poll()) {
            execute(next);
        }
    }

    private void execute(Task task) {
        if (task.isDisposed()) {
            return;
        }
        try {
            task.action.run();
        } catch (RuntimeException e) {
            failures++;
        }
        if (task.periodNanos > 0 && !task.isDisposed()) {
            long next = task.atNanos + task.periodNanos;
            task.atNanos = next - nowNanos > 0 ? next : nowNanos + task.periodNanos;
            task.order = scheduled++;
            queueOf(task).add(task);
        }
    }

    /** The time of the next task on the caller's clock, or {@link Deadlines#NEVER}. */
    long nextCallersNanos() {
        long next = nextNanos();
        return next == Deadlines.NEVER ? next : callersNanos + Math.max(0, next - nowNanos) * multiplier();
    }

    /** The time of the next task, or {@link Deadlines#NEVER}. */
    long nextNanos() {
        if (!ready.isEmpty()) {
            return nowNanos;
        }
        boolean isGossiping = gossipUntilNanos != null && gossipUntilNanos - nowNanos > 0;
        return isGossiping ? Deadlines.earlier(first(timed), first(gossip)) : first(timed);
    }

    private static long first(PriorityQueue<Task> tasks) {
        while (!tasks.isEmpty() && tasks.peek().isDisposed()) {
            tasks.remove();
        }
        return tasks.isEmpty() ? Deadlines.NEVER : tasks.peek().atNanos;
    }

    private PriorityQueue<Task> queueOf(Task task) {
        return task.periodNanos == ScalecubeCluster.GOSSIP_INTERVAL_NANOS ? gossip : timed;
    }

    /** Runs {@code action} once, {@code delayNanos} from now. */
    Disposable after(long delayNanos, Runnable action) {
        return add(action, delayNanos, 0, null);
    }

    /** Runs {@code action} each {@code periodNanos}, for the first time {@code delayNanos} from now. */
    Disposable every(long delayNanos, long periodNanos, Runnable action) {
        return add(action, delayNanos, periodNanos, null);
    }

    private Disposable add(Runnable action, long delayNanos, long periodNanos, @Nullable WorkerOfTimers worker) {
        Task task = new Task(action, nowNanos + Math.max(0, delayNanos), periodNanos, scheduled++, worker);
        if (disposed) {
            task.dispose();
        } else if (delayNanos <= 0 && periodNanos == 0) {
            ready.add(task);
        } else {
            queueOf(task).add(task);
        }
        return task;
    }

    @Override
    public Disposable schedule(Runnable action) {
        return add(action, 0, 0, null);
    }

    @Override
    public Disposable schedule(Runnable action, long delay, TimeUnit unit) {
        return add(action, unit.toNanos(delay), 0, null);
    }

    @Override
    public Disposable schedulePeriodically(Runnable action, long initialDelay, long period, TimeUnit unit) {
        return add(action, unit.toNanos(initialDelay), unit.toNanos(period), null);
    }

    @Override
    public Worker createWorker() {
        return new WorkerOfTimers();
    }

    @Override
    public long now(TimeUnit unit) {
        return unit.convert(nowNanos, TimeUnit.NANOSECONDS);
    }

    /** Drops all tasks, also those that are scheduled later. */
    @Override
    public void dispose() {
        disposed = true;
        timed.clear();
        gossip.clear();
        ready.clear();
    }

    @Override
    public boolean isDisposed() {
        return disposed;
    }

    private final class WorkerOfTimers implements Worker {
        private boolean stopped;

        @Override
        public Disposable schedule(Runnable action) {
            return add(action, 0, 0, this);
        }

        @Override
        public Disposable schedule(Runnable action, long delay, TimeUnit unit) {
            return add(action, unit.toNanos(delay), 0, this);
        }

        @Override
        public Disposable schedulePeriodically(Runnable action, long initialDelay, long period, TimeUnit unit) {
            return add(action, unit.toNanos(initialDelay), unit.toNanos(period), this);
        }

        @Override
        public void dispose() {
            stopped = true;
        }

        @Override
        public boolean isDisposed() {
            return stopped;
        }
    }

    private static final class Task implements Disposable, Comparable<Task> {
        private final Runnable action;
        private final long periodNanos;
        private final @Nullable WorkerOfTimers worker;
        private long atNanos;
        private long order;
        private boolean cancelled;

        Task(Runnable action, long atNanos, long periodNanos, long order, @Nullable WorkerOfTimers worker) {
            this.action = action;
            this.atNanos = atNanos;
            this.periodNanos = periodNanos;
            this.order = order;
            this.worker = worker;
        }

        @Override
        public void dispose() {
            cancelled = true;
        }

        @Override
        public boolean isDisposed() {
            return cancelled || (worker != null && worker.stopped);
        }

        @Override
        public int compareTo(Task other) {
            long byTime = atNanos - other.atNanos;
            return byTime != 0 ? Long.signum(byTime) : Long.compare(order, other.order);
        }
    }
}
