package io.meshd.daemon.host.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClaimedNetworksTest {
    private static final int UPLINK = 2;
    private static final int LAN = 3;
    private static final int MESH = 4;
    private static final int ETHERNET = 1;
    private static final int RUNNING = 0x10041;
    private static final int WITHOUT_CARRIER = 0x1;
    private static final Prefix CLAIM = prefix("192.168.50.0/24");
    private static final Route DEFAULT = route("0.0.0.0/0", UPLINK, "203.0.113.1");
    private static final LocalAddress LAN_ADDRESS = new LocalAddress(address("192.168.50.1"), 24, LAN, 0);

    private final Set<Prefix> known = new HashSet<>();

    private static Prefix prefix(String text) {
        return Prefix.parse(text).orThrow();
    }

    private static InetAddress address(String text) {
        return IpAddress.parse(text).orThrow().toInetAddress();
    }

    private static Route route(String destination, int interfaceIndex, @Nullable String gateway) {
        Prefix prefix = prefix(destination);
        return new Route(prefix.address().toInetAddress(), prefix.length(), interfaceIndex, 0, Route.MAIN_TABLE,
                RouteType.UNICAST, Route.KERNEL_PROTOCOL, gateway == null ? null : address(gateway));
    }

    private Set<Prefix> lost(int lanFlags, List<LocalAddress> addresses, Route... routes) {
        return lost(List.of(CLAIM), lanFlags, addresses, routes);
    }

    private Set<Prefix> lost(List<Prefix> claims, int lanFlags, List<LocalAddress> addresses, Route... routes) {
        ClaimedNetworks networks = new ClaimedNetworks(claims, known);
        List.of(routes).forEach(networks::add);
        return networks.lost(List.of(), List.of(new Link(UPLINK, "eth0", RUNNING, 1_500, "", ETHERNET),
                new Link(LAN, "eth1", lanFlags, 1_500, "", ETHERNET),
                new Link(MESH, "mesh0", RUNNING, 1_420, "tun", ETHERNET)), addresses, Set.of(MESH));
    }

    @Test
    void networkIsLostWithoutCarrierAndReturnsWithIt() {
        Route route = route("192.168.50.0/24", LAN, null);
        assertThat(lost(RUNNING, List.of(LAN_ADDRESS), DEFAULT, route)).isEmpty();
        assertThat(lost(WITHOUT_CARRIER, List.of(LAN_ADDRESS), DEFAULT, route)).containsExactly(CLAIM);
        assertThat(lost(0, List.of(LAN_ADDRESS), DEFAULT)).as("switched off").containsExactly(CLAIM);
        assertThat(lost(RUNNING, List.of(LAN_ADDRESS), DEFAULT, route)).isEmpty();
    }

    @Test
    void networkIsLostWithItsRouteAlthoughTheDefaultRouteRemains() {
        assertThat(lost(RUNNING, List.of(), DEFAULT, route("192.168.50.0/24", UPLINK, "203.0.113.7"))).isEmpty();
        assertThat(lost(RUNNING, List.of(), DEFAULT)).containsExactly(CLAIM);
    }

    @Test
    void networkThatNeverHadRouteOfItsOwnStaysClaimed() {
        assertThat(lost(RUNNING, List.of(), DEFAULT)).isEmpty();
        assertThat(lost(RUNNING, List.of())).isEmpty();
        assertThat(lost(RUNNING, List.of(), route("192.168.50.0/24", MESH, null))).isEmpty();
    }

    @Test
    void partOfNetworkIsEnough() {
        assertThat(lost(List.of(prefix("192.168.0.0/16")), RUNNING, List.of(LAN_ADDRESS))).isEmpty();
        assertThat(lost(List.of(prefix("192.168.50.7/32")), RUNNING, List.of(LAN_ADDRESS))).isEmpty();
    }

    @Test
    void exitNodeAlwaysClaimsDefaultRoutes() {
        assertThat(lost(List.of(prefix("0.0.0.0/0"), prefix("::/0")), 0, List.of())).isEmpty();
    }
}
