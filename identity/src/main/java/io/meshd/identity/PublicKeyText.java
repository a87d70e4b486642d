package io.meshd.identity;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Recognises the forms in which operators give a public key, and checks the key. */
public sealed interface PublicKeyText {
    /** 32 bytes in hexadecimal, as some programs show keys. */
    Pattern HEXADECIMAL = Pattern.compile("(0x)?([0-9a-fA-F]{2}:?){32}");

    /** The forms that a key may have. */
    enum Form {
        /** {@code ssh-ed25519 <base64> <comment>}. */
        OPENSSH,
        /**
         * Base64 of 32 bytes. An X25519 key looks the same, so the answer to the operator should say how the text was
         * understood.
         */
        BASE64,
        /** 52 characters of base32. */
        PEER_ID
    }

    /**
     * A sound key.
     *
     * @param comment the comment of an OpenSSH line; else empty
     */
    record Recognised(PublicKey key, Form form, String comment) implements PublicKeyText {}

    /** The text is not a key, or the key is not sound. {@code message} says what was expected. */
    record Refused(String message) implements PublicKeyText {}

    /** Reads one key, or the content of a file with one key and {@code #} comments. */
    static PublicKeyText parse(String text) {
        List<String> lines = KeyLine.unbroken(FileText.unquoted(text)).lines()
                .map(line -> KeyLine.withoutPrompt(FileText.unquoted(line)))
                .filter(line -> !line.isEmpty() && !line.startsWith("#")).distinct().toList();
        String foreign = lines.isEmpty() ? null : UnsupportedKeyFormat.line(lines.getFirst());
        if (foreign != null) {
            return new Refused(foreign);
        }
        if (lines.size() != 1) {
            return new Refused("expected one key, not " + lines.size() + " lines"
                    + (lines.isEmpty() ? "" : ": give a single line, in quotes"));
        }
        // When people copy a key by marking it, they often miss the algorithm. The base64 contains it too.
        String line = lines.getFirst().startsWith(KeyLine.BEGINNING)
                ? OpenSshKey.ALGORITHM + " " + lines.getFirst()
                : lines.getFirst();
        PublicKey peerId = PublicKey.ofPeerId(line.toLowerCase(Locale.ROOT));
        if (peerId != null) {
            return checked(peerId, Form.PEER_ID, "");
        }
        byte[] bytes = Base64Text.decode(line, PublicKey.BYTES);
        if (bytes != null) {
            return checked(PublicKey.of(bytes), Form.BASE64, "");
        }
        if (KeyLine.isAlgorithm(KeyLine.split(line)[0])) {
            return switch (OpenSshKey.parse(line)) {
                case Parsed.Valid(OpenSshKey(var key, var comment)) -> checked(key, Form.OPENSSH, comment);
                case Parsed.Invalid<OpenSshKey> invalid -> new Refused(invalid.message());
            };
        }
        return new Refused(expected(line));
    }

    private static PublicKeyText checked(PublicKey key, Form form, String comment) {
        KeyCheck.Weakness weakness = KeyCheck.weakness(key);
        if (weakness == null) {
            return new Recognised(key, form, comment);
        }
        // Most WireGuard keys are not valid Ed25519 keys, and nothing else distinguishes them.
        return new Refused(form == Form.BASE64 && weakness != KeyCheck.Weakness.SMALL_ORDER
                ? "this is not the key of a meshd host; for a WireGuard device use `meshd peer add NAME --wireguard "
                        + "KEY`"
                : "the key " + weakness.text() + "; no program creates such Ed25519 keys");
    }

    private static String expected(String line) {
        if (line.startsWith("meshd://")) {
            return "this is an invitation, not a key: use `meshd join`";
        }
        if (HEXADECIMAL.matcher(line).matches()) {
            return "this key is in hexadecimal; expected the line that `meshd export` prints on that host";
        }
        if (line.contains("SHA256:")) {
            return "this is a fingerprint, not a key; expected the line that `meshd export` prints on that host";
        }
        return "expected \"ssh-ed25519 <base64> <name>\", base64 of 32 bytes, or a peer_id of 52 characters";
    }
}
