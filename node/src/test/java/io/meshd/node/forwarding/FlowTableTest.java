package io.meshd.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.ip.PacketFlow;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class FlowTableTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int HERE = 0x0a63_0101;
    private static final int THERE = 0x0a63_0202;

    private final FlowTable table = new FlowTable(new SplittableRandom(1));

    private static PacketFlow flow(int from, int fromPort, int to, int toPort, int protocol) {
        byte[] packet = ByteBuffer.allocate(40).put((byte) 0x45).put((byte) 0).putShort((short) 40).putInt(0)
                .put((byte) 64).put((byte) protocol).putShort((short) 0).putInt(from).putInt(to)
                .putShort((short) fromPort).putShort((short) toPort).array();
        PacketFlow flow = new PacketFlow();
        flow.read(packet, 0, packet.length);
        return flow;
    }

    @Test
    void knowsAnswersToWhatTheHostSent() {
        table.sent(0, flow(HERE, 40_000, THERE, 53, IpPacket.UDP));

        assertThat(passes(SECOND, flow(THERE, 53, HERE, 40_000, IpPacket.UDP))).isTrue();
        assertThat(passes(SECOND, flow(THERE, 54, HERE, 40_000, IpPacket.UDP))).isFalse();
        assertThat(passes(SECOND, flow(THERE, 53, HERE, 40_000, 132))).isFalse();
        assertThat(passes(SECOND, flow(HERE, 40_000, THERE, 53, IpPacket.UDP))).isFalse();
    }

    /** Returns whether a packet passes from a peer that may begin nothing. */
    private boolean passes(long nowNanos, PacketFlow flow) {
        return table.mayPass(nowNanos, flow, false);
    }

    @Test
    void answersKeepAFlowAlive() {
        table.sent(0, flow(HERE, 1, THERE, 2, IpPacket.UDP));

        for (int minute = 1; minute < 20; minute++) {
            assertThat(passes(minute * 60L * SECOND, flow(THERE, 2, HERE, 1, IpPacket.UDP))).isTrue();
        }
    }

    @Test
    void whatAPeerBeganEndsWithThePermissionThoughTheHostAnswers() {
        PacketFlow question = flow(THERE, 40_000, HERE, 53, IpPacket.UDP);
        assertThat(table.mayPass(0, question, true)).isTrue();
        table.sent(0, flow(HERE, 53, THERE, 40_000, IpPacket.UDP));

        assertThat(passes(SECOND, question)).isFalse();
        table.sent(2 * SECOND, flow(HERE, 53, THERE, 40_000, IpPacket.UDP));
        assertThat(passes(3 * SECOND, question)).isFalse();
        // Much later, the host begins the flow itself.
        table.sent(301 * SECOND, flow(HERE, 53, THERE, 40_000, IpPacket.UDP));
        assertThat(passes(302 * SECOND, question)).isTrue();
    }

    @Test
    void forgetsWhatIsSilentForLong() {
        table.sent(0, flow(HERE, 1, THERE, 2, IpPacket.UDP));

        table.sent(0, flow(HERE, 3, THERE, 2, IpPacket.UDP));

        assertThat(passes(300 * SECOND, flow(THERE, 2, HERE, 1, IpPacket.UDP))).isTrue();
        assertThat(passes(301 * SECOND, flow(THERE, 2, HERE, 3, IpPacket.UDP))).isFalse();
    }

    @Test
    void keepsTheLatestOfTooMany() {
        for (int i = 0; i < 100_000; i++) {
            table.sent(i * SECOND / 1_000, flow(HERE, i & 0xffff, THERE + (i >>> 16), 443, IpPacket.UDP));
        }
        int known = 0;
        for (int i = 99_000; i < 100_000; i++) {
            known += passes(100 * SECOND, flow(THERE + (i >>> 16), 443, HERE, i & 0xffff, IpPacket.UDP))
                    ? 1
                    : 0;
        }
        assertThat(known).isGreaterThan(995);
    }
}
