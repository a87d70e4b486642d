package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class MachineRunnerTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long PATIENCE_MILLIS = 30_000;

    private final AtomicLong clock = new AtomicLong();
    private final VirtualRunners runners = new VirtualRunners(clock, new SplittableRandom(1));
    private final Machine machine = new Machine();

    private interface Step {
        HostMachine.Result run() throws IOException, InterruptedException;
    }

    private static final class Machine implements HostMachine {
        final List<Long> stepSeconds = new CopyOnWriteArrayList<>();
        final List<String> inputs = new CopyOnWriteArrayList<>();
        volatile Step step = () -> Result.DONE;
        volatile long intervalNanos = Deadlines.NEVER;
        volatile List<Warning> warnings = List.of();
        volatile long leastPauseNanos;
        volatile boolean isStopped;

        @Override
        public Result step(long nowNanos) throws IOException, InterruptedException {
            stepSeconds.add(nowNanos / SECOND);
            return step.run();
        }

        @Override
        public long nextDeadlineNanos(long nowNanos) {
            return intervalNanos == Deadlines.NEVER ? Deadlines.NEVER : nowNanos + intervalNanos;
        }

        @Override
        public long pauseNanos() {
            return leastPauseNanos;
        }

        @Override
        public List<Warning> warnings() {
            return warnings;
        }

        @Override
        public void stop() {
            isStopped = true;
        }
    }

    private MachineRunner<Machine> started(MachineRunner.Factory factory, Machine made) {
        MachineRunner<Machine> runner = factory.create("test", "the work", made);
        runner.start(_ -> {});
        runner.wake();
        return runner;
    }

    private MachineRunner.Factory threads() {
        return MachineRunner.factory(runners.log, runners.faults);
    }

    @Test
    void onlyTheNewestInputAboutASubjectWaitsAndNoneActsBeforeTheStart() {
        MachineRunner<Machine> runner = runners.create("test", "the work", machine);
        runner.tell("routes", one -> one.inputs.add("old routes"));
        runner.tell("names", one -> one.inputs.add("names"));
        runner.tell("routes", one -> one.inputs.add("new routes"));
        runners.run(SECOND);
        assertThat(machine.inputs).isEmpty();

        runner.start(_ -> {});
        runners.run(SECOND);
        assertThat(machine.inputs).containsExactly("new routes", "names");
        assertThat(machine.stepSeconds).containsExactly(1L);
    }

    @Test
    void theDeadlineCountsFromTheEndOfAStep() {
        machine.intervalNanos = 10 * SECOND;
        machine.step = () -> {
            clock.addAndGet(3 * SECOND);
            return HostMachine.Result.DONE;
        };
        var _ = started(runners, machine);
        runners.run(30 * SECOND);

        assertThat(machine.stepSeconds).containsExactly(0L, 13L, 26L);
    }

    @Test
    void aFailedStepIsRepeatedAfterGrowingPauses() {
        machine.step = () -> HostMachine.Result.FAILED;
        MachineRunner<Machine> runner = started(runners, machine);
        runners.run(30 * SECOND);
        machine.step = () -> HostMachine.Result.DONE;
        runners.run(30 * SECOND);
        assertThat(machine.stepSeconds).containsExactly(0L, 1L, 3L, 7L, 15L, 25L, 35L);

        machine.step = () -> HostMachine.Result.FAILED;
        runner.wake();
        runners.run(SECOND);
        assertThat(machine.stepSeconds).endsWith(60L, 61L);
    }

    @Test
    void anErrorOfTheHostIsAWarningUntilAStepSucceeds() {
        machine.step = () -> {
            throw new IOException("no memory");
        };
        var _ = started(runners, machine);
        runners.run(0);
        assertThat(runners.log.warnings()).containsExactly("the work failed and starts again: no memory");

        machine.step = () -> HostMachine.Result.DONE;
        runners.run(SECOND);
        assertThat(runners.log.warnings()).isEmpty();
    }

    @Test
    void theLogFollowsTheWarnings() {
        machine.warnings = List.of(Warning.of(WarningCode.ROUTE, "first"), Warning.of(WarningCode.ROUTE, "second"));
        MachineRunner<Machine> runner = started(runners, machine);
        assertThat(runners.log.warnings()).as("before the first step").containsExactly("first", "second");

        machine.warnings = List.of(Warning.of(WarningCode.ROUTE, "second"), Warning.of(WarningCode.ROUTE, "third"));
        runner.wake();
        runners.run(0);
        assertThat(runners.log.warnings()).containsExactly("second", "third");
    }

    @Test
    void aDefectCostsThatWorkAlone() {
        MachineRunner<Machine> runner = started(runners, machine);
        runner.tell("first", _ -> {
            throw new IllegalStateException("a defect");
        });
        runner.tell("next", one -> one.inputs.add("next"));
        runners.run(0);

        assertThat(machine.inputs).containsExactly("next");
        assertThat(runners.faults.count()).isOne();
        assertThat(runners.log.warnings()).singleElement().asString().contains("IllegalStateException");
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> HostMachine.Result fail(Throwable with) throws E {
        throw (E) with;
    }

    @Test
    void goesOnAlsoWhenAFailureCannotBeTold() {
        machine.step = () -> MachineRunnerTest.<RuntimeException>fail(new RestartingLoopTest.UntoldException());
        var _ = started(runners, machine);
        runners.run(SECOND);

        assertThat(machine.stepSeconds).containsExactly(0L, 1L);
    }

    @Test
    void aMachineThatHangsDelaysNeitherItsCallersNorOtherMachines() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch released = new CountDownLatch(1);
        machine.step = () -> {
            begun.countDown();
            released.await();
            return HostMachine.Result.DONE;
        };
        MachineRunner<Machine> hanging = started(threads(), machine);
        begun.await();
        hanging.tell("routes", one -> one.inputs.add("routes"));
        MachineRunner<Machine> other = started(threads(), new Machine());

        assertThat(MachineRunner.settle(PATIENCE_MILLIS, other)).isTrue();
        assertThat(MachineRunner.settle(1, hanging)).isFalse();

        released.countDown();
        assertThat(MachineRunner.settle(PATIENCE_MILLIS, hanging)).isTrue();
        assertThat(machine.inputs).containsExactly("routes");
        assertThat(hanging.stop(PATIENCE_MILLIS) && other.stop(PATIENCE_MILLIS)).isTrue();
        assertThat(machine.isStopped).isTrue();
    }

    @Test
    void aMachineThatNeverStartedUndoesWhatItHasFound() throws InterruptedException {
        assertThat(threads().create("test", "the work", machine).stop(PATIENCE_MILLIS)).isTrue();

        assertThat(machine.isStopped).isTrue();
        assertThat(machine.stepSeconds).isEmpty();
    }

    @Test
    void inputWaitsForThePauseThatAMachineAsksFor() {
        machine.leastPauseNanos = 5 * SECOND;
        MachineRunner<Machine> runner = started(runners, machine);
        for (int second = 0; second < 12; second++) {
            runner.wake();
            runners.run(SECOND);
        }

        assertThat(machine.stepSeconds).containsExactly(0L, 5L, 10L);
    }

    @Test
    void aMachineThatHangsIsStoppedAfterItsStep() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        machine.step = () -> {
            begun.countDown();
            new CountDownLatch(1).await();
            return HostMachine.Result.DONE;
        };
        MachineRunner<Machine> runner = started(threads(), machine);
        begun.await();
        assertThat(runner.stop(1)).isFalse();

        runner.abort();
        assertThat(runner.stop(PATIENCE_MILLIS)).isTrue();
        assertThat(machine.isStopped).isTrue();
        assertThat(runners.log.warnings()).isEmpty();
    }
}
