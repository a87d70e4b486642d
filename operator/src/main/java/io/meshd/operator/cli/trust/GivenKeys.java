package io.meshd.operator.cli.trust;

import io.meshd.config.WrittenKeys;
import io.meshd.config.files.ArgumentFile;
import io.meshd.config.files.FileException;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Fault;
import io.meshd.identity.FileText;
import io.meshd.identity.NodeName;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.Parsed;
import io.meshd.identity.PublicKey;
import io.meshd.identity.PublicKeyText;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads the keys given to {@code meshd trust}: as arguments, in files or pipes, or on standard input. */
public final class GivenKeys {
    public static final String PUB = ".pub";
    private static final int FILE_MAX_BYTES = 64 * 1024;
    /** Base64 of 32 bytes, or a peer_id. */
    private static final Pattern KEY_FORM = Pattern.compile("[A-Za-z0-9+/]{43}=|[a-zA-Z2-7]{52}");
    /**
     * The algorithm that an OpenSSH key begins with. It is an argument of its own if the user did not quote the key.
     */
    private static final Pattern ALGORITHM = Pattern.compile(
            "ssh-(ed25519|rsa|dss)|ecdsa-sha2-[a-z0-9]+|sk-(ssh|ecdsa)-\\S+@openssh\\.com|wireguard-x25519",
            Pattern.CASE_INSENSITIVE);
    private static final Pattern BLANKS = Pattern.compile("\\s+");

    private GivenKeys() {}

    /**
     * One key.
     *
     * @param recognised the key
     * @param fileName   name of the file that contained it; null if it was typed or came through a pipe
     * @param entry      the text as a trust entry, with its options; null if it is not valid as one
     */
    record Given(PublicKeyText.Recognised recognised, @Nullable String fileName,
            AuthorizedKey.@Nullable Member entry) {}

    /**
     * Returns one text for each key. The words of an unquoted OpenSSH key are joined, and a file with several keys, such
     * as OpenSSH's authorized_keys, counts as its lines.
     */
    static List<String> texts(Invocation invocation) throws CommandException, IOException {
        List<String> words = invocation.arguments();
        if (words.stream().anyMatch(GivenKeys::isAlgorithm)) {
            return List.of(String.join(" ", words));
        }
        List<String> texts = new ArrayList<>();
        for (String word : words) {
            List<String> lines = word.equals("-") || isKeyLike(word) ? List.of() : lines(invocation.path(word));
            texts.addAll(lines.size() > 1 ? lines : List.of(word));
        }
        return List.copyOf(texts);
    }

    /** Returns the lines of a file if each is a key; none if one is not, or if the file can be read only once. */
    private static List<String> lines(Path file) throws IOException {
        if (!Files.isRegularFile(file) || ArgumentFile.isOpened(file) || Files.size(file) > FILE_MAX_BYTES) {
            return List.of();
        }
        String content = FileText.of(ArgumentFile.read(file, FILE_MAX_BYTES)).orNull();
        // The same key may have several comments.
        Map<Object, String> lines = new LinkedHashMap<>();
        for (String line : content == null ? List.<String>of() : content.lines().map(FileText::strip).toList()) {
            if (!line.isEmpty() && !line.startsWith("#")) {
                if (!isKeyLike(line)) {
                    return List.of();
                }
                Set<PublicKey> keys = WrittenKeys.in(line);
                lines.putIfAbsent(keys.isEmpty() ? line : keys, line);
            }
        }
        return List.copyOf(lines.values());
    }

    /**
     * Reads the key that one of these texts contains or names.
     *
     * @throws CommandException if the text is neither a key nor a file with one
     */
    static Given read(Invocation invocation, String text) throws CommandException, IOException {
        if (text.equals("-")) {
            return key(text, null, content("standard input",
                    ArgumentFile.read(invocation.environment().in(), FILE_MAX_BYTES, "standard input")));
        }
        if (isKeyLike(text)) {
            return key("", null, text);
        }
        Path file = invocation.path(text);
        if (ArgumentFile.isOpened(file)) {
            return key(text, null, content(text, ArgumentFile.read(file, FILE_MAX_BYTES)));
        }
        if (Files.isDirectory(file)) {
            throw CommandException
                    .failed(text + " is a directory: name its files, such as " + text.replaceFirst("/+$", "")
                            + "/*.pub");
        }
        if (Files.exists(file)) {
            return key(text, String.valueOf(file.getFileName()),
                    content(text, ArgumentFile.read(file, FILE_MAX_BYTES)));
        }
        if (text.contains("/") || isPub(text)) {
            throw CommandException.failed(text + " does not exist: check the path");
        }
        if (text.length() < PublicKey.PEER_ID_CHARACTERS / 2 && NodeName.isValid(text)) {
            throw CommandException
                    .usage("expected \"ssh-ed25519 <base64> <name>\", a file or another known host, found "
                            + text + ". To trust a removed host again, give its name without options, while the "
                            + "daemon runs: see `meshd decisions`");
        }
        return key("", null, text);
    }

    static boolean isPub(String fileName) {
        return fileName.toLowerCase(Locale.ROOT).endsWith(PUB);
    }

    /**
     * Whether the text looks like a key rather than a path, which may contain slashes as base64 does. This includes
     * keys that will be refused.
     */
    private static boolean isKeyLike(String text) {
        String word = FileText.strip(text);
        return word.isEmpty() || word.contains("SHA256:") || word.startsWith("meshd://")
                || KEY_FORM.matcher(word).matches()
                || BLANKS.splitAsStream(word).anyMatch(GivenKeys::isAlgorithm);
    }

    private static boolean isAlgorithm(String word) {
        return ALGORITHM.matcher(word).matches();
    }

    private static String content(String source, byte[] content) throws FileException {
        return switch (FileText.of(content)) {
            case Parsed.Valid(String text) -> text;
            case Parsed.Invalid<String> _ when isBinary(content) ->
                throw new FileException(
                        source + " is not a text file: expected the line that `meshd export` prints on the peer");
            case Parsed.Invalid<String> invalid -> throw new FileException(source + ": " + invalid.message());
        };
    }

    /**
     * Whether the file has a single key with options before it. Errors in the options then explain more than "not a
     * key".
     */
    private static boolean hasOptions(String content) {
        List<String> lines = content.lines().map(FileText::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#")).toList();
        return lines.size() == 1 && !isAlgorithm(BLANKS.split(lines.getFirst(), 2)[0])
                && BLANKS.splitAsStream(lines.getFirst()).anyMatch(GivenKeys::isAlgorithm);
    }

    /** Whether the file is binary, such as a key in DER or another file given by mistake. */
    private static boolean isBinary(byte[] content) {
        for (byte one : content) {
            if (one >= 0 && one < ' ' && !Character.isWhitespace(one)) {
                return true;
            }
        }
        return false;
    }

    private static Given key(String source, @Nullable String fileName, String content) throws CommandException {
        Parsed<AuthorizedKey> parsed = AuthorizedKey.parse("x", content);
        AuthorizedKey.Member entry = parsed.orNull() instanceof AuthorizedKey.Member member ? member : null;
        String text = entry == null ? content : new OpenSshKey(entry.key(), entry.comment()).line();
        return switch (PublicKeyText.parse(text)) {
            case PublicKeyText.Recognised recognised -> new Given(recognised, fileName, entry);
            case PublicKeyText.Refused(String message) -> throw CommandException.usage(
                    (source.isEmpty() || source.equals("-") ? "" : source + ": ")
                            + (parsed instanceof Parsed.Invalid<AuthorizedKey>(var faults) && hasOptions(content)
                                    ? faults.stream().map(Fault::message).collect(Collectors.joining("; "))
                                    : message));
        };
    }
}
