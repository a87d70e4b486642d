package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code meshd claim} opens exactly the claimed network, beside every firewall, and takes back exactly that. */
@NeedsLab
@Needs({"wg", "wg-quick", "wireguard-go"})
@Order(100)
class GatewayIT extends GatewayLab {
    /** Reload firewalls in the ways of their operators. */
    @ParameterizedTest
    @CsvSource({"none, nft flush ruleset", "nftables, nft flush chain inet filter forward", "ufw, ufw reload",
            "docker, iptables -F DOCKER-USER; iptables -A DOCKER-USER -j RETURN"})
    void claimedNetworkIsReachedAndAllIsRestored(String name, String reload) throws IOException {
        firewall(name);
        connect();
        String before = state();

        claim(LAN, LAN6);

        await(SOON, () -> "IPv4\n" + state(), () -> assertSucceeds(alpha.ping(PRINTER)));
        await(SOON, () -> "IPv6\n" + state(), () -> assertSucceeds(alpha.ping(PRINTER6)));
        String during = state();
        assertThat(during).isNotEqualTo(before);
        if (!name.equals("none")) {
            shell(reload).orThrow();
            await(SOON, "after " + reload, () -> assertThat(state()).isEqualTo(during));
            assertThat(alpha.pings(PRINTER)).isTrue();
        }

        office.meshd("claim", "--remove", LAN, LAN6).orThrow();

        assertThat(state()).isEqualTo(before);
        assertThat(alpha.pings(PRINTER)).isFalse();
    }

    @Test
    void aRenamedInterfaceKeepsItsRulesAndIsRestored() {
        connect();
        claim(LAN);
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER)));

        shell("ip link set lan0 down; ip link set lan0 name lan1; ip link set lan1 up").orThrow();

        await(SOON, () -> assertThat(shell("nft list ruleset").out())
                .containsPattern("iifname .*lan1.* ip daddr != 224.0.0.0/4 drop"));
        await(SOON, this::state, () -> assertSucceeds(alpha.ping(PRINTER)));
        office.meshd("down").orThrow();
        assertThat(shell("sysctl -n net.ipv4.conf.lan1.forwarding").out().strip()).isEqualTo("0");
    }

    @Test
    void rulesReturnThoughAFirewallReloadsDuringTheirRepair() throws IOException {
        firewall("nftables");
        connect();
        claim(LAN, LAN6);
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER6)));
        String during = state();

        shell("""
                chain='chain inet filter forward'
                nft flush $chain
                until nft list $chain | grep -q meshd; do :; done
                nft flush $chain
                """).orThrow();

        await(Duration.ofSeconds(10), () -> assertThat(state()).isEqualTo(during));
    }

    /** The phone listens, because some of these firewalls drop what does not answer the host. */
    @ParameterizedTest
    @CsvSource({"none, nft flush ruleset", "nftables, nft flush chain inet filter forward", "ufw, ufw reload",
            "docker, iptables -F DOCKER-USER; iptables -A DOCKER-USER -j RETURN"})
    @Tag("nightly")
    void phoneIsReachedAndAllIsRestored(String name, String reload) throws IOException {
        firewall(name);
        connect();
        String before = state();

        SystemCommands.Result added = office.meshd("peer", "add", "phone", "--endpoint",
                stranger.address() + ":51820", "--node-endpoint", office.seed()).orThrow();
        DeviceIT.startWireGuard(stranger, added.out().replace("[Interface]", "[Interface]\nListenPort = 51820"));
        alpha.meshd("approve", "office").orThrow();
        String phone = added.out().replaceAll("(?s).*\nAddress = ([0-9.]+)/.*", "$1");

        await(SOON, () -> added.err() + state(), () -> assertSucceeds(alpha.ping(phone)));
        assertThat(DeviceIT.pings(stranger, alpha.overlay(false))).as("from the phone\n" + state()).isTrue();
        String during = state();
        shell(reload).orThrow();
        await(SOON, "after " + reload, () -> assertThat(state()).isEqualTo(during));
        office.meshd("untrust", "phone").orThrow();
        await(SOON, () -> assertThat(state()).isEqualTo(before));
        stranger.run("wg-quick", "down", DeviceIT.file(stranger).toString());
    }

    @Test
    @Tag("story")
    void hostForwardsNothingElseAndKeepsItsAdvertisedRoutes() {
        connect();
        shell("ip -6 route add default via fe80::1 dev eth0 proto ra expires 1800").orThrow();
        stranger.run("sh", "-ec",
                "ip route add " + LAN + " via " + host.address() + "; ip -6 route add " + LAN6 + " via "
                        + host.address6())
                .orThrow();
        printer.run("sh", "-ec", "ip route add default via 192.168.50.2; ip -6 route add default via fd50::2")
                .orThrow();
        String before = state();

        claim(LAN, LAN6);

        await(SOON, () -> {
            assertSucceeds(alpha.ping(PRINTER));
            assertSucceeds(alpha.ping(PRINTER6));
        });
        for (String address : List.of(PRINTER, PRINTER6)) {
            assertThat(stranger.ping(address).status()).as(address).isNotZero();
        }
        assertThat(printer.ping(stranger.address()).status()).isNotZero();
        assertThat(shell("ip -6 route show default").out()).contains("fe80::1");

        // Docker starts.
        shell("sysctl -qw net.ipv4.ip_forward=1").orThrow();
        await(SOON, () -> assertSucceeds(stranger.ping(PRINTER)));
        assertThat(alpha.pings(PRINTER)).isTrue();
        office.meshd("claim", "--remove", LAN, LAN6).orThrow();
        assertThat(shell("sysctl -n net.ipv4.conf.lan0.forwarding").out()).as("Docker's").startsWith("1");

        shell("sysctl -qw net.ipv4.ip_forward=0 net.ipv4.conf.all.accept_redirects=0").orThrow();
        assertThat(state().replace("accept_redirects = 0", "accept_redirects = 1"))
                .isEqualTo(before.replace("accept_redirects = 0", "accept_redirects = 1"));
    }

    @ParameterizedTest
    @CsvSource({"prerouting, -350, daddr", "forward, 7, daddr", "postrouting, 300, daddr", "forward, 7, saddr"})
    @Tag("nightly")
    void unknownFirewallIsFoundInAnyHook(String hook, int priority, String end) {
        connect();
        claim(LAN);
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER)));
        // No reader of rules can tell what this does.
        host.nft("table inet odd { chain c { type filter hook %s priority %d; ip %s %s meta length > 1 drop; }; }"
                .formatted(hook, priority, end, PRINTER));

        assertThat(alpha.host().run("ping", "-c", "8", "-i", "0.5", "-W", "1", PRINTER).status()).isNotZero();

        await(Duration.ofSeconds(5), () -> assertThat(warnings()).contains(LAN, "come in and do not leave"));
        assertThat(office.meshd("doctor").out()).containsPattern("FAIL +forward-filter");
        shell("nft delete table inet odd").orThrow();
        await(Duration.ofSeconds(10), () -> assertThat(warnings()).isEqualTo("[]"));
    }

    @Test
    @Tag("nightly")
    void hostsOfTheLanBeginConnectionsBesideDockerAndNobodyComplains() throws IOException {
        firewall("docker");
        connect();
        printer.run("ip", "route", "add", "default", "via", "192.168.50.2").orThrow();
        office.meshd("claim", LAN).orThrow();
        alpha.meshd("approve", "office").orThrow();

        await(SOON, this::state, () -> assertSucceeds(printer.ping(alpha.overlay(false))));

        office.meshd("claim", "--remove", LAN).orThrow();
        await(SOON, () -> assertThat(alpha.meshd("doctor").out()).contains("meshd approve office --remove")
                .doesNotContainPattern("(WARN|FAIL) +(routes|prefixes|sources)"));
        assertThat(alpha.meshd("approve", "office", "--remove").orThrow().out()).contains("no longer reaches " + LAN);
        await(SOON, () -> assertThat(alpha.json("routes").toString()).doesNotContain(LAN));
        assertThat(alpha.pings(office.overlay(false))).isTrue();
    }

    @Test
    @Tag("nightly")
    void administratorIsToldThatEachMemberApprovesPublicAddresses() {
        alpha.up();
        office.meshd("join", alpha.meshd("invite").orThrow().out().strip()).orThrow();
        office.meshd("claim", "198.51.100.6/31").orThrow();

        assertThat(alpha.meshd("approve", "office").orThrow().err()).contains("public addresses (198.51.100.6/31)");
    }

    @Test
    @Tag("nightly")
    void aMemberInsideTheClaimedNetworkHasNoWarning() {
        connect();
        claim(LAN);
        MeshdHost server = new MeshdHost(printer, "");
        server.trust(office, "--seed", "192.168.50.2:51821");
        server.meshd("trust", "office", "--add", "--prefix", LAN).orThrow();
        office.trust(server);

        server.up();

        await(SOON, () -> assertThat(server.json("routes").toString()).contains("has its own route"));
        await(SOON, () -> assertThat(server.json("status").get("warnings").toString()).doesNotContain(LAN));
        assertThat(server.meshd("doctor").out()).doesNotContainPattern("(WARN|FAIL) +(routes|local-networks)");
    }

    @Test
    @Tag("nightly")
    void lanOfARouterThatUsesAnExitNodeReachesTheInternetAndNoPeer() {
        connect();
        stranger.run("ip", "address", "add", WEB + "/32", "dev", "lo").orThrow();
        alpha.host().run("ip", "route", "add", "default", "via", stranger.address()).orThrow();
        printer.run("ip", "route", "add", "default", "via", "192.168.50.2").orThrow();
        shell("sysctl -qw net.ipv4.ip_forward=1").orThrow();
        alpha.meshd("claim", "0.0.0.0/0").orThrow();

        await(SOON, () -> assertSucceeds(office.meshd("exit", "alpha")));

        await(SOON, this::state, () -> assertSucceeds(printer.ping(WEB)));
        assertThat(printer.ping(alpha.overlay(false)).status()).isNotZero();
        assertThat(alpha.json("status").get("warnings").toString()).contains("does not own " + PRINTER);
    }

    @Test
    void nothingIsLeftByADaemonThatStopsOrWasKilled() throws IOException {
        connect();
        office.meshd("down").orThrow();
        String stopped = state();
        office.up();
        claim(LAN);
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER)));

        office.kill9();
        office.up();
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER)));
        office.meshd("down").orThrow();

        assertThat(state()).isEqualTo(stopped);
        assertThat(office.host().log("state/meshd.log")).contains("forwards packets").doesNotContain("cannot restore");
        office.up();
        await(SOON, "after the next start", () -> assertSucceeds(alpha.ping(PRINTER)));

        office.kill9();
        office.meshd("down").orThrow();
        assertThat(state()).as("without a daemon").isEqualTo(stopped);

        Path nft = upWithNft("[ ! -e \"$0.fails\" ] || exit 1");
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER)));
        Path fails = Files.createFile(nft.resolveSibling("nft.fails"));
        assertThat(shell(office.line("down")).err()).contains("are left");
        Files.delete(fails);
        office.meshd("down").orThrow();
        assertThat(state()).as("after nft has failed").isEqualTo(stopped);
    }
}
