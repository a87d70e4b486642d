package io.meshd.daemon.core;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Names of devices are looked up in the background, and no result is lost. */
class DeviceNamesTest {
    @Test
    void addressThatIsFoundBeforeAnybodyListensIsToldAllTheSame() throws Exception {
        try (DeviceNames names = new DeviceNames()) {
            await(Duration.ofSeconds(20), () -> assertThat(names.address("localhost")).isNotNull());
            CountDownLatch told = new CountDownLatch(1);
            names.listen(told::countDown);

            assertThat(told.getCount()).isZero();
        }
    }
}
