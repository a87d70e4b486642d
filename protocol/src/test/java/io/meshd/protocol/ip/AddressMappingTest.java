package io.meshd.protocol.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.protocol.ReferencePackets;
import io.meshd.testing.Property;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** {@link ReferencePackets} go from A to B. Here B is this host, and A is in a network of the peer. */
class AddressMappingTest {
    private static final AddressMapping MAPPING = new AddressMapping(List.of(
            mapping("10.42.1.0/24", "172.16.9.0/24"), mapping("10.43.0.0/17", "172.17.0.0/17"),
            mapping("fd99:6d67::/56", "fd00:1234:5678:ab00::/56")));
    private static final IpAddress A4_HERE = IpAddress.parse("172.16.9.2").orThrow();
    private static final IpAddress A6_HERE = IpAddress.parse("fd00:1234:5678:ab00:102:304:506:708").orThrow();

    private static PrefixMapping mapping(String there, String here) {
        return new PrefixMapping(Prefix.parse(there).orThrow(), Prefix.parse(here).orThrow());
    }

    private static IpAddress here(boolean v6) {
        return v6 ? A6_HERE : A4_HERE;
    }

    private static void requireSums(byte[] packet, int protocol) {
        boolean v6 = IpPacket.isV6(packet, 0);
        assertThat(v6 || ReferencePackets.isHeaderSumRight(packet)).isTrue();
        assertThat(ReferencePackets.isTransportSumRight(packet, IpPacket.headerLength(packet, 0), protocol)).isTrue();
    }

    @Test
    void sourceOfWhatArrivesIsTheOneThatThisHostKnows() {
        for (boolean v6 : new boolean[]{false, true}) {
            byte[] packet = ReferencePackets.tcp(v6, 0x10, new byte[0], new byte[33]);
            byte[] sent = packet.clone();

            assertThat(MAPPING.rewriteInbound(packet, 0, packet.length)).isTrue();
            assertThat(IpPacket.source(packet, 0)).isEqualTo(here(v6));
            assertThat(IpPacket.destination(packet, 0)).isEqualTo(IpPacket.destination(sent, 0));
            requireSums(packet, IpPacket.TCP);
            assertThat(MAPPING.rewriteInbound(packet, 0, packet.length)).as("an address that only the mapping gives")
                    .isFalse();
        }
    }

    @Test
    void destinationOfWhatLeavesIsTheOneThatThePeerHas() {
        for (boolean v6 : new boolean[]{false, true}) {
            byte[] payload = ByteBuffer.allocate(30).putInt(0x9c40_0035).putShort((short) 30).array();
            byte[] packet = v6
                    ? ReferencePackets.v6(ReferencePackets.B6, A6_HERE, IpPacket.UDP, payload)
                    : ReferencePackets.v4(ReferencePackets.B4, A4_HERE, IpPacket.UDP, 0, payload);
            int at = IpPacket.headerLength(packet, 0);
            InternetChecksum.storeUdp(packet, at + 6, InternetChecksum.pseudoHeader(packet, 0, IpPacket.UDP, 30)
                    + InternetChecksum.add(0, packet, at, 30));

            MAPPING.rewriteOutbound(packet, 0, packet.length);

            assertThat(IpPacket.destination(packet, 0)).isEqualTo(v6 ? ReferencePackets.A6 : ReferencePackets.A4);
            requireSums(packet, IpPacket.UDP);
        }
    }

    @Test
    void twoNetworksOfThePeerCanChangePlaces() {
        AddressMapping exchange = new AddressMapping(List.of(mapping("10.42.1.0/24", "10.42.2.0/24"),
                mapping("10.42.2.0/24", "10.42.1.0/24")));
        byte[] packet = ReferencePackets.tcp(false, 0x10, new byte[0], new byte[33]);

        assertThat(exchange.rewriteInbound(packet, 0, packet.length)).isTrue();
        assertThat(IpPacket.source(packet, 0)).hasToString("10.42.2.2");
        requireSums(packet, IpPacket.TCP);
    }

    @Test
    void udpWithoutChecksumStaysWithout() {
        byte[] packet = ReferencePackets.ip(false, IpPacket.UDP, new byte[20]);

        assertThat(MAPPING.rewriteInbound(packet, 0, packet.length)).isTrue();
        assertThat(InternetChecksum.wordAt(packet, 26)).isZero();
        assertThat(ReferencePackets.isHeaderSumRight(packet)).isTrue();
    }

    @Test
    void errorsQuoteWhatTheirReceiverSent() {
        for (boolean v6 : new boolean[]{false, true}) {
            int protocol = v6 ? IpPacket.ICMPV6 : IpPacket.ICMP;
            // The peer's network sends a packet, and this host refuses it: the error quotes the packet as the peer sent
            // it.
            byte[] asked = ReferencePackets.tcp(v6, 0x02, new byte[0], new byte[0]);
            byte[] seen = asked.clone();
            assertThat(MAPPING.rewriteInbound(seen, 0, seen.length)).isTrue();
            byte[] refusal = Objects.requireNonNull(IcmpPackets.unreachable(IcmpPackets.Unreachable.PORT, seen, 0,
                    seen.length, IpPacket.destination(seen, 0)));
            MAPPING.rewriteOutbound(refusal, 0, refusal.length);
            int quote = IpPacket.headerLength(refusal, 0) + 8;
            assertThat(IpPacket.destination(refusal, 0)).isEqualTo(v6 ? ReferencePackets.A6 : ReferencePackets.A4);
            assertThat(Arrays.copyOfRange(refusal, quote, refusal.length)).isEqualTo(asked);
            requireIcmpSum(refusal, protocol);

            // This host sends a packet, and the peer's network refuses it: the error quotes the packet as this host
            // sent it.
            byte[] own = v6
                    ? ReferencePackets.v6(ReferencePackets.B6, A6_HERE, 132, new byte[40])
                    : ReferencePackets.v4(ReferencePackets.B4, A4_HERE, 132, 0, new byte[40]);
            byte[] there = own.clone();
            MAPPING.rewriteOutbound(there, 0, there.length);
            byte[] error = Objects.requireNonNull(IcmpPackets.unreachable(IcmpPackets.Unreachable.HOST, there, 0,
                    there.length, IpPacket.destination(there, 0)));
            assertThat(MAPPING.rewriteInbound(error, 0, error.length)).isTrue();
            assertThat(IpPacket.source(error, 0)).isEqualTo(here(v6));
            assertThat(Arrays.copyOfRange(error, quote, error.length)).isEqualTo(own);
            requireIcmpSum(error, protocol);
        }
    }

    private static void requireIcmpSum(byte[] packet, int protocol) {
        int at = IpPacket.headerLength(packet, 0);
        assertThat(protocol == IpPacket.ICMP
                ? ReferencePackets.naiveSum(Arrays.copyOfRange(packet, at, packet.length), 0,
                        packet.length - at) == 0xffff
                : ReferencePackets.isTransportSumRight(packet, at, protocol)).isTrue();
    }

    @Test
    void whatIsOutsideStaysAsItIsAndNothingBreaksIt() {
        byte[] other = ReferencePackets.v4(ReferencePackets.B4, IpAddress.parse("172.16.8.2").orThrow(), IpPacket.TCP,
                0,
                new byte[20]);
        byte[] before = other.clone();
        MAPPING.rewriteOutbound(other, 0, other.length);
        assertThat(other).isEqualTo(before);
        Property.forAll(20_000, random -> {
            byte[] packet = Property.mutated(random, ReferencePackets.ip(random.nextBoolean(),
                    random.nextBoolean() ? IpPacket.ICMP : IpPacket.ICMPV6, ReferencePackets.random(random, 80)));
            int length = IpPacket.check(packet, 0, packet.length);
            if (length >= 0) {
                byte[] sent = packet.clone();
                boolean arrived = MAPPING.rewriteInbound(packet, 0, length);
                assertThat(arrived || Arrays.equals(packet, sent)).isTrue();
                MAPPING.rewriteOutbound(packet, 0, length);
            }
        });
    }
}
