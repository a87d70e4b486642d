package io.meshd.protocol.ip;

import io.meshd.identity.IpAddress;
import io.meshd.protocol.WireFormat;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Builds ICMP errors about packets that the tunnel does not carry (RFC 792, RFC 1191, RFC 1812, RFC 4443).
 *
 * <p>The result is null where the standards forbid an error (RFC 1812 section 4.3.2.7, RFC 4443 section 2.4e): about
 * ICMP errors, to or from addresses that are not of a single host, and about fragments other than the first. The caller
 * must limit the number of errors for each source.
 */
public final class IcmpPackets {
    /** Why a destination is not reached. */
    public enum Unreachable {
        /** No route: no peer owns the address. */
        NETWORK(0, 0),
        /** The owner of the address is known but not reachable. */
        HOST(1, 3),
        /** No program listens on the port. */
        PORT(3, 4),
        /** Policy forbids it. */
        PROHIBITED(13, 1);

        private final int v4Code;
        private final int v6Code;

        Unreachable(int v4Code, int v6Code) {
            this.v4Code = v4Code;
            this.v6Code = v6Code;
        }
    }

    /** RFC 1812 section 4.3.2.3: the error quotes as much of the packet as fits into this size. */
    private static final int V4_ANSWER_BYTES_MAX = 576;
    /** RFC 4443 section 2.4c: the error quotes as much of the packet as fits into the smallest MTU of IPv6. */
    private static final int V6_ANSWER_BYTES_MAX = 1280;
    /** RFC 8200 section 5. */
    private static final int V6_MTU_MIN = 1280;
    private static final int ICMP_HEADER_BYTES = 8;
    private static final int ICMP_CHECKSUM_AT = 2;
    private static final int HOP_LIMIT = 64;
    /** RFC 1812 section 4.3.2.5: internetwork control. */
    private static final int V4_TRAFFIC_CLASS = 0xC0;

    private static final int V4_UNREACHABLE = 3;
    private static final int V4_FRAGMENTATION_NEEDED = 4;
    private static final int V6_UNREACHABLE = 1;
    private static final int V6_PACKET_TOO_BIG = 2;

    private IcmpPackets() {}

    /**
     * An ICMP error that the packet's destination is unreachable, or null when the standards forbid one.
     *
     * @param from an address of this node, of the packet's family
     */
    public static byte @Nullable [] unreachable(Unreachable reason, byte[] buffer, int offset, int length,
            IpAddress from) {
        int total = IpPacket.check(buffer, offset, length);
        if (total < 0 || !IcmpRules.deserveAnswer(buffer, offset, total)) {
            return null;
        }
        return IpPacket.isV6(buffer, offset)
                ? error(V6_UNREACHABLE, reason.v6Code, 0, buffer, offset, total, from)
                : error(V4_UNREACHABLE, reason.v4Code, 0, buffer, offset, total, from);
    }

    /**
     * An ICMP error that the packet is larger than {@code mtu} bytes, or null when the standards forbid one. Also null
     * for an IPv4 packet that may be fragmented, because its sender would ignore the error.
     *
     * @param from an address of this node, of the packet's family
     * @param mtu  largest size that fits, in bytes; IPv6 senders are told at least 1280, the smallest MTU of IPv6
     */
    public static byte @Nullable [] tooBig(byte[] buffer, int offset, int length, IpAddress from, int mtu) {
        int total = IpPacket.check(buffer, offset, length);
        if (total < 0 || !IcmpRules.deserveAnswer(buffer, offset, total)
                || IpPacket.mayBeFragmented(buffer, offset)) {
            return null;
        }
        return IpPacket.isV6(buffer, offset)
                ? error(V6_PACKET_TOO_BIG, 0, Math.max(mtu, V6_MTU_MIN), buffer, offset, total, from)
                : error(V4_UNREACHABLE, V4_FRAGMENTATION_NEEDED, mtu & WireFormat.U16_MAX, buffer, offset, total,
                        from);
    }

    /** {@code parameter} is the second word of the ICMP header: unused, or the MTU of the next hop (RFC 1191). */
    private static byte[] error(int type, int code, int parameter, byte[] buffer, int offset, int total,
            IpAddress from) {
        if (from.isV6() != IpPacket.isV6(buffer, offset)) {
            throw new IllegalArgumentException("an answer from " + from + " to another address family");
        }
        int room = from.isV6()
                ? V6_ANSWER_BYTES_MAX - IpPacket.V6_HEADER_BYTES
                : V4_ANSWER_BYTES_MAX - IpPacket.V4_HEADER_BYTES_MIN;
        return message(from, IpPacket.source(buffer, offset), type, code, parameter,
                ByteBuffer.wrap(buffer, offset, Math.min(total, room - ICMP_HEADER_BYTES)));
    }

    /** An IP packet with any ICMP message. */
    static byte[] message(IpAddress from, IpAddress to, int type, int code, int parameter, ByteBuffer data) {
        int icmpAt = from.isV6() ? IpPacket.V6_HEADER_BYTES : IpPacket.V4_HEADER_BYTES_MIN;
        int icmpBytes = ICMP_HEADER_BYTES + data.remaining();
        byte[] packet = new byte[icmpAt + icmpBytes];
        ByteBuffer out = ByteBuffer.wrap(packet);
        if (from.isV6()) {
            out.putInt(0x6000_0000).putShort((short) icmpBytes).put((byte) IpPacket.ICMPV6).put((byte) HOP_LIMIT);
        } else {
            out.put((byte) 0x45).put((byte) V4_TRAFFIC_CLASS).putShort((short) packet.length)
                    .putShort((short) 0).putShort((short) IpPacket.V4_DONT_FRAGMENT)
                    .put((byte) HOP_LIMIT).put((byte) IpPacket.ICMP).putShort((short) 0);
        }
        out.put(from.bytes()).put(to.bytes()).put((byte) type).put((byte) code).putShort((short) 0).putInt(parameter)
                .put(data);
        long pseudoHeader = 0;
        if (from.isV6()) {
            pseudoHeader = InternetChecksum.pseudoHeader(packet, 0, IpPacket.ICMPV6, icmpBytes);
        } else {
            InternetChecksum.setWordAt(packet, IpPacket.V4_CHECKSUM_AT, InternetChecksum.of(packet, 0, icmpAt));
        }
        InternetChecksum.setWordAt(packet, icmpAt + ICMP_CHECKSUM_AT,
                InternetChecksum.of(InternetChecksum.add(pseudoHeader, packet, icmpAt, icmpBytes)));
        return packet;
    }
}
