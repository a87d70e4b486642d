package io.meshd.daemon.host;

import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.host.dns.DevicePort;
import io.meshd.daemon.host.dns.HostsEntries;
import io.meshd.daemon.host.dns.NamePort;
import io.meshd.daemon.host.gateway.GatewayChanges;
import io.meshd.daemon.host.kernel.KernelFilter;
import io.meshd.daemon.host.kernel.KernelInterface;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.daemon.host.routes.UnderlayRoutes;
import io.meshd.identity.Prefix;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.HostNftables;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.netlink.KernelWireGuard;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Netlink;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Removes what a killed daemon has left in the kernel, without its configuration, which may be broken: the kernel's
 * WireGuard interface, the forwarding to claimed networks, routes and the rules for names.
 */
public final class KernelRemains {
    private KernelRemains() {}

    /**
     * Removes the remains of all networks, unless a daemon of this home runs.
     *
     * @param home the first network
     * @return the names of the interfaces and other things that were removed
     */
    public static List<String> remove(Home home) throws IOException {
        List<String> names = new ArrayList<>();
        if (NativeAccess.isAvailable() && PidFile.runningPid(home).isEmpty()) {
            removeOwn(home, names);
            for (String network : home.networks()) {
                removeOwn(home.network(network), names);
            }
        }
        return names;
    }

    /**
     * Removes the routes, and the rules and hosts entries for names, as a daemon does when it stops. Not for a
     * start: until then, these routes keep packets for the mesh from taking another route.
     *
     * @param home the first network
     * @return whether there were any
     */
    public static boolean removeRoutesAndNames(Home home) throws IOException {
        if (!NativeAccess.isAvailable() || PidFile.runningPid(home).isPresent()) {
            return false;
        }
        Set<Prefix> prefixes = new HashSet<>(StateFiles.routesOf(home));
        for (String network : home.networks()) {
            prefixes.addAll(StateFiles.routesOf(home.network(network)));
        }
        try (HostNftables nftables = new HostNftables(); Netlink netlink = Netlink.open()) {
            // With an exit node, the interface outlasts its daemon, but has no carrier.
            boolean hadNames = HostsEntries.of(home).removeExcept(
                    netlink.links().stream().filter(Link::hasCarrier).map(Link::name).collect(Collectors.toSet()));
            return removeRoutesAndNames(prefixes, nftables) || hadNames;
        }
    }

    private static boolean removeRoutesAndNames(Set<Prefix> prefixes, Nftables nftables) throws IOException {
        Set<String> tables = new HashSet<>(nftables.tables());
        tables.removeIf(table -> !table.startsWith(NamePort.table("")) && !table.startsWith(DevicePort.table("")));
        if (prefixes.isEmpty() && tables.isEmpty()) {
            return false;
        }
        try (Netlink netlink = Netlink.open()) {
            List<Route> routes = netlink.routes(RouteFilter.table(Route.MAIN_TABLE).by(Route.OWN_PROTOCOL)
                    .where(route -> route.hasNoInterface() && prefixes.contains(RouteKeeper.prefix(route))));
            for (Route route : routes) {
                netlink.deleteRoute(route);
            }
            // An interface that exists may belong to the daemon of another home.
            for (Link link : netlink.links()) {
                tables.removeAll(Set.of(NamePort.table(link.name()), DevicePort.table(link.name())));
            }
            for (String table : tables) {
                boolean _ = new Firewall(nftables).remove("netdev " + table, "inet " + table);
            }
            return new UnderlayRoutes(netlink).removeLeft(0) || !routes.isEmpty() || !tables.isEmpty();
        }
    }

    private static void removeOwn(Home home, List<String> names) throws IOException {
        if (GatewayChanges.undoLeft(home)) {
            names.add("the forwarding to claimed networks");
        }
        try (HostNftables nftables = new HostNftables()) {
            List<String> removed = KernelWireGuard.removeOwned(KernelInterface.alias(home));
            removed.forEach(name -> KernelFilter.remove(name, nftables::load));
            names.addAll(removed);
        } catch (NoSuchFileException _) {
            // No daemon has run here.
            return;
        }
    }
}
