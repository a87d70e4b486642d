package io.meshd.config;

import io.meshd.identity.FileText;
import io.meshd.identity.Parsed;
import io.meshd.identity.SecretText;
import io.meshd.identity.Suggestion;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.BooleanNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.LongNode;

/**
 * The type of a configuration value: what is allowed in the file, and how it is converted.
 *
 * @param <T>      the converted type
 * @param type     the TOML type: string, integer, boolean
 * @param expected the allowed values, for messages after the word "expected"
 * @param reader   converts a value; an invalid result with an empty message adds nothing to {@code expected}
 */
record ValueType<T>(String type, String expected, Function<JsonNode, Parsed<T>> reader) {
    /** Fits a long. */
    private static final Pattern DIGITS = Pattern.compile("[0-9]{1,18}");
    private static final Pattern SEPARATORS = Pattern.compile("\\s*[,;]\\s*|\\s+");

    /** A text that follows a rule. */
    static ValueType<String> text(String expected, Predicate<String> rule) {
        return parsed(expected, text -> rule.test(text) ? Parsed.valid(text) : Parsed.invalid(""));
    }

    /** A text that ignores case, as host names do. The rule applies to its lower-case form. */
    static ValueType<String> name(String expected, Predicate<String> rule) {
        return parsed(expected, text -> {
            String small = text.toLowerCase(Locale.ROOT);
            return rule.test(small) ? Parsed.valid(small) : Parsed.invalid("");
        });
    }

    /** A text that is one of a few. */
    static ValueType<String> oneOf(List<String> words) {
        return parsed("one of " + String.join(", ", words), typed -> {
            String text = typed.toLowerCase(Locale.ROOT);
            String nearest = words.stream().filter(word -> !text.isEmpty() && text.startsWith(word)).findFirst()
                    .orElse(Suggestion.nearest(text, words));
            return words.contains(text)
                    ? Parsed.valid(text)
                    : Parsed.invalid(nearest == null ? "" : "did you mean \"" + nearest + "\"?");
        });
    }

    /** True or false. */
    static ValueType<Boolean> flag() {
        return new ValueType<>("boolean", "true or false",
                node -> node.isBoolean() ? Parsed.valid(node.booleanValue()) : Parsed.invalid(""));
    }

    /** A whole number within bounds. */
    static ValueType<Integer> number(int least, int most) {
        return new ValueType<>("integer", "a whole number from " + least + " to " + most,
                node -> node.isIntegralNumber() && node.canConvertToInt() && node.intValue() >= least
                        && node.intValue() <= most ? Parsed.valid(node.intValue()) : Parsed.invalid(""));
    }

    /** A whole number that is not negative. */
    static ValueType<Long> size() {
        return new ValueType<>("integer", "a whole number, 0 or more",
                node -> node.isIntegralNumber() && node.canConvertToLong() && node.longValue() >= 0
                        ? Parsed.valid(node.longValue())
                        : Parsed.invalid(""));
    }

    /** A text that a parser converts. */
    static <T> ValueType<T> parsed(String expected, Function<String, Parsed<T>> parser) {
        return new ValueType<>("string", expected,
                node -> node.isString() ? parser.apply(FileText.strip(node.stringValue())) : Parsed.invalid(""));
    }

    /**
     * Converts a value of another type if it has only one possible meaning: "51821" and 51821.0 for a number, "yes" for
     * true.
     */
    JsonNode meant(JsonNode node) {
        return switch (type) {
            case "integer" -> wholeNumber(node);
            case "boolean" -> truth(node);
            default -> node;
        };
    }

    private static JsonNode truth(JsonNode node) {
        return switch (node.isString() ? small(node) : "") {
            case "true", "yes", "on" -> BooleanNode.TRUE;
            case "false", "no", "off" -> BooleanNode.FALSE;
            default -> node;
        };
    }

    private static JsonNode wholeNumber(JsonNode node) {
        String text = node.isString() ? small(node).replace("_", "") : "";
        if (DIGITS.matcher(text).matches()) {
            return LongNode.valueOf(Long.parseLong(text));
        }
        return node.isFloatingPointNumber() && node.canConvertToExactIntegral() && node.canConvertToLong()
                ? LongNode.valueOf(node.longValue())
                : node;
    }

    private static String small(JsonNode text) {
        return FileText.strip(text.stringValue()).toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the elements of a list. Also accepts one value without brackets, and several values in one text, because
     * no element contains commas or spaces.
     */
    ArrayNode elements(JsonNode node) {
        ArrayNode elements = JsonNodeFactory.instance.arrayNode();
        for (JsonNode element : node.isArray() ? node : List.of(node)) {
            if (element.isString() && !element.stringValue().isBlank()) {
                SEPARATORS.splitAsStream(FileText.strip(element.stringValue()).replaceAll(" ?= ?", "="))
                        .forEach(elements::add);
            } else {
                elements.add(element);
            }
        }
        return elements;
    }

    /** Returns the message about an invalid value. */
    String complaint(JsonNode node, Parsed.Invalid<T> why) {
        String more = type.equals("string") && node.isNumber() ? "put text in double quotes" : why.message();
        return "expected " + expected + ", found " + shown(node) + (more.isEmpty() ? "" : ": " + more);
    }

    private static String shown(JsonNode node) {
        String text = SecretText.withoutPassword(node.toString());
        return text.length() <= 60 ? text : text.substring(0, 57) + "…";
    }
}
