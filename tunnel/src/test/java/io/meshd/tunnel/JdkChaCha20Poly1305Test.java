package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelVectors.hex;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.PacketCipher;
import io.meshd.testing.TestSeeds;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.SplittableRandom;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.params.KeyParameter;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Compares with the JDK's own construction, with Bouncy Castle's Poly1305, and with Wycheproof's vectors. */
class JdkChaCha20Poly1305Test {
    /** Random bytes hardly ever carry across a limb, or reach the modulus. */
    private static final long[] EDGES = {0, 0, 0, 1, 2, 4, 5, -1, -1, -1, -2, -3, -4, -5, -6, Long.MIN_VALUE,
            Long.MAX_VALUE};

    private final SplittableRandom random = TestSeeds.random(1);

    private byte[] limbs(int count) {
        ByteBuffer bytes = ByteBuffer.allocate(count * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        while (bytes.hasRemaining()) {
            bytes.putLong(random.nextInt(8) == 0 ? random.nextLong() : EDGES[random.nextInt(EDGES.length)]);
        }
        return bytes.array();
    }

    @Test
    void poly1305AgreesWhereLimbsOverflow() {
        Poly1305 own = new Poly1305();
        var judge = new org.bouncycastle.crypto.macs.Poly1305();
        byte[] tag = new byte[16];
        byte[] expected = new byte[16];
        for (int i = 0; i < 300_000; i++) {
            byte[] key = limbs(4);
            byte[] message = limbs(2 * random.nextInt(6));
            own.begin(key);
            own.update(message, 0, message.length);
            own.finish(tag, 0);
            judge.init(new KeyParameter(key));
            judge.update(message, 0, message.length);
            judge.doFinal(expected, 0);
            assertThat(tag).isEqualTo(expected);
        }
    }

    @Test
    void agreesAtEachLengthAndRefusesEachChange() throws GeneralSecurityException {
        PacketCipher own = new JdkChaCha20Poly1305();
        Cipher judge = Cipher.getInstance("ChaCha20-Poly1305");
        for (int length = 0; length < 2_200; length++) {
            SecretKey key = new SecretKeySpec(limbs(4), "ChaCha20");
            long counter = random.nextLong();
            int padding = random.nextInt(16);
            byte[] in = new byte[3 + length];
            random.nextBytes(in);
            byte[] padded = Arrays.copyOfRange(in, 3, in.length + padding);
            judge.init(Cipher.ENCRYPT_MODE, key,
                    new IvParameterSpec(
                            ByteBuffer.allocate(12).order(ByteOrder.LITTLE_ENDIAN).putLong(4, counter).array()));
            byte[] expected = judge.doFinal(padded);
            byte[] sealed = new byte[5 + expected.length];
            byte[] opened = new byte[padded.length];

            assertThat(own.seal(key, counter, in, 3, length, padding, sealed, 5)).isEqualTo(expected.length);
            assertThat(sealed).endsWith(expected);
            assertThat(own.open(key, counter, sealed, 5, expected.length, opened, 0)).isEqualTo(padded.length);
            assertThat(opened).isEqualTo(padded);
            assertThat(own.open(key, counter, sealed, 5, random.nextInt(expected.length), opened, 0))
                    .isEqualTo(PacketCipher.REFUSED);
            sealed[random.nextInt(5, sealed.length)] ^= (byte) (1 << random.nextInt(8));
            assertThat(own.open(key, counter, sealed, 5, expected.length, opened, 0)).isEqualTo(PacketCipher.REFUSED);
        }
    }

    @Test
    void agreesWithWycheproof() {
        int valid = 0;
        int forged = 0;
        for (JsonNode test : TunnelVectors.wycheproof("chacha20_poly1305_test.json")) {
            byte[] nonce = hex(test, "iv");
            if (nonce.length != 12) {
                continue; // packets have no other
            }
            // The JDK refuses to encrypt twice in a row with one key and nonce, which some vectors share.
            JdkChaCha20Poly1305 own = new JdkChaCha20Poly1305();
            SecretKey key = new SecretKeySpec(hex(test, "key"), "ChaCha20");
            byte[] associated = hex(test, "aad");
            byte[] message = hex(test, "msg");
            byte[] expected = Blake2s.concat(hex(test, "ct"), hex(test, "tag"));
            byte[] opened = new byte[message.length];
            int length = own.open(key, nonce, associated, expected, 0, expected.length, opened, 0);
            if (test.get("result").asString().equals("valid")) {
                byte[] sealed = new byte[expected.length];
                assertThat(own.seal(key, nonce, associated, message, 0, message.length, 0, sealed, 0))
                        .isEqualTo(sealed.length);
                assertThat(sealed).as(test.toString()).isEqualTo(expected);
                assertThat(length).as(test.toString()).isEqualTo(message.length);
                assertThat(opened).as(test.toString()).isEqualTo(message);
                valid++;
            } else {
                assertThat(length).as(test.toString()).isEqualTo(PacketCipher.REFUSED);
                assertThat(opened).as("no plaintext is written").isEqualTo(new byte[message.length]);
                forged++;
            }
        }
        assertThat(valid).isEqualTo(256);
        assertThat(forged).isEqualTo(60);
    }
}
