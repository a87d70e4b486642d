package io.meshd.protocol.ip;

import io.meshd.protocol.WireFormat;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Builds the reset that answers a TCP segment without a matching connection (RFC 9293 section 3.10.7.1), so that a
 * connection fails at once.
 */
public final class TcpReset {
    private static final int TCP_BYTES = 20;
    private static final int SEQUENCE_AT = 4;
    private static final int ACKNOWLEDGEMENT_AT = 8;
    private static final int DATA_OFFSET_AT = 12;
    private static final int FLAGS_AT = 13;
    private static final int CHECKSUM_AT = 16;
    private static final int FIN = 0x01;
    private static final int SYN = 0x02;
    private static final int RST = 0x04;
    private static final int ACK = 0x10;
    private static final int HOP_LIMIT = 64;

    private TcpReset() {}

    /**
     * The reset, sent from the segment's destination; null when the TCP header is incomplete or the segment is itself a
     * reset.
     */
    public static byte @Nullable [] answer(byte[] buffer, int offset, int length) {
        int total = IpPacket.check(buffer, offset, length);
        long found = total < 0 ? UpperLayer.NONE : UpperLayer.find(buffer, offset, total);
        if (!UpperLayer.isThere(found) || UpperLayer.protocol(found) != IpPacket.TCP) {
            return null;
        }
        int tcp = UpperLayer.offset(found);
        int segment = offset + total - tcp;
        if (segment < TCP_BYTES || (buffer[tcp + FLAGS_AT] & RST) != 0) {
            return null;
        }
        ByteBuffer asked = ByteBuffer.wrap(buffer);
        int flags = buffer[tcp + FLAGS_AT];
        boolean acknowledges = (flags & ACK) != 0;
        int payload = Math.max(0, segment - ((buffer[tcp + DATA_OFFSET_AT] & 0xf0) >>> 2));
        int taken = payload + ((flags & SYN) != 0 ? 1 : 0) + ((flags & FIN) != 0 ? 1 : 0);
        boolean v6 = IpPacket.isV6(buffer, offset);
        int ip = v6 ? IpPacket.V6_HEADER_BYTES : IpPacket.V4_HEADER_BYTES_MIN;
        ByteBuffer answer = ByteBuffer.allocate(ip + TCP_BYTES);
        header(answer, buffer, offset, v6);
        answer.putShort(asked.getShort(tcp + Short.BYTES)).putShort(asked.getShort(tcp))
                .putInt(acknowledges ? asked.getInt(tcp + ACKNOWLEDGEMENT_AT) : 0)
                .putInt(acknowledges ? 0 : asked.getInt(tcp + SEQUENCE_AT) + taken)
                .put((byte) (TCP_BYTES << 2)).put((byte) (acknowledges ? RST : RST | ACK));
        byte[] bytes = answer.array();
        if (!v6) {
            InternetChecksum.store(bytes, IpPacket.V4_CHECKSUM_AT, InternetChecksum.add(0, bytes, 0, ip));
        }
        InternetChecksum.store(bytes, ip + CHECKSUM_AT, InternetChecksum.pseudoHeader(bytes, 0, IpPacket.TCP, TCP_BYTES)
                + InternetChecksum.add(0, bytes, ip, TCP_BYTES));
        return bytes;
    }

    /**
     * The reset that the segment's sender would send in its place; null when the TCP header is incomplete or the
     * segment is itself a reset.
     */
    public static byte @Nullable [] instead(byte[] buffer, int offset, int length) {
        byte[] reversed = answer(buffer, offset, length);
        if (reversed == null) {
            return null;
        }
        // The answer to a segment that acknowledges this sequence number.
        int sequence = ByteBuffer.wrap(buffer).getInt(
                UpperLayer.offset(UpperLayer.find(buffer, offset, IpPacket.check(buffer, offset, length)))
                        + SEQUENCE_AT);
        int tcp = reversed.length - TCP_BYTES;
        ByteBuffer.wrap(reversed).putInt(tcp + ACKNOWLEDGEMENT_AT, sequence).put(tcp + FLAGS_AT, (byte) ACK);
        return answer(reversed, 0, reversed.length);
    }

    /** Writes an IP header from the segment's destination to its source. */
    private static void header(ByteBuffer answer, byte[] buffer, int offset, boolean v6) {
        if (v6) {
            answer.putInt(0x6000_0000).putShort((short) TCP_BYTES).put((byte) IpPacket.TCP).put((byte) HOP_LIMIT)
                    .put(buffer, offset + IpPacket.V6_DESTINATION_AT, WireFormat.V6_BYTES)
                    .put(buffer, offset + IpPacket.V6_SOURCE_AT, WireFormat.V6_BYTES);
        } else {
            answer.put((byte) 0x45).put((byte) 0).putShort((short) (IpPacket.V4_HEADER_BYTES_MIN + TCP_BYTES))
                    .putShort((short) 0).putShort((short) IpPacket.V4_DONT_FRAGMENT)
                    .put((byte) HOP_LIMIT).put((byte) IpPacket.TCP).putShort((short) 0)
                    .put(buffer, offset + IpPacket.V4_DESTINATION_AT, WireFormat.V4_BYTES)
                    .put(buffer, offset + IpPacket.V4_SOURCE_AT, WireFormat.V4_BYTES);
        }
    }
}
