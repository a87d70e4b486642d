package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabOffice.LIMIT;
import static io.meshd.daemon.it.LabOffice.awaitOpen;
import static io.meshd.daemon.it.LabOffice.type;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.LabAssertions;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.PortScan;
import io.meshd.operator.Schemas;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.ShownOutput;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** The only administrator loses its files, and nobody has a backup. */
@NeedsLab
@Order(5)
@Tag("nightly")
class TakeoverIT {
    private static final String LAN = "192.168.77.0/24";

    @AutoClose
    private final LabOffice office = new LabOffice();

    private static String refusal(MeshdHost host, String line) {
        SystemCommands.Result result = host.meshd(line.split(" ", -1));
        assertThat(result.status()).as(result.toString()).isEqualTo(1);
        return result.err();
    }

    @Test
    void aMemberTakesOverAndTheReinstalledHostGetsItsPlaceBack() throws IOException {
        MeshdHost hq = office.hq;
        MeshdHost nas = office.member("nas", "--group", "servers");
        MeshdHost anna = office.member("anna", "--group", "staff", "--for", "30d");
        MeshdHost sold = office.member("sold", "--group", "staff");
        nas.host().run("ip", "addr", "add", "192.168.77.1/24", "dev", "lo").orThrow();
        type(nas, "claim " + LAN);
        type(hq, "name add wiki nas");
        type(hq, "allow staff wiki tcp/22-631 --yes");
        type(hq, "allow staff hq tcp/22");
        type(hq, "approve nas");
        type(hq, "allow staff " + LAN + " tcp/443");
        String oldFile = office.file("policy.toml", type(hq, "policy show").out());
        type(hq, "disallow staff wiki tcp/631");
        type(hq, "peer add phone");
        Path backup = office.lab.folder().resolve("nas.tar.gz");
        type(nas, "backup " + backup);
        assertThat(refusal(nas, "admin takeover --yes")).contains("hq is online");

        type(nas, "down");
        type(sold, "down");
        type(hq, "untrust sold");
        type(hq, "disallow staff wiki tcp/443");
        LabOffice.awaitSameLog(hq, anna);
        type(hq, "down");
        type(anna, "down");
        nas.up();
        assertThat(refusal(nas, "admin takeover")).contains("hq, phone", "--yes");
        JsonNode takeover = nas.json("admin", "takeover", "--yes");
        Schemas.requireValid("admin takeover", takeover.toString());
        String join = "join " + takeover.get("token").asString();

        sold.up();
        anna.up();
        awaitOpen(sold, nas, "tcp/22", "tcp/443");
        awaitOpen(anna, nas, "tcp/22", "tcp/443");
        try (Socket ssh = PortScan.connect(anna.host(), nas.overlay(false), 22)) {
            assertThat(refusal(anna, join + " --yes")).contains("hq removed sold", "tcp/443", "takeover --update");
            SystemCommands.Result updated = type(nas, "admin takeover --update --yes");
            ShownOutput.assertSamplePrinted("lost-administrator",
                    (updated.out() + updated.err()).replace("hq removed", "alpha removed").replace("sold", "delta"));
            assertThat(refusal(anna, join)).contains("will follow nas", "in place of hq", "--yes");
            await(LIMIT, () -> assertThat(LabMesh.warnings(nas, "takeover")).singleElement().asString()
                    .contains("anna"));
            Schemas.requireValid("join", type(anna, join + " --yes --json").out());
            ssh.getOutputStream().write(42);
            assertThat(ssh.getInputStream().read()).as("the echo in a connection from before").isEqualTo(42);
        }
        assertThat(type(anna, join).out()).contains("already follows");
        Schemas.requireValid("decisions", anna.json("decisions").toString());
        await(LIMIT, () -> assertThat(LabMesh.warnings(nas, "takeover")).isEmpty());
        awaitOpen(anna, nas, "tcp/22");
        awaitOpen(sold, nas);
        assertThat(PortScan.open(anna.host(), "192.168.77.1")).containsExactly("tcp/443");
        assertThat(nas.host().home().resolve("authorized_keys/anna.pub")).content().contains("expires=");
        assertThat(type(anna, "peers").out()).doesNotContain("phone", "hq", "sold");

        type(nas, "down");
        LabMesh.shell(nas, "rm -r state authorized_keys");
        type(nas, "restore " + backup);
        await(LIMIT, () -> assertThat(refusal(nas, "admin takeover")).contains("anna seems to follow"));
        type(nas, "join --yes " + type(anna, "admin takeover --invitation").out().strip());
        type(nas, "restore " + backup);
        assertThat(type(nas, "admin list").out()).as("with a backup from before").contains("nas (this host)");

        MeshdHost reinstalled = office.machine("new");
        assertThat(refusal(reinstalled, join + " --yes")).contains("only moves members");
        type(reinstalled, "join " + type(nas, "invite --replace hq").out().strip());
        awaitOpen(anna, reinstalled, "tcp/22");

        String withoutSold = Files.readString(Path.of(oldFile)).replaceAll(", \"sold\"|\"sold\", ", "");
        assertThat(nas.meshd("policy", "apply", office.file("policy.toml", withoutSold), "--yes").toString())
                .contains("--overwrite");
        awaitOpen(anna, nas, "tcp/22");
    }

    @Test
    void anOrdinaryInvitationMovesAMemberAfterOneQuestion() {
        MeshdHost nas = office.member("nas");
        MeshdHost anna = office.member("anna");
        LabOffice.awaitSameLog(office.hq, nas);
        type(office.hq, "down");
        type(nas, "admin takeover --yes --force");
        String join = "join " + type(nas, "invite").out().strip();

        assertThat(refusal(anna, join)).contains("If nas has taken over", "--yes");
        assertThat(type(anna, join + " --yes").err()).contains("now follows the administrator nas")
                .doesNotContain("must still move", "can also admit", "If you continue", "Otherwise");
    }

    @Test
    void aTakeoverNamesAnUnadmittedDeviceAndAnUntrustedMember() {
        MeshdHost nas = office.member("nas");
        office.member("kid");
        type(office.hq, "allow kid nas tcp/22 --yes");
        LabOffice.awaitSameLog(office.hq, nas);
        type(nas, "peer add phone");
        type(nas, "untrust kid");
        type(office.hq, "down");

        assertThat(type(nas, "admin takeover --yes --force").err())
                .contains("no rule gives them: phone", "meshd allow phone", "kid is still a member")
                .doesNotContain("All members have moved");
        type(nas, "allow phone nas tcp/22");
        type(nas, "group add family phone");
        type(nas, "untrust kid");
        assertThat(type(nas, "admin takeover").err()).contains("All members have moved");
    }

    @Test
    void aHostThatWasOfflineLearnsTheSuccessorsNewKeyBeforeItMoves() {
        MeshdHost nas = office.member("nas");
        MeshdHost anna = office.member("anna");
        MeshdHost laptop = office.member("laptop");
        type(laptop, "down");
        type(office.hq, "down");
        String join = "join --yes " + type(nas, "admin takeover --yes --force").out().strip();
        type(anna, join);
        type(nas, "identity renew");

        laptop.up();
        await(LIMIT, () -> LabAssertions.assertEchoes(laptop, nas));
        assertThat(type(laptop, join).out()).contains("follows the administrator nas");
    }
}
