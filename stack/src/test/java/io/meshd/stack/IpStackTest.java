package io.meshd.stack;

import static io.meshd.stack.TwoStacks.MILLI;
import static io.meshd.stack.TwoStacks.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.meshd.protocol.ip.IcmpPackets;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.testing.TestSeeds;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IpStackTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void datagramsOfAnySizeArriveWholeAndAClosedPortAnswers(boolean isV6) {
        TwoStacks net = new TwoStacks(1, isV6);
        net.jitter = 20 * MILLI;
        UdpBinding client = net.client.bind(0);
        UdpBinding server = net.server.bind(53);
        client.connect(new FourTuple(net.clientAddress, client.port(), net.serverAddress, 53));
        for (int size : List.of(0, 1, 1_232, 1_233, 1_392, 1_393, UdpBinding.DATA_BYTES_MAX)) {
            byte[] data = new byte[size];
            net.random.nextBytes(data);
            client.send(net.clientAddress, net.serverAddress, 53, data, 0, size);
            net.run(SECOND);
            assertThat(server.receive().data().toArray()).isEqualTo(data);
        }
        server.close();
        client.send(net.clientAddress, net.serverAddress, 53, new byte[1], 0, 1);
        net.run(SECOND);
        assertThat(client.takeFailure()).isEqualTo(SocketFailure.REFUSED);
    }

    @Test
    void dropsAPacketWithOverlappingFragments() {
        TwoStacks net = new TwoStacks(1, false);
        byte[] packet = net.client.newPacket(net.clientAddress, net.serverAddress, IpPacket.UDP, 2_000);
        IpFragments fragments = new IpFragments();
        assertThat(Stream.of(IpFragments.cut(packet, 1_400, 1).getFirst(), IpFragments.cut(packet, 1_200, 1).getLast())
                .map(one -> fragments.add(0, one, 0, one.length))).containsOnlyNulls();
    }

    @Test
    @Tag("slow")
    void survivesSeededDamage() {
        SplittableRandom random = TestSeeds.random(1);
        for (int i = 0; i < 1_000; i++) {
            byte[] damage = new byte[600];
            random.nextBytes(damage);
            survivesDamage(damage);
        }
    }

    /** Three bytes of the input say how to damage each packet of a conversation. Afterwards all memory is free again. */
    @FuzzTest
    @Tag("slow")
    void survivesDamage(byte[] input) {
        TwoStacks net = new TwoStacks(1, Arrays.hashCode(input) % 2 == 0);
        net.deliver(input);
        List<TcpConnection> ends = List.of(net.connect(), net.accept());
        UdpBinding udp = net.client.bind(0);
        ByteBuffer damage = ByteBuffer.wrap(input);
        net.router = packet -> damage.remaining() < 3 ? packet : damaged(net, packet, damage);
        byte[] data = new byte[8_000];
        for (int turn = 0; turn < 12; turn++) {
            for (TcpConnection end : ends) {
                end.write(data, 0, data.length);
                end.read(data, 0, data.length);
            }
            udp.send(net.clientAddress, net.serverAddress, 53, data, 0, 250 * turn);
            net.run(turn * 20L * MILLI);
        }
        ends.forEach(end -> end.close(net.now));
        net.listener.close();
        net.run(1_000 * SECOND);
        assertThat(net.packets).isLessThan(10_000);
        assertThat(Stream.of(net.client, net.server).map(stack -> stack.tcp().pool.usedBytes() + stack.tcp().size()))
                .containsOnly(0);
    }

    private static byte[] damaged(TwoStacks net, byte[] packet, ByteBuffer damage) {
        int kind = damage.get() & 7;
        int at = (damage.get() & 0xff) % Math.min(packet.length, 96);
        byte value = damage.get();
        int header = IpPacket.headerLength(packet, 0);
        if (kind < 2) {
            packet[at] = value;
        } else if (kind == 2 && at >= header) {
            boolean isV6 = net.clientAddress.isV6();
            IpHeader.u16(packet, isV6 ? IpPacket.V6_PAYLOAD_LENGTH_AT : IpPacket.V4_TOTAL_LENGTH_AT,
                    isV6 ? at - header : at);
            return Arrays.copyOf(packet, at);
        } else if (kind == 3 && value > 96) {
            return IcmpPackets.tooBig(packet, 0, packet.length, net.serverAddress, 68 + 15 * at);
        }
        return packet;
    }
}
