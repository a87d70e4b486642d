package io.meshd.netio.tun;

import io.meshd.protocol.ip.DeferredChecksum;
import io.meshd.protocol.ip.InternetChecksum;
import io.meshd.protocol.ip.IpPacket;
import java.nio.ByteBuffer;

/**
 * Splits a super-packet that was read from a TUN, up to 64 KiB of one flow, into ordinary packets.
 *
 * <p>It does what the kernel does in {@code skb_segment}: it sets the lengths, increments the IPv4 identification and
 * the TCP sequence number, keeps FIN and PSH only in the last segment and CWR only in the first, and computes the
 * checksums. It {@linkplain DeferredChecksum defers} those of TCP segments. Belongs to the thread that reads the TUN.
 */
public final class Segmenter {
    private final ByteBuffer source;
    private final boolean hasHeader;

    private int gsoType;
    private int gsoSize;
    private int checksumStart;
    private int checksumOffset;
    private boolean checksumPending;
    private boolean isV6;
    private int headerLength;
    /** Whether the transport header follows an IP header without options or extensions. */
    private boolean isPlain;
    private int packetStart;
    private int end;
    /** Where the next segment's payload begins; {@code end} if none is left. */
    private int payload;
    private int index;
    private boolean pending;

    /**
     * Creates a segmenter for packets that the caller reads to the start of {@code source}.
     *
     * @param hasHeader whether each packet begins with a virtio_net_hdr
     */
    public Segmenter(ByteBuffer source, boolean hasHeader) {
        this.source = source;
        this.hasHeader = hasHeader;
    }

    /** Begins a new packet of {@code length} bytes, virtio_net_hdr included; returns false if it is malformed. */
    public boolean begin(int length) {
        pending = false;
        packetStart = hasHeader ? VirtioNetHeader.SIZE : 0;
        end = length;
        index = 0;
        if (length < packetStart + IpPacket.V4_HEADER_BYTES_MIN) {
            return false;
        }
        gsoType = VirtioNetHeader.GSO_NONE;
        checksumPending = false;
        isV6 = source.get(packetStart) >> 4 == 6;
        pending = !hasHeader || parseHeader();
        return pending;
    }

    private boolean parseHeader() {
        gsoType = source.get(VirtioNetHeader.GSO_TYPE) & 0xff & ~VirtioNetHeader.GSO_ECN;
        gsoSize = Short.toUnsignedInt(source.getShort(VirtioNetHeader.GSO_SIZE));
        checksumStart = Short.toUnsignedInt(source.getShort(VirtioNetHeader.CSUM_START));
        checksumOffset = Short.toUnsignedInt(source.getShort(VirtioNetHeader.CSUM_OFFSET));
        checksumPending = (source.get(VirtioNetHeader.FLAGS) & VirtioNetHeader.F_NEEDS_CSUM) != 0;
        int length = end - packetStart;
        if (gsoType == VirtioNetHeader.GSO_NONE) {
            return !checksumPending || checksumStart + checksumOffset + 2 <= length;
        }
        return checksumPending && gsoSize > 0 && checksumStart >= ipHeaderMinimum() && parseTransport(length);
    }

    private int ipHeaderMinimum() {
        return isV6 ? IpPacket.V6_HEADER_BYTES : IpPacket.V4_HEADER_BYTES_MIN;
    }

    // hdr_len is not used: for forwarded packets the kernel sets it to the length of its linear part.
    private boolean parseTransport(int length) {
        int transport;
        switch (gsoType) {
            case VirtioNetHeader.GSO_TCPV4, VirtioNetHeader.GSO_TCPV6 -> {
                if (checksumStart + TcpUdpFields.TCP_MIN_HEADER > length
                        || checksumOffset != TcpUdpFields.TCP_CHECKSUM
                        || (gsoType == VirtioNetHeader.GSO_TCPV6) != isV6) {
                    return false;
                }
                transport = (source.get(packetStart + checksumStart + TcpUdpFields.TCP_DATA_OFFSET) & 0xf0) >> 2;
                if (transport < TcpUdpFields.TCP_MIN_HEADER) {
                    return false;
                }
            }
            case VirtioNetHeader.GSO_UDP_L4 -> {
                transport = TcpUdpFields.UDP_HEADER;
                if (checksumOffset != TcpUdpFields.UDP_CHECKSUM) {
                    return false;
                }
            }
            default -> {
                return false;
            }
        }
        isPlain = checksumStart == ipHeaderMinimum();
        headerLength = checksumStart + transport;
        payload = packetStart + headerLength;
        return payload < end;
    }

    /** Whether a part of the current packet is not yet in a batch. */
    boolean isPending() {
        return pending;
    }

    /** Whether the current packet consists of several segments. */
    boolean isSuperPacket() {
        return gsoType != VirtioNetHeader.GSO_NONE;
    }

    /** Drops the rest of the current packet. */
    void discard() {
        pending = false;
    }

    /** Copies as many segments into the batch as fit; returns true when none is left. */
    public boolean emit(PacketBatch batch) {
        if (!isSuperPacket()) {
            pending = !emitWhole(batch);
            return !pending;
        }
        while (payload < end) {
            int size = Math.min(gsoSize, end - payload);
            int offset = batch.reserve(headerLength + size);
            if (offset < 0) {
                return false;
            }
            source.get(packetStart, batch.arena(), offset, headerLength);
            source.get(payload, batch.arena(), offset + headerLength, size);
            payload += size;
            finish(batch.arena(), offset, size);
            index++;
        }
        pending = false;
        return true;
    }

    private boolean emitWhole(PacketBatch batch) {
        int length = end - packetStart;
        int offset = batch.reserve(length);
        if (offset < 0) {
            return false;
        }
        byte[] arena = batch.arena();
        source.get(packetStart, arena, offset, length);
        if (checksumPending) {
            // The checksum field already holds the sum of the pseudo header, so the sum below includes this field.
            long sum = InternetChecksum.add(0, arena, offset + checksumStart, length - checksumStart);
            int field = offset + checksumStart + checksumOffset;
            if (checksumOffset == TcpUdpFields.UDP_CHECKSUM) {
                InternetChecksum.storeUdp(arena, field, sum);
            } else {
                InternetChecksum.store(arena, field, sum);
            }
        }
        return true;
    }

    private void finish(byte[] arena, int packet, int size) {
        finishNetwork(arena, packet, size);
        int transport = packet + checksumStart;
        int transportLength = headerLength - checksumStart + size;
        boolean udp = gsoType == VirtioNetHeader.GSO_UDP_L4;
        int field = transport + checksumOffset;
        if (udp) {
            TcpUdpFields.u16(arena, transport + TcpUdpFields.UDP_LENGTH, transportLength);
        } else {
            finishTcp(arena, transport);
            if (isPlain) {
                DeferredChecksum.defer(arena, transport);
                return;
            }
        }
        TcpUdpFields.u16(arena, field, 0);
        int protocol = udp ? IpPacket.UDP : IpPacket.TCP;
        long sum = InternetChecksum.pseudoHeader(arena, packet, protocol, transportLength)
                + InternetChecksum.add(0, arena, transport, transportLength);
        if (udp) {
            InternetChecksum.storeUdp(arena, field, sum);
        } else {
            InternetChecksum.store(arena, field, sum);
        }
    }

    private void finishNetwork(byte[] arena, int packet, int size) {
        int length = headerLength + size;
        if (isV6) {
            TcpUdpFields.u16(arena, packet + IpPacket.V6_PAYLOAD_LENGTH_AT, length - IpPacket.V6_HEADER_BYTES);
            return;
        }
        TcpUdpFields.u16(arena, packet + IpPacket.V4_TOTAL_LENGTH_AT, length);
        TcpUdpFields.u16(arena, packet + IpPacket.V4_ID_AT,
                TcpUdpFields.u16(arena, packet + IpPacket.V4_ID_AT) + index);
        TcpUdpFields.u16(arena, packet + IpPacket.V4_CHECKSUM_AT, 0);
        // csum_start is where the IPv4 header ends, options included.
        InternetChecksum.store(arena, packet + IpPacket.V4_CHECKSUM_AT,
                InternetChecksum.add(0, arena, packet, checksumStart));
    }

    private void finishTcp(byte[] arena, int transport) {
        int sequence = transport + TcpUdpFields.TCP_SEQUENCE;
        TcpUdpFields.i32(arena, sequence, TcpUdpFields.i32(arena, sequence) + index * gsoSize);
        int flags = TcpUdpFields.u8(arena, transport + TcpUdpFields.TCP_FLAGS);
        if (payload < end) {
            flags &= ~(TcpUdpFields.TCP_FIN | TcpUdpFields.TCP_PSH);
        }
        if (index > 0) {
            flags &= ~TcpUdpFields.TCP_CWR;
        }
        arena[transport + TcpUdpFields.TCP_FLAGS] = (byte) flags;
    }
}
