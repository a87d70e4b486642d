package io.meshd.netio.dns;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Writes an answer of the daemon itself (RFC 1035 section 4). It repeats the question byte for byte. */
final class RawAnswer {
    static final int NO_ERROR = 0;
    static final int FORMERR = 1;
    static final int SERVFAIL = 2;
    static final int NXDOMAIN = 3;
    static final int NOTIMP = 4;
    static final int REFUSED = 5;
    /** Its upper bits stand in the options (RFC 6891 section 6.1.3). */
    static final int BADVERS = 16;
    /** Short, so that changes of trust are visible soon. A new query on the same host costs nothing. */
    static final int TTL_SECONDS = 5;

    /** Points to the name of the question (RFC 1035 section 4.1.4). */
    private static final byte[] ASKED_NAME = {(byte) 0xc0, RawQuery.HEADER_BYTES};
    private static final int OPTIONS_BYTES = 11;
    private static final int AUTHORITATIVE = 0x0400;
    /** RFC 4035 section 3.2.3. */
    private static final int AUTHENTIC_DATA = 0x0020;
    private static final int TRUNCATED = 0x0200;
    /** Otherwise {@code host} and {@code nslookup} do not believe an answer, and ask the next server. */
    private static final int RECURSION_AVAILABLE = 0x0080;
    /** The opcode, and the bits for recursion and against checks. */
    private static final int REPEATED_FLAGS = 0x7910;

    private final RawQuery query;
    private final int code;
    private final ByteArrayOutputStream records = new ByteArrayOutputStream();
    private int answers;
    private int authorities;
    private boolean isAuthoritative;

    RawAnswer(RawQuery query, int code) {
        this.query = query;
        this.code = code;
    }

    /** The answer to a message that has a header, but no question that could be repeated. */
    static byte[] bare(byte[] message, int code) {
        return ByteBuffer.allocate(RawQuery.HEADER_BYTES).put(message, 0, Short.BYTES).putShort(flags(message, code))
                .array();
    }

    static boolean isValidated(byte[] answer) {
        return (ByteBuffer.wrap(answer).getShort(2) & AUTHENTIC_DATA) != 0;
    }

    static boolean isAuthoritative(byte[] answer) {
        return (ByteBuffer.wrap(answer).getShort(2) & AUTHORITATIVE) != 0;
    }

    private static short flags(byte[] message, int more) {
        return (short) ((ByteBuffer.wrap(message).getShort(2) & REPEATED_FLAGS) | RawQuery.ANSWER | RECURSION_AVAILABLE
                | more);
    }

    /** Adds a record for the name in question. */
    RawAnswer add(int type, int ttlSeconds, byte[] data) {
        answers++;
        write(ASKED_NAME, type, ttlSeconds, data);
        return this;
    }

    /**
     * Ends the records of a zone that the daemon is responsible for. Without any, its start of authority tells the client
     * how long to cache that (RFC 2308 section 3).
     */
    RawAnswer of(String zone) {
        isAuthoritative = true;
        if (answers == 0) {
            authorities++;
            write(name(zone), RawQuery.SOA, TTL_SECONDS, startOfAuthority(zone));
        }
        return this;
    }

    private void write(byte[] name, int type, int ttlSeconds, byte[] data) {
        records.writeBytes(name);
        records.writeBytes(ByteBuffer.allocate(10).putShort((short) type).putShort((short) RawQuery.INTERNET)
                .putInt(ttlSeconds).putShort((short) data.length).array());
        records.writeBytes(data);
    }

    /** RFC 1035 section 3.3.13. There are no other servers, so only the last number has a meaning. */
    static byte[] startOfAuthority(String zone) {
        byte[] server = name(zone);
        byte[] contact = name("hostmaster." + zone);
        return ByteBuffer.allocate(server.length + contact.length + 5 * Integer.BYTES).put(server).put(contact)
                .putInt(1)
                .putInt(TTL_SECONDS).putInt(TTL_SECONDS).putInt(TTL_SECONDS).putInt(TTL_SECONDS).array();
    }

    /** RFC 1035 section 3.1. */
    static byte[] name(String name) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (String label : name.split("\\.", -1)) {
            out.write(label.length());
            out.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
        }
        out.write(0);
        return out.toByteArray();
    }

    /** If it is too long for a datagram, it is marked as truncated, and the client asks again by TCP. */
    byte[] bytes(boolean overTcp) {
        RawQuery.Options options = query.options();
        int frame = query.questionEnd() + (options == null ? 0 : OPTIONS_BYTES);
        boolean fits = overTcp || frame + records.size() <= query.datagramBytes();
        byte[] message = query.message().toArray();
        ByteBuffer out = ByteBuffer.allocate(frame + (fits ? records.size() : 0)).put(message, 0, query.questionEnd());
        out.putShort(2, flags(message, (code & RawQuery.CODE) | (isAuthoritative ? AUTHORITATIVE : 0)
                | (fits ? 0 : TRUNCATED)));
        if (fits) {
            out.putShort(6, (short) answers).putShort(8, (short) authorities).put(records.toByteArray());
        }
        out.putShort(10, (short) (options == null ? 0 : 1));
        if (options != null) {
            out.put((byte) 0).putShort((short) RawQuery.OPT).putShort((short) RawQuery.DATAGRAM_BYTES)
                    .put((byte) (code >> 4)).put((byte) 0).putShort((short) (options.wantsDnssec() ? 0x8000 : 0));
        }
        return out.array();
    }
}
