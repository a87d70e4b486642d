package io.meshd.daemon.core;

import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link HostMachine} on a thread of its own, so that a machine that waits for a program delays no other. Makes a
 * step after new input and at the machine's deadline, repeats a step that has failed, logs the warnings, and stops the
 * machine at the end. The thread starts with the first step.
 *
 * <p>Thread-safe. Only {@link #settle} and {@link #stop} wait.
 */
public final class MachineRunner<M extends HostMachine> {
    static final long RETRY_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    static final long RETRY_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    /**
     * Up to this many warnings are repeated after each step, because newer ones may have displaced them from
     * {@code status}. Many would displace each other, and be logged each time.
     */
    private static final int REPEATED_MAX = 8;

    private final String work;
    private final M machine;
    private final EventLog log;
    private final Faults faults;
    private final LongSupplier clockNanos;
    /** Returns null in virtual time, where the test calls {@link #runIfDue}. */
    private final ThreadFactory threads;

    // Guarded by this.
    private final Map<Object, Consumer<M>> inputs = new LinkedHashMap<>();
    /** The number of inputs so far, and of those after which a step has ended. */
    private long received;
    private long processed;
    private long deadlineNanos = Deadlines.NEVER;
    /** New input waits until this time. */
    private long earliestNanos;
    /** Null before {@link #start}. */
    private @Nullable Consumer<M> listener;
    private @Nullable Thread thread;
    private boolean isStepping;
    private boolean isStopping;
    private boolean isStopped;

    // Used only by the thread.
    private long retryNanos;
    private @Nullable Warning failure;
    private Set<Warning> logged = Set.of();

    /** Creates runners. Tests have a factory whose runners work in virtual time. */
    public interface Factory {
        /** {@code work} names the machine in messages, such as "the control of the kernel's WireGuard". */
        <T extends HostMachine> MachineRunner<T> create(String threadName, String work, T machine);
    }

    public static Factory factory(EventLog log, Faults faults) {
        return new Factory() {
            @Override
            public <T extends HostMachine> MachineRunner<T> create(String threadName, String work, T machine) {
                return new MachineRunner<>(work, machine, log, faults, System::nanoTime,
                        Thread.ofPlatform().name(threadName).daemon(true).factory());
            }
        };
    }

    MachineRunner(String work, M machine, EventLog log, Faults faults, LongSupplier clockNanos, ThreadFactory threads) {
        this.work = work;
        this.machine = machine;
        this.log = log;
        this.faults = faults;
        this.clockNanos = clockNanos;
        this.threads = threads;
        this.earliestNanos = clockNanos.getAsLong();
    }

    /** Allows steps. {@code afterStep} reads the results of each from the machine, on its thread. */
    public synchronized void start(Consumer<M> afterStep) {
        logWarnings();
        listener = afterStep;
        signal();
    }

    /** Passes input to the machine before its next step. It replaces input about the same subject that still waits. */
    public synchronized void tell(Object subject, Consumer<M> input) {
        if (!isStopping) {
            inputs.put(subject, input);
            received++;
            deadlineNanos = earliestNanos;
            signal();
        }
    }

    /** Asks for a step without new input. */
    public void wake() {
        tell(this, _ -> {});
    }

    private void signal() {
        if (thread == null && isDue()) {
            Thread created = threads.newThread(this::run);
            if (created != null) {
                created.start();
                thread = created;
            }
        }
        notifyAll();
    }

    private boolean isDue() {
        return isStopping
                ? !isStopped
                : listener != null && Deadlines.isDue(deadlineNanos, clockNanos.getAsLong());
    }

    /** When the next step is due, if the runner has started. */
    synchronized long deadlineNanos() {
        return deadlineNanos;
    }

    private void run() {
        try {
            while (awaitWork()) {
                boolean _ = runIfDue();
            }
        } catch (InterruptedException _) {
            // Only steps are interrupted, by abort.
        }
    }

    private synchronized boolean awaitWork() throws InterruptedException {
        while (!isStopped && !isDue()) {
            if (deadlineNanos == Deadlines.NEVER) {
                wait();
            } else {
                TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - clockNanos.getAsLong());
            }
        }
        return !isStopped;
    }

    /** Makes a step or stops the machine, and returns whether one of these was due. */
    boolean runIfDue() {
        List<Consumer<M>> taken;
        long count;
        Consumer<M> afterStep;
        synchronized (this) {
            if (!isDue()) {
                return false;
            }
            taken = List.copyOf(inputs.values());
            inputs.clear();
            count = received;
            afterStep = isStopping ? null : listener;
            isStepping = afterStep != null;
        }
        taken.forEach(input -> guarded(() -> input.accept(machine)));
        if (afterStep == null) {
            stopMachine();
            return true;
        }
        long nextNanos = step();
        if (endStep()) {
            guarded(() -> afterStep.accept(machine));
            guarded(this::logWarnings);
        }
        synchronized (this) {
            earliestNanos = clockNanos.getAsLong() + machine.pauseNanos();
            deadlineNanos = inputs.isEmpty() && !Deadlines.isDue(nextNanos, earliestNanos) ? nextNanos : earliestNanos;
            processed = count;
            notifyAll();
        }
        return true;
    }

    /** Returns whether the results of the step still matter. */
    private synchronized boolean endStep() {
        isStepping = false;
        boolean _ = Thread.interrupted();
        return !isStopping;
    }

    /** Returns when the next step is due. */
    private long step() {
        failure = null;
        try {
            HostMachine.Result result;
            long nextNanos;
            try {
                result = machine.step(clockNanos.getAsLong());
            } finally {
                nextNanos = machine.nextDeadlineNanos(clockNanos.getAsLong());
            }
            if (result == HostMachine.Result.DONE) {
                retryNanos = 0;
                return nextNanos;
            }
        } catch (IOException e) {
            guarded(() -> failure = Warning.of(WarningCode.DEFECT,
                    work + " failed and starts again: " + e.getMessage()));
        } catch (InterruptedException _) {
            // The machine is about to stop.
        } catch (RuntimeException | Error e) {
            faults.caught(work + " ran", e);
        }
        retryNanos = Math.clamp(2 * retryNanos, RETRY_NANOS_MIN, RETRY_NANOS_MAX);
        return clockNanos.getAsLong() + retryNanos;
    }

    private void stopMachine() {
        Set<Warning> before = new HashSet<>(machine.warnings());
        guarded(() -> {
            try {
                machine.stop();
            } catch (IOException e) {
                LOG.log(System.Logger.Level.WARNING, "cleanup failed: {0}", e.getMessage());
            }
            machine.warnings().stream().filter(warning -> !before.contains(warning)).forEach(log::warning);
        });
        synchronized (this) {
            isStopped = true;
            notifyAll();
        }
    }

    private void guarded(Runnable task) {
        faults.guarded(work + " ran", task).run();
    }

    private void logWarnings() {
        Set<Warning> before = logged;
        Set<Warning> present = new LinkedHashSet<>(machine.warnings());
        if (failure != null) {
            present.add(failure);
        }
        logged = present;
        before.stream().filter(warning -> !present.contains(warning)).map(Warning::text).forEach(log::resolved);
        present.stream().filter(warning -> present.size() <= REPEATED_MAX || !before.contains(warning))
                .forEach(log::warning);
    }

    /**
     * Waits until each runner in turn has made a step with all its input so far. So a runner that gets input from
     * another must be listed after that one. The caller must not hold a lock that a listener takes.
     *
     * @return whether all were done within this time
     */
    public static boolean settle(long patienceMillis, MachineRunner<?>... runners) throws InterruptedException {
        long endNanos = endOf(patienceMillis);
        for (MachineRunner<?> runner : runners) {
            if (!runner.awaitProcessed(endNanos)) {
                return false;
            }
        }
        return true;
    }

    private static long endOf(long patienceMillis) {
        return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(patienceMillis);
    }

    private synchronized boolean awaitProcessed(long endNanos) throws InterruptedException {
        long count = received;
        return await(() -> processed >= count || isStopped, endNanos);
    }

    private synchronized boolean await(BooleanSupplier condition, long endNanos) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            long leftNanos = endNanos - System.nanoTime();
            if (leftNanos <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        }
        return true;
    }

    /** Stops the machine after its present step, and does not wait for that. */
    public synchronized void stopLater() {
        isStopping = true;
        signal();
    }

    /** The same, but interrupts that step. Not for a machine that writes files, which an interrupt closes. */
    public synchronized void abort() {
        stopLater();
        if (isStepping && thread != null) {
            thread.interrupt();
        }
    }

    /**
     * Stops the machine after its present step, and waits for that at most this long. If it takes longer, the thread goes
     * on for as long as the process lives.
     *
     * @return whether the machine has stopped
     */
    public synchronized boolean stop(long patienceMillis) throws InterruptedException {
        stopLater();
        if (thread != null && !await(() -> isStopped, endOf(patienceMillis))) {
            LOG.log(System.Logger.Level.WARNING, "{0} has not stopped in time, so its changes may stay", work);
        }
        return isStopped;
    }
}
