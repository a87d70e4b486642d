package io.meshd.protocol.invitation;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Locale;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The secret that decides who the administrators of a mesh are, in a form to keep on paper: 30 letters and digits in
 * groups of five, of which the last four are a check. Upper case, spaces and the digits 0, 1 and 8, which people read
 * for letters, do no harm.
 */
public final class RecoveryLine {
    private static final byte[] DOMAIN = "meshd recovery v1".getBytes(StandardCharsets.US_ASCII);
    private static final String ALPHABET = "abcdefghijklmnopqrstuvwxyz234567";
    private static final int SECRET_BYTES = 16;
    private static final int SECRET_CHARACTERS = 26;
    private static final int CHARACTERS = 30;
    private static final int CHARACTER_BITS = 5;
    private static final int GROUP = 5;

    private final byte[] secret;

    private RecoveryLine(byte[] secret) {
        this.secret = secret;
    }

    /** Makes a new one. {@code random} must be a cryptographic generator. */
    public static RecoveryLine generate(RandomGenerator random) {
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(secret);
        return new RecoveryLine(secret);
    }

    /** The secret that somebody has typed; null if a character is missing or wrong. */
    public static @Nullable RecoveryLine parse(String typed) {
        String text = typed.toLowerCase(Locale.ROOT).replaceAll("[\\s-]", "").replace('0', 'o').replace('1', 'l')
                .replace('8', 'b');
        byte[] secret = new byte[SECRET_BYTES];
        if (text.length() != CHARACTERS) {
            return null;
        }
        for (int i = 0; i < SECRET_CHARACTERS; i++) {
            int value = ALPHABET.indexOf(text.charAt(i));
            for (int bit = 0; bit < CHARACTER_BITS; bit++) {
                int at = i * CHARACTER_BITS + bit;
                if (value < 0) {
                    return null;
                }
                if (((value >>> (CHARACTER_BITS - 1 - bit)) & 1) != 0 && at < SECRET_BYTES * Byte.SIZE) {
                    secret[at / Byte.SIZE] |= (byte) (0x80 >>> (at % Byte.SIZE));
                }
            }
        }
        RecoveryLine line = new RecoveryLine(secret);
        return line.characters().equals(text) ? line : null;
    }

    /** The line for the paper. */
    public String text() {
        return characters().replaceAll("(.{" + GROUP + "})(?=.)", "$1-");
    }

    private String characters() {
        return letters(secret, SECRET_CHARACTERS) + letters(digest(secret), CHARACTERS - SECRET_CHARACTERS);
    }

    private static String letters(byte[] bytes, int count) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < count; i++) {
            int value = 0;
            for (int bit = 0; bit < CHARACTER_BITS; bit++) {
                int at = i * CHARACTER_BITS + bit;
                boolean isSet = at < bytes.length * Byte.SIZE
                        && (bytes[at / Byte.SIZE] & (0x80 >>> (at % Byte.SIZE))) != 0;
                value = (value << 1) | (isSet ? 1 : 0);
            }
            text.append(ALPHABET.charAt(value));
        }
        return text.toString();
    }

    private static byte[] digest(byte[] secret) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(DOMAIN);
            return digest.digest(secret);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    /** The key that votes. The caller must destroy it. */
    public Identity identity() {
        byte[] message = Arrays.copyOf(secret, SECRET_BYTES + 1);
        byte[] seed = digest(message);
        try {
            return Identity.ofSeed(seed);
        } finally {
            Arrays.fill(seed, (byte) 0);
            Arrays.fill(message, (byte) 0);
        }
    }

    /** The public half of that key. */
    public PublicKey publicKey() {
        Identity key = identity();
        key.destroy();
        return key.publicKey();
    }

    /** Wipes the secret. */
    public void destroy() {
        Arrays.fill(secret, (byte) 0);
    }

    /** Does not print the secret. */
    @Override
    public String toString() {
        return "RecoveryLine";
    }
}
