package io.meshd.protocol;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Tells the kinds of datagrams on the UDP port apart, by their first bytes and exact length.
 *
 * <p>A datagram has at most one kind: a STUN message that begins like a WireGuard message has length field 0 and
 * therefore 20 bytes, and no WireGuard message is that short.
 */
public enum DatagramKind {
    /** WireGuard handshake initiation. */
    INITIATION,
    /** WireGuard handshake response. */
    RESPONSE,
    /** WireGuard cookie reply. */
    COOKIE_REPLY,
    /** WireGuard transport data; a keepalive when it has {@link #DATA_BYTES_MIN} bytes. */
    DATA,
    /** STUN (RFC 8489 section 5). */
    STUN,
    /** A bencoded dictionary, as each message of the Mainline DHT is (BEP 5). */
    DHT,
    /** Anything else: the node drops it. */
    OTHER;

    /** Exact size of an initiation. */
    public static final int INITIATION_BYTES = 148;
    /** Exact size of a response. */
    public static final int RESPONSE_BYTES = 92;
    /** Exact size of a cookie reply. */
    public static final int COOKIE_REPLY_BYTES = 64;
    /** Least size of transport data: header and tag. */
    public static final int DATA_BYTES_MIN = 32;

    private static final VarHandle LITTLE_INT = MethodHandles.byteArrayViewVarHandle(int[].class,
            ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle BIG_INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final int STUN_HEADER_BYTES = 20;
    private static final int STUN_MAGIC_COOKIE = 0x2112_A442;
    private static final int STUN_FIXED_BITS = 0xC000_0000;
    private static final int STUN_ALIGNMENT = 4;

    /** The kind of this datagram. Allocates nothing. */
    public static DatagramKind of(byte[] buffer, int offset, int length) {
        // The shortest valid datagram is a STUN header without attributes.
        if (length < STUN_HEADER_BYTES) {
            return OTHER;
        }
        return switch ((int) LITTLE_INT.get(buffer, offset)) {
            case 1 -> length == INITIATION_BYTES ? INITIATION : stunOrOther(buffer, offset, length);
            case 2 -> length == RESPONSE_BYTES ? RESPONSE : stunOrOther(buffer, offset, length);
            case 3 -> length == COOKIE_REPLY_BYTES ? COOKIE_REPLY : stunOrOther(buffer, offset, length);
            case 4 -> length >= DATA_BYTES_MIN ? DATA : stunOrOther(buffer, offset, length);
            default ->
                buffer[offset] == 'd' && buffer[offset + length - 1] == 'e' ? DHT : stunOrOther(buffer, offset, length);
        };
    }

    /** Whether a STUN message is a request: the class is in bits 4 and 8 of its type (RFC 8489 section 5). */
    public static boolean isStunRequest(byte[] buffer, int offset) {
        return (buffer[offset] & 0x01) == 0 && (buffer[offset + 1] & 0x10) == 0;
    }

    private static DatagramKind stunOrOther(byte[] buffer, int offset, int length) {
        int first = (int) BIG_INT.get(buffer, offset);
        int bodyBytes = first & 0xffff;
        boolean stun = (int) BIG_INT.get(buffer, offset + Integer.BYTES) == STUN_MAGIC_COOKIE
                && (first & STUN_FIXED_BITS) == 0
                && bodyBytes % STUN_ALIGNMENT == 0
                && bodyBytes + STUN_HEADER_BYTES == length;
        return stun ? STUN : OTHER;
    }
}
