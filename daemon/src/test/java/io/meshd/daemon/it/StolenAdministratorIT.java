package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Somebody steals alpha, which has invited all hosts, and keeps it running. The owners keep the mesh. */
@NeedsLab
@Tag("nightly")
class StolenAdministratorIT {
    private static final Duration OUT_WITHIN = Duration.ofSeconds(5);

    @AutoClose
    private final LabMesh mesh = new LabMesh();
    private MeshdHost alpha;
    private MeshdHost beta;
    private MeshdHost gamma;
    private MeshdHost delta;
    private String recovery;

    /** What the owners must undo, and what they must not. */
    private record Theft(String since, MeshdHost intruder, MeshdHost removedBefore) {}

    @BeforeEach
    void makeMesh() {
        alpha = mesh.found("alpha");
        beta = mesh.join(alpha, "beta");
        gamma = mesh.join(alpha, "gamma");
        delta = mesh.join(alpha, "delta");
        recovery = mesh.addSecondAdministrator(alpha, beta);
        mesh.awaitMembers("at first", alpha, beta, gamma, delta);
    }

    @Test
    void otherAdministratorUndoesTheTheftWithTheRecoveryLine() {
        Theft theft = steal();
        alpha.meshd("rename", "gamma", "prey").orThrow();
        mesh.await("beta has the new name", LIMIT, () -> mesh.trustFiles(beta), files -> files.containsKey("prey"));

        LabMesh.type(beta, recovery, "untrust", "alpha", "--since", theft.since(), "--recovery").orThrow();

        awaitUndone(theft, beta);
        beta.meshd("untrust", "gamma").orThrow();
        assertThat(beta.meshd("decisions").orThrow().out()).contains("renamed gamma to prey")
                .doesNotContain("removed prey");
        assertThat(beta.meshd("trust", "gamma").orThrow().err()).doesNotContain("stolen");
        assertThat(beta.meshd("trust", "alpha").orThrow().err()).contains("alpha was removed as a stolen");
    }

    @Test
    void twoOtherAdministratorsUndoTheTheft() {
        LabMesh.type(alpha, recovery, "admin", "add", "gamma", "--recovery").orThrow();
        mesh.awaitAdministrators(List.of(beta, gamma, delta), alpha, beta, gamma);
        Theft theft = steal();

        beta.meshd("untrust", "alpha", "--since", theft.since()).orThrow();
        gamma.meshd("untrust", "alpha", "--since", theft.since()).orThrow();

        awaitUndone(theft, beta, gamma);
    }

    @Test
    void withoutTheTimeOfTheTheftHostsWaitUntilTheyAreConfirmed() {
        beta.meshd("untrust", "alpha").orThrow();
        LabMesh.type(beta, recovery, "admin", "remove", "alpha", "--recovery").orThrow();

        mesh.await("gamma and delta no longer trust alpha and each other", OUT_WITHIN,
                () -> List.of(mesh.trustFiles(gamma), mesh.trustFiles(delta)),
                both -> both.stream().allMatch(files -> files.values().stream().allMatch("beta"::equals)));
        mesh.awaitOut("on hold", OUT_WITHIN, List.of(alpha, gamma, delta), List.of(beta));
        mesh.awaitAdministrators(List.of(beta, gamma, delta), beta);
        MeshdHost intruder = mesh.join(alpha, "intruder");

        beta.meshd("admin", "confirm", "gamma").orThrow();
        mesh.awaitWithout("after admin confirm gamma", delta, beta, gamma);
        beta.meshd("admin", "confirm", "--all").orThrow();
        mesh.awaitMembers("after admin confirm --all", beta, gamma, delta);
        mesh.awaitOut("in the end", OUT_WITHIN, List.of(alpha, intruder), List.of(beta, gamma, delta));
    }

    /** The owners remove a host. Then the thief admits a host of its own, and removes delta. */
    private Theft steal() {
        MeshdHost sold = mesh.join(alpha, "sold");
        mesh.awaitTrust("before the theft", LIMIT, List.of(alpha, beta, gamma, delta, sold));
        alpha.meshd("untrust", "sold").orThrow();
        mesh.awaitTrust("after untrust sold", LIMIT, List.of(alpha, beta, gamma, delta));

        // People name whole seconds.
        Instant since = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        mesh.await("the next second begins", LIMIT, Instant::now, since::isBefore);
        MeshdHost intruder = mesh.join(alpha, "intruder");
        alpha.meshd("untrust", "delta").orThrow();
        mesh.awaitMembers("after the theft", alpha, beta, gamma, intruder);
        return new Theft(since.toString(), intruder, sold);
    }

    private void awaitUndone(Theft theft, MeshdHost... administrators) {
        List<MeshdHost> owners = List.of(beta, gamma, delta);
        List<MeshdHost> out = List.of(alpha, theft.intruder(), theft.removedBefore());
        mesh.awaitOut("after the steps", OUT_WITHIN, out, owners);
        mesh.awaitMembers("after the steps", owners);
        mesh.awaitAdministrators(owners, administrators);

        // Alpha may refuse these commands, if it has learned of its end.
        alpha.meshd("untrust", "gamma");
        alpha.meshd("trust", theft.removedBefore().publicKeyLine(), "--name", "sold");
        mesh.awaitDecisionsOf(beta, delta, beta, gamma);
        mesh.awaitMembers("after further commands of the thief", owners);
        mesh.awaitOut("after further commands of the thief", OUT_WITHIN, out, owners);
    }
}
