package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class InvitationsTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");

    @TempDir
    private Path directory;

    private final SplittableRandom random = new SplittableRandom(5);

    private PublicKey key() {
        return Identity.generate(random).publicKey();
    }

    private Invited invited() {
        return new Invited(key(), "", List.of(), false, NOW, NOW.plusSeconds(3_600), null, null, 0, false);
    }

    @Test
    void zerosAfterTheDocumentLoseNoInvitation() throws IOException {
        Home home = Home.at(directory);
        Invited open = invited();
        Invitations.of(home).add(open, NOW);

        Files.write(home.state().resolve("invitations.json"), new byte[2], StandardOpenOption.APPEND);

        assertThat(Invitations.of(home).all()).containsExactly(open);
    }

    @Test
    void whoCameIsRememberedHoweverManyInvitationsAreMadeLater() throws IOException {
        Home home = Home.at(directory);
        Invitations invitations = Invitations.of(home);
        Invited used = invited();
        invitations.add(used, NOW);
        invitations.use(used, new Invited.Use(key(), "beta", NOW));
        for (int i = 0; i < Invitations.OVER_MAX + 2; i++) {
            invitations.cancel(invited(), NOW);
        }
        Invited open = invited();
        invitations.add(open, NOW);

        Invitations read = Invitations.of(home);
        assertThat(read.of(used.guest())).isNotNull().satisfies(one -> assertThat(one.use()).isNotNull());
        assertThat(read.all()).hasSize(Invitations.OVER_MAX + 2);
        assertThat(read.answered(NOW)).as("each is a key that gets an answer").hasSize(Invitations.OVER_MAX + 1)
                .contains(open);
    }
}
