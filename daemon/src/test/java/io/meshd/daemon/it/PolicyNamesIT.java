package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.operator.demo.NamespaceCall;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Hosts and a phone find the names of a closed policy. hq is the phone's host and an exit node. nas has the wiki, and is
 * the gateway to a LAN with the name server of corp.example.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs({"curl", "dig", "dnsmasq"})
@Tag("nightly")
class PolicyNamesIT {
    private static final Duration SOON = Duration.ofSeconds(15);
    private static final String FILES = "192.168.50.7";

    private final Lab lab = Lab.open();
    private final LabHost world = lab.host("world");
    private final Router office = lab.router("office", NatKind.PORT_RESTRICTED);
    private final MeshdHost hq = new MeshdHost(lab.router("rack", NatKind.NONE).host("hq"), "");
    private final MeshdHost nas = new MeshdHost(office.host("nas"), "");
    private final LabHost directory = office.host("directory");
    private final Router mobile = lab.router("mobile", NatKind.PORT_RESTRICTED);
    private final LabHost phone = mobile.host("phone");
    private final List<HttpServer> sites = new ArrayList<>();

    @BeforeAll
    void build() throws IOException {
        dnsmasq(world, "--host-record=bank.example,example.com," + world.address(), "--local=/example/",
                "--txt-record=big.example" + ("," + "x".repeat(200)).repeat(10));
        dnsmasq(directory, "--host-record=files.corp.example," + FILES, "--local=/example/");
        site(world);
        site(nas.host());
        for (LabHost host : List.of(hq.host(), nas.host(), phone)) {
            host.makeOrdinary();
            host.resolvConf("nameserver " + world.address());
        }
        hq.up();
        nas.meshd("join", hq.meshd("invite").orThrow().out().strip()).orThrow();
        nas.meshd("claim", directory.address().replaceFirst("[0-9]+$", "0/24")).orThrow();
        await(SOON, () -> assertSucceeds(hq.meshd("approve", "nas")));
        hq.meshd("name", "add", "wiki", "nas").orThrow();
        hq.meshd("name", "forward", "corp.example", directory.address()).orThrow();
        hq.meshd("service", "default", "deny").orThrow();
        hq.meshd("service", "allow", "tcp", "80").orThrow();
        scan("peer", "add", "phone", "--node-endpoint", hq.seed());
        hq.meshd("allow", "phone", "wiki", "tcp/80", "--yes").orThrow();
    }

    @AfterAll
    void end() {
        switchOff();
        sites.forEach(site -> site.stop(0));
        lab.close();
    }

    private static void dnsmasq(LabHost host, String... options) {
        host.start("dns.log", Stream.concat(Stream.of("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null",
                "--no-resolv", "--no-hosts", "--user=root", "--pid-file=", "--log-facility=-"), Stream.of(options))
                .toArray(String[]::new));
    }

    /** Starts a web server that tells its host and the visitor's address. */
    private void site(LabHost host) throws IOException {
        HttpServer site = NamespaceCall.in(host.namespace(), () -> HttpServer.create(new InetSocketAddress(80), 0));
        site.createContext("/", visit -> {
            try (visit) {
                visit.sendResponseHeaders(200, 0);
                visit.getResponseBody()
                        .write((host.name() + " sees " + visit.getRemoteAddress().getAddress().getHostAddress())
                                .getBytes(StandardCharsets.UTF_8));
            }
        });
        site.start();
        sites.add(site);
    }

    /** Gives the phone what a command prints. As in the apps, the servers in it replace all others. */
    private void scan(String... command) throws IOException {
        DeviceIT.startWireGuard(phone, hq.meshd(command).orThrow().out());
        phone.resolvConf(Files.readString(phone.home().resolve("wg-resolv.conf")));
    }

    private void switchOff() {
        phone.run("ip", "link", "del", DeviceIT.file(phone).getFileName().toString().replace(".conf", ""));
    }

    private String open(String name) {
        SystemCommands.Result page = phone.run("curl", "-sS", "--noproxy", "*", "-m", "5", "http://" + name);
        return page.out() + page.err();
    }

    private static String dig(LabHost host, String question) {
        return host.run(("dig +short +time=2 +tries=1 " + question).split(" ", -1)).out().strip();
    }

    private void awaitFound(LabHost host, String name, String address) {
        await(SOON, () -> warnings(hq) + warnings(nas),
                () -> assertThat(host.run("getent", "ahostsv4", name).out()).as(name).startsWith(address));
    }

    private static String warnings(MeshdHost host) {
        return host.json("status").get("warnings").toString();
    }

    /** The daemon checks some things only once a minute, and at a reload. */
    private static String freshWarnings(MeshdHost host) {
        host.meshd("reload").orThrow();
        return warnings(host);
    }

    @Test
    @Order(1)
    void thePhoneOpensTheWikiAndTheInternet() {
        await(SOON, () -> warnings(hq), () -> assertThat(open("wiki.mesh")).startsWith("nas sees"));
        assertThat(open("wiki")).startsWith("nas sees");
        assertThat(open("bank.example")).isEqualTo("world sees " + mobile.address());
        awaitFound(phone, "files.corp.example", FILES);
        for (String server : List.of(hq.overlay(false), hq.overlay(true))) {
            for (String way : List.of("+tcp @" + server, "+notcp @" + server)) {
                assertThat(dig(phone, way + " wiki.mesh files.corp.example bank.example").lines()).as(way)
                        .containsExactly(nas.overlay(false), FILES, world.address());
            }
        }
        assertThat(dig(phone, "big.example TXT")).hasSizeGreaterThan(2_000);
        assertThat(dig(phone, "@" + directory.address() + " files.corp.example")).as("port rules for other servers")
                .contains("connection refused");
    }

    @Test
    @Order(2)
    void aHostsFileHasTheNamesAndDnsmasqDoesWhatTheWarningSays() throws IOException {
        awaitFound(hq.host(), "wiki.mesh", nas.overlay(false));
        awaitFound(nas.host(), "phone.mesh", "10.99.0.");
        await(SOON, () -> assertThat(warnings(hq)).contains("may not find names in corp.example"));

        dnsmasq(hq.host(), warnings(hq).replaceFirst(".*(server=/corp.example/[0-9.]+).*", "--$1"),
                "--server=" + world.address(), "--address=/ads.example/192.0.2.9",
                "--host-record=tv.home.arpa,192.0.2.8");

        awaitFound(phone, "ads.example", "192.0.2.9");
        assertThat(open("wiki.mesh")).as("while dnsmasq has port 53").startsWith("nas sees");
        hq.host().resolvConf("nameserver 127.0.0.1");
        awaitFound(hq.host(), "files.corp.example", FILES);
        await(SOON, () -> assertThat(freshWarnings(hq)).doesNotContain("corp.example"));
    }

    @Test
    @Order(3)
    void aHostCanBeTheServerOfADomain() {
        hq.meshd("name", "forward", "home.arpa", hq.overlay(false)).orThrow();

        await(SOON, () -> assertThat(dig(hq.host(), "-p 21854 @" + hq.overlay(false) + " tv.home.arpa"))
                .isEqualTo("192.0.2.8"));
        awaitFound(phone, "tv.home.arpa", "192.0.2.8");
    }

    @Test
    @Order(4)
    void otherPeersReachDnsmasqAndGetNoAnswerFromTheDaemon() {
        hq.meshd("service", "allow", "--peer", "nas", "all").orThrow();
        hq.meshd("allow", "nas", "all", "all").orThrow();
        String server = "@" + hq.overlay(false);

        await(SOON, () -> assertThat(dig(nas.host(), server + " ads.example")).isEqualTo("192.0.2.9"));
        assertThat(dig(nas.host(), server + " wiki.mesh")).isEmpty();
        for (String way : List.of(" +tcp", " +notcp")) {
            assertThat(dig(nas.host(), server + way + " -p 21854 bank.example"))
                    .contains("no servers could be reached");
        }
    }

    @Test
    @Order(5)
    void namesWorkThroughAnExitNode() throws IOException {
        hq.meshd("claim", "0.0.0.0/0").orThrow();
        hq.meshd("allow", "phone", "internet", "tcp/80").orThrow();
        switchOff();
        scan("peer", "add", "phone", "--new-key", "--exit", "--node-endpoint", hq.seed());

        await(SOON, () -> assertThat(open("bank.example")).isEqualTo("world sees " + hq.host().address()));
        await(SOON, () -> assertThat(open("wiki.mesh")).startsWith("nas sees"));

        nas.host().resolvConf("nameserver " + nas.host().run("ip", "route", "show", "default").out().split(" ", -1)[2]);
        nas.meshd("exit", "hq").orThrow();
        awaitFound(nas.host(), "files.corp.example", FILES);
        assertThat(dig(phone, "files.corp.example")).as("behind a gateway that uses an exit node").isEqualTo(FILES);
        await(SOON, () -> assertThat(freshWarnings(nas)).doesNotContain("corp.example"));
    }

    @Test
    @Order(6)
    void aFirewallThatDropsThePhonesQueriesIsReported() {
        hq.host().nft("""
                table inet wall {
                    chain in { type filter hook input priority 0; iifname "mesh0" ct state new reject; }
                }
                """);
        assertThat(
                hq.host().run(hq.command("peer", "add", "tablet", "--node-endpoint", hq.seed()).toArray(String[]::new))
                        .orThrow().err())
                .as("before any query")
                .contains("port 21854");
        assertThat(hq.meshd("doctor").out()).contains("queries to port 21854");
        await(SOON, () -> {
            assertThat(open("wiki.mesh")).contains("curl: ");
            assertThat(freshWarnings(hq)).contains("its firewall drops their queries", "port 21854");
        });

        hq.host().run("nft", "insert rule inet wall in udp dport 21854 accept").orThrow();

        assertThat(open("wiki.mesh")).startsWith("nas sees");
        await(SOON, () -> assertThat(freshWarnings(hq)).doesNotContain("their queries"));
    }
}
