package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.KnownPeers;
import io.meshd.config.Overrides;
import io.meshd.config.Revocations;
import io.meshd.config.files.Home;
import io.meshd.daemon.host.dns.MeshZones;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.PublicKey;
import io.meshd.netio.dns.MeshZone;
import io.meshd.node.PeerGrant;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An open node admits newcomers that it remembers and keys of its configured seeds, but no key whose trust has ended.
 */
final class ConfigurationSourcesTest {
    private static final Instant NOW = Instant.parse("2026-12-18T12:00:00Z");

    @TempDir
    private Path directory;

    private final PublicKey beta = Identity.generate(new SplittableRandom(1)).publicKey();
    private final PublicKey gamma = Identity.generate(new SplittableRandom(2)).publicKey();
    private Home home = Home.at(Path.of("/"));

    @BeforeEach
    void openNodeThatKnowsBetaAndIsToLookForGamma() throws Exception {
        home = Home.at(directory.resolve("home"));
        Files.createDirectories(home.operatorTrust());
        Files.writeString(home.config(), """
                [node]
                name = "alpha"
                [tun]
                enabled = false
                [policy]
                strict_allowlist = false
                [[bootstrap_peers]]
                address = "udp://192.0.2.1:51821"
                peer_id = "%s"
                """.formatted(gamma.peerId()));
        KnownPeers.of(home).remember("beta", beta);
    }

    private Snapshot load() throws Exception {
        return new ConfigurationSources(home, new ConfigLoader(home, null, Overrides.NONE), () -> NOW).load();
    }

    private List<PublicKey> letIn() throws Exception {
        return load().node().grants().stream().map(PeerGrant::key).toList();
    }

    private void trust(String options) throws Exception {
        Files.writeString(file("beta"), options + new OpenSshKey(beta, "").line() + "\n");
        Files.writeString(file("gamma"), options + new OpenSshKey(gamma, "").line() + "\n");
    }

    private Path file(String name) {
        return home.operatorTrust().resolve(name + ".pub");
    }

    @Test
    void whoWasNeverInATrustFileIsLetIn() throws Exception {
        assertThat(letIn()).containsExactly(beta, gamma);
    }

    @Test
    void hostInUserSpaceIsWarnedWhenItsExitNodeIsGone() throws Exception {
        Files.writeString(home.config(), "[tun]\nuserspace = true\n[gateway]\nexit = \"" + gamma.peerId() + "\"\n");
        trust("");
        assertThat(load().warnings()).isEmpty();

        Files.delete(file("gamma"));

        assertThat(load().warnings()).singleElement().asString().contains("the exit node is no longer trusted");
    }

    @Test
    void endedTrustStaysEnded() throws Exception {
        Revocations.of(home).add(Set.of(beta, gamma), NOW);
        assertThat(letIn()).isEmpty();
    }

    @Test
    void expiredTrustIsOverBeforeThatIsWrittenDown() throws Exception {
        trust("expires=\"2026-12-01\" ");
        assertThat(letIn()).isEmpty();
    }

    @Test
    void removedFileEndsTrustBeforeThatIsWrittenDown() throws Exception {
        trust("");
        Snapshot running = load();
        TrustOnDisk.service(home, () -> NOW, new Inbox(), new EventLog(), () -> running, _ -> List.of()).settle();
        Files.delete(file("beta"));
        Files.delete(file("gamma"));

        assertThat(home.revoked()).doesNotExist();
        assertThat(letIn()).isEmpty();
    }

    /** Earlier versions admitted such a guest. */
    @Test
    void guestWithANameOfAnotherHostHasAnotherOneInDns() throws Exception {
        Files.writeString(file("beta"), new OpenSshKey(beta, "").line() + "\n");
        Files.writeString(file("wiki.beta"), "# admitted by the invitation abcdefgh\n"
                + new OpenSshKey(gamma, "").line() + "\n");

        assertThat(MeshZones.peers(load())).extracting(MeshZone.Host::name).containsExactlyInAnyOrder("beta",
                "wiki-beta");
        assertThat(load().warnings()).anyMatch(one -> one.text().contains("wiki.beta.mesh means the peer beta"));
    }
}
