package io.meshd.netio.exit;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class InternetAccessTest {
    private static final int UP = 0x1;
    private static final int CARRIER = 0x10000;
    private static final int BOOT = 3;
    private static final InetAddress ANY = InetAddress.ofLiteral("0.0.0.0");

    private static Link link(int index, String name, int flags) {
        return new Link(index, name, flags, 1420, "tun", 65_534);
    }

    private static boolean isClosed(int table, Route... routes) {
        List<RoutingRule> rules = List.of(RoutingRule.unmarked(false, RoutingRule.OWN_MARK, table)
                .at(RoutingRule.OWN_PRIORITY + 4));
        return InternetAccess.isClosed(rules, List.of(routes),
                List.of(link(7, "mesh0", UP), link(8, "mesh1", UP | CARRIER), link(9, "wg1", UP | CARRIER)));
    }

    @ParameterizedTest
    @ValueSource(ints = {DefaultRoutes.TABLE, 51_821})
    void onlyARunningDaemonOpensTheWay(int table) {
        Route stopped = Route.via(7, ANY, 0, 1).inTable(table);

        assertThat(isClosed(table, stopped)).isTrue();
        assertThat(isClosed(table, stopped, Route.via(8, ANY, 0, 1).inTable(table))).isFalse();
        assertThat(isClosed(Route.MAIN_TABLE, stopped)).isFalse();
    }

    /** wg-quick(8) takes the first empty table from 51820 on. */
    @Test
    void anotherVpnsDefaultRouteIsNoDaemon() {
        Route others = new Route(ANY, 0, 9, 0, 51_821, RouteType.UNICAST, BOOT, null);

        assertThat(isClosed(DefaultRoutes.TABLE, others)).isTrue();
        assertThat(isClosed(51_821, others)).isTrue();
    }
}
