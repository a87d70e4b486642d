package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.RealTime;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An accident, or a command on the wrong host, does not cost the owners their mesh. */
@NeedsLab
@Tag("nightly")
class MistakesIT {
    /** Longer than an administrator waits before it takes one deleted file for a removal. */
    private static final Duration FILES_AWAY = Duration.ofSeconds(7);
    private static final Pattern UNDO = Pattern.compile("run: (?:sudo )?meshd (?:--home \\S+ )?"
            + "((?:trust|admin withdraw).*)");

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    @Test
    void meshOutlivesAnEmptiedDirectoryAMistakenVoteAndItsFounder() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost gamma = mesh.join(alpha, "gamma");
        String recovery = mesh.addSecondAdministrator(alpha, beta);
        MeshdHost delta = mesh.join(beta, "delta");
        List<MeshdHost> all = List.of(alpha, beta, gamma, delta);
        mesh.awaitMembers("at first", all);

        LabMesh.shell(alpha, "cp -a authorized_keys ../saved; rm authorized_keys/*.pub");
        RealTime.pass(FILES_AWAY);
        LabMesh.shell(alpha, "cp -a ../saved/. authorized_keys/");
        mesh.awaitMembers("after alpha's files are back", all);
        mesh.awaitDecisionsOf(alpha, delta, alpha, beta, gamma);
        mesh.awaitMembers("after alpha's next decision", all);
        mesh.awaitProposals(0, alpha, beta);

        // One deleted file is no accident.
        LabMesh.shell(alpha, "rm authorized_keys/gamma.pub");
        mesh.awaitWithout("after alpha's operator deleted gamma.pub", gamma, alpha, beta, delta);
        alpha.meshd("trust", "gamma").orThrow();
        mesh.awaitMembers("after trust gamma", all);

        LabMesh.type(alpha, recovery, "admin", "add", "gamma", "--recovery").orThrow();
        mesh.awaitAdministrators(all, alpha, beta, gamma);
        SystemCommands.Result mistake = beta.meshd("untrust", "alpha").orThrow();
        mesh.awaitProposals(1, gamma);
        undo(beta, mistake);
        mesh.awaitProposals(0, alpha, beta, gamma);
        mesh.awaitMembers("after the printed undo of untrust alpha", all);
        gamma.meshd("admin", "remove", "alpha").orThrow();
        mesh.awaitProposals(1, beta, gamma);
        mesh.awaitAdministrators(all, alpha, beta, gamma);
        gamma.meshd("admin", "withdraw").orThrow();
        mesh.awaitProposals(0, alpha, beta, gamma);

        String replaced = LabMesh.RECOVERY_LINE
                .matcher(LabMesh.type(alpha, recovery, "admin", "recovery", "--recovery", "--json").orThrow().out())
                .results().map(MatchResult::group).findFirst().orElse("");
        assertThat(replaced).as("the new recovery key").isNotEmpty().isNotEqualTo(recovery);
        SystemCommands.Result refused = LabMesh.type(alpha, recovery, "admin", "remove", "alpha", "--recovery");
        assertThat(refused.status()).as("with the former recovery key: %s", refused).isNotZero();
        LabMesh.type(alpha, replaced, "admin", "remove", "alpha", "--recovery").orThrow();
        mesh.awaitAdministrators(all, beta, gamma);
        mesh.awaitDecisionsOf(beta, delta, alpha, beta, gamma);
        mesh.awaitMembers("after alpha stepped down", all);
    }

    /** Types the command that another one has printed as its reverse. */
    private static void undo(MeshdHost host, SystemCommands.Result mistake) {
        Matcher printed = UNDO.matcher(mistake.out() + mistake.err());
        assertThat(printed.find()).as("an undo in: %s", mistake).isTrue();
        LabMesh.run(host, List.of("sh", "-c", "\"$@\" " + printed.group(1), "sh")).orThrow();
    }

    @Test
    void commandsSayWhoIsNoAdministratorAndWhoIsTheOnlyOne() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        mesh.awaitMembers("at first", alpha, beta);

        SystemCommands.Result invited = beta.meshd("invite", "--name", "guest").orThrow();
        MeshdHost guest = new MeshdHost(mesh.lab().host("guest"), "");
        guest.meshd("join", invited.out().strip()).orThrow();
        mesh.add(guest);
        mesh.awaitReach("after a member's invitation", guest, beta);
        mesh.awaitOut("after a member's invitation", LIMIT, List.of(guest), List.of(alpha));
        mesh.await("guest does not list alpha as reached", LIMIT, () -> guest.meshd("status").orThrow().out(),
                status -> status.lines().noneMatch(line -> line.startsWith("reached") && line.contains("alpha")));
        mesh.awaitAdministrators(List.of(alpha, beta), alpha);
        assertThat(invited.err()).as("what invite notes on a member").contains("administrator");

        SystemCommands.Result left = LabMesh.type(alpha, "y", "leave");
        assertThat(left.out() + left.err()).as("what leave says on the only administrator").contains("administrator");
    }
}
