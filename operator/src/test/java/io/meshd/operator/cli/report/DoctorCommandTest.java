package io.meshd.operator.cli.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.ControlException;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the command {@code doctor}. The checks themselves have their own tests. */
final class DoctorCommandTest {
    private final Path directory;
    private final Shell shell;
    @AutoClose
    private final FakeDaemon daemon;

    DoctorCommandTest(@TempDir Path directory) {
        this.directory = directory;
        this.shell = new Shell(directory);
        this.daemon = new FakeDaemon(shell.home());
    }

    private void write(String name, String content) throws IOException {
        Path file = directory.resolve("home").resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content + "\n");
    }

    @Test
    void numbersTheChecksAndFailsWhenOneFails() throws Exception {
        shell.run("keygen").done();
        write("meshd.toml", "[node]\nlisten_port = 0\n[tun]\nenabled = false\n");

        Shell.Outcome text = shell.run("doctor");
        assertThat(text.out()).containsPattern("(?m)^1 +PASS +config ").contains("WARN  daemon", " up --detach\n",
                " failed");
        write("authorized_keys/beta.pub", "nonsense");
        Shell.Outcome sick = shell.run("doctor");
        assertThat(sick.status()).isEqualTo(1);
        assertThat(sick.out()).contains("FAIL  trust", "do: change ", "beta.pub:1");
    }

    @Test
    void jsonHasForEachCheckItsIdAndWhatMendsIt() throws Exception {
        shell.run("keygen").done();
        write("authorized_keys/beta.pub", "nonsense");

        JsonNode document = shell.run("doctor", "--json").json();

        JsonNode checks = document.path("checks");
        assertThat(checks.get(0).toString())
                .startsWith("{\"number\":1,\"id\":\"config\",\"name\":\"config\",\"result\":\"pass\",\"message\":\"");
        assertThat(checks.get(0).path("remedy").isNull()).isTrue();
        Set<String> ids = new HashSet<>(checks.findValuesAsString("id"));
        assertThat(ids).hasSizeGreaterThanOrEqualTo(30).contains("udp-port", "local-networks", "daemon");
        checks.forEach(check -> assertThat(check.path("remedy").isNull())
                .isEqualTo(check.path("result").asString().equals("pass")));
        assertThat(document.path("failed").asInt()).isPositive();
        assertThat(document.path("passed").asInt() + document.path("warned").asInt() + document.path("failed").asInt())
                .isEqualTo(checks.size());
    }

    @Test
    void examinesTheConfigurationThatTheDaemonReads() throws Exception {
        write("meshd.toml", "[node]\nlisten_port = 5\n");
        write("other.toml", "[nod]\n");
        Path other = shell.home().config().resolveSibling("other.toml");
        daemon.node.reads(other);
        daemon.serve();

        assertThat(shell.run("doctor").out()).contains(other + ":1: nod: unknown key",
                " -c " + other + " config validate");
        assertThat(shell.run("doctor", "-c", shell.home().config().toString()).out())
                .contains(shell.home().config() + " is valid");
    }

    @Test
    void asksTheRunningDaemonForItsReportsAndForALookAtTheNetwork() throws Exception {
        daemon.serve();

        assertThat(shell.run("doctor").out()).contains("running with pid 4711 as alpha", "trust: gamma.pub is broken");
        assertThat(daemon.node.asked()).contains("snapshot", "netcheck");
    }

    @Test
    void daemonThatDoesNotAnswerIsAWarningAndTheHostIsCheckedAllTheSame() throws Exception {
        daemon.node.willFail(new ControlException(ControlException.Code.BUSY, "too many requests"));
        daemon.serve();

        assertThat(shell.run("doctor").out()).contains("does not answer: too many requests", "PASS  config");
    }

    @Test
    void terminalGetsWhatNeedsAttentionAndAllChecksOnRequest() throws Exception {
        write("authorized_keys/beta.pub", "nonsense");
        JsonNode document = shell.run("doctor", "--json").json();
        long passed = document.path("checks").valueStream()
                .filter(check -> check.path("checked").asBoolean() && check.path("result").asString().equals("pass"))
                .count();
        String piped = shell.run("doctor").out();
        assertThat(shell.run("doctor", "--all").out()).isEqualTo(piped);
        shell.atTerminal().with("COLUMNS", "80").with("NO_COLOR", "1");

        Shell.Outcome brief = shell.run("doctor");

        assertThat(brief.status()).isEqualTo(1);
        assertThat(brief.out()).contains("FAIL  trust: ", "WARN  daemon: ", "      do:", "\n" + passed + " passed, ",
                "`meshd doctor --all`").doesNotContain("PASS");
        assertThat(brief.out().lines().filter(line -> line.length() > 80))
                .allMatch(line -> line.matches(" *(\\S+|(meshd|sudo|sysctl) .*)"), "one word or command");
        assertThat(shell.run("doctor", "--all").out().lines().filter(line -> line.startsWith("PASS")))
                .hasSize((int) passed);
        assertThat(shell.run("doctor", "--json").json().path("checks")).hasSize(document.path("checks").size());
    }
}
