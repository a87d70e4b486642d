package io.meshd.daemon.host.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import io.meshd.netio.firewall.Passage;
import io.meshd.netio.host.KernelForwarding.Changed;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class GatewayPlanTest {
    private static final int ETH0 = 2;
    private static final int LAN0 = 3;
    private static final int MESH0 = 4;
    private static final int OFFICE = 5;
    private static final List<Link> LINKS = List.of(link(ETH0, "eth0", ""), link(LAN0, "lan0", "bridge"),
            link(MESH0, "mesh0", "tun"), link(OFFICE, "mesh-office", "tun"), link(6, "a\"b", ""));
    private static final List<Route> ROUTES = List.of(route("0.0.0.0", 0, ETH0), route("::", 0, ETH0),
            route("192.168.50.0", 24, LAN0), route("10.99.0.0", 16, MESH0), route("0.0.0.0", 0, MESH0),
            route("10.7.0.0", 16, 6));

    private static Link link(int index, String name, String kind) {
        return new Link(index, name, 1, 1500, kind, 1);
    }

    private static Route route(String destination, int length, int link) {
        return new Route(InetAddress.ofLiteral(destination), length, link, 0, Route.MAIN_TABLE, RouteType.UNICAST, 3,
                null);
    }

    private static List<Prefix> prefixes(String... texts) {
        return Stream.of(texts).map(text -> Prefix.parse(text).orThrow()).toList();
    }

    private static GatewayPlan plan(String... networks) {
        return plan(ROUTES, networks);
    }

    private static GatewayPlan plan(List<Route> routes, String... networks) {
        GatewayPlan.Finder finder = new GatewayPlan.Finder(prefixes(networks));
        routes.forEach(finder::add);
        return finder.plan(LINKS, Set.of(MESH0), Set.of(MESH0, OFFICE), List.of());
    }

    @Test
    void onlyTheInterfacesOfTheNetworkForward() {
        assertThat(plan("192.168.50.0/24").devices(false)).containsExactly("lan0", "mesh0");
        assertThat(plan("0.0.0.0/0").devices(false)).containsExactly("eth0", "mesh0");
        assertThat(plan("172.16.0.0/16").devices(false)).as("behind the router").containsExactly("eth0", "mesh0");
        assertThat(plan("10.7.0.0/16").egresses()).as("a name that nft cannot read").isEmpty();
        assertThat(
                plan(List.of(route("198.51.100.0", 24, ETH0), route("192.168.50.0", 24, LAN0)), "0.0.0.0/0")
                        .devices(false))
                .as("without a default route").containsExactly("eth0", "mesh0");
        assertThat(plan("::/0").devices(false)).isEmpty();
        assertThat(plan("::/0").devices(true)).containsExactly("eth0", "mesh0");
        assertThat(plan("192.168.50.0/24").others()).containsExactly("mesh-office");
    }

    @Test
    void devicesArePassedOnWithinTheMeshOnly() {
        GatewayPlan plan = new GatewayPlan.Finder(List.of()).plan(LINKS, Set.of(MESH0), Set.of(MESH0, OFFICE),
                prefixes("10.99.0.16/32", "fd99::16/128"));
        Prefix phone = prefixes("10.99.0.16/32").getFirst();

        assertThat(plan.devices(false)).containsExactly("mesh0");
        assertThat(plan.devices(true)).containsExactly("mesh0");
        assertThat(plan.passages()).filteredOn(passage -> !passage.network().address().isV6())
                .isEqualTo(Passage.all(phone, "mesh0", "mesh0"));
    }

    @Test
    void addressesOfDevicesAreJoinedWithoutAnyOther() {
        assertThat(GatewayPlan.joined(prefixes("10.99.0.19/32", "10.99.0.16/32", "10.99.0.18/32", "10.99.0.17/32",
                "10.99.0.21/32", "10.99.0.22/32", "10.99.0.16/32", "fd99::10/128", "fd99::11/128")))
                .isEqualTo(prefixes("10.99.0.16/30", "10.99.0.21/32", "10.99.0.22/32", "fd99::10/127"));
        assertThat(GatewayPlan.joined(prefixes("0.0.0.0/1", "128.0.0.0/1"))).isEqualTo(prefixes("0.0.0.0/0"));
    }

    @Test
    void rulesDropWhatTheHostForwardsOnlyBecauseOfMeshd() {
        List<Prefix> networks = prefixes("192.168.50.0/24", "10.7.0.0/16", "::/0");
        GatewayRules rules = new GatewayRules("mesh0", List.of("mesh0"), List.of("mesh-office"), List.of("lan0"),
                networks, prefixes("10.99.0.16/31"), prefixes("192.168.50.0/24", "::/0"),
                new Changed(false, Set.of("lan0", "mesh0"), Set.of(), true, false));

        assertThat(rules.table().body()).contains("""
                iifname { "mesh0" } oifname != { "mesh0" } ip daddr { 192.168.50.0/24, 10.7.0.0/16 } accept
                iifname != { "mesh0" } oifname { "mesh0" } ip saddr { 192.168.50.0/24, 10.7.0.0/16 } accept
                iifname { "mesh0" } oifname { "mesh0" } ip daddr { 10.99.0.16/31 } accept
                iifname { "mesh0" } oifname { "mesh0" } ip saddr { 10.99.0.16/31 } accept
                iifname { "mesh0" } oifname != { "mesh0" } meta nfproto ipv6 accept
                iifname != { "mesh0" } oifname { "mesh0" } meta nfproto ipv6 ct state established,related accept
                iifname { "lan0" } oifname != { "mesh-office", "lan0" } ip daddr != 224.0.0.0/4 drop
                iifname { "mesh0" } oifname != { "mesh-office" } ip daddr != 224.0.0.0/4 drop
                iifname { "mesh-office" } accept
                oifname { "mesh-office" } accept
                iifname { "lan0" } oifname { "lan0" } accept
                ip6 daddr != ff00::/8 drop
                """).contains("""
                iifname { "mesh0" } oifname != { "mesh0" } ip daddr { 10.7.0.0/16 } accept
                iifname { "mesh0" } oifname != { "mesh0" } ip daddr { 192.168.50.0/24 } masquerade
                iifname { "mesh0" } oifname != { "mesh0" } meta nfproto ipv6 masquerade
                """).contains("oifname { \"mesh0\" } icmp type redirect drop");
        assertThat(new GatewayRules("mesh0", List.of("mesh0"), List.of(), List.of(), networks, List.of(), networks,
                Changed.NOTHING).table().body()).doesNotContain("drop");
    }
}
