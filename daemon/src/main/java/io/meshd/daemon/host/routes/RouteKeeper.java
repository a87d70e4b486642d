package io.meshd.daemon.host.routes;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.host.exit.ExitRoutes;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.node.RouteView;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the host's addresses and routes as the node wants them, even if other programs change them.
 *
 * <p>A granted prefix that is not active gets an {@code unreachable} route, so that its packets never take another
 * route of the host. A prefix that loses its grant keeps that route until the daemon stops, somebody is granted an
 * address in it, or the host joins a network that contains it. One kind of route replaces the other in one step, so
 * that there is no moment without either. Prefixes inside an on-link range of the interface need no route: their
 * packets reach the node anyway, which answers. One thread at a time.
 */
public final class RouteKeeper {
    /** Worse than what network tools give to routes of local networks, which therefore win against a peer's prefix. */
    static final int METRIC = 9_000;
    /** The routes into the kernel's WireGuard win against those into the TUN. */
    public static final int KERNEL_METRIC = METRIC - 1;
    /** The metric of the kernel's own route for an address. */
    private static final int RANGE_METRIC = 0;
    private static final System.Logger LOG = System.getLogger("io.meshd.netio");

    private final Netlink netlink;
    private final EventLog log;
    private final StateFiles state;
    private final ExitRoutes exits;
    private final KernelRouteLookup chosen;
    private final OverriddenRoutes overridden;
    private final UnderlayRoutes underlay;
    private volatile Supplier<List<Integer>> tunnelPorts = List::of;
    private @Nullable MeshInterface device;
    private int interfaceIndex;
    private List<Overlay> addresses = List.of();
    private List<RouteView> wanted = List.of();
    /**
     * Whether the node has said which routes it wants. Until then, the routes that a killed daemon left keep packets
     * from leaking.
     */
    private boolean isPlanned;
    private final Set<Prefix> onLink = new LinkedHashSet<>();
    /**
     * Prefixes for which this daemon made routes, now or in an earlier run. Only their routes are removed, because an
     * unreachable route does not say who made it.
     */
    private final Set<Prefix> installedOnce = new LinkedHashSet<>();
    private Set<Prefix> kept = Set.of();
    /** Prefixes that lost their grant while the daemon runs. */
    private final Set<Prefix> orphans = new LinkedHashSet<>();
    /** The networks at the other interfaces of this host. */
    private List<Prefix> networks = List.of();
    /**
     * Prefixes inside an on-link range that need a route nevertheless, because another network of the host covers them.
     */
    private final Set<Prefix> contested = new LinkedHashSet<>();
    /** The present warnings, each by its subject. */
    private final Map<Object, Warning> warnings = new LinkedHashMap<>();
    private volatile Map<Prefix, RouteProblem> problems = Map.of();
    /** Own addresses that the host refuses. */
    private final Set<Overlay> refused = ConcurrentHashMap.newKeySet();
    /** The problem of the interface itself, which affects every route. */
    private volatile @Nullable String broken;

    /** The key of a warning that packets for a peer's prefix take another route. */
    private record OverriddenRoute(Prefix prefix) {}

    /** {@code state} stores which prefixes had routes, for the start after a crash. */
    public RouteKeeper(Netlink netlink, EventLog log, StateFiles state) throws IOException {
        this.netlink = netlink;
        this.log = log;
        this.state = state;
        installedOnce.addAll(state.routes());
        this.exits = new ExitRoutes(netlink, log, state, installedOnce.stream().anyMatch(Prefix::isDefaultRoute));
        this.overridden = new OverriddenRoutes(netlink);
        this.chosen = new KernelRouteLookup(netlink);
        this.underlay = new UnderlayRoutes(netlink);
    }

    /** Tells from which UDP ports the tunnels send. Any thread. */
    public void tunnelsUse(Supplier<List<Integer>> ports) {
        tunnelPorts = ports;
    }

    /** Gives the interface its addresses and switches it on. */
    public void bringUp(MeshInterface tun, List<Overlay> overlays) throws IOException {
        device = tun;
        tun.setPersistent(exits.isUsed());
        int index = tun.index();
        interfaceIndex = index;
        addresses = List.copyOf(overlays);
        onLink.clear();
        removeOldAddresses();
        for (Overlay overlay : overlays) {
            boolean _ = addAddress(overlay);
        }
        netlink.setUp(index, true);
        close();
        boolean _ = applyAgain();
    }

    /**
     * Follows the default routes that the operator grants. The host's own way to the internet closes at once, and opens
     * when there are none.
     */
    public void follow(Snapshot now) {
        overridden.follow(now.trust());
        boolean isLess = exits.follow(now);
        close();
        boolean _ = isLess && applyAgain();
    }

    /** Closes the way beside an exit node without waiting for the node. */
    private void close() {
        MeshInterface tun = device;
        if (tun == null || !exits.isUsed()) {
            return;
        }
        try {
            tun.setPersistent(true);
            exits.close(tun.name(), interfaceIndex);
        } catch (IOException e) {
            setWarning("routes", "cannot set the routes of the mesh: " + e.getMessage());
        }
    }

    /** An interface that a killed daemon left still has its old addresses. */
    private void removeOldAddresses() throws IOException {
        List<Overlay> present = netlink.addresses().stream().filter(old -> old.interfaceIndex() == interfaceIndex)
                .map(old -> new Overlay(IpAddress.of(old.address()), old.length())).toList();
        if (!present.containsAll(addresses)) {
            exits.pause(interfaceIndex);
        }
        for (Overlay old : present) {
            if (!addresses.contains(old)) {
                deleteAddress(old);
            }
        }
    }

    /**
     * Returns whether the address is set. On a host without IPv6, a missing IPv6 address is a warning, not a failure.
     */
    private boolean addAddress(Overlay overlay) throws IOException {
        boolean taken = isOnLinkElsewhere(overlay.range());
        try {
            netlink.addAddress(interfaceIndex, overlay.address().toInetAddress(), overlay.length(), !taken);
        } catch (NetlinkException e) {
            if (overlay.address().isV6() && !e.isForbidden() && !e.isMissing()) {
                keepWarning(overlay,
                        Warning.about(WarningCode.INTERFACE, Warning.NO_IPV6,
                                "no IPv6 address in the mesh: " + e.getMessage()));
                refused.add(overlay);
                return false;
            }
            throw e;
        }
        setWarning(overlay, null);
        refused.remove(overlay);
        if (!taken && overlay.length() < overlay.address().bits()) {
            onLink.add(overlay.range());
        }
        return true;
    }

    /**
     * Whether another daemon on this host already has a route for the range; its peers then need routes of their own
     * here.
     */
    private boolean isOnLinkElsewhere(Prefix range) throws IOException {
        RouteFilter elsewhere = RouteFilter.table(Route.MAIN_TABLE)
                .where(route -> route.interfaceIndex() != interfaceIndex
                        && route.interfaceIndex() != 0 && route.gateway() == null && prefix(route).equals(range));
        // The kernel made a route for the other daemon's address. If that was lost, the other daemon has replaced it.
        return !netlink.routes(elsewhere.by(Route.KERNEL_PROTOCOL)).isEmpty()
                || !netlink.routes(elsewhere.by(Route.OWN_PROTOCOL)).isEmpty();
    }

    /** Changes the addresses of the interface; those that stay are not touched. */
    public void readdress(List<Overlay> overlays) throws IOException {
        if (interfaceIndex == 0 || overlays.equals(addresses)) {
            return;
        }
        List<Overlay> before = addresses;
        addresses = List.copyOf(overlays);
        for (Overlay old : before) {
            if (!overlays.contains(old)) {
                onLink.remove(old.range());
                setWarning(old, null);
                refused.remove(old);
                deleteAddress(old);
            }
        }
        for (Overlay overlay : overlays) {
            if (!before.contains(overlay)) {
                boolean _ = addAddress(overlay);
            }
        }
        close();
        boolean _ = applyAgain();
    }

    private void deleteAddress(Overlay old) throws IOException {
        exits.pause(interfaceIndex);
        netlink.deleteAddress(interfaceIndex, old.address().toInetAddress(), old.length());
    }

    /**
     * Makes the kernel's routes match the plan. Problems are warnings, and {@link #problem} returns them. Returns
     * whether something was changed.
     */
    public boolean apply(List<RouteView> plan) {
        wanted = List.copyOf(plan);
        isPlanned = true;
        if (interfaceIndex == 0) {
            return false;
        }
        Set<Prefix> before = kept;
        kept = new LinkedHashSet<>();
        plan.stream().map(RouteView::prefix).filter(prefix -> !isCovered(prefix) || contested.contains(prefix))
                .forEach(kept::add);
        kept.removeAll(overRouters());
        adoptOrphans(before);
        remember();
        keepTunnelsOutside();
        Map<Prefix, RouteProblem> found = new LinkedHashMap<>();
        boolean changed = false;
        boolean isAgainst = false;
        try {
            List<Route> mine = ownRoutes();
            Map<Prefix, Route> own = byPrefix(mine);
            for (RouteView view : plan) {
                if (view.prefix().isDefaultRoute()) {
                    continue;
                }
                if (kept.contains(view.prefix())) {
                    changed |= install(view, own.get(view.prefix()), found);
                } else {
                    onLink.stream().filter(range -> contains(range, view.prefix())).map(warnings::get)
                            .filter(Objects::nonNull)
                            .forEach(warning -> found.put(view.prefix(), RouteProblem.of(warning.text())));
                }
            }
            for (Prefix orphan : orphans) {
                changed |= block(orphan, own.get(orphan));
            }
            changed |= exits.apply(plan, interfaceIndex, found,
                    (about, text) -> keepWarning(about, text == null ? null : Warning.of(WarningCode.EXIT_NODE, text)));
            OlderMark.renew(netlink);
            secure();
            removeOlder(mine);
            removeOthers(own);
            isAgainst = compare(plan, found);
            setWarning("routes", null);
        } catch (IOException e) {
            setWarning("routes", "cannot set the routes of the mesh: " + e.getMessage());
        }
        problems = Map.copyOf(found);
        forgetOthers();
        // At the second call, these prefixes get routes of their own.
        return isAgainst ? apply(plan) || changed : changed;
    }

    private void keepTunnelsOutside() {
        Set<Prefix> routed = new LinkedHashSet<>(kept);
        routed.addAll(orphans);
        routed.removeIf(
                prefix -> prefix.isDefaultRoute() || addresses.stream().anyMatch(own -> contains(own.range(), prefix)));
        try {
            underlay.apply(interfaceIndex, routed, tunnelPorts.get());
        } catch (IOException e) {
            // Small kernels have no routing rules, and few hosts need these.
            LOG.log(System.Logger.Level.DEBUG, "tunnels cannot reach endpoints in the prefixes of peers: {0}",
                    e.getMessage());
        }
    }

    private boolean applyAgain() {
        return isPlanned && apply(wanted);
    }

    /** Does what an exit node needs besides its routes. */
    private void secure() throws IOException {
        MeshInterface tun = device;
        if (tun == null) {
            return;
        }
        tun.setPersistent(exits.isUsed());
        exits.secure(tun.name(), interfaceIndex, wanted);
    }

    /** Ends warnings about prefixes that nobody is granted any more. */
    private void forgetOthers() {
        Set<Prefix> granted = new LinkedHashSet<>(onLink);
        wanted.forEach(view -> granted.add(view.prefix()));
        contested.retainAll(granted);
        for (Object about : List.copyOf(warnings.keySet())) {
            Prefix prefix = about instanceof OverriddenRoute(Prefix lost)
                    ? lost
                    : about instanceof Prefix own ? own : null;
            if (prefix != null && !granted.contains(prefix)) {
                setWarning(about, null);
            }
        }
    }

    /**
     * Returns the prefixes of peers that are part of a network of this host and contain its router. The route for such
     * a longer prefix would win, and the host could not reach anybody else.
     */
    private Set<Prefix> overRouters() {
        try {
            networks = netlink.addresses().stream().filter(own -> own.interfaceIndex() != interfaceIndex)
                    .map(own -> Prefix.around(IpAddress.of(own.address()), own.length())).toList();
            Set<Prefix> parts = new LinkedHashSet<>(kept);
            parts.removeIf(prefix -> networks.stream().noneMatch(
                    network -> network.length() < prefix.length() && network.contains(prefix.address())));
            if (!parts.isEmpty()) {
                List<IpAddress> routers = new ArrayList<>();
                netlink.routes(RouteFilter.table(Route.MAIN_TABLE).where(Route::isDefault)).stream()
                        .map(Route::gateway).filter(Objects::nonNull).map(IpAddress::of).forEach(routers::add);
                parts.removeIf(prefix -> routers.stream().noneMatch(prefix::contains));
            }
            setWarning("routers", null);
            return parts;
        } catch (IOException e) {
            setWarning("routers", "cannot read the routers of this host from the kernel: " + e.getMessage());
            return Set.of();
        }
    }

    private boolean isCovered(Prefix prefix) {
        return !prefix.isDefaultRoute() && onLink.stream().anyMatch(range -> contains(range, prefix));
    }

    private static boolean contains(Prefix range, Prefix prefix) {
        return range.overlaps(prefix) && range.length() <= prefix.length();
    }

    /**
     * Keeps prefixes unreachable that have lost their grant. That ends when somebody is granted a part of the prefix,
     * or when this host joins a network that contains it, because its router may be in there.
     */
    private void adoptOrphans(Set<Prefix> before) {
        before.stream().filter(prefix -> !prefix.isDefaultRoute()).forEach(orphans::add);
        orphans.removeIf(orphan -> isCovered(orphan)
                || networks.stream().anyMatch(network -> contains(network, orphan))
                || wanted.stream().anyMatch(view -> !view.prefix().isDefaultRoute() && view.prefix().overlaps(orphan))
                || addresses.stream().anyMatch(own -> own.range().overlaps(orphan)));
    }

    /** Saves the prefixes before their routes are made, so that the daemon recognises these routes after a crash. */
    private void remember() {
        boolean more = installedOnce.addAll(kept);
        if (more) {
            state.writeRoutes(installedOnce);
        }
    }

    /** This daemon's routes of the main table. */
    private List<Route> ownRoutes() throws IOException {
        return netlink.routes(RouteFilter.table(Route.MAIN_TABLE).by(Route.OWN_PROTOCOL).where(this::isMine));
    }

    private static Map<Prefix, Route> byPrefix(List<Route> own) {
        Map<Prefix, Route> routes = new HashMap<>();
        own.stream().filter(route -> route.metric() == METRIC).forEach(route -> routes.put(prefix(route), route));
        return routes;
    }

    private boolean install(RouteView view, @Nullable Route present, Map<Prefix, RouteProblem> found) {
        Prefix prefix = view.prefix();
        try {
            boolean changed = install(prefix, view.active() || view.wakes(), present);
            setWarning(prefix, null);
            return changed;
        } catch (IOException e) {
            found.put(prefix, RouteProblem.of(String.valueOf(e.getMessage())));
            // On a host without IPv6, one warning is enough: that of `addAddress`.
            setWarning(prefix, isWithoutFamily(prefix)
                    ? null
                    : "the route to " + prefix + " of " + view.peer() + " is not installed: " + e.getMessage());
            return false;
        }
    }

    /** Makes a prefix unreachable that has lost its grant; returns whether that was necessary. */
    private boolean block(Prefix orphan, @Nullable Route present) throws IOException {
        try {
            return install(orphan, false, present);
        } catch (NetlinkException _) {
            // The kernel has no IPv6, or another program has such a route. All other routes must still be set.
            return false;
        }
    }

    /** Whether this is an IPv6 prefix on a host that has no IPv6 in the mesh. */
    private boolean isWithoutFamily(Prefix prefix) {
        return prefix.address().isV6() && !refused.isEmpty();
    }

    /** Makes the route of a prefix; returns whether that was necessary. Fails if another program has such a route. */
    private boolean install(Prefix prefix, boolean active, @Nullable Route present) throws IOException {
        InetAddress destination = prefix.address().toInetAddress();
        Route route = active
                ? Route.via(interfaceIndex, destination, prefix.length(), METRIC)
                : Route.unreachable(destination, prefix.length(), METRIC);
        if (present != null && present.type() == route.type()) {
            return false;
        }
        if (present == null) {
            netlink.addRoute(route);
        } else {
            netlink.replaceRoute(route);
        }
        return true;
    }

    /**
     * Asks the kernel which routes packets for the prefixes take. If another network of the host covers a peer's
     * address in the mesh's own range, the address needs a route of its own, which is longer. All other differences are
     * warnings.
     *
     * @return whether some prefixes need such a route now
     */
    private boolean compare(List<RouteView> plan, Map<Prefix, RouteProblem> found) throws IOException {
        List<RouteView> active = plan.stream().filter(view -> view.active() && !view.prefix().isDefaultRoute())
                .toList();
        plan.stream().filter(view -> !view.active())
                .forEach(view -> setWarning(new OverriddenRoute(view.prefix()), null));
        chosen.look(active.stream().map(RouteView::prefix).toList(), interfaceIndex);
        boolean isAgainst = false;
        for (RouteView view : active) {
            Prefix prefix = view.prefix();
            Route other = chosen.elsewhere(prefix);
            if (other != null && isCovered(prefix) && contested.add(prefix)) {
                chosen.forget(prefix);
                isAgainst = true;
            } else {
                String reason = other == null ? null : overridden.reason(other);
                if (reason != null) {
                    found.putIfAbsent(prefix, new RouteProblem(RouteProblem.Cause.OWN_ROUTE, reason));
                }
                keepWarning(new OverriddenRoute(prefix),
                        reason == null ? null : overridden.warning(view, reason, taken()));
            }
        }
        return isAgainst;
    }

    /** The prefixes that this host and its peers already use. */
    private List<Prefix> taken() {
        return Stream.of(networks.stream(), wanted.stream().map(RouteView::prefix), addresses.stream()
                .map(Overlay::range)).flatMap(Function.identity()).toList();
    }

    private boolean isMine(Route route) {
        return route.interfaceIndex() == interfaceIndex || route.hasNoInterface();
    }

    public static Prefix prefix(Route route) {
        return Prefix.around(IpAddress.of(route.destination()), route.length());
    }

    /** Removes routes of older versions, which used the best metric there is. */
    private void removeOlder(List<Route> own) throws IOException {
        for (Route route : own) {
            Prefix prefix = prefix(route);
            if (route.metric() != METRIC && installedOnce.contains(prefix) && !onLink.contains(prefix)) {
                netlink.deleteRoute(route);
            }
        }
    }

    private void removeOthers(Map<Prefix, Route> own) throws IOException {
        for (Prefix prefix : List.copyOf(installedOnce)) {
            if (kept.contains(prefix) || orphans.contains(prefix)) {
                continue;
            }
            Route present = own.get(prefix);
            if (present != null && !onLink.contains(prefix)) {
                netlink.deleteRoute(present);
            }
            installedOnce.remove(prefix);
        }
    }

    /**
     * Restores what others have removed; returns whether something was restored. Each problem is a warning while it
     * lasts.
     */
    public boolean restore(int index) throws IOException {
        underlay.lookAgain();
        boolean changed = index != interfaceIndex;
        interfaceIndex = index;
        try {
            changed |= restoreAddresses();
            changed |= switchOn();
            for (Prefix range : onLink) {
                changed |= restoreRange(range);
            }
            broken = null;
            setWarning("interface", null);
        } catch (NetlinkException e) {
            broken = "cannot set up the interface of the mesh: " + e.getMessage();
            setWarning("interface", broken);
            return false;
        }
        return applyAgain() || changed;
    }

    private boolean restoreAddresses() throws IOException {
        boolean changed = false;
        List<LocalAddress> present = netlink.addresses();
        for (Overlay overlay : addresses) {
            InetAddress address = overlay.address().toInetAddress();
            boolean there = present.stream().anyMatch(local -> local.interfaceIndex() == interfaceIndex
                    && local.address().equals(address) && local.length() == overlay.length());
            changed |= !there && addAddress(overlay);
        }
        return changed;
    }

    private boolean switchOn() throws IOException {
        boolean isUp = netlink.links().stream().anyMatch(link -> link.index() == interfaceIndex && link.isUp());
        if (!isUp) {
            netlink.setUp(interfaceIndex, true);
        }
        return !isUp;
    }

    private boolean restoreRange(Prefix range) throws IOException {
        if (!netlink.routes(RouteFilter.table(Route.MAIN_TABLE).over(interfaceIndex)
                .where(route -> prefix(route).equals(range))).isEmpty()) {
            setWarning(range, null);
            return false;
        }
        try {
            netlink.addRoute(Route.via(interfaceIndex, range.address().toInetAddress(), range.length(), RANGE_METRIC));
            setWarning(range, null);
            return true;
        } catch (NetlinkException e) {
            setWarning(range, "the route to " + range + ", the range of the mesh, is not installed: " + e.getMessage());
            return false;
        }
    }

    /** Sets the warning about a subject; null withdraws it. */
    private void setWarning(Object about, @Nullable String text) {
        keepWarning(about, text == null ? null : Warning.of(WarningCode.ROUTE, text));
    }

    private void keepWarning(Object about, @Nullable Warning warning) {
        Warning before = warning == null ? warnings.remove(about) : warnings.put(about, warning);

        // There may be more than `status` shows. Repeating them would log all of them at each change of a route.
        if (!Objects.equals(before, warning)) {
            log.exchange(before, warning);
        }
    }

    /** Whether packets for the internet go through an exit node, or would if it were available. */
    public boolean hasExitNode() {
        return exits.isUsed();
    }

    /** Own addresses without those that the host refuses, because it has no IPv6. Any thread. */
    public List<Overlay> accepted(List<Overlay> own) {
        return own.stream().filter(overlay -> !refused.contains(overlay)).toList();
    }

    public Set<IpAddress> refused() {
        return refused.stream().map(Overlay::address).collect(Collectors.toSet());
    }

    /** Why the kernel has no route for a prefix; null when it has. Any thread. */
    public @Nullable RouteProblem problem(Prefix prefix) {
        String whole = broken;
        return whole != null ? RouteProblem.of(whole) : problems.get(prefix);
    }

    /** Removes what does not disappear with the interface. With an exit node, the interface and its rules stay. */
    public void tearDown() throws IOException {
        wanted = List.of();
        kept = Set.of();
        orphans.clear();
        underlay.lookAgain();
        keepTunnelsOutside();
        MeshInterface tun = device;
        try {
            exits.end(tun == null ? null : tun.name(), interfaceIndex);
        } finally {
            List<Route> mine = ownRoutes();
            removeOlder(mine);
            removeOthers(byPrefix(mine));
        }
        // After a failure these prefixes stay saved, and the next start removes their routes.
        state.writeRoutes(Set.of());
    }
}
