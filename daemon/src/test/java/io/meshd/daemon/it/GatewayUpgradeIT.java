package io.meshd.daemon.it;

import static io.meshd.daemon.it.GatewayBlocksIT.KILL_SWITCH;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.ReleasedMeshd;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/** A gateway of version 0.3.0 is upgraded beside each firewall with which that version was tested. */
@NeedsLab
@Needs("python3")
class GatewayUpgradeIT extends GatewayLab {
    private static final String STRANGERS = "iptables -I DOCKER-USER -i lan0 ! -s 192.168.50.99 -j DROP";
    private static final String BLOCK = "iptables -I DOCKER-USER -s CAMERA -j DROP";

    private final ReleasedMeshd earlier = new ReleasedMeshd(ReleasedMeshd.Version.TAKEOVERS, host);

    @BeforeEach
    void begin() {
        assumeTrue(ReleasedMeshd.Version.TAKEOVERS.isThere(), ReleasedMeshd.MISSING);
    }

    /** Setups that are open by the present rule too. */
    static Stream<Arguments> usual() {
        return Stream.concat(Stream.of("none", "nftables", "ufw", "docker").map(name -> Arguments.of(name, "")),
                GatewayBlocksIT.blocks());
    }

    @ParameterizedTest
    @MethodSource("usual")
    @Tag("nightly")
    void theLanStaysOpenWithoutANote(String firewall, String rules) throws IOException {
        upgrade(firewall, rules);

        assertThat(notes()).isEmpty();
    }

    /** Setups that a new gateway would leave closed. */
    static Stream<Arguments> unusual() {
        return Stream.of(Arguments.of("firewalld", ""),
                Arguments.of("docker", "iptables -I FORWARD " + KILL_SWITCH),
                Arguments.of("docker", "iptables -I DOCKER-USER " + KILL_SWITCH + "; " + BLOCK),
                Arguments.of("none", "iptables -A FORWARD -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT; "
                        + "iptables -A FORWARD " + KILL_SWITCH),
                Arguments.of("none", """
                        nft 'table inet own { chain logdrop { counter; meta l4proto udp reject; drop; }
                            chain forward { type filter hook forward priority 0; ip daddr CAMERA goto logdrop
                                jump logdrop; }; }'
                        """),
                Arguments.of("none", "nft 'table inet own { chain forward { type filter hook forward priority 0; "
                        + "policy drop; ip daddr CAMERA drop; }; }'"));
    }

    @ParameterizedTest
    @MethodSource("unusual")
    @Tag("nightly")
    void theLanStaysOpenAndANoteHasTheLastingRule(String firewall, String rules) throws IOException {
        upgrade(firewall, rules);
        assertThat(office.meshd("status").out()).contains("note:");

        shell(command(notes())).orThrow();

        await(SOON, () -> assertThat(notes()).as(this::state).isEmpty());
        assertOpen(rules);
    }

    /** Beside this version of firewalld, meshd 0.3.0 opens only this direction. */
    @Test
    @Tag("nightly")
    void aLanInAnotherZoneOfFirewalldStillBeginsConnections() throws IOException {
        firewall("firewalld");
        connectLan();
        printer.run("ip", "route", "add", "default", "via", "192.168.50.2").orThrow();
        shell("firewall-cmd --zone=internal --add-interface=lan0").orThrow();
        listen(alpha.host());
        startEarlier(LAN);
        alpha.meshd("trust", "office", "--prefix", LAN, "--add").orThrow();
        await(SOON, this::state, () -> assertSucceeds(call(printer, alpha.overlay(false))));

        earlier.meshd("down");
        office.up();

        await(SOON, this::state, () -> assertSucceeds(call(printer, alpha.overlay(false))));
    }

    @Test
    void onlyTheClaimFromBeforeTheUpgradeKeepsItsExceptionInDockersChain() throws IOException {
        upgrade("docker", STRANGERS + "; " + BLOCK);
        office.meshd("down").orThrow();
        office.up();
        assertOpen(BLOCK);
        assertThat(notes()).contains("DOCKER-USER");

        shell("iptables -I FORWARD " + KILL_SWITCH).orThrow();
        assertThat(call(alpha.host(), PRINTER).status()).isNotZero();
        await(SOON, this::state, () -> assertThat(warnings()).contains("rule 1 of chain FORWARD"));
        assertThat(notes()).isEmpty();
        shell("iptables -D FORWARD " + KILL_SWITCH).orThrow();

        office.meshd("claim", "--remove", LAN).orThrow();

        assertThat(office.meshd("claim", LAN).orThrow().err()).contains("DOCKER-USER");
        assertThat(shell("iptables -S DOCKER-USER").out()).doesNotContain("meshd");
    }

    @Test
    @Tag("nightly")
    void theKillSwitchOfAVpnClosesTheExitNode() {
        connectLan();
        connectInternet();
        shell(GatewayBlocksIT.VPN).orThrow();
        startEarlier("0.0.0.0/0");
        useExitNode();
        await(SOON, this::state, () -> assertSucceeds(alpha.ping(WEB)));

        // Its exceptions stay in the table.
        office.kill9();
        office.up();

        await(SOON, () -> assertThat(warnings()).contains("kill switch"));
        await(SOON, () -> assertSucceeds(office.ping(alpha.overlay(false))));
        assertThat(alpha.ping(WEB).status()).as(this::state).isNotZero();
    }

    private void upgrade(String firewall, String rules) throws IOException {
        firewall(firewall);
        connectLan();
        addCamera();
        listen(printer);
        shell("set -e\n" + rules.replace("CAMERA", CAMERA)).orThrow();
        startEarlier(LAN);
        alpha.meshd("trust", "office", "--prefix", LAN, "--add").orThrow();
        assertOpen(rules);

        earlier.meshd("down");
        office.up();

        assertOpen(rules);
        // The counters may have seen only the packets of the camera.
        await(SOON, () -> {
            assertSucceeds(call(alpha.host(), PRINTER));
            assertThat(warnings()).isEqualTo("[]");
        });
        assertThat(office.meshd("doctor").out()).doesNotContainPattern("(WARN|FAIL) +forward-filter");
    }

    private void startEarlier(String network) {
        office.trust(alpha, "--seed", alpha.seed());
        alpha.trust(office);
        alpha.up();
        earlier.meshd("claim", network);
        earlier.meshd("up", "--detach");
    }

    private void assertOpen(String rules) {
        await(SOON.multipliedBy(2), this::state, () -> assertSucceeds(call(alpha.host(), PRINTER)));
        assertThat(call(alpha.host(), CAMERA).status() != 0).as(this::state).isEqualTo(rules.contains("CAMERA"));
    }

    private String notes() {
        return String.join("\n", office.json("status").get("notes").valueStream().map(JsonNode::asString).toList());
    }
}
