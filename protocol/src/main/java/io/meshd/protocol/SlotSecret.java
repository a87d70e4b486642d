package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelPrivateKey;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.bouncycastle.crypto.InvalidCipherTextException;
import org.bouncycastle.crypto.digests.Blake2sDigest;
import org.bouncycastle.crypto.modes.ChaCha20Poly1305;
import org.bouncycastle.crypto.params.AEADParameters;
import org.bouncycastle.crypto.params.KeyParameter;
import org.jspecify.annotations.Nullable;

/** A secret from which the place of a value in the DHT follows, and the keys that encrypt it. Immutable. */
public final class SlotSecret {

    public static final int BYTES = 32;

    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;

    /** What {@link #seal} adds to a message. */
    public static final int OVERHEAD_BYTES = NONCE_BYTES + TAG_BYTES;

    private final byte[] key;

    private SlotSecret(byte[] key) {
        this.key = key;
    }

    /** Copies {@link #BYTES} bytes; null if there are more or fewer. */
    public static @Nullable SlotSecret of(byte[] bytes) {
        return bytes.length == BYTES ? new SlotSecret(bytes.clone()) : null;
    }

    public static SlotSecret generate(RandomGenerator random) {
        byte[] key = new byte[BYTES];
        random.nextBytes(key);
        return new SlotSecret(key);
    }

    /** The secret that only these two can compute, by one curve operation. Null if the other key is of low order. */
    public static @Nullable SlotSecret between(Identity own, PublicKey other) {
        TunnelPrivateKey scalar = own.tunnelPrivateKey();
        byte[] shared = scalar.agree(other.tunnelKey());
        scalar.destroy();
        if (shared == null) {
            return null;
        }
        SlotSecret secret = new SlotSecret(shared).derive("meshd dht pair v1", new byte[0]);
        Arrays.fill(shared, (byte) 0);
        return secret;
    }

    /** Another secret, which tells nothing of this one: keyed BLAKE2s (RFC 7693) of the label, a zero and the input. */
    public SlotSecret derive(String label, byte[] input) {
        byte[] message = new WireWriter(2 * BYTES).array(label.getBytes(StandardCharsets.US_ASCII)).u8(0).array(input)
                .toArray();
        Blake2sDigest digest = new Blake2sDigest(key, BYTES, null, null);
        digest.update(message, 0, message.length);
        byte[] derived = new byte[BYTES];
        digest.doFinal(derived, 0);
        digest.clearKey();
        return new SlotSecret(derived);
    }

    /** Returns a random nonce, and the message encrypted with ChaCha20-Poly1305 (RFC 8439). */
    public Bytes seal(byte[] message, RandomGenerator random) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        byte[] sealed = Objects.requireNonNull(transform(true, nonce, message));
        return Bytes.copyOf(new WireWriter(message.length + OVERHEAD_BYTES).array(nonce).array(sealed).toArray());
    }

    /** Returns the message; null unless it was sealed with this secret. */
    public byte @Nullable [] open(Bytes sealed) {
        byte[] bytes = sealed.toArray();
        return bytes.length < OVERHEAD_BYTES
                ? null
                : transform(false, Arrays.copyOf(bytes, NONCE_BYTES),
                        Arrays.copyOfRange(bytes, NONCE_BYTES, bytes.length));
    }

    private byte @Nullable [] transform(boolean encrypts, byte[] nonce, byte[] input) {
        ChaCha20Poly1305 cipher = new ChaCha20Poly1305();
        cipher.init(encrypts, new AEADParameters(new KeyParameter(key), TAG_BYTES * Byte.SIZE, nonce));
        byte[] output = new byte[cipher.getOutputSize(input.length)];
        try {
            cipher.doFinal(output, cipher.processBytes(input, 0, input.length, output, 0));
            return output;
        } catch (InvalidCipherTextException _) {
            return null;
        }
    }

    public byte[] copyOfBytes() {
        return key.clone();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SlotSecret secret && MessageDigest.isEqual(key, secret.key);
    }

    /** Constant on purpose: a hash of the secret would reveal something about it. */
    @Override
    public int hashCode() {
        return 0;
    }

    @Override
    public String toString() {
        return "SlotSecret";
    }
}
