package io.meshd.protocol.ip;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.protocol.WireFormat;
import java.util.List;

/**
 * Rewrites addresses, one to one, in packets from and to a peer whose networks this host sees at other addresses.
 *
 * <p>The packet that an ICMP error quotes is rewritten as well. Checksums are updated instead of computed again (RFC
 * 1624), so a wrong checksum stays wrong. Works in place, allocates nothing, and any thread may use it.
 */
public final class AddressMapping {
    private static final int NOWHERE = -1;
    private static final int ICMP_HEADER_BYTES = 8;
    private static final int ICMP_CHECKSUM_AT = 2;
    private static final int TCP_CHECKSUM_AT = 16;
    private static final int UDP_CHECKSUM_AT = 6;
    private static final int WORD_BYTES = 2;
    private static final int WORD_MASK = 0xffff;

    private final List<PrefixMapping> mappings;

    public AddressMapping(List<PrefixMapping> mappings) {
        this.mappings = List.copyOf(mappings);
    }

    /**
     * Replaces the destination of a packet that leaves this host by the address that the peer knows.
     * {@link IpPacket#check} must have accepted the packet.
     */
    public void rewriteOutbound(byte[] buffer, int offset, int length) {
        boolean isV6 = IpPacket.isV6(buffer, offset);
        boolean _ = rewrite(buffer, offset, length, destinationAt(isV6), false, NOWHERE);
        int error = errorAt(buffer, offset, length);
        if (error != NOWHERE) {
            rewriteQuote(buffer, error, offset + length, true);
        }
    }

    /**
     * Replaces the source of a packet from the peer by the address that this host knows. Returns false when the source
     * is an address that only the mapping produces, so that the peer cannot have it.
     */
    public boolean rewriteInbound(byte[] buffer, int offset, int length) {
        boolean isV6 = IpPacket.isV6(buffer, offset);
        IpAddressFields source = isV6 ? IpAddressFields.V6 : IpAddressFields.V4;
        // Two networks of the peer can change places, so an address of the peer can also be one that a mapping
        // produces.
        boolean isRewritten = rewrite(buffer, offset, length, sourceAt(isV6), true, NOWHERE);
        for (int i = 0; !isRewritten && i < mappings.size(); i++) {
            if (source.isIn(mappings.get(i).here(), buffer, offset + sourceAt(isV6))) {
                return false;
            }
        }
        int error = errorAt(buffer, offset, length);
        if (error != NOWHERE) {
            rewriteQuote(buffer, error, offset + length, false);
        }
        return true;
    }

    private static int sourceAt(boolean isV6) {
        return isV6 ? IpPacket.V6_SOURCE_AT : IpPacket.V4_SOURCE_AT;
    }

    private static int destinationAt(boolean isV6) {
        return isV6 ? IpPacket.V6_DESTINATION_AT : IpPacket.V4_DESTINATION_AT;
    }

    /** The position of the ICMP header in an ICMP error; {@link #NOWHERE} in other packets. */
    private static int errorAt(byte[] buffer, int offset, int length) {
        long found = UpperLayer.find(buffer, offset, length);
        int at = UpperLayer.offset(found);
        return UpperLayer.isThere(found) && offset + length - at >= ICMP_HEADER_BYTES
                && IcmpRules.isError(UpperLayer.protocol(found), buffer[at] & 0xff) ? at : NOWHERE;
    }

    /**
     * Rewrites the peer's address in the quoted packet: the source in an error that leaves, the destination in one that
     * arrives.
     */
    private void rewriteQuote(byte[] buffer, int error, int end, boolean isOutbound) {
        int quote = error + ICMP_HEADER_BYTES;
        int length = end - quote;
        if (length < IpPacket.V4_HEADER_BYTES_MIN) {
            return;
        }
        boolean isV6 = IpPacket.isV6(buffer, quote);
        int header = IpPacket.headerLength(buffer, quote);
        if ((isV6 || IpPacket.version(buffer, quote) == 4) && header >= IpPacket.V4_HEADER_BYTES_MIN
                && header <= length) {
            boolean _ = rewrite(buffer, quote, length, isOutbound ? sourceAt(isV6) : destinationAt(isV6), !isOutbound,
                    error + ICMP_CHECKSUM_AT);
        }
    }

    /**
     * Replaces one address of a packet. Returns false if no mapping concerns it.
     *
     * @param field     where the address is in the IP header
     * @param isInbound whether the address becomes the one that this host knows, or the one that the peer knows
     * @param errorSum  the checksum of the ICMP error that quotes the packet, or {@link #NOWHERE}
     */
    private boolean rewrite(byte[] buffer, int offset, int length, int field, boolean isInbound, int errorSum) {
        boolean isV6 = IpPacket.isV6(buffer, offset);
        IpAddressFields address = isV6 ? IpAddressFields.V6 : IpAddressFields.V4;
        int at = offset + field;
        for (int i = 0; i < mappings.size(); i++) {
            PrefixMapping mapping = mappings.get(i);
            if (address.isIn(isInbound ? mapping.there() : mapping.here(), buffer, at)) {
                Prefix to = isInbound ? mapping.here() : mapping.there();
                int headerSum = isV6 ? NOWHERE : offset + IpPacket.V4_CHECKSUM_AT;
                int transportSum = transportSum(buffer, offset, length);
                boolean isUdp = transportSum != NOWHERE && isUdp(buffer, offset, length);
                for (int word = 0; word < address.bytes() / WORD_BYTES; word++) {
                    int before = InternetChecksum.wordAt(buffer, at + word * WORD_BYTES);
                    int after = address.word(to, word, before);
                    if (before != after) {
                        set(buffer, at + word * WORD_BYTES, after, errorSum);
                        updateChecksum(buffer, headerSum, before, after, errorSum, false);
                        updateChecksum(buffer, transportSum, before, after, errorSum, isUdp);
                    }
                }
                return true;
            }
        }
        return false;
    }

    private static void set(byte[] buffer, int at, int value, int errorSum) {
        int before = InternetChecksum.wordAt(buffer, at);
        InternetChecksum.setWordAt(buffer, at, value);
        if (errorSum != NOWHERE) {
            InternetChecksum.update(buffer, errorSum, before, value);
        }
    }

    /**
     * Updates a checksum after a word that it covers has changed. In a quoted packet, also updates the checksum of the
     * ICMP error, which covers the first one.
     */
    private static void updateChecksum(byte[] buffer, int sumAt, int before, int after, int errorSum, boolean isUdp) {
        if (sumAt == NOWHERE) {
            return;
        }
        int sum = InternetChecksum.wordAt(buffer, sumAt);
        if (sum == (isUdp ? 0 : WORD_MASK)) {
            // The sender computed no checksum (RFC 768), or left it to the receiver (DeferredChecksum).
            return;
        }
        InternetChecksum.update(buffer, sumAt, before, after);
        int updated = InternetChecksum.wordAt(buffer, sumAt);
        int stored = isUdp && updated == 0 ? WORD_MASK : updated;
        InternetChecksum.setWordAt(buffer, sumAt, sum);
        set(buffer, sumAt, stored, errorSum);
    }

    /**
     * The position of the transport checksum that also covers the addresses; {@link #NOWHERE} when the protocol has
     * none, or the packet is too short for it.
     */
    private static int transportSum(byte[] buffer, int offset, int length) {
        long found = UpperLayer.find(buffer, offset, length);
        if (!UpperLayer.isThere(found)) {
            return NOWHERE;
        }
        int at = UpperLayer.offset(found) + switch (UpperLayer.protocol(found)) {
            case IpPacket.TCP -> TCP_CHECKSUM_AT;
            case IpPacket.UDP -> UDP_CHECKSUM_AT;
            case IpPacket.ICMPV6 -> ICMP_CHECKSUM_AT;
            default -> length;
        };
        return at + WORD_BYTES <= offset + length ? at : NOWHERE;
    }

    private static boolean isUdp(byte[] buffer, int offset, int length) {
        return UpperLayer.protocol(UpperLayer.find(buffer, offset, length)) == IpPacket.UDP;
    }

    /** Reads an IP address in a packet as 16-bit words. */
    private enum IpAddressFields {
        V4,
        V6;

        private static final int WORDS_OF_LONG = Long.BYTES / WORD_BYTES;

        int bytes() {
            return this == V6 ? WireFormat.V6_BYTES : WireFormat.V4_BYTES;
        }

        boolean isIn(Prefix prefix, byte[] buffer, int at) {
            if (prefix.address().isV6() != (this == V6)) {
                return false;
            }
            for (int word = 0; word < bytes() / WORD_BYTES; word++) {
                int before = InternetChecksum.wordAt(buffer, at + word * WORD_BYTES);
                if (word(prefix, word, before) != before) {
                    return false;
                }
            }
            return true;
        }

        /** A word of the address: the prefix gives the bits that it covers, {@code host} gives the others. */
        int word(Prefix prefix, int word, int host) {
            int bits = Math.clamp(prefix.length() - (long) word * Short.SIZE, 0, Short.SIZE);
            int mask = (WORD_MASK << (Short.SIZE - bits)) & WORD_MASK;
            return (word(prefix.address(), word) & mask) | (host & ~mask & WORD_MASK);
        }

        private int word(IpAddress address, int word) {
            int fromEnd = bytes() / WORD_BYTES - 1 - word;
            long half = fromEnd < WORDS_OF_LONG ? address.low() : address.high();
            return (int) (half >>> (fromEnd % WORDS_OF_LONG * Short.SIZE)) & WORD_MASK;
        }
    }
}
