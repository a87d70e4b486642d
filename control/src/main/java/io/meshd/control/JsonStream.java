package io.meshd.control;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.lang.reflect.Array;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonEncoding;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.PrettyPrinter;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultPrettyPrinter;

/**
 * Reads and writes the same JSON as {@link Json}, but as a stream and without a mapper. It is for commands: to create a
 * mapper would take half of the time of a command.
 */
public final class JsonStream {
    private static final byte[] ERROR = "{\"error\":".getBytes(StandardCharsets.UTF_8);

    private JsonStream() {}

    /** Writes a request of the control protocol as one line. */
    static byte[] request(ControlRequest request) {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = new JsonFactory().createGenerator(ObjectWriteContext.empty(), text)) {
            out.writeStartObject();
            out.writeNumberProperty("version", ControlProtocol.VERSION);
            out.writeStringProperty("command", request.command());
            out.writeObjectPropertyStart("arguments");
            for (Map.Entry<String, Object> argument : request.arguments().entrySet()) {
                out.writeName(argument.getKey());
                write(argument.getValue(), out);
            }
            out.writeEndObject();
            out.writeEndObject();
        }
        return text.append('\n').toString().getBytes(StandardCharsets.UTF_8);
    }

    private static void write(Object value, JsonGenerator out) {
        switch (value) {
            case List<?> list -> {
                out.writeStartArray();
                list.forEach(element -> write(element, out));
                out.writeEndArray();
            }
            case String text -> out.writeString(text);
            case Boolean flag -> out.writeBoolean(flag);
            case Integer number -> out.writeNumber(number);
            case Long number -> out.writeNumber(number);
            default -> throw new IllegalArgumentException("no JSON form of " + value.getClass());
        }
    }

    /** Whether an answer of the daemon may be an error. */
    static boolean isErrorLike(byte[] answer) {
        return answer.length >= ERROR.length && Arrays.equals(answer, 0, ERROR.length, ERROR, 0, ERROR.length);
    }

    /**
     * Writes a document in the format of {@link Json#pretty}. A report about thousands of peers is in memory only once.
     */
    public static void pretty(byte[] document, OutputStream to) throws IOException {
        JsonFactory factory = JsonFactory.builder().disable(StreamWriteFeature.AUTO_CLOSE_TARGET).build();
        try (JsonParser in = factory.createParser(ObjectReadContext.empty(), document);
                JsonGenerator out = factory.createGenerator(new Indented(), to, JsonEncoding.UTF8)) {
            while (in.nextToken() != null) {
                out.copyCurrentEvent(in);
            }
        } catch (JacksonException e) {
            throw new IOException(e.getOriginalMessage(), e);
        }
    }

    private static final class Indented extends ObjectWriteContext.Base {
        @Override
        public PrettyPrinter getPrettyPrinter() {
            return new DefaultPrettyPrinter();
        }
    }

    /**
     * Converts a document to a record. Ignores fields that the record does not have, because a newer daemon may send
     * more.
     *
     * @throws IOException if the document does not fit the record
     */
    public static <T> T read(byte[] document, Class<T> type) throws IOException {
        try (JsonParser in = new JsonFactory().createParser(ObjectReadContext.empty(), document)) {
            in.nextToken();
            return type.cast(record(in, type));
        } catch (JacksonException | ReflectiveOperationException | IllegalArgumentException
                | DateTimeParseException e) {
            throw new IOException("no " + type.getSimpleName(), e);
        }
    }

    private static @Nullable Object value(JsonParser in, Type type) throws IOException, ReflectiveOperationException {
        if (in.currentToken() == JsonToken.VALUE_NULL) {
            return null;
        }
        if (type instanceof ParameterizedType list) {
            return list(in, list.getActualTypeArguments()[0]);
        }
        Class<?> plain = (Class<?>) type;
        if (plain.isRecord()) {
            return record(in, plain);
        }
        if (plain.isEnum()) {
            String word = text(in).toUpperCase(Locale.ROOT);
            return Arrays.stream(plain.getEnumConstants()).filter(one -> ((Enum<?>) one).name().equals(word))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(word));
        }
        return switch (plain.getName()) {
            case "java.lang.String" -> text(in);
            case "java.time.Instant" -> Instant.parse(text(in));
            case "boolean", "java.lang.Boolean" -> in.getBooleanValue();
            case "int", "java.lang.Integer" -> in.getIntValue();
            case "long", "java.lang.Long" -> in.getLongValue();
            case "double", "java.lang.Double" -> in.getDoubleValue();
            default -> throw new IllegalArgumentException("no JSON form of " + plain);
        };
    }

    private static List<Object> list(JsonParser in, Type element) throws IOException, ReflectiveOperationException {
        require(in, JsonToken.START_ARRAY);
        List<Object> values = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
            if (in.currentToken() == null) {
                throw new IOException("it ends in a list");
            }
            Object value = value(in, element);
            if (value != null) {
                values.add(value);
            }
        }
        return values;
    }

    private static Object record(JsonParser in, Class<?> type) throws IOException, ReflectiveOperationException {
        require(in, JsonToken.START_OBJECT);
        Map<String, Field> fields = new HashMap<>();
        Draft draft = new Draft(type, fields);
        while (in.nextToken() == JsonToken.PROPERTY_NAME) {
            Field field = fields.get(in.currentName());
            in.nextToken();
            if (field == null) {
                in.skipChildren();
            } else {
                field.of.values[field.place] = value(in, field.of.components[field.place].getGenericType());
            }
        }
        return draft.make();
    }

    /** A component of a record, or of a part whose fields stand among those of the record. */
    private record Field(Draft of, int place) {}

    /** The values of a record that is being read. */
    private static final class Draft {
        final RecordComponent[] components;
        final @Nullable Object[] values;
        private final Class<?> type;

        /** Enters the components into {@code fields}, each by its JSON name. */
        Draft(Class<?> type, Map<String, Field> fields) {
            this.type = type;
            this.components = type.getRecordComponents();
            this.values = new @Nullable Object[components.length];
            for (int i = 0; i < components.length; i++) {
                Class<?> of = components[i].getType();
                if (components[i].getAccessor().isAnnotationPresent(JsonUnwrapped.class)) {
                    values[i] = new Draft(of, fields);
                } else {
                    fields.put(name(components[i]), new Field(this, i));
                }
                if (of.isPrimitive()) {
                    // An earlier daemon does not send every number. As with Jackson's mapper, a missing one is 0.
                    values[i] = Array.get(Array.newInstance(of, 1), 0);
                }
            }
        }

        Object make() throws ReflectiveOperationException {
            Class<?>[] types = new Class<?>[components.length];
            for (int i = 0; i < components.length; i++) {
                types[i] = components[i].getType();
                if (values[i] instanceof Draft part) {
                    values[i] = part.make();
                }
            }
            return type.getDeclaredConstructor(types).newInstance(values);
        }
    }

    /** Returns the JSON name of a component: its own name in snake_case, unless an annotation gives another. */
    private static String name(RecordComponent component) {
        JsonProperty given = component.getAccessor().getAnnotation(JsonProperty.class);
        if (given != null) {
            return given.value();
        }
        StringBuilder name = new StringBuilder();
        for (char letter : component.getName().toCharArray()) {
            name.append(Character.isUpperCase(letter) ? "_" : "").append(Character.toLowerCase(letter));
        }
        return name.toString();
    }

    private static String text(JsonParser in) throws IOException {
        require(in, JsonToken.VALUE_STRING);
        return in.getString();
    }

    private static void require(JsonParser in, JsonToken expected) throws IOException {
        if (in.currentToken() != expected) {
            throw new IOException("expected " + expected + ", found " + in.currentToken());
        }
    }
}
