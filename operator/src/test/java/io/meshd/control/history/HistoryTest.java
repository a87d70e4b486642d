package io.meshd.control.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.meshd.control.HistoryReport;
import io.meshd.control.HistoryReport.Cause;
import io.meshd.control.HistoryReport.GapReason;
import io.meshd.control.HistoryReport.LineState;
import io.meshd.control.HistoryReport.PeerState;
import io.meshd.control.HistoryRequest;
import io.meshd.control.Json;
import io.meshd.operator.Schemas;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests recording, file and report together. */
final class HistoryTest {
    private static final int HOUR = 3_600;
    private static final int DAY = 86_400;

    @TempDir
    private Path state;
    private RecordedHost host;

    @BeforeEach
    void start() {
        host = new RecordedHost(state, "2026-03-01T00:00:00Z");
    }

    private static String clock(Instant time) {
        return time.toString().substring(11, 19);
    }

    private static List<String> gaps(HistoryReport report) {
        return report.gaps().stream().map(gap -> clock(gap.from()) + " " + clock(gap.to()) + " " + gap.reason())
                .toList();
    }

    /** The round trips of the steps, with equal ones in a row once, and -1 for none. */
    private static List<Double> roundTrips(HistoryReport report) {
        List<Double> values = new ArrayList<>();
        for (HistoryReport.Point point : report.points()) {
            Double value = point.peer() == null ? Double.valueOf(-1) : point.peer().measures().rttMs();
            if (values.isEmpty() || !values.getLast().equals(value)) {
                values.add(value);
            }
        }
        return values;
    }

    private static double received(HistoryReport report) {
        return report.points().stream().filter(point -> point.peer() != null)
                .mapToDouble(point -> (double) point.peer().measures().rxBytes()).sum();
    }

    @Test
    void savedAndUnsavedMinutesMakeOneReport() throws IOException {
        HistoryReport report = host.run(600, 12).save().run(330, 40).report(930);

        assertThat(report.stepSeconds()).isEqualTo(60);
        assertThat(report.points()).hasSize(16);
        assertThat(roundTrips(report)).containsExactly(12.0, 40.0);
        assertThat(received(report)).isCloseTo(93_000, withinPercentage(0.5));
        assertThat(report.gaps()).isEmpty();
        assertThat(report.outages()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"UP, PEER", "SILENT, LINE", "NO_ROUTER, NO_ROUTER", "NO_NETWORK, NO_NETWORK", "UNKNOWN, UNKNOWN"})
    void theLineTellsTheCauseOfAnOutage(LineState line, Cause cause) throws IOException {
        host.run(630, 12).run(120, PeerState.UNREACHED, line, 12).run(10, PeerState.UNREACHED, LineState.UP, 12);

        assertThat(host.run(300, 12).save().report(HOUR).outages()).singleElement().satisfies(outage -> {
            assertThat(clock(outage.from()) + " " + clock(outage.to())).isEqualTo("00:10:00 00:13:00");
            assertThat(outage.seconds()).isBetween(129L, 131L);
            assertThat(outage.cause()).isEqualTo(cause);
        });
    }

    @Test
    void aGoodbyeIsACauseAlsoWithoutOtherPeers() throws IOException {
        host.run(60, 12).run(60, 10, () -> Map.of(SeriesId.LINE, new Figures().state(LineState.UNKNOWN, 10),
                RecordedHost.BETA, new Figures().state(PeerState.UNREACHED, 10).left(true))).stop();

        assertThat(host.report(HOUR).outages()).extracting(HistoryReport.Outage::cause).containsExactly(Cause.LEFT);
    }

    @Test
    void eachGapHasItsReason() throws IOException {
        host.run(90, 1).stop().pass(210).start().run(130, 1).save().run(50, 1).pass(120).start().run(60, 1).sleep(240)
                .run(60, 1).setClock(600).run(60, 1);

        assertThat(gaps(host.report(1_740))).containsExactly("23:58:00 00:00:00 NOT_RECORDED",
                "00:01:30 00:05:00 STOPPED", "00:07:00 00:10:00 CRASHED", "00:11:00 00:15:00 ASLEEP",
                "00:16:00 00:26:00 CLOCK_SET");
    }

    @Test
    void aGapKeepsItsReasonThoughOlderSlotsAreNotRead() throws IOException {
        host.run(5 * HOUR, 1).stop().pass(5 * DAY).start().run(600, 1).save();

        assertThat(gaps(host.report(HOUR))).containsExactly("04:10:00 05:00:00 STOPPED");
        assertThat(new HistoryFile(state).read(RecordedHost.BETA, Instant.parse("2026-03-06T04:10:00Z")).minutes())
                .hasSizeLessThan(15);
    }

    @Test
    void thePastMovesWithAClockThatIsSetBack() throws IOException {
        HistoryReport report = host.run(1_800, 10).save().setClock(-HOUR).run(600, 20).save().report(2_400);

        assertThat(roundTrips(report)).containsExactly(10.0, 20.0);
        assertThat(report.gaps()).isEmpty();
        assertThat(report.clockChanges())
                .containsExactly(new HistoryReport.ClockChange(Instant.parse("2026-02-28T23:30:00Z"), -HOUR));
        assertThat(received(host.report(DAY))).isCloseTo(240_000, withinPercentage(0.5));
    }

    @ParameterizedTest
    @ValueSource(longs = {-1_700_000_000, -900, 900, 3_000_000_000L})
    void aClockThatWasWrongForAWhileLeavesEverythingInPlace(long error) throws IOException {
        host.run(1_200, 10).setClock(error).run(600, 20).save().setClock(-error).run(600, 30).save();

        HistoryReport report = host.report(2_400);

        assertThat(roundTrips(report)).containsExactly(10.0, 20.0, 30.0);
        assertThat(report.gaps()).isEmpty();
        assertThat(report.clockChanges()).extracting(HistoryReport.ClockChange::seconds).containsExactly(error, -error);
    }

    @Test
    void aHostWithoutABatteryLearnsTheTimeAfterAPowerCut() throws IOException {
        host.run(HOUR + 10, 10).save().setClock(-1_810).reboot().run(60, 20).setClock(1_800 + 900).run(240, 20).save();

        HistoryReport report = host.report(4_800);

        assertThat(gaps(report)).containsExactly("01:00:00 01:15:00 CRASHED");
        assertThat(roundTrips(report)).containsExactly(10.0, -1.0, 20.0);
    }

    @Test
    void aPeerInTheLocalNetworkIsNotJudgedByTheLine() throws IOException {
        host.run(60, 10, () -> Map.of(SeriesId.LINE, new Figures().state(LineState.SILENT, 10), RecordedHost.BETA,
                new Figures().state(PeerState.UNREACHED, 10).alone(true))).stop();

        assertThat(host.report(HOUR).outages()).extracting(HistoryReport.Outage::cause).containsExactly(Cause.PEER);
    }

    @Test
    void ofTwoStartsAtTheSameTimeTheLaterCounts() throws IOException {
        HistoryReport report = host.run(1_200, 10).stop().setClock(-600).reboot().run(300, 20).save().report(900);

        assertThat(roundTrips(report)).containsExactly(10.0, 20.0);
        assertThat(received(report)).isCloseTo(90_000, withinPercentage(0.5));
    }

    @Test
    void aPeerKeepsItsHistoryWithAnotherNameOrKey() throws IOException {
        SeriesId renamed = SeriesId.of(RecordedHost.key(1), "office");
        host.run(120, 10).run(120, 10, () -> Map.of(SeriesId.LINE, new Figures().state(LineState.UP, 10), renamed,
                new Figures().roundTrip(20, 1), SeriesId.of(RecordedHost.key(2), "beta"),
                new Figures().roundTrip(30, 1)))
                .stop();

        assertThat(roundTrips(host.report(renamed, 240))).containsExactly(10.0, 20.0);
        assertThat(roundTrips(host.report(SeriesId.of(RecordedHost.key(2), "beta"), 240))).containsExactly(10.0, 30.0);
        assertThat(gaps(host.report(SeriesId.of(RecordedHost.key(3), "gamma"), 240)))
                .containsExactly("00:00:00 00:04:00 NOT_RECORDED");
    }

    @Test
    @Tag("long")
    @Tag("nightly")
    void aMonthOfTheMostPeersFitsAndOlderHoursGo() throws IOException {
        Map<SeriesId, Figures> sample = new LinkedHashMap<>(
                Map.of(SeriesId.LINE, new Figures().state(LineState.UP, 60)));
        for (int i = 2; i < HistoryFile.PEERS_MAX + 10; i++) {
            sample.put(SeriesId.of(RecordedHost.key(i), "host-" + i), new Figures().traffic(i, 0));
        }
        SeriesId away = SeriesId.of(RecordedHost.key(999), "away");
        sample.put(away, new Figures().state(PeerState.UNREACHED, 60));
        sample.put(RecordedHost.BETA, new Figures().state(PeerState.RELAY, 60).roundTrip(25, 1).traffic(6_000, 0));
        for (int day = 0; day < 36; day++) {
            host.run(DAY, 60, () -> sample).save();
            assertThat(Files.size(state.resolve(HistoryFile.NAME))).isEqualTo(8 << 20);
        }

        HistoryReport month = host.report(31 * DAY);

        assertThat(month.gaps()).isEmpty();
        assertThat(host.report(away, HOUR).outages()).hasSize(1);
        assertThat(host.report(HOUR).stepSeconds()).isEqualTo(60);
        assertThat(host.report(DAY).stepSeconds()).as("beyond the minutes").isEqualTo(HOUR);
        assertThat(roundTrips(month)).containsExactly(25.0);
        assertThat(received(month)).isCloseTo(100.0 * 31 * DAY, withinPercentage(0.5));
        assertThat(host.report(36 * DAY).gaps()).extracting(HistoryReport.Gap::reason)
                .containsExactly(GapReason.NOT_RECORDED);
        assertThat(roundTrips(host.stop().report(SeriesId.of(RecordedHost.key(2), "host-2"), DAY)))
                .as("the least traffic")
                .containsExactly(-1.0);
    }

    @Test
    void restartsContinueTheirHour() throws IOException {
        for (int i = 0; i < 20; i++) {
            host.run(20, 10).stop().pass(40).start();
        }

        List<Interval> hours = new HistoryFile(state).read(RecordedHost.BETA, Instant.EPOCH).hours();

        assertThat(hours).hasSize(1);
        assertThat(hours.getFirst().series().get(RecordedHost.BETA).rxBytes).isCloseTo(40_000, withinPercentage(3));
        assertThat(Timeline.report(new HistoryFile.Content(List.of(), hours), "beta", RecordedHost.BETA,
                new HistoryRequest("beta", 600, 0, 10), Instant.parse("2026-03-01T00:10:00Z"), false).gaps())
                .extracting(HistoryReport.Gap::reason).containsExactly(GapReason.PARTLY);
    }

    @Test
    void aTornWriteCostsOnlyItsMinute() throws IOException {
        host.run(600, 10).stop();
        try (FileChannel file = FileChannel.open(state.resolve(HistoryFile.NAME), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(40), 4L * HistorySlots.BYTES + 30);
        }

        assertThat(gaps(host.start().run(120, 10).save().report(720))).containsExactly("00:04:00 00:05:00 NOT_SAVED");
    }

    @Test
    void aFileThatIsRemovedOrCutIsMadeAgain() throws IOException {
        Path path = state.resolve(HistoryFile.NAME);
        host.run(600, 10).save();
        Files.delete(path);
        host.run(600, 20).save();
        Files.write(path, Arrays.copyOf(Files.readAllBytes(path), 1_000));

        assertThat(roundTrips(host.run(600, 30).save().report(1_800))).containsExactly(-1.0, 10.0, 20.0, -1.0, 20.0,
                30.0);
        assertThat(Files.size(path)).isEqualTo(HistoryFile.BYTES);
    }

    @Test
    void aLinkInItsPlaceIsNotFollowedAndNothingIsLost() throws IOException {
        Path other = Files.writeString(state.resolve("other"), "mine");
        Path link = Files.createSymbolicLink(state.resolve(HistoryFile.NAME), other);

        assertThatThrownBy(() -> host.run(600, 10).save()).hasMessageContaining("move it away");

        assertThat(other).hasContent("mine");
        Files.delete(link);
        assertThat(host.save().start().report(600).gaps()).isEmpty();
    }

    @Test
    void slotsWithAnyContentMakeAValidReport() throws IOException {
        host.run(HOUR, 10).stop();
        Path path = state.resolve(HistoryFile.NAME);
        byte[] sound = Arrays.copyOf(Files.readAllBytes(path), 60 * HistorySlots.BYTES);
        SplittableRandom random = TestSeeds.random(29);
        for (int round = 0; round < 12; round++) {
            ByteBuffer content = ByteBuffer.wrap(sound.clone());
            for (int at = 0; at < sound.length; at += HistorySlots.BYTES) {
                for (int i = random.nextInt(6); i > 0; i--) {
                    content.put(at + random.nextInt(5, 88), (byte) (random.nextBoolean() ? random.nextInt() : 0x7f));
                }
                CRC32C crc = new CRC32C();
                crc.update(content.slice(at + 4, HistorySlots.BYTES - 4));
                content.putInt(at, (int) crc.getValue());
            }
            Files.write(path, content.array());

            Schemas.requireValid("history", Json.line(host.start().run(70, 10).save().report(2 * HOUR)));
        }
    }

    @Test
    void theFirstFormatIsRead() {
        byte[] slot = Arrays.copyOf(HexFormat.of().parseHex("9ad6c11501010001000000000000000500000000000003e8"
                + "0000000069a38180000000070000003cd1ad35a9f44e64e7414041403e804580440000ff00000002"),
                HistorySlots.BYTES);
        Interval minute = new Interval(7, 1_000, 1_772_323_200, 60, true, false, false,
                Map.of(RecordedHost.BETA, new Figures().state(PeerState.RELAY, 60).roundTrip(12, 1).loss(0.25, 1)
                        .traffic(4_096, 512).pathChanges(2)));
        assertThat(HexFormat.of().formatHex(HistorySlots.write(minute, 5).getFirst().array()))
                .isEqualTo(HexFormat.of().formatHex(slot));

        HistorySlots.Header header = HistorySlots.header(ByteBuffer.wrap(slot));
        Interval read = header.interval();
        HistorySlots.read(ByteBuffer.wrap(slot), header, _ -> true, read);

        assertThat(read.with(Map.of())).isEqualTo(minute.with(Map.of()));
        Figures beta = read.series().get(RecordedHost.BETA);
        assertThat(List.of(beta.in(PeerState.RELAY), beta.rttMs(), beta.lossShare(), beta.rxBytes, beta.txBytes,
                beta.pathChanges)).containsExactly(60.0, 12.0, 0.25, 4_096.0, 512.0, 2.0);
    }
}
