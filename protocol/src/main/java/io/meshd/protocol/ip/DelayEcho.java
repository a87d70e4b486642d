package io.meshd.protocol.ip;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.identity.IpAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** An ICMP echo that serves as a delay probe for a WireGuard device, which knows no frames. */
public final class DelayEcho {
    private static final int V4_REQUEST = 8;
    private static final int V4_REPLY = 0;
    private static final int V6_REQUEST = 128;
    private static final int V6_REPLY = 129;
    /** Tells the replies from those to the host's own pings. */
    private static final byte[] DATA = "meshd delay".getBytes(US_ASCII);
    private static final int ICMP_BYTES = 8 + DATA.length;

    private DelayEcho() {}

    /** The identifier and the sequence number together are the id. Both addresses are of one family. */
    public static byte[] request(IpAddress from, IpAddress to, int id) {
        return IcmpPackets.message(from, to, from.isV6() ? V6_REQUEST : V4_REQUEST, 0, id, ByteBuffer.wrap(DATA));
    }

    /** Whether a packet that {@link IpPacket#check} accepted answers such a request. */
    public static boolean isReply(byte[] buffer, int offset, int length) {
        int header = IpPacket.headerLength(buffer, offset);
        boolean isV6 = IpPacket.isV6(buffer, offset);
        return length == header + ICMP_BYTES
                && IpPacket.protocol(buffer, offset) == (isV6 ? IpPacket.ICMPV6 : IpPacket.ICMP)
                && (buffer[offset + header] & 0xff) == (isV6 ? V6_REPLY : V4_REPLY)
                && Arrays.equals(buffer, offset + length - DATA.length, offset + length, DATA, 0, DATA.length);
    }

    /** The id in a reply. */
    public static int id(byte[] reply) {
        return ByteBuffer.wrap(reply).getInt(reply.length - DATA.length - Integer.BYTES);
    }
}
