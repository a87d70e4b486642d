package io.meshd.daemon.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.KnownPeers;
import io.meshd.config.Revocations;
import io.meshd.config.files.Home;
import io.meshd.daemon.core.EventLog;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.protocol.NodeRecord;
import io.meshd.trust.model.TakenNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NewcomerPolicyTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");
    private static final Trust.Self SELF = new Trust.Self(identity(100).publicKey(), List.of(),
            OverlayAddresses.DEFAULT);

    @TempDir
    private Path directory;

    private final EventLog log = new EventLog();
    private KnownPeers known = KnownPeers.of(Home.at(Path.of("/")));
    private final TakenNames taken = new TakenNames("mesh");
    private NewcomerPolicy newcomerPolicy = new NewcomerPolicy(known, log, () -> taken);

    @BeforeEach
    void makeOne() {
        known = KnownPeers.of(Home.at(directory));
        newcomerPolicy = new NewcomerPolicy(known, log, () -> taken);
    }

    private static Identity identity(long seed) {
        return Identity.generate(new SplittableRandom(seed));
    }

    private static NodeRecord record(String name, long seed) {
        return NodeRecord.sign(identity(seed), 1, 0, name, "net", 0, 1420, List.of(), List.of());
    }

    private static Trust trusting(String name, long seed) {
        TrustEntry entry = new TrustEntry(
                new AuthorizedKey.Member(name, identity(seed).publicKey(), List.of(), false, false,
                        null, null, null, ""),
                name + ".pub");
        return ((Trust.Consistent) Trust.build(SELF, List.of(entry), NOW)).trust();
    }

    private Trust joined() throws IOException {
        return known.join(Trust.empty(SELF), known.ended(List.of(), Trust.empty(SELF)), NOW, new ArrayList<>());
    }

    @Test
    void newNameIsRememberedWithItsKey() throws IOException {
        assertThat(newcomerPolicy.letsIn(record("beta", 1), joined(), false)).isTrue();

        assertThat(known.read()).containsEntry("beta", identity(1).publicKey()).hasSize(1);
        assertThat(newcomerPolicy.letsIn(record("beta", 1), joined(), false)).isFalse();
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void hostThatChangesItsNameKeepsTheOneItCameWith() throws IOException {
        newcomerPolicy.letsIn(record("beta", 1), joined(), false);

        assertThat(newcomerPolicy.letsIn(record("gamma", 1), Trust.empty(SELF), false)).isFalse();
        assertThat(known.read()).containsOnlyKeys("beta");
    }

    @Test
    void anotherKeyUnderAKnownNameIsRefusedWithOneWarningUntilTheNameIsFree() throws IOException {
        newcomerPolicy.letsIn(record("beta", 1), joined(), false);

        assertThat(newcomerPolicy.letsIn(record("beta", 2), joined(), false)).isFalse();
        assertThat(newcomerPolicy.letsIn(record("beta", 3), joined(), false)).isFalse();
        assertThat(known.read()).containsEntry("beta", identity(1).publicKey());
        assertThat(log.warnings()).singleElement().asString().contains("beta", identity(1).publicKey().fingerprint(),
                identity(2).publicKey().fingerprint(), "meshd untrust beta");

        newcomerPolicy.review(joined());
        assertThat(log.warnings()).hasSize(1);
        known.forget("beta");
        newcomerPolicy.review(joined());
        assertThat(log.warnings()).isEmpty();
        assertThat(newcomerPolicy.letsIn(record("beta", 2), joined(), false)).isTrue();
    }

    @Test
    void nameOfATrustedPeerIsNotForNewcomers() throws IOException {
        assertThat(newcomerPolicy.letsIn(record("beta", 2), trusting("beta", 1), false)).isFalse();

        assertThat(known.read()).isEmpty();
        assertThat(log.warnings()).singleElement().asString().contains("you trust another key with that name",
                "beta.pub");
    }

    @Test
    void nameThatAlsoMeansAnotherHostIsChanged() throws IOException {
        taken.add("alpha", SELF.key());
        taken.add("beta", identity(1).publicKey());

        assertThat(newcomerPolicy.letsIn(record("alpha", 2), Trust.empty(SELF), false)).isTrue();
        assertThat(newcomerPolicy.letsIn(record("wiki.beta", 3), Trust.empty(SELF), false)).isTrue();

        assertThat(known.read()).containsOnlyKeys("alpha-" + identity(2).publicKey().peerId().substring(0, 6),
                "wiki-beta");
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void strangersCannotFillTheWarningsOrTheList() throws IOException {
        Trust nobody = Trust.empty(SELF);
        for (int i = 0; i < 20; i++) {
            newcomerPolicy.letsIn(record("n" + i, i), nobody, false);
            newcomerPolicy.letsIn(record("n" + i, 1_000 + i), nobody, false);
        }
        assertThat(log.warnings()).hasSize(8);

        List<String> lines = new ArrayList<>();
        for (int i = 0; i < KnownPeers.PEERS_MAX; i++) {
            lines.add("n" + i + " " + identity(i).publicKey().peerId());
        }
        Files.write(known.file(), lines);
        assertThat(newcomerPolicy.letsIn(record("last", 5_000), nobody, false)).isFalse();
        assertThat(log.warnings()).last().asString().contains("is full with 1024 peers");
    }

    @Test
    void problemWithTheFileIsAWarningUntilItIsGone() throws IOException {
        Trust nobody = Trust.empty(SELF);
        newcomerPolicy.letsIn(record("alef", 3), nobody, false);
        Files.delete(known.file());
        Files.createDirectory(known.file());
        assertThat(newcomerPolicy.letsIn(record("beta", 1), nobody, false)).isFalse();
        assertThat(log.warnings()).singleElement().asString().startsWith("newcomers are refused: ");

        Files.delete(known.file());
        assertThat(newcomerPolicy.letsIn(record("beta", 1), nobody, false)).isTrue();

        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void changeOfTheFileIsSeenOnce() throws IOException {
        assertThat(newcomerPolicy.hasChanged()).isFalse();
        known.remember("beta", identity(1).publicKey());
        assertThat(newcomerPolicy.hasChanged()).isTrue();
        assertThat(newcomerPolicy.hasChanged()).isFalse();
    }

    @Test
    void listThatCannotBeReadIsAWarningUntilItCan() throws IOException {
        Files.createDirectories(known.file().getParent());
        Files.createSymbolicLink(known.file(), known.file().getFileName());
        assertThat(newcomerPolicy.hasChanged()).isFalse();
        assertThat(log.warnings()).singleElement().asString().startsWith("cannot read the known newcomers: ");

        Files.delete(known.file());
        assertThat(newcomerPolicy.hasChanged()).isTrue();
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void keyWhoseTrustWasEndedStaysOutUntilItIsTrustedAgain() throws IOException {
        known.remember("beta", identity(1).publicKey());
        Revocations.of(Home.at(directory)).add(identity(1).publicKey(), NOW);

        assertThat(joined().peers()).isEmpty();
        assertThat(newcomerPolicy.letsIn(record("beta", 1), joined(), true)).isFalse();
        assertThat(log.warnings()).singleElement().asString().contains("its key was untrusted here",
                "meshd trust " + identity(1).publicKey().peerId() + " --name beta");
        newcomerPolicy.review(joined());
        assertThat(log.warnings()).hasSize(1);
        newcomerPolicy.review(trusting("beta", 1));
        assertThat(log.warnings()).isEmpty();
    }
}
