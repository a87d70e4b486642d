package io.meshd.daemon.host.routes;

import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.WarningSet;
import io.meshd.daemon.host.exit.ExitRoutes;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Keeps the addresses of the mesh's interface, and the routes for their ranges. A part of {@link RouteKeeper}. */
final class InterfaceAddresses {
    /** The metric of the kernel's own route for an address. */
    private static final int RANGE_METRIC = 0;

    private final RoutingConfiguration routing;
    private final ExitRoutes exits;
    private final WarningSet warnings;
    private List<Overlay> wanted = List.of();
    /** The wanted addresses that this daemon has added. */
    private final Set<Overlay> added = new HashSet<>();
    private final Set<Overlay> refused = new HashSet<>();
    /** Former addresses that are not deleted yet. Addresses that other programs add are left alone. */
    private final Set<Overlay> obsolete = new LinkedHashSet<>();
    /** The ranges whose route leads to the interface. */
    private final Set<Prefix> onLink = new LinkedHashSet<>();

    InterfaceAddresses(RoutingConfiguration routing, ExitRoutes exits, WarningSet warnings) {
        this.routing = routing;
        this.exits = exits;
        this.warnings = warnings;
    }

    /** Sets the first addresses. An interface that a killed daemon has left still has its old ones. */
    void takeOver(int index, List<Overlay> overlays) throws IOException {
        List<Overlay> present = present(index);
        if (!present.containsAll(overlays)) {
            exits.pause(index);
        }
        obsolete.addAll(present);
        want(overlays);
        boolean _ = apply(index);
    }

    void want(List<Overlay> overlays) {
        for (Overlay old : wanted) {
            if (!overlays.contains(old)) {
                obsolete.add(old);
                added.remove(old);
                refused.remove(old);
                onLink.remove(old.range());
                warnings.set(old, null);
            }
        }
        wanted = List.copyOf(overlays);
        wanted.forEach(obsolete::remove);
    }

    /** Deletes former addresses and adds missing ones, and returns whether there were any. */
    boolean apply(int index) throws IOException {
        boolean changed = !obsolete.isEmpty();
        for (Overlay old : List.copyOf(obsolete)) {
            exits.pause(index);
            routing.deleteAddress(index, old.address().toInetAddress(), old.length());
            obsolete.remove(old);
        }
        List<Overlay> present = present(index);
        for (Overlay overlay : wanted) {
            changed |= !(added.contains(overlay) && present.contains(overlay)) && add(index, overlay);
        }
        return changed;
    }

    private List<Overlay> present(int index) throws IOException {
        return routing.addresses().stream().filter(local -> local.interfaceIndex() == index)
                .map(local -> new Overlay(IpAddress.of(local.address()), local.length())).toList();
    }

    /** Returns whether the address is set. On a host without IPv6, an IPv6 address causes a warning, not a failure. */
    private boolean add(int index, Overlay overlay) throws IOException {
        boolean isRangeTaken = isOnLinkElsewhere(index, overlay.range());
        try {
            routing.addAddress(index, overlay.address().toInetAddress(), overlay.length(), !isRangeTaken);
        } catch (NetlinkException e) {
            if (overlay.address().isV6() && !e.isForbidden() && !e.isMissing()) {
                warnings.set(overlay, Warning.about(WarningCode.INTERFACE, Warning.NO_IPV6,
                        "no IPv6 address in the mesh: " + e.getMessage()));
                refused.add(overlay);
                return false;
            }
            throw e;
        }
        warnings.set(overlay, null);
        refused.remove(overlay);
        added.add(overlay);
        if (!isRangeTaken && overlay.length() < overlay.address().bits()) {
            onLink.add(overlay.range());
        }
        return true;
    }

    /** Whether another daemon on this host has the route for a range. Peers in that range then need their own routes. */
    private boolean isOnLinkElsewhere(int index, Prefix range) throws IOException {
        RouteFilter elsewhere = RouteFilter.table(Route.MAIN_TABLE).where(route -> route.interfaceIndex() != index
                && route.interfaceIndex() != 0 && route.gateway() == null && RouteKeeper.prefix(route).equals(range));
        // The kernel made a route for the other daemon's address. If that was lost, the other daemon has replaced it.
        return !routing.routes(elsewhere.by(Route.KERNEL_PROTOCOL)).isEmpty()
                || !routing.routes(elsewhere.by(Route.OWN_PROTOCOL)).isEmpty();
    }

    /** Adds the routes of the ranges that others have deleted, and returns whether there were any. */
    boolean restoreRanges(int index) throws IOException {
        boolean changed = false;
        for (Prefix range : onLink) {
            String problem = null;
            if (routing.routes(RouteFilter.table(Route.MAIN_TABLE).over(index)
                    .where(route -> RouteKeeper.prefix(route).equals(range))).isEmpty()) {
                try {
                    routing.addRoute(Route.via(index, range.address().toInetAddress(), range.length(), RANGE_METRIC));
                    changed = true;
                } catch (NetlinkException e) {
                    problem = "the route to " + range + ", the range of the mesh, is not installed: " + e.getMessage();
                }
            }
            warnings.set(range, WarningCode.ROUTE, problem);
        }
        return changed;
    }

    /** The ranges of all wanted addresses. */
    List<Prefix> ranges() {
        return wanted.stream().map(Overlay::range).toList();
    }

    Set<Prefix> onLink() {
        return Collections.unmodifiableSet(onLink);
    }

    /** The addresses that the host refuses, because it has no IPv6. */
    Set<IpAddress> refused() {
        return refused.stream().map(Overlay::address).collect(Collectors.toSet());
    }
}
