package io.meshd.operator.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.operator.cli.common.NodeRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands that end what the kernel's WireGuard still does for a killed daemon. */
final class LeftInterfaceTest {
    @TempDir
    private Path directory;
    private final List<String> left = new ArrayList<>(List.of("mesh0k"));
    private Shell shell;

    private final class Host implements NodeRunner {
        @Override
        public void run(Home home, ConfigLoader config, Consumer<String> ready) throws ConfigException, IOException {
            config.load();
        }

        @Override
        public List<String> removeRemains(Home home) {
            List<String> removed = List.copyOf(left);
            left.clear();
            return removed;
        }
    }

    @BeforeEach
    void prepare() {
        shell = new Shell(directory).running(new Host());
    }

    @Test
    void downRemovesIt() {
        assertThat(shell.run("down").done().out()).contains("not running", "mesh0k");
        assertThat(shell.run("down").failed(1)).startsWith("meshd is not running");
    }

    @Test
    void untrustRemovesIt() {
        String key = new OpenSshKey(Identity.generate(new SplittableRandom(4)).publicKey(), "beta").line();
        shell.run("keygen").done();
        shell.run("trust", key).done();
        assertThat(left).isNotEmpty();
        shell.run("untrust", "beta").done();
        assertThat(left).isEmpty();
    }

    @Test
    void startThatFailsRemovesIt() throws IOException {
        Files.createDirectories(shell.home().config().getParent());
        Files.writeString(shell.home().config(), "node = broken");
        for (List<String> up : List.of(List.of("up"), List.of("up", "--detach"), List.of("daemon", "run"))) {
            left.add("mesh0k");
            assertThat(shell.run(up.toArray(String[]::new)).status()).isNotZero();
            assertThat(left).as(String.join(" ", up)).isEmpty();
        }
    }
}
