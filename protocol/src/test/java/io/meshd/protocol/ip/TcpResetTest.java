package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.ReferencePackets;
import io.meshd.testing.Property;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class TcpResetTest {
    private static final int SYN = 0x02;
    private static final int RST = 0x04;
    private static final int ACK = 0x10;

    @Test
    void acknowledgesASegmentThatAcknowledgesNothing() {
        for (boolean v6 : new boolean[]{false, true}) {
            byte[] syn = ReferencePackets.tcp(v6, SYN, new byte[0], new byte[0]);
            byte[] answer = Objects.requireNonNull(TcpReset.answer(syn, 0, syn.length));
            int tcp = v6 ? 40 : 20;

            assertThat(IpPacket.check(answer, 0, answer.length)).isEqualTo(answer.length);
            assertThat(IpPacket.source(answer, 0)).isEqualTo(IpPacket.destination(syn, 0));
            assertThat(IpPacket.destination(answer, 0)).isEqualTo(IpPacket.source(syn, 0));
            assertThat(answer[tcp + 13]).isEqualTo((byte) (RST | ACK));
            assertThat(ByteBuffer.wrap(answer).getInt(tcp + 8)).isEqualTo(ByteBuffer.wrap(syn).getInt(tcp + 4) + 1);
            assertThat(ByteBuffer.wrap(answer).getShort(tcp)).isEqualTo(ByteBuffer.wrap(syn).getShort(tcp + 2));
            assertThat(ReferencePackets.isTransportSumRight(answer, tcp, IpPacket.TCP)).isTrue();
        }
    }

    @Test
    void takesTheNumberThatASegmentAcknowledges() {
        byte[] data = ReferencePackets.tcp(false, ACK, new byte[0], new byte[100]);
        byte[] answer = Objects.requireNonNull(TcpReset.answer(data, 0, data.length));

        assertThat(answer[33]).isEqualTo((byte) RST);
        assertThat(ByteBuffer.wrap(answer).getInt(24)).isEqualTo(ByteBuffer.wrap(data).getInt(28));
        assertThat(ReferencePackets.isHeaderSumRight(answer)).isTrue();
    }

    @Test
    void neverAnswersAResetOrSomethingElse() {
        byte[] reset = ReferencePackets.tcp(true, RST, new byte[0], new byte[0]);
        assertThat(TcpReset.answer(reset, 0, reset.length)).isNull();
        byte[] udp = ReferencePackets.ip(false, 17, new byte[20]);
        assertThat(TcpReset.answer(udp, 0, udp.length)).isNull();
        Property.forAll(5_000, random -> {
            byte[] bytes = Property.mutated(random, ReferencePackets.tcp(random.nextBoolean(), SYN, new byte[0],
                    new byte[random.nextInt(20)]));
            byte[] answer = TcpReset.answer(bytes, 0, bytes.length);
            assertThat(answer == null || IpPacket.check(answer, 0, answer.length) == answer.length).isTrue();
        });
    }
}
