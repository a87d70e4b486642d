package io.meshd.netio.netlink;

/** What a route does with a packet (linux/rtnetlink.h, RTN_*). */
public enum RouteType {
    /** Any type that this module does not distinguish. */
    OTHER(0),
    /** Sends it by an interface, perhaps to a gateway. */
    UNICAST(1),
    /** Delivers it to this host. */
    LOCAL(2),
    /** Delivers it to this host and sends it as a broadcast. */
    BROADCAST(3),
    /** Delivers it to this host, one of several with this address. */
    ANYCAST(4),
    /** Sends it to a multicast group. */
    MULTICAST(5),
    /** Drops it silently. */
    BLACKHOLE(6),
    /** Answers with ICMP host unreachable. */
    UNREACHABLE(7),
    /** Answers with ICMP administratively prohibited. */
    PROHIBIT(8),
    /** Ends the search in this table. */
    THROW(9);

    private static final RouteType[] ALL = values();

    private final int number;

    RouteType(int number) {
        this.number = number;
    }

    int number() {
        return number;
    }

    static RouteType of(int number) {
        for (RouteType type : ALL) {
            if (type.number == number) {
                return type;
            }
        }
        return OTHER;
    }
}
