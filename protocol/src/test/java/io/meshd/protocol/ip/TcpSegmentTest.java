package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.TestSeeds;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class TcpSegmentTest {
    private static final int SYN = 0x02;
    private static final int FIN_ACK = 0x11;
    private static final int ACK = 0x10;

    private final TcpSegment segment = new TcpSegment();

    private static byte[] packet(int port, int sequence, int flags, int payload) {
        byte[] packet = new byte[40 + payload];
        packet[0] = 0x45;
        packet[2] = (byte) (packet.length >>> 8);
        packet[3] = (byte) packet.length;
        packet[9] = IpPacket.TCP;
        packet[12] = 10;
        packet[16] = 10;
        packet[20] = (byte) (port >>> 8);
        packet[21] = (byte) port;
        for (int i = 0; i < 4; i++) {
            packet[24 + i] = (byte) (sequence >>> (24 - 8 * i));
        }
        packet[32] = 0x50;
        packet[33] = (byte) flags;
        return packet;
    }

    private boolean read(byte[] packet) {
        return segment.read(packet, 0, packet.length);
    }

    @Test
    void readsWhichBytesAPacketCarries() {
        assertThat(read(packet(443, -5, ACK, 1000))).isTrue();
        assertThat(segment.sequence()).isEqualTo(-5);
        assertThat(segment.length()).isEqualTo(1000);
        assertThat(segment.begins()).isFalse();
    }

    @Test
    void countsSynAndFinAsBytesAndAcknowledgementsAsNone() {
        assertThat(read(packet(443, 1, SYN, 0))).isTrue();
        assertThat(segment.length()).isEqualTo(1);
        assertThat(segment.begins()).isTrue();
        assertThat(read(packet(443, 1, FIN_ACK, 10))).isTrue();
        assertThat(segment.length()).isEqualTo(11);
        assertThat(read(packet(443, 1, ACK, 0))).isTrue();
        assertThat(segment.length()).isZero();
    }

    @Test
    void distinguishesConnections() {
        assertThat(read(packet(443, 1, ACK, 0))).isTrue();
        long flow = segment.flow();
        assertThat(read(packet(443, 99, ACK, 500))).isTrue();
        assertThat(segment.flow()).isEqualTo(flow);
        assertThat(read(packet(444, 1, ACK, 0))).isTrue();
        assertThat(segment.flow()).isNotEqualTo(flow);
    }

    @Test
    void refusesOtherPacketsAndNeverReadsBeyondTheEnd() {
        byte[] udp = packet(53, 1, 0, 20);
        udp[9] = IpPacket.UDP;
        assertThat(read(udp)).isFalse();
        SplittableRandom random = TestSeeds.random(7);
        for (int i = 0; i < 100_000; i++) {
            byte[] bytes = new byte[20 + random.nextInt(60)];
            random.nextBytes(bytes);
            bytes[0] = (byte) (random.nextBoolean() ? 0x45 : 0x60);
            bytes[random.nextBoolean() ? 6 : 9] = IpPacket.TCP;
            int length = IpPacket.check(bytes, 0, bytes.length);
            if (length >= 0 && segment.read(bytes, 0, length)) {
                assertThat(segment.length()).isBetween(0, length);
            }
        }
    }
}
