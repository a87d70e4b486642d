package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** A host sends all its packets to another VPN's server by wg-quick. The manual's and the doctor's advice must work. */
@NeedsLab
@Needs({"iptables", "wg", "wg-quick", "wireguard-go"})
@Tag("nightly")
class WgQuickIT {
    private static final Duration SOON = Duration.ofSeconds(40);
    private static final String BEHIND_VPN = "11.22.33.44";
    /** The example in wg-quick(8). */
    private static final String KILL_SWITCH = "PostUp = iptables -I OUTPUT ! -o %i -m mark ! --mark $(wg show %i fwmark)"
            + " -m addrtype ! --dst-type LOCAL -j REJECT\n";

    private final Lab lab = Lab.open();
    private final MeshdHost a = new MeshdHost(lab.router("home", NatKind.NONE).host("a"), "");
    private final MeshdHost gate = new MeshdHost(lab.host("gate"), "");
    private final LabHost server = lab.host("server");
    private final LabHost world = lab.host("world");
    private final String serverKey = shell(server, "wg genkey");
    private final String clientKey = shell(server, "wg genkey");

    private static String shell(LabHost host, String script) {
        return host.run("sh", "-ec", script).orThrow().out().strip();
    }

    private String publicKey(String key) {
        return shell(server, "echo " + key + " | wg pubkey");
    }

    @BeforeEach
    void begin() throws IOException {
        shell(server, "sysctl -qw net.ipv4.ip_forward=1; iptables -t nat -A POSTROUTING -o eth0 -j MASQUERADE");
        DeviceIT.startWireGuard(server, """
                [Interface]
                PrivateKey = %s
                Address = 10.64.0.1/24
                ListenPort = 51820
                [Peer]
                PublicKey = %s
                AllowedIPs = 10.64.0.2/32
                """.formatted(serverKey, publicKey(clientKey)));
        gate.trust(a);
        a.trust(gate, "--seed", gate.seed());
        gate.up();
        a.up();
        awaitMesh();
    }

    @AfterEach
    void end() {
        a.host().run("wg-quick", "down", DeviceIT.file(a.host()).toString());
        server.run("wg-quick", "down", DeviceIT.file(server).toString());
        lab.close();
    }

    private void startVpn(String hooks) throws IOException {
        DeviceIT.startWireGuard(a.host(), """
                [Interface]
                PrivateKey = %s
                Address = 10.64.0.2/32
                %s
                [Peer]
                PublicKey = %s
                AllowedIPs = 0.0.0.0/0
                Endpoint = %s:51820
                PersistentKeepalive = 25
                """.formatted(clientKey, hooks, publicKey(serverKey), server.address()));
    }

    private void awaitMesh() {
        await(SOON, () -> assertSucceeds(a.ping(gate.overlay(false))));
    }

    private void stopVpn() {
        a.host().run("wg-quick", "down", DeviceIT.file(a.host()).toString()).orThrow();
    }

    private void useExitNode() {
        gate.meshd("claim", "0.0.0.0/0").orThrow();
        await(SOON, () -> assertSucceeds(a.meshd("exit", "gate")));
        await(SOON, () -> assertThat(shell(a.host(), "ip route get " + world.address())).contains("mesh0"));
    }

    /** Returns the lines that the remedy has for wg-quick's configuration. */
    private String cure(String id, String message) throws IOException {
        JsonNode check = a.check(id);
        assertThat(check.get("message").asString()).contains(message);
        try (OwnEtc _ = new OwnEtc(a.host())) {
            shell(a.host(), check.get("remedy").asString().split(", ", 2)[0]);
        }
        awaitMesh();
        assertThat(a.check(id).get("result").asString()).isEqualTo("pass");
        return Stream.of(check.get("remedy").asString().split("`"))
                .filter(part -> part.matches("(PostUp|PreDown) = .*"))
                .collect(Collectors.joining("\n"));
    }

    @Test
    void theKillSwitchOfAnExitNodeOutlastsTheVpn() throws IOException {
        useExitNode();
        startVpn("");
        a.meshd("down").orThrow();

        stopVpn();

        assertFails(a.ping(world.address()));
        assertSucceeds(a.ping(shell(a.host(), "ip route show default | cut -d ' ' -f 3")));
    }

    private static String manualsLines() throws IOException {
        return Files.readAllLines(Path.of(System.getProperty("meshd.root", ".."), "docs/reference/gateways.md"))
                .stream().filter(line -> line.matches("(MTU|FwMark|PostUp|PreDown) = .*"))
                .collect(Collectors.joining("\n"));
    }

    /** wireguard-go keeps sending on the interface on which an answer came, so even its first datagram must not enter. */
    @Test
    void vpnThatStartsLaterSendsNothingIntoTheMesh() throws IOException {
        useExitNode();
        a.host().nft("add table ip seen; add chain ip seen out { type filter hook output priority -10; }; "
                + "add rule ip seen out udp dport 51820 oifname mesh0 counter");
        a.host().start("ping.log", "ping", "-i", "0.01", world.address());

        for (int i = 0; i < 3; i++) {
            startVpn(manualsLines());
            await(SOON, () -> assertSucceeds(a.ping(world.address())));
            assertThat(shell(a.host(), "nft list table ip seen")).contains("counter packets 0 ");
            stopVpn();
        }
    }

    @Test
    void theManualsLinesPutTheExitNodeInsideTheVpn() throws IOException {
        String hooks = manualsLines();
        useExitNode();
        world.nft("add table ip only; add chain ip only in { type filter hook input priority 0; }; "
                + "add rule ip only in ip saddr != " + gate.host().address() + " drop");
        // The rules of the exit node stay, so this is the order of a boot.
        a.meshd("down").orThrow();

        startVpn(KILL_SWITCH + hooks);
        a.up();

        await(SOON, () -> assertSucceeds(a.ping(world.address())));
        assertThat(a.json("status").get("warnings").toString()).doesNotContain("bypass the exit node");
        a.meshd("exit", "off").orThrow();
        await(SOON, () -> assertSucceeds(a.ping("10.64.0.1")));
        assertFails(a.ping(world.address()));
        stopVpn();
        assertThat(shell(a.host(), "ip rule")).doesNotContain("51820");
    }

    @Test
    void anExitNodeThatMarksPacketsForTheVpnReportsNoLoss() throws IOException {
        shell(server, "ip address add " + BEHIND_VPN + " dev lo");
        startVpn("""
                Table = 9
                PostUp = ip rule add fwmark 9 table 9
                PostUp = iptables -t mangle -A PREROUTING -i mesh0 -j MARK --set-mark 9
                """);
        a.meshd("claim", "0.0.0.0/0").orThrow();
        await(SOON, () -> assertSucceeds(gate.meshd("exit", "a")));
        await(SOON, () -> assertSucceeds(gate.ping(BEHIND_VPN)));

        assertSucceeds(gate.host().run("ping", "-c", "15", "-i", "0.3", BEHIND_VPN));

        assertThat(a.json("status").get("warnings").toString()).doesNotContain("peers cannot reach",
                "between peers and");
    }

    @Test
    void doctorFindsTheKillSwitch() throws IOException {
        startVpn(KILL_SWITCH);
        assertFails(a.ping(gate.overlay(false)));

        String hooks = cure("firewall", "packets of this host to the mesh are dropped by rule 1 of chain OUTPUT");

        stopVpn();
        startVpn(KILL_SWITCH + hooks);
        awaitMesh();
    }

    @Test
    void meshPassesBesideTheVpnDespiteAStrictReversePathFilter() throws IOException {
        String strict = "sysctl -qw net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.eth0.rp_filter=0";
        shell(a.host(), strict);
        startVpn("");
        awaitMesh();
        assertThat(a.check("reverse-path").get("result").asString()).isEqualTo("pass");

        String hooks = cure("default-route", "has taken the default route");
        stopVpn();
        startVpn(hooks);
        assertThat(a.check("default-route").get("result").asString()).isEqualTo("pass");

        shell(a.host(), strict);
        assertFails(a.ping(gate.overlay(false)));
        String _ = cure("reverse-path", "the kernel drops packets that arrive on eth0");
    }
}
