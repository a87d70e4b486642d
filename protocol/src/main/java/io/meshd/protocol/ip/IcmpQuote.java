package io.meshd.protocol.ip;

/**
 * Finds the packet that an ICMP error is about, and recognises messages by which only a router of the same link may
 * speak (RFC 792, RFC 1256, RFC 4443, RFC 4861).
 */
public final class IcmpQuote {
    /** The packet is neither an ICMP error nor a router's message. */
    public static final int NONE = -1;
    /**
     * The packet is a router's message, or an ICMP error that does not quote the addresses of a packet or is about
     * another ICMP error, or its headers are a puzzle. No honest host sends that through a tunnel.
     */
    public static final int FORBIDDEN = -2;

    private static final int ICMP_HEADER_BYTES = 8;
    private static final int V4_SOURCE_QUENCH = 4;
    private static final int V4_REDIRECT = 5;
    private static final int V4_ROUTER_ADVERTISEMENT = 9;
    private static final int V4_ROUTER_SOLICITATION = 10;
    /** Router and neighbour solicitation and advertisement, redirect, renumbering. */
    private static final int V6_ROUTER_SOLICITATION = 133;
    private static final int V6_ROUTER_RENUMBERING = 138;

    private IcmpQuote() {}

    /**
     * The position of the quoted packet, whose addresses are complete; {@link #NONE} or {@link #FORBIDDEN} if there is
     * none.
     *
     * @param length length of a packet that {@link IpPacket#check} accepted, as it returned it
     */
    public static int find(byte[] buffer, int offset, int length) {
        int first = IpPacket.protocol(buffer, offset);
        if (first == IpPacket.TCP || first == IpPacket.UDP) {
            return NONE;
        }
        boolean isV6 = IpPacket.isV6(buffer, offset);
        if (!isV6 && !isIcmp(first)) {
            return NONE;
        }
        long found = UpperLayer.find(buffer, offset, length);
        if (found == UpperLayer.NONE) {
            // A kernel may find an error behind a chain of headers that this program does not follow to its end.
            return FORBIDDEN;
        }
        int at = UpperLayer.offset(found);
        int left = offset + length - at;
        if (!UpperLayer.isThere(found) || !isIcmp(UpperLayer.protocol(found))) {
            return NONE;
        }
        if (left < 1) {
            // A first fragment that leaves the whole message to the next ones, where nobody would look for it.
            return FORBIDDEN;
        }
        int protocol = UpperLayer.protocol(found);
        int type = buffer[at] & 0xff;
        if (isOfRouter(protocol, type)) {
            return FORBIDDEN;
        }
        if (!IcmpRules.isError(protocol, type)) {
            return NONE;
        }
        int quote = at + ICMP_HEADER_BYTES;
        int quoted = left - ICMP_HEADER_BYTES;
        boolean isWhole = quoted >= (isV6 ? IpPacket.V6_HEADER_BYTES : IpPacket.V4_HEADER_BYTES_MIN)
                && IpPacket.version(buffer, quote) == IpPacket.version(buffer, offset);
        return isWhole && !isError(buffer, quote, quoted) ? quote : FORBIDDEN;
    }

    private static boolean isIcmp(int protocol) {
        return protocol == IpPacket.ICMP || protocol == IpPacket.ICMPV6;
    }

    private static boolean isOfRouter(int protocol, int type) {
        return protocol == IpPacket.ICMPV6
                ? type >= V6_ROUTER_SOLICITATION && type <= V6_ROUTER_RENUMBERING
                : type == V4_SOURCE_QUENCH || type == V4_REDIRECT || type == V4_ROUTER_ADVERTISEMENT
                        || type == V4_ROUTER_SOLICITATION;
    }

    /** Whether the quoted packet, of which these bytes are there, is itself an ICMP error. */
    private static boolean isError(byte[] buffer, int quote, int quoted) {
        if (IpPacket.headerLength(buffer, quote) > quoted) {
            return false;
        }
        long found = UpperLayer.find(buffer, quote, quoted);
        return UpperLayer.isThere(found) && UpperLayer.offset(found) < quote + quoted
                && IcmpRules.isError(UpperLayer.protocol(found), buffer[UpperLayer.offset(found)] & 0xff);
    }
}
