package io.meshd.protocol.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestSeeds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DeadlineHeapTest {
    private static final class Alarm extends DeadlineHeap.Member {
        private long deadlineNanos = Deadlines.NEVER;

        @Override
        public long nextDeadlineNanos() {
            return deadlineNanos;
        }
    }

    private final DeadlineHeap<Alarm> heap = new DeadlineHeap<>();

    @Test
    void knowsTheEarliestOfDeadlinesThatComeMoveAndGo() {
        SplittableRandom random = TestSeeds.random(1);
        List<Alarm> alarms = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            alarms.add(new Alarm());
        }
        for (int step = 0; step < 20_000; step++) {
            Alarm alarm = alarms.get(random.nextInt(alarms.size()));
            alarm.deadlineNanos = random.nextInt(4) == 0 ? Deadlines.NEVER : random.nextLong(-1_000, 1_000);
            if (random.nextInt(10) == 0) {
                alarm.deadlineNanos = Deadlines.NEVER;
                heap.remove(alarm);
            } else {
                heap.update(alarm);
            }

            long earliest = alarms.stream().map(Alarm::nextDeadlineNanos).filter(at -> at != Deadlines.NEVER)
                    .min(Comparator.naturalOrder()).orElse(Deadlines.NEVER);
            assertThat(heap.nextNanos()).isEqualTo(earliest);
        }
    }

    @Test
    void saysWhoIsDue() {
        Alarm early = new Alarm();
        early.deadlineNanos = 5;
        Alarm late = new Alarm();
        late.deadlineNanos = 9;
        heap.update(late);
        heap.update(early);

        assertThat(heap.firstDue(4)).isNull();
        assertThat(heap.firstDue(5)).isSameAs(early);
        heap.remove(early);
        assertThat(heap.firstDue(5)).isNull();
        assertThat(heap.firstDue(9)).isSameAs(late);
    }
}
