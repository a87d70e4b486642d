package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A removed host stays out until a person admits it again. */
@NeedsLab
@Order(100)
class RemovalIT {
    private static final List<String> AN_HOUR_BEHIND = List.of("env", "FAKETIME_FORCE_MONOTONIC_FIX=0", "faketime",
            "-m", "--exclude-monotonic", "-f", "-1h");

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    @Test
    @Tag("nightly")
    void replacementEndsTheTrustInAHostThatWasAddedByHand() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost nas = mesh.found("nas");
        nas.trust(alpha, "--introducer", "--seed", alpha.seed());
        alpha.trust(nas);
        mesh.awaitReach("at first", nas, alpha);

        String invitation = alpha.meshd("invite", "--replace", "nas", "--yes").orThrow().out().strip();

        mesh.awaitOut("after the invitation", LIMIT, List.of(nas), List.of(alpha, beta));
        MeshdHost next = new MeshdHost(mesh.lab().host("next"), "");
        next.meshd("join", invitation).orThrow();
        mesh.awaitReach("after the join", mesh.add(next), beta);
        mesh.awaitName(next, "nas", List.of(alpha, beta));
    }

    @Test
    @Tag("story")
    void removalOutlivesCommandsOnMembersAndARestore() throws IOException {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost gamma = mesh.join(alpha, "gamma");
        mesh.awaitMembers("at first", alpha, beta, gamma);
        // Status 1 means that the daemon changed a file meanwhile.
        LabMesh.shell(alpha, "tar -czf ../backup.tgz --exclude=meshd.log --exclude=./run . || [ $? = 1 ]");
        MeshdHost delta = mesh.join(alpha, "delta");
        mesh.awaitMembers("after the backup", alpha, beta, gamma, delta);

        beta.meshd("trust", "gamma", "--add", "--seed", gamma.seed()).orThrow();
        delta.meshd("rename", "gamma", "laptop").orThrow();
        mesh.awaitName(gamma, "laptop", List.of(delta));
        alpha.meshd("untrust", "gamma").orThrow();
        mesh.awaitWithout("after untrust of a host with a seed and a name of members", gamma, alpha, beta, delta);

        alpha.meshd("rename", "beta", "nas").orThrow();
        mesh.awaitName(beta, "nas", List.of(alpha, delta));
        String recovery = mesh.addSecondAdministrator(alpha, beta);
        alpha.kill9();
        LabMesh.shell(alpha, "find . -mindepth 1 -delete; tar -xzpf ../backup.tgz");
        alpha.up();
        mesh.awaitAdministrators(List.of(alpha), alpha, beta);
        mesh.awaitTrust("after the restore", LIMIT, List.of(alpha, beta, delta));
        mesh.awaitDecisionsOf(alpha, delta, alpha, beta);
        mesh.awaitWithout("after the restore and a new decision", gamma, alpha, beta, delta);
        mesh.awaitName(beta, "nas", List.of(alpha, delta));
        assertThat(LabMesh.decisions(delta, "gamma")).containsOnlyOnce("admit by alpha", "remove by alpha");

        // The backup is from the time when alpha decided alone.
        assertThat(alpha.meshd("admin", "remove", "nas").toString()).doesNotContain(recovery);
        mesh.awaitProposals(1, alpha, beta);
        mesh.awaitAdministrators(List.of(alpha, beta, delta), alpha, beta);
        alpha.meshd("admin", "withdraw").orThrow();
        mesh.awaitProposals(0, alpha, beta);

        Path own = Files.writeString(delta.host().home().resolve("authorized_keys/gamma.pub"),
                gamma.publicKeyLine() + "\n");
        mesh.await("delta warns of its own file for the removed gamma", LIMIT, () -> LabMesh.warnings(delta, ""),
                warnings -> warnings.stream().anyMatch(text -> text.contains("gamma") && text.contains("remov")));
        assertThat(own).as("the operator's own file").exists();

        alpha.meshd("trust", "gamma").orThrow();
        mesh.awaitMembers("after trust on the administrator", alpha, beta, gamma, delta);
    }

    @Test
    @Needs("faketime")
    void removalOutlivesTheClockTheKeyAndTheOfficeOfItsAdministrator() throws IOException {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost gamma = mesh.join(alpha, "gamma");
        MeshdHost delta = mesh.join(alpha, "delta");
        String recovery = mesh.addSecondAdministrator(alpha, beta);
        mesh.awaitMembers("at first", alpha, beta, gamma, delta);

        beta.meshd("down").orThrow();
        List<String> late = new ArrayList<>(AN_HOUR_BEHIND);
        late.addAll(beta.command("up"));
        beta.host().start("state/meshd.log", late.toArray(String[]::new));
        mesh.await("beta runs with its clock behind", LIMIT, beta::isRunning, Boolean::booleanValue);
        mesh.awaitReach("with its clock behind", beta, alpha);
        LabMesh.run(beta, AN_HOUR_BEHIND, "untrust", "gamma").orThrow();
        mesh.awaitTrust("after untrust with a clock behind", LIMIT, List.of(alpha, beta, delta));
        beta.meshd("down").orThrow();
        beta.up();
        mesh.awaitWithout("with the right clock again", gamma, alpha, beta, delta);

        LabMesh.type(beta, recovery, "identity", "renew", "--recovery").orThrow();
        mesh.add(beta);
        mesh.awaitAdministrators(List.of(alpha, beta, delta), alpha, beta);
        mesh.awaitDecisionsOf(beta, delta, alpha, beta);
        mesh.awaitWithout("after beta's new key", gamma, alpha, beta, delta);

        typeOnTerminal(alpha, recovery, "admin", "remove", "beta", "--recovery");
        mesh.awaitAdministrators(List.of(alpha, beta, delta), alpha);
        mesh.awaitDecisionsOf(alpha, delta, alpha, beta);
        mesh.awaitWithout("after admin remove beta", gamma, alpha, beta, delta);
    }

    /** Types a line and Enter into a command on a terminal. The input stays open, as it does without Ctrl-D. */
    private void typeOnTerminal(MeshdHost host, String line, String... arguments) throws IOException {
        Process terminal = new ProcessBuilder("ip", "netns", "exec", host.host().namespace(), "script", "--quiet",
                "--return", "--command", "'" + String.join("' '", host.command(arguments)) + "'", "/dev/null")
                .redirectErrorStream(true).redirectOutput(host.host().home().resolve("terminal.log").toFile()).start();
        try (OutputStream keyboard = terminal.getOutputStream()) {
            mesh.await("the command asks for the recovery key", LIMIT, () -> host.host().log("terminal.log"),
                    screen -> screen.contains("recovery key"));
            keyboard.write((line + "\n").getBytes(StandardCharsets.UTF_8));
            keyboard.flush();
            mesh.await("the command ends after Enter", LIMIT, () -> host.host().log("terminal.log"),
                    _ -> !terminal.isAlive());
            assertThat(terminal.exitValue()).as(host.host().log("terminal.log")).isZero();
        } finally {
            terminal.destroy();
        }
    }

    @Test
    @Tag("nightly")
    void warningOfAMemberThatLacksARemovalOutlivesARestart() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost gamma = mesh.join(alpha, "gamma");
        mesh.awaitMembers("at first", alpha, beta, gamma);
        gamma.kill9();
        alpha.meshd("untrust", "beta").orThrow();

        alpha.meshd("down").orThrow();
        alpha.up();

        String warning = "the removal of beta is not confirmed by gamma";
        mesh.await("alpha warns", LIMIT, () -> LabMesh.warnings(alpha, warning), found -> found.size() == 1);
        gamma.up();
        mesh.await("the warning ends", LIMIT, () -> LabMesh.warnings(alpha, warning), List::isEmpty);
    }

    /** The installer starts a daemon before the owner unpacks the backup. */
    @Test
    @Tag("nightly")
    void aDaemonWithAnotherKeyLeavesARestoredBackupAlone() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        mesh.awaitMembers("at first", alpha, beta);
        alpha.meshd("down").orThrow();
        LabMesh.shell(alpha, "tar -cf backup.tar --remove-files identity authorized_keys state/decisions");
        alpha.up();

        LabMesh.shell(alpha, "tar -xpf backup.tar");

        mesh.await("alpha warns", LIMIT, () -> LabMesh.warnings(alpha, ""),
                warnings -> warnings.stream().anyMatch(text -> text.contains("was replaced")));
        assertThat(alpha.meshd("invite").err()).contains("restart the daemon");
        alpha.meshd("down").orThrow();
        LabMesh.shell(alpha, "tar --compare -f backup.tar");
        alpha.up();
        mesh.awaitMembers("after the restart", alpha, beta);
    }
}
