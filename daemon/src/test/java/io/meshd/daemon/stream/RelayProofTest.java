package io.meshd.daemon.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.TunnelKey;
import io.meshd.testing.TestSeeds;
import java.util.Arrays;
import java.util.Base64;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class RelayProofTest {
    private static final TunnelKey RELAY = key(1);

    private static TunnelKey key(int fill) {
        byte[] bytes = new byte[TunnelKey.BYTES];
        Arrays.fill(bytes, (byte) fill);
        return TunnelKey.of(bytes);
    }

    @Test
    void isValidForThisRelayOnly() {
        String value = new RelayProof(RELAY).make(new byte[]{1, 2, 3, 4, 5, 6, 7, 8});

        assertThat(new RelayProof(RELAY).isValid(value)).isTrue();
        assertThat(new RelayProof(key(2)).isValid(value)).isFalse();
    }

    /** With another label or hash, hosts with an earlier version could no longer connect. */
    @Test
    void staysTheSameInAllVersions() {
        assertThat(new RelayProof(RELAY).make(new byte[]{1, 2, 3, 4, 5, 6, 7, 8}))
                .isEqualTo("AQIDBAUGBwgRHuZ8v3D1gA==");
    }

    @Test
    void looksLikeTheKeyOfAnyBrowser() {
        String value = new RelayProof(RELAY).make(new byte[RelayProof.RANDOM_BYTES]);

        assertThat(value).hasSize(24).endsWith("==");
        assertThat(Base64.getDecoder().decode(value)).hasSize(16);
    }

    @Test
    void nothingElseIsValid() {
        RelayProof proof = new RelayProof(RELAY);
        byte[] random = new byte[RelayProof.RANDOM_BYTES];
        String value = proof.make(random);

        assertThat(proof.isValid(null)).isFalse();
        assertThat(proof.isValid("")).isFalse();
        assertThat(proof.isValid("*".repeat(24))).isFalse();
        assertThat(proof.isValid("A".repeat(24))).isFalse();
        assertThat(proof.isValid(value + "=")).isFalse();
        byte[] decoded = Base64.getDecoder().decode(value);
        for (int bit = 0; bit < decoded.length * Byte.SIZE; bit++) {
            byte[] changed = decoded.clone();
            changed[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
            assertThat(proof.isValid(Base64.getEncoder().encodeToString(changed))).as("bit %d", bit).isFalse();
        }
        Random source = new Random(TestSeeds.varied(3));
        for (int i = 0; i < 10_000; i++) {
            byte[] guess = new byte[16];
            source.nextBytes(guess);
            assertThat(proof.isValid(Base64.getEncoder().encodeToString(guess))).isFalse();
        }
    }
}
