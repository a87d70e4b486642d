package io.meshd.daemon.host.routes;

import io.meshd.daemon.core.HostNetworks;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.exit.DefaultRoutes;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.NetworkTables;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.node.HostRoutes;
import io.meshd.node.HostRoutes.Network;
import io.meshd.trust.GrantLimits;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which routes of this host lead to the mesh, to the internet and to its other networks. One thread.
 *
 * <p>A next hop with a default route, or with a large part of one, as some VPNs have it, leads to the internet. So do all
 * routes to public addresses via routers if there are very many: the host then routes the internet itself. A host
 * without a default route for IPv4 reaches the internet by all its routes to public addresses. All other routes lead to
 * other networks, also to a LAN with public addresses.
 */
public final class HostRouteTable {
    /** Far more than anybody writes by hand, and far less than an internet table has. */
    static final int PUBLIC_MAX = 1_024;
    private static final Set<Integer> KNOWN_TABLES = Set.of(0, 253, Route.MAIN_TABLE, 255, DefaultRoutes.TABLE);

    /** The next hops of default routes. */
    private final Set<NextHop> internet = new HashSet<>();
    /** The best route of the main table for each prefix. */
    private final Map<Prefix, Route> main = new HashMap<>();
    /** The prefixes of routes to public addresses via a router. */
    private final List<Prefix> publicViaRouter = new ArrayList<>();

    private record NextHop(int interfaceIndex, @Nullable InetAddress gateway, boolean isV6) {}

    /** Adds a route of the main table. */
    public void add(Route route) {
        Prefix prefix = Prefix.around(IpAddress.of(route.destination()), route.length());
        if (isWide(route)) {
            if (route.type() == RouteType.UNICAST) {
                internet.add(hop(route));
            }
            return;
        }
        if (route.gateway() != null && !GrantLimits.isNearPrivate(prefix)) {
            if (publicViaRouter.size() > PUBLIC_MAX) {
                return;
            }
            publicViaRouter.add(prefix);
        }
        main.merge(prefix, route, (one, other) -> other.metric() < one.metric() ? other : one);
    }

    /** Whether it is a default route or a large part of one. */
    private static boolean isWide(Route route) {
        return route.length() < HostNetworks.WIDEST;
    }

    private static NextHop hop(Route route) {
        return new NextHop(route.interfaceIndex(), route.gateway(), route.destination() instanceof Inet6Address);
    }

    /**
     * Returns the routes of the tables that the kernel uses for all packets, except the main table and that of exit
     * nodes.
     */
    public static List<Route> ofOtherTables(NetworkTables network) throws IOException {
        List<Route> routes = new ArrayList<>();
        Set<Integer> tables = new HashSet<>(KNOWN_TABLES);
        for (RoutingRule rule : network.rules()) {
            boolean isForAll = !rule.isForSome() && rule.source() == null && rule.destination() == null
                    && (rule.mask() == 0 || rule.inverted());
            if (isForAll && tables.add(rule.table())) {
                routes.addAll(network.routes(RouteFilter.table(rule.table()).where(HostNetworks::isNear)));
            }
        }
        return routes;
    }

    /**
     * Returns the result for one mesh.
     *
     * @param own      the interfaces of this mesh
     * @param meshes    the interfaces of all meshes of this process
     * @param addresses all addresses of this host
     * @param ofOtherTables    the routes of other tables
     * @param isUsed    whether the kernel uses a route to this mesh, since other tables may come first
     */
    public HostRoutes of(Set<Integer> own, Set<Integer> meshes, Collection<LocalAddress> addresses,
            List<Route> ofOtherTables,
            Predicate<Prefix> isUsed) {
        Set<NextHop> toInternet = new HashSet<>(internet);
        ofOtherTables.stream().filter(route -> isWide(route) && route.type() == RouteType.UNICAST)
                .map(HostRouteTable::hop)
                .forEach(toInternet::add);
        Map<Prefix, Network> networks = new HashMap<>();
        main.forEach((prefix, route) -> networks.put(prefix, network(prefix, route, own, toInternet, isUsed)));
        if (publicViaRouter.size() > PUBLIC_MAX) {
            publicViaRouter.forEach(networks::remove);
        }
        for (Route route : ofOtherTables) {
            // After a `throw` route, the kernel looks in the next table. Tailscale has one for each interface of others.
            if (!isWide(route) && route.type() != RouteType.THROW && !own.contains(route.interfaceIndex())) {
                networks.put(Prefix.around(IpAddress.of(route.destination()), route.length()), Network.OTHER);
            }
        }
        for (LocalAddress local : addresses) {
            IpAddress address = IpAddress.of(local.address());
            if (!own.contains(local.interfaceIndex()) && !local.address().isLinkLocalAddress()) {
                networks.putIfAbsent(Prefix.around(address, local.length()), Network.OTHER);
                networks.put(Prefix.host(address),
                        meshes.contains(local.interfaceIndex()) ? Network.OTHER : Network.INTERNET);
            }
        }
        return new HostRoutes(networks);
    }

    private static Network network(Prefix prefix, Route route, Set<Integer> own, Set<NextHop> toInternet,
            Predicate<Prefix> isUsed) {
        if (own.contains(route.interfaceIndex())) {
            return isUsed.test(prefix) ? Network.MESH : Network.OTHER;
        }
        if (route.isOwn() && route.hasNoInterface()) {
            return Network.MESH;
        }
        boolean hasDefault = prefix.address().isV6() || toInternet.stream().anyMatch(hop -> !hop.isV6);
        return toInternet.contains(hop(route)) || (!hasDefault && !GrantLimits.isNearPrivate(prefix))
                ? Network.INTERNET
                : Network.OTHER;
    }
}
