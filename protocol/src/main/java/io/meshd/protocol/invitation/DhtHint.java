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
 * @param nodes       some of the DHT, so that the newcomer needs no bootstrap names. They stored its slot then
 */
public record DhtHint(long madeSeconds, List<InetSocketAddress> nodes) {

    /** Each makes the line about ten characters longer, one of IPv6 about 25. */
    public static final int NODES_MAX = 12;

    public DhtHint {
        nodes = List.copyOf(nodes);
    }

    void write(WireWriter writer) {
        writer.i64(madeSeconds).endpoints(nodes);
    }

    /** The reader is faulty afterwards if the fields are invalid. */
    static DhtHint read(WireReader reader) {
        return new DhtHint(Math.clamp(reader.i64(), 0, Invitation.EXPIRES_MAX), reader.endpoints(NODES_MAX));
    }
}
