package io.meshd.netio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.protocol.PacketCipher;
import io.meshd.testing.TestSeeds;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares OpenSSL's ciphers with the JDK's. */
class NativeCipherTest {
    private static final int TAG = 16;

    private final SplittableRandom random = TestSeeds.random(7);

    @BeforeEach
    void needsTheLibrary() {
        assumeTrue(NativeCipher.library() != null, "this host has no libcrypto.so.3");
    }

    private SecretKey key(String algorithm) {
        byte[] secret = new byte[32];
        random.nextBytes(secret);
        return new SecretKeySpec(secret, algorithm.startsWith("AES") ? "AES" : "ChaCha20");
    }

    private static byte[] byJdk(String algorithm, SecretKey key, long counter, byte[] plain)
            throws GeneralSecurityException {
        byte[] nonce = ByteBuffer.allocate(12).order(ByteOrder.LITTLE_ENDIAN).putLong(4, counter).array();
        boolean aes = algorithm.startsWith("AES");
        Cipher cipher = Cipher.getInstance(aes ? "AES/GCM/NoPadding" : algorithm);
        cipher.init(Cipher.ENCRYPT_MODE, key, aes ? new GCMParameterSpec(128, nonce) : new IvParameterSpec(nonce));
        return cipher.doFinal(plain);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ChaCha20-Poly1305", "AES-256-GCM"})
    void sealsAndOpensAsTheJdkDoesWhateverTheLength(String algorithm) throws GeneralSecurityException {
        PacketCipher cipher = NativeCipher.of(algorithm);
        SecretKey[] keys = {key(algorithm), key(algorithm)};
        for (int length : IntStream.concat(IntStream.of(65_455, 9_000), IntStream.rangeClosed(0, 1_600)).toArray()) {
            SecretKey key = keys[length % 2];
            byte[] in = new byte[length + 11];
            random.nextBytes(in);
            int padding = random.nextBoolean() ? (16 - length % 16) % 16 : 0;
            byte[] plain = Arrays.copyOf(Arrays.copyOfRange(in, 11, in.length), length + padding);
            byte[] out = new byte[5 + plain.length + TAG];

            int sealed = cipher.seal(key, length, in, 11, length, padding, out, 5);

            assertThat(sealed).isEqualTo(plain.length + TAG);
            assertThat(Arrays.copyOfRange(out, 5, out.length)).isEqualTo(byJdk(algorithm, key, length, plain));
            byte[] opened = new byte[3 + plain.length];
            assertThat(cipher.open(key, length, out, 5, sealed, opened, 3)).isEqualTo(plain.length);
            assertThat(Arrays.copyOfRange(opened, 3, opened.length)).isEqualTo(plain);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"ChaCha20-Poly1305", "AES-256-GCM"})
    void refusesWhatWasChangedAndGoesOn(String algorithm) {
        PacketCipher cipher = NativeCipher.of(algorithm);
        SecretKey key = key(algorithm);
        byte[] sealed = new byte[100 + TAG];
        cipher.seal(key, 1, new byte[100], 0, 100, 0, sealed, 0);

        for (int i = 0; i < sealed.length; i++) {
            sealed[i] ^= 1;
            assertThat(cipher.open(key, 1, sealed, 0, sealed.length, new byte[100], 0)).isEqualTo(-1);
            sealed[i] ^= 1;
        }
        assertThat(cipher.open(key, 2, sealed, 0, sealed.length, new byte[100], 0)).as("another counter").isEqualTo(-1);
        assertThat(cipher.open(key(algorithm), 1, sealed, 0, sealed.length, new byte[100], 0)).isEqualTo(-1);
        assertThat(cipher.open(key, 1, sealed, 0, TAG - 1, new byte[100], 0)).as("shorter than a tag").isEqualTo(-1);
        assertThat(cipher.open(key, 1, sealed, 0, sealed.length, new byte[100], 0)).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ChaCha20-Poly1305", "AES-256-GCM"})
    void usesTheRightKeyWhileKeysAlternateAndEnd(String algorithm) throws GeneralSecurityException {
        PacketCipher cipher = NativeCipher.of(algorithm);
        SecretKey[] keys = {key(algorithm), key(algorithm), key(algorithm)};
        byte[] plain = new byte[40];
        byte[] sealed = new byte[plain.length + TAG];
        for (int counter = 0; counter < 300; counter++) {
            if (random.nextInt(4) == 0) {
                Wiped ended = new Wiped();
                cipher.seal(ended, counter, plain, 0, plain.length, 0, sealed, 0);
                cipher.open(ended, counter, sealed, 0, sealed.length, plain, 0);
                ended.destroy();
            }
            int sealing = random.nextInt(keys.length);
            int opening = random.nextInt(keys.length);

            cipher.seal(keys[sealing], counter, plain, 0, plain.length, 0, sealed, 0);

            assertThat(sealed).isEqualTo(byJdk(algorithm, keys[sealing], counter, plain));
            assertThat(cipher.open(keys[opening], counter, sealed, 0, sealed.length, plain, 0))
                    .isEqualTo(opening == sealing ? plain.length : -1);
        }
    }

    @Test
    void setsTheTwoKeysOfRelayedPacketsOnce() {
        PacketCipher cipher = NativeCipher.of("AES-256-GCM");
        Wiped[] keys = {new Wiped(), new Wiped()};

        for (int counter = 0; counter < 10; counter++) {
            cipher.seal(keys[counter % 2], counter, new byte[16], 0, 16, 0, new byte[32], 0);
        }

        assertThat(keys).extracting(key -> key.reads).containsExactly(1, 1);
    }

    @Test
    void usesNoKeyThatWasDestroyed() {
        PacketCipher cipher = NativeCipher.of("ChaCha20-Poly1305");
        Wiped key = new Wiped();
        byte[] sealed = new byte[16 + TAG];
        assertThat(cipher.seal(key, 1, new byte[16], 0, 16, 0, sealed, 0)).isEqualTo(32);
        assertThat(cipher.open(key, 1, sealed, 0, 32, new byte[16], 0)).isEqualTo(16);

        key.destroy();

        assertThat(cipher.seal(key, 2, new byte[16], 0, 16, 0, new byte[32], 0)).isEqualTo(-1);
        assertThat(cipher.open(key, 1, sealed, 0, 32, new byte[16], 0)).isEqualTo(-1);
    }

    private static final class Wiped implements SecretKey {
        private static final long serialVersionUID = 1;
        private boolean destroyed;
        private int reads;

        @Override
        public String getAlgorithm() {
            return "ChaCha20";
        }

        @Override
        public String getFormat() {
            return "RAW";
        }

        @Override
        public byte[] getEncoded() {
            reads++;
            return new byte[32];
        }

        @Override
        public void destroy() {
            destroyed = true;
        }

        @Override
        public boolean isDestroyed() {
            return destroyed;
        }
    }
}
