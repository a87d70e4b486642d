package io.meshd.netio;

import io.meshd.protocol.PacketCipher;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts with an authenticated cipher of the host's OpenSSL 3. Nonces have 12 bytes: four zero bytes and
 * a little-endian counter.
 *
 * <p>Belongs to one thread.
 */
public final class NativeCipher implements PacketCipher {
    private static final int TAG_BYTES = 16;
    private static final int NONCE_BYTES = 12;

    private static final int CONTENT_BYTES_MAX = 65_536;
    private static final byte[] ZEROS = new byte[TAG_BYTES];

    // The native memory: number of bytes that the library has processed, tag, an array of two OSSL_PARAM
    // (openssl/core.h), of which the first describes the tag and the second ends the array, and its name.
    private static final int TAG_AT = Long.BYTES;

    private static final int PARAMETERS_AT = TAG_AT + TAG_BYTES;
    private static final int PARAMETER_BYTES = 40;
    private static final int TYPE_AT = 8;
    private static final int DATA_AT = 16;
    private static final int SIZE_AT = 24;
    private static final int NAME_AT = PARAMETERS_AT + 2 * PARAMETER_BYTES;

    private static final String TAG_NAME = "tag";
    private static final int OSSL_PARAM_OCTET_STRING = 5;

    private final OpenSsl.Cipher cipher;
    private final CipherContexts sealing;
    private final CipherContexts opening;
    private final NativeMemory memory = new NativeMemory(NAME_AT + Long.BYTES);
    private final NativeMemory content = new NativeMemory(CONTENT_BYTES_MAX);
    private final long done = memory.address;
    private final long tag = memory.address + TAG_AT;
    private final long parameters = memory.address + PARAMETERS_AT;

    /**
     * Creates a cipher for one thread. {@link #library()} must not be null.
     *
     * @param algorithm its name in OpenSSL; it must have a key of 32 bytes, a nonce of 12 and a tag of 16
     * @throws IllegalArgumentException if the library does not have it
     */
    public static PacketCipher of(String algorithm) {
        return algorithm.equals("ChaCha20-Poly1305") ? new NativeChaCha20Poly1305() : new NativeCipher(algorithm);
    }

    private NativeCipher(String algorithm) {
        cipher = new OpenSsl.Cipher(algorithm);
        sealing = new CipherContexts(cipher, true, NONCE_BYTES);
        opening = new CipherContexts(cipher, false, NONCE_BYTES);
        memory.buffer.put(NAME_AT, TAG_NAME.getBytes(StandardCharsets.US_ASCII))
                .putLong(PARAMETERS_AT, memory.address + NAME_AT)
                .putInt(PARAMETERS_AT + TYPE_AT, OSSL_PARAM_OCTET_STRING)
                .putLong(PARAMETERS_AT + DATA_AT, tag).putLong(PARAMETERS_AT + SIZE_AT, TAG_BYTES);
    }

    /** The version of the host's library, such as "OpenSSL 3.0.17 1 Jul 2025"; null if there is no library. */
    public static @Nullable String library() {
        try {
            return NativeAccess.isAvailable() ? OpenSsl.version() : null;
        } catch (LinkageError _) {
            return null;
        }
    }

    @Override
    public int seal(SecretKey key, long counter, byte[] in, int offset, int length, int padding, byte[] out,
            int outOffset) {
        try {
            long context = sealing.begin(key, counter);
            if (context == 0) {
                return REFUSED;
            }
            int padded = length + padding;
            content.buffer.put(0, in, offset, length).put(length, ZEROS, 0, padding);
            if (!process(context, padded) || !cipher.get(context, parameters)) {
                throw new IllegalStateException("sealing cannot fail");
            }
            content.buffer.get(0, out, outOffset, padded);
            memory.buffer.get(TAG_AT, out, outOffset + padded, TAG_BYTES);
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
            content.buffer.put(0, in, offset, plain);
            memory.buffer.put(TAG_AT, in, offset + plain, TAG_BYTES);
            if (!cipher.set(context, parameters) || !process(context, plain)) {
                return REFUSED;
            }
            content.buffer.get(0, out, outOffset, plain);
            return plain;
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    private boolean process(long context, int length) {
        return (length == 0 || cipher.update(context, content.address, content.address, length, done))
                && cipher.finish(context, tag, TAG_BYTES, done);
    }
}
