package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.testing.TestSeeds;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DeferredChecksumTest {
    private static final int V4 = 20;
    private static final int V6 = 40;

    private static byte[] segment(SplittableRandom random, int ip) {
        byte[] packet = new byte[ip + 20 + random.nextInt(1_400)];
        random.nextBytes(packet);
        if (ip == V4) {
            packet[0] = 0x45;
            InternetChecksum.setWordAt(packet, IpPacket.V4_TOTAL_LENGTH_AT, packet.length);
            InternetChecksum.setWordAt(packet, IpPacket.V4_FRAGMENT_AT, IpPacket.V4_DONT_FRAGMENT);
            packet[IpPacket.V4_PROTOCOL_AT] = IpPacket.TCP;
        } else {
            packet[0] = 0x60;
            InternetChecksum.setWordAt(packet, IpPacket.V6_PAYLOAD_LENGTH_AT, packet.length - ip);
            packet[IpPacket.V6_NEXT_HEADER_AT] = IpPacket.TCP;
        }
        return packet;
    }

    private static boolean isValid(byte[] packet, int ip) {
        return InternetChecksum.isValid(InternetChecksum.pseudoHeader(packet, 0, IpPacket.TCP, packet.length - ip)
                + InternetChecksum.add(0, packet, ip, packet.length - ip));
    }

    @Test
    void receiverComputesWhatTheSenderLeftOut() {
        SplittableRandom random = TestSeeds.random(1);
        for (int i = 0; i < 2_000; i++) {
            int ip = i % 2 == 0 ? V4 : V6;
            byte[] packet = segment(random, ip);
            DeferredChecksum.defer(packet, ip);
            assertThat(DeferredChecksum.isDeferred(packet, ip)).isTrue();
            DeferredChecksum.complete(packet, 0, packet.length);
            assertThat(isValid(packet, ip)).isTrue();
            assertThat(DeferredChecksum.isDeferred(packet, ip)).isFalse();
        }
    }

    @Test
    void otherPacketsStayAsTheyAre() {
        SplittableRandom random = TestSeeds.random(2);
        byte[] wrong = segment(random, V4);
        byte[] fragment = segment(random, V4);
        fragment[IpPacket.V4_FRAGMENT_AT + 1] = 9;
        byte[] options = segment(random, V4);
        options[0] = 0x46;
        byte[] udp = segment(random, V6);
        udp[IpPacket.V6_NEXT_HEADER_AT] = IpPacket.UDP;
        DeferredChecksum.defer(fragment, V4);
        DeferredChecksum.defer(options, V4);
        DeferredChecksum.defer(udp, V6);
        for (byte[] packet : new byte[][]{wrong, fragment, options, udp, {}, Arrays.copyOf(wrong, 30)}) {
            byte[] before = packet.clone();
            if (packet.length > 0) {
                DeferredChecksum.complete(packet, 0, packet.length);
            }
            assertThat(packet).isEqualTo(before);
        }
    }

    @Test
    void staysLeftOutWhereAddressesAreRewritten() {
        AddressMapping mapping = new AddressMapping(List.of(new PrefixMapping(
                Prefix.parse("10.2.0.0/16").orThrow(), Prefix.parse("10.1.0.0/16").orThrow())));
        byte[] packet = segment(new SplittableRandom(3), V4);
        System.arraycopy(new byte[]{10, 1, 3, 4}, 0, packet, IpPacket.V4_DESTINATION_AT, 4);
        System.arraycopy(new byte[]{10, 2, 3, 4}, 0, packet, IpPacket.V4_SOURCE_AT, 4);
        DeferredChecksum.defer(packet, V4);
        mapping.rewriteOutbound(packet, 0, packet.length);
        assertThat(DeferredChecksum.isDeferred(packet, V4)).isTrue();
        assertThat(mapping.rewriteInbound(packet, 0, packet.length)).isTrue();
        assertThat(DeferredChecksum.isDeferred(packet, V4)).isTrue();
    }
}
