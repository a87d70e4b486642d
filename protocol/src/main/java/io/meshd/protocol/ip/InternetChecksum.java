package io.meshd.protocol.ip;

import io.meshd.protocol.WireFormat;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Computes the Internet checksum (RFC 1071), 32 bytes at a time, and updates it incrementally (RFC 1624).
 *
 * <p>Sums are partial and unfolded, so that callers can add up several ranges. All ranges but the last must have an
 * even number of bytes.
 */
public final class InternetChecksum {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle BIG_SHORT = MethodHandles.byteArrayViewVarHandle(short[].class,
            ByteOrder.BIG_ENDIAN);
    private static final long LOW_HALF = 0xffff_ffffL;
    private static final int WORD_MASK = 0xffff;

    private InternetChecksum() {}

    /**
     * Adds the 16-bit words of a range to {@code sum}; an odd last byte counts as the high half of a word.
     *
     * <p>Adds little-endian words on every machine and swaps the bytes of the result once, because the byte order does
     * not matter to a one's complement sum (RFC 1071 section 2 B). The sums of 32-bit halves cannot overflow before
     * 2^31 additions, far more than a packet needs.
     */
    public static long add(long sum, byte[] buffer, int offset, int length) {
        int at = offset;
        int end = offset + length;
        long low = 0;
        long high = 0;
        for (; at <= end - 32; at += 32) {
            long a = (long) LONG.get(buffer, at);
            long b = (long) LONG.get(buffer, at + 8);
            long c = (long) LONG.get(buffer, at + 16);
            long d = (long) LONG.get(buffer, at + 24);
            low += (a & LOW_HALF) + (b & LOW_HALF) + (c & LOW_HALF) + (d & LOW_HALF);
            high += (a >>> 32) + (b >>> 32) + (c >>> 32) + (d >>> 32);
        }
        for (; at <= end - 4; at += 4) {
            low += (int) INT.get(buffer, at) & LOW_HALF;
        }
        if (at <= end - 2) {
            low += (buffer[at] & 0xff) | (buffer[at + 1] & 0xff) << Byte.SIZE;
            at += 2;
        }
        if (at < end) {
            low += buffer[at] & 0xff;
        }
        return sum + (Short.reverseBytes((short) fold(low + high)) & WORD_MASK);
    }

    /** Folds a partial sum to the 16-bit one's complement sum. The checksum is its complement. */
    public static int fold(long sum) {
        long folded = (sum >>> Integer.SIZE) + (sum & LOW_HALF);
        while (folded >>> Short.SIZE != 0) {
            folded = (folded >>> Short.SIZE) + (folded & WORD_MASK);
        }
        return (int) folded;
    }

    /** The checksum for a partial sum: 0 to 65,535. */
    public static int of(long sum) {
        return ~fold(sum) & WORD_MASK;
    }

    /** The checksum of a range. */
    public static int of(byte[] buffer, int offset, int length) {
        return of(add(0, buffer, offset, length));
    }

    /**
     * The partial sum of the pseudo-header (RFC 9293 section 3.1, RFC 8200 section 8.1) of an IP packet.
     *
     * @param transportBytes length of the transport's header and payload
     */
    public static long pseudoHeader(byte[] packet, int offset, int protocol, int transportBytes) {
        int addressesAt = offset + (IpPacket.isV6(packet, offset)
                ? IpPacket.V6_SOURCE_AT
                : IpPacket.V4_SOURCE_AT);
        int addressBytes = IpPacket.isV6(packet, offset) ? 2 * WireFormat.V6_BYTES : 2 * WireFormat.V4_BYTES;
        return add(protocol + (long) transportBytes, packet, addressesAt, addressBytes);
    }

    /** Updates the checksum at {@code checksumAt} after one word that it covers has changed (RFC 1624 equation 3). */
    public static void update(byte[] buffer, int checksumAt, int oldWord, int newWord) {
        long sum = (~wordAt(buffer, checksumAt) & WORD_MASK) + (~oldWord & WORD_MASK) + (long) (newWord & WORD_MASK);
        setWordAt(buffer, checksumAt, of(sum));
    }

    /** Stores the checksum for a partial sum. */
    public static void store(byte[] buffer, int at, long sum) {
        setWordAt(buffer, at, of(sum));
    }

    /** Stores the checksum for a partial sum in a UDP header, where zero would mean "no checksum" (RFC 768). */
    public static void storeUdp(byte[] buffer, int at, long sum) {
        int checksum = of(sum);
        setWordAt(buffer, at, checksum == 0 ? WORD_MASK : checksum);
    }

    /** Stores the sum itself, as checksum offload expects it: the device adds the rest and complements it. */
    public static void storePartial(byte[] buffer, int at, long sum) {
        setWordAt(buffer, at, fold(sum));
    }

    /** Whether a partial sum that includes the checksum shows that the content is intact. */
    public static boolean isValid(long sum) {
        return fold(sum) == WORD_MASK;
    }

    static int wordAt(byte[] buffer, int at) {
        return (short) BIG_SHORT.get(buffer, at) & WORD_MASK;
    }

    static void setWordAt(byte[] buffer, int at, int value) {
        BIG_SHORT.set(buffer, at, (short) value);
    }
}
