package io.meshd.daemon.app;

import io.meshd.config.files.OperatingSystem;
import io.meshd.control.plan.AppCommands;
import io.meshd.daemon.core.HostNetworks;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the system's routes with those that the WireGuard app needs. The daemon cannot read the app's file, and one
 * that was written may never have been imported.
 *
 * @param hostNetworks see {@link HostNetworks}
 * @param isRouted     whether the system sends packets for an address to the app
 */
record AppCheck(AppRoutes routes, boolean withLans, List<Prefix> hostNetworks, Predicate<IpAddress> isRouted) {
    static final String IMPORT = new AppCommands(OperatingSystem.ofThisHost()).replacement();

    List<Prefix> wanted() {
        return routes.wanted(withLans, hostNetworks);
    }

    List<Prefix> otherLans() {
        List<Prefix> wanted = wanted();
        return routes.lans().stream().filter(lan -> !AppRoutes.covers(wanted, lan)).toList();
    }

    /** Whether the app's tunnel is active with this host's address. */
    boolean isActive() {
        return isRouted.test(routes.nameServer()) || routes.mesh().stream().anyMatch(this::leadsToApp);
    }

    /** What is wrong with the routes of an active tunnel. */
    List<String> problems() {
        List<Prefix> other = otherLans();
        // A host may have IPv6 turned off, which no import would change.
        boolean hasV6 = routes.mesh().stream().anyMatch(range -> range.address().isV6() && leadsToApp(range));
        List<Prefix> missing = Stream
                .concat(routes.mesh().stream(), routes.lans().stream().filter(lan -> !other.contains(lan)))
                .filter(prefix -> (hasV6 || !prefix.address().isV6())
                        && hostNetworks.stream().noneMatch(prefix::overlaps)
                        && !leadsToApp(prefix))
                .toList();
        // The app may also have routes that the mesh no longer knows.
        List<Prefix> harmful = Stream.concat(
                routes.lans().stream().map(AppRoutes::widened)
                        .filter(route -> AppRoutes.takesFrom(hostNetworks, route)),
                hostNetworks.stream().filter(own -> routes.mesh().stream().noneMatch(own::overlaps)))
                .filter(this::leadsToApp).limit(1).toList();
        List<String> problems = new ArrayList<>();
        if (!missing.isEmpty()) {
            problems.add("the WireGuard app has no route to " + text(missing) + ": " + IMPORT);
        }
        if (!harmful.isEmpty()) {
            problems.add("the WireGuard app routes addresses in " + text(harmful)
                    + ", which takes a part of the network that this host is in now, or its DNS server: "
                    + "deactivate the tunnel, or "
                    + IMPORT);
        }
        return problems;
    }

    /** The warnings about networks in the mesh's own ranges, which no other file would end. */
    List<String> overlaps() {
        return hostNetworks.stream().distinct()
                .filter(own -> !own.equals(Prefix.host(own.address()))
                        && routes.mesh().stream().anyMatch(own::overlaps))
                .map(own -> "this host's network " + own
                        + " overlaps the addresses of the mesh, so parts of either are "
                        + "unreachable. If DNS or the internet fails, deactivate the tunnel in the WireGuard app")
                .toList();
    }

    /** Systems may treat the first address of a route as a broadcast address. */
    private boolean leadsToApp(Prefix prefix) {
        IpAddress first = prefix.address();
        IpAddress second = new IpAddress(first.isV6(), first.high(), first.low() + 1);
        return isRouted.test(prefix.contains(second) ? second : first);
    }

    private static String text(List<Prefix> prefixes) {
        return prefixes.stream().map(Prefix::toString).collect(Collectors.joining(", "));
    }
}
