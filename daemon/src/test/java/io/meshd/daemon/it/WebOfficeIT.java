package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Manages an office on the page of its administrator, in Chromium. Leaves pictures, as {@link WebIT} does. */
@NeedsLab
@InSteps
@Needs("chromium")
@Tag("nightly")
class WebOfficeIT {
    private static final Duration SOON = Duration.ofSeconds(30);

    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost hq = new MeshdHost(lab.host("hq"), "");
    private final MeshdHost nas = MeshdHost.onBareHost(lab.host("nas"));
    private final MeshdHost anna = MeshdHost.onBareHost(lab.host("anna"));
    private Chromium browser;
    private Chromium.Tab page;

    @BeforeAll
    void start() throws IOException {
        hq.up();
        anna.meshd("join", hq.json("invite", "--name", "anna", "--for", "30d").get("token").asString()).orThrow();
        browser = new Chromium(hq.host(), lab.folder());
        page = open(hq, Map.of("SSH_CONNECTION", anna.overlay(false) + " 50000 " + hq.overlay(false) + " 22"));
    }

    /** The command runs beside the browser, and reaches the host's daemon by its socket. */
    private Chromium.Tab open(MeshdHost of, Map<String, String> variables) {
        String log = "web-" + of.name() + ".log";
        hq.host().start(log, variables, of.command("web", "--no-browser").toArray(String[]::new));
        await(SOON, () -> assertThat(hq.host().log(log)).contains("opens the web UI once"));
        return browser
                .open(hq.host().log(log).lines().filter(line -> line.startsWith("http")).findFirst().orElseThrow())
                .awaitText("h1", of.name());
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
        page.evaluate("document.querySelector('dialog').close()");
    }

    private static String labelled(String label) {
        return "[aria-label^='" + label + "']";
    }

    private Chromium.Tab click(String label) {
        return page.click(labelled(label), "");
    }

    private void apply(String effect) {
        page.awaitText(".effects", effect).click("dialog button", "Apply").awaitText("dialog", "The policy is changed")
                .press("Escape");
    }

    private String policy() {
        return hq.meshd("policy", "show").out();
    }

    @Test
    @Order(1)
    void invitationsAreMadeListedAndCancelled() throws IOException {
        page.click("nav a", "Members").click("#invite", "").type("nas").fill("group", "servers, backup");
        join(nas);
        page.awaitText("#hosts .chip", "servers").awaitText("#hosts .chip", "backup").awaitText("#hosts .expiry", ":")
                .awaitText("#administrators", "hq");

        page.click("#invite", "").fill("group", "ci").fill("uses", "20").fill("expires", "7d").click(".tick input", "")
                .look("invite");
        join(MeshdHost.onBareHost(lab.host("job")));
        hq.meshd("invite", "--name", "carl", "--for", "7d").orThrow();
        page.awaitText("#invitations", "19 of 20 uses left · ephemeral").awaitText("#invitations", "carl")
                .awaitText("#hosts .expiry", "when it stops").look("invitations");

        page.click("#invitations li:has(.chip) button", "Cancel").click(".tick input", "")
                .click("dialog button", "Cancel invitation").awaitText("dialog", "is cancelled")
                .awaitTrue("document.querySelector('#invitations .chip') === null");
        assertThat(hq.meshd("invite", "list").out()).contains("cancelled");
        await(SOON, () -> assertThat(hq.json("peers").get("peers")).hasSize(2));
    }

    /** Confirms the open dialog, and lets a host use its invitation. */
    private void join(MeshdHost host) {
        page.click("dialog button", "Invite").awaitText("dialog code", "meshd://");
        host.meshd("join", page.text("dialog code").lines().findFirst().orElseThrow().replace("sudo meshd join ", ""))
                .orThrow();
        page.press("Escape").awaitText("#hosts", host.overlay(false));
        assertThat(page.text("#hosts")).doesNotContain("no member");
    }

    @Test
    @Order(2)
    void groupsAndNamesAreEdited() {
        click("Add anna to a group").type("staff").press("Enter");
        apply("+ group staff anna");
        page.awaitText("#groups", "anna").awaitText(labelled("Add anna to") + ":focus", "group");
        click("Take nas out of backup");
        apply("− group backup nas");
        click("Remove the group backup");
        apply("− group backup");
        click("Add a name").type("wiki").fill("targets", "nsa").press("Enter")
                .awaitText("dialog .error", "no host or device")
                .fill("targets", "nas").press("Enter");
        apply("+ name wiki nas");
        click("Forward a domain").type("corp.example").fill("servers", "192.168.50.1").press("Enter");
        apply("+ forward corp.example");
        hq.meshd("name", "add", "printer", "192.168.50.30").orThrow();

        page.awaitText("#names", "printer.mesh");
        assertThat(policy()).contains("staff = [\"anna\"", "wiki = ", "corp.example").doesNotContain("backup");
        click("Remove the domain corp.example");
        apply("− forward corp.example");
    }

    @Test
    @Order(3)
    void theFirstRuleTellsWhatItClosesAndLocksOutOnlyOnRequest() throws IOException {
        await(SOON, () -> assertSucceeds(anna.ping(nas.overlay(false))));
        page.click("nav a", "Access");
        click("staff to wiki: all ports").type("tcp/443").press("Enter").awaitText(".effects", "first rule")
                .awaitText(".effects", "anna hq tcp/22").look("first-rule").click("dialog button", "Apply")
                .awaitTrue("document.activeElement.name === 'lock-me-out'");
        assertThat(policy()).doesNotContain("tcp/443");

        page.click(".tick input", "");
        apply("lose");

        page.awaitText(labelled("staff to wiki") + " .own", "tcp/443");
        await(SOON, () -> assertFails(anna.ping(nas.overlay(false))));
    }

    @Test
    @Order(4)
    void theKeyboardChangesARule() {
        // The dialog has given the focus back to its cell.
        page.awaitText(labelled("staff to wiki") + ":focus", "tcp/443").press("ArrowRight")
                .awaitTrue("document.activeElement.matches('td:has(.own) + td button')").press("ArrowLeft")
                .press("Enter")
                .type("icmp").press("Enter").awaitText(".effects:focus", "icmp on nas").press("Enter");
        assertThat(policy()).doesNotContain("icmp");

        page.press("Tab").press("Tab").press("Tab").press("Enter").awaitText("dialog", "The policy is changed");

        await(SOON, () -> assertSucceeds(anna.ping(nas.overlay(false))));
    }

    @Test
    @Order(5)
    void onlyWhatWasShownIsApplied() throws IOException {
        click("staff to servers").type("tcp/80").press("Enter").awaitText(".effects", "tcp/80 on nas")
                .fill("ports", "tcp/445").awaitText("dialog .primary", "Preview").press("Enter")
                .awaitText(".effects", "tcp/445 on nas").look("rule");
        hq.meshd("group", "add", "servers", "hq").orThrow();

        page.click("dialog button", "Apply").awaitText("dialog .error", "other effects");

        assertThat(policy()).doesNotContain("tcp/445");
        page.click("dialog button", "Preview");
        apply("hq");
        assertThat(policy()).contains("tcp/445").doesNotContain("tcp/80");
    }

    @Test
    @Order(6)
    void aChangeThatFailsATestCannotBeApplied() throws IOException {
        Path file = Files.writeString(lab.folder().resolve("policy.toml"), policy() + """
                [[allow]]
                from = "staff"
                to = "printer"
                ports = ["tcp/631"]
                [[test]]
                from = "staff"
                to = "wiki"
                allow = ["tcp/443"]
                """);
        hq.meshd("policy", "apply", file.toString()).orThrow();

        click("staff to wiki").click("dialog button", "Remove").awaitText(".effects", "does not reach nas on tcp/443")
                .look("failed-test");

        assertThat(page.text("dialog button")).doesNotContain("Apply");
        page.fill("ports", "icmp").press("Enter");
        apply("icmp on nas");
        await(SOON, () -> assertFails(anna.ping(nas.overlay(false))));
        click("Add a rule").type("carl").fill("to", "nas").fill("ports", "tcp/22").press("Enter");
        apply("carl gains tcp/22 on nas");
        page.awaitText(labelled("carl to servers") + " .partly", "tcp/22").look("access").click("nav a", "Decisions")
                .awaitText("#log li:first-child", "allow carl nas tcp/22").look("decisions");
    }

    @Test
    @Order(7)
    void anotherMemberOnlyLooks() {
        try (Chromium.Tab tab = open(anna, Map.of())) {
            tab.click("nav a", "Members").awaitText("#hosts", "on an administrator").awaitText("#groups", "staff");
            assertThat(tab.text("#members button")).isEmpty();
            tab.click("nav a", "Access").click(labelled("staff to wiki"), "").awaitText("dialog", "tcp/443");
            assertThat(tab.text("dialog button")).isEqualTo("Close");
            assertThat(tab.errors()).isEmpty();
        }
    }

    @Test
    @Order(8)
    void theAccessTableHasTheExceptionsOfItsHost() throws IOException {
        page.click("nav a", "Access").awaitText(".grid", "staff");
        assertThat(page.text("#exceptions")).isEmpty();
        hq.meshd("join", "--yes", LabMesh.invite(anna, "hq")).orThrow();
        MeshdHost.onBareHost(lab.host("friend")).meshd("join", LabMesh.invite(anna, "friend")).orThrow();

        page.awaitText("#exceptions", "trust anna --add --no-introducer").awaitText("#exceptions", "untrust friend")
                .look("exceptions");
        assertThat(page.evaluate("""
                import('./api.js').then(api => new Promise(api.watch)).then(JSON.stringify)""").asString())
                .as("the report that peers get too").doesNotContain("outside_policy");

        hq.meshd("trust", "anna", "--add", "--no-introducer").orThrow();
        page.awaitTrue("document.querySelector('#exceptions').textContent === ''");
        assertThat(hq.meshd("status").out()).as("anna's own log").doesNotContain("takeover");

        // Only an upgraded host has notes, so one is added to the reports that arrive.
        page.evaluate("""
                window.parse = JSON.parse;
                JSON.parse = text => parse(text.replace('"notes":[]', '"notes":["a firewall rule"]')); 0""");
        page.awaitText("#notices .note", "a firewall rule").evaluate("JSON.parse = parse; 0");
    }

    @Test
    @Order(9)
    void aPhoneGetsGroupsAndAnExpiry() throws IOException {
        page.click("nav a", "Members").click("#phone", "").type("phone").fill("group", "staff").fill("expires", "30d")
                .press("Enter").awaitText("dialog", "Scan this").press("Escape");

        String row = "#hosts tr:has(a[href$=phone]) ";
        page.awaitText(row + "th", "device").awaitText(row + ".chip", "staff").awaitText(row + ".expiry", ":")
                .look("members");
        assertThat(page.evaluate("""
                import('./api.js').then(api => new Promise(api.watch)).then(JSON.stringify)""").asString())
                .as("the report that peers get too").contains("phone").doesNotContain("staff");
        page.click("#hosts a", "phone").awaitText("#details", "History").look("member").press("Escape");
        hq.meshd("peer", "add", "phone", "--expires", "2s").orThrow();
        page.awaitText("#hosts", "expired").click("#phone", "").type("phone").fill("expires", "1d").press("Enter")
                .awaitText("dialog", "phone exists already").press("Escape");
        click("Remove phone").click("dialog button", "End trust").awaitText("dialog", "no longer trusted");
        assertThat(policy()).doesNotContain("phone");
    }

    @Test
    @Order(10)
    void membersShowTheirSystemsWarningsAndDevices() throws IOException {
        String said = nas.meshd("peer", "add", "tablet", "--out", lab.folder().resolve("tablet").toString()).orThrow()
                .err();
        hq.meshd(said.replaceFirst("(?s).*meshd (peer add \\S+ --via [^\\n]*).*", "$1").split(" ", -1)).orThrow();
        Path config = nas.host().home().resolve("meshd.toml");
        String valid = Files.readString(config);
        Files.writeString(config, "not toml\n" + valid);

        page.click("nav a", "Members").awaitText("#hosts .warned .system", "Linux")
                .awaitText("#hosts .health", "nas: its configuration is invalid in line 1")
                .awaitText("#hosts .health code", "sudo meshd config validate")
                .awaitText("#hosts .health + .device", "offline on nas").look("health");
        Files.writeString(config, valid);
        page.awaitTrue("!document.querySelector('#hosts').textContent.includes('configuration is invalid')");

        page.click("nav a", "Map").awaitText("[aria-label^='tablet, behind nas']", "device").look("devices");
        assertThat(page.text("#drawing")).doesNotContain("/28", "/124");
        page.click("nav a", "Services").awaitText("#unserved", "printer.mesh");
        assertThat(page.text("#services")).doesNotContain("No services");
    }

    @Test
    @Order(11)
    void aSearchFindsEachOfHundredsOfHosts() throws IOException {
        SplittableRandom random = new SplittableRandom(47);
        List<String> command = new ArrayList<>(List.of("group", "add", "servers"));
        for (int i = 0; i < 500; i++) {
            command.add("branch-" + i);
            Files.writeString(hq.host().home().resolve("authorized_keys/branch-" + i + ".pub"),
                    new OpenSshKey(Identity.generate(random).publicKey(), "").line() + "\n");
        }
        await(SOON, () -> assertSucceeds(hq.meshd(command.toArray(String[]::new))));

        page.click("nav a", "Access").awaitText(".grid th", "group of 502").fill("to", "servers").fill("from", "s")
                .awaitText("#reach", "463 destinations").look("access-many").fill("to", "branch-299")
                .awaitText(labelled("staff to branch-299"), "tcp/445");
        page.click("nav a", "Members").awaitText("#hosts", "50 of 50").look("members-many").click("#filter", "")
                .type("branch-299");
        click("Remove branch-299").click("dialog button", "End trust").awaitText("dialog", "removed from the mesh")
                .awaitText("#hosts", "No hosts or devices match");
    }
}
