package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import io.meshd.nat.AddressScope;
import java.net.Inet6Address;
import java.net.InetSocketAddress;

/** A node of the DHT, as it or another node describes it. */
public record DhtNode(NodeId id, InetSocketAddress at) {

    private static final int SUBNET_BYTES_V4 = 3;
    private static final int SUBNET_BYTES_V6 = 6;

    /** Services such as DNS and NTP have the ports below. No node can make this host send there. */
    private static final int PORT_MIN = 1_024;

    /** Whether a query may be sent to an address that another host has named. */
    static boolean mayBeAt(InetSocketAddress at) {
        return at.getPort() >= PORT_MIN && AddressScope.of(at) == AddressScope.GLOBAL;
    }

    static boolean isV6(InetSocketAddress at) {
        return at.getAddress() instanceof Inet6Address;
    }

    /** The /24 or /48 of an address. One owner may have all of it, so it counts once. */
    static Bytes subnet(InetSocketAddress at) {
        return Bytes.copyOf(at.getAddress().getAddress(), 0, isV6(at) ? SUBNET_BYTES_V6 : SUBNET_BYTES_V4);
    }

    /** Orders nodes for a target: the near ones first, and all whose IDs fit their addresses before the others. */
    long rank(NodeId target) {
        return id.fits(at.getAddress()) ? id.distance(target) + Long.MIN_VALUE : id.distance(target);
    }
}
