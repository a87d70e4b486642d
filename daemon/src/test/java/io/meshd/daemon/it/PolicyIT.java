package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabOffice.awaitOpen;
import static io.meshd.daemon.it.LabOffice.scan;
import static io.meshd.daemon.it.LabOffice.type;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NetworkImpairment;
import io.meshd.daemon.lab.PortScan;
import io.meshd.operator.Schemas;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What administrators do to a policy over time. */
@NeedsLab
@Order(100)
class PolicyIT {
    @AutoClose
    private final LabOffice office = new LabOffice();
    private final MeshdHost hq = office.hq;

    private String shown(String name) {
        return office.file(name, type(hq, "policy show").out());
    }

    @Test
    @Tag("story")
    void oldFilesUndoNothingAndTheRulesOutliveAMachine() {
        MeshdHost bob = office.member("bob", "--group", "staff");
        String open = shown("open.toml");
        type(hq, "allow staff hq tcp/443 --yes");
        type(hq, "group add servers");
        type(hq, "allow hq servers tcp/22");
        assertThat(scan(bob, hq)).containsOnly("tcp/443");
        String old = shown("policy.toml");

        type(hq, "group remove staff bob");
        MeshdHost nas = office.member("nas", "--group", "servers");
        assertThat(type(hq, "policy apply " + old).err()).contains("staff bob", "servers nas", "--overwrite");
        type(hq, "policy apply " + open);
        assertThat(scan(bob, hq)).isEmpty();
        assertThat(scan(hq, nas)).containsOnly("tcp/22");

        MeshdHost next = office.machine("next");
        type(next, "join " + office.invite("--replace nas --yes"));
        assertThat(scan(hq, next)).containsOnly("tcp/22");
        assertThat(scan(hq, nas)).isEmpty();

        assertThat(type(hq, "policy apply --overwrite " + old).out()).contains("bob gains tcp/443 on hq");
        assertThat(scan(bob, hq)).containsOnly("tcp/443");
    }

    @Test
    void twoAdministratorsCloseAPortEachAndATheftOpensNone() {
        MeshdHost nas = office.member("nas");
        MeshdHost bob = office.member("bob", "--group", "staff");
        String recovery = office.addAdministrator(nas, "nas");
        type(hq, "allow staff nas all --yes");

        nas.host().impairment().cut(NetworkImpairment.Way.BOTH);
        type(hq, "disallow staff nas tcp/22");
        type(nas, "disallow staff nas tcp/443");
        type(nas, "allow bob nas tcp/22");
        nas.host().impairment().end();
        LabOffice.awaitSameLog(hq, nas);
        awaitOpen(bob, nas, "tcp/631", "udp/443");
        assertThat(type(nas, "status").out()).contains("overruled", "allow bob nas tcp/22");

        type(hq, "peer add phone --group staff");
        type(bob, "claim 192.168.70.0/24");
        await(LabOffice.LIMIT, () -> assertThat(type(hq, "status").out()).contains("192.168.70.0/24"));
        type(hq, "approve bob");
        String leaked = hq.json("invite", "--uses", "5").get("id").asString();
        LabOffice.awaitSameLog(hq, nas);
        Instant since = LabOffice.theft();
        type(hq, "invite cancel " + leaked);
        type(hq, "approve bob --remove");
        type(hq, "group remove staff bob");
        type(hq, "untrust phone");
        type(hq, "down");
        assertThat(LabOffice.endTheft(nas, "hq", since, recovery).err()).contains("staff bob", "phone",
                "approve bob 192.168.70.0/24", "--reopen");
        assertThat(nas.meshd("untrust", "hq", "--since", since.toString(), "--reopen").err())
                .contains("only with the first");
        assertThat(type(nas, "trust list --json").out()).doesNotContain("192.168.70.0/24");
        assertThat(scan(bob, nas)).isEmpty();
        assertThat(type(nas, "policy show").out()).doesNotContain("bob", "phone");
        assertThat(nas.json("invite", "list").findValuesAsString("state")).containsExactly("cancelled");
    }

    @Test
    @Tag("nightly")
    void aTheftWithoutATimeListsWhatEndsAndBringsNoOverruledRuleBack() {
        MeshdHost nas = office.member("nas");
        String recovery = office.addAdministrator(nas, "nas");
        MeshdHost bob = office.machine("bob");
        type(bob, "join " + type(nas, "invite --name bob --group staff").out().strip());
        type(hq, "allow staff nas tcp/22,tcp/443 --yes");
        nas.host().impairment().cut(NetworkImpairment.Way.BOTH);
        type(hq, "disallow staff nas tcp/22");
        type(nas, "allow staff all tcp/22,tcp/631");
        nas.host().impairment().end();
        LabOffice.awaitSameLog(hq, nas);

        assertThat(LabOffice.endTheft(nas, "hq", null, recovery).err()).contains("allow staff nas tcp/443");
        awaitOpen(bob, nas, "tcp/631");
    }

    @Test
    @Tag("nightly")
    void aHostKeepsItsRulesWithANewKeyWhileNoAdministratorRuns() {
        MeshdHost nas = office.member("nas");
        MeshdHost bob = office.member("bob", "--group", "staff");
        type(hq, "allow staff nas tcp/22 --yes");
        type(hq, "allow nas bob tcp/443");
        type(hq, "down");

        type(bob, "identity renew");

        awaitOpen(bob, nas, "tcp/22");
        awaitOpen(nas, bob, "tcp/443");
        assertThat(type(bob, "why nas tcp/22").out()).contains("allowed");
    }

    @Test
    void anAdministratorWithoutItsDecisionsOpensNothing() throws IOException {
        MeshdHost nas = office.member("nas");
        type(hq, "allow nas hq tcp/22 --yes");
        type(nas, "down");
        type(hq, "down");
        Path decisions = Home.at(hq.host().home()).decisions();
        String whole = Files.readString(decisions);

        for (String left : List.of(whole.substring(0, whole.lastIndexOf("entry")), "")) {
            Files.writeString(decisions, left);
            hq.up();
            for (String command : List.of("policy show", "invite", "why hq tcp/22 --from nas")) {
                assertThat(hq.meshd(command.split(" ")).err())
                        .contains("lost the decisions of its mesh, which has rules");
            }
            type(hq, "down");
        }
        hq.up();
        nas.up();
        awaitOpen(nas, hq, "tcp/22");
        assertThat(type(hq, "status").out()).doesNotContain("lost");
    }

    @Test
    void aMembersInvitationOpensAHostOnlyWithConsentAndVisibly() {
        MeshdHost nas = office.member("nas");
        MeshdHost kid = office.member("kid");
        type(office.hq, "allow kid nas tcp/443 --yes");
        awaitOpen(kid, nas, "tcp/443");
        String token = type(kid, "invite").out().strip();

        type(nas, "down");
        assertThat(nas.meshd("join", token).err()).contains("kid (", "is not an administrator", "--yes");
        assertThat(type(nas, "up --detach --join " + token).err()).contains("without the invitation", "kid (");
        assertThat(kid.json("invite", "list").at("/invitations/0/state").asString()).isEqualTo("open");
        assertThat(type(nas, "status").out()).doesNotContain("admit", "outside the policy");

        assertThat(type(nas, "join --yes " + token).err()).contains("can also admit hosts here: kid.");
        MeshdHost friend = office.machine("friend");
        type(friend, "join " + type(kid, "invite --name friend").out().strip());
        await(LabOffice.LIMIT, () -> assertThat(LabOffice.scan(friend, nas)).contains("tcp/22"));
        for (String command : List.of("status", "trust list", "admin list")) {
            assertThat(type(nas, command).out()).contains("can also admit hosts here: kid.", "limit: friend.");
            Schemas.requireValid(command, type(nas, command + " --json").out());
        }
        assertThat(nas.meshd("why", "friend", "tcp/22").err()).contains("friend is outside the policy");

        type(nas, nas.json("status").at("/exceptions/other_administrators/0/command").asString().replace("meshd ", ""));
        awaitOpen(friend, nas);
        awaitOpen(kid, nas, "tcp/443");
        assertThat(type(nas, "admin list").out()).isEqualTo("administrators: hq\n");
    }

    @Test
    @Tag("nightly")
    void anInvitationForAMemberSetsItsTimeUnlessThatWasDecidedLater() {
        MeshdHost carl = office.member("carl");
        type(carl, "join " + office.invite("--name carl --for 7d"));
        assertThat(type(hq, "trust list --json").out()).containsPattern("\"expires\" : \"2");
        String endless = office.invite("--name carl");
        type(hq, "trust carl --add --expires 2d");
        type(carl, "join " + endless);
        assertThat(type(hq, "trust list --json").out()).containsPattern("\"expires\" : \"2");
        assertThat(carl.meshd("join", office.invite("--for 1h --group root")).err()).contains("--for cannot apply");

        type(hq, "trust carl --add --expires 3s");
        String extension = office.invite("--name carl");
        awaitOpen(carl, hq);
        assertThat(type(hq, "trust carl --add --metric 5").err()).contains("has already expired");

        type(carl, "join " + extension);
        assertThat(type(hq, "trust list --json").out()).doesNotContainPattern("\"expires\" : \"2");
    }

    @Test
    @Tag("nightly")
    void trustSaysThatItEndsAnExpiryOrChangesNothing() throws IOException {
        MeshdHost eve = office.member("eve", "--group", "root");
        type(hq, "trust eve --add --expires 2s");
        awaitOpen(eve, hq);
        assertThat(type(hq, "trust eve").err()).contains("had expired", "group root eve");

        Path file = hq.host().home().resolve("authorized_keys/eve.pub");
        Files.writeString(file, Files.readString(file).replaceAll("(?m)^#.*\n", ""));
        type(hq, "trust eve --add --expires 2s");
        awaitOpen(eve, hq);
        String decisions = type(hq, "decisions").out();
        assertThat(hq.meshd("trust", "eve").err()).contains("has expired");
        assertThat(type(hq, "decisions").out()).isEqualTo(decisions);
    }

    @Test
    @Tag("nightly")
    void theRemovalOfAGroupCancelsEachInvitationForItsNames() {
        office.member("carl");
        office.invite("--name carl --group contractors");
        assertThat(type(hq, "untrust carl").err()).contains("invite cancel carl");
        office.invite("--name carl");

        assertThat(type(hq, "untrust --group contractors --yes").err()).doesNotContain("another administrator");
        assertThat(hq.json("invite", "list").findValuesAsString("state")).containsExactly("used", "cancelled",
                "cancelled");
    }

    @Test
    @Tag("nightly")
    void removalsSayWhatEndsAndASecondInvitationKeepsItsRules() {
        office.member("nas");
        type(hq, "policy apply --yes " + office.file("a.toml", """
                groups.staff = ["hq"]
                names.wiki = "nas"
                allow = [{ from = "staff", to = "wiki", ports = "tcp/443" }]
                test = [{ from = "staff", to = "nas", deny = "tcp/22" }]
                """));
        assertThat(type(hq, "untrust nas").err()).contains("wiki", "test");
        assertThat(hq.json("policy", "apply", shown("b.toml")).get("removed")).isEmpty();
        type(hq, "disallow staff wiki tcp/443");

        assertThat(type(hq, "invite --name carl --expires 7d").err()).contains("access does not expire");
        type(hq, "allow carl hq tcp/22");
        MeshdHost carl = office.member("carl", "--for", "7d", "--group", "contractor");
        assertThat(scan(carl, hq)).containsOnly("tcp/22");
        assertThat(hq.json("invite", "list").findValuesAsString("state")).doesNotContain("open");

        type(hq, "trust carl --add --expires 2s");
        awaitOpen(carl, hq);
        assertThat(hq.meshd("why", "hq", "tcp/22", "--from", "carl").out()).contains("expired")
                .doesNotContain("allowed by");
        await(LabOffice.LIMIT, () -> assertThat(type(carl, "status").out()).contains("has expired at"));

        type(hq, "peer add tablet --group contractor");
        office.invite("--group contractor");
        office.invite("--replace carl --for 1d --yes");
        assertThat(type(hq, "policy show").out()).contains("contractor = [\"carl\", \"tablet\"]");
        assertThat(type(hq, "untrust --group contractor").err()).contains("carl", "tablet", "cancelled");
        assertThat(type(hq, "policy show").out()).doesNotContain("carl", "tablet");
    }

    @Test
    @Tag("nightly")
    void aStaleCopyOfTheFileOpensNothingAndAGuestTokenGivesNoFormerRules() {
        MeshdHost carl = office.member("carl");
        type(hq, "allow carl hq tcp/22,tcp/443 --yes");
        String text = type(hq, "policy show").out();
        type(hq, "policy apply " + office.file("a.toml", text.replace("\"tcp/22\", ", "")));
        String stale = office.file("b.toml", text + "[[allow]]\nfrom = \"hq\"\nto = \"carl\"\nports = \"icmp\"");

        for (String file : List.of(stale, office.file("reverted.toml", text))) {
            assertThat(hq.meshd("policy", "apply", file, "--yes").status()).isOne();
        }
        assertThat(scan(carl, hq)).containsOnly("tcp/443");
        type(hq, "policy apply --reopen " + stale);
        assertThat(scan(carl, hq)).containsOnly("tcp/22", "tcp/443");

        type(hq, "trust carl --add --expires 2s");
        awaitOpen(carl, hq);
        String token = office.invite("--uses 5 --group guests");
        type(hq, "allow guests hq tcp/631");
        type(carl, "join " + token);
        assertThat(scan(carl, hq)).containsOnly("tcp/631");
    }

    @Test
    @Tag("nightly")
    void aRemovedDeviceAndAWithdrawnNetworkDoNotReturnByOldFiles() {
        MeshdHost anna = office.member("anna", "--group", "staff");
        office.inLan("192.168.50.30");
        type(hq, "claim 192.168.50.0/24");
        type(hq, "peer add phone --group staff");
        type(hq, "allow staff 192.168.50.30 tcp/631 --yes");
        String old = shown("policy.toml");
        LabMesh.shell(hq, "tar -cf backup.tar meshd.toml authorized_keys state || [ $? = 1 ]");

        type(hq, "untrust phone");
        assertThat(type(hq, "policy apply " + old).err()).contains("phone was removed");
        type(hq, "peer add phone");
        type(hq, "policy apply " + old);
        assertThat(type(hq, "policy show").out()).doesNotContain("phone");

        type(hq, "claim --remove 192.168.50.0/24");
        await(LabOffice.LIMIT, () -> assertThat(PortScan.open(anna.host(), "192.168.50.30")).isEmpty());
        type(hq, "down");
        LabMesh.shell(hq, "rm -r authorized_keys state; tar -xpf backup.tar");
        hq.up();
        await(LabOffice.LIMIT, () -> assertThat(type(hq, "status").out()).contains("a later decision has withdrawn"));
        type(hq, "claim 192.168.60.0/24");
        LabOffice.awaitSameLog(hq, anna);
        assertThat(PortScan.open(anna.host(), "192.168.50.30")).isEmpty();
        type(hq, "claim 192.168.50.0/24");
        await(LabOffice.LIMIT, () -> assertThat(PortScan.open(anna.host(), "192.168.50.30")).containsOnly("tcp/631"));
    }

    @Test
    @Tag("nightly")
    void aWithdrawnNetworkIsClosedAlsoForAMemberThatHasApprovedIt() {
        MeshdHost anna = office.member("anna");
        MeshdHost nas = office.member("nas");
        office.addAdministrator(nas, "nas");
        office.inLan("192.168.50.30");
        type(hq, "claim 192.168.50.0/24");
        type(hq, "allow anna 192.168.50.30 tcp/631 --yes");
        type(anna, "trust hq --add --prefix 192.168.50.0/24");
        await(LabOffice.LIMIT, () -> assertThat(PortScan.open(anna.host(), "192.168.50.30")).containsOnly("tcp/631"));

        type(nas, "approve hq --remove");
        await(LabOffice.LIMIT, () -> assertThat(PortScan.open(anna.host(), "192.168.50.30")).isEmpty());
        assertThat(nas.meshd("why", "192.168.50.30", "tcp/631", "--from", "anna").out()).contains("has withdrawn");
        assertThat(type(nas, "status").out()).contains("192.168.50.0/24 behind hq").doesNotContain("meshd approve");

        assertThat(type(nas, "approve hq").err()).contains("opens 192.168.50.0/24 again");
        await(LabOffice.LIMIT, () -> assertThat(PortScan.open(anna.host(), "192.168.50.30")).containsOnly("tcp/631"));
    }

    @Test
    @Tag("nightly")
    void anAdministratorWithdrawsANetworkThatItIsIn() {
        MeshdHost bob = office.member("bob");
        MeshdHost nas = office.member("nas");
        office.addAdministrator(nas, "nas");
        office.inLan("192.168.50.30");
        type(bob, "claim 192.168.50.0/24");
        type(nas, "approve bob");
        LabOffice.awaitSameLog(nas, hq);

        assertThat(type(hq, "approve bob --remove").out()).contains("the mesh no longer reaches 192.168.50.0/24");
        await(LabOffice.LIMIT, () -> assertThat(type(nas, "status").out()).contains("192.168.50.0/24 behind bob"));
        assertThat(nas.meshd("approve", "bob").err()).contains("nothing was approved", "--prefix 192.168.50.0/24");

        type(bob, "down");
        MeshdHost next = office.machine("next");
        type(next, "join " + office.invite("--replace bob --yes"));
        type(next, "claim 192.168.50.0/24");
        await(LabOffice.LIMIT, () -> assertThat(type(nas, "status").out()).contains("192.168.50.0/24 behind bob"));
    }

    @Test
    @Tag("nightly")
    void aGatewayThatJoinsAgainKeepsItsAddressAndItsClaim() {
        MeshdHost bob = office.member("bob");
        type(bob, "peer add tablet");
        type(bob, "claim 192.168.70.0/24");
        await(LabOffice.LIMIT, () -> assertThat(type(hq, "status").out()).contains("192.168.70.0/24"));
        type(hq, "approve bob");

        type(bob, "join " + office.invite("--name bob --for 7d"));
        assertThat(type(bob, "claim").out()).contains("192.168.70.0/24");

        type(bob, "leave --yes");
        assertThat(type(bob, "join " + office.invite("--name bob")).out()).doesNotContain("/28", "192.168.70");
    }

    @Test
    @Tag("nightly")
    void aHostKeepsItsOwnNetworkAtAWithdrawalAndANewInvitation() {
        MeshdHost srv = office.member("srv", "--prefix", "10.42.1.0/24");
        type(srv, "claim 192.168.70.0/24");
        type(hq, "approve srv");
        assertThat(type(hq, "approve srv --remove").out()).contains("192.168.70.0/24").doesNotContain("10.42.1.0");
        assertThat(type(srv, "join " + office.invite("--name srv --for 7d")).out()).contains("10.42.1.1/24");
    }

    @Test
    @Tag("nightly")
    void aDeviceIsToldThatItsHostDoesNotForwardIntoItsOwnLan() {
        hq.up();
        office.inLan("192.168.50.30");
        type(hq, "peer add phone --group staff");
        type(hq, "allow staff 192.168.50.30 tcp/631 --yes");
        assertThat(hq.meshd("why", "192.168.50.30", "tcp/631", "--from", "phone").out())
                .contains("without being its gateway");
        type(hq, "claim 192.168.50.0/24");
        assertThat(type(hq, "why 192.168.50.30 tcp/631 --from phone").out()).contains("allowed by");
    }

    @Test
    @Tag("nightly")
    void twoDevicesOfOneNameAreToldApart() {
        MeshdHost nas = office.member("nas");
        office.addAdministrator(nas, "nas");
        nas.host().impairment().cut(NetworkImpairment.Way.BOTH);
        // One time in 15, both hosts would choose the same block of addresses, which is another conflict.
        type(hq, "peer add ipad --prefix 10.99.0.17/32");
        type(nas, "peer add ipad --prefix 10.99.0.33/32");
        nas.host().impairment().end();
        LabOffice.awaitSameLog(hq, nas);

        await(LabOffice.LIMIT, () -> assertThat(type(hq, "status").out()).contains("at the same time"));
        type(hq, type(hq, "status").out().replaceFirst("(?s).* (rename ipad-\\w+) NAME.*", "$1 tablet"));
        await(LabOffice.LIMIT, () -> assertThat(type(hq, "status").out()).doesNotContain("at the same time"));
        assertThat(type(hq, "group list").out()).contains("ipad", "tablet");
    }

    @Test
    @Tag("nightly")
    void aNewOfferDoesNotBringAWithdrawnNetworkBack() {
        MeshdHost anna = office.member("anna");
        MeshdHost bob = office.member("bob");
        type(bob, "claim 192.168.70.0/24");
        type(hq, "approve bob");
        type(hq, "approve bob --remove");
        LabOffice.awaitSameLog(hq, anna);
        assertThat(anna.meshd("approve", "bob").err()).contains("stays closed", "nothing was approved");
        assertThat(type(bob, "status").out()).contains("meshd approve bob --prefix 192.168.70.0/24");

        type(bob, "claim 192.168.71.0/24");
        await(LabOffice.LIMIT, () -> assertThat(type(hq, "status").out()).contains("192.168.71.0/24"));
        assertThat(type(hq, "approve bob").out()).contains("192.168.71.0/24").doesNotContain("192.168.70.0/24");
        assertThat(type(hq, "approve bob --prefix 192.168.70.0/24").out()).contains("reaches 192.168.70.0/24");
    }

    @Test
    @Tag("nightly")
    void aDeviceThatItsHostHasUntrustedDoesNotReturnAndItsSuccessorEndsWithIt() {
        MeshdHost bob = office.member("bob");
        type(hq, "allow hq bob icmp --yes");
        type(hq, type(bob, "peer add tablet").err().replaceFirst("(?s).*run there: meshd.*? (peer add .*?)\\n.*",
                "$1"));
        type(bob, "untrust tablet");

        assertThat(bob.meshd("peer", "add", "tablet").err()).contains("was untrusted here", "--new-key");
        assertThat(type(bob, "trust list").out()).doesNotContain("tablet");
        for (String command : List.of("peer add tablet --new-key", "peer add tablet")) {
            assertThat(type(bob, command).err()).contains("reaches nothing with this key").doesNotContain("not shown");
        }
        type(hq, "untrust tablet");
        await(LabOffice.LIMIT, () -> assertThat(type(bob, "trust list").out()).doesNotContain("tablet"));
        type(bob, "peer add tablet");
        type(hq, "allow hq bob tcp/22");
        assertThat(type(bob, "trust list").out()).contains("tablet");
    }

    @Test
    @Tag("nightly")
    void aDeviceThatAStolenAdministratorHasAddedReachesNothing() {
        MeshdHost bob = office.member("bob");
        type(hq, "allow hq bob icmp --yes");
        type(hq, type(bob, "peer add tablet").err().replaceFirst("(?s).*run there: meshd.*? (peer add .*?)\\n.*",
                "$1"));
        MeshdHost nas = office.member("nas");
        String recovery = office.addAdministrator(nas, "nas");

        LabOffice.endTheft(nas, "hq", null, recovery);

        await(LabOffice.LIMIT, () -> assertThat(type(bob, "status").out())
                .contains("the device tablet has expired or has lost its place in the mesh, so it reaches nothing"));
    }

    @Test
    @Tag("nightly")
    void aHostThatLeavesKeepsNoDeviceWithAnExpiry() {
        hq.up();
        type(hq, "peer add guest --expires 1h");
        type(hq, "peer add phone --group staff");
        type(hq, "allow staff hq tcp/443 --yes");

        assertThat(type(hq, "leave --yes").err()).contains("phone will reach nothing");
        assertThat(type(hq, "trust list").out()).contains("phone").doesNotContain("guest");
    }

    @Test
    @Tag("nightly")
    void aFileMeansTheHostThatHadANameWhenItWasWritten() {
        office.member("anna", "--group", "staff");
        office.member("carl");
        type(hq, "allow anna hq tcp/22 --yes");
        String text = type(hq, "policy show").out();
        type(hq, "rename anna former");
        type(hq, "rename carl anna");

        assertThat(type(hq, "policy apply " + office.file("policy.toml", text)).err()).contains("is former now");
        assertThat(type(hq, "policy show").out()).contains("former").doesNotContain("anna");

        type(hq, "policy apply " + office.file("policy.toml", text.replace("[\"anna\"]", "[\"former\"]")));
        type(hq, "policy apply " + office.file("policy.toml", text.replace("[\"anna\"]", "[]")));
        assertThat(type(hq, "policy show").out()).contains("from = \"anna\"").doesNotContain("former");
    }

    @Test
    @Tag("nightly")
    void testsAndMessagesKnowNetworksAndTheInternet() {
        MeshdHost anna = office.member("anna", "--group", "staff");
        office.inLan("192.168.50.30");
        type(hq, "claim 192.168.50.0/24 0.0.0.0/0");
        type(hq, "allow staff 192.168.50.30 tcp/631 --yes");
        String policy = type(hq, "policy show").out() + "[[test]]\nfrom = \"staff\"\n";

        assertThat(
                hq.meshd("policy", "apply", office.file("a.toml", policy + "to = \"192.168.50.0/24\"\ndeny = \"all\""))
                        .err())
                .contains("anna reaches 192.168.50.30 on tcp/631");
        type(hq, "policy apply " + office.file("a.toml", policy + "to = \"hq\"\ndeny = \"tcp/22\""));
        assertThat(hq.meshd("allow", "staff", "192.168.50.0/24", "all").err())
                .contains("anna reaches hq at 192.168.50.2");

        type(hq, "claim --remove 192.168.50.0/24");
        type(hq, "allow staff 192.168.50.0/24 all");
        assertThat(type(hq, "claim 192.168.50.0/24").err()).contains("anna reaches hq at 192.168.50.2");
        await(LabOffice.LIMIT, () -> assertThat(type(hq, "status").out()).contains("anna reaches hq at 192.168.50.2"));

        assertThat(type(anna, "exit hq").err()).contains("meshd allow anna internet all");
        assertThat(type(anna, "status").out()).contains("meshd allow anna internet all");
    }

    @Test
    @Tag("nightly")
    void commandsAtTheSameTimeAllTakeEffect() {
        MeshdHost user = office.machine("user");
        type(user, "join --userspace " + office.invite("--name user"));

        together(user, "expose", "808%d", "expose");
        together(hq, "claim", "192.168.6%d.0/24", "config show");
        together(hq, "service deny", "tcp/70%d7", "service list");
        together(hq, "name add", "n%1$d 192.168.60.1%1$d", "policy show");
    }

    private static void together(MeshdHost host, String command, String pattern, String listing) {
        List<String> arguments = IntStream.range(0, 4).mapToObj(pattern::formatted).toList();
        arguments.stream()
                .map(words -> CompletableFuture.runAsync(() -> host.host().run(Duration.ofMinutes(2), "sh", "-c",
                        host.line() + " " + command + " " + words).orThrow(), Thread::startVirtualThread))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(type(host, listing).out())
                .contains(arguments.stream().map(words -> words.replaceFirst(".* ", "")).toList());
    }
}
