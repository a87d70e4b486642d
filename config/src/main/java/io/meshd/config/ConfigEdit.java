package io.meshd.config;

import io.meshd.config.files.AtomicFile;
import io.meshd.identity.PublicKey;
import io.meshd.identity.PublicKeyText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.toml.TomlMapper;

/**
 * Changes single keys of a configuration file and keeps all other lines, including comments.
 *
 * <p>Finds only keys at the beginning of a line below a {@code [table]}. Parses the edited text again, so that a file
 * in another style is refused and not damaged.
 */
public final class ConfigEdit {
    private static final Pattern TABLE = Pattern.compile("[ \\t]*\\[[ \\t]*([A-Za-z0-9_.-]+)[ \\t]*\\][ \\t]*(#.*)?");
    private static final Pattern ANY_TABLE = Pattern.compile("[ \\t]*\\[.*");

    private final List<Change> changes = new ArrayList<>();

    /** The new value of a key; null removes the key. */
    private record Change(String table, String key, @Nullable String value) {}

    /** Sets a key to a value in TOML syntax, such as {@code "text"} with its quotes. */
    public ConfigEdit set(String table, String key, String value) {
        changes.add(new Change(table, key, value));
        return this;
    }

    /** Sets a key to a list of values whose texts need no escapes. */
    public ConfigEdit setList(String table, String key, List<?> values) {
        return set(table, key,
                values.stream().map(value -> "\"" + value + "\"").collect(Collectors.joining(", ", "[", "]")));
    }

    /** Removes a key if it exists. */
    public ConfigEdit remove(String table, String key) {
        changes.add(new Change(table, key, null));
        return this;
    }

    /** Whether there are no changes. */
    public boolean isEmpty() {
        return changes.isEmpty();
    }

    /** The changes, one line each, for an operator who must make them by hand. */
    public List<String> lines() {
        return changes.stream().map(change -> change.value == null
                ? "remove " + change.table + "." + change.key
                : "set " + change.table + "." + change.key + " = " + change.value).toList();
    }

    /**
     * Reads the file to change.
     *
     * @param next what the operator must do after these changes by hand
     * @throws io.meshd.config.files.FileException if it is a link to a file that must be changed by hand
     */
    public String text(Path file, String next) throws ConfigException, IOException {
        String cure = String.join(", ", lines()) + " there yourself, and " + next;
        return ConfigLoader.text(AtomicFile.editable(file, cure));
    }

    /** Returns the text with these changes; null if it is in a style that this class cannot edit. */
    public @Nullable String apply(String text) {
        List<String> lines = new ArrayList<>(text.lines().toList());
        changes.forEach(change -> apply(lines, change));
        String edited = String.join("\n", lines) + "\n";
        return isRight(edited) ? edited : null;
    }

    /**
     * Returns a valid configuration without the entries of a key in {@code [[allowed_peers]]}, whose lines become
     * comments. A file in another style is written anew, without its comments.
     */
    public static String withoutAllowedPeer(String text, PublicKey key) {
        ObjectNode expected = (ObjectNode) new TomlMapper().readTree(text);
        if (expected.path(KeySpecs.ALLOWED) instanceof ArrayNode peers) {
            for (int i = peers.size() - 1; i >= 0; i--) {
                if (hasKey(peers.path(i), key)) {
                    peers.remove(i);
                }
            }
            if (peers.isEmpty()) {
                expected.remove(KeySpecs.ALLOWED);
            }
        }
        List<String> lines = new ArrayList<>(text.lines().toList());
        int end = lines.size();
        for (int i = end - 1; i >= 0; i--) {
            if (ANY_TABLE.matcher(lines.get(i)).matches()) {
                List<String> table = lines.subList(i, end);
                JsonNode parsed = tree(String.join("\n", table));
                if (parsed != null && hasKey(parsed.path(KeySpecs.ALLOWED).path(0), key)) {
                    table.replaceAll(line -> line.isBlank() || line.startsWith("#") ? line : "# " + line);
                }
                end = i;
            }
        }
        String edited = String.join("\n", lines) + "\n";
        return expected.equals(tree(edited)) ? edited : new TomlMapper().writeValueAsString(expected);
    }

    private static boolean hasKey(JsonNode peer, PublicKey key) {
        return PublicKeyText.parse(peer.path("peer_id").asString("")) instanceof PublicKeyText.Recognised found
                && found.key().equals(key);
    }

    private static void apply(List<String> lines, Change change) {
        int header = -1;
        boolean inside = false;
        Pattern own = Pattern.compile("[ \\t]*" + Pattern.quote(change.key) + "[ \\t]*=(.*)");
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            Matcher table = TABLE.matcher(line);
            if (ANY_TABLE.matcher(line).matches()) {
                inside = table.matches() && table.group(1).equals(change.table);
                header = inside ? i : header;
            } else if (inside && own.matcher(line).matches()) {
                replace(lines, i, change);
                return;
            }
        }
        if (change.value == null) {
            return;
        }
        if (header < 0) {
            if (!lines.isEmpty() && !lines.getLast().isBlank()) {
                lines.add("");
            }
            lines.add("[" + change.table + "]");
            header = lines.size() - 1;
        }
        lines.add(header + 1, change.key + " = " + change.value);
    }

    /** Replaces the value that begins in a line and may span several. Keeps what follows it on its last line. */
    private static void replace(List<String> lines, int at, Change change) {
        String rest = "";
        int last = at;
        int depth = 0;
        String open = lines.get(at).substring(lines.get(at).indexOf('=') + 1);
        while (true) {
            Scan scan = Scan.of(open, depth);
            depth = scan.depth;
            if (depth <= 0 || last + 1 >= lines.size()) {
                rest = open.substring(scan.end);
                break;
            }
            open = lines.get(++last);
        }
        for (int i = last; i > at; i--) {
            lines.remove(i);
        }
        if (change.value == null) {
            lines.remove(at);
        } else {
            lines.set(at, change.key + " = " + change.value + (rest.isBlank() ? "" : " " + rest.strip()));
        }
    }

    /** Where a value ends in a line (at a comment or at the end of the line), and how many brackets are open there. */
    private record Scan(int end, int depth) {
        static Scan of(String line, int depthBefore) {
            int depth = depthBefore;
            char quote = 0;
            for (int i = 0; i < line.length(); i++) {
                char c = line.charAt(i);
                if (quote != 0) {
                    if (c == '\\' && quote == '"') {
                        i++;
                    } else if (c == quote) {
                        quote = 0;
                    }
                } else if (c == '"' || c == '\'') {
                    quote = c;
                } else if (c == '[' || c == '{') {
                    depth++;
                } else if (c == ']' || c == '}') {
                    depth--;
                } else if (c == '#') {
                    return new Scan(i, depth);
                }
            }
            return new Scan(line.length(), depth);
        }
    }

    private boolean isRight(String edited) {
        JsonNode document = tree(edited);
        if (document == null) {
            return false;
        }
        for (Change change : changes) {
            JsonNode found = document.path(change.table).path(change.key);
            JsonNode expected = change.value == null ? null : tree("x = " + change.value);
            boolean right = expected == null ? found.isMissingNode() : found.equals(expected.path("x"));
            if (!right) {
                return false;
            }
        }
        return true;
    }

    private static @Nullable JsonNode tree(String text) {
        try {
            return new TomlMapper().readTree(text);
        } catch (JacksonException _) {
            return null;
        }
    }
}
