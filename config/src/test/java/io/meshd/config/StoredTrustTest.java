package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.TrustFile;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the trust in a key counts as ended, and when new files are safe. */
final class StoredTrustTest {
    private static final Instant NOW = Instant.parse("2026-05-11T12:00:00Z");

    @TempDir
    private Path directory;

    private final SplittableRandom random = new SplittableRandom(7);
    private final PublicKey beta = key();
    private Home home = Home.at(Path.of("/"));

    @BeforeEach
    void trustBeta() throws Exception {
        home = Home.at(directory);
        Files.createDirectories(home.operatorTrust());
        trust("");
        assertThat(new KeptTrust(home).settle(NOW)).isEmpty();
    }

    private PublicKey key() {
        return Identity.generate(random).publicKey();
    }

    private Path file() {
        return home.operatorTrust().resolve("beta.pub");
    }

    private void trust(String options) throws IOException {
        Files.writeString(file(), options + new OpenSshKey(beta, "").line() + "\n");
    }

    private Invited invited(Instant at) {
        return new Invited(key(), "", List.of(), false, at, at.plusSeconds(3_600), null, null, 0, false);
    }

    @Test
    void trustThatADateInThePastEndsHasEndedWhenThatWasNoticed() throws Exception {
        trust("expires=\"2026-05-01\" ");
        KeptTrust daemon = new KeptTrust(home);

        assertThat(daemon.settle(NOW.plusSeconds(1))).containsOnly(Map.entry(beta, NOW.plusSeconds(1)));
        assertThat(daemon.settle(NOW.plusSeconds(2))).containsOnly(Map.entry(beta, NOW.plusSeconds(1)));
        assertThat(Revocations.of(home).read()).containsOnly(Map.entry(beta, NOW.plusSeconds(1)));
    }

    @Test
    void directoryOfNewFilesIsFinishedWhenTheMemoryIsWritten() throws IOException {
        StoredTrust disk = new StoredTrust(home, new TrustStore(home.trustDirectories(), List.of(), ServiceRules.ALL,
                new Trust.Self(key(), List.of(), OverlayAddresses.DEFAULT)), () -> NOW);
        Path leftover = Files.createFile(home.admittedTrust().resolve(".delta.pub.1.meshd-tmp"));
        AuthorizedKey gamma = new Facts(key(), "gamma", List.of(), false, null).entry();

        TrustFile _ = disk.write(new TrustFile(new TrustEntry(gamma, ""), null, null), null);
        assertThat(leftover).exists();
        disk.remember(disk.memory());
        assertThat(leftover).doesNotExist();
    }

    @Test
    void fileThatIsPutBackWhileNoDaemonRunsCounts() throws Exception {
        Revocations.of(home).add(beta, NOW);

        assertThat(new KeptTrust(home).settle(NOW.plusSeconds(1))).isEmpty();
        assertThat(Revocations.of(home).read()).isEmpty();
    }

    @Test
    void trustThatIsEndedTwiceHasEndedTheSecondTime() throws Exception {
        Revocations.of(home).add(beta, NOW);
        Revocations.of(home).add(key(), NOW);
        Revocations.of(home).add(beta, NOW.plusSeconds(5));
        Revocations.of(home).add(beta, NOW.plusSeconds(1));

        assertThat(Revocations.of(home).read()).containsEntry(beta, NOW.plusSeconds(5));
        assertThat(List.copyOf(Revocations.of(home).read().keySet()).getLast()).isEqualTo(beta);
    }

    @Test
    void endsAndInvitationsAreInOrderWhateverTheClockSays() throws Exception {
        Instant wrong = Instant.parse("1970-01-01T00:00:09Z");
        Invited before = invited(NOW);
        Invitations.of(home).add(before, NOW);
        Files.delete(file());
        Instant end = new KeptTrust(home).settle(wrong).get(beta);
        assertThat(end).isAfter(before.created());

        Invited after = invited(wrong);
        Invitations invitations = Invitations.of(home);
        invitations.add(after, wrong);
        assertThat(invitations.of(after.guest())).isNotNull()
                .satisfies(one -> assertThat(one.created()).isAfterOrEqualTo(end));
    }
}
