package io.meshd.nat.observed;

import io.meshd.identity.PublicKey;
import java.net.InetSocketAddress;

/** A peer or server that tells this node from which endpoint its packets come. */
public sealed interface Observer {
    /** Returns the observer's own endpoint, because a NAT may map differently for each destination. */
    InetSocketAddress at();

    /** A peer that answered a probe inside a session. */
    record Peer(PublicKey key, InetSocketAddress at) implements Observer {}

    /** A node of the DHT that agrees with most others. */
    record OfDht(InetSocketAddress at) implements Observer {}

    /**
     * A STUN server.
     *
     * @param question number of the request in this run; the NAT created its mappings in the order of these numbers
     */
    record StunServer(InetSocketAddress at, long question) implements Observer {}
}
