package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.IdentityFile;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.Introduction;
import io.meshd.trust.FileOrigin;
import io.meshd.trust.TrustFile;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests all kinds of files that people write, in the forms in which different programs save them. */
final class SavedFormsTest {
    private static final Instant NOW = Instant.parse("2026-11-21T12:00:00Z");
    private static final PublicKey BETA = Identity.generate(new SplittableRandom(1)).publicKey();

    @TempDir
    private Path directory;

    /** Changes that editors, shells and clipboards make to a text. */
    enum Form {
        AS_WRITTEN("UTF-8", text -> text),
        MARKED("UTF-8", text -> "\ufeff" + text),
        UTF16_OF_WINDOWS("UTF-16LE", text -> "\ufeff" + text.replace("\n", "\r\n")),
        UTF16_BIG_ENDIAN("UTF-16BE", text -> "\ufeff" + text),
        UTF16_WITHOUT_MARK("UTF-16LE", text -> text),
        LINES_OF_WINDOWS("UTF-8", text -> text.replace("\n", "\r\n")),
        LINES_OF_OLD_MACS("UTF-8", text -> text.replace('\n', '\r')),
        WITHOUT_LAST_LINE_END("UTF-8", String::stripTrailing),
        BLANK_LINES("UTF-8", text -> "\n \n" + text + "\t\n\n"),
        INDENTED("UTF-8", text -> text.replaceAll("(?m)^(?=.)", " \t").replaceAll("(?m)(?<=.)$", "  "));

        private final String encoding;
        @SuppressWarnings("ImmutableEnumChecker") // Each function depends only on its argument.
        private final UnaryOperator<String> change;

        Form(String encoding, UnaryOperator<String> change) {
            this.encoding = encoding;
            this.change = change;
        }

        byte[] of(String text) {
            return change.apply(text).getBytes(Charset.forName(encoding));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aConfigurationMeansTheSame(Form form) throws Exception {
        write("meshd.toml", form.of("""
                # Büro
                [node]
                name = "alpha"
                [[allowed_peers]]
                name = "beta"
                peer_id = "%s"
                """.formatted(BETA.peerId())), Access.PUBLIC);

        Config config = new ConfigLoader(home(), null, Overrides.NONE).load();

        assertThat(config.node().name()).isEqualTo("alpha");
        assertThat(config.allowedPeers()).singleElement().satisfies(peer -> {
            assertThat(peer.key().name()).isEqualTo("beta");
            assertThat(peer.source()).endsWith(form == Form.BLANK_LINES ? ":6" : ":4");
        });
    }

    @ParameterizedTest
    @EnumSource
    void aTrustFileMeansTheSame(Form form) throws IOException {
        write("authorized_keys/beta.pub", form.of("# Büro\nprefix=\"10.42.1.0/24\" " + line() + "\n"), Access.PUBLIC);

        TrustedPeer beta = Objects.requireNonNull(trust().trust().peer("beta"));

        assertThat(beta.entry().prefixes()).containsExactly(Prefix.parse("10.42.1.0/24").orThrow());
        assertThat(beta.tunnelKey()).isEqualTo(BETA.tunnelKey());
    }

    @ParameterizedTest
    @EnumSource
    void aFileOfTheDaemonStillNamesItsAdministratorAndLog(Form form) throws Exception {
        PublicKey alpha = Identity.generate(new SplittableRandom(7)).publicKey();
        Prefix lan = Prefix.parse("10.42.1.0/24").orThrow();
        Facts facts = new Facts(BETA, "beta", List.of(lan), true, NOW.plusSeconds(60));
        TrustFile written = new TrustFile(new TrustEntry(facts.entry().withPrefixes(List.of()), ""),
                new FileOrigin(alpha, "alpha", facts, Set.of(lan)), Founders.of(alpha));
        write("authorized_keys/beta.pub", form.of(written.text()), Access.PUBLIC);

        assertThat(described().origin()).isEqualTo(written.origin());
        assertThat(described().founders()).isEqualTo(written.founders());
    }

    @ParameterizedTest
    @EnumSource
    void aFileOfAnEarlierDaemonStillNamesItsIntroducer(Form form) throws Exception {
        Prefix lan = Prefix.parse("10.42.1.0/24").orThrow();
        Introduction statement = Introduction.sign(Identity.generate(new SplittableRandom(7)), BETA, "default", "beta",
                List.of(lan), false, 1);
        write("authorized_keys/beta.pub", form.of("""
                # introduced by alpha, %s
                # statement: %s
                # left out: 10.42.1.0/24
                %s
                """.formatted(statement.introducer().peerId(), Base64.getEncoder().encodeToString(statement.encode()),
                line())), Access.PUBLIC);

        assertThat(described().origin()).isEqualTo(new FileOrigin(statement.introducer(), "",
                new Facts(BETA, "beta", List.of(lan), false, null), Set.of(lan)));
    }

    private TrustFile described() throws ConfigException, IOException {
        TrustStore store = Setup.store(home(), new ConfigLoader(home(), null, Overrides.NONE).load(), Setup.NOBODY);
        return store.described(store.find().all().getFirst());
    }

    @Test
    void anEmptyIdentityLeadsToTheBackup() throws Exception {
        AtomicFile.write(home().identity(), "", Access.SECRET);

        assertThatThrownBy(() -> IdentityStore.load(home().identity())).hasMessageContaining("meshd restore");
    }

    @ParameterizedTest
    @EnumSource
    void anIdentityMeansTheSame(Form form) throws Exception {
        Identity identity = Identity.generate(new SplittableRandom(7));
        write("identity", form.of(new String(IdentityFile.write(identity), StandardCharsets.UTF_8)), Access.SECRET);

        assertThat(IdentityStore.load(home().identity()).publicKey()).isEqualTo(identity.publicKey());
    }

    @ParameterizedTest
    @EnumSource
    void aPresharedKeyMeansTheSame(Form form) throws IOException {
        byte[] secret = new byte[32];
        secret[5] = 5;
        write("authorized_keys/beta.psk", form.of(Base64.getEncoder().encodeToString(secret) + "\n"), Access.SECRET);
        write("authorized_keys/beta.pub", Form.AS_WRITTEN.of("psk-file=\"beta.psk\" " + line()), Access.PUBLIC);

        TrustReading reading = trust();

        assertThat(reading.warnings()).isEmpty();
        assertThat(Objects.requireNonNull(TrustStore.presharedKey(Objects.requireNonNull(reading.trust().peer("beta"))))
                .copyOfSecret()).isEqualTo(secret);
    }

    /** File names that people and their programs give to trust files. */
    @ParameterizedTest
    @CsvSource({"beta.pub,beta", "BETA.PUB,beta", "Beta.Pub,beta", "beta (1).pub,beta-1", "büro.pub,buro",
            "Dieter's PC.pub,dieter-s-pc", "' beta .pub',''", "東京.pub,''", "-.pub,''"})
    void aFileNamesItsPeer(String file, String name) throws IOException {
        write("authorized_keys/" + file, Form.AS_WRITTEN.of(line()), Access.PUBLIC);

        TrustReading reading = trust();

        assertThat(reading.trust().peers().stream().map(peer -> peer.entry().name())).isEqualTo(
                name.isEmpty() ? List.of() : List.of(name));
        assertThat(reading.warnings()).hasSize(name.isEmpty() ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"beta,beta.pub", "gamma.pub.txt,gamma.pub", "beta.txt,beta.pub", "beta.key,beta.pub",
            "beta.example,beta.example.pub"})
    void aKeyUnderAnotherNameIsAWarning(String file, String proposed) throws IOException {
        write("authorized_keys/" + file, Form.AS_WRITTEN.of(line()), Access.PUBLIC);

        Path folder = directory.resolve("authorized_keys");
        assertThat(trust().warnings())
                .containsExactly(folder.resolve(file) + ": contains a key, but only files named NAME.pub"
                        + " are read: mv '" + folder.resolve(file) + "' '" + folder.resolve(proposed) + "'");
    }

    @ParameterizedTest
    @CsvSource({"beta.pub~", "beta.pub.bak", "beta.pub.disabled", "beta.pub.dpkg-old", ".beta.pub.swp", "#beta.pub#"})
    void whatWasPutAsideIsNoWarning(String file) throws IOException {
        write("authorized_keys/" + file, Form.AS_WRITTEN.of(line()), Access.PUBLIC);

        assertThat(trust().warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
            "KEY KEY | there are two keys in this line",
            "KEY%nrelay KEY | expected only one key, and line 1 has one already",
            "no-pty KEY | option no-pty is for sshd, not for meshd: remove it",
            "alpha.example KEY | this is a line of ssh-keyscan or known_hosts, with the key of sshd",
            "-----BEGIN OPENSSH PRIVATE KEY----- | this is a private key",
            "prefix=“10.42.1.0/24” KEY | the value of prefix must be in double quotes"})
    void oneFaultyFileCostsOnlyItsPeer(String content, String message) throws IOException {
        write("authorized_keys/gamma.pub", Form.AS_WRITTEN.of(new OpenSshKey(
                Identity.generate(new SplittableRandom(2)).publicKey(), "").line()), Access.PUBLIC);
        write("authorized_keys/beta.pub", Form.AS_WRITTEN.of(content.replace("KEY", line()).replace("%n", "\n")),
                Access.PUBLIC);

        TrustReading reading = trust();

        assertThat(reading.trust().find("gamma")).isInstanceOf(Trust.Found.class);
        assertThat(reading.warnings()).singleElement().asString().contains("beta.pub", message);
    }

    private Home home() {
        return Home.at(directory);
    }

    private void write(String file, byte[] content, Access access) throws IOException {
        AtomicFile.makeDirectory(Objects.requireNonNull(directory.resolve(file).getParent()), Access.SECRET);
        AtomicFile.write(directory.resolve(file), content, access);
    }

    private TrustReading trust() throws IOException {
        try {
            Config config = new ConfigLoader(home(), null, Overrides.NONE).load();
            return Setup.store(home(), config, Setup.NOBODY).read(NOW);
        } catch (ConfigException e) {
            throw new AssertionError(e);
        }
    }

    private static String line() {
        return new OpenSshKey(BETA, "x").line();
    }
}
