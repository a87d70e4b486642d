package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.ReferencePackets;
import io.meshd.protocol.ip.PacketFlow.Kind;
import io.meshd.testing.Property;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class PacketFlowTest {
    private final PacketFlow flow = new PacketFlow();

    private Kind read(byte[] packet) {
        return flow.read(packet, 0, packet.length);
    }

    private static byte[] segment(int flags) {
        return ByteBuffer.allocate(20).putShort((short) 40_000).putShort((short) 443).putLong(0).put((byte) 0x50)
                .put((byte) flags).array();
    }

    @Test
    void readsPortsOfBothFamilies() {
        byte[] ports = ByteBuffer.allocate(20).putShort((short) 40_000).putShort((short) 53).array();
        for (boolean v6 : new boolean[]{false, true}) {
            assertThat(read(ReferencePackets.ip(v6, IpPacket.UDP, ports))).isEqualTo(Kind.UDP);
            assertThat(flow.sourcePort()).isEqualTo(40_000);
            assertThat(flow.destinationPort()).isEqualTo(53);
            assertThat(read(ReferencePackets.ip(v6, 132, ports))).isEqualTo(Kind.OTHER);
        }
    }

    @Test
    void onlyTheFirstSegmentOpensAConnection() {
        for (boolean v6 : new boolean[]{false, true}) {
            assertThat(read(ReferencePackets.ip(v6, IpPacket.TCP, segment(0x02)))).isEqualTo(Kind.TCP_OPENING);
            assertThat(flow.destinationPort()).isEqualTo(443);
            // With ECN (RFC 3168 section 6.1.1).
            assertThat(read(ReferencePackets.ip(v6, IpPacket.TCP, segment(0xc2)))).isEqualTo(Kind.TCP_OPENING);
            for (int flags : new int[]{0x12, 0x10, 0x18, 0x11, 0x04, 0x14, 0x06, 0x00}) {
                assertThat(read(ReferencePackets.ip(v6, IpPacket.TCP, segment(flags)))).isEqualTo(Kind.CONTINUATION);
            }
        }
    }

    @Test
    void anErrorBeginsNothing() {
        byte[] payload = ByteBuffer.allocate(600).putShort((short) 40_000).putShort((short) 53).array();
        for (boolean v6 : new boolean[]{false, true}) {
            byte[] sent = ReferencePackets.ip(v6, IpPacket.UDP, payload);
            byte[] error = Objects.requireNonNull(IcmpPackets.unreachable(IcmpPackets.Unreachable.PORT, sent, 0,
                    sent.length, v6 ? ReferencePackets.B6 : ReferencePackets.B4));

            assertThat(read(error)).isEqualTo(Kind.CONTINUATION);
        }
    }

    @Test
    void questionsAndAnswersHaveTheIdForPorts() {
        byte[] echo = ByteBuffer.allocate(8).put((byte) 8).put((byte) 0).putShort((short) 0).putShort((short) 77)
                .array();
        assertThat(read(ReferencePackets.ip(false, IpPacket.ICMP, echo))).isEqualTo(Kind.ICMP_QUERY);
        assertThat(flow.sourcePort()).isEqualTo(77);
        assertThat(flow.destinationPort()).isEqualTo(77);
    }

    @Test
    void laterFragmentsFollowTheFirstAndNonsenseIsCutShort() {
        assertThat(read(ReferencePackets.v4(ReferencePackets.A4, ReferencePackets.B4, IpPacket.UDP, 10, new byte[20])))
                .isEqualTo(Kind.CONTINUATION);
        // Header fields that are missing in the first fragment could evade the rules in a later one (RFC 1858 section
        // 3).
        assertThat(
                read(ReferencePackets.v4(ReferencePackets.A4, ReferencePackets.B4, IpPacket.TCP, 0x2000, new byte[8])))
                .isEqualTo(Kind.CUT_SHORT);
        assertThat(read(ReferencePackets.v4(ReferencePackets.A4, ReferencePackets.B4, IpPacket.TCP, 1, new byte[20])))
                .as("it replaces the flags of the first").isEqualTo(Kind.CUT_SHORT);
        assertThat(read(ReferencePackets.ip(true, IpPacket.TCP, new byte[3]))).isEqualTo(Kind.CUT_SHORT);
        Property.forAll(20_000, random -> {
            byte[] packet = Property.mutated(random, ReferencePackets.ip(random.nextBoolean(),
                    random.nextBoolean() ? IpPacket.ICMP : IpPacket.TCP, ReferencePackets.random(random, 40)));
            int length = IpPacket.check(packet, 0, packet.length);
            assertThat(length < 0 || flow.read(packet, 0, length) != null).isTrue();
        });
    }
}
