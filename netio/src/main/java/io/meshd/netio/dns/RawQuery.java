package io.meshd.netio.dns;

import io.meshd.identity.Bytes;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A DNS query of another host, which a name server gets almost unchanged (RFC 1035 section 4). Only ordinary queries
 * with one question are valid: no transfers of zones, updates or notifications.
 *
 * @param message     the query; its sender accepts datagrams of at most {@link #DATAGRAM_BYTES}
 * @param name        the name in question, in lower case and without a final dot; empty for the root
 * @param questionEnd where the question ends in {@code message}
 */
record RawQuery(Bytes message, String name, int questionEnd) {
    /** A question has at most 259 bytes. The rest is for options, such as padding (RFC 8467). */
    static final int BYTES_MAX = 1024;
    static final int SERVFAIL = 2;
    static final int NXDOMAIN = 3;
    static final int A = 1;
    static final int TXT = 16;

    /** Answers of this size are not fragmented on any path, also in the mesh. */
    private static final int DATAGRAM_BYTES = ZoneAnswers.DATAGRAM_BYTES;
    private static final int HEADER_BYTES = 12;
    private static final int NAME_BYTES_MAX = 255;
    private static final int LABEL_BYTES_MAX = 63;
    private static final int OPTIONS = 41;
    private static final int IXFR = 251;
    private static final int AXFR = 252;
    private static final int RECORDS_MAX = 4;
    // Bits of the second word of the header.
    private static final int ANSWER = 0x8000;
    private static final int OPCODE = 0x7800;
    private static final int RECURSION_DESIRED = 0x0100;
    private static final int RECURSION_AVAILABLE = 0x0080;
    private static final int CODE = 0x000f;

    /** Reads a query; null if it is not valid. */
    static @Nullable RawQuery parse(byte[] bytes) {
        if (bytes.length < HEADER_BYTES || bytes.length > BYTES_MAX) {
            return null;
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes.clone());
        boolean isQuery = (buffer.getShort(2) & (ANSWER | OPCODE)) == 0;
        int records = buffer.getShort(10) & 0xffff;
        if (!isQuery || buffer.getShort(4) != 1 || buffer.getInt(6) != 0 || records > RECORDS_MAX) {
            return null;
        }
        try {
            buffer.position(HEADER_BYTES);
            String name = readName(buffer);
            int type = buffer.getShort() & 0xffff;
            buffer.getShort();
            int end = buffer.position();
            if (name == null || type == AXFR || type == IXFR) {
                return null;
            }
            boolean isWhole = true;
            for (int i = 0; i < records && isWhole; i++) {
                isWhole = readRecord(buffer);
            }
            return isWhole && !buffer.hasRemaining() ? new RawQuery(Bytes.copyOf(buffer.array()), name, end) : null;
        } catch (BufferUnderflowException _) {
            return null;
        }
    }

    /** Returns null for a compressed name, which no query needs, and for one that is too long. */
    private static @Nullable String readName(ByteBuffer buffer) {
        StringBuilder name = new StringBuilder();
        for (int length = buffer.get(); length != 0; length = buffer.get()) {
            if (length < 0 || length > LABEL_BYTES_MAX || name.length() + length > NAME_BYTES_MAX - 2) {
                return null;
            }
            byte[] label = new byte[length];
            buffer.get(label);
            name.append(name.isEmpty() ? "" : ".").append(new String(label, StandardCharsets.ISO_8859_1));
        }
        return name.toString().toLowerCase(Locale.ROOT);
    }

    /** Skips a record, and limits the size of datagrams that the options allow (RFC 6891 section 6.1.2). */
    private static boolean readRecord(ByteBuffer buffer) {
        if (readName(buffer) == null) {
            return false;
        }
        int type = buffer.getShort();
        int sizeAt = buffer.position();
        int size = buffer.getShort() & 0xffff;
        if (type == OPTIONS && size > DATAGRAM_BYTES) {
            buffer.putShort(sizeAt, (short) DATAGRAM_BYTES);
        }
        buffer.getInt();
        int length = buffer.getShort() & 0xffff;
        if (length > buffer.remaining()) {
            return false;
        }
        buffer.position(buffer.position() + length);
        return true;
    }

    /** Returns a message with another id. */
    static byte[] withId(byte[] message, int id) {
        byte[] other = message.clone();
        ByteBuffer.wrap(other).putShort(0, (short) id);
        return other;
    }

    int id() {
        return ((message.at(0) & 0xff) << Byte.SIZE) | (message.at(1) & 0xff);
    }

    /** Returns the same query with another id. */
    RawQuery withId(int id) {
        return new RawQuery(Bytes.copyOf(withId(message.toArray(), id)), name, questionEnd);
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

    /** Returns an answer with one short text, which nobody may cache. */
    byte[] text(String text) {
        // The record points to the name of the question (RFC 1035 section 4.1.4).
        return ByteBuffer.allocate(questionEnd + 13 + text.length()).put(failure(0)).putShort(6, (short) 1)
                .putShort((short) (0xc000 | HEADER_BYTES)).putShort((short) TXT).putShort((short) 1).putInt(0)
                .putShort((short) (text.length() + 1)).put((byte) text.length())
                .put(text.getBytes(StandardCharsets.US_ASCII)).array();
    }

    /** Returns an answer without records. */
    byte[] failure(int code) {
        ByteBuffer answer = ByteBuffer.allocate(questionEnd);
        answer.put(message.toArray(), 0, questionEnd);
        int flags = answer.getShort(2) & RECURSION_DESIRED;
        return answer.putShort(2, (short) (flags | ANSWER | RECURSION_AVAILABLE | code)).putShort(10, (short) 0)
                .array();
    }
}
