package io.meshd.node.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class SlowFlowsTest {
    private static final long MILLI = 1_000_000;
    private static final int ACK = 0x10;
    private static final int SYN = 0x02;

    private final SlowFlows flows = new SlowFlows();

    private static byte[] packet(int protocol, int port, int length) {
        ByteBuffer packet = ByteBuffer.allocate(length).put(0, (byte) 0x45).putShort(2, (short) length)
                .put(9, (byte) protocol).putInt(12, 0x0a630001).putInt(16, 0x0a630002).putShort(20, (short) port)
                .putShort(22, (short) 22);
        return packet.array();
    }

    private static byte[] tcp(int port, int flags, int dataBytes) {
        byte[] packet = packet(6, port, 40 + dataBytes);
        packet[32] = 0x50;
        packet[33] = (byte) flags;
        return packet;
    }

    /** Sends a packet at regular intervals for ten seconds, and returns how many of the last second are repeated. */
    private int repeated(byte[] packet, int everyMillis) {
        int repeated = 0;
        for (long at = 0; at < 10_000; at += everyMillis) {
            boolean isRepeated = flows.isWorthRepeating(at * MILLI, packet, 0, packet.length);
            repeated += isRepeated && at >= 9_000 ? 1 : 0;
        }
        return repeated;
    }

    @Test
    void typedKeysAreRepeated() {
        assertThat(repeated(tcp(1, ACK, 36), 100)).isEqualTo(10);
    }

    @Test
    void callsAreRepeated() {
        assertThat(repeated(packet(17, 1, 200), 20)).isEqualTo(50);
    }

    @Test
    void gamesAreRepeated() {
        assertThat(repeated(packet(17, 1, 120), 8)).isEqualTo(125);
    }

    @Test
    void smallPacketsOfFastFlowsAreNotRepeated() {
        assertThat(repeated(packet(17, 1, 80), 1)).isZero();
    }

    @Test
    void largePacketsAreNotRepeated() {
        assertThat(repeated(packet(17, 1, 400), 100)).isZero();
    }

    @Test
    void acknowledgementsAreNotRepeated() {
        assertThat(repeated(tcp(1, ACK, 0), 100)).isZero();
        assertThat(repeated(tcp(2, SYN, 0), 100)).isEqualTo(10);
    }

    @Test
    void smallPacketAtTheEndOfATransferIsNotRepeatedUntilAPause() {
        for (int i = 0; i < 100; i++) {
            flows.isWorthRepeating(0, tcp(1, ACK, 1_380), 0, 1_420);
        }
        byte[] last = tcp(1, ACK, 10);

        assertThat(flows.isWorthRepeating(MILLI, last, 0, last.length)).isFalse();
        assertThat(flows.isWorthRepeating(3_000 * MILLI, last, 0, last.length)).isTrue();
    }
}
