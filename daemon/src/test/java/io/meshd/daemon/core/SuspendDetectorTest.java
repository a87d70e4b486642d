package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SuspendDetectorTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void everySleepIsNoticedOnce() {
        SuspendDetector suspendDetector = new SuspendDetector(100 * SECOND, 40 * SECOND);

        assertThat(suspendDetector.hasSlept(101 * SECOND, 41 * SECOND)).as("awake").isFalse();
        assertThat(suspendDetector.hasSlept(102 * SECOND, 41 * SECOND + 900_000_000L)).as("between two readings")
                .isFalse();
        assertThat(suspendDetector.hasSlept(160 * SECOND, 42 * SECOND)).as("after a sleep").isTrue();
        assertThat(suspendDetector.hasSlept(161 * SECOND, 43 * SECOND)).as("the same sleep").isFalse();
        assertThat(suspendDetector.hasSlept(163 * SECOND, 44 * SECOND)).as("after another").isTrue();
    }
}
