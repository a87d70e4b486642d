package io.meshd.identity;

import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes secrets from messages. Messages quote operators' input and files, which may contain a private key, a
 * preshared key or a token in the wrong place.
 *
 * <p>Secrets are recognised by their form. Public keys in base64 have the same form and are hidden too; peer_ids,
 * fingerprints and the lines of OpenSSH keys are not hidden.
 */
public final class SecretText {
    /** The text that replaces a secret. */
    public static final String HIDDEN = "[not shown]";

    // Words of base64 in both alphabets. Fingerprints are base64 too, but are excluded.
    private static final Pattern CANDIDATE = Pattern.compile(
            "meshd://[\\w-]{8,}+|(?<![\\w+/-])(?<!SHA256:)[\\w+/-]{32,}+={0,2}");
    private static final Pattern HEX_KEY = Pattern.compile("[0-9a-fA-F]{64}");
    // Words in file names seldom mix all three kinds of characters over such a length.
    private static final Pattern RANDOM = Pattern.compile(
            "(?=[^/]*[a-z])(?=[^/]*[A-Z])(?=[^/]*[0-9])[^/]{20,}");
    /** A user and a password in an address, as in {@code http://user:password@proxy:3128}, but not in its syntax. */
    private static final Pattern PASSWORD = Pattern.compile(
            "(?!\\[USER:PASSWORD@])"
                    + "(?:(?<=://)[^\\s/\"'@:,]+:[^\\s\"',]*@|(?<![^\\s/\"'=])[^\\s/\"'@:=]+:[^\\s/\"'@]*@)");
    /** The same for a text that contains only an address: the password may contain any character. */
    private static final Pattern WHOLE = Pattern.compile("(?s)^([a-zA-Z]+://)?[^@:]*:.*@");
    /** The beginning of every OpenSSH public key, which encodes the algorithm. */
    private static final String PUBLIC = "AAAAC3NzaC1lZDI1NTE5";

    private SecretText() {}

    /** Replaces everything that may be a secret by {@link #HIDDEN}. */
    public static String hide(String text) {
        return CANDIDATE.matcher(PASSWORD.matcher(text).replaceAll(HIDDEN + "@"))
                .replaceAll(found -> isSecret(found) ? HIDDEN : "$0");
    }

    /** Replaces user and password in an address by {@link #HIDDEN}. */
    public static String withoutPassword(String address) {
        Matcher found = WHOLE.matcher(address);
        return found.find()
                ? Objects.requireNonNullElse(found.group(1), "") + HIDDEN + "@" + address.substring(found.end())
                : address;
    }

    private static boolean isSecret(MatchResult found) {
        String word = found.group();
        if (word.startsWith(PUBLIC)) {
            return false;
        }
        // Only base64 ends with "=".
        return word.startsWith("meshd://") || word.endsWith("=") || HEX_KEY.matcher(word).matches()
                || Pattern.compile("/").splitAsStream(word).anyMatch(part -> RANDOM.matcher(part).matches());
    }
}
