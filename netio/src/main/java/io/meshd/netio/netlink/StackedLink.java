package io.meshd.netio.netlink;

import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An interface with its place among bridges, bonds and VLANs.
 *
 * @param master    the index of the bridge or bond of which it is a port; else 0
 * @param parent    the index of the interface that a VLAN or macvlan uses; 0 if that is in another namespace
 * @param addresses its present and its permanent Ethernet address, as numbers of 48 bits
 */
public record StackedLink(Link link, int master, int parent, List<Long> addresses) {
    private static final int IFLA_ADDRESS = 1;
    private static final int IFLA_LINK = 5;
    private static final int IFLA_MASTER = 10;
    private static final int IFLA_LINK_NETNSID = 37;
    private static final int IFLA_PERM_ADDRESS = 54;
    private static final int ETH_ALEN = 6;
    private static final String OPEN_VSWITCH = "openvswitch";
    private static final Set<String> WITH_PORTS = Set.of("bridge", "bond", "team", OPEN_VSWITCH);
    private static final Set<String> WITH_PARENT = Set.of("vlan", "macvlan", "ipvlan");

    public static List<StackedLink> all(Netlink netlink) throws IOException {
        return netlink.links(StackedLink::parse);
    }

    private static @Nullable StackedLink parse(NetlinkMessage message) {
        Link link = NetlinkParser.link(message);
        if (link == null) {
            return null;
        }
        int master = 0;
        int parent = 0;
        boolean isElsewhere = false;
        List<Long> addresses = new ArrayList<>();
        for (NetlinkMessage.Attributes attributes = message.attributes(Rtnetlink.LINK_HEADER); attributes.next();) {
            switch (attributes.type()) {
                case IFLA_MASTER -> master = attributes.number(0);
                case IFLA_LINK -> parent = attributes.number(0);
                case IFLA_LINK_NETNSID -> isElsewhere = true;
                case IFLA_ADDRESS, IFLA_PERM_ADDRESS -> {
                    if (attributes.length() == ETH_ALEN) {
                        addresses.add(new BigInteger(1, attributes.bytes()).longValue());
                    }
                }
                default -> {}
            }
        }
        return new StackedLink(link, master, isElsewhere ? 0 : parent, addresses);
    }

    /** The network cards below an interface, or itself. The ports of containers count only if there is no hardware. */
    public static List<StackedLink> cards(int index, List<StackedLink> all) {
        List<StackedLink> lowest = all.stream().filter(one -> one.link.index() == index)
                .flatMap(one -> one.lowest(all, new HashSet<>())).filter(one -> !one.link.isTun()).toList();
        List<StackedLink> hardware = lowest.stream().filter(one -> one.link.kind().isEmpty()).toList();
        return hardware.isEmpty() ? lowest : hardware;
    }

    private Stream<StackedLink> lowest(List<StackedLink> all, Set<Integer> seen) {
        if (!WITH_PORTS.contains(link.kind()) && !WITH_PARENT.contains(link.kind())) {
            return Stream.of(this);
        }
        return seen.add(link.index())
                ? all.stream().filter(this::isAbove).flatMap(one -> one.lowest(all, seen))
                : Stream.empty();
    }

    /** The ports of all bridges of Open vSwitch belong to one further interface of that kind. */
    private boolean isAbove(StackedLink other) {
        return other.master == link.index() || other.link.index() == parent
                || (link.kind().equals(OPEN_VSWITCH) && other.link.kind().equals(OPEN_VSWITCH));
    }
}
