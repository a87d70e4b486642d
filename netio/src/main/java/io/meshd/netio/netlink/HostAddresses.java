package io.meshd.netio.netlink;

import io.meshd.netio.SocketAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Lists the addresses at which other hosts may reach this one. */
public final class HostAddresses {
    private HostAddresses() {}

    /**
     * Addresses that peers can use as endpoints: those of running interfaces that are not loopback, link-local,
     * tentative, failed or deprecated. In the kernel's order.
     *
     * @param excludedInterfaces indices of interfaces to leave out: the daemon's own TUN
     */
    public static List<HostAddress> endpoints(NetworkTables tables, Set<Integer> excludedInterfaces)
            throws IOException {
        return select(tables.links(), tables.addresses(), excludedInterfaces);
    }

    /**
     * Removes the addresses of tunnels, separately for each family, if other addresses remain in it.
     *
     * <p>A path inside another tunnel often answers first, since it looks like a path in the local network. But it has
     * twice the overhead, carries smaller packets and ends with the other VPN. Two tunnels that run inside each other
     * carry nothing.
     */
    public static List<HostAddress> outsideTunnels(List<HostAddress> hosts) {
        return hosts.stream().filter(host -> !host.link().isTunnel() || hosts.stream().noneMatch(
                other -> !other.link().isTunnel() && isV6(other) == isV6(host))).toList();
    }

    private static boolean isV6(HostAddress host) {
        return SocketAddresses.isV6(host.address().address());
    }

    static List<HostAddress> select(List<Link> links, List<LocalAddress> addresses, Set<Integer> excludedInterfaces) {
        return of(links, addresses, HostAddresses::isEndpoint, link -> !excludedInterfaces.contains(link.index()));
    }

    /**
     * Addresses at which hosts in the same local network can reach this one: usable addresses, also link-local ones, of
     * running interfaces that lead to several hosts, which excludes tunnels. Those of hardware come first, because a
     * host can have many interfaces for containers; otherwise in the kernel's order.
     *
     * @param excludedInterfaces indices of interfaces to leave out: the daemon's own TUN
     */
    public static List<HostAddress> local(NetworkTables tables, Set<Integer> excludedInterfaces) throws IOException {
        return selectLocal(tables.links(), tables.addresses(), excludedInterfaces);
    }

    static List<HostAddress> selectLocal(List<Link> links, List<LocalAddress> addresses,
            Set<Integer> excludedInterfaces) {
        return of(links, addresses, HostAddresses::isLocal,
                link -> link.isMulticast() && !link.isPointToPoint() && !link.isTun()
                        && !excludedInterfaces.contains(link.index()))
                .stream()
                .sorted(Comparator.comparing((HostAddress host) -> !host.link().kind().isEmpty())).toList();
    }

    private static List<HostAddress> of(List<Link> links, List<LocalAddress> addresses,
            Predicate<LocalAddress> isWanted, Predicate<Link> isLinkWanted) {
        Map<Integer, Link> byIndex = new HashMap<>();
        for (Link link : links) {
            if (link.isUp() && link.isRunning() && !link.isLoopback() && isLinkWanted.test(link)) {
                byIndex.put(link.index(), link);
            }
        }
        return addresses.stream()
                .filter(isWanted)
                .flatMap(address -> Stream.ofNullable(byIndex.get(address.interfaceIndex()))
                        .map(link -> new HostAddress(address, link)))
                .toList();
    }

    private static boolean isLocal(LocalAddress local) {
        InetAddress address = local.address();
        return local.isUsable() && !local.isDeprecated() && !address.isLoopbackAddress()
                && !address.isAnyLocalAddress() && !address.isMulticastAddress();
    }

    private static boolean isEndpoint(LocalAddress local) {
        return isLocal(local) && !local.address().isLinkLocalAddress();
    }
}
