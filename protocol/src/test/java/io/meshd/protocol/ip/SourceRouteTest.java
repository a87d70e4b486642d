package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.ReferencePackets;
import io.meshd.testing.Property;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class SourceRouteTest {
    private static final int ROUTING = 43;
    private static final int DESTINATION_OPTIONS = 60;

    private static boolean isIn(byte[] packet) {
        int length = IpPacket.check(packet, 0, packet.length);
        return length > 0 && IpPacket.hasSourceRoute(packet, 0, length);
    }

    /** An IPv4 packet with these options, in a header of 60 bytes. */
    private static byte[] withOptions(int... options) {
        byte[] packet = ByteBuffer.allocate(80).put((byte) 0x4f).put((byte) 0).putShort((short) 80).array();
        packet[IpPacket.V4_PROTOCOL_AT] = IpPacket.UDP;
        for (int i = 0; i < options.length; i++) {
            packet[20 + i] = (byte) options[i];
        }
        return packet;
    }

    /** An IPv6 packet with two routing headers behind other options. */
    private static byte[] withRouting(int firstLeft, int secondLeft) {
        byte[] headers = new byte[24 + 20];
        headers[0] = ROUTING;
        headers[8] = ROUTING;
        headers[8 + 3] = (byte) firstLeft;
        headers[16] = IpPacket.UDP;
        headers[16 + 3] = (byte) secondLeft;
        return ReferencePackets.ip(true, DESTINATION_OPTIONS, headers);
    }

    @Test
    void findsRoutesThatThePacketNames() {
        assertThat(isIn(withOptions(131, 7, 4, 192, 168, 50, 30))).as("loose").isTrue();
        assertThat(isIn(withOptions(1, 1, 148, 4, 0, 0, 137, 7, 4, 192, 168, 50, 30))).as("strict").isTrue();
        assertThat(isIn(withRouting(1, 0))).isTrue();
        assertThat(isIn(withRouting(0, 1))).isTrue();
    }

    @Test
    void otherOptionsAreNone() {
        assertThat(isIn(withOptions(7, 7, 4, 131, 137, 0, 0))).as("a recorded route").isFalse();
        assertThat(isIn(withOptions(0, 131))).as("behind the end").isFalse();
        assertThat(isIn(withRouting(0, 0))).as("at its last stop").isFalse();
        for (boolean v6 : new boolean[]{false, true}) {
            assertThat(isIn(ReferencePackets.ip(v6, IpPacket.UDP, new byte[20]))).isFalse();
        }
    }

    @Test
    void readsNothingBehindThePacket() {
        Property.forAll(2_000, random -> {
            byte[] packet = Property.mutated(random,
                    random.nextBoolean() ? withOptions(1, 7, 7, 4, 0, 0, 0, 0, 1, 131) : withRouting(0, 1));
            int length = IpPacket.check(packet, 0, packet.length);
            if (length > 0) {
                byte[] exact = Arrays.copyOf(packet, length);
                assertThat(IpPacket.hasSourceRoute(exact, 0, length))
                        .isEqualTo(IpPacket.hasSourceRoute(packet, 0, length));
            }
        });
    }
}
