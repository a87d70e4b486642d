package io.meshd.netio.netlink;

import io.meshd.netio.SocketAddresses;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Lists the default routers of this host, one for each interface and family. */
public final class DefaultGateways {
    /** The metric that the kernel gives to an IPv6 route without one. */
    private static final int METRIC_V6 = 1_024;

    private DefaultGateways() {}

    /**
     * The gateways of the main table's default routes over running interfaces. In each family, the one in use comes
     * first.
     *
     * @param excludedInterfaces indices of interfaces to leave out: the daemon's own TUN
     */
    public static List<DefaultGateway> list(NetworkTables tables, Set<Integer> excludedInterfaces) throws IOException {
        return among(tables.routes(RouteFilter.table(Route.MAIN_TABLE).where(Route::isDefault)), tables,
                excludedInterfaces);
    }

    /** Like {@link #list}, but selects from routes that the caller has already read. */
    public static List<DefaultGateway> among(List<Route> routes, NetworkTables tables, Set<Integer> excludedInterfaces)
            throws IOException {
        return select(routes, HostAddresses.endpoints(tables, excludedInterfaces));
    }

    static List<DefaultGateway> select(List<Route> routes, List<HostAddress> hosts) {
        List<DefaultGateway> found = new ArrayList<>();
        routes.stream()
                .filter(route -> route.isDefault() && route.table() == Route.MAIN_TABLE
                        && route.type() == RouteType.UNICAST && route.gateway() != null)
                .sorted(Comparator.comparing((Route route) -> SocketAddresses.isV6(route.destination()))
                        .thenComparingInt(DefaultGateways::metric))
                .forEach(route -> {
                    DefaultGateway gateway = gateway(route, hosts);
                    if (gateway != null && found.stream().noneMatch(known -> isSame(known, gateway))) {
                        found.add(gateway);
                    }
                });
        return List.copyOf(found);
    }

    private static int metric(Route route) {
        return route.metric() == 0 && SocketAddresses.isV6(route.destination()) ? METRIC_V6 : route.metric();
    }

    private static boolean isSame(DefaultGateway a, DefaultGateway b) {
        return a.interfaceIndex() == b.interfaceIndex()
                && SocketAddresses.isV6(a.local()) == SocketAddresses.isV6(b.local());
    }

    private static @Nullable DefaultGateway gateway(Route route, List<HostAddress> hosts) {
        InetAddress router = route.gateway();
        if (router == null) {
            return null;
        }
        boolean v6 = SocketAddresses.isV6(router);
        // An IPv4 route may have an IPv6 router (RFC 8950), which cannot be asked for an IPv4 port.
        InetAddress local = v6 != SocketAddresses.isV6(route.destination())
                ? null
                : hosts.stream().map(HostAddress::address)
                        .filter(host -> host.interfaceIndex() == route.interfaceIndex()
                                && SocketAddresses.isV6(host.address()) == v6)
                        .sorted(Comparator.comparing((LocalAddress host) -> !isOnLink(host, router))
                                .thenComparing(LocalAddress::isTemporary))
                        .map(LocalAddress::address).findFirst().orElse(null);
        return local == null
                ? null
                : new DefaultGateway(scoped(router, route.interfaceIndex()), local, route.interfaceIndex(),
                        metric(route));
    }

    /**
     * Whether the address is in the router's network. If the host has several addresses, the router forwards to this
     * one.
     */
    private static boolean isOnLink(LocalAddress host, InetAddress router) {
        byte[] a = host.address().getAddress();
        byte[] b = router.getAddress();
        for (int bit = 0; bit < host.length(); bit++) {
            if (((a[bit / 8] ^ b[bit / 8]) & (0x80 >> bit % 8)) != 0) {
                return false;
            }
        }
        return true;
    }

    private static InetAddress scoped(InetAddress router, int interfaceIndex) {
        if (!router.isLinkLocalAddress() || !SocketAddresses.isV6(router)) {
            return router;
        }
        try {
            return Inet6Address.getByAddress(null, router.getAddress(), interfaceIndex);
        } catch (UnknownHostException e) {
            throw new AssertionError("16 bytes are always an address", e);
        }
    }
}
