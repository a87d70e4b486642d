package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ResponsiveFlowsTest {

    private final ResponsiveFlows flows = new ResponsiveFlows();

    private boolean contains(int protocol, int port, int firstByte, int nextWord) {
        byte[] packet = ByteBuffer.allocate(1_280).put(0, (byte) 0x45).putShort(2, (short) 1_280)
                .put(9, (byte) protocol)
                .putShort(20, (short) port).putShort(22, (short) 443).put(28, (byte) firstByte).putInt(29, nextWord)
                .array();
        return flows.contains(packet, 0, packet.length);
    }

    @Test
    void knowsTcpAndEachConnectionThatBeganAsQuic() {
        assertThat(contains(IpPacket.TCP, 1, 0, 0)).isTrue();
        assertThat(contains(IpPacket.ICMP, 1, 0xc0, 1)).isFalse();
        assertThat(contains(IpPacket.UDP, 1, 0x40, 7)).isFalse();
        assertThat(contains(IpPacket.UDP, 1, 0xc3, 1)).isTrue();
        assertThat(contains(IpPacket.UDP, 1, 0x40, 7)).isTrue();
        assertThat(contains(IpPacket.UDP, 2, 0x40, 7)).isFalse();
        assertThat(contains(IpPacket.UDP, 3, 0x80, 1)).as("RTP").isFalse();
    }
}
