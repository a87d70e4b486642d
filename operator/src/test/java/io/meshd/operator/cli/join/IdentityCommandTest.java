package io.meshd.operator.cli.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

final class IdentityCommandTest {
    private final Path directory;
    private final Shell shell;

    IdentityCommandTest(@TempDir Path directory) {
        this.directory = directory;
        this.shell = new Shell(directory);
    }

    @Test
    void initMakesASecretFile() throws IOException {
        assertThat(shell.run("identity", "init").done().out()).startsWith("created the identity " + file());

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file()))).isEqualTo("rw-------");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("home"))))
                .isEqualTo("rwx------");
        assertThat(Files.readString(file())).contains("format = ", "seed = ", "public_key = ", "peer_id = ",
                "fingerprint = ");
    }

    @Test
    void initRefusesToReplaceWithoutForce() throws IOException {
        shell.run("keygen").done();
        String before = Files.readString(file());

        assertThat(shell.run("keygen").failed(1)).contains("already exists: --force replaces it");
        assertThat(file()).hasContent(before);

        shell.run("keygen", "--force").done();
        assertThat(Files.readString(file())).isNotEqualTo(before);
    }

    @Test
    void runningDaemonKeepsItsKeyUntilItRestarts() throws IOException {
        assertThat(shell.run("keygen").done().err()).isEmpty();
        try (FakeDaemon daemon = new FakeDaemon(shell.home())) {
            daemon.serve();

            assertThat(shell.run("keygen", "--force").done().err())
                    .startsWith("warning: the running daemon uses its former key until it restarts. ");
        }
    }

    @Test
    void showHasTheFieldsOfTheContract() throws IOException {
        shell.run("keygen").done();

        JsonNode shown = shell.run("identity", "show", "--format", "json").done().json();

        List<String> fields = new ArrayList<>();
        shown.propertyNames().forEach(fields::add);
        assertThat(fields).containsExactly("peer_id", "public_key", "fingerprint", "wireguard_public_key", "addresses",
                "path");
        PublicKey key = Objects.requireNonNull(PublicKey.ofPeerId(shown.path("peer_id").asString()));
        assertThat(shown.path("public_key").asString()).isEqualTo(key.base64());
        assertThat(shown.path("fingerprint").asString()).isEqualTo(key.fingerprint());
        assertThat(shown.path("wireguard_public_key").asString()).isEqualTo(key.tunnelKey().base64());
        assertThat(shown.path("addresses").toString()).isEqualTo("[\""
                + OverlayAddresses.DEFAULT.v4Of(key) + "\",\"" + OverlayAddresses.DEFAULT.v6Of(key) + "\"]");
        assertThat(shown.path("path").asString()).isEqualTo(file().toString());
        assertThat(shell.run("identity", "show").done().out()).contains(key.peerId(), key.fingerprint());
        assertThat(shell.run("identity", "fingerprint").done().out()).isEqualTo(key.fingerprint() + "\n");
    }

    @Test
    void exportPrintsExactlyOneOpenSshLine() {
        shell.run("keygen").done();
        shell.run("config", "init", "--name", "alpha").done();

        String line = shell.run("export").done().out();

        assertThat(line).matches("ssh-ed25519 [A-Za-z0-9+/]{68} alpha\\n");
        assertThat(OpenSshKey.parse(line.strip()).orThrow().comment()).isEqualTo("alpha");
        assertThat(shell.run("identity", "export").done().out()).isEqualTo(line);
        assertThat(shell.run("identity", "export-public").done().out()).isEqualTo(line);
        assertThat(shell.run("export-public").done().out()).isEqualTo(line);
    }

    @Test
    void missingIdentityNamesTheCommandThatMakesOne() {
        assertThat(shell.run("identity", "show").failed(1))
                .isEqualTo("there is no identity at " + file() + ": create one with `meshd identity init`");
    }

    @Test
    void saysWhereItCannotWrite() {
        assertThat(shell.run("keygen", "--home", "/proc").failed(1)).startsWith("cannot write /proc/identity: ");
        assertThat(shell.run("config", "init", "--home", "/proc/none").failed(1)).startsWith("/proc/none");
        assertThat(shell.run("keygen", "--home", "/dev/null").failed(1)).startsWith("/dev/null is not a directory");
    }

    @Test
    void refusesAnIdentityThatOthersMayRead() throws IOException {
        shell.run("keygen").done();
        Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString("rw-r--r--"));

        assertThat(shell.run("export").failed(1)).endsWith("chmod 600 " + file());
    }

    @Test
    void refusesAnIdentityWhoseLinesDoNotMatch() throws IOException {
        shell.run("keygen").done();
        String text = Files.readString(file());
        AtomicFile.write(file(), text.replaceFirst("fingerprint = SHA256:...", "fingerprint = SHA256:xyz"),
                Access.SECRET);

        assertThat(shell.run("identity", "show").failed(2)).startsWith(file() + ":6: fingerprint does not match");
    }

    @Test
    void usesThePathThatTheConfigurationNames() throws IOException {
        Path elsewhere = directory.resolve("elsewhere/key");
        Files.createDirectories(directory.resolve("home"));
        Files.writeString(directory.resolve("home/meshd.toml"), "[node]\nidentity_path = \"" + elsewhere + "\"\n");

        shell.run("keygen").done();

        assertThat(elsewhere).exists();
        assertThat(file()).doesNotExist();
    }

    private Path file() {
        return directory.resolve("home/identity");
    }
}
