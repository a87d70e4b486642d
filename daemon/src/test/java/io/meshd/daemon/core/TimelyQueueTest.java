package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Each message is the time of its arrival. */
final class TimelyQueueTest {

    private static final long MILLI = 1_000_000L;
    private static final long WAIT_NANOS_MAX = 3_000 * MILLI;

    private final List<Long> dropped = new ArrayList<>();
    private final TimelyQueue<Long> queue = new TimelyQueue<>(WAIT_NANOS_MAX, dropped::add);

    private void arrive(long nowNanos) {
        queue.add(nowNanos, nowNanos);
    }

    @Test
    void keepsTheOrderWhileNothingWaitsForLong() {
        arrive(0);
        arrive(1);

        assertThat(queue.poll(TimelyQueue.IN_ORDER_NANOS)).isZero();
        assertThat(queue.poll(TimelyQueue.IN_ORDER_NANOS)).isOne();
        assertThat(queue.poll(TimelyQueue.IN_ORDER_NANOS)).isNull();
    }

    @Test
    void answersInTimeWhenFiveTimesMoreArriveThanItCanTake() {
        List<Long> waits = new ArrayList<>();
        for (long now = 0; now < 60_000 * MILLI; now += 20 * MILLI) {
            arrive(now);
            if (now % (100 * MILLI) == 0) {
                waits.add(now - Objects.requireNonNull(queue.poll(now)));
            }
        }

        assertThat(waits).hasSize(600).allMatch(wait -> wait <= TimelyQueue.IN_ORDER_NANOS);
        assertThat(queue.size()).isLessThan(160);
    }

    @Test
    void dropsWhatHasWaitedTooLong() {
        arrive(0);
        arrive(1);

        assertThat(queue.poll(WAIT_NANOS_MAX + 2)).isNull();
        assertThat(dropped).containsExactly(0L, 1L);
        assertThat(queue.size()).isZero();
    }
}
