package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A gateway overrides the defaults of other firewalls. It leaves their other rules in force, and gives advice. */
@NeedsLab
@Needs("python3")
@Tag("nightly")
class GatewayBlocksIT extends GatewayLab {
    private static final String CLOSED = "nft 'table inet %s { chain forward "
            + "{ type filter hook forward priority 0; policy drop; }; }'";
    static final String KILL_SWITCH = "! -o wg0 -j REJECT";
    static final String VPN = """
            nft 'table inet mullvad { chain forward { type filter hook forward priority 0; policy drop
                oifname wg0-mullvad accept; iifname wg0-mullvad ct state established accept; reject; }; }'
            """;

    static Stream<Arguments> blocks() {
        return Stream.of(Arguments.of("docker", "iptables -I DOCKER-USER -d CAMERA -j DROP"),
                Arguments.of("docker", "iptables -I DOCKER-USER -s CAMERA -j DROP"),
                Arguments.of("docker", "iptables -I DOCKER-USER -s CAMERA -j DROP; "
                        + "iptables -I DOCKER-USER -i lan0 ! -s " + LAN + " -j DROP"),
                Arguments.of("docker", "iptables -A FORWARD -d CAMERA -j DROP"),
                Arguments.of("docker", "ufw --force enable; ufw route deny to CAMERA"),
                Arguments.of("none", """
                        iptables -N LOGDROP; iptables -A LOGDROP -m limit --limit 1/min -j LOG
                        iptables -A LOGDROP -p udp -j REJECT; iptables -A LOGDROP -j DROP
                        iptables -A FORWARD -d CAMERA -j LOGDROP; iptables -A FORWARD -j LOGDROP
                        """),
                Arguments.of("none", """
                        nft 'table inet filter { chain logdrop { counter; meta l4proto udp reject; drop; }
                            chain forward { type filter hook forward priority 0; ip daddr CAMERA goto logdrop
                                jump logdrop; }; }'
                        """));
    }

    @ParameterizedTest
    @MethodSource("blocks")
    void blockedAddressStaysBlockedAndIsNoFault(String firewall, String block) throws IOException {
        firewall(firewall);
        shell("set -e\n" + block.replace("CAMERA", CAMERA)).orThrow();
        connect();
        addCamera();

        claim(LAN);

        listen(printer);
        await(SOON, this::state, () -> assertSucceeds(call(alpha.host(), PRINTER)));
        for (int i = 0; i < 3; i++) {
            assertThat(call(alpha.host(), CAMERA).status()).as(this::state).isNotZero();
        }
        assertSucceeds(call(host, CAMERA));
        assertThat(warnings()).isEqualTo("[]");
    }

    @Test
    void exitNodeObeysTheKillSwitchOfAnotherVpn() {
        shell("iptables -A FORWARD -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT; "
                + "iptables -A FORWARD ! -o wg0 -j REJECT").orThrow();
        connect();
        connectInternet();
        office.meshd("claim", "0.0.0.0/0").orThrow();
        useExitNode();

        assertThat(alpha.ping(WEB).status()).as(this::state).isNotZero();
        assertThat(warnings()).contains("0.0.0.0/0 are dropped by rule 2 of chain FORWARD");
        assertThat(office.meshd("doctor").out()).containsPattern("FAIL +forward-filter");
        shell("iptables -D FORWARD ! -o wg0 -j REJECT").orThrow();
        await(SOON, () -> assertSucceeds(alpha.ping(WEB)));
    }

    @Test
    void packetsToTheLanDoNotHideThatThoseToTheInternetAreDropped() {
        connect();
        printer.run("ip", "address", "add", WEB + "/32", "dev", "lo").orThrow();
        shell("ip route add default via " + PRINTER).orThrow();
        claim(LAN);
        office.meshd("claim", "0.0.0.0/0").orThrow();
        useExitNode();
        await(SOON, this::state, () -> assertSucceeds(alpha.ping(WEB)));

        shell("nft 'table inet own { chain forward { type filter hook forward priority 0; ip daddr " + LAN
                + " accept; iifname mesh0 drop; }; }'").orThrow();

        await(SOON, this::state, () -> {
            assertSucceeds(alpha.ping(PRINTER));
            assertThat(alpha.ping(WEB).status()).isNotZero();
            assertThat(warnings()).contains("0.0.0.0/0 are dropped");
        });
    }

    static Stream<Arguments> laterBlocks() {

        return Stream.of(Arguments.of("docker", "", "iptables -A FORWARD -d CAMERA -j DROP"),
                Arguments.of("none", CLOSED.formatted("filter"),
                        "nft add rule inet filter forward ip daddr CAMERA drop"));
    }

    @ParameterizedTest
    @MethodSource("laterBlocks")
    void exceptionsMoveBehindALaterBlockAndThenStay(String firewall, String setup, String block) throws IOException {
        firewall(firewall);
        shell(setup).orThrow();
        connect();
        addCamera();
        claim(LAN);
        await(SOON, this::state, () -> assertSucceeds(alpha.ping(CAMERA)));

        shell(block.replace("CAMERA", CAMERA)).orThrow();

        awaitOnlyThePrinter();
        assertThat(shell("nft add table ip other; timeout 4 nft monitor").out()).doesNotContain("meshd-mesh0");
    }

    private void awaitOnlyThePrinter() {
        await(SOON, this::state, () -> {
            assertThat(alpha.ping(CAMERA).status()).isNotZero();
            assertSucceeds(alpha.ping(PRINTER));
            assertThat(alpha.ping(CAMERA).status()).isNotZero();
        });
    }

    @Test
    void theTableOfAVpnIsNamedAndLeftAlone() {
        shell(VPN).orThrow();
        String table = shell("nft list table inet mullvad").out();
        connect();
        connectInternet();

        assertThat(office.meshd("claim", "0.0.0.0/0").orThrow().err()).contains("inet mullvad forward", "kill switch")
                .doesNotContain("accept");
        useExitNode();

        assertThat(alpha.ping(WEB).status()).as(this::state).isNotZero();
        assertThat(shell("nft list table inet mullvad").out()).isEqualTo(table);
        shell("nft delete table inet mullvad").orThrow();
        await(SOON, () -> assertSucceeds(alpha.ping(WEB)));
    }

    @Test
    void claimWaitsForASlowFirewallBeforeItNamesTheRule() throws IOException {
        shell(VPN).orThrow();
        connectLan();
        Path nft = upWithNft(
                "for one in \"$0\".slow*; do [ ! -e \"$one\" ] || { rm \"$one\"; sleep 1.3; break; }; done");
        for (int call = 0; call < 3; call++) {
            Files.createFile(nft.resolveSibling("nft.slow" + call));
        }

        assertThat(office.meshd("claim", LAN).orThrow().err()).contains("inet mullvad forward");
    }

    /** The second is the rule against strangers from Docker's manual, which also drops replies. */
    @ParameterizedTest
    @ValueSource(strings = {KILL_SWITCH, "-i lan0 ! -s 192.168.50.99 -j DROP"})
    void aRuleWithAConditionIsNamedAndTheAdviceKeepsEarlierBlocks(String rule) throws IOException {
        firewall("docker");
        shell("iptables -I DOCKER-USER " + rule + "; iptables -I DOCKER-USER -s " + CAMERA + " -j DROP").orThrow();
        connect();
        addCamera();

        assertThat(office.meshd("claim", LAN).orThrow().err()).contains("rule 2 of chain DOCKER-USER");
        alpha.meshd("approve", "office").orThrow();

        assertThat(alpha.pings(PRINTER)).isFalse();
        assertThat(shell("iptables -S DOCKER-USER").out()).doesNotContain("meshd");
        String advice = office.json("status").at("/warnings/0").asString();
        assertThat(office.check("forward-filter").get("remedy").asString()).contains(command(advice));
        shell(command(advice)).orThrow();
        awaitOnlyThePrinter();
        await(SOON, () -> assertThat(warnings()).isEqualTo("[]"));
    }

    @Test
    void settingsNameFurtherTablesOrEndAllExceptions() {
        shell(CLOSED.formatted("filter") + "; " + CLOSED.formatted("own")).orThrow();
        String tables = "nft list table inet filter; nft list table inet own";
        String untouched = shell(tables).out();
        connect();
        assertThat(office.meshd("claim", LAN).orThrow().err()).contains("inet own forward", "gateway.firewall_tables");
        alpha.meshd("approve", "office").orThrow();
        assertThat(shell("nft list table inet own").out()).doesNotContain("accept");

        set("firewall_tables = [\"own\"]");
        await(SOON, this::state, () -> assertSucceeds(alpha.ping(PRINTER)));

        set("firewall = \"off\"");
        await(SOON, () -> assertThat(shell(tables).out()).isEqualTo(untouched));
        await(SOON, () -> assertThat(warnings()).contains("inet own forward", "inet filter forward"));
        shell(command(office.json("status").at("/warnings/0").asString())).orThrow();
        await(SOON, this::state, () -> assertSucceeds(alpha.ping(PRINTER)));
    }

    private void set(String line) {
        shell("sed -i '/^\\[gateway\\]/a " + line + "' \"$MESHD/meshd.toml\"").orThrow();
        office.meshd("reload").orThrow();
    }

    @Test
    void theWarningNamesTheRuleOfEachFamily() {
        shell("iptables -I FORWARD -i mesh0 -j REJECT; ip6tables -I FORWARD -i mesh0 -j REJECT").orThrow();
        connect();

        office.meshd("claim", LAN, LAN6).orThrow();

        await(SOON, this::state, () -> assertThat(warnings()).contains(LAN, LAN6, "rule 1 of chain FORWARD of iptables",
                "rule 1 of chain FORWARD of ip6tables"));
    }
}
