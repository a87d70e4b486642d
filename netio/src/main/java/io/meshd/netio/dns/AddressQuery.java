package io.meshd.netio.dns;

import io.meshd.netio.NameLookup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A query for the addresses of a name (RFC 1035 section 4). */
public final class AddressQuery {

    private static final int TRUNCATED = 2;
    private static final int POINTER = 0xc0;

    private final RawQuery query;

    public AddressQuery(String name, boolean isV6) throws UnknownHostException {
        RawQuery made = RawQuery.of(name, isV6 ? RawQuery.AAAA : RawQuery.A);
        if (made == null) {
            throw new UnknownHostException("it is not a valid name");
        }
        this.query = made;
    }

    /**
     * Returns the addresses; null if no server answers.
     *
     * @throws IOException if a server refuses the name
     */
    public @Nullable List<InetAddress> ask(Upstreams upstreams, List<InetSocketAddress> servers)
            throws IOException, InterruptedException {
        byte[] answer;
        try {
            answer = upstreams.ask(query, servers, false);
            answer = answer != null && (answer[2] & TRUNCATED) != 0 ? upstreams.ask(query, servers, true) : answer;
        } catch (IOException _) {
            return null;
        }
        List<InetAddress> found = answer == null ? null : addresses(answer);
        if (answer != null && found == null) {
            throw new IOException("its name server refuses the query, or has failed");
        }
        return found;
    }

    /** The addresses in an answer; null if it is malformed or the server has failed. */
    @Nullable
    List<InetAddress> addresses(byte[] answer) {
        int code = query.codeOf(answer);
        if (code != 0) {
            return code == RawAnswer.NXDOMAIN ? List.of() : null;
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
                if (type == query.type()) {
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
