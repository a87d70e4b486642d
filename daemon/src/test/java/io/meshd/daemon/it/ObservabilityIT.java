package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertEchoes;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests the log, the metrics and the terminal view of a running node, and that they contain no secrets. */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("story")
@Needs({"curl", "tmux"})
class ObservabilityIT {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final Lab lab = Lab.open();
    private MeshdHost alpha;
    private MeshdHost beta;
    private Process daemon;

    @BeforeAll
    void start() {
        alpha = new MeshdHost(lab.host("alpha"), "[metrics]\nlisten = \"127.0.0.1:9000\"\n");
        beta = new MeshdHost(lab.host("beta"), "");
        MeshdHost.trustEachOther(List.of(alpha, beta));
        daemon = alpha.startUp();
        beta.up("--seed", alpha.seed());
        await(PATIENCE, () -> assertEchoes(alpha, beta));
    }

    @AfterAll
    void end() {
        tmux("kill-server");
        lab.close();
    }

    @Test
    void aFloodOfSignalsCostsOneDumpASecondAndNothingElse() {
        alpha.host().run("sh", "-c", "for i in $(seq 2000); do kill -USR1 " + daemon.pid() + "; done").orThrow();

        await(PATIENCE, () -> assertThat(alpha.host().log("daemon.log")).contains("diagnostics: counters"));
        assertThat(alpha.host().log("daemon.log").lines().filter(line -> line.contains("diagnostics: status")).count())
                .isBetween(1L, 10L);
        assertThat(daemon.isAlive()).isTrue();
        assertThat(alpha.echo(beta)).isNotNull();
    }

    @Test
    void theLogOfTheDaemonIsReadFromOutside() {
        assertThat(alpha.meshd("log").orThrow().out()).contains("node: beta is alive, was unknown");
        SystemCommands.Result followed = alpha.host().run("sh", "-c",
                "timeout 20 " + alpha.line("log", "-f", "--level", "debug") + " | head -n 2");
        assertThat(followed.out().lines()).hasSize(2);
    }

    @Test
    void aMonitorReadsTheMetrics() {
        String metrics = alpha.host().run("curl", "-s", "-m", "5", "http://127.0.0.1:9000/metrics").orThrow().out();

        assertThat(metrics.lines()).contains("meshd_ready 1.0", "meshd_peer_up{peer=\"beta\"} 1.0");
        assertThat(alpha.host().run("curl", "-s", "-m", "5", "-o", "/dev/null", "-w", "%{http_code}",
                "http://127.0.0.1:9000/").out()).isEqualTo("404");
    }

    @Test
    void topShowsTheMeshOnARealTerminalAndGivesItBack() {
        String top = alpha.line("top");
        tmux("-f", "/dev/null", "new-session", "-d", "-x", "110", "-y", "15", "env LC_ALL=C.UTF-8 bash --norc");
        tmux("send-keys", top, "Enter");
        await(PATIENCE, () -> {
            assertThat(screen()).contains("> beta");
            assertThat(screen()).contains("q quit");
        });

        tmux("send-keys", "Enter");
        await(PATIENCE, () -> assertThat(screen()).contains("beta is reached directly"));
        tmux("send-keys", "q");
        tmux("resize-window", "-x", "60", "-y", "12");
        await(PATIENCE, () -> {
            assertThat(screen()).contains("> beta");
            assertThat(screen()).doesNotContain("HANDSHAKE");
        });

        tmux("send-keys", "C-c");
        await(PATIENCE, () -> assertThat(screen()).doesNotContain("q quit"));
        tmux("send-keys", "stty -a | grep -o -- ' echo '; echo status $?", "Enter");
        await(PATIENCE, () -> assertThat(screen()).contains("status 0"));
    }

    @Test
    void whatIsToldToHelpersIsNoSecret() throws IOException {
        String told = alpha.meshd("snapshot", "--json").orThrow().out()
                + alpha.meshd("why", "beta", "--json").orThrow().out()
                + alpha.meshd("log", "-n", "1000", "--level", "debug").orThrow().out();
        List<String> secrets = new ArrayList<>();
        try (Stream<Path> files = Files.walk(alpha.host().home())) {
            for (Path file : files.filter(Files::isRegularFile).filter(file -> file.toString().contains("identity"))
                    .toList()) {
                Files.readString(file, StandardCharsets.ISO_8859_1).lines().filter(line -> line.length() > 20)
                        .filter(line -> !line.startsWith("-----")).forEach(secrets::add);
            }
        }

        assertThat(secrets).isNotEmpty();
        assertThat(told).doesNotContain(secrets).doesNotContain("PRIVATE KEY");
    }

    private String screen() {
        return tmux("capture-pane", "-p").out();
    }

    private SystemCommands.Result tmux(String... arguments) {
        return alpha.host().run(Stream.concat(Stream.of("tmux", "-L", alpha.host().namespace()), Stream.of(arguments))
                .toArray(String[]::new));
    }
}
