package io.meshd.netio;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SleepClockTest {
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);
    private long monotonic;
    private long wall = 1000 * HOUR;

    @Test
    void countsSleepAndNeverGoesBack() {
        SleepClock clock = new SleepClock(() -> monotonic, () -> wall);
        monotonic += HOUR;
        wall += HOUR + 1_000_000;
        assertThat(clock.nanos()).isEqualTo(HOUR);
        wall -= 5 * HOUR;
        assertThat(clock.nanos()).isEqualTo(HOUR);
        wall += 2 * HOUR;
        assertThat(clock.nanos()).isEqualTo(3 * HOUR);
    }
}
