package io.meshd.netio.tun;

import io.meshd.netio.NativeMemory;
import io.meshd.protocol.ip.InternetChecksum;
import io.meshd.protocol.ip.IpPacket;
import java.nio.ByteBuffer;

/**
 * Builds one super-packet: consecutive segments of one flow, after the virtio_net_hdr that describes them.
 *
 * <p>The rules are those of the kernel's {@code inet_gro_receive}, {@code ipv6_gro_receive}, {@code tcp_gro_receive}
 * and {@code udp_gro_receive}, but slightly stricter: the kernel can split every super-packet into the same packets
 * again. One difference is possible: packets with don't-fragment and a constant identification may afterwards have
 * increasing ones. This field has no meaning for them (RFC 6864 section 4.1).
 */
public final class SuperPacket {
    /** Kernels since 6.9 accept more (UDP_MAX_SEGMENTS), but every kernel that supports UDP_L4 accepts 64. */
    private static final int MAX_UDP_SEGMENTS = 64;
    private static final int MAX_PACKET = 65_535;

    private final NativeMemory memory = new NativeMemory(VirtioNetHeader.SIZE + MAX_PACKET);
    private final int packetStart;
    /** IP and transport header of the first segment; {@link #finish} turns them into those of the super-packet. */
    private final byte[] header = new byte[IpPacket.V6_HEADER_BYTES + 60];

    private boolean isV6;
    private int protocol;
    private int networkLength;
    private int headerLength;
    private long sourceHigh;
    private long sourceLow;
    private long destinationHigh;
    private long destinationLow;
    private int ports;

    private int count;
    private int segmentSize;
    private int length;
    private int nextSequence;
    private int firstIdentification;
    private boolean identificationCounts;
    private boolean push;
    private boolean hasDeferredChecksum;

    SuperPacket(boolean hasHeader) {
        packetStart = hasHeader ? VirtioNetHeader.SIZE : 0;
    }

    boolean isEmpty() {
        return count == 0;
    }

    /** Number of packets in it. */
    public int count() {
        return count;
    }

    boolean isUdp() {
        return protocol == IpPacket.UDP;
    }

    boolean isFlowOf(PacketShape packet) {
        return count > 0 && packet.ports == ports && packet.protocol == protocol && packet.isV6 == isV6
                && packet.sourceHigh == sourceHigh && packet.sourceLow == sourceLow
                && packet.destinationHigh == destinationHigh && packet.destinationLow == destinationLow;
    }

    /** Begins a super-packet with this packet, which need not be mergeable. */
    void start(PacketShape packet) {
        count = 1;
        length = packet.length;
        hasDeferredChecksum = packet.hasDeferredChecksum();
        memory.buffer.put(packetStart, packet.arena, packet.start, packet.length);
        if (!packet.hasFlow) {
            return;
        }
        isV6 = packet.isV6;
        protocol = packet.protocol;
        networkLength = packet.networkLength;
        headerLength = packet.headerLength;
        sourceHigh = packet.sourceHigh;
        sourceLow = packet.sourceLow;
        destinationHigh = packet.destinationHigh;
        destinationLow = packet.destinationLow;
        ports = packet.ports;
        System.arraycopy(packet.arena, packet.start, header, 0, headerLength);
        segmentSize = packet.payloadLength;
        nextSequence = protocol == IpPacket.TCP ? packet.sequence() + packet.payloadLength : 0;
        firstIdentification = isV6 ? 0 : packet.identification();
        push = false;
    }

    /** Adds the packet if it is the next segment. The packet must be mergeable and of this flow. */
    boolean append(PacketShape packet) {
        if (packet.payloadLength > segmentSize || length + packet.payloadLength > MAX_PACKET
                || packet.headerLength != headerLength || !sameNetworkHeader(packet) || !sameTransportHeader(packet)) {
            return false;
        }
        memory.buffer.put(packetStart + length, packet.arena, packet.start + headerLength, packet.payloadLength);
        length += packet.payloadLength;
        nextSequence += packet.payloadLength;
        push |= packet.hasPush();
        count++;
        return true;
    }

    private boolean sameNetworkHeader(PacketShape packet) {
        byte[] arena = packet.arena;
        int start = packet.start;
        if (isV6) {
            return TcpUdpFields.i32(arena, start) == TcpUdpFields.i32(header, 0)
                    && arena[start + IpPacket.V6_HOP_LIMIT_AT] == header[IpPacket.V6_HOP_LIMIT_AT];
        }
        return arena[start + IpPacket.V4_TOS_AT] == header[IpPacket.V4_TOS_AT]
                && arena[start + IpPacket.V4_TTL_AT] == header[IpPacket.V4_TTL_AT]
                && arena[start + IpPacket.V4_FRAGMENT_AT] == header[IpPacket.V4_FRAGMENT_AT]
                && identificationFits(packet.identification());
    }

    // The identification increases by one, or is constant and has no meaning because of don't-fragment. The second
    // packet decides which.
    private boolean identificationFits(int identification) {
        boolean counts = identification == ((firstIdentification + count) & 0xffff);
        boolean constant = identification == firstIdentification
                && TcpUdpFields.u16(header, IpPacket.V4_FRAGMENT_AT) == IpPacket.V4_DONT_FRAGMENT;
        if (count == 1) {
            identificationCounts = counts;
        }
        return identificationCounts ? counts : constant;
    }

    private boolean sameTransportHeader(PacketShape packet) {
        if (protocol == IpPacket.UDP) {
            return count < MAX_UDP_SEGMENTS;
        }
        byte[] arena = packet.arena;
        int transport = packet.start + networkLength;
        if (packet.sequence() != nextSequence
                || TcpUdpFields.i32(arena, transport + TcpUdpFields.TCP_ACKNOWLEDGEMENT) != TcpUdpFields.i32(
                        header,
                        networkLength + TcpUdpFields.TCP_ACKNOWLEDGEMENT)
                || TcpUdpFields.u16(arena, transport + TcpUdpFields.TCP_WINDOW) != TcpUdpFields.u16(header,
                        networkLength + TcpUdpFields.TCP_WINDOW)
                || TcpUdpFields.u16(arena, transport + TcpUdpFields.TCP_URGENT) != TcpUdpFields.u16(header,
                        networkLength + TcpUdpFields.TCP_URGENT)) {
            return false;
        }
        int flags = (arena[transport + TcpUdpFields.TCP_FLAGS] ^ header[networkLength + TcpUdpFields.TCP_FLAGS])
                & 0xff;
        return (flags & ~TcpUdpFields.TCP_PSH) == 0 && sameOptions(arena, transport);
    }

    private boolean sameOptions(byte[] arena, int transport) {
        for (int at = TcpUdpFields.TCP_MIN_HEADER; at < headerLength - networkLength; at += 4) {
            if (TcpUdpFields.i32(arena, transport + at) != TcpUdpFields.i32(header, networkLength + at)) {
                return false;
            }
        }
        return true;
    }

    /** Whether no further segment can follow: the last one was short or had PSH, or the super-packet is full. */
    boolean isComplete() {
        return push || length + segmentSize > MAX_PACKET || (length - headerLength) % segmentSize != 0
                || (isUdp() && count == MAX_UDP_SEGMENTS);
    }

    /** Completes the headers. {@link #address()} and {@link #bytes()} then describe the memory to write. */
    void finish() {
        if (packetStart == 0) {
            return;
        }
        ByteBuffer buffer = memory.buffer;
        buffer.putLong(0, 0).putShort(VirtioNetHeader.CSUM_OFFSET, (short) 0);
        if (count == 1 && !hasDeferredChecksum) {
            return;
        }
        boolean udp = isUdp();
        int transportLength = length - networkLength;
        int field = udp ? TcpUdpFields.UDP_CHECKSUM : TcpUdpFields.TCP_CHECKSUM;
        buffer.put(VirtioNetHeader.FLAGS, (byte) VirtioNetHeader.F_NEEDS_CSUM);
        if (count > 1) {
            int gsoType = udp
                    ? VirtioNetHeader.GSO_UDP_L4
                    : isV6 ? VirtioNetHeader.GSO_TCPV6 : VirtioNetHeader.GSO_TCPV4;
            buffer.put(VirtioNetHeader.GSO_TYPE, (byte) gsoType);
            buffer.putShort(VirtioNetHeader.HDR_LEN, (short) headerLength);
            buffer.putShort(VirtioNetHeader.GSO_SIZE, (short) segmentSize);
        }
        buffer.putShort(VirtioNetHeader.CSUM_START, (short) networkLength);
        buffer.putShort(VirtioNetHeader.CSUM_OFFSET, (short) field);
        if (isV6) {
            TcpUdpFields.u16(header, IpPacket.V6_PAYLOAD_LENGTH_AT, transportLength);
        } else {
            TcpUdpFields.u16(header, IpPacket.V4_TOTAL_LENGTH_AT, length);
            TcpUdpFields.u16(header, IpPacket.V4_CHECKSUM_AT, 0);
            InternetChecksum.store(header, IpPacket.V4_CHECKSUM_AT, InternetChecksum.add(0, header, 0, networkLength));
        }
        if (udp) {
            TcpUdpFields.u16(header, networkLength + TcpUdpFields.UDP_LENGTH, transportLength);
        } else if (push) {
            header[networkLength + TcpUdpFields.TCP_FLAGS] |= TcpUdpFields.TCP_PSH;
        }
        InternetChecksum.storePartial(header, networkLength + field,
                InternetChecksum.pseudoHeader(header, 0, protocol, transportLength));
        buffer.put(packetStart, header, 0, headerLength);
    }

    /** Address of the first byte to write. */
    long address() {
        return memory.address;
    }

    /** Number of bytes to write. */
    int bytes() {
        return packetStart + length;
    }

    /** The memory with the content to write, for tests. */
    ByteBuffer content() {
        return memory.buffer;
    }

    void clear() {
        count = 0;
    }
}
