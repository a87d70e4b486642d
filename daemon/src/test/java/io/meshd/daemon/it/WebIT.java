package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertEchoes;
import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.zxing.BinaryBitmap;
import com.google.zxing.DecodeHintType;
import com.google.zxing.RGBLuminanceSource;
import com.google.zxing.ReaderException;
import com.google.zxing.common.HybridBinarizer;
import com.google.zxing.qrcode.QRCodeReader;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.NetworkImpairment;
import io.meshd.daemon.lab.Router;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.testing.Needs;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import tools.jackson.databind.JsonNode;

/**
 * Uses the page of {@code meshd web} in Chromium, on a host with peers of each kind. Leaves pictures of it in
 * {@code target/pictures}, for people to look at.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs({"chromium", "curl"})
@Order(5)
class WebIT {
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final String PAGE = "http://127.0.0.1:8821";
    private static final String SHARED = "8822";
    private static final String LAN = "192.168.77.0/24";
    private static final String MARKUP = "<img src=x onerror=alert(1)><b>";

    @AutoClose
    private final Lab lab = Lab.open();
    private final Router cafe = lab.router("cafe", NatKind.SYMMETRIC_RANDOM);
    private final MeshdHost laptop = new MeshdHost(cafe.host("laptop"), "");
    private final MeshdHost vps = new MeshdHost(lab.host("vps"), "");
    private final MeshdHost office = new MeshdHost(lab.host("office"), "");
    private final MeshdHost nas = new MeshdHost(lab.router("home", NatKind.SYMMETRIC_RANDOM).host("nas"), "");
    private final MeshdHost backup = new MeshdHost(lab.host("backup"), "[relay]\nlisten_tcp = \"0.0.0.0\"\n");
    private Chromium browser;
    private Chromium.Tab page;

    @BeforeAll
    void start() throws IOException {
        for (MeshdHost other : List.of(vps, office, nas, backup)) {
            other.trust(laptop);
        }
        vps.trust(nas);
        nas.trust(vps, "--relay", "--seed", vps.seed());
        laptop.trust(vps, "--relay", "--seed", vps.seed());
        laptop.trust(office, "--seed", office.seed());
        laptop.trust(backup, "--relay", "--seed", backup.seed());
        laptop.trust(nas);
        office.host().run("sh", "-c", "ip link add lan type veth peer name lan1 && ip addr add 192.168.77.1/24 dev lan"
                + " && ip link set lan up && ip link set lan1 up").orThrow();
        office.meshd("claim", LAN).orThrow();
        vps.meshd("claim", "0.0.0.0/0").orThrow();
        List.of(vps, office, backup, laptop, nas).forEach(MeshdHost::up);
        await(SOON, () -> {
            assertEchoes(laptop, nas);
            assertEchoes(laptop, backup);
        });
        backup.host().impairment().blockUdp();
        laptop.host().start("web.log",
                laptop.command("web", "--port", "8821", "--listen", SHARED).toArray(String[]::new));
        browser = new Chromium(laptop.host(), lab.folder(), "--host-resolver-rules=MAP evil.example 127.0.0.1");
        page = browser.open(address(1)).awaitText("h1", "laptop");
    }

    @AfterAll
    void end() {
        if (browser != null) {
            browser.close();
        }
    }

    @AfterEach
    void nothingHasFailedInThePage() {
        assertThat(page.errors()).isEmpty();
        page.screen(1_440, 900, false).evaluate("document.querySelector('dialog').close(); location.hash = '#map'");
    }

    /** Waits until the command has printed so many addresses, and returns the last one. */
    private String address(int count) {
        Supplier<List<String>> printed = () -> laptop.host().log("web.log").lines()
                .filter(line -> line.startsWith(PAGE))
                .toList();
        await(SOON, () -> laptop.host().log("web.log"),
                () -> assertThat(printed.get()).hasSizeGreaterThanOrEqualTo(count));
        return printed.get().getLast();
    }

    private void awaitNode(String kind, String label) {
        page.awaitTrue("document.querySelector(%s) !== null", ".node." + kind + "[aria-label^='" + label + "']");
    }

    @Test
    @Order(1)
    void mapAndTableShowEachKindOfPathAndItsTraffic() throws IOException {
        awaitNode("direct", "office, direct");
        awaitNode("relay", "nas, relay vps");
        awaitNode("tcp", "backup, TCP");
        awaitNode("idle", "internet, behind vps, exit offered");
        Process flood = laptop.host().start("ping.log", "ping", "-q", "-i", "0.02", "-s", "1200", "-w", "60",
                office.overlay(false));
        page.awaitText(".node[href$=office]", "KiB/s");

        page.click("nav a", "Table").awaitText("tbody tr", "relay vps").awaitText("tbody tr", office.overlay(false))
                .click("thead button", "Sent").awaitText("tbody tr:first-child", "office");
        page.look("table");
        flood.destroy();
        page.evaluate("document.getElementById('filter').focus()");
        page.type("tcp").awaitTrue("document.querySelectorAll('tbody tr').length === 1").awaitText("tbody", "backup");
        page.press("Escape").awaitText("tbody", "office");

        page.click("nav a", "Members").awaitText("#hosts", "need an administrator")
                .awaitText("#hosts", office.overlay(false))
                .click("nav a", "Access").awaitText("#reach", "so it is open");
        assertThat(page.text(".grid")).as("a table without members").isEmpty();
    }

    @Test
    @Order(2)
    void keyboardAndScreenReaderReachAPeerAndItsExplanation() {
        page.awaitText(".node", "nas").evaluate("document.getElementById('phone').focus()");
        for (int i = 0; i < 9 && !page.text(":focus").startsWith("nas"); i++) {
            page.press("Tab");
        }

        page.press("Enter").awaitText("#details h2:focus", "nas").awaitText(".verdict", "vps");

        assertThat(page.send("Accessibility.getFullAXTree", Map.of()).get("nodes")).filteredOn(
                node -> List.of("link", "button", "searchbox").contains(node.at("/role/value").asString()))
                .extracting(node -> node.at("/name/value").asString()).doesNotContain("")
                .anyMatch(name -> name.startsWith("nas, relay vps"));
        page.press("Escape").awaitText(".node:focus", "nas");
        page.evaluate("document.querySelector('.node.self').focus()");
        page.press("ArrowRight").awaitTrue("document.activeElement.matches('.node:not(.self)')");
    }

    @Test
    @Order(3)
    void anOfferIsApproved() {
        assertThat(laptop.meshd("approve", "office", "--prefix", "192.168.78.0/24").err())
                .contains("that waits is " + LAN);

        page.awaitText("#notices", "office offers " + LAN).click("#notices button", "Approve")
                .awaitText("dialog code", " approve office").click("dialog button", "Approve")
                .awaitText("dialog", LAN + " through office");

        awaitNode("network", LAN + ", behind office");
        await(SOON, () -> assertSucceeds(laptop.ping("192.168.77.1")));
    }

    @Test
    @Order(4)
    void aPhoneGetsACodeThatCanBeScanned() throws IOException, ReaderException {
        page.click("#phone", "Add").type("phone").awaitText("dialog code", " peer add phone").press("Enter")
                .awaitText("dialog", "Scan this");
        page.look("phone");

        BufferedImage picture = ImageIO.read(new ByteArrayInputStream(page.screen(390, 844, true).picture()));
        assertThat(new QRCodeReader().decode(new BinaryBitmap(new HybridBinarizer(new RGBLuminanceSource(390, 844,
                picture.getRGB(0, 0, 390, 844, null, 0, 390)))), Map.of(DecodeHintType.TRY_HARDER, true)).getText())
                .contains("[Interface]", "PrivateKey", "[Peer]");
        page.click("dialog button", "Close").awaitTrue("!document.body.textContent.includes('PrivateKey')");
        awaitNode("idle", "phone, WireGuard device");
    }

    @Test
    @Order(5)
    void theHistoryTellsThatAPeerWasAwayAndNotThisHost() throws IOException {
        office.host().impairment().cut(NetworkImpairment.Way.BOTH);
        awaitNode("down", "office, not reached");
        await(SOON, () -> assertThat(laptop.json("history", "office", "--since", "1h").get("outages")).isNotEmpty());
        office.host().impairment().end();

        page.click(".node", "office").awaitText(".verdict", "office").click(".periods button", "1 h")
                .awaitText(".past :has(+ .plots) > .events", "it was the peer or the way")
                .awaitTrue("document.querySelectorAll('.plot canvas').length === 3")
                .awaitTrue("document.querySelector('.band rect.down') !== null");

        awaitNode("direct", "office, direct");
        page.look("peer");
        JsonNode plot = page.evaluate("document.querySelector('.u-over').getBoundingClientRect().toJSON()");
        double x = plot.get("right").asDouble();
        double y = plot.get("y").asDouble() + 9;
        page.mouse("mouseMoved", x - 90, y).mouse("mousePressed", x - 90, y).mouse("mouseMoved", x - 5, y)
                .mouse("mouseReleased", x - 5, y).awaitText(".past code", "--until");
        page.press("Escape");
        page.look("map");
    }

    @Test
    @Order(6)
    void anExitIsChosenAndLeft() {
        page.click(".node", "vps").click("#details button", "Use as exit").awaitText("dialog code", " exit vps")
                .click("dialog button", "Use as exit").click("dialog button", "Close")
                .awaitText("#summary", "through vps");
        assertThat(laptop.json("exit").get("chosen").isNull()).isFalse();

        page.click("#details button", "Stop using").click("dialog button", "Stop").awaitText("dialog", "Done");

        assertThat(laptop.json("exit").get("chosen").isNull()).isTrue();
    }

    @Test
    @Order(7)
    void aHostIsInvitedAndItsTrustEnded() {
        MeshdHost guest = MeshdHost.onBareHost(cafe.host("guest"));
        page.click("#invite", "Invite").type("guest").press("Enter").awaitText("dialog code",
                "sudo meshd join meshd://");
        guest.meshd("join", page.text("dialog code").lines().findFirst().orElseThrow().replace("sudo meshd join ", ""))
                .orThrow();
        awaitNode("direct", "guest, direct");

        page.click("dialog button", "Close").click(".node", "guest").click("#details button", "End trust")
                .awaitText("dialog code", " untrust guest").click("dialog button", "End trust")
                .awaitText("dialog", "no longer trusted");

        await(SOON, () -> assertThat(laptop.stateOf(guest)).isEqualTo("absent"));
    }

    @Test
    @Order(8)
    void findingsAndWarningsWithMarkupStayText() throws IOException {
        Path file = Files.writeString(laptop.host().home().resolve("authorized_keys").resolve(MARKUP + ".pub"),
                "no key\n");
        page.awaitText("#notices summary", "warnings").screen(390, 844, false)
                .awaitTrue("document.querySelector('#notices .warning').offsetHeight < 40")
                .click("#notices summary", "").awaitText("#notices", MARKUP)
                .click("nav a", "Checks").awaitText(".findings", MARKUP);
        page.look("checks");

        assertThat(page.evaluate("document.querySelectorAll('img, #checks b, #notices b').length").asInt(-1)).isZero();
        page.send("Browser.grantPermissions", Map.of("permissions", List.of("clipboardReadWrite")));
        page.click(".findings .copyable button", "Copy").awaitText(".findings button", "Copied");
        assertThat(page.evaluate("navigator.clipboard.readText()").asString())
                .isEqualTo(page.text(".findings .copyable code").lines().findFirst().orElseThrow())
                .doesNotContain(", ");
        Files.delete(file);
    }

    @Test
    @Order(9)
    void anotherSiteInTheSameBrowserGetsNothing() {
        // The site is on this host too, and its name also leads to the port of the page.
        laptop.host().start("site.log", "perl", "-MIO::Socket::INET", "-e", """
                my $s = IO::Socket::INET->new(LocalAddr => '127.0.0.1:8899', Listen => 9) or die; $SIG{CHLD} = 'IGNORE';
                while (my $c = $s->accept) { next if fork; while (<$c>) { last if /^\\r$/ }
                  print $c "HTTP/1.0 200 OK\\r\\nContent-Type: text/html\\r\\n\\r\\n<p>site</p>"; exit }""");
        await(SOON, () -> assertSucceeds(laptop.host().run("curl", "-s", "http://127.0.0.1:8899/")));
        String secret = page.evaluate("sessionStorage.getItem('meshd-session')").asString();
        for (String origin : List.of("http://evil.example:8899/", "http://127.0.0.1:8899/")) {
            try (Chromium.Tab site = browser.open(origin).awaitText("p", "site")) {
                assertThat(site.evaluate(
                        """
                                Promise.all([{}, { mode: 'no-cors' }, { headers: { Authorization: 'Bearer ' + %s } }]
                                .map(options =>
                                  fetch(%s, { method: 'POST', credentials: 'include', ...options,
                                    body: '{"action":"untrust","name":"nas"}' }).then(() => 'read', () => 'refused')))""",
                        secret,
                        PAGE + "/api/action")).extracting(JsonNode::asString)
                        .containsExactly("refused", "refused", "refused");
                site.evaluate("document.body.append(Object.assign(document.createElement('iframe'), { src: %s }))",
                        PAGE);
                await(SOON, () -> assertThat(site.errors().toString()).contains("frame-ancestors"));
                assertThat(site.evaluate("document.cookie + sessionStorage.length + localStorage.length").asString())
                        .isEqualTo("00");
            }
        }
        try (Chromium.Tab rebound = browser.open("http://evil.example:8821/")) {
            rebound.awaitText("body", "not another name");
        }
        assertThat(laptop.stateOf(nas)).isNotEqualTo("absent");
    }

    @Test
    @Order(10)
    void anAddressOpensThePageOnceAndThePolicyRefusesScript() {
        String address = address(2);
        try (Chromium.Tab first = browser.open(address).awaitText("h1", "laptop");
                Chromium.Tab second = browser.open(address)) {
            second.awaitText("#problem", "has been used");
            first.send("Page.reload", Map.of());
            first.awaitText("h1", "laptop");

            assertThat(first.evaluate(
                    """
                            [() => document.body.innerHTML = '<b>',
                              () => document.createElement('script').src = 'http://evil.example/',
                              () => document.createElement('script').text = '1',
                              () => document.body.setAttribute('onclick', '1')]
                              .filter(attempt => { try { attempt(); return true; } catch { return false; } }).length""")
                    .asInt(-1))
                    .isZero();
        }
    }

    @Test
    @Order(11)
    void peersThatThePortRulesAdmitOnlyLook() throws IOException {
        String shared = "http://" + laptop.overlay(false) + ":" + SHARED + "/";
        try (Chromium other = new Chromium(vps.host(), lab.folder())) {
            Chromium.Tab tab = other.open(shared).click(".node", "nas").awaitText(".verdict", "vps")
                    .awaitText(".past", "outage");

            assertThat(tab.text("button, nav a")).doesNotContain("Invite", "End trust", "Checks", "Members", "Access",
                    "Decisions");
            for (String report : List.of("peers", "policy", "reach", "invitations", "administrators", "decisions")) {
                assertThat(tab.evaluate("fetch(%s).then(answer => answer.status)", "api/" + report).asInt()).as(report)
                        .isEqualTo(403);
            }
            assertThat(tab.evaluate("""
                    Promise.all([fetch('api/doctor'), fetch('api/action', { method: 'POST',
                      body: '{"action":"untrust","name":"nas"}' })].map(async answer => (await answer).status))""")
                    .toString())
                    .isEqualTo("[403,403]");
            assertThat(tab.errors()).isEmpty();
        }
        assertThat(laptop.host().run("curl", "-s", shared + "api/session").out()).as("a local user")
                .contains("Only peers");
        laptop.trust(vps, "--add", "--accept", "icmp");
        await(SOON, () -> assertFails(vps.host().run("curl", "-sm", "3", shared)));
    }

    @Test
    @Order(12)
    void aContainerOnTheHostIsNoPeerEvenWithAnAddressOfOne() {
        LabHost container = lab.host("container");
        laptop.host().run("sh", "-c", "ip link add docker0 type veth peer name inside netns " + container.namespace()
                + " && ip addr add 192.168.77.129/25 dev docker0 && ip link set docker0 up").orThrow();
        container.run("sh", "-c", "ip addr add 192.168.77.130/25 dev inside && ip link set inside up && ip route add "
                + laptop.overlay(false) + " via 192.168.77.129").orThrow();
        String shared = "http://" + laptop.overlay(false) + ":" + SHARED + "/api/session";

        await(SOON, () -> assertThat(container.run("curl", "-sm", "3", shared).out()).contains("Only peers"));
        assertThat(office.host().run("curl", "-sm", "20", "--interface", "192.168.77.1", shared).out())
                .contains("\"peer\"");
        laptop.host().run("ip", "link", "delete", "docker0").orThrow();
    }

    @Test
    @Order(13)
    void underSudoTheBrowserRunsAsTheUserWhoTypedIt() throws IOException {
        Files.setPosixFilePermissions(lab.folder(), PosixFilePermissions.fromString("rwxr-xr-x"));
        Path desktop = Files.createDirectory(lab.folder().resolve("desktop"));
        Files.writeString(desktop.resolve("xdg-open"), """
                #!/bin/sh
                curl -s -X POST -H "Authorization: Bearer ${1#*=}" "${1%#*}api/session" > "$0.$(id -un)"
                """).toFile().setExecutable(true, false);
        Files.setPosixFilePermissions(desktop, PosixFilePermissions.fromString("rwxrwxrwx"));

        Process web = laptop.host().start("sudo.log",
                Map.of("DISPLAY", ":0", "SUDO_UID", "65534", "SUDO_USER", "nobody",
                        "PATH", desktop + ":" + System.getenv("PATH")),
                laptop.command("web").toArray(String[]::new));

        Path answer = desktop.resolve("xdg-open.nobody");
        await(SOON, () -> laptop.host().log("sudo.log"), () -> assertThat(answer.toFile().length()).isPositive());
        assertThat(answer).content().contains("\"operator\"", "sudo meshd --home");
        web.destroy();
    }

    @Test
    @Order(14)
    void thePageWaitsForTheDaemonAndShowsAHundredPeers() throws IOException {
        laptop.meshd("down").orThrow();
        page.awaitText("#problem", "meshd is not running");
        SplittableRandom random = new SplittableRandom(29);
        for (int i = 0; i < 95; i++) {
            Files.writeString(laptop.host().home().resolve("authorized_keys/branch-" + i + ".pub"),
                    new OpenSshKey(Identity.generate(random).publicKey(), "").line() + "\n");
        }

        laptop.up();

        page.awaitText("#summary", "of 99 hosts").awaitTrue("document.getElementById('problem').textContent === ''");
        page.look("hundred");
        page.click(".node", "laptop").click(".periods button", "1 h").awaitText(".past .events", "meshd was stopped");
    }
}
