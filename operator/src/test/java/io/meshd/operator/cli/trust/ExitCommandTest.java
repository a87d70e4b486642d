package io.meshd.operator.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.control.ExitsReport;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.PublicKey;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExitCommandTest {
    private static final PublicKey GATE = Identity.generate(new SplittableRandom(1)).publicKey();

    private final Shell shell;
    private final Path trust;
    @AutoClose
    private final FakeDaemon daemon;

    ExitCommandTest(@TempDir Path directory) {
        this.shell = new Shell(directory);
        this.trust = shell.home().operatorTrust().resolve("gate.pub");
        this.daemon = new FakeDaemon(shell.home());
    }

    @BeforeEach
    void trustGate() {
        shell.run("keygen").done();
        shell.run("trust", new OpenSshKey(GATE, "gate").line()).done();
    }

    private boolean isChosen() throws Exception {
        return GATE.equals(new ConfigLoader(shell.home(), null, Overrides.NONE).load().gateway().exit());
    }

    private void offer(String... prefixes) throws Exception {
        daemon.node.willOffer(new ExitsReport(null,
                List.of(new ExitsReport.Exit("gate", GATE.peerId(), List.of(prefixes), true, false, 12.5))));
        daemon.serve();
    }

    @Test
    void choiceIsKeptApartFromTheTrustFileAndCanBeRepeated() throws Exception {
        String before = Files.readString(trust);
        offer("0.0.0.0/0", "::/0");

        assertThat(shell.run("exit", "gate").done().out()).startsWith("packets to the internet go through gate\n");
        assertThat(shell.run("exit", "gate").done().out()).isEqualTo("packets to the internet go through gate\n");

        assertThat(isChosen()).isTrue();
        assertThat(trust).hasContent(before);
        assertThat(daemon.node.asked()).containsOnlyOnce("reload");
        assertThat(shell.run("exit").done().out()).containsPattern("gate +0.0.0.0/0, ::/0 +12.5 ms +not in use");

        assertThat(shell.run("exit", "off", "--json").done().json().path("exits").get(0).path("name").asString())
                .isEqualTo("gate");
        assertThat(isChosen()).isFalse();
        assertThat(shell.run("exit", "off").done().out()).contains("own connection");
    }

    @Test
    void peerThatOffersNothingIsRefused() throws Exception {
        offer("::/0");

        assertThat(shell.run("exit", "gate").failed(1)).contains("run `meshd", "claim 0.0.0.0/0` there");
        assertThat(shell.run("exit", "nobody").failed(1)).contains("there is no peer nobody");
        assertThat(isChosen()).isFalse();
    }

    @Test
    void defaultRoutesInTrustFilesEndAsWell() throws Exception {
        shell.run("trust", new OpenSshKey(GATE, "gate").line(), "--prefix", "10.42.0.7/32", "--prefix", "0.0.0.0/0")
                .done();

        assertThat(shell.run("exit", "off").done().out())
                .contains("removed the default routes of gate from " + trust, "own connection");

        assertThat(trust).content().contains("10.42.0.7/32").doesNotContain("0.0.0.0/0");
    }
}
