package io.meshd.control;

import io.meshd.identity.HostPort;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.trust.replay.LogPrefix;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The arguments of a request, as the client sent them. A wrong one causes an IllegalArgumentException that names it. */
record Arguments(JsonNode object) {
    private static final String BASIS = "basis";

    boolean has(String name) {
        return object.has(name);
    }

    String text(String name) {
        JsonNode value = object.path(name);
        require(value.isString(), name, "must be a text");
        return value.stringValue();
    }

    /** Returns null if the argument is missing or null. */
    @Nullable
    String textOrNull(String name) {
        return object.hasNonNull(name) ? text(name) : null;
    }

    /** Returns null if the argument is missing. */
    @Nullable
    Instant timeOrNull(String name) {
        try {
            return has(name) ? Instant.parse(text(name)) : null;
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("\"" + name + "\" must be an RFC 3339 time", e);
        }
    }

    /** The decisions that an earlier answer has shown; null if the argument is missing. */
    @Nullable
    LogPrefix basis() {
        String text = textOrNull(BASIS);
        LogPrefix basis = text == null ? null : LogPrefix.parse(text);
        require(text == null || basis != null, BASIS, "must be that of an earlier answer");
        return basis;
    }

    /** Returns the form in which a client sends a {@link #basis} with other arguments. */
    static Map<String, Object> with(Map<String, Object> others, @Nullable LogPrefix basis) {
        Map<String, Object> arguments = new LinkedHashMap<>(others);
        arguments.compute(BASIS, (_, _) -> basis == null ? null : basis.text());
        return arguments;
    }

    int number(String name, int otherwise) {
        JsonNode value = object.path(name);
        require(value.isMissingNode() || value.isInt(), name, "must be a whole number");
        return value.asInt(otherwise);
    }

    /** Returns false if the argument is missing. */
    boolean flag(String name) {
        JsonNode value = object.path(name);
        require(value.isMissingNode() || value.isBoolean(), name, "must be true or false");
        return value.asBoolean(false);
    }

    /** The constant with this name in lower case. */
    <E extends Enum<E>> E choice(String name, Class<E> type) {
        List<String> words = Stream.of(type.getEnumConstants()).map(Arguments::word).toList();
        int index = words.indexOf(text(name));
        require(index >= 0, name, "must be one of " + String.join(", ", words));
        return type.getEnumConstants()[index];
    }

    List<HostPort> places(String name) {
        return list(name, HostPort::parse);
    }

    List<Prefix> prefixes(String name) {
        return list(name, Prefix::parse);
    }

    List<String> names(String name) {
        return list(name, Parsed::valid);
    }

    private <T> List<T> list(String name, Function<String, Parsed<T>> parser) {
        JsonNode values = object.path(name);
        boolean isRight = values.isMissingNode() || values.isArray();
        for (JsonNode value : values) {
            isRight &= value.isString();
        }
        require(isRight, name, "must be an array of texts");
        List<T> list = new ArrayList<>();
        for (JsonNode value : values) {
            list.add(switch (parser.apply(value.stringValue())) {
                case Parsed.Valid<T>(var valid) -> valid;
                case Parsed.Invalid<T> invalid ->
                    throw new IllegalArgumentException("\"" + name + "\": " + invalid.message());
            });
        }
        return list;
    }

    private static void require(boolean holds, String name, String rule) {
        if (!holds) {
            throw new IllegalArgumentException("\"" + name + "\" " + rule);
        }
    }

    /** Returns the form in which a client sends a list. */
    static List<String> texts(List<?> values) {
        return values.stream().map(Object::toString).toList();
    }

    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    /** Returns the form in which a client sends an action, with the host and the recovery key if there are any. */
    static Map<String, Object> of(Enum<?> action, String hostName, @Nullable String host, @Nullable String recovery) {
        Map<String, Object> arguments = new LinkedHashMap<>(Map.of("action", word(action)));
        arguments.compute(hostName, (_, _) -> host);
        arguments.compute("recovery", (_, _) -> recovery);
        return arguments;
    }
}
