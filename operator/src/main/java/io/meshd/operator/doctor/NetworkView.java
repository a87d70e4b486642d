package io.meshd.operator.doctor;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.KernelWireGuard;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The kernel's network configuration at one moment.
 *
 * @param links     all interfaces
 * @param addresses all addresses
 * @param routes    all routes
 * @param rules     all routing rules
 */
record NetworkView(List<Link> links, List<LocalAddress> addresses, List<Route> routes, List<RoutingRule> rules) {
    NetworkView {
        links = List.copyOf(links);
        addresses = List.copyOf(addresses);
        routes = List.copyOf(routes);
        rules = List.copyOf(rules);
    }

    /**
     * An address of this host.
     *
     * @param link    the interface
     * @param address the address
     * @param network the network on the link
     */
    record Local(Link link, IpAddress address, Prefix network) {}

    static NetworkView of(HostView host) throws IOException {
        return new NetworkView(host.links(), host.addresses(), host.routes(), host.rules());
    }

    @Nullable
    Link link(String name) {
        return links.stream().filter(link -> link.name().equals(name)).findFirst().orElse(null);
    }

    @Nullable
    Link link(int index) {
        return links.stream().filter(link -> link.index() == index).findFirst().orElse(null);
    }

    /**
     * The addresses of all interfaces except loopback, the mesh interface {@code device} and those of the kernel's
     * WireGuard, which have the same addresses as the mesh interface of their daemon. Leaves out link-local addresses,
     * because every host uses the same range for them.
     */
    List<Local> localsBeside(String device) {
        Set<String> kernels = Stream.concat(Stream.of(device), links.stream().filter(Link::isTun).map(Link::name))
                .map(KernelWireGuard::nameBeside).collect(Collectors.toSet());
        return links.stream()
                .filter(link -> !link.isLoopback() && !link.name().equals(device) && !kernels.contains(link.name()))
                .flatMap(link -> addresses.stream()
                        .filter(address -> address.interfaceIndex() == link.index()
                                && !address.address().isLinkLocalAddress())
                        .map(address -> local(link, address)))
                .toList();
    }

    private static Local local(Link link, LocalAddress address) {
        IpAddress ip = IpAddress.of(address.address());
        return new Local(link, ip, Prefix.around(ip, address.length()));
    }

    static Prefix prefix(Route route) {
        return Prefix.around(IpAddress.of(route.destination()), route.length());
    }

    /**
     * The interface by which the daemon's datagrams leave for the internet; null if there is none. Another VPN can take
     * them by a rule, as wg-quick does, or by two routes for half of all addresses each, as OpenVPN does.
     */
    @Nullable
    Link wayOut(boolean isV6) {
        return Stream
                .concat(rules.stream().filter(rule -> rule.isV6() == isV6 && rule.table() != 0 && takesDatagrams(rule))
                        .sorted(Comparator.comparingInt(RoutingRule::priority)),
                        Stream.of(RoutingRule.mainWithoutDefault(isV6),
                                new RoutingRule(isV6, 0, 0, 0, false, Route.MAIN_TABLE, -1,
                                        0, 1)))
                .flatMap(rule -> routes.stream().filter(route -> route.table() == rule.table()
                        && route.type() == RouteType.UNICAST && route.length() <= 1
                        && route.length() > rule.suppressPrefixLength()
                        && IpAddress.of(route.destination()).isV6() == isV6)
                        .min(Comparator.comparingInt((Route route) -> -route.length())
                                .thenComparing(Route::metric, Integer::compareUnsigned))
                        .stream())
                .map(route -> link(route.interfaceIndex())).filter(Objects::nonNull).findFirst().orElse(null);
    }

    private static boolean takesDatagrams(RoutingRule rule) {
        return rule.source() == null && rule.destination() == null && !rule.isForSome()
                && (rule.mask() == 0 || (((rule.mark() ^ RoutingRule.OWN_MARK) & rule.mask()) == 0) != rule.inverted());
    }

    /** The preferred default route of a family in the main table; null if there is none. */
    @Nullable
    Route defaultRoute(boolean isV6) {
        return routes.stream().filter(route -> route.isDefault() && route.type() == RouteType.UNICAST
                && route.table() == Route.MAIN_TABLE && IpAddress.of(route.destination()).isV6() == isV6)
                .min((a, b) -> Integer.compareUnsigned(a.metric(), b.metric())).orElse(null);
    }
}
