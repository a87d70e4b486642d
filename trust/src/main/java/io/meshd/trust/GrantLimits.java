package io.meshd.trust;

import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Decides which prefixes somebody other than this host's operator may grant. These are prefixes within the mesh's own
 * ranges, and private prefixes that overlap no network of this host. All others belong to the internet, or this host
 * needs them to get there: their traffic would go to a peer that the operator never chose for it.
 *
 * @param ranges       the ranges of the mesh's derived addresses
 * @param hostNetworks the networks that this host is connected to or has routes for, its routers and its name servers
 */
public record GrantLimits(OverlayAddresses ranges, List<Prefix> hostNetworks) {
    /** RFC 1918, RFC 6598 and RFC 4193: ranges without addresses on the internet. */
    private static final List<Prefix> PRIVATE = Stream
            .of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7")
            .map(text -> Prefix.parse(text).orThrow()).toList();

    public GrantLimits {
        hostNetworks = List.copyOf(hostNetworks);
    }

    /**
     * Whether this network of the host must be in {@code hostNetworks}. Only those that overlap private ranges are
     * compared.
     */
    public static boolean isNearPrivate(Prefix network) {
        return PRIVATE.stream().anyMatch(network::overlaps);
    }

    /** Whether others may grant this prefix. */
    public boolean allows(Prefix prefix) {
        return Stream.of(ranges.v4(), ranges.v6()).filter(Objects::nonNull).anyMatch(range -> isWithin(prefix, range))
                || isFreeAndPrivate(prefix);
    }

    /**
     * Whether others may choose these ranges for this host. They may choose {@link #ranges}, the default ranges, and
     * private ones that overlap no network of the host.
     */
    public boolean allows(OverlayAddresses proposed) {
        return Stream.of(proposed.v4(), proposed.v6()).filter(Objects::nonNull)
                .allMatch(range -> range.equals(ranges.v4()) || range.equals(ranges.v6())
                        || range.equals(OverlayAddresses.DEFAULT.v4()) || range.equals(OverlayAddresses.DEFAULT.v6())
                        || isFreeAndPrivate(range));
    }

    private boolean isFreeAndPrivate(Prefix prefix) {
        return PRIVATE.stream().anyMatch(range -> isWithin(prefix, range))
                && hostNetworks.stream().noneMatch(prefix::overlaps);
    }

    private static boolean isWithin(Prefix prefix, Prefix range) {
        return range.length() <= prefix.length() && range.contains(prefix.address());
    }
}
