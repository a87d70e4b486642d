package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.InterfaceName;
import io.meshd.config.files.Owner;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SetupTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");

    @TempDir
    private Path directory;

    @Test
    void makesAnIdentityAtTheFirstStartAndKeepsIt() throws Exception {
        Setup first = read();
        Setup second = read();

        assertThat(directory.resolve("identity")).exists();
        assertThat(second.identity()).isEqualTo(first.identity());
        assertThat(second.trust().trust().ownPrefixes()).hasSize(2);
        assertThat(second.warnings()).isEmpty();
    }

    @Test
    void anIdentityOnAMissingDiskIsNotReplaced() throws Exception {
        Setup running = read();
        Files.delete(directory.resolve("identity"));
        Path link = Files.createSymbolicLink(directory.resolve("identity"), directory.resolve("disk/identity"));

        assertThatThrownBy(this::read).isInstanceOf(FileException.class).hasMessageContaining("mount its disk");
        assertThatThrownBy(() -> Setup.check(home(), loader(), NOW)).isInstanceOf(FileException.class);
        assertThat(Setup.problems(home(), loader().load(), NOW)).hasSize(1);
        assertThat(link).isSymbolicLink();
        assertThat(running.reread(home(), loader(), home().trustDirectories(), NOW).key()).as("for a reload")
                .isEqualTo(running.identity().publicKey());
    }

    @Test
    void problemsMakeNothing() throws Exception {
        assertThat(Setup.problems(home(), loader().load(), NOW)).isEmpty();

        assertThat(directory.resolve("identity")).doesNotExist();
    }

    @Test
    void refusesBrokenTrustAndAForeignFingerprintAtOnce() throws Exception {
        Files.writeString(directory.resolve("meshd.toml"),
                "[node]\nfingerprint = \"SHA256:" + "A".repeat(43) + "\"\n");
        Files.createDirectory(directory.resolve("authorized_keys"));
        Files.writeString(directory.resolve("authorized_keys/beta.pub"), "nonsense\n");

        ConfigException e = catchThrowableOfType(ConfigException.class, this::read);

        assertThat(e.problems()).hasSize(2);
        assertThat(e.problems()).map(Problem::toString).anyMatch(problem -> problem.contains("node.fingerprint"))
                .anyMatch(problem -> problem.contains("beta.pub:1: "));
    }

    @Test
    void aTrustFileThatGrantsWhatIsThisNodesOwnGivesThePeerAllElse() throws Exception {
        Files.writeString(directory.resolve("meshd.toml"), "[tun]\naddress = \"10.42.0.1\"\n");
        trust("beta", 1, "relay,prefix=\"10.42.0.128/25,10.43.0.0/24\" ");

        Setup setup = read();

        assertThat(setup.trust().trust().peers()).singleElement().satisfies(beta -> {
            assertThat(beta.entry().prefixes()).containsExactly(Prefix.parse("10.43.0.0/24").orThrow());
            assertThat(((AuthorizedKey.Member) beta.entry()).relay()).isTrue();
        });
        assertThat(setup.warnings()).singleElement().asString().contains("beta.pub", "of this host");
        assertThat(loader().load().configuredPrefixes()).containsExactly(Prefix.parse("10.42.0.0/24").orThrow());
    }

    @Test
    void errorsOfTheFileDoNotHideThoseOfTrust() throws Exception {
        Files.writeString(directory.resolve("meshd.toml"), "[log]\nlevel = \"loud\"\n");
        Files.createDirectory(directory.resolve("authorized_keys"));
        Files.writeString(directory.resolve("authorized_keys/beta.pub"), "nonsense\n");

        ConfigException e = catchThrowableOfType(ConfigException.class, this::read);

        assertThat(e.problems()).map(Problem::toString).hasSize(2).anyMatch(problem -> problem.contains("log.level"))
                .anyMatch(problem -> problem.contains("beta.pub:1: "));
        assertThat(directory.resolve("identity")).doesNotExist();
    }

    @Test
    void aSeedWhosePeerNobodyTrustsIsAWarning() throws Exception {
        Files.writeString(directory.resolve("meshd.toml"),
                "[[bootstrap_peers]]\npeer_id = \"beat\"\naddress = \"udp://198.51.100.10:51821\"\n");
        Setup setup = read();

        assertThat(Setup.untrustedSeedWarnings(setup.config(), setup.trust().trust())).singleElement().asString()
                .contains("udp://198.51.100.10:51821", "there is no peer beat");
    }

    @Test
    void refusesAnOpenIdentity() throws Exception {
        read();
        Files.setPosixFilePermissions(directory.resolve("identity"), PosixFilePermissions.fromString("rw-r--r--"));

        assertThatThrownBy(this::read).isInstanceOf(FileException.class).hasMessageContaining("chmod 600");
        assertThatThrownBy(() -> Setup.check(home(), loader(), NOW)).isInstanceOf(FileException.class)
                .hasMessageContaining("chmod 600");
        assertThat(Setup.problems(home(), loader().load(), NOW)).singleElement().asString()
                .isEqualTo(directory.resolve("identity") + ": identity can be read by others: chmod 600 "
                        + directory.resolve("identity"));
    }

    @Test
    void interfacesThatAreNoTunDevicesAreTaken() throws Exception {
        Path classNet = directory.resolve("net");
        Files.createDirectories(classNet.resolve("eth0"));
        Files.createDirectories(classNet.resolve("tun0"));
        Files.writeString(classNet.resolve("tun0/tun_flags"), "0x5001\n");
        Files.createDirectories(classNet.resolve("tap0"));
        Files.writeString(classNet.resolve("tap0/tun_flags"), "0x1002\n");

        assertThat(InterfaceName.isTakenByAnother(classNet, "eth0")).isTrue();
        assertThat(InterfaceName.isTakenByAnother(classNet, "tap0")).isTrue();
        assertThat(InterfaceName.isTakenByAnother(classNet, "tun0")).isFalse();
        assertThat(InterfaceName.isTakenByAnother(classNet, "mesh0")).isFalse();
    }

    @Test
    void readingAnewMakesNothingAndLeavesTheTrustThatIsWatchedAlone() throws Exception {
        Setup running = read();
        Files.writeString(directory.resolve("meshd.toml"), "[node]\nidentity_path = \"" + directory
                + "/other\"\n[[allowed_peers]]\npeer_id = \""
                + Identity.generate(new SplittableRandom(1)).publicKey().peerId() + "\"\n");

        Setup.Reread next = running.reread(home(), loader(), home().trustDirectories(), NOW);

        assertThat(directory.resolve("other")).doesNotExist();
        assertThat(next.key()).isEqualTo(running.identity().publicKey());
        assertThat(next.setup().identity()).isSameAs(running.identity());
        assertThat(next.setup().trust().trust().peers()).hasSize(1);
        assertThat(running.store().read(NOW).trust().peers()).isEmpty();
    }

    @Test
    void readingAnewTellsThatTheIdentityOnDiskIsAnother() throws Exception {
        Setup running = read();
        Files.delete(directory.resolve("identity"));
        Identity other = read().identity();

        assertThat(running.reread(home(), loader(), home().trustDirectories(), NOW).key())
                .isEqualTo(other.publicKey()).isNotEqualTo(running.identity().publicKey());
    }

    @Test
    void readingAnewFindsWhatAStartWould() throws Exception {
        Setup running = read();
        Files.writeString(directory.resolve("meshd.toml"), "[node]\nfingerprint = \"SHA256:" + "A".repeat(43) + "\"\n");
        Files.createDirectory(directory.resolve("authorized_keys"));
        Files.writeString(directory.resolve("authorized_keys/beta.pub"), "nonsense\n");

        assertThatThrownBy(() -> running.reread(home(), loader(), home().trustDirectories(), NOW))
                .isInstanceOf(ConfigException.class).hasMessageContaining("node.fingerprint")
                .hasMessageContaining("beta.pub");
    }

    @Test
    void aFaultyTrustFileCostsOnlyItsOwnEntryAtAStart() throws Exception {
        trust("beta", 1, "");
        Path gamma = trust("gamma", 2, "");
        trust("delta", 3, "no-such-option ");
        trust("epsilon", 4, "prefix=\"10.42.1.0/24\" ");
        trust("zeta", 5, "prefix=\"10.42.1.0/25\" ");
        Files.setPosixFilePermissions(gamma, PosixFilePermissions.fromString("rw-rw-rw-"));

        Setup setup = read();
        Setup.check(home(), loader(), NOW);

        assertThat(names(setup)).containsExactly("beta", "epsilon", "zeta");
        assertThat(setup.trust().trust().peers()).allSatisfy(peer -> assertThat(peer.entry().prefixes()).isEmpty());
        assertThat(setup.warnings()).hasSize(3).anyMatch(text -> text.contains("chmod go-w " + gamma))
                .anyMatch(text -> text.contains("delta.pub:1: "))
                .anyMatch(text -> text.contains("epsilon") && text.contains("zeta"));
        assertThat(Setup.problems(home(), loader().load(), NOW)).map(Problem::toString)
                .containsExactlyInAnyOrderElementsOf(setup.warnings());
    }

    @Test
    void aTrustFileOfAnotherUserDoesNotKeepTheDaemonFromStarting() throws Exception {
        assumeTrue(Owner.ofThisProcess().isRoot(), "only root can give files away");
        trust("beta", 1, "");
        Files.setAttribute(trust("gamma", 2, ""), "unix:uid", 12_345);

        assertThat(names(read())).containsExactly("beta");
        assertThat(read().warnings()).singleElement().asString().contains("belongs to 12345", "chown -h root ");
    }

    @Test
    void theKeyOfThisNodeAmongTheTrustFilesIsAWarning() throws Exception {
        Identity own = read().identity();
        trust("beta", 1, "");
        Files.writeString(directory.resolve("authorized_keys/alpha.pub"),
                new OpenSshKey(own.publicKey(), "").line() + "\n");

        assertThat(names(read())).containsExactly("beta");
        assertThat(read().warnings()).singleElement().asString().contains("alpha has this host's own key");
    }

    @Test
    void aTrustFileThatDisagreesWithTheConfigurationStopsNoStart() throws Exception {
        trust("beta", 1, "prefix=\"10.42.1.0/24\" ");
        trust("gamma", 3, "");
        trust("delta", 4, "");
        Files.writeString(directory.resolve("meshd.toml"), allowed("beta", 1) + allowed("gamma", 2));

        Setup setup = read();
        Setup.check(home(), loader(), NOW);

        assertThat(setup.trust().trust().peers()).map(peer -> peer.name() + " " + peer.source().endsWith("gamma.pub"))
                .containsExactlyInAnyOrder("beta false", "gamma false", "delta false");
        assertThat(setup.warnings()).hasSize(2).anyMatch(text -> text.contains("beta has other options"))
                .anyMatch(text -> text.contains("another key already has the name gamma"));
    }

    @Test
    void refusesAConfigurationThatContradictsItself() throws Exception {
        Files.writeString(directory.resolve("meshd.toml"), allowed("beta", 1) + allowed("gamma", 1));

        assertThatThrownBy(this::read).isInstanceOf(ConfigException.class).hasMessageContaining("is already trusted");
        assertThatThrownBy(() -> Setup.check(home(), loader(), NOW)).isInstanceOf(ConfigException.class);
    }

    @Test
    void readingAnewTakesAPeerAwayWhateverOtherTrustFilesSay() throws Exception {
        trust("beta", 1, "");
        trust("gamma", 2, "");
        Files.writeString(directory.resolve("meshd.toml"), allowed("delta", 3) + allowed("epsilon", 4));
        Setup running = read();
        trust("beta", 1, "no-such-option ");
        trust("gamma", 2, "prefix=\"10.42.1.0/24\" ");
        trust("zeta", 5, "prefix=\"10.42.1.0/25\" ");
        trust("epsilon", 4, "relay ");
        Files.writeString(directory.resolve("meshd.toml"), allowed("epsilon", 4));

        Setup next = running.reread(home(), loader(), home().trustDirectories(), NOW).setup();

        assertThat(names(next)).as("what held before holds, but for delta").containsExactlyInAnyOrder("beta", "gamma",
                "epsilon");
        assertThat(next.warnings()).hasSize(3);
    }

    @Test
    void readingAnewRefusesWhatContradictsATrustFile() throws Exception {
        trust("beta", 1, "prefix=\"10.42.1.0/24\" ");
        Setup running = read();
        Files.writeString(directory.resolve("meshd.toml"), "[tun]\naddress = \"10.42.1.1\"\n");

        assertThatThrownBy(() -> running.reread(home(), loader(), home().trustDirectories(), NOW))
                .isInstanceOf(ConfigException.class).hasMessageContaining("beta.pub");
    }

    private static List<String> names(Setup setup) {
        return setup.trust().trust().peers().stream().map(TrustedPeer::name).toList();
    }

    private static String allowed(String name, long seed) {
        return "[[allowed_peers]]\nname = \"" + name + "\"\npeer_id = \""
                + Identity.generate(new SplittableRandom(seed)).publicKey().peerId() + "\"\n";
    }

    private Path trust(String name, long seed, String options) throws IOException {
        return Files.writeString(Files.createDirectories(directory.resolve("authorized_keys")).resolve(name + ".pub"),
                options + new OpenSshKey(Identity.generate(new SplittableRandom(seed)).publicKey(), "").line() + "\n");
    }

    private Setup read() throws Exception {
        return Setup.read(home(), loader(), NOW);
    }

    private ConfigLoader loader() {
        return new ConfigLoader(home(), null, Overrides.NONE);
    }

    private Home home() {
        return Home.at(directory);
    }
}
