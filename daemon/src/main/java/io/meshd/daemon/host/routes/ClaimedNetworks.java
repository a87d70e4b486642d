package io.meshd.daemon.host.routes;

import io.meshd.daemon.core.HostNetworks;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds claimed networks that this host cannot reach at present. It then does not claim them, so that peers use
 * another host that claims them too. One thread.
 *
 * <p>A network is lost when its interface is off or has no carrier, or when its route is gone. A network that never had
 * a route of its own may be behind the default gateway, or exist only in NAT rules, and stays claimed.
 */
public final class ClaimedNetworks {
    /** The claimed networks except default routes, which exit nodes claim. */
    private final List<Prefix> claims;
    private final List<Route> routes = new ArrayList<>();
    private final Set<Prefix> known;

    /**
     * Prepares a check.
     *
     * @param claims the networks outside the mesh that the configuration claims
     * @param known  the claimed networks that have had a route of their own; updated by {@link #lost}
     */
    public ClaimedNetworks(Collection<Prefix> claims, Set<Prefix> known) {
        this.claims = claims.stream().filter(claim -> claim.length() >= HostNetworks.WIDEST).toList();
        this.known = known;
        known.retainAll(this.claims);
    }

    /** Adds a route of the main table. */
    public void add(Route route) {
        boolean isNeeded = route.length() >= HostNetworks.WIDEST && route.type() == RouteType.UNICAST
                && claims.stream().anyMatch(claim -> claim.overlaps(prefix(route)));
        if (isNeeded) {
            routes.add(route);
        }
    }

    private static Prefix prefix(Route route) {
        return Prefix.around(IpAddress.of(route.destination()), route.length());
    }

    /**
     * Returns the lost networks.
     *
     * @param ofOtherTables the routes of other tables that the kernel uses
     * @param mesh   the interfaces of the mesh, which lead to no claimed network
     */
    public Set<Prefix> lost(List<Route> ofOtherTables, List<Link> links, List<LocalAddress> addresses,
            Set<Integer> mesh) {
        ofOtherTables.forEach(this::add);
        routes.removeIf(route -> mesh.contains(route.interfaceIndex()));
        Set<Integer> running = links.stream().filter(link -> link.isUp() && link.hasCarrier()).map(Link::index)
                .collect(Collectors.toSet());
        Set<Prefix> lost = new HashSet<>();
        for (Prefix claim : claims) {
            // The interfaces at which the network is, or through which it is reached.
            List<Integer> interfaces = Stream.concat(
                    routes.stream().filter(route -> claim.overlaps(prefix(route)))
                            .map(Route::interfaceIndex),
                    addresses.stream().filter(local -> !mesh.contains(local.interfaceIndex())
                            && claim.overlaps(Prefix.around(IpAddress.of(local.address()), local.length())))
                            .map(LocalAddress::interfaceIndex))
                    .toList();
            boolean isReached = interfaces.stream().anyMatch(running::contains);
            if (isReached) {
                known.add(claim);
            } else if (!interfaces.isEmpty() || known.contains(claim)) {
                lost.add(claim);
            }
        }
        return lost;
    }
}
