package io.meshd.netio;

import io.meshd.protocol.PacketCipher;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.ref.Reference;
import java.nio.ByteOrder;
import java.util.Arrays;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts with an authenticated cipher of the host's OpenSSL 3. Nonces have 12 bytes: four zero bytes and
 * a little-endian counter.
 *
 * <p>Belongs to one thread. It passes a key to the library only if the last call used another one. The library keeps a
 * copy of the last key until then.
 */
public final class NativeCipher implements PacketCipher {
    private static final int TAG_BYTES = 16;
    private static final int NONCE_BYTES = 12;
    private static final int NONCE_COUNTER_OFFSET = 4;
    private static final ValueLayout.OfLong COUNTER = ValueLayout.JAVA_LONG_UNALIGNED
            .withOrder(ByteOrder.LITTLE_ENDIAN);

    // The native memory: nonce, number of bytes that the library has processed, tag, and an array of two OSSL_PARAM
    // (openssl/core.h), of which the first describes the tag and the second ends the array.
    private static final int DONE_AT = 16;
    private static final int TAG_AT = 24;
    private static final int PARAMETERS_AT = TAG_AT + TAG_BYTES;
    private static final int PARAMETER_BYTES = 40;
    private static final int TYPE_AT = 8;
    private static final int DATA_AT = 16;
    private static final int SIZE_AT = 24;
    private static final int NAME_AT = PARAMETERS_AT + 2 * PARAMETER_BYTES;
    private static final String TAG_NAME = "tag";
    private static final int OSSL_PARAM_OCTET_STRING = 5;

    private final OpenSsl.Cipher cipher;
    private final MemorySegment sealing;
    private final MemorySegment opening;
    private final MemorySegment memory = Arena.ofAuto().allocate(NAME_AT + Long.BYTES, Long.BYTES);
    private final long nonce = memory.address();
    private final long done = nonce + DONE_AT;
    private final MemorySegment tag = memory.asSlice(TAG_AT, TAG_BYTES);
    private final MemorySegment parameters = memory.asSlice(PARAMETERS_AT, 2 * PARAMETER_BYTES);
    private final HeapMemory input = new HeapMemory();
    private final HeapMemory output = new HeapMemory();
    private @Nullable SecretKey sealingKey;
    private @Nullable SecretKey openingKey;

    /** The array that a caller used last, which is mostly the one that it uses next. */
    private static final class HeapMemory {
        private byte[] array = {};
        private MemorySegment whole = MemorySegment.ofArray(array);

        @SuppressWarnings("ReferenceEquality")
        MemorySegment slice(byte[] of, int offset, int length) {
            if (of != array) {
                array = of;
                whole = MemorySegment.ofArray(of);
            }
            return whole.asSlice(offset, length);
        }
    }

    /**
     * Creates a cipher for one thread. {@link #library()} must not be null.
     *
     * @param algorithm its name in OpenSSL; it must have a key of 32 bytes, a nonce of 12 and a tag of 16
     * @throws IllegalArgumentException if the library does not have it
     */
    public NativeCipher(String algorithm) {
        cipher = new OpenSsl.Cipher(algorithm);
        sealing = cipher.newContext();
        opening = cipher.newContext();
        memory.setString(NAME_AT, TAG_NAME);
        memory.set(ValueLayout.JAVA_LONG, PARAMETERS_AT, nonce + NAME_AT);
        memory.set(ValueLayout.JAVA_INT, PARAMETERS_AT + TYPE_AT, OSSL_PARAM_OCTET_STRING);
        memory.set(ValueLayout.JAVA_LONG, PARAMETERS_AT + DATA_AT, nonce + TAG_AT);
        memory.set(ValueLayout.JAVA_LONG, PARAMETERS_AT + SIZE_AT, TAG_BYTES);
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
        if (key.isDestroyed() || !begin(true, key, counter)) {
            return REFUSED;
        }
        int padded = length + padding;
        MemorySegment target = output.slice(out, outOffset, padded + TAG_BYTES);
        MemorySegment source = target;
        if (padding == 0) {
            source = input.slice(in, offset, length);
        } else {
            // Encrypts in place, which the library allows. One call for content and padding is faster than two.
            System.arraycopy(in, offset, out, outOffset, length);
            Arrays.fill(out, outOffset + length, outOffset + padded, (byte) 0);
        }
        try {
            long context = sealing.address();
            if ((padded > 0 && !cipher.update(context, target, done, source, padded))
                    || !cipher.finish(context, tag, done) || !cipher.get(context, parameters)) {
                throw new IllegalStateException("sealing cannot fail");
            }
            MemorySegment.copy(tag, 0, target, padded, TAG_BYTES);
            return padded + TAG_BYTES;
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    @Override
    public int open(SecretKey key, long counter, byte[] in, int offset, int length, byte[] out, int outOffset) {
        int plain = length - TAG_BYTES;
        if (plain < 0 || key.isDestroyed() || !begin(false, key, counter)) {
            return REFUSED;
        }
        try {
            long context = opening.address();
            if (plain > 0 && !cipher.update(context, output.slice(out, outOffset, plain), done,
                    input.slice(in, offset, plain), plain)) {
                return REFUSED;
            }
            tag.copyFrom(input.slice(in, offset + plain, TAG_BYTES));
            return cipher.set(context, parameters) && cipher.finish(context, tag, done) ? plain : REFUSED;
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /** Sets the nonce, and the key if the last call used another one; returns false if the key was destroyed. */
    @SuppressWarnings("ReferenceEquality")
    private boolean begin(boolean seals, SecretKey key, long counter) {
        memory.set(COUNTER, NONCE_COUNTER_OFFSET, counter);
        long context = seals ? sealing.address() : opening.address();
        if (key == (seals ? sealingKey : openingKey)) {
            return cipher.init(seals, context, MemorySegment.NULL, 0, nonce, NONCE_BYTES);
        }
        byte[] secret = key.getEncoded();
        if (secret.length == 0) {
            return false;
        }
        if (seals) {
            sealingKey = null;
        } else {
            openingKey = null;
        }
        try {
            if (!cipher.init(seals, context, MemorySegment.ofArray(secret), secret.length, nonce, NONCE_BYTES)) {
                throw new IllegalStateException("the library refuses a key");
            }
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
        if (seals) {
            sealingKey = key;
        } else {
            openingKey = key;
        }
        return true;
    }
}
