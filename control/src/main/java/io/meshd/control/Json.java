package io.meshd.control;

import io.meshd.protocol.Warning;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/**
 * Reads and writes the JSON of meshd: names in snake_case, constants in lower case, fields in the order of the record,
 * absent values as null, and times as RFC 3339 in UTC with at most milliseconds.
 */
public final class Json {
    // Reports have at most 6 levels of nesting. Those about some thousand peers have a few hundred KiB.
    private static final int NESTING_MAX = 32;

    private static final JsonMapper MAPPER = mapper();

    private Json() {}

    /** Writes a value as one line, without line end. */
    public static String line(Object value) {
        return MAPPER.writeValueAsString(value);
    }

    /** The same in UTF-8. */
    public static byte[] lineBytes(Object value) {
        return MAPPER.writeValueAsBytes(value);
    }

    /** Writes a value as indented text, without a final line end. */
    public static String pretty(Object value) {
        return MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(value);
    }

    /** Converts a record to a document. */
    public static ObjectNode tree(Record value) {
        return MAPPER.valueToTree(value);
    }

    /**
     * Parses a document.
     *
     * @throws IOException if the bytes are not valid JSON
     */
    public static JsonNode parse(byte[] text) throws IOException {
        try {
            return MAPPER.readTree(text);
        } catch (JacksonException e) {
            throw new IOException(e.getOriginalMessage(), e);
        }
    }

    /**
     * Converts a document to a record. Ignores fields that the record does not have, because a newer daemon may send
     * more.
     *
     * @throws IOException if the document does not fit the record
     */
    public static <T> T read(JsonNode document, Class<T> type) throws IOException {
        try {
            return MAPPER.treeToValue(document, type);
        } catch (JacksonException e) {
            throw new IOException("no " + type.getSimpleName(), e);
        }
    }

    private static JsonMapper mapper() {
        SimpleModule times = new SimpleModule("times");
        times.addSerializer(Instant.class, new InstantWriter());
        times.addDeserializer(Instant.class, new InstantReader());
        JsonFactory factory = JsonFactory.builder()
                .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(NESTING_MAX).build()).build();
        return JsonMapper.builder(factory)
                .addModule(times)
                .addHandler(new LaterKinds())
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .enable(EnumFeature.WRITE_ENUMS_TO_LOWERCASE)
                .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
                .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
                .disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
                .build();
    }

    /** A newer daemon may name kinds that this version does not know. */
    private static final class LaterKinds extends DeserializationProblemHandler {
        @Override
        public Object handleWeirdStringValue(DeserializationContext context, Class<?> type, String value, String why) {
            if (type == Warning.Kind.class) {
                return Warning.Kind.OTHER;
            }
            if (type == WarningCode.class) {
                return WarningCode.OTHER;
            }
            return type == RouteProblem.Cause.class ? RouteProblem.Cause.OTHER : NOT_HANDLED;
        }
    }

    private static final class InstantWriter extends StdScalarSerializer<Instant> {
        InstantWriter() {
            super(Instant.class);
        }

        @Override
        public void serialize(Instant value, JsonGenerator out, SerializationContext context) {
            out.writeString(value.truncatedTo(ChronoUnit.MILLIS).toString());
        }
    }

    private static final class InstantReader extends StdScalarDeserializer<Instant> {
        InstantReader() {
            super(Instant.class);
        }

        @Override
        public Instant deserialize(JsonParser in, DeserializationContext context) {
            return Instant.parse(in.getString());
        }
    }
}
