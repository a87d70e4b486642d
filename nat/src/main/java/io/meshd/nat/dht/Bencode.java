package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import io.meshd.protocol.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads and writes bencoding (BEP 3). Strings are {@link Bytes}, integers {@link Long}, and keys ISO 8859-1 text. */
public final class Bencode {

    /** No message that this client reads is nested deeper than three levels. */
    private static final int DEPTH_MAX = 6;

    /** A minus sign and the 19 digits of a long. */
    private static final int DIGITS_MAX = 20;

    private final byte[] input;
    private int at;

    private Bencode(byte[] input) {
        this.input = input;
    }

    /** Encodes bytes, text, a number, or a list or map of these. */
    public static byte[] encode(Object value) {
        return write(value, new WireWriter(Krpc.MESSAGE_BYTES_TYPICAL)).toArray();
    }

    private static WireWriter write(Object value, WireWriter out) {
        return switch (value) {
            case Bytes bytes -> out.array(latin(bytes.length() + ":")).bytes(bytes);
            case String text -> write(Bytes.copyOf(latin(text)), out);
            case Number number -> out.array(latin("i" + number.longValue() + "e"));
            case List<?> list -> {
                out.u8('l');
                list.forEach(element -> write(element, out));
                yield out.u8('e');
            }
            case Map<?, ?> map -> {
                out.u8('d');
                new TreeMap<>(map).forEach((key, element) -> write(element, write(key, out)));
                yield out.u8('e');
            }
            default -> throw new IllegalArgumentException("no bencoding of " + value.getClass());
        };
    }

    private static byte[] latin(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The dictionary that is the whole input; null if there is none. Keys may have any order. */
    public static @Nullable Map<?, ?> decode(byte[] input) {
        Bencode reader = new Bencode(input);
        return reader.value(0) instanceof Map<?, ?> map && reader.at == input.length ? map : null;
    }

    private @Nullable Object value(int depth) {
        if (depth == DEPTH_MAX) {
            return null;
        }
        return takes('i') ? number('e') : takes('l') ? list(depth) : takes('d') ? dictionary(depth) : string();
    }

    private boolean takes(char expected) {
        boolean isThere = at < input.length && input[at] == expected;
        at += isThere ? 1 : 0;
        return isThere;
    }

    private @Nullable Long number(char end) {
        int start = at;
        while (at < input.length && at - start < DIGITS_MAX && input[at] != end) {
            at++;
        }
        String digits = new String(input, start, at - start, StandardCharsets.ISO_8859_1);
        try {
            return takes(end) ? Long.valueOf(digits) : null;
        } catch (NumberFormatException _) {
            return null;
        }
    }

    private @Nullable Bytes string() {
        Long length = number(':');
        if (length == null || length < 0 || length > input.length - at) {
            return null;
        }
        at += length.intValue();
        return Bytes.copyOf(input, at - length.intValue(), length.intValue());
    }

    private @Nullable List<Object> list(int depth) {
        List<Object> list = new ArrayList<>();
        while (!takes('e')) {
            Object element = value(depth + 1);
            if (element == null) {
                return null;
            }
            list.add(element);
        }
        return list;
    }

    private @Nullable Map<String, Object> dictionary(int depth) {
        Map<String, Object> map = new HashMap<>();
        while (!takes('e')) {
            Bytes key = string();
            Object element = key == null ? null : value(depth + 1);
            if (key == null || element == null) {
                return null;
            }
            map.put(new String(key.toArray(), StandardCharsets.ISO_8859_1), element);
        }
        return map;
    }
}
