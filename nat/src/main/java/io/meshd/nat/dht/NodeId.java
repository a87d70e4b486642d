package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;

/** A point in the DHT's space of 160 bits: the ID of a node, or the target of a value. */
public record NodeId(Bytes bytes) {

    public static final int BYTES = 20;

    /** The bits of an address that count, so that a small network yields few IDs (BEP 42). */
    private static final Bytes MASK_V4 = Bytes.copyOf(HexFormat.of().parseHex("030f3fff"));
    private static final Bytes MASK_V6 = Bytes.copyOf(HexFormat.of().parseHex("0103070f1f3f7fff"));

    /** How many leading bits of an ID follow from the address. */
    public static final int FIXED_BITS = 21;

    private static final int CHOICE_SHIFT = 5;

    public NodeId {
        if (bytes.length() != BYTES) {
            throw new IllegalArgumentException("an ID has 20 bytes, not " + bytes.length());
        }
    }

    static NodeId generate(RandomGenerator random) {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        return new NodeId(Bytes.copyOf(bytes));
    }

    /** The first 64 bits. */
    public long leading() {
        return ByteBuffer.wrap(bytes.toArray()).getLong();
    }

    /** The first 63 bits of Kademlia's distance, which tell the nodes of any real network apart. */
    long distance(NodeId other) {
        return (leading() ^ other.leading()) >>> 1;
    }

    /** Whether a node at this address may have this ID, so that it has not chosen its place freely (BEP 42). */
    public boolean fits(InetAddress address) {
        return leading() >>> (Long.SIZE - FIXED_BITS) == prefix(address.getAddress(), bytes.at(BYTES - 1));
    }

    /** The leading bits of the IDs at an address that end with this byte, of which three bits count. */
    public static int prefix(byte[] address, int lastByte) {
        byte[] masked = (address.length == MASK_V4.length() ? MASK_V4 : MASK_V6).toArray();
        for (int i = 0; i < masked.length; i++) {
            masked[i] &= address[i];
        }
        masked[0] |= (byte) (lastByte << CHOICE_SHIFT);
        CRC32C sum = new CRC32C();
        sum.update(masked);
        return (int) (sum.getValue() >>> (Integer.SIZE - FIXED_BITS));
    }
}
