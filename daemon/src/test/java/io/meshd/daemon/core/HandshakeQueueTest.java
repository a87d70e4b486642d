package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.MeshNode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HandshakeQueueTest {
    private static final long MILLI = 1_000_000L;

    private final HandshakeQueue queue = new HandshakeQueue();

    private record Message(long arrivedNanos) implements NodeTask {
        @Override
        public void run(MeshNode node, long nowNanos) {}
    }

    private void arrive(long nowNanos) {
        queue.add(nowNanos, new Message(nowNanos));
    }

    @Test
    void keepsTheOrderWhileNothingWaitsForLong() {
        arrive(0);
        arrive(1);

        assertThat(queue.poll(HandshakeQueue.IN_ORDER_NANOS)).isEqualTo(new Message(0));
        assertThat(queue.poll(HandshakeQueue.IN_ORDER_NANOS)).isEqualTo(new Message(1));
        assertThat(queue.poll(HandshakeQueue.IN_ORDER_NANOS)).isNull();
    }

    @Test
    void answersInTimeWhenFiveTimesMoreArriveThanItCanTake() {
        List<Long> waits = new ArrayList<>();
        for (long now = 0; now < 60_000 * MILLI; now += 20 * MILLI) {
            arrive(now);
            if (now % (100 * MILLI) == 0) {
                NodeTask next = queue.poll(now);
                NodeTask message = next instanceof HandshakeQueue.AfterDrops counting ? counting.next() : next;
                if (message instanceof Message(long arrivedNanos)) {
                    waits.add(now - arrivedNanos);
                }
            }
        }

        assertThat(waits).hasSize(600).allMatch(wait -> wait <= HandshakeQueue.IN_ORDER_NANOS);
        assertThat(queue.size()).isLessThan(160);
    }

    @Test
    void dropsWhatHasWaitedTooLong() {
        arrive(0);
        arrive(1);

        assertThat(queue.poll(HandshakeQueue.WAIT_NANOS_MAX + 2)).isEqualTo(new HandshakeQueue.AfterDrops(2, null));
        assertThat(queue.size()).isZero();
    }
}
