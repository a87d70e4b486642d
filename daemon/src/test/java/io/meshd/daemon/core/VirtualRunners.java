package io.meshd.daemon.core;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/**
 * Runs machines in virtual time. A machine that waits for a program calls {@link #run} itself, and the others then work
 * meanwhile, as they do on their own threads.
 */
public final class VirtualRunners implements MachineRunner.Factory {
    public final EventLog log = new EventLog();
    public final Faults faults = new Faults(log);

    private final AtomicLong clock;
    private final RandomGenerator random;
    private final List<MachineRunner<?>> runners = new ArrayList<>();
    private final Set<MachineRunner<?>> busy = new HashSet<>();
    private boolean isStopping;
    private boolean isKilled;

    public VirtualRunners(AtomicLong clock, RandomGenerator random) {
        this.clock = clock;
        this.random = random;
    }

    public StateFiles state(Path directory) {
        return new StateFiles(directory, log);
    }

    @Override
    public <T extends HostMachine> MachineRunner<T> create(String threadName, String work, T machine) {
        int place = runners.size();
        MachineRunner<T> runner = new MachineRunner<>(work, machine, log, faults, clock::get, _ -> {
            boolean _ = isStopping && runIfDue(runners.get(place));
            return null;
        });
        runners.add(runner);
        return runner;
    }

    /** Makes all steps that become due within this time, in random order. */
    public void run(long nanos) {
        long endNanos = clock.get() + nanos;
        while (!isKilled) {
            if (!runOne()) {
                if (clock.get() >= endNanos) {
                    return;
                }
                clock.set(runners.stream().filter(runner -> !busy.contains(runner))
                        .mapToLong(MachineRunner::deadlineNanos).filter(deadline -> deadline > clock.get())
                        .reduce(endNanos, Math::min));
            }
        }
    }

    /** Makes one step, and returns whether one was due. */
    public boolean runOne() {
        List<MachineRunner<?>> order = new ArrayList<>(runners);
        Collections.shuffle(order, random);
        return order.stream().anyMatch(this::runIfDue);
    }

    private boolean runIfDue(MachineRunner<?> runner) {
        if (isKilled || !busy.add(runner)) {
            return false;
        }
        try {
            return runner.runIfDue();
        } finally {
            busy.remove(runner);
        }
    }

    /** Undoes a start. Each machine stops before the next one, as when the daemon waits for it. */
    public void stop(CleanupStack cleanup) {
        isStopping = true;
        cleanup.all();
    }

    /** No further step begins. */
    public void kill() {
        isKilled = true;
    }
}
