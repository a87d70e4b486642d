package io.meshd.node.shaping;

import static io.meshd.node.shaping.Uplink.MILLI;
import static io.meshd.node.shaping.Uplink.MTU;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.ip.Ecn;
import io.meshd.protocol.ip.InternetChecksum;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FlowQueuesTest {
    private static final SendLimit LIMIT = new SendLimit(1, 1, 1, 20 * MILLI, true, 0);

    private final Line line = new Line();
    private final List<Integer> dropped = new ArrayList<>();
    private final FlowQueues queues = new FlowQueues(line, packet -> dropped.add(Uplink.number(packet.bytes)));

    private void add(int flow, int count, int length, int ecn) {
        for (int number = 0; number < count; number++) {
            QueuedPacket packet = new QueuedPacket();
            packet.fill(0, Uplink.packet(IpPacket.TCP, flow, length, number), 0, length);
            IpPacket.setEcn(packet.bytes, 0, ecn);
            queues.add(flow, packet);
        }
    }

    /** Takes one packet in each millisecond. */
    private List<QueuedPacket> take(int count, SendLimit limit) {
        return IntStream.range(0, count).mapToObj(millis -> queues.poll(millis * MILLI, limit)).toList();
    }

    @Test
    void aThinFlowOvertakesAllBacklogs() {
        IntStream.range(0, 10).forEach(flow -> add(flow, 50, MTU, Ecn.NOT_ECT));
        assertThat(take(30, LIMIT)).doesNotContainNull();
        add(99, 1, 60, Ecn.NOT_ECT);

        assertThat(queues.poll(0, LIMIT).length).isEqualTo(60);
    }

    @Test
    void flowsGetEqualBytesAndKeepTheirOrder() {
        add(1, 500, 1_200 - Line.OVERHEAD_BYTES, Ecn.NOT_ECT);
        add(2, 500, 300 - Line.OVERHEAD_BYTES, Ecn.NOT_ECT);

        assertThat(take(500, null).stream().filter(packet -> packet.length > 300)
                .map(packet -> Uplink.number(packet.bytes))).hasSizeBetween(98, 102).isSorted();
    }

    @Test
    void marksBeginAfterAnIntervalAndComeEverFaster() {
        add(1, 500, MTU, Ecn.ECT_0);

        List<QueuedPacket> marked = take(400, LIMIT).stream().filter(packet -> IpPacket.ecn(packet.bytes, 0) == Ecn.CE)
                .toList();

        assertThat(marked).map(packet -> Uplink.number(packet.bytes)).containsExactly(120, 220, 291, 349, 399);
        assertThat(marked).allMatch(packet -> InternetChecksum.isValid(InternetChecksum.add(0, packet.bytes, 0, 20)));
        assertThat(dropped).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 5", "false, 0"})
    void withoutEcnPacketsAreDroppedIfTheLimitAllowsIt(boolean mayDrop, int count) {
        add(1, 500, MTU, Ecn.NOT_ECT);

        assertThat(take(400, new SendLimit(1, 1, 1, 20 * MILLI, mayDrop, 0))).doesNotContainNull();
        assertThat(dropped).hasSize(count);
        assertThat(line.dropped.sum()).isEqualTo(count);
    }

    @ParameterizedTest
    @ValueSource(ints = {60, MTU, 9_000})
    void aFloodTakesBoundedMemoryAndLeavesWithoutABurstWhenTheLimitEnds(int length) {
        Uplink uplink = new Uplink(10);
        Uplink.Host host = uplink.host(true);
        var _ = host.upload();
        uplink.run(5);
        Shaper<String> shaper = new Shaper<>(() -> {});
        for (int number = 0; number < 20_000; number++) {
            assertThat(shaper.holds(uplink.now, "peer", host.line,
                    Uplink.packet(IpPacket.TCP, number == 0 ? 1 : 2, length, number),
                    0, length)).isTrue();
        }

        List<Integer> sent = new ArrayList<>();
        for (long now = uplink.now + LineMeter.PAUSE_NANOS; shaper
                .nextDeadlineNanos() != Deadlines.NEVER; now += MILLI) {
            int before = sent.size();
            shaper.release(now, (_, packet, _) -> sent.add(Uplink.number(packet)));
            assertThat((sent.size() - before) * length).isLessThan(Shaper.BYTES_MAX / 20);
        }

        assertThat(sent).startsWith(0).endsWith(19_999)
                .hasSizeLessThanOrEqualTo(Shaper.BYTES_MAX / Math.max(MTU, length));
        assertThat(shaper.nextDeadlineNanos()).isEqualTo(Deadlines.NEVER);
    }
}
