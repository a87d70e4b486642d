package io.meshd.protocol.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestSeeds;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class DeadlineMapTest {
    private final DeadlineMap<String> deadlines = new DeadlineMap<>();

    @Test
    void whatIsDueComesInItsOrder() {
        deadlines.set("late", 30);
        deadlines.set("early", 10);
        deadlines.set("early too", 10);

        assertThat(deadlines.nextNanos()).isEqualTo(10);
        assertThat(deadlines.takeDue(9)).isNull();
        assertThat(deadlines.takeDue(20)).isEqualTo("early");
        assertThat(deadlines.takeDue(20)).isEqualTo("early too");
        assertThat(deadlines.takeDue(20)).isNull();
        assertThat(deadlines.nextNanos()).isEqualTo(30);
    }

    @Test
    void aKeyHasOneDeadline() {
        deadlines.set("moved", 10);
        deadlines.set("moved", 40);
        deadlines.set("none", 5);
        deadlines.set("none", Deadlines.NEVER);

        assertThat(deadlines.nextNanos()).isEqualTo(40);
        deadlines.remove("moved");
        assertThat(deadlines.nextNanos()).isEqualTo(Deadlines.NEVER);
        assertThat(deadlines.takeDue(100)).isNull();
    }

    @Test
    void aClockMayStartAnywhere() {
        deadlines.set("after the wrap", Long.MIN_VALUE + 5);
        deadlines.set("before it", Long.MAX_VALUE - 5);

        assertThat(deadlines.takeDue(Long.MAX_VALUE - 4)).isEqualTo("before it");
        assertThat(deadlines.takeDue(Long.MIN_VALUE + 4)).isNull();
        assertThat(deadlines.takeDue(Long.MIN_VALUE + 5)).isEqualTo("after the wrap");
    }

    @Test
    void itAgreesWithAPlainMap() {
        SplittableRandom random = TestSeeds.random(3);
        DeadlineMap<Integer> tested = new DeadlineMap<>();
        Map<Integer, Long> model = new TreeMap<>();
        for (long now = 0; now < 20_000; now++) {
            int key = random.nextInt(50);
            if (random.nextInt(4) == 0) {
                tested.remove(key);
                model.remove(key);
            } else {
                long at = now + random.nextInt(100);
                tested.set(key, at);
                model.put(key, at);
            }
            for (Integer due = tested.takeDue(now); due != null; due = tested.takeDue(now)) {
                assertThat(model.remove(due)).isNotNull().isLessThanOrEqualTo(now);
            }
            long next = model.values().stream().mapToLong(Long::longValue).min().orElse(Deadlines.NEVER);
            assertThat(tested.nextNanos()).isEqualTo(next);
        }
    }
}
