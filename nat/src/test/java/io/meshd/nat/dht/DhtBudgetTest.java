package io.meshd.nat.dht;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DhtBudgetTest {
    private static int spendAll(DhtBudget budget) {
        int bytes = 0;
        for (; !budget.isSpent(0); bytes += 500) {
            budget.spend(0, 500);
        }
        return bytes;
    }

    @Test
    void oneShareLeavesAQuarterForTheOthersAndAllStayWithinTheWhole() {
        DhtBudget whole = new DhtBudget(4, 6);

        assertThat(spendAll(whole.share())).isEqualTo(3_000_000);
        assertThat(spendAll(whole.share())).isEqualTo(1_000_000);
        assertThat(spendAll(whole.share())).isZero();
    }
}
