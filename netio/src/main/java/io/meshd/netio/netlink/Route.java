package io.meshd.netio.netlink;

import java.net.InetAddress;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a routing table of the kernel.
 *
 * @param destination    first address of the range
 * @param length         prefix length of {@code destination}; 0 is the default route
 * @param interfaceIndex the outgoing interface; 0 if there is none
 * @param metric         the smallest wins among routes for one prefix; 0 lets the kernel choose (1024 for IPv6)
 * @param table          routing table; {@link #MAIN_TABLE} unless rules say otherwise
 * @param type           what the route does with packets
 * @param protocol       which program installed it; {@link #OWN_PROTOCOL} for routes of this program
 * @param gateway        the next hop; null for a destination on the link
 */
public record Route(InetAddress destination, int length, int interfaceIndex, int metric, int table, RouteType type,
        int protocol, @Nullable InetAddress gateway) {
    /** RT_TABLE_MAIN. */
    public static final int MAIN_TABLE = 254;
    /** RTPROT_KERNEL: routes that the kernel adds with an address. */
    public static final int KERNEL_PROTOCOL = 2;
    /** RTPROT_STATIC: routes from the operator's configuration. */
    public static final int STATIC_PROTOCOL = 4;
    /** The protocol number of routes and rules of this program; no daemon in iproute2's rt_protos uses it. */
    public static final int OWN_PROTOCOL = 161;
    private static final int LOOPBACK_INDEX = 1;
    /** 2000::/3 has all public IPv6 addresses. */
    private static final int PART_OF_DEFAULT_LENGTH_MAX = 3;

    public Route {
        if (length < 0 || length > destination.getAddress().length * 8) {
            throw new IllegalArgumentException("a prefix of " + destination + " has no length " + length);
        }
    }

    /** A route of this program over an interface, in the main table. */
    public static Route via(int interfaceIndex, InetAddress destination, int length, int metric) {
        return new Route(destination, length, interfaceIndex, metric, MAIN_TABLE, RouteType.UNICAST, OWN_PROTOCOL,
                null);
    }

    /** A route of this program that answers "unreachable", in the main table. */
    public static Route unreachable(InetAddress destination, int length, int metric) {
        return new Route(destination, length, 0, metric, MAIN_TABLE, RouteType.UNREACHABLE, OWN_PROTOCOL, null);
    }

    /** The same route in another table. */
    public Route inTable(int other) {
        return new Route(destination, length, interfaceIndex, metric, other, type, protocol, gateway);
    }

    /** Whether this program installed it. */
    public boolean isOwn() {
        return protocol == OWN_PROTOCOL;
    }

    /** Whether it leads to no interface. IPv6 shows unreachable routes on the loopback interface. */
    public boolean hasNoInterface() {
        return interfaceIndex == 0 || (interfaceIndex == LOOPBACK_INDEX && type == RouteType.UNREACHABLE);
    }

    public boolean isDefault() {
        return length == 0;
    }

    /** Whether it is one of the few wide routes by which VPNs replace the default route, such as 0.0.0.0/1. */
    public boolean isPartOfDefault() {
        return length > 0 && length <= PART_OF_DEFAULT_LENGTH_MAX;
    }

    @Override
    public String toString() {
        return (type == RouteType.UNICAST ? "" : type.name().toLowerCase(Locale.ROOT) + " ")
                + destination.getHostAddress() + "/" + length
                + (gateway == null ? "" : " via " + gateway.getHostAddress())
                + (interfaceIndex == 0 ? "" : " dev #" + interfaceIndex)
                + (metric == 0 ? "" : " metric " + metric)
                + (table == MAIN_TABLE ? "" : " table " + Integer.toUnsignedString(table));
    }
}
