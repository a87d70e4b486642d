package io.meshd.node.shaping;

import static io.meshd.node.shaping.Uplink.MILLI;
import static io.meshd.node.shaping.Uplink.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.Frame;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.TestSeeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LineTest {
    private final Uplink uplink = new Uplink(10);

    private Uplink.Host uploading(boolean shapes) {
        Uplink.Host host = uplink.host(shapes);
        var _ = host.upload();
        return host;
    }

    /** TCP with 7 Mbit/s. */
    private void trickle(Uplink.Host host) {
        TcpModel tcp = new TcpModel.Cubic(uplink, host);
        uplink.every(1_600_000, () -> tcp.write(1));
    }

    private void assertShaped(Uplink.Host host) {
        uplink.run(20);
        assertFigures(host, 0.95 * uplink.up.megabits.applyAsDouble(uplink.now), 20, 40);
    }

    private static void assertFigures(Uplink.Host host, double megabits, long medianMillis, long mostMillis) {
        assertThat(host.megabits()).isGreaterThan(megabits);
        assertThat(host.waitMillis(0.5)).as("median").isLessThanOrEqualTo(medianMillis);
        assertThat(host.waitMillis(0.95)).as("95 %").isLessThanOrEqualTo(mostMillis);
    }

    @ParameterizedTest
    @CsvSource({"2, 600, 0.6, true", "5, 250, 1.5, true", "4, 200, 2.5, false", "4, 200, 3.3, false"})
    void aStreamThatIsNotHeldStarvesNeitherAnUploadNorTypedKeys(double line, int bufferMillis, double stream,
            boolean hasRival) {
        double[] delivered = new double[2];
        long[] slowest = new long[2];
        for (int run = 0; run < 8; run++) {
            int shapes = run % 2;
            Uplink uplink = new Uplink(line);
            uplink.up.delayNanos = (15 + run / 2) * MILLI;
            uplink.up.bufferNanos = bufferMillis * MILLI;
            Uplink.Host host = uplink.host(shapes == 1);
            host.stream(stream, 1_228);
            TcpModel upload = host.upload();
            if (hasRival) {
                uplink.after(170 * MILLI * (run / 2), uplink.host(false)::upload);
            }
            Uplink.Host.Flow keys = host.flow(IpPacket.TCP);
            uplink.every(200 * MILLI, () -> {
                long typed = uplink.now;
                keys.send(100, () -> slowest[shapes] = Math.max(slowest[shapes], uplink.now - typed));
            });
            uplink.run(32);
            delivered[shapes] += upload.delivered;
        }

        assertThat(delivered[1]).isGreaterThan(0.6 * delivered[0]);
        assertThat(slowest[1]).isLessThan(slowest[0] + 300 * MILLI);
    }

    @Test
    void withoutALimitPingsWaitBehindAnUpload() {
        Uplink.Host host = uploading(false);
        uplink.run(20);
        assertThat(host.waitMillis(0.5)).isGreaterThan(300);
    }

    @ParameterizedTest
    @CsvSource({"0.5, 10, 80", "2, 1, 25", "2, 20, 25", "10, 1, 20", "10, 20, 20", "10, 80, 25", "50, 5, 20",
            "100, 40, 20"})
    void anUploadFillsTheLineButNotItsBuffer(double megabits, int delayMillis, int medianMillis) {
        uplink.up.megabits = _ -> megabits;
        uplink.up.delayNanos = delayMillis * MILLI;
        uplink.down.delayNanos = delayMillis * MILLI;
        Uplink.Host host = uploading(true);
        uplink.run(5);
        uplink.run(20);
        assertFigures(host, 0.92 * megabits, medianMillis, 2L * medianMillis);
        assertThat(host.line.view().bytesPerSecond() * 8e-6).isBetween(0.85 * megabits, 1.1 * megabits);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.2, 0.5, 2, 10})
    void theLimitFollowsTheLine(double factor) {
        Uplink.Host host = uploading(true);
        uplink.run(10);
        uplink.up.megabits = _ -> 10 * factor;
        uplink.run(factor > 2 ? 10 : 3);
        assertShaped(host);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30})
    void devicesOfABusyGatewayShareItsLine(int devices) {
        uplink.up.megabits = _ -> 50;
        uplink.freeProbeNanos = 500 * MILLI;
        List<Uplink.Host> all = Stream.generate(() -> uploading(true)).limit(devices).toList();
        uplink.run(10);
        uplink.run(30);
        assertThat(all.stream().mapToDouble(Uplink.Host::megabits).sum()).isGreaterThan(45);
        assertThat(all).allMatch(one -> one.megabits() > 0.5 * 50 / devices);
    }

    @Test
    void aMobileLineThatChangesEverySecondStaysBusy() {
        Random random = new Random(2);
        uplink.up.delayNanos = 20 * MILLI;
        uplink.up.jitterNanos = 15 * MILLI;
        double[] rates = random.doubles(70, 7, 13).toArray();
        uplink.up.megabits = time -> rates[(int) (time / SECOND)];
        Uplink.Host host = uploading(true);
        uplink.run(5);
        uplink.run(60);
        assertFigures(host, 9.3, 70, 140);
    }

    @Test
    void stallsOfARadioCostLittleMoreThanTheirTime() {
        uplink.up.jitterNanos = 8 * MILLI;
        uplink.every(2_100 * MILLI, () -> uplink.up.stall(uplink.now, 105 * MILLI));
        Uplink.Host host = uploading(true);
        uplink.run(5);
        uplink.run(60);
        assertFigures(host, 8.7, 25, 130);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 50})
    void threePeersShareOneUplink(int megabits) {
        uplink.up.megabits = _ -> megabits;
        List<Uplink.Host> hosts = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            hosts.add(uploading(true));
            // The later ones have never seen the line without a queue.
            hosts.getLast().idleRoundTripNanos += i * 15L * MILLI;
            uplink.run(10);
        }
        uplink.run(30);
        hosts.forEach(host -> assertFigures(host, 0.2 * megabits, 20, 40));
        assertThat(hosts.stream().mapToDouble(Uplink.Host::megabits).sum()).isGreaterThan(0.95 * megabits);
    }

    @ParameterizedTest
    @CsvSource({"500, 0", "500, 10", "100, 0", "100, 10", "40, 10"})
    void aRivalGetsNoMoreThanTwoThirdsAndTheLimitReturnsAfterIt(int bufferMillis, int lateSeconds) {
        uplink.up.bufferNanos = bufferMillis * MILLI;
        uplink.up.jitterNanos = 3 * MILLI;
        Uplink.Host host = uploading(true);
        uplink.run(lateSeconds);
        TcpModel rival = uplink.host(false).upload();
        uplink.run(120);
        assertFigures(host, 3.3, 600, 600);

        rival.isOver = true;
        uplink.run(45);
        assertShaped(host);
    }

    @Test
    void hostsThatAllGaveUpForARivalBeginAgainTogether() {
        TcpModel rival = uplink.host(false).upload();
        Uplink.Host first = uploading(true);
        uplink.run(7);
        Uplink.Host second = uploading(true);
        uplink.run(23);
        assertThat(List.of(first, second)).allMatch(host -> host.line.view().state() == LineState.CONTESTED);

        rival.isOver = true;
        uplink.run(20);
        uplink.run(30);
        assertFigures(first, 3, 20, 40);
        assertFigures(second, 3, 20, 40);
    }

    @Test
    void aCallIsNeverHeldForTheQueueOfOthers() {
        Uplink.Host host = uplink.host(true);
        host.stream(2, 1_200);
        host.stream(0.5, Uplink.MTU);
        var _ = uploading(false);
        uplink.run(30);
        assertThat(host.waitMillis(0.5)).isGreaterThan(300);
        assertThat(host.held).isZero();
    }

    @Test
    void aLineThatIsNotFullGetsNoLimit() {
        uplink.up.jitterNanos = 20 * MILLI;
        Uplink.Host caller = uplink.host(true);
        caller.stream(1, 1_200);
        Uplink.Host host = uplink.host(true);
        trickle(host);
        uplink.run(60);
        assertThat(caller.probes).isZero();
        assertThat(host.probes).isBetween(1, 60 * 20);
        assertThat(host.held).isZero();
    }

    @Test
    void anUploadLeavesRoomForAStreamThatCannotSlowDown() {
        Uplink.Host host = uploading(true);
        int[] arrived = {0};
        Uplink.Host.Flow game = host.flow(IpPacket.UDP);
        uplink.run(5);
        uplink.every(2 * MILLI, () -> game.send(Uplink.MTU, () -> arrived[0]++));
        uplink.run(15);
        assertShaped(host);
        assertThat(arrived[0]).isBetween(35 * 500 - 15, 35 * 500);
    }

    @Test
    void aQueueOnTheWayBackIsNotTheSenders() {
        Uplink.Host host = uplink.host(true);
        trickle(host);
        uplink.run(2);
        uplink.every(10 * MILLI, () -> uplink.down.delayNanos += MILLI / 5);
        uplink.run(20);
        assertThat(host.held).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void thePeersClockMayDriftAndJump(int sign) {
        uplink.clock = time -> time + sign * (time / 2_000 + (time > 30 * SECOND ? 3_600 * SECOND : 0));
        Uplink.Host host = uploading(true);
        uplink.run(60);
        assertShaped(host);
    }

    @Test
    void theMinimumIsFoundThoughTheFirstProbeMeetsAFullQueue() {
        Uplink.Host host = uploading(true);
        host.idleRoundTripNanos = Deadlines.NEVER;
        host.isAnswered = false;
        uplink.run(10);
        host.isAnswered = true;
        uplink.run(15);
        assertShaped(host);
    }

    @ParameterizedTest
    @CsvSource({"25, 0", "40, 0", "40, 3", "120, 1"})
    void aLongerRouteCostsLittleAndIsLearnedWithinAMinute(int moreMillis, int jitterMillis) {
        uplink.up.jitterNanos = jitterMillis * MILLI;
        Uplink.Host host = uploading(true);
        uplink.run(10);
        uplink.up.delayNanos += moreMillis * MILLI;
        uplink.run(60);
        assertThat(host.megabits()).isGreaterThan(8.5);
        assertThat(host.line.view().state()).isNotEqualTo(LineState.CONTESTED);
        uplink.run(600);
        assertThat(host.megabits()).isGreaterThan(9.3);
        assertShaped(host);
    }

    @Test
    void theLimitAndTheProbesEndWithTheAnswers() {
        Uplink.Host host = uploading(true);
        uplink.run(10);
        host.isAnswered = false;
        uplink.run(30);
        uplink.run(10);
        assertThat(host.held).isZero();
        assertThat(host.probes).isBetween(1, 5);
    }

    @Test
    void absurdReportsGiveNoAbsurdLimit() {
        Random random = new Random(TestSeeds.varied(3));
        Line line = new Line();
        int limits = 0;
        for (long now = 0; now < 5_000 * SECOND; now += 50 * MILLI) {
            line.sent(Uplink.packet(IpPacket.TCP, 1, 20_000, 0), 0, 20_000, Uplink.MTU);
            Frame.DelayProbe probe = line.probe(now, MILLI, 0);
            long arrived = now + random.nextLong(SECOND);
            line.handle(now, now, arrived, new Frame.DelayReport(probe.id() + random.nextInt(-1, 2),
                    random.nextLong() >> random.nextInt(64), random.nextInt() >> random.nextInt(32),
                    random.nextLong() >> random.nextInt(64)));
            SendLimit limit = line.limit(now);
            if (limit != null) {
                limits++;
                assertThat((double) limit.bytesPerSecond()).isBetween(RateControl.RATE_MIN / 2, RateControl.RATE_MAX);
            }
        }
        assertThat(limits).isPositive();
    }
}
