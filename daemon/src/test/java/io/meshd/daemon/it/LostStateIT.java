package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A mesh outlives the loss of a host's decisions and an interrupted command, but not the leaving of its founder. */
@NeedsLab
@Tag("nightly")
class LostStateIT {

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    private static void loseDecisions(MeshdHost host) {
        host.meshd("down").orThrow();
        LabMesh.shell(host, "rm state/decisions");
        host.up();
    }

    /** Kills the daemon when it has signed the new key, and before the command has installed that. */
    private static void interruptRenewal(MeshdHost host) {
        LabMesh.run(host, List.of("sh", "-ec", """
                cd "$0"; before=$(grep -c ^entry state/decisions)
                "$@" &
                while [ "$(grep -c ^entry state/decisions)" = "$before" ]; do kill -0 $!; sleep 0.02; done
                kill -9 %d; wait""".formatted(host.json("status").get("pid").asLong()),
                host.host().home().toString()), "identity", "renew", "--force").orThrow();
    }

    @Test
    void hostsGetTheirLogBackWhenTheirInviterIsGone() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost gamma = mesh.join(alpha, "gamma");
        mesh.awaitMembers("at first", alpha, beta, gamma);
        String recovery = mesh.addSecondAdministrator(alpha, beta);
        LabMesh.type(beta, recovery, "admin", "remove", "alpha", "--recovery").orThrow();
        beta.meshd("untrust", "alpha").orThrow();
        mesh.awaitMembers("after the handover", beta, gamma);

        loseDecisions(gamma);
        mesh.awaitAdministrators(List.of(gamma), beta);

        gamma.meshd("down").orThrow();
        loseDecisions(beta);
        assertThat(LabMesh.warnings(beta, "lost the decisions")).hasSize(1);
        assertThat(beta.meshd("invite").err()).contains("lost the decisions");
        gamma.up();
        mesh.awaitAdministrators(List.of(beta, gamma), beta);
        mesh.awaitMembers("in the end", beta, gamma);
        mesh.await("the warning ends", LIMIT, () -> LabMesh.warnings(beta, "lost the decisions"), List::isEmpty);
    }

    @Test
    void administratorFinishesAnInterruptedRenewalAndThenOutlivesTheLossOfItsLog() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        mesh.awaitMembers("at first", alpha, beta);

        interruptRenewal(alpha);
        alpha.up();
        assertThat(LabMesh.warnings(alpha, "`meshd identity renew` was interrupted")).hasSize(1);
        // If beta has the new key already, the command waits in vain for its confirmation.
        alpha.host().run(Duration.ofMinutes(2), alpha.command("identity", "renew").toArray(String[]::new)).orThrow();
        mesh.add(alpha);
        mesh.awaitMembers("after the repeated command", alpha, beta);
        assertThat(LabMesh.warnings(alpha, "was interrupted")).isEmpty();

        loseDecisions(alpha);
        mesh.awaitAdministrators(List.of(alpha, beta), alpha);
        mesh.awaitDecisionsOf(alpha, beta, alpha);
        mesh.awaitMembers("in the end", alpha, beta);
    }

    @Test
    void repeatedRenewalWaitsForAHostThatKnowsOnlyTheFormerKey() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        mesh.awaitMembers("at first", alpha, beta);
        beta.meshd("down").orThrow();
        interruptRenewal(alpha);
        alpha.up();

        LabMesh.run(alpha, List.of("sh", "-c", "\"$@\" >\"$0/renew.log\" 2>&1 &", alpha.host().home().toString()),
                "identity", "renew").orThrow();
        mesh.await("the command has asked", LIMIT, () -> alpha.host().log("renew.log"), log -> log.contains("key"));
        beta.up();

        mesh.await("the command ends", LIMIT, () -> alpha.host().log("renew.log"), log -> log.contains("SHA256"));
        mesh.add(alpha);
        mesh.awaitMembers("in the end", alpha, beta);
        assertThat(alpha.host().log("renew.log")).contains("known to beta");
    }

    @Test
    void keyThatNobodyHasLearnedIsTrustedAsTheWarningSays() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        mesh.awaitMembers("at first", alpha, beta);
        beta.meshd("down").orThrow();
        String warning = alpha.meshd("identity", "renew", "--force").orThrow().err();
        mesh.add(alpha);
        beta.up();

        beta.meshd(warning.substring(warning.lastIndexOf("trust ")).strip().split("\\s+")).orThrow();

        mesh.awaitAdministrators(List.of(alpha, beta), alpha);
        mesh.awaitMembers("in the end", alpha, beta);
    }

    @Test
    void secondKeyThatNobodyHasLearnedIsTrustedAfterUntrust() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost gamma = mesh.join(alpha, "gamma");
        mesh.awaitMembers("at first", alpha, beta, gamma);
        beta.meshd("identity", "renew").orThrow();
        mesh.add(beta);
        mesh.awaitMembers("after the first renewal", alpha, beta, gamma);
        List.of(alpha, gamma).forEach(host -> host.meshd("down").orThrow());
        String warning = beta.meshd("identity", "renew", "--force").orThrow().err();
        String[] trust = warning.substring(warning.lastIndexOf("trust ")).strip().split("\\s+");
        List.of(alpha, gamma).forEach(MeshdHost::up);

        assertThat(alpha.meshd(trust).err()).contains("belongs to beta");
        assertThat(warning).contains("first run `meshd untrust beta`");
        alpha.meshd("untrust", "beta").orThrow();
        alpha.meshd(trust).orThrow();

        mesh.awaitReach("with the new key", alpha, beta);
        beta.meshd("down").orThrow();
        beta.up();
        mesh.awaitReach("after beta has told its new key again", alpha, beta);
        mesh.awaitReach("from a member", gamma, beta);
    }

    @Test
    void founderThatHasLeftBeginsAnotherMesh() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost gamma = mesh.join(alpha, "gamma");
        mesh.awaitMembers("at first", alpha, beta, gamma);

        alpha.meshd("leave", "--yes").orThrow();
        alpha.up();
        beta.meshd("join", LabMesh.invite(alpha, "beta")).orThrow();
        mesh.awaitReach("after the new invitation", beta, alpha);
        assertThat(alpha.json("rename", "beta", "attic").at("/delivery/confirmed")).as("who has alpha's log")
                .hasSize(1);

        assertThat(mesh.trustFiles(alpha)).containsOnlyKeys("attic");
        mesh.awaitOut("in the end", LIMIT, List.of(gamma), List.of(alpha));
    }
}
