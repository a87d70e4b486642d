package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.assertStays;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** With an exit node, no DNS query of the host leaves beside it, or {@code status} says so. */
@NeedsLab
@Needs({"dig", "dnsmasq"})
@Tag("nightly")
class ExitNamesIT {
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final String BY_ROUTER = "192.0.2.1";
    private static final String BY_EXIT = "192.0.2.2";
    private static final String BY_CHOSEN = "192.0.2.3";
    private static final String OUTAGE = """
            add table ip outage
            add chain ip outage in { type filter hook input priority 0; policy drop; }
            """;

    private final Lab lab = Lab.open();
    private final Router home = lab.router("home", NatKind.NONE);
    private final MeshdHost a = new MeshdHost(home.host("a"), "");
    private final MeshdHost exit = new MeshdHost(lab.host("exit"), """
            prefixes = ["10.42.0.2/32", "0.0.0.0/0"]
            [tun]
            address = "10.42.0.2"
            prefix_len = 32
            """);
    private final LabHost world = lab.host("world");
    private final String router = a.host().run("ip", "route", "show", "default").orThrow().out().split(" ", -1)[2];

    @BeforeEach
    void begin() throws IOException {
        answer(home.machine(), BY_ROUTER);
        answer(world, BY_EXIT);
        ask(a, router);
        ask(exit, world.address());
        exit.host().run("sh", "-ec", "sysctl -qw net.ipv4.ip_forward=1; nft 'add table ip out;"
                + " add chain ip out post { type nat hook postrouting priority 100; };"
                + " add rule ip out post oifname eth0 masquerade'").orThrow();
        exit.trust(a);
        exit.up();
        a.up();
        await(SOON, "before there is an exit node", () -> assertThat(dig("bank.example")).isEqualTo(BY_ROUTER));
    }

    @AfterEach
    void end() throws IOException {
        lab.close();
        for (MeshdHost host : List.of(a, exit)) {
            Files.deleteIfExists(etc(host).resolve("resolv.conf"));
            Files.deleteIfExists(etc(host));
        }
    }

    /** The files in this folder are mounted over those in /etc (ip-netns(8)). */
    private static Path etc(MeshdHost host) {
        return Path.of("/etc/netns", host.host().namespace());
    }

    private static void ask(MeshdHost host, String server) throws IOException {
        Files.createDirectories(etc(host));
        Files.writeString(etc(host).resolve("resolv.conf"), "nameserver " + server + "\n");
    }

    /** Starts a name server that also has a name with 2,000 bytes of text. */
    private static void answer(LabHost host, String address) {
        String text = (",\"" + "x".repeat(200) + "\"").repeat(10);
        host.start("dns.log", "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                "--user=root", "--pid-file=", "--log-queries", "--log-facility=-", "--address=/bank.example/" + address,
                "--address=/example.com/" + address, "--txt-record=big.example" + text.replace("\"", ""));
    }

    private void useExit() {
        a.trust(exit, "--prefix", "10.42.0.2/32", "--prefix", "0.0.0.0/0", "--seed", exit.seed());
        await(SOON, () -> assertThat(a.host().run("ip", "route", "get", world.address()).out()).contains("mesh0"));
    }

    private String dig(String... question) {
        return a.host().run("sh", "-c", "dig +short +time=2 +tries=1 " + String.join(" ", question)).out().strip();
    }

    private boolean finds(String address) {
        return dig("bank.example").equals(address);
    }

    private long askedRouter() {
        return home.machine().log("dns.log").lines().filter(line -> line.contains("query[")).count();
    }

    private String warnings() {
        return a.json("status").get("warnings").toString();
    }

    @Test
    void queriesGoThroughTheExitNodeOnly() {
        useExit();
        await(SOON, () -> warnings() + a.meshd("log").out(), () -> assertThat(dig("bank.example")).isEqualTo(BY_EXIT));
        long before = askedRouter();

        assertThat(dig("+tcp", "bank.example")).isEqualTo(BY_EXIT);
        assertThat(dig("big.example", "TXT")).as("more than fits into a datagram").hasSizeGreaterThan(2_000);
        assertThat(a.host().run("getent", "ahostsv4", "bank.example").out()).contains(BY_EXIT);
        assertThat(dig("exit.mesh")).as("whom the exit node knows").isEmpty();
        assertThat(dig("@" + a.overlay(false), "exit.mesh")).as("names of the mesh").isEqualTo("10.42.0.2");
        assertThat(warnings()).doesNotContain("DNS", "names are not found");
        assertThat(askedRouter()).isEqualTo(before);

        String saved = a.host().run("nft", "list", "ruleset").orThrow().out();
        a.host().run("nft", "flush", "ruleset").orThrow();
        await(SOON, "after others have removed all rules", () -> assertThat(dig("bank.example")).isEqualTo(BY_EXIT));
        a.host().run("nft", "flush", "table", "ip", "meshd_dns").orThrow();
        await(SOON, "after others have emptied the table", () -> assertThat(dig("bank.example")).isEqualTo(BY_EXIT));
        long beforeItIsAway = askedRouter();
        exit.kill9();
        assertThat(finds(BY_ROUTER)).as("beside an exit node that is away").isFalse();
        assertThat(askedRouter()).isEqualTo(beforeItIsAway);

        a.trust(exit, "--prefix", "10.42.0.2/32", "--seed", exit.seed());

        await(SOON, "after the end of the grant", () -> assertThat(dig("bank.example")).isEqualTo(BY_ROUTER));
        await(SOON, "the tables go one by one",
                () -> assertThat(a.host().run("nft", "list", "tables").out().replace("meshd_names_", ""))
                        .doesNotContain("meshd"));

        a.host().nft("flush ruleset\n" + saved);
        await(SOON, "after saved rules were loaded", () -> assertThat(dig("bank.example")).isEqualTo(BY_ROUTER));
    }

    @Test
    void doctorFindsAFirewallThatDropsTheRedirectedQueries() throws IOException {
        useExit();
        await(SOON, () -> assertThat(dig("bank.example")).isEqualTo(BY_EXIT));
        a.host().nft("add table inet own; add chain inet own out { type filter hook output priority 0; policy drop; };"
                + " add rule inet own out oifname { lo, mesh0 } accept; add rule inet own out udp dport 53 accept;"
                + " add rule inet own out udp sport 51821 accept");
        assertThat(finds(BY_EXIT)).isFalse();

        JsonNode found = a.check("firewall");
        assertThat(found.get("message").asString()).startsWith("programs of this host find no names");
        a.host().run("sh", "-ec", found.get("remedy").asString().split(", ", 2)[0]).orThrow();

        assertThat(dig("bank.example")).isEqualTo(BY_EXIT);
        assertThat(dig("+tcp", "bank.example")).isEqualTo(BY_EXIT);
        assertThat(a.check("firewall").get("result").asString()).isEqualTo("pass");
    }

    @Test
    void aNameServerOnTheInternetKeepsItsQueriesAfterAnOutageAtTheExitNode() throws IOException {
        LabHost chosen = lab.host("chosen");
        answer(chosen, BY_CHOSEN);
        useExit();
        await(SOON, () -> assertThat(dig("bank.example")).isEqualTo(BY_EXIT));
        await(SOON, "the daemon has probed the exit node",
                () -> assertThat(world.log("dns.log")).contains("query[A] example.com"));

        List.of(world, chosen).forEach(server -> server.nft(OUTAGE));
        // A new name server is probed at once.
        ask(a, chosen.address());
        await(SOON.multipliedBy(2), () -> assertThat(warnings()).contains("does not answer DNS queries any more"));
        List.of(world, chosen).forEach(server -> server.nft("delete table ip outage"));

        await(SOON.multipliedBy(2), () -> assertThat(warnings()).doesNotContain("names are not found"));
        assertThat(dig("bank.example")).isEqualTo(BY_CHOSEN);
    }

    @Test
    void aNameServerOnTheInternetGetsItsQueriesBackAfterItsOwnOutage() throws IOException {
        LabHost chosen = lab.host("chosen");
        answer(chosen, BY_CHOSEN);
        chosen.nft(OUTAGE);
        ask(a, chosen.address());
        useExit();
        await(SOON, this::warnings, () -> assertThat(dig("bank.example")).isEqualTo(BY_EXIT));
        assertThat(a.check("firewall").get("result").asString()).isEqualTo("pass");

        chosen.nft("delete table ip outage");

        await(SOON.plusMinutes(1), this::warnings, () -> assertThat(dig("bank.example")).isEqualTo(BY_CHOSEN));
    }

    @Test
    void queriesThatLeaveBesideTheExitNodeAreReported() throws IOException {
        exit.host().run("nft", "add table ip old; add chain ip old in { type filter hook input priority 0; };"
                + " add rule ip old in udp dport 21853 reject; add rule ip old in tcp dport 21853 reject").orThrow();
        useExit();

        String beside = "DNS queries to " + router + " leave beside the exit node exit";
        await(SOON, () -> assertThat(warnings()).contains(beside));
        assertThat(finds(BY_ROUTER)).isTrue();

        ask(a, exit.host().address());
        await(SOON, () -> assertThat(warnings()).contains("names are not found"));

        ask(a, router);
        Files.writeString(a.host().home().resolve("meshd.toml"), "[names]\nthrough_exit = false\n");
        a.meshd("reload").orThrow();
        await(SOON, () -> assertThat(warnings()).doesNotContain("exit node exit"));
    }

    @Test
    void queriesStayAwayFromTheRouterFromTheBootOn() throws IOException {
        useExit();
        Path marker = a.host().home().resolve("state/exit_dns");
        await(SOON, this::warnings, () -> {
            assertThat(dig("bank.example")).isEqualTo(BY_EXIT);
            assertThat(marker).exists();
        });
        exit.meshd("down").orThrow();
        // As after a boot, there are no interfaces, rules and routes of meshd.
        a.meshd("down", "--open").orThrow();
        assertThat(finds(BY_ROUTER)).as("the operator has opened the way").isTrue();
        long before = askedRouter();

        closeAsAtBoot();
        assertThat(finds(BY_ROUTER)).as("before the daemon runs").isFalse();
        a.up();
        assertStays(Duration.ofSeconds(3),
                () -> assertThat(dig("bank.example")).as("while the exit node is away").isNotEqualTo(BY_ROUTER));
        exit.up();
        await(SOON, this::warnings, () -> assertThat(dig("bank.example")).isEqualTo(BY_EXIT));
        a.meshd("down").orThrow();
        assertThat(finds(BY_ROUTER)).as("while the daemon is stopped").isFalse();
        a.up();
        Path trust = a.host().home().resolve("authorized_keys/exit.pub");
        Files.writeString(trust, "expires=\"2020-01-01\"," + Files.readString(trust));
        await(SOON, () -> assertThat(warnings()).contains("no longer trusted"));
        assertThat(finds(BY_ROUTER)).as("after the grant has expired").isFalse();
        assertThat(askedRouter()).isEqualTo(before);

        a.meshd("down", "--open").orThrow();
        Files.writeString(a.host().home().resolve("meshd.toml"), "[names]\nthrough_exit = false\n");
        closeAsAtBoot();
        a.up();
        await(SOON, "queries that shall not go through it", () -> assertThat(dig("bank.example")).isEqualTo(BY_ROUTER));
        assertThat(marker).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUplinkThatConnectsWhileTheDaemonIsStoppedGetsNoQueries(boolean existsBefore) {
        String plug = "ip link add usb0 type veth peer name phone netns " + home.machine().namespace();
        a.host().run("sh", "-ec", existsBefore ? plug + "; ip address add 192.168.42.9/32 dev usb0" : "true").orThrow();
        useExit();
        await(SOON, this::warnings, () -> assertThat(dig("bank.example")).isEqualTo(BY_EXIT));
        a.meshd("down").orThrow();

        a.host().run("sh", "-ec", (existsBefore ? "true" : plug)
                + "; ip address add 192.168.42.2/24 dev usb0; ip link set usb0 up").orThrow();
        home.machine().run("sh", "-ec", "ip address add 192.168.42.1/24 dev phone; ip link set phone up").orThrow();
        long before = askedRouter();

        assertThat(dig("@192.168.42.1", "bank.example")).isNotEqualTo(BY_ROUTER);
        assertThat(dig("@192.168.42.1", "+tcp", "bank.example")).isNotEqualTo(BY_ROUTER);
        assertThat(askedRouter()).isEqualTo(before);
        a.meshd("down", "--open").orThrow();
        await(SOON, () -> assertThat(dig("@192.168.42.1", "bank.example")).isEqualTo(BY_ROUTER));
    }

    private void closeAsAtBoot() {
        Path script = Path.of(System.getProperty("meshd.root", ".."), "packaging/close-internet").toAbsolutePath();
        a.host().run("sh", script.toString(), a.host().home().resolve("state").toString()).orThrow();
    }
}
