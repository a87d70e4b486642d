package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertEchoes;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * A phone that has only the configuration from {@code peer add} reaches the whole mesh, and the mesh reaches it.
 *
 * <p>The phone is Debian's wireguard-go, set up by wg-quick from exactly that configuration.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs({"wg", "wg-quick", "wireguard-go"})
class DeviceIT {
    private static final Duration SOON = Duration.ofSeconds(15);

    private final Lab lab = Lab.open();
    private MeshdHost node;
    private MeshdHost member;
    private LabHost phone;
    private LabHost router;

    @BeforeAll
    void start() {
        node = new MeshdHost(lab.host("node"), "[tun]\naddress = \"10.42.1.1\"\n");
        member = new MeshdHost(lab.host("member"), "");
        phone = lab.host("phone");
        router = lab.host("router");
        node.host().run("sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1").orThrow();
        node.trust(member);
        member.trust(node, "--prefix", "10.42.1.0/24");
        node.up();
        member.up("--seed", node.seed());
    }

    @AfterAll
    void end() {
        phone.run("wg-quick", "down", file(phone).toString());
        router.run("wg-quick", "down", file(router).toString());
        lab.close();
    }

    /**
     * wg-quick names the interface after the file. All wireguard-go processes on a machine share one folder, so the
     * name must be unique.
     */
    static Path file(LabHost device) {
        return device.home().resolve("wg" + Integer.toHexString(device.namespace().hashCode()) + ".conf");
    }

    static void startWireGuard(LabHost device, String configuration) throws IOException {
        Path file = file(device);
        Files.writeString(file, configuration);
        device.run("chmod", "600", file.toString()).orThrow();
        // The real resolvconf would change the resolver of the machine. This one keeps what wg-quick gives it.
        Path resolvconf = Files.writeString(device.home().resolve("resolvconf"),
                "resolvconf() { cat > " + device.home().resolve("wg-resolv.conf") + "; }\n");
        device.run("env", "BASH_ENV=" + resolvconf, "WG_QUICK_USERSPACE_IMPLEMENTATION=wireguard-go", "wg-quick", "up",
                file.toString())
                .orThrow();
    }

    static boolean pings(LabHost device, String address) {
        return device.ping(address).status() == 0;
    }

    @Test
    @Tag("story")
    void configurationThatIsPrintedIsAllThatAPhoneNeeds() throws Exception {
        SystemCommands.Result added = node
                .meshd("peer", "add", "phone", "--wireguard", "new", "--node-endpoint", node.seed())
                .orThrow();
        startWireGuard(phone, added.out());

        await(SOON, "the node", () -> assertSucceeds(phone.ping("10.42.1.1")));
        assertThat(pings(phone, node.overlay(true))).as("the node by IPv6").isTrue();
        await(SOON, "a member, by the node's own prefix", () -> assertSucceeds(phone.ping(member.overlay(false))));
        assertThat(member.pings("10.42.1.2")).as("the phone from there").isTrue();
        assertThat(node.json("peers").toString())
                .contains("{\"name\":\"phone\",\"peer_id\":null,\"fingerprint\":null,\"prefixes\":[\"10.42.1.2/32\"");

        String v6 = node.json("peers").get("peers").get(1).get("prefixes").get(1).asString().replace("/128", "");
        assertThat(member.pings(v6)).as("its IPv6 address, which the member did not grant to the node").isFalse();
        member.meshd(line(added.err())).orThrow();

        await(SOON, "its IPv6 address after the line that was printed", () -> assertSucceeds(member.ping(v6)));
        assertThat(pings(phone, member.overlay(true))).as("and back").isTrue();
    }

    /**
     * The manual's "Connect a device to several hosts": one node serves the whole mesh, another one only itself.
     */
    @Test
    void leafOfTwoNodesReachesTheOtherWhenItsHomeIsDown() throws Exception {
        MeshdHost home = new MeshdHost(lab.host("home"), "[tun]\naddress = \"10.43.1.1\"\n");
        MeshdHost other = new MeshdHost(lab.host("other"), "[tun]\naddress = \"10.43.2.1\"\n");
        home.host().run("sysctl", "-qw", "net.ipv4.ip_forward=1").orThrow();
        home.trust(member);
        home.trust(other, "--prefix", "10.43.2.0/24");
        other.trust(home, "--prefix", "10.43.1.0/24");
        member.trust(home, "--prefix", "10.43.1.0/24", "--prefix", "10.43.9.9/32");
        home.up();
        other.up("--seed", home.seed());
        await(SOON, "a member that met the home on its link", () -> assertEchoes(home, member));

        Path key = router.home().resolve("key");
        String publicKey = router.run("sh", "-c", "umask 077; wg genkey | tee " + key + " | wg pubkey").orThrow().out()
                .strip();
        for (MeshdHost each : List.of(home, other)) {
            each.meshd("peer", "add", "router", "--wireguard", publicKey, "--prefix", "10.43.9.9/32").orThrow();
        }
        String atHome = home.meshd("peer", "config", "router", "--private-key", key.toString(), "--endpoint",
                home.seed()).orThrow().out();
        String atOther = other.meshd("peer", "config", "router", "--endpoint", other.seed(), "--allowed-ips",
                "10.43.2.1/32").orThrow().out();
        startWireGuard(router, atHome + atOther.substring(atOther.indexOf("[Peer]")));

        await(SOON, "its home", () -> assertSucceeds(router.ping("10.43.1.1")));
        await(SOON, "the other", () -> assertSucceeds(router.ping("10.43.2.1")));
        await(SOON, "a member, through its home", () -> assertSucceeds(router.ping(member.overlay(false))));
        assertThat(member.pings("10.43.9.9")).as("from the member").isTrue();

        home.kill9();
        assertThat(pings(router, "10.43.2.1")).as("the other, without the home").isTrue();
        assertThat(other.pings("10.43.9.9")).as("from the other").isTrue();
        assertThat(member.pings("10.43.9.9")).as("a member whose trust names the home only").isFalse();
    }

    /** The command that {@code peer add} tells the operator to run on other members, without "meshd". */
    private static String[] line(String told) {
        String line = told.substring(told.indexOf("run there: meshd ") + "run there: meshd ".length()).lines()
                .findFirst()
                .orElseThrow();
        return new ArrayList<>(List.of(line.split(" ", -1))).toArray(String[]::new);
    }
}
