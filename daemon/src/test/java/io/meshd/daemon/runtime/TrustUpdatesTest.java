package io.meshd.daemon.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.TrustReading;
import io.meshd.config.files.Home;
import io.meshd.daemon.core.ConfigurationSources;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.Prefix;
import io.meshd.node.PeerGrant;
import io.meshd.testing.TestSeeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the node never gets more trust than the trust files granted last. */
class TrustUpdatesTest {
    private static final Instant NOW = Instant.parse("2026-12-18T12:00:00Z");

    private static final String WIDE = "prefix=\"10.42.0.0/16\",relay ";

    @TempDir
    private Path directory;

    @Test
    void setUpThatWasReadBeforeBringsNothingBackThatWasTakenAway() throws Exception {
        Home home = Home.at(directory.resolve("home"));
        Files.createDirectories(home.operatorTrust());
        Files.writeString(home.config(), "[node]\nname = \"alpha\"\n[tun]\nenabled = false\n");
        SplittableRandom random = TestSeeds.random(1);
        for (String name : new String[]{"beta", "gamma"}) {
            Files.writeString(home.operatorTrust().resolve(name + ".pub"), (name.equals("gamma") ? WIDE : "")
                    + new OpenSshKey(Identity.generate(random).publicKey(), name).line() + "\n");
        }
        Snapshot snapshot = new ConfigurationSources(home,
                new ConfigLoader(home, null, Overrides.NONE),
                () -> NOW).load();
        assertThat(TrustUpdates.plan(snapshot, null).grants()).extracting(PeerGrant::name)
                .containsExactlyInAnyOrder("beta", "gamma");
        Files.delete(home.operatorTrust().resolve("beta.pub"));
        Path file = home.operatorTrust().resolve("gamma.pub");
        Files.writeString(file, Files.readString(file).replace(WIDE, "prefix=\"10.42.1.0/24,10.43.0.0/16\" "));

        TrustReading latest = snapshot.setup().store().read(NOW);
        assertThat(TrustUpdates.plan(snapshot, latest).grants()).singleElement().satisfies(gamma -> {
            assertThat(gamma.name()).isEqualTo("gamma");
            assertThat(gamma.relayCapable()).isFalse();
            assertThat(gamma.prefixes()).contains(Prefix.parse("10.42.1.0/24").orThrow())
                    .noneMatch(prefix -> prefix.overlaps(Prefix.parse("10.42.2.0/24").orThrow()))
                    .as("what is new comes with the next set-up")
                    .noneMatch(prefix -> prefix.overlaps(Prefix.parse("10.43.0.0/16").orThrow()));
        });
    }
}
