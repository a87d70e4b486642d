package io.meshd.netio.dns;

import io.meshd.netio.NameLookup;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A query for the addresses of a name (RFC 1035 section 4), for callers that have sockets of their own. */
public final class AddressQuery {

    private static final int AAAA = 28;
    private static final int POINTER = 0xc0;

    private final RawQuery query;
    private final boolean isV6;

    public AddressQuery(int id, String name, boolean isV6) throws UnknownHostException {
        // Recursion is desired, and there is one question.
        ByteBuffer out = ByteBuffer.allocate(name.length() + 18).putShort((short) id).putInt(0x0100_0001).position(12);
        for (String label : name.split("\\.", -1)) {
            out.put((byte) label.length()).put(label.getBytes(StandardCharsets.US_ASCII));
        }
        RawQuery made = RawQuery
                .parse(out.put((byte) 0).putShort((short) (isV6 ? AAAA : RawQuery.A)).putShort((short) 1).array());
        if (made == null || !made.name().equalsIgnoreCase(name)) {
            throw new UnknownHostException("it is not a valid name");
        }
        this.query = made;
        this.isV6 = isV6;
    }

    public byte[] message() {
        return query.message().toArray();
    }

    /** Whether the query must be repeated over TCP. */
    public boolean isTruncated(byte[] answer) {
        return query.codeOf(answer) == 0 && (answer[2] & 2) != 0;
    }

    /** The addresses in an answer; null if it is malformed or the server has failed. */
    public @Nullable List<InetAddress> addresses(byte[] answer) {
        int code = query.codeOf(answer);
        if (code != 0) {
            return code == RawQuery.NXDOMAIN ? List.of() : null;
        }
        List<InetAddress> found = new ArrayList<>();
        ByteBuffer in = ByteBuffer.wrap(answer).position(query.questionEnd());
        try {
            for (int left = in.getChar(6); left > 0 && found.size() < NameLookup.ADDRESSES_MAX; left--) {
                skipName(in);
                int type = in.getChar();
                // After class and time to live.
                byte[] data = new byte[in.get(new byte[6]).getChar()];
                in.get(data);
                if (type == (isV6 ? AAAA : RawQuery.A)) {
                    found.add(InetAddress.getByAddress(data));
                }
            }
        } catch (BufferUnderflowException | UnknownHostException _) {
            return null;
        }
        return found;
    }

    private static void skipName(ByteBuffer in) {
        for (int length = in.get() & 0xff; length != 0; length = in.get() & 0xff) {
            if (length >= POINTER) {
                in.get();
                return;
            }
            in.get(new byte[length]);
        }
    }
}
