package io.meshd.netio.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class DropMeterTest {
    private final DropMeter meter = new DropMeter();
    private long seconds;
    private long in;
    private long out;
    private int generation;

    private void run(int time, long arrived, long left) {
        for (int i = 0; i < time; i++) {
            in += arrived;
            out += left;
            meter.sample(TimeUnit.SECONDS.toNanos(++seconds), Map.of("in0", in, "out0", out), generation);
        }
    }

    @Test
    void lostPingsAreFoundAndKeptUntilPacketsPass() {
        run(3, 0, 0);
        run(3, 1, 0);
        assertThat(meter.isDropped(0)).isTrue();
        run(60, 0, 0);
        assertThat(meter.isDropped(0)).isTrue();
        assertThat(meter.hasPassed(0)).isFalse();

        run(1, 1, 1);

        assertThat(meter.isDropped(0)).isFalse();
        assertThat(meter.hasPassed(0)).isTrue();
    }

    @Test
    void blockedAddressDiffersFromANewRuleAgainstAll() {
        run(3, 5, 5);
        run(60, 0, 0);
        run(10, 1, 0);
        assertThat(meter.isDropped(0)).isTrue();
        assertThat(meter.areAllDropped(0)).isFalse();

        generation++;
        run(1, 5, 4);
        run(10, 1, 0);

        assertThat(meter.areAllDropped(0)).isTrue();
    }

    @Test
    void findingEndsWithinTenSecondsOfAChangedRule() {
        run(20, 1, 0);
        generation++;
        run(9, 0, 0);

        assertThat(meter.isDropped(0)).isFalse();
    }

    @Test
    void strayPacketsAndReloadedCountersAreNoFinding() {
        run(2, 0, 0);
        run(2, 1, 0);
        assertThat(meter.isDropped(0)).isFalse();
        run(20, 10_000, 9_990);
        assertThat(meter.isDropped(0)).isFalse();
        out = 0;
        in = 0;
        run(5, 1, 1);
        assertThat(meter.isDropped(0)).isFalse();
    }
}
