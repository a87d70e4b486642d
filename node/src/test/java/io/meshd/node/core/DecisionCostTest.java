package io.meshd.node.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** A change of one host costs each member little, however many there are. {@link DecisionCost} measures more hosts. */
class DecisionCostTest {
    @Test
    void changeCostsWhatItChanges() {
        DecisionCost mesh = new DecisionCost(200);
        for (DecisionCost.Cost cost : List.of(mesh.join(), mesh.rename(), mesh.remove())) {
            // All but the host that was removed.
            assertThat(cost.share()).as(cost.toString()).isGreaterThanOrEqualTo(1 - 1.0 / 200);
            assertThat(cost.memberBytes()).as(cost.toString()).isLessThan(2_000);
        }
    }

    @Test
    void changePassesHostsThatHaveJustFailed() {
        DecisionCost mesh = new DecisionCost(100);
        for (int place = 10; place < 60; place += 10) {
            DecisionCost.Cost cost = mesh.joinAfterCrash(place);
            assertThat(cost.share()).as(cost.toString()).isGreaterThanOrEqualTo(1 - 1.0 / 100);
        }
    }
}
