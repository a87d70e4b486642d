package io.meshd.daemon.host.exit;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ExitBypassesTest {
    private static final int UPLINK = 2;
    private static final int CARD = 5;
    private static final int DHCP = 16;

    private final ExitBypasses bypasses = new ExitBypasses(
            List.of(new InetSocketAddress(InetAddress.ofLiteral("198.51.100.53"), 53)), List.of(CARD),
            List.of(own("198.51.100.7"), own("2001:db8:1::7")));

    ExitBypassesTest() {
        add("0.0.0.0/0", true, UPLINK, DHCP);
    }

    private static LocalAddress own(String address) {
        return new LocalAddress(InetAddress.ofLiteral(address), 0, UPLINK, 0);
    }

    private void add(String text, boolean hasGateway, int index, int protocol) {
        Prefix prefix = Prefix.parse(text).orThrow();
        InetAddress gateway = InetAddress.ofLiteral(prefix.address().isV6() ? "fe80::1" : "192.168.1.1");
        bypasses.add(new Route(prefix.address().toInetAddress(), prefix.length(), index, 0, Route.MAIN_TABLE,
                RouteType.UNICAST, protocol, hasGateway ? gateway : null));
    }

    @ParameterizedTest
    @CsvSource({"203.0.113.0/24, true", "203.0.113.80/32, true", "0.0.0.0/1, true", "128.0.0.0/1, false",
            "10.0.0.0/7, false", "2000::/3, true", "2001:db8::/32, false", "198.51.100.52/31, true",
            "203.0.113.0/24, false", "203.0.113.80/32, false", "2001:db8:2::/64, false"})
    void aRouteToTheInternetIsNamed(String prefix, boolean hasGateway) {
        add(prefix, hasGateway, UPLINK, DHCP);

        assertThat(bypasses.warning()).startsWith("packets to " + prefix + " bypass the exit node");
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.0/8, true", "100.64.0.0/10, true", "169.254.169.254/32, true", "224.0.0.0/4, false",
            "198.51.100.0/24, false", "198.51.100.53/32, true", "2001:db8:1::/64, false", "fd00::/8, true",
            "2001:db8:1::/56, true"})
    void ordinaryRoutesAreNoBypass(String prefix, boolean hasGateway) {
        add(prefix, hasGateway, UPLINK, DHCP);

        assertThat(bypasses.warning()).isNull();
    }

    @ParameterizedTest
    @ValueSource(ints = {Route.STATIC_PROTOCOL, Route.OWN_PROTOCOL})
    void routesOfTheOperatorAndOfTheMeshAreWanted(int protocol) {
        add("203.0.113.0/24", true, UPLINK, protocol);

        assertThat(bypasses.warning()).isNull();
    }

    /** A client ignores the router option beside option 121 (RFC 3442). */
    @Test
    void aNetworkNeedNotGiveADefaultRoute() {
        add("0.0.0.0/1", true, CARD, DHCP);
        add("128.0.0.0/1", true, CARD, DHCP);

        assertThat(bypasses.warning()).startsWith("packets to 0.0.0.0/1, 128.0.0.0/1 bypass");
    }

    @Test
    void routesOfAnotherVpnAreWanted() {
        add("203.0.113.0/24", true, UPLINK + 1, DHCP);

        assertThat(bypasses.warning()).isNull();
    }

    @Test
    void anotherVpnThatTakesAllPacketsIsNamed() {
        add("0.0.0.0/1", false, UPLINK + 1, DHCP);

        assertThat(bypasses.warning()).startsWith("packets to 0.0.0.0/1 bypass");
    }

    @Test
    void aPublicRouterOutsideTheHostsPrefixIsNoBypass() {
        bypasses.add(
                new Route(InetAddress.ofLiteral("0.0.0.0"), 0, UPLINK, 0, Route.MAIN_TABLE, RouteType.UNICAST, DHCP,
                        InetAddress.ofLiteral("203.0.113.1")));
        add("203.0.113.1/32", false, UPLINK, DHCP);
        add("203.0.113.2/32", false, UPLINK, Route.KERNEL_PROTOCOL);

        assertThat(bypasses.warning()).isNull();
    }

    @Test
    void manyRoutesMakeAShortWarning() {
        for (int i = 0; i < 200; i++) {
            add("203.0.113." + i + "/32", true, UPLINK, DHCP);
        }

        assertThat(bypasses.warning()).contains("203.0.113.2/32 and others bypass");
    }
}
