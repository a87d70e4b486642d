package io.meshd.protocol.ip;

/**
 * Leaves the checksum of a TCP segment to its receiver. Inside a tunnel the tag of the data message proves more, and
 * computing the checksum costs about as much as encrypting a third of the segment.
 *
 * <p>Such a segment has the checksum 0xffff. No sum gives this value, because no segment consists of zeros alone.
 */
public final class DeferredChecksum {
    private static final int DEFERRED = 0xffff;
    private static final int PLAIN_V4 = 0x45;
    private static final int TCP_CHECKSUM_AT = 16;
    private static final int TCP_HEADER_BYTES_MIN = 20;

    private DeferredChecksum() {}

    /** Marks a segment, whose TCP header must follow the IP header at once. */
    public static void defer(byte[] buffer, int tcpAt) {
        InternetChecksum.setWordAt(buffer, tcpAt + TCP_CHECKSUM_AT, DEFERRED);
    }

    /** Whether the checksum of the TCP header at this position is left to the receiver. */
    public static boolean isDeferred(byte[] buffer, int tcpAt) {
        return InternetChecksum.wordAt(buffer, tcpAt + TCP_CHECKSUM_AT) == DEFERRED;
    }

    /** Computes the checksum of a packet that {@link IpPacket#check} has accepted, if it was left out. */
    public static void complete(byte[] buffer, int offset, int length) {
        boolean isV6 = IpPacket.isV6(buffer, offset);
        int tcpAt = offset + (isV6 ? IpPacket.V6_HEADER_BYTES : IpPacket.V4_HEADER_BYTES_MIN);
        int left = offset + length - tcpAt;
        if (left < TCP_HEADER_BYTES_MIN || IpPacket.protocol(buffer, offset) != IpPacket.TCP
                || !isDeferred(buffer, tcpAt) || !(isV6 || isPlainV4(buffer, offset))) {
            return;
        }
        InternetChecksum.setWordAt(buffer, tcpAt + TCP_CHECKSUM_AT, 0);
        InternetChecksum.store(buffer, tcpAt + TCP_CHECKSUM_AT,
                InternetChecksum.pseudoHeader(buffer, offset, IpPacket.TCP, left)
                        + InternetChecksum.add(0, buffer, tcpAt, left));
    }

    private static boolean isPlainV4(byte[] buffer, int offset) {
        return buffer[offset] == PLAIN_V4
                && (InternetChecksum.wordAt(buffer, offset + IpPacket.V4_FRAGMENT_AT)
                        & ~IpPacket.V4_DONT_FRAGMENT) == 0;
    }
}
