package io.meshd.netio;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The first line and the fields of an HTTP/1 message (RFC 9112), for those who pass its body on unread. */
public record HttpHead(String start, List<String> fields) {

    /** More than web servers accept. */
    private static final int BYTES_MAX = 64 << 10;
    private static final int FIELDS_MAX = 256;

    public HttpHead {
        fields = List.copyOf(fields);
    }

    /** Reads a head, and nothing after it. */
    public static HttpHead read(InputStream in) throws IOException {
        return read(line(in).strip(), in);
    }

    /** Reads the fields after a first line. */
    public static HttpHead read(String start, InputStream in) throws IOException {
        List<String> fields = new ArrayList<>();
        int bytes = start.length();
        for (String field = line(in); !field.isBlank(); field = line(in)) {
            bytes += field.length();
            if (bytes > BYTES_MAX || fields.size() == FIELDS_MAX) {
                throw new ProtocolException("the head is too long");
            }
            fields.add(field.stripTrailing());
        }
        return new HttpHead(start, fields);
    }

    /** Reads a line with its end. */
    public static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        while (line.length() < BYTES_MAX) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException("the connection ended early");
            }
            line.append((char) next);
            if (next == '\n') {
                return line.toString();
            }
        }
        throw new ProtocolException("a line is too long");
    }

    /** A word of the first line; empty if there is none. */
    public String word(int index) {
        String[] words = start.split(" ", 3);
        return index < words.length ? words[index] : "";
    }

    /** The value of a field; empty if there is none. */
    public String value(String name) {
        return fields.stream().filter(field -> is(field, name)).map(field -> field.substring(name.length() + 1).strip())
                .findFirst().orElse("");
    }

    public HttpHead without(String... names) {
        return new HttpHead(start,
                fields.stream().filter(field -> Stream.of(names).noneMatch(name -> is(field, name))).toList());
    }

    /** Replaces a field. */
    public HttpHead with(String name, String value) {
        return new HttpHead(start,
                Stream.concat(Stream.of(name + ": " + value), without(name).fields.stream()).toList());
    }

    private static boolean is(String field, String name) {
        return field.regionMatches(true, 0, name + ":", 0, name.length() + 1);
    }

    public byte[] bytes() {
        return Stream.concat(Stream.of(start), fields.stream()).collect(Collectors.joining("\r\n", "", "\r\n\r\n"))
                .getBytes(StandardCharsets.ISO_8859_1);
    }
}
