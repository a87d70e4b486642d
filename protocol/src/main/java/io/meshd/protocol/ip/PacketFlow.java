package io.meshd.protocol.ip;

/**
 * Finds out which flow an IP packet belongs to and whether it begins one, from its addresses, protocol and ports.
 *
 * <p>One object is reused for all packets, so that reading them allocates nothing. It belongs to one thread.
 */
public final class PacketFlow {
    private static final int ICMP_HEADER_BYTES = 8;
    private static final int ICMP_ID_AT = 4;
    private static final int TCP_FLAGS_AT = 13;
    private static final int TCP_DATA_OFFSET_AT = 12;
    private static final int FIN = 0x01;
    private static final int SYN = 0x02;
    private static final int RST = 0x04;
    private static final int ACK = 0x10;
    private static final int NOT_TCP = -1;
    private static final long MIX = 0x9e37_79b9_7f4a_7c15L;

    /** What a packet means for a filter that checks who began a flow. */
    public enum Kind {
        /** It requests a TCP connection. */
        TCP_OPENING,
        UDP,
        /** An ICMP request or reply; both ports are its identifier. */
        ICMP_QUERY,
        /** Another protocol, without ports. */
        OTHER,
        /**
         * It begins nothing: a TCP segment of a connection, an ICMP error, or a later fragment of a packet whose first
         * fragment was checked. A host that knows no matching connection refuses it (RFC 9293 section 3.10.7, RFC 5927
         * section 4).
         */
        CONTINUATION,
        /** Its transport header is incomplete, which no sender produces. */
        CUT_SHORT
    }

    private Kind kind = Kind.CUT_SHORT;
    private int protocol;
    private int sourcePort;
    private int destinationPort;
    private boolean isAcknowledgement;
    private int tcpFlags;
    private long sourceHigh;
    private long sourceLow;
    private long destinationHigh;
    private long destinationLow;

    /** Reads a packet that {@link IpPacket#check} accepted, with the length that it returned. */
    public Kind read(byte[] buffer, int offset, int length) {
        kind = kindOf(buffer, offset, length);
        return kind;
    }

    private Kind kindOf(byte[] buffer, int offset, int length) {
        sourceHigh = IpPacket.sourceHigh(buffer, offset);
        sourceLow = IpPacket.sourceLow(buffer, offset);
        destinationHigh = IpPacket.destinationHigh(buffer, offset);
        destinationLow = IpPacket.destinationLow(buffer, offset);
        sourcePort = 0;
        destinationPort = 0;
        isAcknowledgement = false;
        tcpFlags = NOT_TCP;
        long found = UpperLayer.find(buffer, offset, length);
        if (!UpperLayer.isThere(found)) {
            return found == UpperLayer.LATER_FRAGMENT ? Kind.CONTINUATION : Kind.CUT_SHORT;
        }
        protocol = UpperLayer.protocol(found);
        int at = UpperLayer.offset(found);
        int left = offset + length - at;
        return switch (protocol) {
            case IpPacket.TCP -> tcp(buffer, at, left);
            case IpPacket.UDP -> left < 2 * Short.BYTES ? Kind.CUT_SHORT : ports(buffer, at, Kind.UDP);
            case IpPacket.ICMP, IpPacket.ICMPV6 -> icmp(buffer, at, left);
            default -> Kind.OTHER;
        };
    }

    private Kind tcp(byte[] buffer, int at, int left) {
        if (left <= TCP_FLAGS_AT) {
            return Kind.CUT_SHORT;
        }
        int headerBytes = (buffer[at + TCP_DATA_OFFSET_AT] & 0xf0) >>> 2;
        isAcknowledgement = left <= headerBytes && (buffer[at + TCP_FLAGS_AT] & (SYN | FIN | RST)) == 0;
        tcpFlags = buffer[at + TCP_FLAGS_AT] & (SYN | ACK | RST);
        boolean opens = tcpFlags == SYN;
        return ports(buffer, at, opens ? Kind.TCP_OPENING : Kind.CONTINUATION);
    }

    private Kind ports(byte[] buffer, int at, Kind with) {
        sourcePort = InternetChecksum.wordAt(buffer, at);
        destinationPort = InternetChecksum.wordAt(buffer, at + Short.BYTES);
        return with;
    }

    private Kind icmp(byte[] buffer, int at, int left) {
        if (left < ICMP_HEADER_BYTES) {
            return Kind.CUT_SHORT;
        }
        if (IcmpRules.isError(protocol, buffer[at] & 0xff)) {
            return Kind.CONTINUATION;
        }
        sourcePort = InternetChecksum.wordAt(buffer, at + ICMP_ID_AT);
        destinationPort = sourcePort;
        return Kind.ICMP_QUERY;
    }

    /** A hash of addresses and ports. Somebody who knows the seed can find two flows with one hash. */
    public int hash(long seed) {
        long hash = mix(mix(mix(mix(seed, sourceHigh), sourceLow), destinationHigh), destinationLow);
        return (int) mix(hash, ((long) sourcePort << Short.SIZE) | destinationPort);
    }

    private static long mix(long hash, long value) {
        return Long.rotateLeft((hash ^ value) * MIX, Integer.SIZE);
    }

    /** The kind of the packet. */
    public Kind kind() {
        return kind;
    }

    /** Whether it is a TCP segment without data, which only acknowledges some. */
    public boolean isAcknowledgement() {
        return isAcknowledgement;
    }

    /** Whether it is a TCP segment that accepts a connection. */
    public boolean isSynAck() {
        return tcpFlags == (SYN | ACK);
    }

    /** Whether it is a TCP segment that neither opens nor resets a connection. */
    public boolean keepsConnection() {
        return tcpFlags != NOT_TCP && tcpFlags != SYN && (tcpFlags & RST) == 0;
    }

    /** The protocol number. */
    public int protocol() {
        return protocol;
    }

    /** The source port; 0 for protocols without ports. */
    public int sourcePort() {
        return sourcePort;
    }

    /** The destination port; 0 for protocols without ports. */
    public int destinationPort() {
        return destinationPort;
    }

    /** {@link io.meshd.identity.IpAddress#high()} of the source. */
    public long sourceHigh() {
        return sourceHigh;
    }

    /** {@link io.meshd.identity.IpAddress#low()} of the source. */
    public long sourceLow() {
        return sourceLow;
    }

    /** {@link io.meshd.identity.IpAddress#high()} of the destination. */
    public long destinationHigh() {
        return destinationHigh;
    }

    /** {@link io.meshd.identity.IpAddress#low()} of the destination. */
    public long destinationLow() {
        return destinationLow;
    }
}
