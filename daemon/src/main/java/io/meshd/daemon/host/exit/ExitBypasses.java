package io.meshd.daemon.host.exit;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.nat.AddressScope;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.system.HostSystem;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds routes to the internet that bypass an exit node. The main table comes first, except for its default routes,
 * and a network can fill it by DHCP (option 121; CVE-2024-3661) or by router advertisements.
 *
 * <p>Only interfaces with a default route count, and network cards, whose DHCP server may give none. The others lead to
 * containers and other VPNs, and count only where they replace the default route.
 */
final class ExitBypasses {
    /** No LAN has a wider range of public IPv4 addresses. */
    private static final int LAN_V4_LENGTH_MIN = 16;
    private static final int LAN_V6_LENGTH_MIN = 48;
    /** Most routes that are kept of each interface, which may have routes for the whole internet. */
    private static final int NAMED_MAX = 3;

    private final Set<Prefix> nameServers;
    private final List<LocalAddress> addresses;
    private final Set<Prefix> routers = new HashSet<>();
    private final Set<Integer> uplinks = new HashSet<>();
    private final Map<Integer, List<Prefix>> found = new HashMap<>();

    /** Routes to single name servers are usual, and {@link ExitQueries} redirects their queries. */
    ExitBypasses(List<InetSocketAddress> nameServers, List<Integer> networkCards, List<LocalAddress> addresses) {
        this.addresses = addresses;
        uplinks.addAll(networkCards);
        this.nameServers = nameServers.stream().map(server -> Prefix.host(IpAddress.of(server.getAddress())))
                .collect(Collectors.toSet());
    }

    /** The warnings about a host's routing rules and about its routes. Each is null if nothing is wrong. */
    record Warnings(@Nullable String ofRules, @Nullable String ofRoutes) {
        static final Warnings NONE = new Warnings(null, null);
    }

    static Warnings read(HostSystem system, int meshIndex, boolean hasExitForV4) throws IOException {
        RoutingConfiguration routing = system.routing();
        ExitBypasses bypasses = new ExitBypasses(system.nameServers(),
                routing.links().stream().filter(system::isNetworkCard).map(Link::index).toList(), routing.addresses());
        EarlierRules rules = new EarlierRules(routing.rules(), bypasses::isBypass);
        Set<Integer> tables = new HashSet<>(rules.tables());
        tables.add(Route.MAIN_TABLE);
        for (int table : tables) {
            var _ = routing.routes(RouteFilter.table(table).where(route -> {
                if (route.interfaceIndex() != meshIndex && (hasExitForV4 || IpAddress.of(route.destination()).isV6())) {
                    rules.add(route);
                    if (table == Route.MAIN_TABLE) {
                        bypasses.add(route);
                    }
                }
                return false;
            }));
        }
        return new Warnings(rules.warning(), bypasses.warning());
    }

    void add(Route route) {
        if (route.type() != RouteType.UNICAST || route.isOwn()) {
            return;
        }
        Prefix prefix = Prefix.around(IpAddress.of(route.destination()), route.length());
        if (route.isDefault()) {
            uplinks.add(route.interfaceIndex());
            if (route.gateway() != null) {
                routers.add(Prefix.host(IpAddress.of(route.gateway())));
            }
        } else if (route.protocol() != Route.STATIC_PROTOCOL && isBypass(route, prefix)) {
            if (route.isPartOfDefault()) {
                uplinks.add(route.interfaceIndex());
            }
            List<Prefix> others = found.computeIfAbsent(route.interfaceIndex(), _ -> new ArrayList<>());
            if (others.size() <= NAMED_MAX) {
                others.add(prefix);
            }
        }
    }

    private boolean isBypass(Route route, Prefix prefix) {
        return route.type() == RouteType.UNICAST && !route.isOwn() && isPublic(prefix) && !nameServers.contains(prefix)
                && !isLan(route, prefix);
    }

    /** Both ends of 0.0.0.0/1 are reserved. */
    static boolean isPublic(Prefix prefix) {
        return prefix.length() <= 1 || AddressScope.of(prefix.address().toInetAddress()) == AddressScope.GLOBAL
                || AddressScope.of(prefix.last().toInetAddress()) == AddressScope.GLOBAL;
    }

    /**
     * DHCP can also give routes without a gateway. So a LAN must have an address of this host, or be its router or the
     * other end of its point-to-point link. A home's router may advertise a route for its whole IPv6 prefix. The kernel
     * lists IPv4's default routes first.
     */
    private boolean isLan(Route route, Prefix prefix) {
        if (prefix.length() < (prefix.address().isV6() ? LAN_V6_LENGTH_MIN : LAN_V4_LENGTH_MIN)) {
            return false;
        }
        return (route.gateway() == null && (route.protocol() == Route.KERNEL_PROTOCOL || routers.contains(prefix)))
                || addresses.stream().anyMatch(own -> own.interfaceIndex() == route.interfaceIndex()
                        && prefix.contains(IpAddress.of(own.address())));
    }

    @Nullable
    String warning() {
        List<Prefix> all = uplinks.stream().map(found::get).filter(Objects::nonNull).flatMap(List::stream).distinct()
                .sorted().toList();
        if (all.isEmpty()) {
            return null;
        }
        return "packets to " + all.stream().limit(NAMED_MAX).map(Prefix::toString).collect(Collectors.joining(", "))
                + (all.size() > NAMED_MAX ? " and others" : "")
                + " bypass the exit node, because this host has its own routes there, perhaps from another VPN, a DHCP "
                + "server or a router. Remove each with `ip route del`; to keep one, add it again with `proto static`";
    }
}
