package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class FairQueueTest {
    private static final long MILLI = 1_000_000L;

    private int dropped;
    /**
     * Limits: four tasks and 100 bytes for each source, 250 bytes for all; a fifth of the time, and at most 10 ms of it
     * at once.
     */
    private final FairQueue<String, Integer> queue = new FairQueue<>(
            new FairQueue.Limits(4, 100, 250, 5, 10 * MILLI, 9_000 * MILLI), () -> dropped++);
    private long now = Long.MAX_VALUE - 5 * MILLI;

    private String takeSource() {
        return Objects.requireNonNull(queue.poll(now)).source();
    }

    @Test
    void sourcesTakeTurnsHoweverMuchOneHas() {
        for (int i = 0; i < 4; i++) {
            assertThat(queue.offer(now, "flood", i, 1)).isTrue();
        }
        queue.offer(now, "beta", 0, 1);
        queue.offer(now, "gamma", 0, 1);

        List<String> order = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            order.add(takeSource());
        }
        assertThat(order).containsExactly("flood", "beta", "gamma", "flood", "flood", "flood");
        assertThat(queue.poll(now)).isNull();
        assertThat(queue.nextNanos(now)).isEqualTo(Deadlines.NEVER);
    }

    @Test
    void workOfOneSourceKeepsItsOrder() {
        for (int i = 0; i < 4; i++) {
            queue.offer(now, "beta", i, 1);
        }
        for (int i = 0; i < 4; i++) {
            assertThat(Objects.requireNonNull(queue.poll(now)).task()).isEqualTo(i);
        }
    }

    @Test
    void whatHasWaitedTooLongMakesRoomAndHoldsNobodyUp() {
        queue.offer(now, "late", 0, 100);
        queue.offer(now, "later", 0, 100);
        now += 9_001 * MILLI;
        queue.offer(now, "beta", 0, 1);

        assertThat(takeSource()).isEqualTo("beta");
        assertThat(dropped).isEqualTo(2);
        assertThat(queue.size()).isZero();
        assertThat(queue.offer(now, "late", 1, 50) && queue.offer(now, "late", 2, 50)).isTrue();
    }

    @Test
    void refusesWhatIsTooMuchOfOneAndTakesTheFirstOfAnother() {
        assertThat(queue.offer(now, "many", 0, 1)).isTrue();
        for (int i = 1; i < 4; i++) {
            assertThat(queue.offer(now, "many", i, 1)).isTrue();
        }
        assertThat(queue.offer(now, "many", 4, 1)).isFalse();
        assertThat(queue.offer(now, "large", 0, 90)).isTrue();
        assertThat(queue.offer(now, "large", 1, 11)).isFalse();
        assertThat(queue.offer(now, "larger", 0, 100)).isTrue();
        assertThat(queue.offer(now, "larger", 1, 0)).isTrue();
        // The queue already contains 194 bytes. A source without waiting tasks may still add one, but only one.
        assertThat(queue.offer(now, "late", 0, 100)).isTrue();
        assertThat(queue.offer(now, "late", 1, 1)).isFalse();
        assertThat(queue.size()).isEqualTo(8);
    }

    @Test
    void whoUsedUpItsTimeWaitsAndOthersDoNot() {
        queue.offer(now, "costly", 0, 1);
        queue.offer(now, "costly", 1, 1);
        assertThat(takeSource()).isEqualTo("costly");
        queue.spent(now, "costly", 14 * MILLI);

        assertThat(queue.poll(now)).isNull();
        // The source has used 4 ms more than its limit and regains one millisecond in five.
        assertThat(queue.nextNanos(now)).isEqualTo(now + 20 * MILLI);
        queue.offer(now, "beta", 0, 1);
        assertThat(takeSource()).isEqualTo("beta");
        now += 20 * MILLI;
        assertThat(takeSource()).isEqualTo("costly");
    }

    @Test
    void sourceThatOwesTimeIsNotForgotten() {
        queue.offer(now, "costly", 0, 1);
        assertThat(takeSource()).isEqualTo("costly");
        queue.spent(now, "costly", 1_000 * MILLI);
        for (int i = 0; i < 1_000; i++) {
            queue.offer(now, "passer-by " + i, 0, 0);
            assertThat(queue.poll(now)).isNotNull();
        }
        queue.offer(now, "costly", 1, 1);
        assertThat(queue.poll(now)).isNull();
    }
}
