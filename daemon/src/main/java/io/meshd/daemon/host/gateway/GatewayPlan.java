package io.meshd.daemon.host.gateway;

import io.meshd.daemon.core.HostNetworks;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.firewall.Passage;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.trust.GrantLimits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The interfaces between which a host must forward packets.
 *
 * @param mesh    those of this mesh
 * @param others  those of other meshes of this process
 * @param bridges those that connect several links
 * @param egresses    where packets for each network leave; for WireGuard devices, that is the mesh itself
 */
public record GatewayPlan(List<String> mesh, List<String> others, List<String> bridges, List<Egress> egresses) {

    private static final Pattern OF_CONTAINERS = Pattern.compile("(podman|cni|docker|br-|virbr|lx[cd]br|incusbr).*");

    public GatewayPlan {
        mesh = List.copyOf(mesh);
        others = List.copyOf(others);
        bridges = List.copyOf(bridges);
        egresses = List.copyOf(egresses);
    }

    /** An interface by which packets for a network leave. */
    record Egress(Prefix network, String device) {}

    /** Finds the interfaces to some networks. A host may have a million routes, so it keeps none of them. */
    static final class Finder {
        private final List<Prefix> networks;
        /** For each network, the interfaces that have a route to it other than a default route. */
        private final Map<Prefix, Set<Integer>> specific = new HashMap<>();
        /** The interfaces with a default route, and with a route to public addresses; by whether that is for IPv6. */
        private final Map<Boolean, Set<Integer>> byDefaultRoute = new HashMap<>();
        private final Map<Boolean, Set<Integer>> byPublicRoute = new HashMap<>();

        Finder(List<Prefix> networks) {
            this.networks = List.copyOf(networks);
        }

        /** Adds a route of any table. */
        void add(Route route) {
            if (route.type() != RouteType.UNICAST || route.isOwn()) {
                return;
            }
            Prefix destination = Prefix.around(IpAddress.of(route.destination()), route.length());
            if (route.length() < HostNetworks.WIDEST) {
                add(byDefaultRoute, destination.address().isV6(), route);
                return;
            }
            if (!GrantLimits.isNearPrivate(destination)) {
                add(byPublicRoute, destination.address().isV6(), route);
            }
            networks.stream().filter(network -> !network.isDefaultRoute() && network.overlaps(destination))
                    .forEach(network -> add(specific, network, route));
        }

        private static <T> void add(Map<T, Set<Integer>> interfaces, T key, Route route) {
            interfaces.computeIfAbsent(key, _ -> new TreeSet<>()).add(route.interfaceIndex());
        }

        /** A host without a default route reaches the internet by all its routes to public addresses. */
        private Set<Integer> to(Prefix network) {
            boolean isV6 = network.address().isV6();
            Set<Integer> all = byDefaultRoute.getOrDefault(isV6, Set.of());
            return network.isDefaultRoute()
                    ? all.isEmpty() ? byPublicRoute.getOrDefault(isV6, Set.of()) : all
                    : specific.getOrDefault(network, all);
        }

        /**
         * Returns the result.
         *
         * @param ownInterfaces    the interfaces of this mesh
         * @param meshes  the interfaces of all meshes of this process
         * @param devices the addresses of WireGuard devices that exchange packets with other peers
         */
        GatewayPlan plan(List<Link> links, Set<Integer> ownInterfaces, Set<Integer> meshes, List<Prefix> devices) {
            List<Link> nameable = links.stream().filter(link -> Firewall.isPlain(link.name())).toList();
            List<Egress> egresses = new ArrayList<>();
            for (Prefix network : networks) {
                Set<Integer> leading = to(network);
                nameable.stream().filter(link -> leading.contains(link.index()) && !ownInterfaces.contains(link.index())
                        && !meshes.contains(link.index()))
                        .forEach(link -> egresses.add(new Egress(network, link.name())));
            }
            List<String> mesh = names(nameable, link -> ownInterfaces.contains(link.index()));
            devices.forEach(device -> mesh.forEach(own -> egresses.add(new Egress(device, own))));
            return new GatewayPlan(mesh,
                    names(nameable, link -> meshes.contains(link.index()) && !ownInterfaces.contains(link.index())),
                    names(nameable, link -> link.kind().equals("bridge")), egresses);
        }

        private static List<String> names(Collection<Link> links, Predicate<Link> wanted) {
            return links.stream().filter(wanted).map(Link::name).sorted().toList();
        }
    }

    /** The interfaces that must forward packets of a family. */
    Set<String> devices(boolean isV6) {
        Set<String> devices = new TreeSet<>();
        egresses.stream().filter(egress -> egress.network.address().isV6() == isV6)
                .forEach(egress -> devices.add(egress.device));
        if (!devices.isEmpty()) {
            devices.addAll(mesh);
        }
        return devices;
    }

    /** Whether another plan has an additional bridge of containers or virtual machines. */
    boolean lacksContainersOf(GatewayPlan other) {
        return other.bridges.stream()
                .anyMatch(name -> !bridges.contains(name) && OF_CONTAINERS.matcher(name).matches());
    }

    /** The packets that firewalls must let pass. */
    List<Passage> passages() {
        return passages(egresses);
    }

    /** The same for some of the egresses. */
    List<Passage> passages(List<Egress> some) {
        return some.stream()
                .flatMap(egress -> mesh.stream()
                        .flatMap(own -> Passage.all(egress.network, own, egress.device).stream()))
                .distinct().toList();
    }

    /** Returns the same addresses with as few prefixes as possible, because each costs some rules. */
    public static List<Prefix> joined(Collection<Prefix> prefixes) {
        List<Prefix> joined = new ArrayList<>();
        for (Prefix prefix : prefixes.stream().sorted().toList()) {
            Prefix next = prefix;
            while (!joined.isEmpty() && canMerge(joined.getLast(), next)) {
                Prefix last = joined.removeLast();
                next = last.overlaps(next) ? last : Prefix.around(last.address(), last.length() - 1);
            }
            joined.add(next);
        }
        return List.copyOf(joined);
    }

    /** Whether two prefixes, in sorted order, can be replaced by one. */
    private static boolean canMerge(Prefix one, Prefix next) {
        return one.overlaps(next) || (one.length() == next.length() && one.length() > 0
                && Prefix.around(one.address(), one.length() - 1).contains(next.address()));
    }
}
