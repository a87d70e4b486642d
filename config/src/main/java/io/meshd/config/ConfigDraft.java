package io.meshd.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Collects errors, warnings and the origin of each value while a configuration is read. */
final class ConfigDraft {
    private final @Nullable Path file;
    private final KeyLines lines;
    private final List<Problem> problems = new ArrayList<>();
    private final List<Problem> warnings = new ArrayList<>();
    /** Settings by key, in the order in which they were first read. */
    private final Map<String, Setting> settings = new LinkedHashMap<>();

    ConfigDraft(@Nullable Path file, KeyLines lines) {
        this.file = file;
        this.lines = lines;
    }

    void problem(String key, String message) {
        problems.add(new Problem(file, line(key), key, message));
    }

    void warning(String key, String message) {
        warnings.add(new Problem(file, line(key), key, message));
    }

    void warning(Problem about) {
        warnings.add(about);
    }

    /** Records an effective value. Replaces an earlier one of the same key. */
    void setting(Setting setting) {
        settings.put(setting.key(), setting);
    }

    int line(String key) {
        return file == null ? 0 : lines.line(key);
    }

    Origin origin(String key) {
        return file == null ? new Origin.Default() : new Origin.File(file, lines.line(key));
    }

    List<Problem> problems() {
        return problems;
    }

    List<Problem> warnings() {
        return warnings;
    }

    List<Setting> settings() {
        return List.copyOf(settings.values());
    }

    /** Converts a value to a text, number, boolean or list of these. */
    static Object plain(Object value) {
        return switch (value) {
            case JsonNode node when node.isArray() -> {
                List<Object> elements = new ArrayList<>();
                node.forEach(element -> elements.add(plain(element)));
                yield List.copyOf(elements);
            }
            case JsonNode node when node.isBoolean() -> node.booleanValue();
            case JsonNode node when node.isNumber() -> node.asLong(0);
            case JsonNode node -> node.asString("");
            case Boolean flag -> flag;
            case Number number -> number;
            case Collection<?> many -> many.stream().map(ConfigDraft::plain).toList();
            case Object other -> other.toString();
        };
    }
}
