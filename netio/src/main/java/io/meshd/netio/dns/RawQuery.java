package io.meshd.netio.dns;

import io.meshd.identity.Bytes;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A DNS query with one question, which a name server gets almost unchanged (RFC 1035 section 4).
 *
 * @param message     the query; its sender accepts datagrams of at most {@link #DATAGRAM_BYTES}
 * @param name        the name in question, in lower case and without a final dot; empty for the root
 * @param questionEnd where the question ends in {@code message}
 * @param options     null if it has none
 */
record RawQuery(Bytes message, String name, int questionEnd, @Nullable Options options) {
    /** A question has at most 259 bytes. The rest is for options, such as padding (RFC 8467). */
    static final int BYTES_MAX = 1024;
    /** Fits on every path: 1280 bytes (RFC 8200 section 5) without the headers of IPv6 and UDP. */
    static final int DATAGRAM_BYTES = 1232;
    static final int HEADER_BYTES = 12;
    static final int INTERNET = 1;
    // Types of records.
    static final int A = 1;
    static final int SOA = 6;
    static final int PTR = 12;
    static final int TXT = 16;
    static final int AAAA = 28;
    static final int OPT = 41;
    static final int HTTPS = 65;
    static final int ANY = 255;
    // Bits of the second word of the header.
    static final int ANSWER = 0x8000;
    static final int CODE = 0x000f;

    private static final int OPCODE = 0x7800;
    private static final int RECURSION_DESIRED = 0x0100;
    private static final int IXFR = 251;
    private static final int AXFR = 252;
    /** The limit for clients that do not state one (RFC 1035 section 4.2.1). */
    private static final int PLAIN_BYTES = 512;
    private static final int NAME_BYTES_MAX = 255;
    private static final int LABEL_BYTES_MAX = 63;
    private static final int RECORDS_MAX = 4;

    /** RFC 6891 section 6.1. */
    record Options(int datagramBytes, int version, boolean wantsDnssec) {}

    /** A query of the daemon itself; null if the name is not valid. */
    static @Nullable RawQuery of(String name, int type) {
        byte[] labels = RawAnswer.name(name);
        RawQuery made = parse(ByteBuffer.allocate(HEADER_BYTES + labels.length + 2 * Short.BYTES)
                .putShort(2, (short) RECURSION_DESIRED).putShort(4, (short) 1).position(HEADER_BYTES).put(labels)
                .putShort((short) type).putShort((short) INTERNET).array());
        return made != null && made.name.equalsIgnoreCase(name) ? made : null;
    }

    /**
     * Passes an ordinary query to {@code server}, and refuses all others: updates, notifications, transfers of zones, and
     * what is malformed. Returns false if there will be no answer.
     */
    static boolean screen(byte[] bytes, Consumer<byte[]> reply, Predicate<RawQuery> server) {
        if (bytes.length < HEADER_BYTES || (ByteBuffer.wrap(bytes).getShort(2) & ANSWER) != 0) {
            return false;
        }
        RawQuery query = parse(bytes);
        boolean isOther = (ByteBuffer.wrap(bytes).getShort(2) & OPCODE) != 0;
        if (query == null) {
            reply.accept(RawAnswer.bare(bytes, isOther ? RawAnswer.NOTIMP : RawAnswer.FORMERR));
        } else if (isOther) {
            reply.accept(query.failure(RawAnswer.NOTIMP));
        } else if (query.options != null && query.options.version != 0) {
            reply.accept(query.failure(RawAnswer.BADVERS));
        } else if (query.type() == AXFR || query.type() == IXFR) {
            reply.accept(query.failure(RawAnswer.REFUSED));
        } else {
            return server.test(query);
        }
        return true;
    }

    /** Reads a query; null if it is not valid. */
    static @Nullable RawQuery parse(byte[] bytes) {
        if (bytes.length < HEADER_BYTES || bytes.length > BYTES_MAX) {
            return null;
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes.clone());
        int records = buffer.getChar(10);
        if ((buffer.getShort(2) & ANSWER) != 0 || buffer.getShort(4) != 1 || buffer.getInt(6) != 0
                || records > RECORDS_MAX) {
            return null;
        }
        try {
            String name = readName(buffer.position(HEADER_BYTES));
            // Type and class.
            buffer.getInt();
            int end = buffer.position();
            Options options = null;
            for (int i = 0; i < records; i++) {
                Options read = readRecord(buffer);
                options = read == null ? options : read;
            }
            return buffer.hasRemaining() ? null : new RawQuery(Bytes.copyOf(buffer.array()), name, end, options);
        } catch (BufferUnderflowException _) {
            return null;
        }
    }

    /** Refuses a compressed name, which no query needs, as one that ends too early. */
    private static String readName(ByteBuffer buffer) {
        StringBuilder name = new StringBuilder();
        for (int length = buffer.get(); length != 0; length = buffer.get()) {
            if (length < 0 || length > LABEL_BYTES_MAX || name.length() + length > NAME_BYTES_MAX - 2) {
                throw new BufferUnderflowException();
            }
            byte[] label = new byte[length];
            buffer.get(label);
            // A dot within a label separates nothing.
            name.append(name.isEmpty() ? "" : ".")
                    .append(new String(label, StandardCharsets.ISO_8859_1).replace('.', '\0'));
        }
        return name.toString().toLowerCase(Locale.ROOT);
    }

    /** The same question, as the C library asks it. */
    RawQuery withoutOptions() {
        return new RawQuery(Bytes.copyOf(ByteBuffer.wrap(Arrays.copyOf(message.toArray(), questionEnd))
                .putShort(2, (short) RECURSION_DESIRED).putShort(10, (short) 0).array()), name, questionEnd, null);
    }

    boolean wantsDnssec() {
        return options != null && options.wantsDnssec;
    }

    /** Skips a record. Returns it if it has the options, and limits the size of datagrams that they allow. */
    private static @Nullable Options readRecord(ByteBuffer buffer) {
        String _ = readName(buffer);
        int type = buffer.getChar();
        int sizeAt = buffer.position();
        int size = Math.min(buffer.getChar(), DATAGRAM_BYTES);
        int flags = buffer.getInt();
        buffer.get(new byte[buffer.getChar()]);
        if (type != OPT) {
            return null;
        }
        buffer.putShort(sizeAt, (short) size);
        return new Options(Math.max(size, PLAIN_BYTES), (flags >> Short.SIZE) & 0xff, (flags & 0x8000) != 0);
    }

    int type() {
        return word(questionEnd - 2 * Short.BYTES);
    }

    int dnsClass() {
        return word(questionEnd - Short.BYTES);
    }

    /** Whether records of this type answer it. */
    boolean asks(int recordType) {
        return type() == recordType || type() == ANY;
    }

    /** The largest datagram that its sender takes. */
    int datagramBytes() {
        return options == null ? PLAIN_BYTES : options.datagramBytes;
    }

    private int word(int at) {
        return ((message.at(at) & 0xff) << Byte.SIZE) | (message.at(at + 1) & 0xff);
    }

    /** Returns a message with another id. */
    static byte[] withId(byte[] message, int id) {
        byte[] other = message.clone();
        ByteBuffer.wrap(other).putShort(0, (short) id);
        return other;
    }

    int id() {
        return word(0);
    }

    /** Returns the same query with another id. */
    RawQuery withId(int id) {
        return new RawQuery(Bytes.copyOf(withId(message.toArray(), id)), name, questionEnd, options);
    }

    /** Returns the response code of an answer to this query; negative if the message is no answer to it. */
    int codeOf(byte[] answer) {
        if (answer.length < HEADER_BYTES || answer[0] != message.at(0) || answer[1] != message.at(1)) {
            return -1;
        }
        ByteBuffer buffer = ByteBuffer.wrap(answer);
        int flags = buffer.getShort(2);
        int code = flags & CODE;
        // Some servers leave the question out when they refuse it.
        boolean isSame = buffer.getShort(4) == 0 ? code != 0 : buffer.getShort(4) == 1 && hasQuestion(answer);
        return (flags & ANSWER) != 0 && isSame ? code : -1;
    }

    private boolean hasQuestion(byte[] answer) {
        if (answer.length < questionEnd) {
            return false;
        }
        for (int i = HEADER_BYTES; i < questionEnd; i++) {
            // Some servers change the case of letters.
            if (Character.toLowerCase(answer[i] & 0xff) != Character.toLowerCase(message.at(i) & 0xff)) {
                return false;
            }
        }
        return true;
    }

    /** Returns an answer without records. */
    byte[] failure(int code) {
        return new RawAnswer(this, code).bytes(false);
    }
}
