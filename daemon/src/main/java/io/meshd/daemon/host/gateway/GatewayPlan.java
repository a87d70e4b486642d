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
 * @param ways    where packets for each network leave; for WireGuard devices, that is the mesh itself
 */
public record GatewayPlan(List<String> mesh, List<String> others, List<String> bridges, List<Way> ways) {

    private static final Pattern OF_CONTAINERS = Pattern.compile("(podman|cni|docker|br-|virbr|lx[cd]br|incusbr).*");

    public GatewayPlan {
        mesh = List.copyOf(mesh);
        others = List.copyOf(others);
        bridges = List.copyOf(bridges);
        ways = List.copyOf(ways);
    }

    /** An interface by which packets for a network leave. */
    record Way(Prefix network, String device) {}

    /** Finds the interfaces to some networks. A host may have a million routes, so it keeps none of them. */
    static final class Finder {
        private final List<Prefix> networks;
        /** The interfaces by the networks to which they have a route of their own. */
        private final Map<Prefix, Set<Integer>> specific = new HashMap<>();
        private final Map<Boolean, Set<Integer>> wide = new HashMap<>();
        private final Map<Boolean, Set<Integer>> open = new HashMap<>();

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
                add(wide, destination.address().isV6(), route);
                return;
            }
            if (!GrantLimits.isNearPrivate(destination)) {
                add(open, destination.address().isV6(), route);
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
            Set<Integer> all = wide.getOrDefault(isV6, Set.of());
            return network.isDefaultRoute()
                    ? all.isEmpty() ? open.getOrDefault(isV6, Set.of()) : all
                    : specific.getOrDefault(network, all);
        }

        /**
         * Returns the result.
         *
         * @param here    the interfaces of this mesh
         * @param meshes  the interfaces of all meshes of this process
         * @param devices the addresses of WireGuard devices that exchange packets with other peers
         */
        GatewayPlan plan(List<Link> links, Set<Integer> here, Set<Integer> meshes, List<Prefix> devices) {
            List<Link> plain = links.stream().filter(link -> Firewall.isPlain(link.name())).toList();
            List<Way> ways = new ArrayList<>();
            for (Prefix network : networks) {
                Set<Integer> leading = to(network);
                plain.stream().filter(link -> leading.contains(link.index()) && !here.contains(link.index())
                        && !meshes.contains(link.index())).forEach(link -> ways.add(new Way(network, link.name())));
            }
            List<String> mesh = names(plain, link -> here.contains(link.index()));
            devices.forEach(device -> mesh.forEach(own -> ways.add(new Way(device, own))));
            return new GatewayPlan(mesh,
                    names(plain, link -> meshes.contains(link.index()) && !here.contains(link.index())),
                    names(plain, link -> link.kind().equals("bridge")), ways);
        }

        private static List<String> names(Collection<Link> links, Predicate<Link> wanted) {
            return links.stream().filter(wanted).map(Link::name).sorted().toList();
        }
    }

    /** The interfaces that must forward packets of a family. */
    Set<String> devices(boolean isV6) {
        Set<String> devices = new TreeSet<>();
        ways.stream().filter(way -> way.network.address().isV6() == isV6).forEach(way -> devices.add(way.device));
        if (!devices.isEmpty()) {
            devices.addAll(mesh);
        }
        return devices;
    }

    /** Whether another plan has a further bridge of containers or virtual machines. */
    boolean lacksContainersOf(GatewayPlan other) {
        return other.bridges.stream()
                .anyMatch(name -> !bridges.contains(name) && OF_CONTAINERS.matcher(name).matches());
    }

    /** The packets that firewalls must let pass. */
    List<Passage> passages() {
        return passages(ways);
    }

    /** The same for some of the ways. */
    List<Passage> passages(List<Way> some) {
        return some.stream()
                .flatMap(way -> mesh.stream().flatMap(own -> Passage.all(way.network, own, way.device).stream()))
                .distinct().toList();
    }

    /** Returns the same addresses with as few prefixes as possible, because each costs some rules. */
    public static List<Prefix> joined(Collection<Prefix> prefixes) {
        List<Prefix> joined = new ArrayList<>();
        for (Prefix prefix : prefixes.stream().sorted().toList()) {
            Prefix next = prefix;
            while (!joined.isEmpty() && isWhole(joined.getLast(), next)) {
                Prefix last = joined.removeLast();
                next = last.overlaps(next) ? last : Prefix.around(last.address(), last.length() - 1);
            }
            joined.add(next);
        }
        return List.copyOf(joined);
    }

    /** Whether two prefixes in order are one together. */
    private static boolean isWhole(Prefix one, Prefix next) {
        return one.overlaps(next) || (one.length() == next.length() && one.length() > 0
                && Prefix.around(one.address(), one.length() - 1).contains(next.address()));
    }
}
