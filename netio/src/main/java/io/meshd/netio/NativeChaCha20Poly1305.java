package io.meshd.netio;

import io.meshd.protocol.PacketCipher;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import javax.crypto.SecretKey;

/**
 * The construction of RFC 8439 section 2.8, without associated data, on OpenSSL's ChaCha20 and Poly1305. OpenSSL has it
 * too, but computes the block for Poly1305's key and the last block of a packet singly, which costs a quarter of the
 * time. Here one call computes all blocks.
 *
 * <p>Belongs to one thread.
 */
final class NativeChaCha20Poly1305 implements PacketCipher {
    private static final int BLOCK_BYTES = 64;
    private static final int TAG_BYTES = 16;
    /** OpenSSL takes the number of the first block, which is 0, before the 12 bytes of the RFC. */
    private static final int NONCE_BYTES = 16;
    private static final int CONTENT_BYTES_MAX = 65_536;
    private static final byte[] ZEROS = new byte[BLOCK_BYTES];

    private final OpenSsl.Cipher chaCha20 = new OpenSsl.Cipher("ChaCha20");
    private final CipherContexts sealing = new CipherContexts(chaCha20, true, NONCE_BYTES);
    private final CipherContexts opening = new CipherContexts(chaCha20, false, NONCE_BYTES);
    private final OpenSsl.Mac poly1305 = new OpenSsl.Mac("POLY1305");
    /** A block of zeros, the content, and room behind it. */
    private final NativeMemory input = new NativeMemory(CONTENT_BYTES_MAX + 2 * BLOCK_BYTES);
    /** The same after ChaCha20: the zeros have become the key of Poly1305. */
    private final NativeMemory output = new NativeMemory(input.size);
    /** The tag that was computed, the one that was received, and a count that the library writes. */
    private final NativeMemory tags = new NativeMemory(2 * TAG_BYTES + Long.BYTES);
    private final long done = tags.address + 2 * TAG_BYTES;

    NativeChaCha20Poly1305() {
        input.buffer.order(ByteOrder.LITTLE_ENDIAN).put(0, ZEROS);
        output.buffer.order(ByteOrder.LITTLE_ENDIAN);
    }

    @Override
    public int seal(SecretKey key, long counter, byte[] in, int offset, int length, int padding, byte[] out,
            int outOffset) {
        try {
            int padded = Objects.checkIndex(length + padding, CONTENT_BYTES_MAX + 1);
            long context = sealing.begin(key, counter);
            if (context == 0) {
                return REFUSED;
            }
            input.buffer.put(BLOCK_BYTES, in, offset, length).put(BLOCK_BYTES + length, ZEROS, 0, padding);
            if (!crypt(context, padded) || !authenticate(output, padded)) {
                throw new IllegalStateException("sealing cannot fail");
            }
            output.buffer.get(BLOCK_BYTES, out, outOffset, padded);
            tags.buffer.get(0, out, outOffset + padded, TAG_BYTES);
            return padded + TAG_BYTES;
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    @Override
    public int open(SecretKey key, long counter, byte[] in, int offset, int length, byte[] out, int outOffset) {
        try {
            int plain = length - TAG_BYTES;
            long context = plain < 0 || plain > CONTENT_BYTES_MAX ? 0 : opening.begin(key, counter);
            if (context == 0) {
                return REFUSED;
            }
            input.buffer.put(BLOCK_BYTES, in, offset, plain);
            tags.buffer.put(TAG_BYTES, in, offset + plain, TAG_BYTES);
            if (!crypt(context, plain) || !authenticate(input, plain) || !areTagsEqual()) {
                return REFUSED;
            }
            output.buffer.get(BLOCK_BYTES, out, outOffset, plain);
            return plain;
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    private boolean crypt(long context, int length) {
        return chaCha20.update(context, input.address, output.address, BLOCK_BYTES + roundedUp(length, BLOCK_BYTES),
                done);
    }

    /** Computes the tag over the ciphertext, zeros up to a multiple of 16 bytes, and the two lengths. */
    private boolean authenticate(NativeMemory ciphertext, int length) {
        int padded = roundedUp(length, TAG_BYTES);
        ciphertext.buffer.put(BLOCK_BYTES + length, ZEROS, 0, padded - length).putLong(BLOCK_BYTES + padded, 0)
                .putLong(BLOCK_BYTES + padded + Long.BYTES, length);
        return poly1305.compute(output.address, 2 * TAG_BYTES, ciphertext.address + BLOCK_BYTES,
                padded + 2L * Long.BYTES, tags.address, TAG_BYTES, done);
    }

    /** Takes the same time wherever they differ. */
    private boolean areTagsEqual() {
        ByteBuffer both = tags.buffer;
        return ((both.getLong(0) ^ both.getLong(TAG_BYTES))
                | (both.getLong(Long.BYTES) ^ both.getLong(TAG_BYTES + Long.BYTES))) == 0;
    }

    private static int roundedUp(int length, int unit) {
        return (length + unit - 1) & -unit;
    }
}
