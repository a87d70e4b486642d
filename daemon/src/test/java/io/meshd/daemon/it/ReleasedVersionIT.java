package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.ReleasedMeshd;
import io.meshd.daemon.lab.Transfer;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Nodes of the first released version and of the present one form one mesh. */
@NeedsLab
@Order(5)
class ReleasedVersionIT {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int TRANSFER_BYTES = 8 << 20;

    @AutoClose
    private final Lab lab = Lab.open();

    @BeforeAll
    static void requireReleasedVersion() {
        assumeTrue(ReleasedMeshd.Version.FIRST.isThere(), ReleasedMeshd.MISSING);
    }

    private static void assertReachEachOther(MeshdHost one, MeshdHost other) {
        String toOther = other.overlay(false);
        String toOne = one.overlay(true);
        await(PATIENCE, "ping both ways", () -> {
            assertSucceeds(one.ping(toOther));
            assertSucceeds(other.ping(toOne));
        });
    }

    private static void assertNoSession(MeshdHost of, MeshdHost with) {
        assertThat(of.json("sessions").toString()).doesNotContain('"' + with.name() + '"');
    }

    @Test
    void nodesOfBothVersionsAreOneMesh() throws IOException {
        MeshdHost present = new MeshdHost(lab.host("present"), "");
        ReleasedMeshd released = new ReleasedMeshd(lab.host("released"));
        MeshdHost other = released.host();
        String line = released.meshd("export");
        present.meshd("trust", line, "--name", "released").orThrow();
        released.meshd("trust", present.publicKeyLine(), "--name", "present");
        present.up();
        released.meshd("up", "--detach", "--seed", present.seed());

        assertReachEachOther(present, other);
        assertThat(released.meshd("ping", "-c", "2", "present")).contains("2 received");
        assertThat(present.meshd("ping", "-c", "2", "released").orThrow().out()).contains("2 received");
        assertThat(Transfer.run(present.host(), other.host(), other.overlay(false), TRANSFER_BYTES).isRight()).isTrue();
        assertThat(Transfer.run(other.host(), present.host(), present.overlay(true), TRANSFER_BYTES).isRight())
                .isTrue();

        // Each side restarts once and connects again to the other, which has kept its session.
        released.meshd("down");
        released.meshd("up", "--detach");
        assertReachEachOther(present, other);
        present.kill9();
        present.up();
        assertReachEachOther(present, other);

        String overlay = present.overlay(false);
        present.meshd("untrust", "released").orThrow();
        await(PATIENCE, () -> {
            assertNoSession(present, other);
            assertFails(other.ping(overlay));
        });
        present.meshd("trust", line, "--name", "released").orThrow();
        assertReachEachOther(present, other);
        released.meshd("untrust", "present");
        await(PATIENCE, () -> {
            assertNoSession(other, present);
            assertFails(other.ping(overlay));
        });
    }

    @Test
    void invitationsOfEachVersionLetTheOtherIn() {
        ReleasedMeshd released = new ReleasedMeshd(lab.host("released"));
        MeshdHost present = MeshdHost.onBareHost(lab.host("present"));
        MeshdHost third = MeshdHost.onBareHost(lab.host("third"));
        released.meshd("up", "--detach");

        present.meshd("join", released.meshd("invite", "--name", "present")).orThrow();
        assertReachEachOther(present, released.host());

        // A host that joined by invitation trusts its inviter as introducer, so all three know each other.
        third.meshd("join", released.meshd("invite", "--name", "third")).orThrow();
        assertReachEachOther(third, present);

        ReleasedMeshd fourth = new ReleasedMeshd(lab.host("fourth"));
        fourth.meshd("join", present.meshd("invite", "--name", "fourth").orThrow().out().strip());
        assertReachEachOther(fourth.host(), present);
    }

    /** It learns the new key from its introducer. */
    @Test
    void earlierVersionFollowsAHostThatRenewsItsKey() {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        ReleasedMeshd released = new ReleasedMeshd(lab.host("released"));
        alpha.up();
        beta.meshd("join", alpha.meshd("invite").orThrow().out().strip()).orThrow();
        released.meshd("join", alpha.meshd("invite").orThrow().out().strip());
        assertReachEachOther(beta, released.host());
        String address = beta.overlay(false);

        assertThat(beta.meshd("identity", "renew").orThrow().err()).contains("earlier version");

        assertThat(beta.overlay(false)).isEqualTo(address);
        assertReachEachOther(beta, released.host());
    }

    @Test
    void hostWithARenewedPackageGoesOnAsTheSameNode() {
        MeshdHost present = new MeshdHost(lab.host("present"), "");
        ReleasedMeshd released = new ReleasedMeshd(lab.host("released"));
        MeshdHost renewed = released.host();
        present.meshd("trust", released.meshd("export"), "--name", "released").orThrow();
        released.meshd("trust", present.publicKeyLine(), "--name", "present", "--seed", present.seed());
        present.up();
        released.meshd("up", "--detach");
        assertReachEachOther(present, renewed);
        String address = renewed.overlay(false);

        // The commands are already of the new version while the old daemon is still running.
        assertThat(renewed.meshd("status").orThrow().out()).contains("released");
        renewed.meshd("down").orThrow();
        renewed.up();

        assertThat(renewed.overlay(false)).isEqualTo(address);
        assertReachEachOther(present, renewed);
    }
}
