package io.meshd.operator.control;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.identity.HostPort;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The arguments of a request, as the client sent them. A wrong one causes an IllegalArgumentException that names it. */
record Arguments(JsonNode object) {
    boolean has(String name) {
        return object.has(name);
    }

    String text(String name) {
        JsonNode value = object.path(name);
        require(value.isTextual(), name, "must be a text");
        return value.textValue();
    }

    /** Returns null if the argument is missing or null. */
    @Nullable
    String textOrNull(String name) {
        return object.hasNonNull(name) ? text(name) : null;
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
        return value.asBoolean();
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
            isRight &= value.isTextual();
        }
        require(isRight, name, "must be an array of texts");
        List<T> list = new ArrayList<>();
        for (JsonNode value : values) {
            list.add(switch (parser.apply(value.textValue())) {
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
}
