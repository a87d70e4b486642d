package io.meshd.protocol;

import io.meshd.identity.HostPort;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Data by which two hosts behind NATs connect when no third peer can help. Each sends to the other at the same time, to
 * the endpoint that STUN servers or its router report.
 *
 * @param places  the endpoints of this side: outside of its NAT first, then in its local network
 * @param isHard  whether its NAT uses another port for each destination, so that the other side cannot know the port
 * @param servers STUN servers that the operator configured
 */
public record Meeting(List<HostPort> places, boolean isHard, List<HostPort> servers) {
    /** One external endpoint, and a few in the local network. */
    public static final int PLACES_MAX = 4;
    /** Two servers are enough to find out how a NAT behaves. */
    public static final int SERVERS_MAX = 4;

    private static final int HARD = 1;

    /**
     * The data of one side.
     *
     * @throws IllegalArgumentException when there are too many places or servers, or no place at all
     */
    public Meeting {
        places = List.copyOf(places);
        servers = List.copyOf(servers);
        if (places.isEmpty() || places.size() > PLACES_MAX || servers.size() > SERVERS_MAX) {
            throw new IllegalArgumentException("a meeting has 1 to " + PLACES_MAX + " places and at most " + SERVERS_MAX
                    + " servers");
        }
    }

    /**
     * The endpoint to which this host, which has the data {@code ours}, sends packets for the other side. If both are
     * behind the same NAT, that is the local one, because the external one may not answer.
     */
    public HostPort placeFor(Meeting ours) {
        boolean isBeside = places.getFirst().host().equals(ours.places.getFirst().host());
        return isBeside && places.size() > 1 ? places.get(1) : places.getFirst();
    }

    public void write(WireWriter writer) {
        writer.u8(isHard ? HARD : 0);
        HostPortCodec.write(places, writer);
        HostPortCodec.write(servers, writer);
    }

    public static @Nullable Meeting read(WireReader reader) {
        int flags = reader.u8();
        List<HostPort> places = HostPortCodec.read(reader, PLACES_MAX);
        List<HostPort> servers = HostPortCodec.read(reader, SERVERS_MAX);
        return reader.isFaulty() || flags > HARD || places.isEmpty()
                ? null
                : new Meeting(new ArrayList<>(places), flags == HARD, servers);
    }
}
