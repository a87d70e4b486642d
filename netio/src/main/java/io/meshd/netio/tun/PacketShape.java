package io.meshd.netio.tun;

import io.meshd.protocol.ip.DeferredChecksum;
import io.meshd.protocol.ip.InternetChecksum;
import io.meshd.protocol.ip.IpPacket;

/**
 * Parses one IP packet for the {@link Coalescer}: its flow, and whether it can be part of a super-packet.
 *
 * <p>The object is reused for each packet. Belongs to one {@link TunWriter}.
 */
final class PacketShape {
    private static final int TCP_MERGEABLE_FLAGS = TcpUdpFields.TCP_ACK | TcpUdpFields.TCP_PSH
            | TcpUdpFields.TCP_ECE;

    byte[] arena = {};
    int start;
    int length;
    boolean isV6;
    int protocol;
    /** Length of the IP header: 20 or 40. Packets with other lengths are not merged. */
    int networkLength;
    /** Lengths of IP and transport header together. */
    int headerLength;
    int payloadLength;
    /** Whether ports and addresses below are valid: an unfragmented TCP or UDP packet. */
    boolean hasFlow;
    long sourceHigh;
    long sourceLow;
    long destinationHigh;
    long destinationLow;
    int ports;

    /** Parses a packet. It never fails, whatever the bytes are. */
    void parse(byte[] content, int offset, int size) {
        arena = content;
        start = offset;
        length = size;
        hasFlow = false;
        if (size < IpPacket.V4_HEADER_BYTES_MIN) {
            return;
        }
        int version = (content[offset] & 0xf0) >> 4;
        boolean known = version == 4 ? parseV4() : version == 6 && parseV6();
        if (known) {
            parseTransport();
        }
    }

    // Same conditions as in the kernel's inet_gro_receive: no options, no fragment, and the length that the header
    // states.
    private boolean parseV4() {
        isV6 = false;
        networkLength = IpPacket.V4_HEADER_BYTES_MIN;
        protocol = TcpUdpFields.u8(arena, start + IpPacket.V4_PROTOCOL_AT);
        sourceHigh = TcpUdpFields.i64(arena, start + IpPacket.V4_SOURCE_AT);
        sourceLow = 0;
        destinationHigh = 0;
        destinationLow = 0;
        return arena[start] == 0x45 && TcpUdpFields.u16(arena, start + IpPacket.V4_TOTAL_LENGTH_AT) == length
                && (TcpUdpFields.u16(arena, start + IpPacket.V4_FRAGMENT_AT) & ~IpPacket.V4_DONT_FRAGMENT) == 0;
    }

    private boolean parseV6() {
        if (length < IpPacket.V6_HEADER_BYTES) {
            return false;
        }
        isV6 = true;
        networkLength = IpPacket.V6_HEADER_BYTES;
        protocol = TcpUdpFields.u8(arena, start + IpPacket.V6_NEXT_HEADER_AT);
        sourceHigh = TcpUdpFields.i64(arena, start + IpPacket.V6_SOURCE_AT);
        sourceLow = TcpUdpFields.i64(arena, start + IpPacket.V6_SOURCE_AT + 8);
        destinationHigh = TcpUdpFields.i64(arena, start + IpPacket.V6_SOURCE_AT + 16);
        destinationLow = TcpUdpFields.i64(arena, start + IpPacket.V6_SOURCE_AT + 24);
        return TcpUdpFields.u16(arena, start + IpPacket.V6_PAYLOAD_LENGTH_AT) == length - IpPacket.V6_HEADER_BYTES;
    }

    private void parseTransport() {
        int transport = start + networkLength;
        int left = length - networkLength;
        int transportLength;
        if (protocol == IpPacket.TCP && left >= TcpUdpFields.TCP_MIN_HEADER) {
            transportLength = (arena[transport + TcpUdpFields.TCP_DATA_OFFSET] & 0xf0) >> 2;
            if (transportLength < TcpUdpFields.TCP_MIN_HEADER || transportLength > left) {
                return;
            }
        } else if (protocol == IpPacket.UDP && left >= TcpUdpFields.UDP_HEADER) {
            transportLength = TcpUdpFields.UDP_HEADER;
        } else {
            return;
        }
        hasFlow = true;
        ports = TcpUdpFields.i32(arena, transport);
        headerLength = networkLength + transportLength;
        payloadLength = length - headerLength;
    }

    /**
     * Whether this packet can be a segment of a super-packet. Computes the checksums, so call it only once for each
     * packet.
     */
    boolean isMergeable() {
        if (!hasFlow || payloadLength == 0) {
            return false;
        }
        boolean headersFit = protocol == IpPacket.TCP ? tcpFits() : udpFits();
        return headersFit && checksumsValid();
    }

    // Data with ACK, and perhaps PSH or ECE. Packets with SYN, FIN, RST, URG, CWR or a reserved bit are not merged.
    private boolean tcpFits() {
        int transport = start + networkLength;
        int flags = TcpUdpFields.u8(arena, transport + TcpUdpFields.TCP_FLAGS);
        return (flags & TcpUdpFields.TCP_ACK) != 0 && (flags & ~TCP_MERGEABLE_FLAGS) == 0
                && (arena[transport + TcpUdpFields.TCP_DATA_OFFSET] & 0x0f) == 0;
    }

    private boolean udpFits() {
        int transport = start + networkLength;
        return TcpUdpFields.u16(arena, transport + TcpUdpFields.UDP_LENGTH) == length - networkLength
                && TcpUdpFields.u16(arena, transport + TcpUdpFields.UDP_CHECKSUM) != 0;
    }

    // A merged packet gets new checksums. A packet with a wrong one must not be merged, because that would hide the
    // error.
    private boolean checksumsValid() {
        if (!isV6 && !InternetChecksum.isValid(InternetChecksum.add(0, arena, start, networkLength))) {
            return false;
        }
        int transportLength = length - networkLength;
        return hasDeferredChecksum()
                || InternetChecksum.isValid(InternetChecksum.pseudoHeader(arena, start, protocol, transportLength)
                        + InternetChecksum.add(0, arena, start + networkLength, transportLength));
    }

    /** Whether this is a TCP segment whose checksum its sender has left to this host. */
    boolean hasDeferredChecksum() {
        return hasFlow && protocol == IpPacket.TCP && DeferredChecksum.isDeferred(arena, start + networkLength);
    }

    boolean hasPush() {
        return protocol == IpPacket.TCP
                && (arena[start + networkLength + TcpUdpFields.TCP_FLAGS] & TcpUdpFields.TCP_PSH) != 0;
    }

    int sequence() {
        return TcpUdpFields.i32(arena, start + networkLength + TcpUdpFields.TCP_SEQUENCE);
    }

    int identification() {
        return TcpUdpFields.u16(arena, start + IpPacket.V4_ID_AT);
    }
}
