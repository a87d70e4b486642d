package io.meshd.operator.cli.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.HistoryReport.LineState;
import io.meshd.control.HistoryReport.PeerState;
import io.meshd.control.history.RecordedHost;
import io.meshd.operator.cli.Shell;
import io.meshd.operator.cli.common.PastTime;
import io.meshd.operator.docs.ShownOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

final class HistoryCommandTest {
    @TempDir
    private Path directory;
    private Shell shell;
    private RecordedHost host;

    @BeforeEach
    void record() throws IOException {
        shell = new Shell(directory).with("LANG", "C.UTF-8").at("2026-11-21T12:00:00Z");
        shell.run("identity", "init").done();
        host = new RecordedHost(Files.createDirectories(shell.home().state()), "2026-11-21T11:40:00Z").run(300, 10)
                .run(120, PeerState.UNREACHED, LineState.SILENT, 10).run(180, PeerState.RELAY, LineState.UP, 70).stop();
    }

    @Test
    void plotsWhatAStoppedDaemonHasRecorded() {
        assertThat(shell.run("history", "beta", "--since", "22m").done().out()).contains("1 min a column",
                "  path         =====XXrrr  ", "  round trip   ▂▂▂▂▂▂▂███            max 70.0 ms",
                "  state        =====XX===\n",
                "not reached for 2 min 0 s: nobody outside answered", "no figures for 10 min 0 s: meshd was stopped");
        assertThat(shell.without("LANG").run("history").done().out()).contains("down for 2 min").doesNotContain("beta")
                .matches("\\p{ASCII}*");
    }

    @Test
    void printsWhatTheGuideShows() throws IOException {
        host.start().run(600, 10).stop();

        ShownOutput.assertSamplePrinted("outages", shell.run("history", "beta", "--since", "20m").done().out());
    }

    @ParameterizedTest
    @ValueSource(ints = {60, 80, 200})
    void thePlotsFitTheTerminal(int columns) {
        shell.atTerminal().with("NO_COLOR", "1").with("COLUMNS", Integer.toString(columns));

        assertThat(shell.run("history", "beta", "--since", "30d").done().out().lines()
                .filter(line -> line.startsWith(" ")))
                .hasSize(9).allMatch(line -> line.length() <= columns);
    }

    @Test
    void timeWithoutAnyPeerIsNotPassedOverAsFreeOfOutages() throws IOException {
        host.pass(180).start().run(300, PeerState.UNREACHED, LineState.UNKNOWN, 10).stop();

        assertThat(shell.run("history", "--since", "8m").done().out()).contains("but for 5 min 0 s no peer showed");
    }

    @Test
    void jsonHasEachMinute() throws IOException {
        JsonNode report = shell.run("history", "beta", "--since", "20m", "--until", "12m", "--json").done().json();

        assertThat(report.get("points")).hasSize(8);
        assertThat(report.at("/points/7/peer/relay_seconds").asInt()).isEqualTo(60);
        assertThat(report.at("/outages/0/cause").asString()).isEqualTo("line");
        assertThat(report.get("gaps")).isEmpty();
    }

    @Test
    void mistakesAreNamed() {
        assertThat(shell.run("history", "gamma").failed(1)).contains("there is no peer gamma");
        assertThat(shell.run("history", "--since", "soon").failed(2)).contains("such as 24h");
        assertThat(shell.run("history", "--since", "1h", "--until", "2h").failed(2)).contains("begin before it ends");
        assertThat(shell.run("history", "--since", "2030-01-01").failed(2)).contains("begin before it ends");
        assertThat(shell.run("history", "--since", "900y").failed(2)).contains("two years");
    }

    @ParameterizedTest
    @CsvSource({"90m, 2026-11-21T10:30:00Z", "2 days ago, 2026-11-19T12:00:00Z", "-1h, 2026-11-21T11:00:00Z",
            "3:00, 2026-11-21T02:00:00Z", "23:30:15, 2026-11-20T22:30:15Z", "yesterday, 2026-11-19T23:00:00Z",
            "2026-07-01, 2026-06-30T22:00:00Z", "2026-11-01 03:00, 2026-11-01T02:00:00Z",
            "2026-11-01T03:00:00Z, 2026-11-01T03:00:00Z", "2026-11-01T03:00-05:00, 2026-11-01T08:00:00Z", "25:00,",
            "2026-02-30,", "24,"})
    void timesAreThoseOfTheHost(String typed, Instant meant) {
        ZonedDateTime now = Instant.parse("2026-11-21T12:00:00Z").atZone(ZoneId.of("Europe/Berlin"));

        assertThat(PastTime.parse(typed, now, now)).isEqualTo(meant);
    }
}
