package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.LabHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A gateway opens its claim in other firewalls, and leaves in force what the operator has blocked there. */
@NeedsLab
@Needs({"dbus-daemon", "firewalld", "python3", "ufw"})
@Tag("nightly")
class GatewayBlocksIT extends GatewayLab {
    private static final String WEB = "11.22.33.44";
    private static final String KILL_SWITCH = "! -o wg0 -j REJECT";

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
                        nft 'table inet own { chain logdrop { counter; meta l4proto udp reject; drop; }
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
        stranger.run("ip", "address", "add", WEB + "/32", "dev", "lo").orThrow();
        shell("ip route add default via " + stranger.address()).orThrow();
        office.meshd("claim", LAN, "0.0.0.0/0").orThrow();
        alpha.meshd("approve", "office").orThrow();

        await(SOON, () -> assertSucceeds(alpha.meshd("exit", "office")));

        await(SOON, this::state, () -> assertSucceeds(alpha.ping(PRINTER)));
        assertThat(alpha.ping(WEB).status()).as(this::state).isNotZero();
        assertThat(warnings()).contains("0.0.0.0/0 are dropped by rule", "of chain FORWARD").doesNotContain(LAN);
        assertThat(office.meshd("doctor").out()).containsPattern("FAIL +forward-filter");
        shell("iptables -D FORWARD ! -o wg0 -j REJECT").orThrow();
        await(SOON, () -> assertSucceeds(alpha.ping(WEB)));
    }

    static Stream<Arguments> laterBlocks() {
        String nft = "nft 'table inet own { chain forward { type filter hook forward priority 0; policy drop; }; }'";
        return Stream.of(Arguments.of("docker", "", "iptables -A FORWARD -d CAMERA -j DROP"),
                Arguments.of("docker", "iptables -I FORWARD " + KILL_SWITCH,
                        "iptables -D FORWARD " + KILL_SWITCH + "; iptables -I DOCKER-USER -d CAMERA -j DROP"),
                Arguments.of("none", nft, "nft add rule inet own forward ip daddr CAMERA drop"));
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
    void killSwitchBeforeABlockIsObeyedAndNamed() throws IOException {
        firewall("docker");
        shell("iptables -I DOCKER-USER -d " + CAMERA + " -j DROP; iptables -I FORWARD " + KILL_SWITCH).orThrow();
        connect();
        addCamera();
        office.meshd("claim", LAN).orThrow();
        alpha.meshd("approve", "office").orThrow();

        await(SOON, this::state, () -> assertThat(warnings()).contains(LAN + " are dropped by rule", "move each"));
        assertThat(alpha.ping(CAMERA).status()).as(this::state).isNotZero();
        assertThat(office.check("forward-filter").get("remedy").asText()).startsWith("move each");

        shell("iptables -D FORWARD " + KILL_SWITCH + "; iptables -I DOCKER-USER 2 " + KILL_SWITCH).orThrow();
        awaitOnlyThePrinter();
    }

    @Test
    void repliesPassDockersRuleAgainstStrangers() throws IOException {
        firewall("docker");
        shell("iptables -I DOCKER-USER -i lan0 ! -s 192.168.50.99 -j DROP; iptables -I DOCKER-USER -s " + CAMERA
                + " -j DROP").orThrow();
        connect();
        addCamera();

        claim(LAN);

        awaitOnlyThePrinter();
    }

    @Test
    void theWarningNamesTheRuleOfEachFamily() {
        shell("iptables -I FORWARD -i mesh0 -j REJECT; ip6tables -I FORWARD -i mesh0 -j REJECT").orThrow();
        connect();

        office.meshd("claim", LAN, LAN6).orThrow();

        await(SOON, this::state, () -> assertThat(warnings()).contains(LAN, LAN6, "rule 1 of chain FORWARD of iptables",
                "rule 1 of chain FORWARD of ip6tables"));
    }

    @Test
    void lanInAnotherZoneOfFirewalldBeginsConnections() throws IOException {
        firewall("firewalld");
        connect();
        printer.run("ip", "route", "add", "default", "via", "192.168.50.2").orThrow();
        shell("firewall-cmd --zone=internal --add-interface=lan0").orThrow();

        claim(LAN);

        listen(alpha.host());
        await(SOON, this::state, () -> assertSucceeds(call(printer, alpha.overlay(false))));
    }

    private static void listen(LabHost server) {
        server.start("server.log", "python3", "-c",
                "import socket\ns = socket.create_server(('', 8000))\nwhile True: s.accept()");
    }

    /** By TCP, because ufw forwards all echo requests. */
    private static SystemCommands.Result call(LabHost client, String address) {
        return client.run("python3", "-c", "import socket; socket.create_connection(('" + address + "', 8000), 2)");
    }
}
