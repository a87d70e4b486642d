package io.meshd.config;

import io.meshd.identity.Parsed;
import io.meshd.identity.SecretText;
import io.meshd.identity.Suggestion;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** Reads one table of a configuration. {@link #close} reports every key that was not read as an error. */
final class Section {
    private final ConfigDraft draft;
    private final String path;
    private final JsonNode table;
    private final Set<String> known = new LinkedHashSet<>();

    /**
     * Creates the reader of a table.
     *
     * @param path  the path of the table; empty for the whole file
     * @param table a missing node if the file does not have the table
     */
    Section(ConfigDraft draft, String path, JsonNode table) {
        this.draft = draft;
        this.path = path;
        this.table = table;
        if (!table.isMissingNode() && !table.isObject()) {
            draft.problem(path, "expected a table, found " + table);
        }
    }

    /** Returns a table within this one. */
    Section section(String name) {
        known.add(name);
        return new Section(draft, key(name), table.path(name));
    }

    /** Returns the tables of an array of tables. */
    List<Section> sections(String name) {
        known.add(name);
        JsonNode array = table.path(name);
        List<Section> sections = new ArrayList<>();
        if (array.isArray()) {
            for (int i = 0; i < array.size(); i++) {
                String element = key(name) + "[" + i + "]";
                if (array.get(i).isObject()) {
                    sections.add(new Section(draft, element, array.get(i)));
                } else {
                    draft.problem(element, "expected a table that begins with [[" + name + "]], found " + array.get(i));
                }
            }
        } else if (!array.isMissingNode()) {
            draft.problem(key(name), "expected tables, each beginning with [[" + name + "]]");
        }
        return sections;
    }

    /** Returns the value of a key, or its fixed default if the value is absent or invalid. */
    <T> T read(KeySpec.One<T> key) {
        return read(key, Objects.requireNonNull(key.otherwise(), key::path));
    }

    /** Returns the value of a key, or {@code otherwise} if it is absent or invalid. */
    <T> T read(KeySpec.One<T> key, T otherwise) {
        T value = readOrNull(key.name(), key.kind(), otherwise);
        return value == null ? otherwise : value;
    }

    /** Returns the value of a key, or null if it is absent or invalid. */
    <T> @Nullable T readOrNull(KeySpec.One<T> key) {
        return readOrNull(key.name(), key.kind(), "");
    }

    /** Returns the value of a required key, or null if it is absent or invalid. */
    <T> @Nullable T readRequired(KeySpec.One<T> key) {
        if (table.isObject() && !table.has(key.name())) {
            draft.problem(path, "needs the key " + key.name() + ": " + key.allowed());
        }
        return readOrNull(key);
    }

    /** Returns the values of a list without the invalid ones. */
    <T> List<T> readList(KeySpec.Many<T> key) {
        String name = key.name();
        ValueType<T> element = key.kind();
        List<T> otherwise = key.otherwise();
        if (node(name).isMissingNode()) {
            setting(name, otherwise, new Origin.Default());
            return otherwise;
        }
        JsonNode node = element.elements(node(name));
        List<T> values = new ArrayList<>();
        for (int i = 0; i < node.size(); i++) {
            T value = checked(name + "[" + i + "]", node.get(i), element);
            if (value != null) {
                values.add(value);
            }
        }
        setting(name, node, draft.origin(key(name)));
        return List.copyOf(values);
    }

    private <T> @Nullable T readOrNull(String name, ValueType<T> kind, Object shownOtherwise) {
        JsonNode node = kind.meant(node(name));
        if (node.isMissingNode()) {
            setting(name, shownOtherwise, new Origin.Default());
            return null;
        }
        setting(name, node, draft.origin(key(name)));
        return checked(name, node, kind);
    }

    private JsonNode node(String name) {
        known.add(name);
        return table.isObject() ? table.path(name) : MissingNode.getInstance();
    }

    private void setting(String name, Object value, Origin origin) {
        Object plain = ConfigDraft.plain(value);
        draft.setting(new Setting(key(name), plain instanceof String text ? SecretText.withoutPassword(text) : plain,
                origin));
    }

    private <T> @Nullable T checked(String name, JsonNode node, ValueType<T> kind) {
        return switch (kind.reader().apply(node)) {
            case Parsed.Valid<T>(var value) -> value;
            case Parsed.Invalid<T> invalid -> {
                problem(name, kind.complaint(node, invalid));
                yield null;
            }
        };
    }

    /** Whether the file has the key. */
    boolean has(String name) {
        return table.has(name);
    }

    /** The line of this table, or of a key in it; 0 when the file does not have it. */
    int line(String name) {
        return draft.line(name.isEmpty() ? path : key(name));
    }

    /** Adds an error about a key of this table, or about the table when the name is empty. */
    void problem(String name, String message) {
        draft.problem(name.isEmpty() ? path : key(name), message);
    }

    /** Adds a warning about a key of this table. */
    void warning(String name, String message) {
        draft.warning(key(name), message);
    }

    /** Reports an error for every key that was not read. */
    void close() {
        for (String name : table.propertyNames()) {
            if (!known.contains(name)) {
                // A key outside all tables is only in the wrong place, even if it resembles the name of a table.
                boolean isKey = path.isEmpty() && KeySpecs.ALL.stream().anyMatch(key -> key.name().equals(name));
                problem(name, "unknown key" + (isKey || Suggestion.nearest(name, known) == null
                        ? elsewhere(name)
                        : Suggestion.hint(name, known)));
            }
        }
    }

    /** Names the table in which the key belongs, if only one table has such a key. */
    private static String elsewhere(String name) {
        List<String> tables = KeySpecs.ALL.stream().filter(key -> key.name().equals(name)).map(KeySpec::table)
                .distinct()
                .toList();
        return tables.size() == 1 ? "; it belongs in " + KeySpecs.heading(tables.getFirst()) : "";
    }

    private String key(String name) {
        return path.isEmpty() ? name : path + "." + name;
    }
}
