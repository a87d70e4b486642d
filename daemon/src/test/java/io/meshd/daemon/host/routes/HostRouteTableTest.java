package io.meshd.daemon.host.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.node.HostRoutes;
import io.meshd.node.HostRoutes.Network;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HostRouteTableTest {
    private static final int LAN = 2;
    private static final int VPN = 3;
    private static final int DOCKER = 4;
    private static final int MESH = 5;
    private static final int KERNEL = 6;
    private static final int OFFICE = 7;
    private static final Set<Integer> HERE = Set.of(MESH, KERNEL);
    private static final String ROUTER = "203.0.113.1";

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

    private static Map<Prefix, Network> read(List<Route> main, List<Route> beside, LocalAddress... addresses) {
        HostRouteTable table = new HostRouteTable();
        main.forEach(table::add);
        HostRoutes found = table.of(HERE, Set.of(MESH, OFFICE), List.of(addresses), beside,
                prefix -> !prefix.equals(prefix("10.43.0.0/16")));
        return found.prefixes();
    }

    @Test
    void tellsTheMeshFromOtherNetworks() {
        Route toOffice = Route.via(OFFICE, address("10.99.2.2"), 32, RouteKeeper.METRIC);
        Map<Prefix, Network> found = read(List.of(route("0.0.0.0/0", LAN, ROUTER), route("203.0.113.0/24", LAN, null),
                route("172.17.0.0/16", DOCKER, null), route("10.99.0.0/16", MESH, null), toOffice,
                route("10.99.3.3/32", KERNEL, null), route("10.43.0.0/16", MESH, null),
                Route.unreachable(address("10.44.0.0"), 16, RouteKeeper.METRIC),
                // The best of two routes counts.
                Route.via(MESH, address("192.168.7.0"), 24, RouteKeeper.METRIC), route("192.168.7.0/24", LAN, null)),
                List.of(), new LocalAddress(address("203.0.113.5"), 24, LAN, 0),
                new LocalAddress(address("10.99.1.1"), 16, MESH, 0),
                new LocalAddress(address("10.99.8.8"), 16, OFFICE, 0));

        assertThat(found).isEqualTo(Map.ofEntries(Map.entry(prefix("203.0.113.0/24"), Network.OTHER),
                Map.entry(prefix("172.17.0.0/16"), Network.OTHER), Map.entry(prefix("10.99.0.0/16"), Network.MESH),
                Map.entry(prefix("10.99.2.2/32"), Network.OTHER), Map.entry(prefix("10.99.3.3/32"), Network.MESH),
                Map.entry(prefix("10.43.0.0/16"), Network.OTHER), Map.entry(prefix("10.44.0.0/16"), Network.MESH),
                Map.entry(prefix("192.168.7.0/24"), Network.OTHER),
                Map.entry(prefix("203.0.113.5/32"), Network.INTERNET),
                Map.entry(prefix("10.99.8.8/32"), Network.OTHER)));
    }

    /** OpenVPN's redirect-gateway def1, with the route to its server, and a company's network beside it. */
    @Test
    void vpnThatTakesAllTrafficLeadsToTheInternet() {
        Map<Prefix, Network> found = read(List.of(route("0.0.0.0/0", LAN, ROUTER), route("0.0.0.0/1", VPN, "10.8.0.1"),
                route("128.0.0.0/1", VPN, "10.8.0.1"), route("198.51.100.9/32", LAN, ROUTER),
                route("198.18.0.0/24", VPN, "10.8.0.1"), route("192.0.2.0/24", DOCKER, "172.17.0.9")), List.of());

        assertThat(found).isEqualTo(Map.of(prefix("198.51.100.9/32"), Network.INTERNET,
                prefix("198.18.0.0/24"), Network.INTERNET, prefix("192.0.2.0/24"), Network.OTHER));
    }

    /** A private VPN with its own table, as Tailscale has, and wg-quick's default route in another one. */
    @Test
    void otherTablesCount() {
        assertThat(read(List.of(route("10.99.0.0/16", MESH, null)), List.of(route("192.168.60.0/24", VPN, null),
                route("0.0.0.0/0", LAN, null), route("10.42.0.0/16", MESH, null)))).isEqualTo(
                        Map.of(prefix("10.99.0.0/16"), Network.MESH, prefix("192.168.60.0/24"), Network.OTHER));
    }

    /** As Tailscale has with an exit node and access to local networks, to which it counts the mesh. */
    @Test
    void throwRouteLeavesTheDecisionToTheNextTable() {
        Route exempt = new Route(address("10.99.0.0"), 16, 0, 0, 52, RouteType.THROW, 3, null);
        assertThat(read(List.of(route("10.99.0.0/16", MESH, null)), List.of(exempt, route("0.0.0.0/0", VPN, null))))
                .isEqualTo(Map.of(prefix("10.99.0.0/16"), Network.MESH));
    }

    @Test
    void hostWithoutADefaultRouteReachesTheInternetByItsOtherRoutes() {
        List<Route> main = List.of(route("198.18.0.0/24", LAN, null), route("198.18.0.0/15", LAN, "198.18.0.254"),
                route("192.168.1.0/24", LAN, null), route("2001:db8:1::/64", LAN, null));

        assertThat(read(main, List.of())).isEqualTo(Map.of(prefix("198.18.0.0/24"), Network.INTERNET,
                prefix("198.18.0.0/15"), Network.INTERNET, prefix("192.168.1.0/24"), Network.OTHER,
                prefix("2001:db8:1::/64"), Network.OTHER));
    }

    @Test
    void tableOfTheWholeInternetIsTheInternet() {
        HostRouteTable table = new HostRouteTable();
        table.add(route("0.0.0.0/0", LAN, ROUTER));
        table.add(route("10.1.0.0/16", DOCKER, "172.17.0.9"));
        table.add(route("198.51.100.0/24", DOCKER, null));
        for (int i = 0; i < 100_000; i++) {
            table.add(route("%d.%d.%d.0/24".formatted(20 + i / 65_536, i / 256 % 256, i % 256), DOCKER, "172.17.0.9"));
        }

        assertThat(table.of(HERE, HERE, List.of(), List.of(), _ -> true).prefixes()).isEqualTo(
                Map.of(prefix("10.1.0.0/16"), Network.OTHER, prefix("198.51.100.0/24"), Network.OTHER));
    }
}
