package io.meshd.protocol.invitation;

import io.meshd.protocol.Invitation;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * What the token of an invitation through the DHT has in addition.
 *
 * @param madeSeconds when it was made, since 1970
 * @param turnedOff   how often the mesh had turned the DHT off by then, so that the newcomer can tell a later decision
 * @param nodes       some of the DHT, so that the newcomer needs no bootstrap names. They stored its slot then
 */
public record DhtHint(long madeSeconds, int turnedOff, List<InetSocketAddress> nodes) {

    /** Each makes the line about ten characters longer, one of IPv6 about 25. */
    public static final int NODES_MAX = 12;

    public DhtHint {
        nodes = List.copyOf(nodes);
    }

    void write(WireWriter writer) {
        writer.i64(madeSeconds).i32(turnedOff).endpoints(nodes);
    }

    /** The reader is faulty afterwards if the fields are invalid. */
    static DhtHint read(WireReader reader) {
        return new DhtHint(Math.clamp(reader.i64(), 0, Invitation.EXPIRES_MAX), Math.max(0, reader.i32()),
                reader.endpoints(NODES_MAX));
    }
}
