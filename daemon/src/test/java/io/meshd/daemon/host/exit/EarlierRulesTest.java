package io.meshd.daemon.host.exit;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class EarlierRulesTest {
    private static final int TABLE = 52;
    private static final RoutingRule FOR_ALL = new RoutingRule(false, 5_270, 0, 0, false, TABLE, -1, 0, 1);

    private static @Nullable String warning(RoutingRule rule, String routed) {
        EarlierRules rules = new EarlierRules(List.of(rule), (_, prefix) -> ExitBypasses.isPublic(prefix));
        Prefix prefix = Prefix.parse(routed).orThrow();
        rules.add(
                new Route(prefix.address().toInetAddress(), prefix.length(), 5, 0, TABLE, RouteType.UNICAST, 3, null));
        return rules.warning();
    }

    private static RoutingRule to(String address) {
        return new RoutingRule(false, 100, 0, 0, false, TABLE, -1, 0, 1, null, 0, 0, InetAddress.ofLiteral(address), 24,
                false, false, 0);
    }

    @Test
    void aRuleThatLeadsToTheInternetIsNamed() {
        assertThat(warning(FOR_ALL, "0.0.0.0/0"))
                .startsWith("packets to 0.0.0.0/0 bypass the exit node, because routing rule 5270 (table 52)");
        RoutingRule ofWgQuick = new RoutingRule(false, 31_791, 51_820, -1, true, TABLE, -1, 0, 1);
        assertThat(warning(ofWgQuick, "0.0.0.0/0")).contains("rule 31791");
        assertThat(warning(to("198.51.100.0"), "0.0.0.0/0")).startsWith("packets to 198.51.100.0/24 bypass");
    }

    @Test
    void rulesForOtherPacketsAreNoBypass() {
        assertThat(warning(FOR_ALL, "100.64.0.7/32")).isNull();
        assertThat(warning(FOR_ALL, "::/0")).isNull();
        assertThat(warning(FOR_ALL.at(32_765), "0.0.0.0/0")).isNull();
        assertThat(warning(FOR_ALL.withoutDefault(), "0.0.0.0/0")).isNull();
        assertThat(warning(to("192.168.7.0"), "0.0.0.0/0")).isNull();
        assertThat(warning(to("198.51.100.0"), "203.0.113.0/24")).isNull();
        assertThat(warning(new RoutingRule(false, 5_210, 0x80000, 0xff0000, false, TABLE, -1, 0, 1), "0.0.0.0/0"))
                .isNull();
    }
}
