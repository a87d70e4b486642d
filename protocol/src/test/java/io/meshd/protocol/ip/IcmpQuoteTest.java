package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.ReferencePackets;
import io.meshd.testing.Property;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class IcmpQuoteTest {
    private static final int HOP_BY_HOP = 0;
    private static final int FRAGMENT = 44;

    /** An ICMP message of this type with the given content after its header. */
    private static byte[] icmp(boolean v6, int type, byte[] content) {
        return ReferencePackets.ip(v6, v6 ? IpPacket.ICMPV6 : IpPacket.ICMP,
                ByteBuffer.allocate(8 + content.length).put((byte) type).position(8).put(content).array());
    }

    private static int find(byte[] packet) {
        return IcmpQuote.find(packet, 0, packet.length);
    }

    private static byte[] udp(boolean v6) {
        return ReferencePackets.ip(v6, IpPacket.UDP, new byte[20]);
    }

    @Test
    void findsThePacketThatAnErrorIsAbout() {
        assertThat(find(icmp(false, 3, udp(false)))).isEqualTo(28);
        assertThat(find(icmp(false, 11, Arrays.copyOf(udp(false), 28)))).isEqualTo(28);
        assertThat(find(icmp(true, 2, udp(true)))).isEqualTo(48);
        assertThat(find(icmp(true, 1, Arrays.copyOf(udp(true), 40)))).isEqualTo(48);
    }

    @Test
    void findsItBehindExtensionHeaders() {
        byte[] error = Arrays.copyOfRange(icmp(true, 2, udp(true)), 40, 40 + 8 + 60);
        byte[] behind = ByteBuffer.allocate(16 + error.length).put((byte) FRAGMENT).position(8)
                .put((byte) IpPacket.ICMPV6).position(16).put(error).array();
        assertThat(find(ReferencePackets.ip(true, HOP_BY_HOP, behind))).isEqualTo(64);
        byte[] tooMany = new byte[10 * 8 + error.length];
        for (int i = 0; i < 9; i++) {
            tooMany[i * 8] = 60;
        }
        tooMany[72] = IpPacket.ICMPV6;
        System.arraycopy(error, 0, tooMany, 80, error.length);
        assertThat(find(ReferencePackets.ip(true, 60, tooMany))).isEqualTo(IcmpQuote.FORBIDDEN);
    }

    /** The next fragment would have the error, without the headers by which to recognise it. */
    @Test
    void firstFragmentMustHaveTheMessage() {
        for (int options : new int[]{0, 8, 16}) {
            byte[] headers = new byte[8 + options];
            headers[0] = (byte) (options == 0 ? IpPacket.ICMPV6 : 60);
            headers[3] = 1;
            if (options > 0) {
                headers[8] = IpPacket.ICMPV6;
                headers[9] = (byte) (options / 8 - 1);
            }
            assertThat(find(ReferencePackets.ip(true, FRAGMENT, headers))).isEqualTo(IcmpQuote.FORBIDDEN);
        }
        assertThat(find(ReferencePackets.ip(false, IpPacket.ICMP, new byte[0]))).isEqualTo(IcmpQuote.FORBIDDEN);
        assertThat(find(ReferencePackets.ip(true, 59, new byte[0]))).as("no next header").isEqualTo(IcmpQuote.NONE);
    }

    @Test
    void otherPacketsQuoteNothing() {
        for (boolean v6 : new boolean[]{false, true}) {
            assertThat(find(udp(v6))).isEqualTo(IcmpQuote.NONE);
            assertThat(find(ReferencePackets.ip(v6, 47, new byte[20]))).isEqualTo(IcmpQuote.NONE);
            assertThat(find(icmp(v6, v6 ? 128 : 8, new byte[56]))).as("a ping").isEqualTo(IcmpQuote.NONE);
        }
    }

    @Test
    void nobodySpeaksForRoutersOrWithoutAQuote() {
        for (int type : new int[]{4, 5, 9, 10}) {
            assertThat(find(icmp(false, type, udp(false)))).as("type %d", type).isEqualTo(IcmpQuote.FORBIDDEN);
        }
        for (int type = 133; type <= 138; type++) {
            assertThat(find(icmp(true, type, udp(true)))).as("type %d", type).isEqualTo(IcmpQuote.FORBIDDEN);
        }
        for (boolean v6 : new boolean[]{false, true}) {
            int error = v6 ? 2 : 3;
            assertThat(find(icmp(v6, error, Arrays.copyOf(udp(v6), v6 ? 39 : 19)))).isEqualTo(IcmpQuote.FORBIDDEN);
            assertThat(find(icmp(v6, error, udp(!v6)))).as("another family").isEqualTo(IcmpQuote.FORBIDDEN);
            assertThat(find(icmp(v6, error, icmp(v6, error, udp(v6))))).as("an error about an error")
                    .isEqualTo(IcmpQuote.FORBIDDEN);
        }
    }

    @Test
    void staysWithinThePacketWhateverItContains() {
        Property.forAll(2_000, random -> {
            boolean v6 = random.nextBoolean();
            byte[] packet = Property.mutated(random, icmp(v6, v6 ? 2 : 3, icmp(v6, random.nextInt(256), udp(v6))));
            int length = IpPacket.check(packet, 0, packet.length);
            if (length > 0) {
                byte[] exact = Arrays.copyOf(packet, length);
                int quote = IcmpQuote.find(exact, 0, length);
                assertThat(quote).isLessThanOrEqualTo(length - IpPacket.V4_HEADER_BYTES_MIN);
                if (quote >= 0) {
                    assertThat(IpPacket.destination(exact, quote)).isNotNull();
                }
            }
        });
    }
}
