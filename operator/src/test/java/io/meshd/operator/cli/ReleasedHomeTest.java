package io.meshd.operator.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.operator.ReleasedHome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Checks that commands print the same about the files of the first released version as that version did. */
final class ReleasedHomeTest {
    private final Shell shell;
    private final Home home;

    ReleasedHomeTest(@TempDir Path directory) {
        this.shell = new Shell(directory).at(ReleasedHome.NOW.toString());
        this.home = ReleasedHome.copyTo(directory.resolve("home"));
    }

    @Test
    void configurationIsValid() {
        Shell.Outcome outcome = shell.run("config", "validate").done();
        assertThat(outcome.out()).isEqualTo(ReleasedHome.printed("config-validate.txt", home));
        assertThat(outcome.err()).isEmpty();
    }

    @Test
    void whatTheOperatorConfiguredHoldsWithTheSameValues() throws IOException {
        Map<String, JsonNode> now = new HashMap<>();
        shell.run("config", "show", "--json").done().json().get("settings")
                .forEach(setting -> now.put(setting.get("key").asString(), setting));
        int configured = 0;
        for (JsonNode setting : new ObjectMapper().readTree(ReleasedHome.printed("config-show.json", home))
                .get("settings")) {
            String key = setting.get("key").asString();
            JsonNode same = Objects.requireNonNull(now.get(key), key);
            if (setting.get("source").asString().equals("file")) {
                configured++;
                ReleasedHome.requireAllOf(setting.toString(), same.toString());
            }
        }
        assertThat(configured).isGreaterThan(10);
    }

    @Test
    void samePeersAreTrustedForTheSame() throws IOException {
        Shell.Outcome outcome = shell.run("trust", "list", "--json").done();
        ReleasedHome.requireAllOf(ReleasedHome.printed("trust-list.json", home), outcome.out());
        assertThat(outcome.err()).isEmpty();
    }

    @Test
    void identityIsTheSame() throws IOException {
        ReleasedHome.requireAllOf(ReleasedHome.printed("identity-show.json", home),
                shell.run("identity", "show", "--json").done().out());
        assertThat(shell.run("export").done().out()).isEqualTo(ReleasedHome.printed("export.txt", home));
    }
}
