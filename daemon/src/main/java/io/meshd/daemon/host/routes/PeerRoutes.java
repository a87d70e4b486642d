package io.meshd.daemon.host.routes;

import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.WarningSet;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.Trust;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the routes for the prefixes of peers, except default routes. A part of {@link RouteKeeper}.
 *
 * <p>A granted prefix that is not active gets an {@code unreachable} route, so that its packets never take another
 * route of the host. A prefix that loses its grant keeps that route until the daemon stops, somebody is granted an
 * address in it, or the host joins a network that contains it. One kind of route replaces the other in one step, so
 * that there is no moment without either. Prefixes inside an on-link range of the interface need no route: their
 * packets reach the node anyway, which answers.
 */
final class PeerRoutes {
    private static final System.Logger LOG = System.getLogger("io.meshd.netio");

    private final RoutingConfiguration routing;
    private final InterfaceAddresses addresses;
    private final StateFiles state;
    private final WarningSet warnings;
    private final KernelRouteLookup lookup;
    private final OverriddenRoutes overridden;
    private final UnderlayRoutes underlay;
    /**
     * Prefixes for which this daemon made routes, now or in an earlier run. Only their routes are removed, because an
     * unreachable route does not say who made it.
     */
    private final Set<Prefix> recorded = new LinkedHashSet<>();
    /** The granted prefixes that need a route. */
    private Set<Prefix> routed = Set.of();
    /** Prefixes that lost their grant while the daemon runs. */
    private final Set<Prefix> revoked = new LinkedHashSet<>();
    /** Prefixes inside an on-link range that still need a route, because another network of the host covers them. */
    private final Set<Prefix> shadowed = new LinkedHashSet<>();
    /** This daemon's routes of the main table before the last {@link #install}. Reading a large table takes long. */
    private List<Route> ownRoutes = List.of();
    /** The networks at the other interfaces of this host. */
    private List<Prefix> networks = List.of();

    /** The subject of a warning that packets for a peer's prefix take another route. */
    private record OverriddenRoute(Prefix prefix) {}

    PeerRoutes(RoutingConfiguration routing, InterfaceAddresses addresses, StateFiles state, WarningSet warnings) {
        this.routing = routing;
        this.addresses = addresses;
        this.state = state;
        this.warnings = warnings;
        this.lookup = new KernelRouteLookup(routing);
        this.overridden = new OverriddenRoutes(routing);
        this.underlay = new UnderlayRoutes(routing);
        recorded.addAll(state.routes());
    }

    /** The advice for a prefix that the host routes elsewhere depends on the trust. */
    void follow(Trust trust) {
        overridden.follow(trust);
    }

    /** The host's own routes may have changed. */
    void invalidate() {
        underlay.invalidate();
    }

    /**
     * Installs the routes of a plan.
     *
     * @param tunnelPorts the UDP ports from which the tunnels send
     * @param problems    receives what does not work, by prefix
     * @return whether something was changed
     */
    boolean install(List<RouteView> plan, int index, List<Integer> tunnelPorts, Map<Prefix, RouteProblem> problems)
            throws IOException {
        choose(plan, index);
        keepTunnelsOutside(index, tunnelPorts);
        forgetUngranted(plan);
        readOwnRoutes(index);
        Map<Prefix, Route> present = byPrefix(ownRoutes);
        boolean changed = false;
        for (RouteView view : plan) {
            if (view.prefix().isDefaultRoute()) {
                continue;
            }
            if (routed.contains(view.prefix())) {
                changed |= install(view, index, present.get(view.prefix()), problems);
            } else {
                // The prefix may have needed a route while the interface lacked its address.
                if (!addresses.onLink().contains(view.prefix())) {
                    warnings.set(view.prefix(), null);
                }
                addresses.onLink().stream().filter(range -> contains(range, view.prefix())).map(warnings::get)
                        .filter(Objects::nonNull)
                        .forEach(warning -> problems.put(view.prefix(), RouteProblem.of(warning.text())));
            }
        }
        for (Prefix prefix : revoked) {
            changed |= block(prefix, index, present.get(prefix));
        }
        return changed;
    }

    /** Decides which prefixes get routes. Saves them first, so that the daemon recognises the routes after a crash. */
    private void choose(List<RouteView> plan, int index) {
        Set<Prefix> before = routed;
        routed = new LinkedHashSet<>();
        plan.stream().map(RouteView::prefix).filter(prefix -> !isOnLink(prefix) || shadowed.contains(prefix))
                .forEach(routed::add);
        routed.removeAll(containingRouters(index));
        before.stream().filter(prefix -> !prefix.isDefaultRoute()).forEach(revoked::add);
        // The router of a network that this host has joined may be in such a prefix.
        revoked.removeIf(prefix -> isOnLink(prefix)
                || networks.stream().anyMatch(network -> contains(network, prefix))
                || plan.stream().anyMatch(view -> !view.prefix().isDefaultRoute() && view.prefix().overlaps(prefix))
                || addresses.ranges().stream().anyMatch(prefix::overlaps));
        if (recorded.addAll(routed)) {
            state.writeRoutes(recorded);
        }
    }

    /**
     * Returns the prefixes of peers that are part of a network of this host and contain its router. The route for such
     * a longer prefix would win, and the host could not reach anybody else.
     */
    private Set<Prefix> containingRouters(int index) {
        try {
            networks = routing.addresses().stream().filter(own -> own.interfaceIndex() != index)
                    .map(own -> Prefix.around(IpAddress.of(own.address()), own.length())).toList();
            Set<Prefix> parts = new LinkedHashSet<>(routed);
            parts.removeIf(prefix -> networks.stream().noneMatch(
                    network -> network.length() < prefix.length() && network.contains(prefix.address())));
            if (!parts.isEmpty()) {
                List<IpAddress> routers = routing.routes(RouteFilter.table(Route.MAIN_TABLE).where(Route::isDefault))
                        .stream().map(Route::gateway).filter(Objects::nonNull).map(IpAddress::of).toList();
                parts.removeIf(prefix -> routers.stream().noneMatch(prefix::contains));
            }
            warnings.set(PeerRoutes.class, null);
            return Collections.unmodifiableSet(parts);
        } catch (IOException e) {
            warnings.set(PeerRoutes.class, WarningCode.ROUTE,
                    "cannot read the routers of this host from the kernel: " + e.getMessage());
            return Set.of();
        }
    }

    private void keepTunnelsOutside(int index, List<Integer> tunnelPorts) {
        List<Prefix> ranges = addresses.ranges();
        Set<Prefix> prefixes = new LinkedHashSet<>(routed);
        prefixes.addAll(revoked);
        prefixes.removeIf(
                prefix -> prefix.isDefaultRoute() || ranges.stream().anyMatch(range -> contains(range, prefix)));
        try {
            underlay.apply(index, prefixes, tunnelPorts);
        } catch (IOException e) {
            // Small kernels have no routing rules, and few hosts need these.
            LOG.log(System.Logger.Level.DEBUG, "tunnels cannot reach endpoints in the prefixes of peers: {0}",
                    e.getMessage());
        }
    }

    /** Withdraws the warnings about prefixes that nobody is granted any more. */
    private void forgetUngranted(List<RouteView> plan) {
        Set<Prefix> granted = new HashSet<>(addresses.onLink());
        plan.forEach(view -> granted.add(view.prefix()));
        shadowed.retainAll(granted);
        warnings.removeIf(subject -> switch (subject) {
            case OverriddenRoute(Prefix prefix) -> !granted.contains(prefix);
            case Prefix prefix -> !granted.contains(prefix);
            default -> false;
        });
    }

    private boolean isOnLink(Prefix prefix) {
        return !prefix.isDefaultRoute() && addresses.onLink().stream().anyMatch(range -> contains(range, prefix));
    }

    private static boolean contains(Prefix range, Prefix prefix) {
        return range.overlaps(prefix) && range.length() <= prefix.length();
    }

    private void readOwnRoutes(int index) throws IOException {
        ownRoutes = routing.routes(RouteFilter.table(Route.MAIN_TABLE).by(Route.OWN_PROTOCOL)
                .where(route -> route.interfaceIndex() == index || route.hasNoInterface()));
    }

    private static Map<Prefix, Route> byPrefix(List<Route> own) {
        Map<Prefix, Route> routes = new HashMap<>();
        own.stream().filter(route -> route.metric() == RouteKeeper.METRIC)
                .forEach(route -> routes.put(RouteKeeper.prefix(route), route));
        return routes;
    }

    private boolean install(RouteView view, int index, @Nullable Route present, Map<Prefix, RouteProblem> problems) {
        Prefix prefix = view.prefix();
        try {
            boolean changed = install(prefix, index, view.active() || view.wakes(), present);
            warnings.set(prefix, null);
            return changed;
        } catch (IOException e) {
            problems.put(prefix, RouteProblem.of(String.valueOf(e.getMessage())));
            // On a host without IPv6, the warning about its own address is enough.
            warnings.set(prefix, WarningCode.ROUTE, prefix.address().isV6() && !addresses.refused().isEmpty()
                    ? null
                    : "the route to " + prefix + " of " + view.peer() + " is not installed: " + e.getMessage());
            return false;
        }
    }

    /** Makes a prefix unreachable that has lost its grant; returns whether that was necessary. */
    private boolean block(Prefix prefix, int index, @Nullable Route present) throws IOException {
        try {
            return install(prefix, index, false, present);
        } catch (NetlinkException _) {
            // The kernel has no IPv6, or another program has such a route. All other routes must still be set.
            return false;
        }
    }

    /** Makes the route of a prefix; returns whether that was necessary. Fails if another program has such a route. */
    private boolean install(Prefix prefix, int index, boolean isActive, @Nullable Route present) throws IOException {
        InetAddress destination = prefix.address().toInetAddress();
        Route route = isActive
                ? Route.via(index, destination, prefix.length(), RouteKeeper.METRIC)
                : Route.unreachable(destination, prefix.length(), RouteKeeper.METRIC);
        if (present != null && present.type() == route.type()) {
            return false;
        }
        if (present == null) {
            routing.addRoute(route);
        } else {
            routing.replaceRoute(route);
        }
        return true;
    }

    /** Removes the routes that the last plan does not need, and those of older versions, which had another metric. */
    void removeSurplus() throws IOException {
        for (Route route : ownRoutes) {
            Prefix prefix = RouteKeeper.prefix(route);
            if (recorded.contains(prefix) && !addresses.onLink().contains(prefix)
                    && (route.metric() != RouteKeeper.METRIC || !isNeeded(prefix))) {
                routing.deleteRoute(route);
            }
        }
        recorded.removeIf(prefix -> !isNeeded(prefix));
    }

    private boolean isNeeded(Prefix prefix) {
        return routed.contains(prefix) || revoked.contains(prefix);
    }

    /**
     * Asks the kernel which routes packets for the prefixes take. If another network of the host covers a peer's
     * address in the mesh's own range, the address needs a route of its own, which is longer. All other differences are
     * warnings.
     *
     * @return whether some prefixes need such a route, which the next {@link #install} makes
     */
    boolean findOverridden(List<RouteView> plan, int index, Map<Prefix, RouteProblem> problems) throws IOException {
        List<RouteView> active = plan.stream().filter(view -> view.active() && !view.prefix().isDefaultRoute())
                .toList();
        plan.stream().filter(view -> !view.active())
                .forEach(view -> warnings.set(new OverriddenRoute(view.prefix()), null));
        lookup.update(active.stream().map(RouteView::prefix).toList(), index);
        boolean needsRoutes = false;
        for (RouteView view : active) {
            Prefix prefix = view.prefix();
            Route other = lookup.elsewhere(prefix);
            if (other != null && isOnLink(prefix) && shadowed.add(prefix)) {
                lookup.forget(prefix);
                needsRoutes = true;
            } else {
                String reason = other == null ? null : overridden.reason(other);
                if (reason != null) {
                    problems.putIfAbsent(prefix, new RouteProblem(RouteProblem.Cause.OWN_ROUTE, reason));
                }
                warnings.set(new OverriddenRoute(prefix),
                        reason == null ? null : overridden.warning(view, reason, prefixesInUse(plan)));
            }
        }
        return needsRoutes;
    }

    /** The prefixes that this host and its peers already use. */
    private List<Prefix> prefixesInUse(List<RouteView> plan) {
        return Stream.of(networks.stream(), plan.stream().map(RouteView::prefix), addresses.ranges().stream())
                .flatMap(Function.identity()).toList();
    }

    /** Removes what does not disappear with the interface. */
    void removeAll(int index) throws IOException {
        routed = Set.of();
        revoked.clear();
        underlay.invalidate();
        keepTunnelsOutside(index, List.of());
        readOwnRoutes(index);
        removeSurplus();
    }
}
