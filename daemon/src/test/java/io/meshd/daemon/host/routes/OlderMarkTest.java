package io.meshd.daemon.host.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RoutingRule;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OlderMarkTest {
    private static final int BOOT = 3;
    private static final int TO_TABLE = 1;

    private static RoutingRule rule(int mark, boolean isInverted, int table) {
        return new RoutingRule(false, 31_999, mark, -1, isInverted, table, -1, BOOT, TO_TABLE);
    }

    @Test
    void addsEachExemptionOnceWithThePresentMark() {
        RoutingRule older = rule(RoutingRule.OLDER_MARK, false, Route.MAIN_TABLE);
        RoutingRule present = rule(RoutingRule.OWN_MARK, false, Route.MAIN_TABLE);

        assertThat(OlderMark.missing(List.of(older))).containsExactly(present);
        assertThat(OlderMark.missing(List.of(older, present))).isEmpty();
    }

    @Test
    void leavesOtherRulesAlone() {
        List<RoutingRule> others = List.of(rule(0xca6c, false, Route.MAIN_TABLE),
                rule(RoutingRule.OLDER_MARK, true, 51_820),
                RoutingRule.unmarked(false, RoutingRule.OLDER_MARK, 51_821).at(RoutingRule.OWN_PRIORITY));

        assertThat(OlderMark.missing(others)).isEmpty();
    }
}
