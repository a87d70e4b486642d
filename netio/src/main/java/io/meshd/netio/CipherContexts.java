package io.meshd.netio;

import java.lang.foreign.MemorySegment;
import java.nio.ByteOrder;
import java.util.Arrays;
import javax.crypto.SecretKey;
import org.jspecify.annotations.Nullable;

/**
 * OpenSSL's contexts for the last two keys of one cipher and direction. Setting a key is slow, and each relayed packet
 * needs two. The library's copy of a destroyed key is overwritten at the next message with another key.
 */
final class CipherContexts {
    private static final int KEY_BYTES = 32;

    private final OpenSsl.Cipher cipher;
    private final boolean seals;
    private final int nonceBytes;
    /** A key on its way to the library, and the nonce. */
    private final NativeMemory memory;
    private final MemorySegment[] contexts;
    private final @Nullable SecretKey[] keys = new SecretKey[2];
    private int last;

    /** A nonce consists of zeros, and ends with the counter in little-endian order. */
    CipherContexts(OpenSsl.Cipher cipher, boolean seals, int nonceBytes) {
        this.cipher = cipher;
        this.seals = seals;
        this.nonceBytes = nonceBytes;
        this.memory = new NativeMemory(KEY_BYTES + nonceBytes);
        this.contexts = new MemorySegment[]{cipher.newContext(), cipher.newContext()};
        memory.buffer.order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns a context with this key and nonce; 0 if the key was destroyed. */
    @SuppressWarnings("ReferenceEquality")
    long begin(SecretKey key, long counter) {
        if (key.isDestroyed()) {
            return 0;
        }
        if (key != keys[last]) {
            last = 1 - last;
        }
        SecretKey other = keys[1 - last];
        if (other != null && other.isDestroyed()) {
            setKey(1 - last, new byte[KEY_BYTES]);
        }
        if (key != keys[last]) {
            byte[] secret = key.getEncoded();
            if (secret.length == 0) {
                return 0;
            }
            setKey(last, secret);
            keys[last] = key;
        }
        long context = contexts[last].address();
        memory.buffer.putLong(KEY_BYTES + nonceBytes - Long.BYTES, counter);
        return cipher.init(seals, context, 0, 0, memory.address + KEY_BYTES, nonceBytes) ? context : 0;
    }

    /** Passes the secret to the library, and wipes it. */
    private void setKey(int index, byte[] secret) {
        keys[index] = null;
        try {
            memory.buffer.put(0, secret, 0, KEY_BYTES);
            if (!cipher.init(seals, contexts[index].address(), memory.address, secret.length,
                    memory.address + KEY_BYTES, nonceBytes)) {
                throw new IllegalStateException("the library refuses a key");
            }
        } finally {
            Arrays.fill(secret, (byte) 0);
            memory.buffer.put(0, new byte[KEY_BYTES]);
        }
    }
}
