package io.meshd.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.time.Deadlines;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

class TimersTest {
    private static final long START = Long.MAX_VALUE - 50;

    private final Timers timers = new Timers();
    private final List<String> ran = new ArrayList<>();

    TimersTest() {
        timers.begin(START);
    }

    private void to(long nanos) {
        timers.advance(START + nanos);
        timers.run();
    }

    @Test
    void runsInOrderOfTimeAndThenOfScheduling() {
        timers.after(20, () -> ran.add("late"));
        timers.after(10, () -> ran.add("first"));
        timers.after(10, () -> {
            ran.add("second");
            timers.schedule(() -> ran.add("caused"));
        });
        assertThat(timers.nextNanos()).isEqualTo(START + 10);

        to(9);
        assertThat(ran).isEmpty();
        to(100);

        assertThat(ran).containsExactly("first", "second", "caused", "late");
        assertThat(timers.nextNanos()).isEqualTo(Deadlines.NEVER);
    }

    @Test
    void gossipWakesNobodyWithoutARumour() {
        long period = ScalecubeCluster.GOSSIP_INTERVAL_NANOS;
        timers.every(period, period, () -> ran.add("gossip"));
        timers.after(10 * period, () -> ran.add("other"));
        assertThat(timers.nextNanos()).isEqualTo(START + 10 * period);

        timers.gossipFor(3 * period);
        assertThat(timers.nextNanos()).isEqualTo(START + period);
        for (long at = period; at <= 3 * period; at += period) {
            to(at);
        }
        assertThat(ran).containsExactly("gossip", "gossip", "gossip");
        assertThat(timers.nextNanos()).isEqualTo(START + 10 * period);

        // When the node wakes up for another task, the gossip task runs too. Its delay does not count as a pause.
        to(10 * period);
        assertThat(ran).containsExactly("gossip", "gossip", "gossip", "gossip", "other");
        assertThat(timers.callersNanos()).isEqualTo(timers.nowNanos());
    }

    @Test
    void periodicTasksKeepTheirRhythm() {
        Disposable task = timers.every(10, 10, () -> ran.add("x"));
        for (long at = 0; at <= 55; at += 11) {
            to(at);
        }
        assertThat(ran).hasSize(5);

        task.dispose();
        to(200);
        assertThat(ran).hasSize(5);
    }

    @Test
    void aPauseIsTakenOutOfTheClock() {
        long second = 1_000_000_000L;
        timers.every(second, second, () -> ran.add("ping"));
        timers.after(10 * second, () -> ran.add("verdict"));
        to(second);
        assertThat(ran).containsExactly("ping");

        to(121 * second);

        assertThat(ran).as("one more, not a hundred, and no verdict").containsExactly("ping", "ping");
        assertThat(timers.nextCallersNanos()).isEqualTo(START + 122 * second);
        assertThat(timers.callersNanos()).isEqualTo(START + 121 * second);
    }

    /** Wakes for the next task, this much too late, and returns the time until the one after it. */
    private long wake(long lateNanos) {
        to(timers.nextCallersNanos() - START + lateNanos);
        return timers.nextCallersNanos() - timers.callersNanos();
    }

    @Test
    void tasksThatAreLateAgainAndAgainSlowTheClockUntilTheyAreInTime() {
        long second = 1_000_000_000L;
        timers.every(second, second, () -> ran.add("ping"));
        assertThat(List.of(wake(60 * second), wake(second))).as("two pauses").containsOnly(second);
        assertThat(wake(second)).isEqualTo(2 * second);
        for (int i = 0; i < 20; i++) {
            long _ = wake(second);
        }
        assertThat(wake(second)).isEqualTo(LocalHealth.MULTIPLIER_MAX * second);

        long since = timers.callersNanos();
        while (wake(0) > second) {
            assertThat(timers.callersNanos() - since).isLessThan(30 * second);
        }
    }

    @Test
    void rareOrSmallDelaysDoNotSlowTheClock() {
        long second = 1_000_000_000L;
        timers.every(second, second, () -> ran.add("ping"));
        for (int i = 0; i < 100; i++) {
            long _ = wake(i % 6 == 0 ? second : LocalHealth.LATE_NANOS);
            assertThat(timers.multiplier()).isOne();
        }
    }

    @Test
    void aNodeThatLeavesHasTheFullSpeed() {
        long second = 1_000_000_000L;
        timers.every(second, second, () -> ran.add("ping"));
        for (int i = 0; i < 10; i++) {
            long _ = wake(second);
        }

        timers.hurry();

        assertThat(wake(second)).isEqualTo(second);
    }

    @Test
    void aTaskThatThrowsEndsNoOther() {
        timers.schedule(() -> {
            throw new IllegalStateException("on purpose");
        });
        timers.schedule(() -> ran.add("next"));
        to(0);

        assertThat(ran).containsExactly("next");
        assertThat(timers.failures()).isOne();
    }

    @Test
    void servesReactor() {
        AtomicReference<Throwable> error = new AtomicReference<>();
        Mono.never().timeout(Duration.ofNanos(30), timers).subscribe(null, error::set);
        Flux.just("a", "b").publishOn(timers).subscribe(ran::add);
        timers.schedulePeriodically(() -> ran.add("tick"), 20, 20, TimeUnit.NANOSECONDS);
        assertThat(ran).isEmpty();

        to(29);
        assertThat(ran).containsExactly("a", "b", "tick");
        assertThat(error.get()).isNull();
        to(30);
        assertThat(error.get()).isInstanceOf(java.util.concurrent.TimeoutException.class);
        assertThat(timers.now(TimeUnit.NANOSECONDS)).isEqualTo(START + 30);
    }

    @Test
    void aDisposedWorkerTakesItsTasksAlong() {
        Scheduler.Worker worker = timers.createWorker();
        worker.schedule(() -> ran.add("x"), 5, TimeUnit.NANOSECONDS);
        worker.dispose();
        assertThat(worker.isDisposed()).isTrue();
        assertThat(timers.nextNanos()).isEqualTo(Deadlines.NEVER);
        timers.dispose();
        timers.schedule(() -> ran.add("y"));
        to(10);

        assertThat(ran).isEmpty();
    }
}
