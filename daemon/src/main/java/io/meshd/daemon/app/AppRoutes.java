package io.meshd.daemon.app;

import io.meshd.control.plan.Devices;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import io.meshd.node.PeerGrant;
import io.meshd.trust.GrantLimits;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What the WireGuard app must send to the daemon. Its routes change only by an import, and stay while the daemon is
 * stopped and wherever the laptop goes. So they cover whole ranges, and never the internet or this host's own network.
 *
 * @param mesh       the addresses of members and devices
 * @param lans       the networks behind gateways, also those that this host is in now
 * @param nameServer where programs ask for the names of the mesh
 */
record AppRoutes(List<Prefix> mesh, List<Prefix> lans, IpAddress nameServer) {
    /** Gives 10.99.53.0 in the default range. In a /16, no derived address ends in 0. */
    private static final int NAME_SERVER = 53 << 8;
    private static final GrantLimits PRIVATE = new GrantLimits(OverlayAddresses.DEFAULT, List.of());

    static AppRoutes of(Snapshot now) {
        OverlayAddresses ranges = now.config().tun().deriveFrom();
        IpAddress nameServer = nameServer(ranges, now.overlays().stream().allMatch(own -> own.address().isV6()));
        List<Prefix> mesh = new ArrayList<>(now.overlayRanges());
        Stream.of(ranges.v4(), ranges.v6(), Prefix.host(nameServer)).filter(Objects::nonNull).forEach(mesh::add);
        now.parties().members().stream().filter(member -> member.kind() == Party.Kind.DEVICE)
                .flatMap(device -> device.addresses().stream()).filter(PRIVATE::allows).forEach(mesh::add);
        List<Prefix> lans = new ArrayList<>();
        for (PeerGrant grant : now.node().grants()) {
            for (Prefix prefix : grant.prefixes()) {
                // A gateway can name any address of its LAN as its own, which must not route the whole LAN.
                now.addressesOf(grant.tunnelKey()).stream().filter(prefix::contains).map(Prefix::host)
                        .forEach(mesh::add);
                lans.add(prefix);
            }
        }
        Devices.leftOutLans(now.setup().store(), now.side()).forEach((key, leftOut) -> {
            // The grant has a mapped LAN at its other addresses.
            TrustedPeer gateway = now.trust().peer(key);
            leftOut.stream().filter(lan -> gateway != null && !gateway.entry().prefixes().contains(lan))
                    .forEach(lans::add);
        });
        // A host without an address of a family cannot use its routes.
        Predicate<Prefix> isUseless = prefix -> !Parties.isNetwork(prefix)
                || now.overlays().stream().noneMatch(own -> own.address().isV6() == prefix.address().isV6());
        mesh.removeIf(isUseless);
        List<Prefix> covering = outermost(mesh.stream());
        lans.removeIf(isUseless.or(lan -> covers(covering, lan)));
        return new AppRoutes(covering, outermost(lans.stream()), nameServer);
    }

    /** In a smaller range it is the first address, which is never derived either. */
    static IpAddress nameServer(OverlayAddresses ranges, boolean isV6) {
        Prefix range = Stream.of(ranges, OverlayAddresses.DEFAULT)
                .flatMap(one -> Stream.ofNullable(isV6 ? one.v6() : one.v4()))
                .findFirst().orElseThrow();
        IpAddress usual = new IpAddress(isV6, range.address().high(), range.address().low() + NAME_SERVER);
        return range.contains(usual) ? usual : range.address();
    }

    /** The app's {@code AllowedIPs} on a host that needs these networks, routers and name servers for itself. */
    List<Prefix> wanted(boolean withLans, List<Prefix> hostNetworks) {
        // A single address may be one that a gateway has chosen, such as that of this host's router.
        Stream<Prefix> members = mesh.stream()
                .filter(route -> !route.equals(Prefix.host(route.address())) || !takesFrom(hostNetworks, route));
        return outermost(Stream.concat(members, lans.stream().filter(lan -> withLans && PRIVATE.allows(lan))
                .map(AppRoutes::widened).filter(route -> !takesFrom(hostNetworks, route))));
    }

    /** One bit wider, so that inside that LAN its own route wins. With equal lengths, Windows prefers the tunnel. */
    static Prefix widened(Prefix lan) {
        Prefix wider = Prefix.around(lan.address(), lan.length() - 1);
        return PRIVATE.allows(wider) ? wider : lan;
    }

    /** Whether a route would win against a network of the host, or against the default route to one of its servers. */
    static boolean takesFrom(List<Prefix> hostNetworks, Prefix route) {
        return outermost(hostNetworks.stream()).stream().anyMatch(own -> own.overlaps(route)
                && (own.length() <= route.length() || own.equals(Prefix.host(own.address()))));
    }

    static boolean covers(List<Prefix> routes, Prefix prefix) {
        return routes.stream().anyMatch(route -> Parties.contains(route, prefix));
    }

    private static List<Prefix> outermost(Stream<Prefix> prefixes) {
        List<Prefix> outer = new ArrayList<>();
        // In this order, a prefix follows those around it.
        for (Prefix prefix : prefixes.sorted().toList()) {
            if (outer.isEmpty() || !outer.getLast().overlaps(prefix)) {
                outer.add(prefix);
            }
        }
        return List.copyOf(outer);
    }
}
