package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DelayEchoTest {
    @ParameterizedTest
    @CsvSource({"false, 20, 0", "true, 40, 129"})
    void onlyTheReplyWithItsOwnDataIsTakenFromTheHost(boolean v6, int icmpAt, int replyType) {
        byte[] packet = DelayEcho.request(new IpAddress(v6, 0, 1), new IpAddress(v6, 0, 2), -7);
        assertThat(IpPacket.check(packet, 0, packet.length)).isEqualTo(packet.length);
        assertThat(DelayEcho.isReply(packet, 0, packet.length)).isFalse();

        packet[icmpAt] = (byte) replyType;
        assertThat(DelayEcho.isReply(packet, 0, packet.length)).isTrue();
        assertThat(DelayEcho.id(packet)).isEqualTo(-7);
        for (int length = icmpAt; length < packet.length; length++) {
            assertThat(DelayEcho.isReply(Arrays.copyOf(packet, length), 0, length)).isFalse();
        }

        packet[packet.length - 1]++;
        assertThat(DelayEcho.isReply(packet, 0, packet.length)).isFalse();
    }
}
