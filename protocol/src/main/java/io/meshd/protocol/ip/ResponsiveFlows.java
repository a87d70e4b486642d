package io.meshd.protocol.ip;

import org.jspecify.annotations.Nullable;

/**
 * Tells the packets whose senders slow down when they wait: those of TCP and QUIC. To hold back a stream with a fixed rate
 * would only make it late. A QUIC connection is known by the ports of its handshake. Any thread; an entry that a race or
 * another connection has replaced costs only the benefit of the queue.
 */
public final class ResponsiveFlows {
    private static final int UDP_HEADER_BYTES = 8;
    /** With the fixed bit, which RTP lacks. */
    private static final int LONG_HEADER = 0xc0;
    /** RFC 9000 and RFC 9369. */
    private static final int QUIC_1 = 1;
    private static final int QUIC_2 = 0x6b33_43cf;
    /** Both sides pad their first datagram (RFC 9000 section 14.1). */
    private static final int HANDSHAKE_BYTES_MIN = 1_200;
    private static final int SLOT_BITS = 8;

    private int @Nullable [] quicPorts;

    /** Takes a valid packet. */
    public boolean contains(byte[] buffer, int offset, int length) {
        long found = UpperLayer.find(buffer, offset, length);
        int protocol = UpperLayer.isThere(found) ? UpperLayer.protocol(found) : 0;
        int at = UpperLayer.offset(found);
        if (protocol != IpPacket.UDP || offset + length - at <= UDP_HEADER_BYTES + Integer.BYTES) {
            return protocol == IpPacket.TCP;
        }
        int ports = intAt(buffer, at);
        int slot = (ports * 0x9e37_79b9) >>> (Integer.SIZE - SLOT_BITS);
        int version = intAt(buffer, at + UDP_HEADER_BYTES + 1);
        int[] known = quicPorts;
        if ((buffer[at + UDP_HEADER_BYTES] & LONG_HEADER) == LONG_HEADER && (version == QUIC_1 || version == QUIC_2)
                && length >= HANDSHAKE_BYTES_MIN) {
            known = known == null ? new int[1 << SLOT_BITS] : known;
            known[slot] = ports;
            quicPorts = known;
        }
        return known != null && known[slot] == ports;
    }

    private static int intAt(byte[] buffer, int at) {
        return (InternetChecksum.wordAt(buffer, at) << Short.SIZE) | InternetChecksum.wordAt(buffer, at + Short.BYTES);
    }
}
