package io.meshd.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the completion scripts in real shells. {@link CompletionTest} tests the words that the program offers to them.
 */
@Tag("long")
@Needs({"fish", "zsh"})
final class ShellCompletionTest {
    @TempDir
    private Path directory;

    private @Nullable Process zsh;

    @BeforeEach
    void install() throws IOException {
        Files.createFile(Files.createDirectories(directory.resolve("home/authorized_keys")).resolve("beta.pub"));
        Files.createFile(directory.resolve("mesh.toml"));
        Files.createDirectory(directory.resolve("meshes"));
        Path program = Files.createDirectory(directory.resolve("bin")).resolve("meshd");
        Files.writeString(program, """
                #!/bin/sh
                exec '%s/bin/java' -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '%s' %s "$@"
                """.formatted(System.getProperty("java.home"), System.getProperty("java.class.path"),
                Main.class.getName()));
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"bash", "zsh", "fish"})
    void offersWordsValuesPeersAndFiles(String shell) throws Exception {
        assertThat(offered(shell, "sta")).containsExactly("status");
        assertThat(offered(shell, "identity ")).contains("init", "show");
        assertThat(offered(shell, "peers --f")).containsExactly("--format");
        assertThat(offered(shell, "peers --format j")).containsExactly("json");
        assertThat(offered(shell, "peers --format=j")).hasSize(1).first().asString().endsWith("json");
        assertThat(offered(shell, "peer config --endpoint vpn.example:51821 ")).containsExactly("beta");
        assertThat(offered(shell, "status sta")).isEmpty();
        assertThat(offered(shell, "status -c mes")).contains("mesh.toml");
        assertThat(offered(shell, "status --home mes")).extracting(name -> name.replace("/", "")).contains("meshes");
    }

    /** The words that the shell offers after this text. */
    private List<String> offered(String shell, String behind) throws Exception {
        Path script = directory.resolve("completion." + shell);
        Process printing = new ProcessBuilder(directory.resolve("bin/meshd").toString(), "completion", shell)
                .redirectOutput(script.toFile()).start();
        assertThat(printing.waitFor(60, TimeUnit.SECONDS)).isTrue();
        String line = "meshd " + behind;
        if (shell.equals("zsh")) {
            return offeredByZsh(script, line);
        }
        Process process = started(shell.equals("bash")
                ? List.of("bash", driver(shell), script.toString(), line)
                : List.of("fish", "-N", "-c", "source " + script + "; complete -C '" + line + "'"));
        process.getOutputStream().close();
        // fish prints a description after each word.
        List<String> offered = process.inputReader(StandardCharsets.UTF_8).lines().filter(shown -> !shown.isBlank())
                .map(shown -> shown.split("\t", 2)[0]).toList();
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(directory.resolve("errors")).content().isEmpty();
        return offered;
    }

    /** zsh takes a second to start, so one process completes all lines. */
    private List<String> offeredByZsh(Path script, String line) throws Exception {
        Process asked = zsh;
        if (asked == null) {
            asked = started(List.of("zsh", "-f", driver("zsh"), script.toString()));
            zsh = asked;
        }
        asked.outputWriter(StandardCharsets.UTF_8).append(line).append('\n').flush();
        List<String> offered = new ArrayList<>();
        for (String shown = ""; !shown.equals("--"); shown = asked.inputReader(StandardCharsets.UTF_8).readLine()) {
            assertThat(shown).as("zsh ended").isNotNull();
            if (!shown.isEmpty() && !offered.contains(shown)) {
                offered.add(shown);
            }
        }
        return offered;
    }

    private Process started(List<String> command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile())
                .redirectError(directory.resolve("errors").toFile());
        builder.environment().put("PATH", directory.resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("MESHD_HOME", directory.resolve("home").toString());
        builder.environment().put("HOME", directory.toString());
        builder.environment().put("TERM", "dumb");
        return builder.start();
    }

    @AfterEach
    void endShell() {
        if (zsh != null) {
            zsh.destroy();
        }
    }

    private static String driver(String shell) throws Exception {
        return Path.of(Objects.requireNonNull(ShellCompletionTest.class.getResource("complete." + shell)).toURI())
                .toString();
    }
}
