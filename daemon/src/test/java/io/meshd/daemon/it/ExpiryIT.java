package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An administrator admits hosts for some time. Each member ends that time by itself. */
@NeedsLab
@Tag("nightly")
class ExpiryIT {
    private static final Duration BY_INVITATION = Duration.ofSeconds(20);
    private static final Duration BY_COMMAND = Duration.ofSeconds(10);

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    @Test
    void membersDropExpiredHostsWhileTheAdministratorIsOff() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost server = mesh.join(alpha, "server");
        MeshdHost carl = mesh.join(alpha, "carl");
        mesh.awaitMembers("at first", alpha, server, carl);

        Instant invited = Instant.now();
        MeshdHost dora = mesh.join(alpha, "dora", "--for", BY_INVITATION.toSeconds() + "s");
        mesh.awaitReach("before its time ends", dora, server);
        Instant limited = Instant.now();
        alpha.meshd("trust", "carl", "--add", "--expires", BY_COMMAND.toSeconds() + "s").orThrow();
        mesh.await("server has the expiry of carl", LIMIT, () -> LabMesh.decisions(server, "carl"),
                decisions -> decisions.contains("expire by alpha"));
        alpha.meshd("down").orThrow();

        awaitEnd(server, carl, limited.plus(BY_COMMAND));
        awaitEnd(server, dora, invited.plus(BY_INVITATION));

        alpha.up();
        mesh.awaitReach("after its start", alpha, server);
        mesh.awaitOut("with the administrator back", LIMIT, List.of(carl, dora), List.of(alpha, server));

        assertThat(server.meshd("trust", "carl").err()).as("on a member").contains("has expired");
        alpha.meshd("trust", "carl").orThrow();
        mesh.awaitReach("after trust carl", carl, server);
    }

    private void awaitEnd(MeshdHost member, MeshdHost guest, Instant earliest) {
        mesh.await(member.name() + " ends its session with " + guest.name(), BY_INVITATION,
                () -> member.json("sessions").toString(), sessions -> !sessions.contains('"' + guest.name() + '"'));
        // The end may be rounded down to a second.
        assertThat(Instant.now()).as("the end of " + guest.name()).isAfter(earliest.minusSeconds(1));
        mesh.awaitOut("after its time", LIMIT, List.of(guest), List.of(member));
    }
}
