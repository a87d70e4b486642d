package io.meshd.operator.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandSpec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CompletionTest {
    private static final List<CommandSpec> SPECS = Commands.table((_, _, _) -> {}).specs();

    @TempDir
    private Path directory;

    @BeforeEach
    void trustSomebody() throws IOException {
        Path trust = Files.createDirectories(directory.resolve("home/authorized_keys"));
        for (String name : List.of("beta.pub", "gamma.pub", "$(touch evil).pub", "-rf.pub", ".beta.pub.1.tmp",
                "README")) {
            Files.createFile(trust.resolve(name));
        }
    }

    private List<String> offered(String... typed) {
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        return new Completion(SPECS, new CommandEnvironment(InputStream.nullInputStream(), nowhere, nowhere,
                Map.of("MESHD_HOME", directory.resolve("home").toString(), "HOME", directory.toString()), directory,
                false, InstantSource.system())).after(List.of(typed)).stream()
                .map(line -> line.split("\t", 2)[0]).toList();
    }

    @Test
    void offersCommands() {
        List<String> words = offered("");
        for (CommandSpec spec : SPECS) {
            assertThat(words).contains(spec.name().split(" ", -1)[0]);
        }
        assertThat(words).contains("help", "keygen").doesNotContain("--home", Completion.COMMAND);
        assertThat(offered("identity", "")).contains("init", "show", "fingerprint", "export");
        assertThat(offered("sta")).containsExactly("status");
        assertThat(offered("help", "ident")).containsExactly("identity");
        assertThat(offered("help", "config", "va")).containsExactly("validate");
        assertThat(offered("--home", "/nowhere", "sta")).containsExactly("status");
        assertThat(offered("status", "sta")).isEmpty();
        assertThat(offered()).isEmpty();
    }

    @Test
    void offersOptionsAndTheirFixedValues() {
        assertThat(offered("peers", "--f")).containsExactly("--format");
        assertThat(offered("peers", "--format", "")).containsExactly("text", "json");
        assertThat(offered("peers", "--format", "j")).containsExactly("json");
        assertThat(offered("peers", "--format=j")).containsExactly("json");
        assertThat(offered("--color", "n")).containsExactly("never");
        assertThat(offered("keygen", "--fo")).containsExactlyInAnyOrder("--force", "--format");
        assertThat(offered("completion", "")).containsExactly("bash", "zsh", "fish");
        assertThat(offered("completion", "bash", "")).isEmpty();
        assertThat(offered("down", "--se")).isEmpty();
        assertThat(offered("down", "--unknown=")).isEmpty();
    }

    @Test
    void offersFurtherNetworksAndTheirPeers() throws IOException {
        Path office = Files.createDirectories(directory.resolve("home/networks/office/authorized_keys"));
        Files.createFile(office.resolve("desk.pub"));
        Files.createFile(office.resolveSibling("meshd.toml"));

        assertThat(offered("peers", "--network", "")).containsExactly("office");
        assertThat(offered("why", "--network", "office", "")).containsExactly("desk");
        assertThat(offered("--network=office", "why", "")).containsExactly("desk");
        assertThat(offered("config", "init", "--network", "")).isEmpty();
    }

    @Test
    void offersNamesOfPeersFromTheTrustDirectory() {
        assertThat(offered("why", "")).containsExactly("beta", "gamma");
        assertThat(offered("untrust", "g")).containsExactly("gamma");
        assertThat(offered("revoke", "g")).containsExactly("gamma");
        assertThat(offered("ping", "-i", "1", "b")).containsExactly("beta");
        assertThat(offered("why", "beta", "")).isEmpty();
        assertThat(offered("why", "--home", "/nowhere", "")).isEmpty();
        assertThat(offered("why", "--home=/nowhere", "")).isEmpty();
        assertThat(offered("why", "--home", "~/home", "b")).containsExactly("beta");
        assertThat(offered("why", "--home", "\0", "")).isEmpty();
        assertThat(offered("peer", "config", "--endpoint", "[2001:db8::1]:51821", "")).contains("beta", "gamma");
    }

    @Test
    void leavesFilesToTheShell() {
        assertThat(offered("status", "-c", "mes")).containsExactly(Completion.FILES);
        assertThat(offered("trust", "li")).containsExactlyInAnyOrder("list", Completion.FILES);
        assertThat(offered("status", "--home", "mes")).containsExactly(Completion.DIRECTORIES);
    }
}
