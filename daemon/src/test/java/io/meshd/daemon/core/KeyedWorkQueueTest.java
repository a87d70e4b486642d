package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class KeyedWorkQueueTest {
    @Test
    void whoAsksOftenWaitsOnceAndHoldsNobodyUp() throws Exception {
        Faults faults = new Faults(new EventLog());
        KeyedWorkQueue work = new KeyedWorkQueue("test", "a test was made", faults);
        CountDownLatch disk = new CountDownLatch(1);
        ConcurrentLinkedQueue<String> done = new ConcurrentLinkedQueue<>();
        work.submit("slow disk", () -> {
            try {
                assertThat(disk.await(10, TimeUnit.SECONDS)).isTrue();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
        while (work.size() > 0) {
            Thread.onSpinWait();
        }
        for (int i = 0; i <= 100_000; i++) {
            String said = "introducer " + i;
            work.submit("introducer", () -> done.add(said));
            if (i == 0) {
                work.submit("fault", () -> {
                    throw new IllegalStateException("once");
                });
                work.submit("operator", () -> done.add("operator"));
            }
        }

        assertThat(work.size()).isEqualTo(3);
        disk.countDown();
        work.close(10);
        assertThat(done).containsExactlyElementsOf(List.of("introducer 100000", "operator"));
        assertThat(faults.count()).isEqualTo(1);
    }
}
