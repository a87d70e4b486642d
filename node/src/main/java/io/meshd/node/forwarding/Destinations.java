package io.meshd.node.forwarding;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.node.HostRoutes;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.tunnel.Routes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses to which this host accepts packets of its peers. Immutable, so any thread may use it.
 *
 * <ul>
 * <li>This host's own addresses in the mesh.
 * <li>Prefixes that this host claims. A claimed default route means the internet: neither private addresses nor other
 * networks of the host.
 * <li>The prefixes of peers, as far as the host's kernel sends their packets back into this mesh. A default route of a
 * peer is not among them: who wants to offer it to others claims it.
 * </ul>
 */
public final class Destinations {
    /** All prefixes that are shorter cover most of the internet, like the halves 0.0.0.0/1 and 128.0.0.0/1. */
    private static final int NETWORK_LENGTH_MIN = 8;
    /** IANA's global unicast addresses, and IPv4 addresses behind a NAT64 (RFC 6052). */
    private static final List<Prefix> V6_PUBLIC = prefixes("2000::/3", "64:ff9b::/96");
    /**
     * Ranges that the internet never has (RFC 6890), without those for documentation and benchmarks, which only
     * laboratories use. The last ones are the same behind a NAT64.
     */
    private static final List<Prefix> NEVER_PUBLIC = prefixes("0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8",
            "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24", "192.168.0.0/16", "224.0.0.0/4", "240.0.0.0/4",
            "64:ff9b::/104", "64:ff9b::a00:0/104", "64:ff9b::6440:0/106", "64:ff9b::7f00:0/104", "64:ff9b::a9fe:0/112",
            "64:ff9b::ac10:0/108", "64:ff9b::c000:0/120", "64:ff9b::c0a8:0/112", "64:ff9b::e000:0/100",
            "64:ff9b::f000:0/100");

    /** The value before anything is known: no address. */
    static final Destinations NONE = of(List.of(), List.of(), List.of(), null);

    private final Inputs inputs;
    private final AddressSet addresses;
    private final Routes<HostRoutes.Network> host;
    /** One of this host's own addresses of each family, for which most packets are; -1 and null if it has none. */
    private final long ownV4;
    private final @Nullable IpAddress ownV6;

    /** From what the addresses were computed. */
    private record Inputs(List<IpAddress> own, List<Prefix> claims, Set<Prefix> peers, @Nullable HostRoutes routes) {
        Inputs {
            own = List.copyOf(own);
            claims = List.copyOf(claims);
            peers = Set.copyOf(peers);
        }

        boolean isUsable(IpAddress address) {
            return routes == null || !routes.refused().contains(address);
        }
    }

    private Destinations(Inputs inputs, AddressSet addresses, Routes<HostRoutes.Network> host) {
        Collection<IpAddress> own = inputs.own;
        this.inputs = inputs;
        this.addresses = addresses;
        this.host = host;
        this.ownV4 = own.stream().filter(address -> !address.isV6()).mapToLong(IpAddress::low).findFirst().orElse(-1);
        this.ownV6 = own.stream().filter(IpAddress::isV6).filter(inputs::isUsable).findFirst().orElse(null);
    }

    private static List<Prefix> prefixes(String... texts) {
        return Stream.of(texts).map(text -> Prefix.parse(text).orThrow()).toList();
    }

    /**
     * Computes the addresses.
     *
     * @param own    this host's addresses in the mesh
     * @param claims the prefixes that it claims
     * @param peers  the prefixes of its peers
     * @param routes null while they are not known: then only {@code own} and claimed networks are accepted
     */
    static Destinations of(List<IpAddress> own, List<Prefix> claims, Collection<Prefix> peers,
            @Nullable HostRoutes routes) {
        return of(new Inputs(own, claims, Set.copyOf(peers), routes));
    }

    /** The same, but returns this object if nothing has changed, as when a peer has only left or returned. */
    public Destinations updated(List<IpAddress> own, List<Prefix> claims, Collection<Prefix> peers,
            @Nullable HostRoutes routes) {
        Inputs next = new Inputs(own, claims, Set.copyOf(peers), routes);
        return next.equals(inputs) ? this : of(next);
    }

    private static Destinations of(Inputs inputs) {
        List<IpAddress> own = inputs.own;
        List<Prefix> claims = inputs.claims;
        Set<Prefix> peers = inputs.peers;
        HostRoutes routes = inputs.routes;
        Map<Prefix, HostRoutes.Network> known = routes == null ? Map.of() : routes.prefixes();
        Routes<HostRoutes.Network> host = Routes.of(known.entrySet().stream()
                .map(entry -> new Routes.Route<>(entry.getKey(), entry.getValue())).toList());
        Routes<Boolean> given = table(Stream.concat(own.stream().map(Prefix::host),
                claims.stream().filter(claim -> !isInternet(claim))));
        Routes<Boolean> shared = table(peers.stream().filter(prefix -> !isInternet(prefix)));
        List<Prefix> wide = claims.stream().filter(Destinations::isInternet).toList();
        List<Prefix> all = new ArrayList<>(known.keySet());
        own.stream().map(Prefix::host).forEach(all::add);
        all.addAll(claims);
        all.addAll(peers);
        all.addAll(V6_PUBLIC);
        all.addAll(NEVER_PUBLIC);
        return new Destinations(inputs, AddressSet.of(all, address -> {
            if (given.owner(address) != null) {
                return inputs.isUsable(address);
            }
            HostRoutes.Network network = host.owner(address);
            return routes != null && (network == HostRoutes.Network.MESH
                    ? shared.owner(address) != null
                    : network != HostRoutes.Network.OTHER && wide.stream().anyMatch(claim -> claim.contains(address))
                            && isPublic(address));
        }), host);
    }

    private static Routes<Boolean> table(Stream<Prefix> prefixes) {
        return Routes.of(prefixes.map(prefix -> new Routes.Route<>(prefix, true)).toList());
    }

    /** Returns whether a prefix is a default route or a large part of one. */
    private static boolean isInternet(Prefix prefix) {
        return prefix.length() < NETWORK_LENGTH_MIN
                && (!prefix.address().isV6() || V6_PUBLIC.stream().anyMatch(prefix::overlaps));
    }

    private static boolean isPublic(IpAddress address) {
        return (!address.isV6() || V6_PUBLIC.stream().anyMatch(range -> range.contains(address)))
                && NEVER_PUBLIC.stream().noneMatch(range -> range.contains(address));
    }

    /** Returns whether the destination of an IP packet that {@link IpPacket#check} accepts is among the addresses. */
    boolean include(byte[] packet, int offset) {
        long low = IpPacket.destinationLow(packet, offset);
        if (!IpPacket.isV6(packet, offset)) {
            return low == ownV4 || addresses.contains(false, 0, low);
        }
        long high = IpPacket.destinationHigh(packet, offset);
        return (ownV6 != null && low == ownV6.low() && high == ownV6.high()) || addresses.contains(true, high, low);
    }

    /** Returns whether the routes of the host are known. Otherwise a destination may only seem wrong. */
    boolean areFinal() {
        return inputs.routes != null;
    }

    /** Returns whether the host sends packets for the destination of this one to another network than the mesh. */
    boolean isElsewhere(byte[] packet, int offset) {
        return host.destinationOwner(packet, offset) == HostRoutes.Network.OTHER;
    }

    /**
     * Returns whether the address is on the internet or in another network of the host. Then the operator may have wanted
     * to offer it. Most other addresses that peers try are of their own local networks.
     */
    boolean couldBeClaimed(IpAddress address) {
        return host.owner(address) == HostRoutes.Network.OTHER || isPublic(address);
    }

    /** Returns all addresses as prefixes that do not overlap. No packet of a peer may go to any other address. */
    public List<Prefix> prefixes() {
        return addresses.prefixes();
    }

    /**
     * A set of IP addresses, as ranges. Immutable, so any thread may use it. A lookup is a binary search, and allocates
     * nothing.
     */
    private static final class AddressSet {
        private static final IpAddress V4_FIRST = new IpAddress(false, 0, 0);
        private static final IpAddress V6_FIRST = new IpAddress(true, 0, 0);

        /** The first address inside, the first one outside again, and so on. */
        private final long[] v4;
        private final long[] v6High;
        private final long[] v6Low;

        private AddressSet(List<IpAddress> v4, List<IpAddress> v6) {
            this.v4 = v4.stream().mapToLong(IpAddress::low).toArray();
            this.v6High = v6.stream().mapToLong(IpAddress::high).toArray();
            this.v6Low = v6.stream().mapToLong(IpAddress::low).toArray();
        }

        /**
         * Creates the set of the addresses that meet a condition.
         *
         * @param prefixes the condition has one result for all addresses that are in the same ones of these prefixes
         */
        static AddressSet of(Collection<Prefix> prefixes, Predicate<IpAddress> condition) {
            TreeSet<IpAddress> starts = new TreeSet<>(List.of(V4_FIRST, V6_FIRST));
            for (Prefix prefix : prefixes) {
                starts.add(prefix.address());
                IpAddress last = prefix.last();
                if (!last.equals(Prefix.around(last, 0).last())) {
                    long low = last.low() + 1;
                    starts.add(
                            new IpAddress(last.isV6(), last.isV6() && low == 0 ? last.high() + 1 : last.high(), low));
                }
            }
            return new AddressSet(borders(starts.headSet(V6_FIRST), condition),
                    borders(starts.tailSet(V6_FIRST), condition));
        }

        private static List<IpAddress> borders(Collection<IpAddress> starts, Predicate<IpAddress> condition) {
            List<IpAddress> borders = new ArrayList<>();
            for (IpAddress start : starts) {
                boolean isInside = borders.size() % 2 != 0;
                if (condition.test(start) != isInside) {
                    borders.add(start);
                }
            }
            return borders;
        }

        /** Returns whether an address, given as the parts of an {@link IpAddress}, is in the set. */
        boolean contains(boolean isV6, long high, long low) {
            return (isV6 ? bordersUpTo(high, low) : bordersUpTo(low)) % 2 != 0;
        }

        private int bordersUpTo(long low) {
            int found = Arrays.binarySearch(v4, low);
            return found < 0 ? -found - 1 : found + 1;
        }

        private int bordersUpTo(long high, long low) {
            int from = 0;
            int to = v6High.length;
            while (from < to) {
                int middle = (from + to) >>> 1;
                int order = Long.compareUnsigned(v6High[middle], high);
                if (order < 0 || (order == 0 && Long.compareUnsigned(v6Low[middle], low) <= 0)) {
                    from = middle + 1;
                } else {
                    to = middle;
                }
            }
            return from;
        }

        /** Returns the set as prefixes that do not overlap, in order. */
        List<Prefix> prefixes() {
            List<Prefix> prefixes = new ArrayList<>();
            collect(new Prefix(V4_FIRST, 0), prefixes);
            collect(new Prefix(V6_FIRST, 0), prefixes);
            return List.copyOf(prefixes);
        }

        private void collect(Prefix within, List<Prefix> found) {
            IpAddress first = within.address();
            IpAddress last = within.last();
            boolean isUniform = first.isV6()
                    ? bordersUpTo(first.high(), first.low()) == bordersUpTo(last.high(), last.low())
                    : bordersUpTo(first.low()) == bordersUpTo(last.low());
            if (!isUniform) {
                collect(new Prefix(first, within.length() + 1), found);
                collect(Prefix.around(last, within.length() + 1), found);
            } else if (contains(first.isV6(), first.high(), first.low())) {
                found.add(within);
            }
        }
    }
}
