package io.meshd.protocol.ip;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Reads which part of which TCP connection a packet carries (RFC 9293 section 3.1).
 *
 * <p>The object is reused for each packet, so that reading allocates nothing. Belongs to one thread.
 */
public final class TcpSegment {
    private static final int HEADER_BYTES_MIN = 20;
    private static final int SEQUENCE_AT = 4;
    private static final int DATA_OFFSET_AT = 12;
    private static final int FLAGS_AT = 13;
    private static final int FIN = 0x01;
    private static final int SYN = 0x02;
    private static final int RST = 0x04;
    private static final long MIX = 0x9e37_79b9_7f4a_7c15L;
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private long flow;
    private int sequence;
    private int length;
    private boolean begins;

    /**
     * Reads a packet.
     *
     * @param bytes length of a packet that {@link IpPacket#check} accepted, as it returned it
     * @return false if it is no TCP packet, or a later fragment of one; the other methods then mean nothing
     */
    public boolean read(byte[] buffer, int offset, int bytes) {
        long found = UpperLayer.find(buffer, offset, bytes);
        if (!UpperLayer.isThere(found) || UpperLayer.protocol(found) != IpPacket.TCP) {
            return false;
        }
        int tcp = UpperLayer.offset(found);
        int left = offset + bytes - tcp;
        if (left < HEADER_BYTES_MIN) {
            return false;
        }
        int payload = left - ((buffer[tcp + DATA_OFFSET_AT] & 0xf0) >>> 2);
        if (payload < 0) {
            return false;
        }
        int flags = buffer[tcp + FLAGS_AT];
        begins = (flags & SYN) != 0;
        length = payload + ((flags & (FIN | SYN | RST)) == 0 ? 0 : 1);
        sequence = (int) INT.get(buffer, tcp + SEQUENCE_AT);
        long mixed = IpPacket.sourceHigh(buffer, offset);
        mixed = mixed * MIX + IpPacket.sourceLow(buffer, offset);
        mixed = mixed * MIX + IpPacket.destinationHigh(buffer, offset);
        mixed = mixed * MIX + IpPacket.destinationLow(buffer, offset);
        flow = mixed * MIX + (int) INT.get(buffer, tcp);
        return true;
    }

    /** A hash of addresses and ports. Somebody who wants two connections with one hash can find them. */
    public long flow() {
        return flow;
    }

    /** The sequence number of the first byte. Compare it by subtraction. */
    public int sequence() {
        return sequence;
    }

    /** Number of bytes; SYN, FIN and RST count as one. 0 for a packet that only acknowledges. */
    public int length() {
        return length;
    }

    /** Whether this is a SYN, after which the sequence numbers of earlier connections mean nothing. */
    public boolean begins() {
        return begins;
    }
}
