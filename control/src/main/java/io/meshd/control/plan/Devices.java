package io.meshd.control.plan;

import io.meshd.config.TrustStore;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.FileOrigin;
import io.meshd.trust.GrantLimits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Chooses the addresses of new WireGuard devices, and the prefixes that devices send to this node. */
public final class Devices {
    /** How many addresses are searched for a free one: far more than a node has devices. */
    private static final int SEARCHED_MAX = 65_536;

    private Devices() {}

    /**
     * The prefixes of a device that are outside this node's own ones, so that the other nodes must be configured for
     * them. The default route of an exit node contains none, because not all nodes use it. Empty for a meshd node.
     */
    public static List<Prefix> outside(Trust trust, TrustedPeer device) {
        return device.isStock() ? outside(trust, device.prefixes()) : List.of();
    }

    private static List<Prefix> outside(Trust trust, Collection<Prefix> prefixes) {
        return prefixes.stream().filter(prefix -> !prefix.isDefaultRoute())
                .filter(prefix -> trust.ownPrefixes().stream()
                        .noneMatch(own -> !own.isDefaultRoute() && contains(own, prefix)))
                .toList();
    }

    /** Whether this host forwards packets between a device and the other members, whatever else it forwards. */
    public static boolean isForwarded(TrustedPeer peer) {
        return peer.entry() instanceof AuthorizedKey.Stock device && device.forwarded();
    }

    /** The prefixes that this node claims for a device, in addition to its own ones. */
    public static List<Prefix> claimed(Trust trust, OverlayAddresses ranges, TrustedPeer device) {
        List<Prefix> outside = outside(trust, device);
        return isForwarded(device)
                ? outside.stream().map(prefix -> DeviceBlocks.claimed(ranges, prefix)).distinct().toList()
                : outside;
    }

    /** The prefixes that this node claims for all {@linkplain #isForwarded forwarded} devices. */
    public static List<Prefix> announced(Trust trust, OverlayAddresses ranges) {
        return trust.peers().stream().filter(Devices::isForwarded)
                .flatMap(device -> claimed(trust, ranges, device).stream()).distinct().toList();
    }

    /**
     * Whether the prefix is within the mesh's ranges. All hosts that follow an administrator host accept such a prefix
     * for that host's devices.
     */
    public static boolean isAccepted(OverlayAddresses ranges, Prefix prefix) {
        return Stream.of(ranges.v4(), ranges.v6()).filter(Objects::nonNull)
                .anyMatch(range -> range.length() < prefix.length() && range.contains(prefix.address()));
    }

    /** All prefixes that a node would claim after adding a forwarded device with these prefixes. */
    public static List<Prefix> claims(ComparedSetup node, Collection<Prefix> device) {
        OverlayAddresses ranges = node.config().tun().deriveFrom();
        return Stream.of(node.trust().ownPrefixes(), announced(node.trust(), ranges),
                outside(node.trust(), device).stream().map(prefix -> DeviceBlocks.claimed(ranges, prefix)).toList())
                .flatMap(List::stream).distinct().toList();
    }

    /**
     * Returns addresses for a new device. In each family this is the first free address in this node's own configured
     * prefixes, so that no other node must be configured for it. If there is none, a forwarded device gets an address
     * of a {@linkplain DeviceBlocks block}, and another one an address that is derived from the key.
     *
     * @param hostNetworks the host's networks outside the mesh. If this node shares one of them, its free addresses are
     *                     unknown, because other devices have some of them.
     * @param taken        prefixes of other hosts that the trust files do not contain; null for a device that is not
     *                     forwarded
     * @param members      prefixes of the mesh's devices, whose rights a new one must not get
     */
    public static List<Prefix> addresses(ComparedSetup node, TunnelKey device, List<Prefix> hostNetworks,
            @Nullable List<Prefix> taken, List<Prefix> members) {
        List<Prefix> addresses = new ArrayList<>();
        for (boolean v6 : new boolean[]{false, true}) {
            IpAddress found = free(node, hostNetworks, members, v6);
            found = found == null && taken != null ? DeviceBlocks.free(node, taken, members, v6) : found;
            IpAddress address = found == null ? derived(node, device, v6) : found;
            if (address != null) {
                addresses.add(Prefix.host(address));
            }
        }
        return addresses;
    }

    private static @Nullable IpAddress free(ComparedSetup node, List<Prefix> hostNetworks, List<Prefix> members,
            boolean v6) {
        for (Prefix own : node.config().configuredPrefixes()) {
            // A prefix of one or two addresses has none to spare. Nor has a claimed LAN behind a router.
            if (own.address().isV6() == v6 && !own.isDefaultRoute() && own.address().bits() - own.length() > 1
                    && hostNetworks.stream().noneMatch(own::overlaps)
                    && !node.config().gateway().forward().contains(own)) {
                IpAddress candidate = next(own.address());
                for (int i = 0; i < SEARCHED_MAX && own.contains(next(candidate)); i++) {
                    if (isFree(node, candidate) && !members.contains(Prefix.host(candidate))) {
                        return candidate;
                    }
                    candidate = next(candidate);
                }
            }
        }
        return null;
    }

    static boolean isFree(ComparedSetup node, IpAddress address) {
        TrustedPeer owner = node.ownerOf(address);
        return !node.hasAddress(address) && (owner == null || !isOwned(owner.prefixes(), address));
    }

    /** Whether one of these prefixes contains the address. The default route of an exit node takes no address. */
    private static boolean isOwned(List<Prefix> prefixes, IpAddress address) {
        return prefixes.stream().anyMatch(prefix -> !prefix.isDefaultRoute() && prefix.contains(address));
    }

    private static IpAddress next(IpAddress address) {
        long low = address.low() + 1;
        return new IpAddress(address.isV6(), low == 0 ? address.high() + 1 : address.high(), low);
    }

    /** Derives an address from the device's key, as for a node. Null if the address is already in use. */
    private static @Nullable IpAddress derived(ComparedSetup node, TunnelKey device, boolean v6) {
        OverlayAddresses ranges = node.config().tun().deriveFrom();
        PublicKey seed = PublicKey.of(device.bytes());
        IpAddress address = v6 ? ranges.v6Of(seed) : ranges.v4Of(seed);
        return address == null || !isFree(node, address) || isOwned(node.trust().ownPrefixes(), address)
                ? null
                : address;
    }

    /**
     * Returns the prefixes that a device sends to this node: all of the mesh except the device's own. They include the
     * whole ranges of derived addresses, so that the device also reaches hosts that join later. Default routes are left
     * out; the operator must ask for them.
     *
     * @param lans the result of {@link #leftOutLans}
     */
    public static List<Prefix> destinations(ComparedSetup node, TunnelKey device, Map<PublicKey, List<Prefix>> lans) {
        TreeSet<Prefix> all = new TreeSet<>();
        OverlayAddresses ranges = node.config().tun().deriveFrom();
        if (ranges.v4() != null) {
            all.add(ranges.v4());
        }
        if (ranges.v6() != null) {
            all.add(ranges.v6());
        }
        all.addAll(node.trust().ownPrefixes());
        lans.values().forEach(all::addAll);
        node.trust().peers().stream().filter(peer -> !peer.tunnelKey().equals(device))
                .forEach(peer -> all.addAll(peer.prefixes()));
        List<Prefix> outer = new ArrayList<>();
        // In this order, a prefix follows those around it.
        for (Prefix prefix : all) {
            if (!prefix.isDefaultRoute() && (outer.isEmpty() || !contains(outer.getLast(), prefix))) {
                outer.add(prefix);
            }
        }
        return List.copyOf(outer);
    }

    /**
     * Returns the approved LANs, by gateway, that trust leaves out because this host is in them. The host's devices are
     * not in those LANs, so they still need routes to them.
     */
    public static Map<PublicKey, List<Prefix>> leftOutLans(TrustStore store, ComparedSetup node) {
        GrantLimits limits = new GrantLimits(node.config().tun().deriveFrom(), List.of());
        List<Prefix> taken = Stream.concat(node.trust().ownPrefixes().stream(),
                node.trust().peers().stream().flatMap(peer -> peer.prefixes().stream()))
                .filter(prefix -> !prefix.isDefaultRoute()).toList();
        Map<PublicKey, List<Prefix>> lans = new TreeMap<>();
        for (TrustEntry entry : store.entries()) {
            FileOrigin origin = store.described(entry).origin();
            if (origin != null && !origin.leftOut().isEmpty() && entry.key() instanceof AuthorizedKey.Member gateway) {
                lans.put(gateway.key(), origin.leftOut().stream().filter(lan -> !lan.isDefaultRoute()
                        && limits.allows(lan) && taken.stream().noneMatch(lan::overlaps)).sorted().toList());
            }
        }
        return lans;
    }

    private static boolean contains(Prefix range, Prefix prefix) {
        return range.overlaps(prefix) && range.length() <= prefix.length();
    }
}
