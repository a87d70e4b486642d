package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatObject;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import tools.jackson.databind.JsonNode;

/**
 * The host's routes must match the mesh: when owners, trust or the host's network change, and after crashes. Each test
 * has a new host a; its peer b runs all the time.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(5)
class RoutesIT {
    private static final String PREFIX = "10.42.7.0/24";
    private static final String ADDRESS = "10.42.7.1";
    private static final String ANYWHERE = "203.0.113.9";
    private static final Duration SOON = Duration.ofSeconds(5);

    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost b = new MeshdHost(lab.host("b"), "");
    private MeshdHost a;
    private int hosts;

    @BeforeEach
    void begin() {
        a = new MeshdHost(lab.host("a" + ++hosts), "");
        if (!b.isRunning()) {
            b.up();
        }
        b.untrustAll();
        claim("");
    }

    @AfterEach
    void end() {
        if (a.isRunning()) {
            a.kill9();
        }
    }

    /** Changes what b says that it owns. */
    private void claim(String prefixes) {
        b.configure(prefixes);
        b.meshd("reload").orThrow();
    }

    /** Lets b own this prefix, of which a hears when they meet. */
    private void trust(String prefix) {
        claim("prefixes = [\"" + prefix + "\"]");
        a.trust(b, "--prefix", prefix);
    }

    /** Makes b contact a. */
    private void meet() {
        b.trust(a, "--seed", a.seed());
    }

    private String way(String to) {
        SystemCommands.Result result = a.host().run("ip", "route", "get", to);
        return result.out() + result.err();
    }

    private void awaitWay(String to, String words) {
        await(SOON, () -> assertThat(way(to)).contains(words));
    }

    private JsonNode route(String prefix) {
        for (JsonNode route : a.json("routes").get("routes")) {
            if (route.get("prefix").asString().equals(prefix)) {
                return route;
            }
        }
        throw new AssertionError("no route " + prefix);
    }

    private String warnings() {
        return a.json("status").get("warnings").toString();
    }

    private void startWithDefaultRoute() {
        a.host().run("ip", "route", "add", "default", "via", lab.host("gateway").address()).orThrow();
        trust("0.0.0.0/0");
        a.up();
        assertThat(way(ANYWHERE)).as("before its owner was seen").contains("mesh0");
        meet();
        await(SOON, () -> assertThatObject(route("0.0.0.0/0").get("reason")).matches(JsonNode::isNull, "null"));
    }

    private void startWithPrefix() {
        trust(PREFIX);
        a.up();
        meet();
        awaitWay(ADDRESS, "mesh0");
    }

    @Test
    void defaultRouteWhoseOwnerLeftLeaksNowhere() {
        startWithDefaultRoute();
        assertThat(way(b.host().address())).as("own datagrams and neighbours").contains("eth0");

        b.meshd("down").orThrow();

        await(SOON, () -> assertThat(warnings()).contains("no connection to the internet"));
        assertThat(way(ANYWHERE)).as("the node answers that there is no way").contains("mesh0");
        assertThat(way(b.host().address())).contains("eth0");

        b.up();

        await(SOON, () -> assertThat(warnings()).doesNotContain("no connection to the internet"));

        a.meshd("untrust", "b").orThrow();

        awaitWay(ANYWHERE, "eth0");
        assertThat(a.host().run("ip", "rule").out()).doesNotContain("suppress_prefixlength");
    }

    @Test
    void rulesOfTheDefaultRouteThatOthersRemoveArePutBackInTheirOrder() {
        startWithDefaultRoute();
        String rules = a.host().run("ip", "rule").out();

        a.host().run("ip", "rule", "del", "not", "fwmark", "0x6d", "table", "31790").orThrow();

        awaitWay(ANYWHERE, "mesh0");
        await(SOON, () -> a.host().run("ip", "rule").out(),
                () -> assertThat(kinds(a.host().run("ip", "rule").out())).isEqualTo(kinds(rules)));
    }

    /** The rules without the numbers that the kernel chose. */
    private static List<String> kinds(String rules) {
        return rules.lines().map(line -> line.replaceFirst("^[0-9]+:", "").strip()).toList();
    }

    @Test
    @Tag("nightly")
    void anotherDaemonOnThisHostLeavesTheDefaultRouteAlone() throws IOException {
        startWithDefaultRoute();
        LabHost host = a.host();
        Path home = lab.folder().resolve("second");
        List<String> second = new ArrayList<>(a.command());
        second.set(second.indexOf("--home") + 1, home.toString());

        Files.createDirectories(home);
        Files.writeString(home.resolve("meshd.toml"), """
                [node]
                name = "second"
                listen_port = 51822
                [tun]
                name = "mesh1"
                """);
        host.start("monitor.log", "ip", "monitor", "route");
        run(second, "up", "--detach");
        run(second, "trust", b.publicKeyLine(), "--name", "b");
        run(second, "untrust", "b");

        assertThat(host.run("ip", "link", "show", "mesh1").status()).isZero();
        assertThat(host.run("ip", "route", "show", "table", "31790").out()).contains("default dev mesh0");
        assertThat(host.log("monitor.log")).doesNotContain("Deleted default");

        run(second, "down");

        assertThat(host.run("ip", "rule").out()).contains("suppress_prefixlength");
        assertThat(way(ANYWHERE)).contains("mesh0");
    }

    private void run(List<String> daemon, String... arguments) {
        List<String> words = new ArrayList<>(daemon);
        words.addAll(List.of(arguments));
        a.host().run(words.toArray(String[]::new)).orThrow();
    }

    @Test
    void routeThatSomebodyElseTookIsNotInstalledAndIsAWarning() {
        startWithPrefix();

        a.host().run("ip", "route", "replace", PREFIX, "dev", "eth0").orThrow();

        await(SOON, () -> assertThatObject(route(PREFIX)).matches(json -> !json.get("installed").asBoolean(),
                "not installed"));
        assertThat(route(PREFIX).get("reason").asString()).contains(PREFIX);
        assertThat(warnings()).contains(PREFIX);

        a.host().run("ip", "route", "del", PREFIX, "dev", "eth0").orThrow();

        awaitWay(ADDRESS, "mesh0");
        await(SOON,
                () -> assertThatObject(route(PREFIX)).matches(json -> json.get("installed").asBoolean(), "installed"));
        await(SOON, () -> assertThat(warnings()).doesNotContain(PREFIX));
    }

    @Test
    void prefixOfAPeerThatIsNoLongerTrustedLeaksNowhere() {
        a.host().run("ip", "route", "add", "default", "via", lab.host("gateway").address()).orThrow();
        startWithPrefix();

        a.meshd("untrust", "b").orThrow();

        awaitWay(ADDRESS, "No route to host");
        assertThat(a.json("routes").get("routes")).isEmpty();

        a.meshd("down").orThrow();

        assertThat(way(ADDRESS)).as("nothing is left behind").contains("eth0");
    }

    @Test
    void routesThatAKilledDaemonLeftAreRemovedByTheNextOne() {
        a.host().run("ip", "route", "add", "default", "via", lab.host("gateway").address()).orThrow();
        trust(PREFIX);
        a.up();
        awaitWay(ADDRESS, "No route to host");
        a.kill9();
        a.meshd("untrust", "b").orThrow();
        assertThat(way(ADDRESS)).contains("No route to host");

        a.up();

        awaitWay(ADDRESS, "eth0");
    }

    @Test
    void downRemovesWhatAKilledDaemonLeft() {
        a.host().run("ip", "route", "add", "default", "via", lab.host("gateway").address()).orThrow();
        a.host().makeOrdinary();
        trust(PREFIX);
        a.up();
        awaitWay(ADDRESS, "No route to host");
        await(Duration.ofSeconds(10),
                () -> assertThat(a.host().run("cat", "/etc/hosts").out()).contains(a.name() + ".mesh"));
        a.kill9();
        a.host().run("nft", "table netdev meshd_names_mesh0; table inet meshd_devices_mesh0; "
                + "table netdev meshd_names_eth0").orThrow();

        assertThat(a.meshd("down").orThrow().out()).contains("which a killed daemon had left");

        assertThat(way(ADDRESS)).contains("eth0");
        assertThat(a.host().run("nft", "list", "tables").out()).isEqualTo("table netdev meshd_names_eth0\n");
        assertThat(a.host().run("cat", "/etc/hosts").out()).isEqualTo("127.0.0.1 localhost\n");
    }

    /** Routes and rules in the form that earlier versions left behind when they were killed. */
    @Test
    void routesAndRulesOfAnOlderVersionAreRemoved() throws IOException {
        trust("0.0.0.0/0");
        Files.createDirectories(a.host().home().resolve("state"));
        Files.writeString(a.host().home().resolve("state/routes"), "0.0.0.0/0\n" + PREFIX + "\n");
        a.host().run("ip", "route", "add", "unreachable", PREFIX, "proto", "161").orThrow();
        a.host().run("ip", "route", "add", "unreachable", "default", "table", "51821", "proto", "161").orThrow();
        a.host().run("ip", "rule", "add", "not", "fwmark", "0x6d657368", "table", "51821", "protocol", "161").orThrow();
        a.host().run("ip", "rule", "add", "table", "main", "suppress_prefixlength", "0", "protocol", "161").orThrow();

        a.up();

        await(SOON, () -> a.host().run("ip", "rule").out(),
                () -> assertThat(
                        a.host().run("ip", "rule").out().lines().filter(rule -> rule.contains("31790")).toList())
                        .isEqualTo(List.of("31794:\tnot from all fwmark 0x6d lookup 31790")));
        await(SOON, () -> assertThat(a.host().run("ip", "route", "show", "table", "31790").out())
                .doesNotContainPattern("unreachable default proto 161 *\n"));
        assertThat(a.host().run("ip", "route", "show", "table", "31790").out()).contains("default dev mesh0")
                .contains("unreachable default proto 161 metric 2");
        assertThat(a.host().run("ip", "route").out()).doesNotContain(PREFIX);

        a.meshd("untrust", "b").orThrow();

        await(SOON, () -> assertThat(a.host().run("ip", "rule").out()).doesNotContain("31790"));
    }

    @Test
    void peerWinsAgainstAContainerNetworkInTheRangeOfTheMesh() {
        a.trust(b);
        a.up();
        meet();
        String address = b.overlay(false);
        await(SOON, () -> assertSucceeds(a.ping(address)));

        a.host().run("ip", "link", "add", "docker1", "type", "bridge").orThrow();
        a.host().run("ip", "addr", "add", beside(address) + "/24", "dev", "docker1").orThrow();
        a.host().run("ip", "link", "set", "docker1", "up").orThrow();

        awaitWay(address, "mesh0");
        assertThat(a.pings(address)).isTrue();
        assertThat(route(address + "/32").get("installed").asBoolean()).isTrue();

        a.meshd("untrust", "b").orThrow();

        awaitWay(address, "docker1");
    }

    private static String beside(String address) {
        return address.replaceFirst("[0-9]+$", address.endsWith(".254") ? "253" : "254");
    }

    /** NetworkManager gives an interface's routes its own metrics, 100 or 600. */
    @Test
    void networkThatTheHostIsInWinsAgainstThePrefixOfAPeer() {
        String gateway = lab.host("gateway").address();
        String network = gateway.replaceFirst("[0-9]+$", "0") + "/24";
        a.host().run("ip", "route", "add", network, "dev", "eth0", "metric", "600").orThrow();
        a.host().run("ip", "route", "del", network, "dev", "eth0", "proto", "kernel").orThrow();
        trust(network);
        a.up();
        meet();

        await(SOON, () -> assertThat(route(network).get("reason").asString()).contains("eth0"));
        assertThat(way(gateway)).contains("eth0");
        assertThat(route(network).get("installed").asBoolean()).isFalse();
        await(SOON, "the peer is in that network too", () -> assertThat(warnings()).doesNotContain(network));

        b.meshd("down").orThrow();

        await(SOON, () -> assertThat(warnings()).doesNotContain("is not used"));
        assertThat(way(gateway)).as("when the peer is gone").contains("eth0");
    }

    @Test
    void prefixOfAPeerDoesNotTakeTheRouterOfThisHostAway() {
        String gateway = lab.host("gateway").address();
        a.host().run("ip", "route", "add", "default", "via", gateway).orThrow();
        trust(gateway + "/32");
        a.up();
        meet();

        await(SOON, () -> assertThat(warnings()).contains("is not used"));
        assertThat(way(gateway)).contains("eth0");
        assertThat(route(gateway + "/32").get("installed").asBoolean()).isFalse();
    }

    @Test
    void prefixOfAFormerPeerDoesNotTakeTheRouterOfANewNetworkAway() {
        startWithPrefix();
        a.meshd("untrust", "b").orThrow();
        awaitWay(ADDRESS, "No route to host");

        a.host().run("ip", "addr", "add", "10.42.200.1/16", "dev", "eth0").orThrow();

        awaitWay(ADDRESS, "eth0");
        a.host().run("ip", "route", "add", "default", "via", ADDRESS).orThrow();
    }

    @Test
    void prefixOfAFormerPeerThatAnotherProgramTookHoldsUpNoOtherRoute() {
        startWithPrefix();
        a.meshd("untrust", "b").orThrow();
        awaitWay(ADDRESS, "No route to host");
        a.host().run("ip", "route", "replace", PREFIX, "dev", "eth0", "metric", "9000").orThrow();

        a.trust(b, "--prefix", "10.43.7.0/24");

        awaitWay("10.43.7.1", "No route to host");
        assertThat(warnings()).doesNotContain("cannot set the routes");
    }

    @Test
    void whereIpv6IsOffIpv4WorksWithAWarning() {
        a.host().run("sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=1", "net.ipv6.conf.default.disable_ipv6=1")
                .orThrow();
        trust(PREFIX);
        a.up();
        meet();

        awaitWay(ADDRESS, "mesh0");
        assertThat(warnings()).contains("no IPv6 address in the mesh").doesNotContain("is not installed");
        assertThat(a.meshd("doctor").out()).doesNotContain("is not installed");
        String missing = b.json("routes").get("routes").findValuesAsString("prefix").stream()
                .filter(one -> one.contains(":"))
                .findFirst().orElseThrow().replace("/128", "");
        await(SOON, () -> assertThat(b.host().run("timeout", "2", "bash", "-c", "</dev/tcp/" + missing + "/80").err())
                .as("programs that try IPv6 first go on at once").contains("Connection refused"));
    }

    @Test
    void packetsFollowTheHostsDefaultRouteToAnotherInterface() {
        LabHost gateway = lab.host("gateway");
        gateway.run("sysctl", "-qw", "net.ipv4.ip_forward=1").orThrow();
        twoNetworks(gateway);
        a.trust(b);
        a.up();
        b.trust(a, "--seed", "192.0.2.2:51821");
        String address = b.overlay(false);
        await(SOON, () -> assertSucceeds(a.ping(address)));

        a.host().run("ip", "route", "replace", "default", "via", "192.0.2.33", "dev", "up1").orThrow();

        String pings = a.host().run("ping", "-n", "-q", "-c", "20", "-i", "0.05", "-W", "1", address).out();
        assertThat(pings).as("within a second").containsPattern("([5-9]|1[0-9]|20) received");
    }

    /**
     * Host a has two uplinks to the gateway, and its service address is on the loopback interface; b is behind the
     * gateway.
     */
    private void twoNetworks(LabHost gateway) {
        a.host().run("ip", "link", "del", "eth0").orThrow();
        a.host().run("ip", "addr", "add", "192.0.2.2/32", "dev", "lo").orThrow();
        for (int i = 0; i < 2; i++) {
            String name = "up" + i;
            a.host().run("ip", "link", "add", name, "type", "veth", "peer", "name", name, "netns", gateway.namespace())
                    .orThrow();
            int base = 16 + 16 * i;
            a.host().run("ip", "addr", "add", "192.0.2." + (base + 2) + "/28", "dev", name).orThrow();
            gateway.run("ip", "addr", "add", "192.0.2." + (base + 1) + "/28", "dev", name).orThrow();
            a.host().run("ip", "link", "set", name, "up").orThrow();
            gateway.run("ip", "link", "set", name, "up").orThrow();
        }
        a.host().run("ip", "route", "add", "default", "via", "192.0.2.17").orThrow();
        gateway.run("ip", "route", "add", "192.0.2.2", "via", "192.0.2.18").orThrow();
        b.host().run("ip", "route", "add", "192.0.2.0/24", "via", gateway.address()).orThrow();
    }
}
