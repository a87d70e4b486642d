package io.meshd.node.peers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RepeatBudgetTest {
    private static final long MILLI = 1_000_000;

    private final RepeatBudget budget = new RepeatBudget();

    /** Tries to repeat 100 bytes each ms for this time, while others are sent, and returns the repeated bytes. */
    private long repeated(int seconds, long sentEachMilli) {
        long repeated = 0;
        for (long i = 0; i < seconds * 1_000L; i++) {
            repeated += budget.take(i * MILLI, i * sentEachMilli, 100, 0) ? 100 : 0;
        }
        return repeated;
    }

    @Test
    void busyLineCarriesTwoPercentMore() {
        assertThat(repeated(100, 2_500)).isBetween(4_990_000L, 5_017_000L);
    }

    @Test
    void idleLineCarriesACall() {
        assertThat(repeated(100, 0)).isBetween(819_000L, 836_000L);
    }

    @Test
    void reserveIsLeft() {
        int taken = 0;
        while (budget.take(0, 0, 100, RepeatBudget.BYTES_MAX / 2)) {
            taken++;
        }
        assertThat(taken).isEqualTo(81);
        assertThat(budget.take(0, 0, 100, 0)).isTrue();
    }
}
