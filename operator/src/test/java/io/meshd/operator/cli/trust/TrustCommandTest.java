package io.meshd.operator.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.KnownPeers;
import io.meshd.config.Overrides;
import io.meshd.config.Revocations;
import io.meshd.config.Setup;
import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.operator.Schemas;
import io.meshd.operator.cli.Shell;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

final class TrustCommandTest {
    private final Path directory;
    private final Shell shell;
    private final PublicKey beta = key(1);
    private final PublicKey gamma = key(2);

    TrustCommandTest(@TempDir Path directory) {
        this.directory = directory;
        this.shell = new Shell(directory);
    }

    @BeforeEach
    void makeIdentity() {
        shell.run("keygen").done();
    }

    @Test
    void writesTheFileOfAPeer() throws IOException {
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24", "--prefix", "fd42:1::/64", "--relay",
                "--expires", "2027-01-01", "--seed", "beta.example:51821").done();

        assertThat(file("beta")).hasContent("prefix=\"10.42.1.0/24,fd42:1::/64\",relay,expires=\"2027-01-01\","
                + "seed=\"beta.example:51821\" " + line(beta, "beta") + "\n");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file("beta")))).isEqualTo("rw-r--r--");
    }

    @Test
    void keepsWhatItHasNoOptionFor() throws IOException {
        shell.run("trust", line(beta, "beta"), "--relay").done();
        Files.writeString(file("beta"), "introducer,psk-file=\"beta.psk\" " + line(beta, "beta") + "\n");

        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24").done();

        assertThat(file("beta")).content().contains("introducer", "psk-file=\"beta.psk\"", "10.42.1.0/24")
                .doesNotContain("relay");
    }

    @Test
    void takesAKeyInEveryForm() throws Exception {
        shell.run("trust", line(beta, "beta")).done();
        shell.run("trust", "ssh-ed25519", line(gamma, "").split(" ", -1)[1], "gamma").done();
        assertThat(shell.run("trust", key(3).base64(), "--name", "delta").done().out())
                .contains("read as an Ed25519 key");
        assertThat(shell.run("trust", key(4).peerId(), "--json").done().json().path("taken_as").asString())
                .isEqualTo("peer_id");
        Files.writeString(directory.resolve("eps.pub"), "# a comment\n" + line(key(5), "User@Host") + "\n");
        shell.run("trust", "eps.pub").done();
        shell.typing(line(key(6), "zeta") + "\n").run("trust", "-").done();

        assertThat(names()).containsExactlyInAnyOrder("beta", "gamma", "delta", key(4).peerId().substring(0, 8), "eps",
                "zeta");
    }

    @Test
    void listShowsWhoIsTrustedForWhat() throws Exception {
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24", "--relay").done();

        JsonNode list = shell.run("trust", "list", "--json").done().json().path("trust");

        assertThat(list).hasSize(1);
        JsonNode entry = list.get(0);
        assertThat(entry.path("name").asString()).isEqualTo("beta");
        assertThat(entry.path("peer_id").asString()).isEqualTo(beta.peerId());
        assertThat(entry.path("fingerprint").asString()).isEqualTo(beta.fingerprint());
        assertThat(entry.path("prefixes").get(0).asString()).isEqualTo("10.42.1.0/24");
        assertThat(entry.path("relay_capable").asBoolean()).isTrue();
        assertThat(entry.path("expires").isNull()).isTrue();
        assertThat(entry.path("seed").isNull()).isTrue();
        assertThat(entry.path("source").asString()).isEqualTo(file("beta").toString());
        assertThat(shell.run("trust", "list").done().out()).contains(beta.peerId(), "10.42.1.0/24");
    }

    @Test
    void listShowsEveryOption() throws Exception {
        shell.run("trust", line(beta, "beta"), "--prefix", "192.168.1.0/24", "--as", "10.50.1.0/24", "--metric", "5",
                "--accept", "tcp/22,icmp", "--introducer").done();
        Files.writeString(file("gamma"), "psk-file=\"gamma.psk\" " + line(gamma, "gamma") + "\n");
        Path secret = Files.writeString(file("gamma").resolveSibling("gamma.psk"), key(8).base64());
        Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
        shell.run("trust", line(key(3), "delta")).done();

        JsonNode list = shell.run("trust", "list", "--json").done().json().path("trust");
        List<String> lines = shell.run("trust", "list").done().out().lines().toList();

        assertThat(list.get(0).path("as").get(0).asString()).isEqualTo("192.168.1.0/24=10.50.1.0/24");
        assertThat(list.get(0).path("metric").asInt()).isEqualTo(5);
        assertThat(list.get(0).path("accept").asString()).isEqualTo("tcp/22,icmp");
        assertThat(list.get(0).path("psk_file").isNull()).isTrue();
        assertThat(list.get(1).required("as")).isEmpty();
        assertThat(list.get(1).path("accept").isNull()).isTrue();
        assertThat(list.get(2).path("psk_file").asString()).isEqualTo("gamma.psk");
        assertThat(lines.get(0)).endsWith("  OPTIONS");
        assertThat(lines.get(1)).startsWith("beta ")
                .endsWith("  introducer as=192.168.1.0/24=10.50.1.0/24 metric=5 accept=tcp/22,icmp");
        assertThat(lines.get(2)).startsWith("delta ").endsWith("  -");
        assertThat(lines.get(3)).startsWith("gamma ").endsWith("  psk-file=gamma.psk");
    }

    @Test
    void takesAnEndAsPeopleSayIt() {
        shell.at("2027-01-31T12:00:00Z");
        for (List<String> typed : List.of(List.of("2027-5-1", "2027-05-01"), List.of("1w", "2027-02-07T12:00:00Z"),
                List.of("30 days", "2027-03-02T12:00:00Z"), List.of("1 month", "2027-02-28T12:00:00Z"),
                List.of("1d12h", "2027-02-02T00:00:00Z"))) {
            shell.run("trust", line(beta, "beta"), "--expires", typed.getFirst()).done();
            assertThat(file("beta")).content().startsWith("expires=\"" + typed.getLast() + "\" ");
        }
        assertThat(shell.run("trust", line(beta, "beta"), "--expires", "30d").done().out())
                .contains(" until 2027-03-02T12:00:00Z\n");
        assertThat(shell.run("trust", line(beta, "beta"), "--expires", "3M").failed(2))
                .contains("\"M\" in \"3M\" is not a unit of time");
        assertThat(shell.run("trust", line(beta, "beta"), "--expires", "9000 years").failed(2))
                .contains("ends after the year 9999");

        shell.run("trust", line(beta, "beta"), "--expires", "never", "--add").done();

        assertThat(file("beta")).hasContent(line(beta, "beta"));
    }

    @Test
    void listSaysWhenNobodyIsTrusted() {
        assertThat(shell.run("trust", "list").done().out()).contains("no trusted peers");
    }

    @Test
    void untrustRemovesByNameAndByPeerId() {
        shell.run("trust", line(beta, "beta")).done();
        shell.run("trust", line(gamma, "gamma")).done();

        shell.run("untrust", "beta").done();
        shell.run("revoke", gamma.peerId().substring(0, 6)).done();

        assertThat(file("beta")).doesNotExist();
        assertThat(file("gamma")).doesNotExist();
        assertThat(shell.run("untrust", "beta").failed(1)).startsWith("there is no peer beta");
        assertThat(shell.run("untrust", "No Name").failed(2)).startsWith("expected a name");
    }

    @Test
    void untrustTakesSeveralNamesAndTheNameInTheMesh() {
        shell.run("trust", line(beta, "beta")).done();
        shell.run("trust", line(gamma, "gamma")).done();

        Shell.Outcome outcome = shell.run("peer", "remove", "beta.mesh", "nobody", "gamma");

        assertThat(outcome.status()).isEqualTo(1);
        assertThat(outcome.err()).contains("there is no peer nobody");
        shell.run("trust", line(beta, "beta")).done();
        shell.run("trust", line(gamma, "gamma")).done();
        String document = shell.run("untrust", "beta", "gamma", "--json").done().out();
        Schemas.requireValid("untrust", document);
        assertThat(document).contains("beta.pub", "gamma.pub");

        assertThat(file("beta")).doesNotExist();
        assertThat(file("gamma")).doesNotExist();
    }

    @Test
    void untrustForgetsANewcomerOfAnOpenNode() throws IOException {
        KnownPeers known = KnownPeers.of(Home.at(directory.resolve("home")));
        known.remember("beta", beta);
        known.remember("gamma", gamma);

        shell.run("untrust", "beta").done();
        shell.run("untrust", gamma.peerId().substring(0, 12)).done();

        assertThat(known.read()).isEmpty();
        assertThat(shell.run("untrust", "beta").failed(1)).startsWith("there is no peer beta");
    }

    @Test
    void untrustRemovesAFileThatIsBroken() throws IOException {
        Files.createDirectories(file("x").getParent());
        Files.writeString(file("broken"), "nonsense\n");

        shell.run("untrust", "broken").done();

        assertThat(file("broken")).doesNotExist();
    }

    @Test
    @Timeout(60)
    void pipeInThePlaceOfATrustFileHoldsNobodyUp() throws Exception {
        Files.createDirectories(file("beta").resolveSibling(""));
        for (int i = 0; i < 2; i++) {
            assertThat(new ProcessBuilder("mkfifo", file("beta").toString()).start().waitFor()).isZero();
            if (i == 0) {
                shell.run("untrust", "beta").done();
                assertThat(file("beta")).doesNotExist();
            }
        }
        shell.run("trust", line(beta, "beta")).done();
        assertThat(file("beta")).isRegularFile();
    }

    @Test
    void untrustRemembersTheKeysOfAFileThatIsBroken() throws IOException {
        Files.createDirectories(file("x").getParent());
        Files.writeString(file("beta"), "# " + line(key(3), "") + "\nprefix=10.42.1.0/24 " + line(beta, "beta") + "\n"
                + gamma.peerId() + "\n");

        shell.run("untrust", "beta").done();

        assertThat(file("beta")).doesNotExist();
        assertThat(Revocations.of(shell.home()).read()).containsOnlyKeys(beta, gamma);
    }

    @Test
    void untrustEndsTrustWhereItCannotRememberThat() throws IOException {
        shell.run("trust", line(beta, "beta")).done();
        Files.createDirectories(shell.home().revoked().resolve("in-the-way"));

        Shell.Outcome outcome = shell.run("untrust", "beta").done();

        assertThat(file("beta")).doesNotExist();
        assertThat(outcome.err()).contains("the trust in beta ended, but its key could not be put on the list");
    }

    @Test
    void untrustEndsTrustUnderAllNamesOfTheKey() throws IOException {
        shell.run("trust", line(beta, "beta")).done();
        shell.run("trust", line(gamma, "gamma")).done();
        Files.writeString(file("bob"), line(beta, "") + "\n");

        assertThat(shell.run("untrust", "bob").done().out()).startsWith("no longer trusts bob, beta\n")
                .contains(file("beta").toString(), file("bob").toString());

        assertThat(names()).containsExactly("gamma");
    }

    /** Reads the operator's and the daemon's trust files from two directories, as for the system's daemon. */
    private TrustFiles files(Path etc, Path lib) throws Exception {
        Home at = shell.home();
        Home home = new Home(null, null, at.config(), List.of(etc, lib), at.identity(), at.state(), at.run());
        return new TrustFiles(home, new ConfigLoader(home, null, Overrides.NONE).load(), Setup.NOBODY,
                Instant.parse("2026-11-21T12:00:00Z"));
    }

    @Test
    void portRulesThatAreKeptAreThoseThatApply() throws Exception {
        Path etc = Files.createDirectories(directory.resolve("etc"));
        Path lib = Files.createDirectories(directory.resolve("lib"));
        Files.writeString(shell.home().config(), "[policy]\naccept = \"tcp/80,icmp\"\n");
        Files.writeString(etc.resolve("beta.pub"), line(beta, "") + "\n");
        Files.writeString(lib.resolve("beta.pub"), "accept=\"tcp/22\" " + line(beta, "") + "\n");
        Files.writeString(lib.resolve("bob.pub"), line(gamma, "") + "\n");
        Files.writeString(lib.resolve("gamma.pub"), "accept=\"tcp/22,icmp\" " + line(gamma, "") + "\n");

        TrustFiles files = files(etc, lib);

        assertThat(files.accept(beta.tunnelKey())).as("the operator's file replaces that of the daemon").isNull();
        assertThat(files.accept(gamma.tunnelKey())).as("what both files allow").hasToString("icmp");
    }

    @Test
    void aPeerIsFoundInAllDirectories() throws Exception {
        Path etc = Files.createDirectories(directory.resolve("etc"));
        Path lib = Files.createDirectories(directory.resolve("lib"));
        Files.writeString(etc.resolve("bob.pub"), line(beta, "") + "\n");
        Files.writeString(etc.resolve("beta.pub"), "relay,, " + line(beta, "") + "\n");
        Files.writeString(lib.resolve("beta.pub"), line(beta, "") + "\n");
        Files.writeString(lib.resolve("bob.pub"), "nonsense\n");
        Files.writeString(lib.resolve("gamma.pub"), line(gamma, "") + "\n");

        TrustFiles.Found found = files(etc, lib).find("bob");

        assertThat(found.entries()).extracting(TrustEntry::source)
                .containsExactlyInAnyOrder(etc.resolve("bob.pub").toString(), lib.resolve("beta.pub").toString());
        assertThat(found.broken()).containsExactlyInAnyOrder(etc.resolve("beta.pub"), lib.resolve("bob.pub"));
        assertThat(found.keys()).containsExactly(beta);
    }

    @Test
    void untrustPointsToTheConfiguration() throws IOException {
        Files.writeString(directory.resolve("home/meshd.toml"),
                "[[allowed_peers]]\nname = \"beta\"\npeer_id = \"" + beta.peerId() + "\"\n");

        assertThat(shell.run("untrust", "beta").failed(1))
                .contains("remove it from " + directory.resolve("home/meshd.toml") + ":1");
    }

    @Test
    void refusesKeysThatAreNone() {
        assertThat(shell.run("trust", "AAAA").failed(2)).startsWith("expected \"ssh-ed25519 <base64> <name>\"");
        assertThat(shell.run("trust", "ssh-rsa AAAA x").failed(2)).contains("ssh-ed25519");
        assertThat(shell.run("trust", PublicKey.of(new byte[32]).base64()).failed(2)).contains("small order");
        // Half of all keys have a slash in their base64 text. They must not be taken for paths.
        assertThat(shell.run("trust", "xxdqcD1N2E+6PAt2DRBnDyogU/osOczGTsf9d5KsA3o=").failed(2))
                .contains("small order");
        assertThat(shell.run("trust", "ssh-ed25519 AAA/ x").failed(2)).contains("ssh-ed25519");
        assertThat(shell.run("trust", "").failed(2)).startsWith("expected one key");
        assertThat(shell.run("trust", "missing.pub").failed(1)).isEqualTo("missing.pub does not exist: check the path");
        assertThat(shell.run("trust", "./missing").failed(1)).startsWith("./missing does not exist");
    }

    @Test
    void trustsManyFilesAtOnceButThoseThatAreFaulty() throws Exception {
        String own = shell.run("export").done().out();
        Files.writeString(directory.resolve("alpha.pub"), own);
        Files.writeString(directory.resolve("beta (1).pub"), line(beta, "") + "\n");
        Files.writeString(directory.resolve("gamma.pub"), line(gamma, "dieter@pc") + "\n");
        Files.writeString(directory.resolve("host.pub"), "-----BEGIN PUBLIC KEY-----\n");

        Shell.Outcome outcome = shell.run("trust", "--relay", "alpha.pub", "beta (1).pub", "gamma.pub", "host.pub");

        assertThat(outcome.status()).isEqualTo(2);
        assertThat(outcome.err())
                .isEqualTo("alpha.pub is this host's own key, and was left out\nerror: host.pub: this is a public"
                        + " key in another format (PEM or SSH2); expected one line that begins with ssh-ed25519\n");
        assertThat(names()).containsExactly("beta-1", "gamma");
        assertThat(file("gamma")).content().startsWith("relay ");
        assertThat(shell.run("trust", "beta (1).pub", "gamma.pub", "--json").done().json().path("trusted")).hasSize(2);
        assertThat(shell.run("trust", "gamma.pub", "alpha.pub", "--name", "x").failed(2))
                .contains("--name is for one key");
    }

    /** As OpenSSH's authorized_keys. */
    @Test
    void trustsEachKeyOfAFile() throws IOException {
        Files.writeString(directory.resolve("keys"), "# ours\n" + line(beta, "beta") + "\n\n" + line(beta, "old") + "\n"
                + line(gamma, "gamma") + "\n");

        shell.run("trust", "keys", "--relay").done();

        assertThat(names()).containsExactly("beta", "gamma");
        assertThat(file("gamma")).content().startsWith("relay ");
        assertThat(shell.run("trust", "keys", "--name", "x").failed(2)).contains("--name is for one key");
        Files.writeString(directory.resolve("plain"), key(3).base64() + "\n" + key(4).base64() + "\n");
        shell.run("trust", "plain").done();
        assertThat(names()).hasSize(4);
    }

    @Test
    void untrustOfACopyWithSeveralKeysLeavesTheirPeers() throws IOException {
        shell.run("trust", line(beta, "beta")).done();
        Files.writeString(file("copy"), line(beta, "beta") + "\n" + line(gamma, "gamma") + "\n");

        shell.run("untrust", "copy").done();

        assertThat(names()).containsExactly("beta");
        assertThat(Revocations.of(shell.home()).read()).containsOnlyKeys(gamma);
    }

    @Test
    void saysWhatAFileOfAnotherProgramIs() throws IOException {
        Files.writeString(directory.resolve("sshd"), "restrict,command=\"x\" " + line(beta, "beta") + "\n");
        Files.writeString(directory.resolve("typo"), "expire=\"2027-01-01\" " + line(beta, "beta") + "\n");
        Files.write(directory.resolve("der"), new byte[]{0x30, 0x2a, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 3, 0x21, 0, -1});

        assertThat(shell.run("trust", "sshd").failed(2)).startsWith("sshd: option restrict is for sshd");
        assertThat(shell.run("trust", "typo").failed(2)).contains("unknown option expire; did you mean \"expires\"?");
        assertThat(shell.run("trust", "der").failed(1)).startsWith("der is not a text");
        assertThat(shell.run("trust", "SHA256:a/b").failed(2)).startsWith("this is a fingerprint, not a key");
        assertThat(shell.run("trust", line(beta, "beta"), "--name", "My Phone").failed(2)).contains("such as my-phone");
    }

    @Test
    void aFileLimitsItsKeyButGrantsItNothing() throws IOException {
        Files.writeString(directory.resolve("beta.pub"),
                "expires=\"2027-01-01\",seed=\"beta.example:51821\",introducer,"
                        + "prefix=\"10.42.1.0/24\",accept=\"tcp/22\" " + line(beta, "beta"));

        Shell.Outcome outcome = shell.run("trust", "beta.pub").done();

        assertThat(file("beta")).hasContent(
                "accept=\"tcp/22\",expires=\"2027-01-01\",seed=\"beta.example:51821\" " + line(beta, "beta"));
        assertThat(outcome.err()).isEqualTo(
                "warning: the file of beta has further options, which were not applied. To apply them, repeat "
                        + "the command with --prefix 10.42.1.0/24 --introducer\n");
        assertThat(shell.run("trust", "beta.pub", "--prefix", "10.42.1.0/24", "--introducer").done().err()).isEmpty();
    }

    @Test
    void takesAKeyFromAPipeAsTheShellMakesThem() throws IOException {
        Path key = directory.resolve("key");
        Files.write(key, ("\ufeff" + line(beta, "beta") + "\r\n").getBytes(StandardCharsets.UTF_16LE));
        try (InputStream open = Files.newInputStream(key); Stream<Path> all = Files.list(Path.of("/proc/self/fd"))) {
            assertThat(open).isNotNull();
            Path descriptor = all.filter(one -> leadsTo(one, key)).findFirst().orElseThrow();
            shell.run("trust", "/dev/fd/" + descriptor.getFileName()).done();
        }

        assertThat(names()).containsExactly("beta");
        assertThat(shell.run("trust", "/dev/fd/999").failed(1))
                .startsWith("/dev/fd/999 is closed, because sudo and --detach");
    }

    private static boolean leadsTo(Path link, Path file) {
        try {
            return Files.readSymbolicLink(link).equals(file.toRealPath());
        } catch (IOException _) {
            return false;
        }
    }

    @Test
    void takesValuesAsTheyArePasted() {
        shell.run("trust", " " + line(beta, "beta") + "\r\n", "--prefix", "10.42.1.0/255.255.255.0, fd42:1::/64 ",
                "--seed", "udp://beta.example:51821\n", "--name", "Beta ").done();

        assertThat(file("beta")).content().startsWith(
                "prefix=\"10.42.1.0/24,fd42:1::/64\",seed=\"beta.example:51821\" ssh-ed25519 ");
        assertThat(shell.run("untrust", "BETA ").done().out()).startsWith("no longer trusts beta");
    }

    @Test
    void optionsMayStandBeforeTheCommand() {
        shell.run("--name", "bob", "--relay", "trust", line(beta, "beta")).done();

        assertThat(names()).containsExactly("bob");
        assertThat(shell.run("--nmae", "bob", "trust", line(beta, "beta")).failed(2))
                .startsWith("unknown option --nmae; did you mean \"--name\"?");
    }

    @Test
    void ofTwoValuesNeitherIsIgnored() {
        assertThat(shell.run("trust", line(beta, "beta"), "--name", "a", "--name", "b").failed(2)).startsWith(
                "option --name is given twice, with \"a\" and \"b\"; give only one");
        shell.run("trust", line(beta, "beta"), "--name", "a", "--name", "a").done();
    }

    @Test
    void refusesItsOwnKey() throws Exception {
        String own = shell.run("export").done().out().strip();

        assertThat(shell.run("trust", own, "--name", "me").failed(2)).contains("this host's own key");
        assertThat(names()).isEmpty();
    }

    @Test
    void refusesTheTwinOfAnotherKey() {
        byte[] bytes = beta.bytes();
        bytes[31] ^= (byte) 0x80;
        PublicKey twin = PublicKey.of(bytes);
        shell.run("trust", line(beta, "beta")).done();

        assertThat(shell.run("trust", twin.peerId(), "--name", "twin").failed(2)).contains("beta");
    }

    @Test
    void refusesTheSameKeyUnderAnotherNameAndAnotherKeyUnderTheSameName() {
        shell.run("trust", line(beta, "beta")).done();

        assertThat(shell.run("trust", line(beta, "other")).failed(2)).contains("already trusted, as beta");
        assertThat(shell.run("trust", line(gamma, "beta")).failed(2)).contains("another key already has the name beta");
        assertThat(file("beta")).hasContent(line(beta, "beta") + "\n");
    }

    @Test
    void replacesTheOptionsOfTheSameKey() {
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24").done();

        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.2.0/24").done();

        assertThat(file("beta")).content().startsWith("prefix=\"10.42.2.0/24\" ");
    }

    @Test
    void saysWhichOptionsItRemovesAndHowToBringThemBack() throws IOException {
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24,192.168.1.0/24", "--as",
                "192.168.1.0/24=10.50.1.0/24", "--metric", "5", "--accept", "!tcp/25", "--relay", "--introducer",
                "--expires", "2027-01-01", "--seed", "[2001:db8::1]:51821").done();
        String before = Files.readString(file("beta"));

        String told = shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24").done().err();

        assertThat(told).isEqualTo("warning: this has removed options of beta. To bring them back, run: "
                + "meshd trust beta --add --prefix 192.168.1.0/24 --as 192.168.1.0/24=10.50.1.0/24 --metric 5 --relay "
                + "--expires 2027-01-01 --seed '[2001:db8::1]:51821'\n");
        assertThat(type(told).err()).isEmpty();
        assertThat(file("beta")).hasContent(before);
    }

    @Test
    void optionsThatAreReplacedAreNotCalledRemoved() throws IOException {
        shell.run("trust", line(beta, "beta"), "--metric", "5", "--expires", "2027-01-01", "--seed", "b.example:1")
                .done();
        shell.run("trust", line(gamma, "gamma"), "--expires", "2020-01-01").done();

        assertThat(shell.run("trust", beta.peerId(), "--name", "beta", "--metric", "0", "--expires", "never", "--seed",
                "b.example:2").done().err()).isEmpty();
        assertThat(shell.run("trust", line(gamma, "gamma")).done().err()).contains("had expired")
                .doesNotContain("removed");
    }

    @Test
    void eachOfSeveralKeysIsToldWhatItLost() throws IOException {
        Files.writeString(directory.resolve("beta.pub"), line(beta, "beta") + "\n");
        Files.writeString(directory.resolve("gamma.pub"), line(gamma, "gamma") + "\n");
        shell.run("trust", line(beta, "beta"), "--relay").done();

        assertThat(shell.run("trust", "beta.pub", "gamma.pub").done().err()).isEqualTo(
                "warning: this has removed options of beta. To bring them back, run: meshd trust beta --add --relay\n");
    }

    @Test
    void untrustSaysHowToUndoIt() throws IOException {
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24", "--accept", "tcp/22,!tcp/25", "--relay",
                "--introducer", "--seed", "beta.example:51821").done();
        shell.run("peer", "add", "phone", "--wireguard", key(9).tunnelKey().base64(), "--prefix", "10.42.9.0/24",
                "--persistent-keepalive", "25", "--endpoint", "phone.example:51820").done();
        for (String name : List.of("beta", "phone")) {
            String before = Files.readString(file(name));

            String told = shell.run("untrust", name).done().err();

            assertThat(told).startsWith("to trust " + name + " again, run: meshd ");
            type(told);
            assertThat(file(name)).hasContent(before);
        }
    }

    /** Runs the command at the end of a message as a shell would. */
    private Shell.Outcome type(String told) {
        String typed = told.substring(told.indexOf("run: meshd ") + "run: meshd ".length()).strip();
        return shell.run(Pattern.compile("'([^']*)'|(\\S+)").matcher(typed).results()
                .map(word -> word.group(1) == null ? word.group() : word.group(1)).toArray(String[]::new)).done();
    }

    @Test
    void addsToWhatTheKeyIsTrustedWith() {
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24", "--seed", "beta.example:51821", "--expires",
                "2099-01-01").done();

        shell.run("trust", beta.peerId(), "--relay", "--prefix", "10.42.2.0/24", "--add").done();

        assertThat(file("beta")).content().contains("prefix=\"10.42.1.0/24,10.42.2.0/24\"", "relay",
                "seed=\"beta.example:51821\"", "expires=\"2099-01-01\"", line(beta, "beta"));
        shell.run("trust", gamma.peerId(), "--name", "gamma", "--add").done();
        assertThat(file("gamma")).exists();
    }

    @Test
    void addingANameRenames() throws IOException {
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24").done();
        shell.run("trust", line(gamma, "gamma")).done();

        shell.run("trust", "beta", "--add", "--name", "attic", "--relay").done();

        assertThat(names()).containsExactly("attic", "gamma");
        assertThat(file("attic")).hasContent("prefix=\"10.42.1.0/24\",relay " + line(beta, "beta") + "\n");
        assertThat(Revocations.of(shell.home()).read()).isEmpty();
        assertThat(shell.run("trust", "attic", "--add", "--name", "gamma").failed(2)).contains("exists already");
        assertThat(names()).containsExactly("attic", "gamma");
    }

    @Test
    void addingNothingToTrustThatHasEndedRenewsItAndAnOptionDoesNot() {
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24", "--expires", "2001-01-01").done();

        assertThat(shell.run("trust", "beta", "--add", "--metric", "5").done().err()).contains("has already expired");
        assertThat(file("beta")).content().contains("expires");

        assertThat(shell.run("trust", beta.peerId(), "--add").done().err()).contains("had expired");
        assertThat(file("beta")).content().contains("prefix=\"10.42.1.0/24\"").doesNotContain("expires");
    }

    @Test
    void refusesPrefixesThatAreWrongOrTaken() {
        shell.run("config", "init", "--address", "10.42.0.1", "--prefix-len", "24").done();
        shell.run("trust", line(beta, "beta"), "--prefix", "10.42.1.0/24").done();

        assertThat(shell.run("trust", line(gamma, "gamma"), "--prefix", "10.42.1.128/25").failed(2)).contains("beta");
        assertThat(shell.run("trust", line(gamma, "gamma"), "--prefix", "10.42.0.0/16").status()).isEqualTo(2);
        assertThat(shell.run("trust", line(gamma, "gamma"), "--prefix", "10.42.0.0/24").failed(2))
                .contains("nothing was written");
        assertThat(shell.run("trust", line(gamma, "gamma"), "--prefix", "10.42.3.1/24").failed(2))
                .contains("host bits", "10.42.3.0/24");
        assertThat(shell.run("trust", line(gamma, "gamma"), "--prefix", "nonsense").failed(2)).contains("--prefix");
        assertThat(file("gamma")).doesNotExist();
    }

    @Test
    void refusesMalformedOptions() {
        assertThat(shell.run("trust", line(beta, "beta"), "--name", "Big Name").failed(2)).contains("--name");
        assertThat(shell.run("trust", line(beta, "beta"), "--expires", "soon").failed(2)).contains("--expires");
        assertThat(shell.run("trust", line(beta, "beta"), "--seed", "nowhere").failed(2)).contains("--seed");
        assertThat(names()).isEmpty();
    }

    @Test
    void warnsOfTrustThatHasExpired() {
        Shell.Outcome outcome = shell.run("trust", line(beta, "beta"), "--expires", "2020-01-01");

        assertThat(outcome.status()).isZero();
        assertThat(outcome.err()).contains("already expired");
        assertThat(shell.run("trust", "list").out()).contains("2020-01-01 (past)");
    }

    @Test
    void addsAStockWireGuardDevice() throws Exception {
        String key = key(9).tunnelKey().base64();
        Path secret = directory.resolve("psk");
        Files.writeString(secret, key(8).base64() + "\n");
        Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));

        JsonNode added = shell.run("peer", "add", "phone", "--wireguard", key, "--prefix", "10.42.9.0/24",
                "--preshared-key", "psk", "--persistent-keepalive", "25", "--endpoint", "phone.example:51820", "--json")
                .done().json();

        assertThat(added.path("peer_id").isNull()).isTrue();
        assertThat(file("phone")).hasContent("prefix=\"10.42.9.0/24\",endpoint=\"phone.example:51820\","
                + "persistent-keepalive=\"25\",psk-file=\"phone.psk\" wireguard-x25519 " + key + "\n");
        Path copy = file("phone").resolveSibling("phone.psk");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy))).isEqualTo("rw-------");
        assertThat(shell.run("trust", "list", "--json").done().json().path("trust").get(0).path("peer_id").isNull())
                .isTrue();

        shell.run("untrust", "phone").done();
        assertThat(copy).doesNotExist();
    }

    @Test
    void admitsADeviceByItsKeyAsWireguardGivesIt() throws IOException {
        String key = key(7).tunnelKey().base64();
        Files.writeString(directory.resolve("phone.key"), key + "\n");

        shell.run("peer", "add", "phone", "--wireguard", "phone.key").done();
        shell.run("peer", "add", "phone", "--wireguard", "PublicKey = " + key).done();

        assertThat(file("phone")).content().contains("wireguard-x25519 " + key);
        assertThat(shell.run("peer", "add", "nas", "--wireguard", line(beta, "beta")).failed(2))
                .contains("the key of a meshd host, so use `meshd trust`");
        assertThat(shell.run("peer", "add", "nas", "--wireguard", key, "--preshared-key", key).failed(2))
                .startsWith("option --preshared-key needs a file");
        assertThat(shell.run("peer", "config", "phone", "--private-key", key).failed(2))
                .startsWith("option --private-key needs a file");
        assertThat(shell.run("peer", "config", "phone", "--endpoint", "198.51.100.1:5", "--allowed-ips",
                "10.0.0.0/8 fd00::/8").done().out()).contains("AllowedIPs = 10.0.0.0/8, fd00::/8\n");
        assertThat(shell.run("peer", "add", "My NAS", "--wireguard", key).failed(2)).contains("such as my-nas");
    }

    @Test
    void peerKeepsItsDerivedAddressWithTheFirstPrefixThatIsAdded() throws IOException {
        shell.run("trust", line(beta, "beta")).done();

        shell.run("trust", "beta", "--add", "--prefix", "192.168.50.0/24").done();

        IpAddress derived = Objects.requireNonNull(OverlayAddresses.DEFAULT.v4Of(beta));
        assertThat(file("beta")).content().contains("prefix=\"" + derived + "/32,192.168.50.0/24\"");
    }

    @Test
    void prefixThatIsAddedMustNotOverlapOtherAddressesOfThePeer() {
        shell.run("trust", line(beta, "beta"), "--prefix", "192.168.1.0/24", "--as", "10.50.1.0/24").done();

        assertThat(shell.run("trust", "beta", "--add", "--prefix", "10.50.1.128/25").failed(2)).startsWith(
                "this does not fit the present options of beta: 10.50.1.0/24 overlaps 10.50.1.128/25 of the peer");

        assertThat(file("beta")).content().doesNotContain("10.50.1.128/25");
        shell.run("trust", "beta", "--add", "--prefix", "10.50.1.128/25", "--as", "192.168.1.0/24=10.51.1.0/24").done();
        assertThat(file("beta")).content().contains("10.50.1.128/25").contains("192.168.1.0/24=10.51.1.0/24");
    }

    @Test
    void nameOfAPeerThatGetsMoreMayHaveCapitals() {
        shell.run("trust", line(beta, "beta")).done();

        shell.run("trust", "Beta", "--add", "--relay").done();

        assertThat(file("beta")).content().startsWith("relay ssh-ed25519 ");
    }

    @Test
    void deviceThatIsAddedAgainKeepsWhatIsNotSaid() throws IOException {
        String key = key(9).tunnelKey().base64();
        Files.writeString(directory.resolve("psk"), key(8).base64());
        Files.setPosixFilePermissions(directory.resolve("psk"), PosixFilePermissions.fromString("rw-------"));
        shell.run("peer", "add", "nas", "--wireguard", key, "--prefix", "192.168.1.0/24", "--as", "10.50.1.0/24",
                "--preshared-key", "psk", "--persistent-keepalive", "25").done();

        shell.run("peer", "add", "nas", "--wireguard", key, "--endpoint", "nas.example:51820").done();

        assertThat(file("nas")).content().contains("prefix=\"192.168.1.0/24\"", "10.50.1.0/24",
                "endpoint=\"nas.example:51820\"", "persistent-keepalive=\"25\"", "psk-file=\"nas.psk\"");
        assertThat(file("nas").resolveSibling("nas.psk")).exists();
    }

    @Test
    void refusesAWrongWireGuardDevice() throws IOException {
        String key = key(9).tunnelKey().base64();
        Path open = directory.resolve("open");
        Files.writeString(open, key(8).base64());
        Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rw-r--r--"));

        assertThat(shell.run("peer", "add", "phone", "--wireguard", "AAAA").failed(2)).contains("base64 of 32 bytes");
        assertThat(shell.run("peer", "add", "Phone!", "--wireguard", key).failed(2)).contains("expected a name");
        assertThat(shell.run("peer", "add", "phone", "--wireguard", key, "--preshared-key", "none").failed(1))
                .contains("does not exist");
        assertThat(shell.run("peer", "add", "phone", "--wireguard", key, "--preshared-key", "open").failed(1))
                .startsWith("preshared key " + open + " can be read by others: chmod 600");
        assertThat(shell.run("peer", "add", "phone", "--wireguard", key, "--persistent-keepalive", "-1").failed(2))
                .contains("--persistent-keepalive");
        assertThat(shell.run("peer", "add", "phone", "--wireguard", "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=")
                .failed(2)).contains("small order");
        assertThat(names()).isEmpty();
    }

    @Test
    void trustsWithoutAnIdentityOfItsOwn() throws IOException {
        Files.delete(directory.resolve("home/identity"));

        shell.run("trust", line(beta, "beta")).done();

        assertThat(file("beta")).exists();
        assertThat(Setup.NOBODY.tunnelKey()).isNotEqualTo(beta.tunnelKey());
    }

    private List<String> names() {
        List<String> names = new ArrayList<>();
        shell.run("trust", "list", "--json").done().json().path("trust")
                .forEach(entry -> names.add(entry.path("name").asString()));
        return names;
    }

    private Path file(String name) {
        return directory.resolve("home/authorized_keys/" + name + ".pub");
    }

    private static String line(PublicKey key, String comment) {
        return new OpenSshKey(key, comment).line();
    }

    private static PublicKey key(long seed) {
        return Identity.generate(new SplittableRandom(seed)).publicKey();
    }
}
