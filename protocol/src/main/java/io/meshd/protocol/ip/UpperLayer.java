package io.meshd.protocol.ip;

/**
 * Finds the transport header of an IP packet, after IPv4 options and IPv6 extension headers (RFC 8200 section 4).
 *
 * <p>The result is two ints in one long, so that the search allocates nothing. Without a transport header, the result
 * is {@link #LATER_FRAGMENT}, or {@link #NONE} for packets that no sender produces: a truncated chain of headers, a
 * chain longer than any real one, or a fragment that replaces the header of the first.
 */
final class UpperLayer {
    static final long NONE = -1;
    /** A fragment that is not the first. */
    static final long LATER_FRAGMENT = -2;

    private static final int HOP_BY_HOP = 0;
    private static final int ROUTING = 43;
    private static final int FRAGMENT = 44;
    private static final int AUTHENTICATION = 51;
    private static final int DESTINATION_OPTIONS = 60;
    /** RFC 8200 section 4.1 recommends at most seven headers. More are an attempt to waste this host's time. */
    private static final int EXTENSIONS_MAX = 8;
    private static final int EXTENSION_BYTES_MIN = 8;
    private static final int FRAGMENT_OFFSET_AT = 2;
    private static final int SEGMENTS_LEFT_AT = 3;
    private static final int V6_FRAGMENT_OFFSET_SHIFT = 3;

    private UpperLayer() {}

    /** Whether there is a transport header. */
    static boolean isThere(long found) {
        return found >= 0;
    }

    static int protocol(long found) {
        return (int) (found >>> Integer.SIZE);
    }

    /** The position of the transport header in the buffer. */
    static int offset(long found) {
        return (int) found;
    }

    /** Finds the transport header in a packet of {@code length} bytes that {@link IpPacket#check} accepted. */
    static long find(byte[] buffer, int offset, int length) {
        int at = offset + IpPacket.headerLength(buffer, offset);
        int protocol = IpPacket.protocol(buffer, offset);
        if (!IpPacket.isV6(buffer, offset)) {
            int fragment = InternetChecksum.wordAt(buffer, offset + IpPacket.V4_FRAGMENT_AT);
            int units = fragment & IpPacket.V4_FRAGMENT_OFFSET_MASK;
            return units == 0 ? found(protocol, at) : later(units);
        }
        int end = offset + length;
        for (int i = 0; i < EXTENSIONS_MAX; i++) {
            if (!isExtension(protocol)) {
                return found(protocol, at);
            }
            if (end - at < EXTENSION_BYTES_MIN) {
                return NONE;
            }
            int units = protocol == FRAGMENT ? fragmentUnits(buffer, at) : 0;
            if (units != 0) {
                return later(units);
            }
            int headerBytes = extensionBytes(protocol, buffer[at + 1] & 0xff);
            protocol = buffer[at] & 0xff;
            at += headerBytes;
            if (at > end) {
                return NONE;
            }
        }
        return NONE;
    }

    /** Returns whether a routing header of an IPv6 packet names stops that are still before it. */
    static boolean isRoutedOn(byte[] buffer, int offset, int length) {
        int at = offset + IpPacket.V6_HEADER_BYTES;
        int protocol = IpPacket.protocol(buffer, offset);
        for (int i = 0; i < EXTENSIONS_MAX && isExtension(protocol)
                && offset + length - at >= EXTENSION_BYTES_MIN; i++) {
            if (protocol == ROUTING && buffer[at + SEGMENTS_LEFT_AT] != 0) {
                return true;
            }
            if (protocol == FRAGMENT && fragmentUnits(buffer, at) != 0) {
                return false;
            }
            int headerBytes = extensionBytes(protocol, buffer[at + 1] & 0xff);
            protocol = buffer[at] & 0xff;
            at += headerBytes;
        }
        return false;
    }

    private static long found(int protocol, int at) {
        return ((long) protocol << Integer.SIZE) | at;
    }

    /**
     * A fragment that begins 8 bytes into the packet replaces the flags of a TCP header that was already checked (RFC
     * 3128).
     */
    private static long later(int units) {
        return units == 1 ? NONE : LATER_FRAGMENT;
    }

    /** The position of this fragment in the packet, in units of 8 bytes. */
    private static int fragmentUnits(byte[] buffer, int fragmentHeaderAt) {
        return InternetChecksum.wordAt(buffer, fragmentHeaderAt + FRAGMENT_OFFSET_AT) >> V6_FRAGMENT_OFFSET_SHIFT;
    }

    private static boolean isExtension(int protocol) {
        return switch (protocol) {
            case HOP_BY_HOP, ROUTING, FRAGMENT, AUTHENTICATION, DESTINATION_OPTIONS -> true;
            default -> false;
        };
    }

    /**
     * RFC 8200 counts units of 8 bytes after the first; the authentication header counts words of 4 bytes after the
     * second.
     */
    private static int extensionBytes(int protocol, int lengthField) {
        return switch (protocol) {
            case FRAGMENT -> EXTENSION_BYTES_MIN;
            case AUTHENTICATION -> (lengthField + 2) * 4;
            default -> (lengthField + 1) * EXTENSION_BYTES_MIN;
        };
    }
}
