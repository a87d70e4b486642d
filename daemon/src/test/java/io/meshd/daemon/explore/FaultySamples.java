package io.meshd.daemon.explore;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Tests that fail, for {@link TestProcessTest}. The name of the class keeps Maven and the explorer from running them. */
class FaultySamples {
    @Test
    void breaksWithSeven() {
        assertThat(TestSeeds.of(1)).doesNotContain(7L);
    }

    @Test
    void misses() {
        SuccessRate rate = new SuccessRate(95);
        rate.add(1, false, "too late");
        rate.require();
    }

    @Test
    void hangs() throws InterruptedException {
        new CountDownLatch(1).await();
    }
}
