package io.meshd.control;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What matters now in a network.
 *
 * @param reached    names of the peers that are reached
 * @param notReached the other peers
 * @param exitNode   the peer through which this host reaches the internet; null if it uses its own connection
 * @param offers     networks that peers claim and this host does not grant, except default routes
 * @param removed    peers whose trust ended lately, the last one first
 * @param devices    the WireGuard devices of other hosts
 * @param older      on an administrator, the peers with an older version of meshd
 * @param relaying   the pairs of peers for which this host is the relay
 */
public record Overview(List<String> reached, List<Missing> notReached, @Nullable Exit exitNode, List<Offer> offers,
        List<Removed> removed, List<DevicesReport.Device> devices, List<Older> older, List<Relayed> relaying) {
    public Overview {
        reached = List.copyOf(reached);
        notReached = List.copyOf(notReached);
        offers = List.copyOf(offers);
        removed = List.copyOf(removed);
        // Earlier versions of the daemon do not report them.
        devices = devices == null ? List.of() : List.copyOf(devices);
        older = older == null ? List.of() : List.copyOf(older);
        relaying = relaying == null ? List.of() : List.copyOf(relaying);
    }

    public Overview(List<String> reached, List<Missing> notReached, @Nullable Exit exitNode, List<Offer> offers,
            List<Removed> removed) {
        this(reached, notReached, exitNode, offers, removed, List.of(), List.of(), List.of());
    }

    /**
     * Two peers, by their names, that have a channel through this host.
     *
     * @param fallback whether this host is their last resort, and no marked relay
     */
    public record Relayed(String first, String second, boolean fallback) {}

    /**
     * A peer with an older version.
     *
     * @param version null for 0.2.0 and earlier ones, which do not tell it
     */
    public record Older(String name, @Nullable String version) {}

    /**
     * A peer that is not reached.
     *
     * @param lastSeen when it was last heard; null if not since the daemon started
     */
    public record Missing(String name, @Nullable Instant lastSeen) {}

    /**
     * The exit node in use.
     *
     * @param available whether it carries packets now
     */
    public record Exit(String name, boolean available) {}

    /**
     * Networks that a peer offers.
     *
     * @param peer     its name
     * @param prefixes the networks
     * @param withdrawn those of them that an administrator has withdrawn
     * @param withdrawnHere whether only this host has withdrawn any
     * @param failoverMetric a metric with which the peer comes after the gateways that have one of these networks; null
     *                       if an approval needs none
     * @param ofDevices those of the prefixes that are the addresses of its WireGuard devices, and no networks
     */
    public record Offer(String peer, List<String> prefixes, List<String> withdrawn, boolean withdrawnHere,
            @Nullable Integer failoverMetric, List<String> ofDevices) {
        public Offer {
            prefixes = List.copyOf(prefixes);
            // A daemon of version 0.2.0 reports none.
            withdrawn = List.copyOf(Objects.requireNonNullElse(withdrawn, List.of()));
            ofDevices = List.copyOf(Objects.requireNonNullElse(ofDevices, List.of()));
        }

        public Offer(String peer, List<String> prefixes, List<String> withdrawn, boolean withdrawnHere) {
            this(peer, prefixes, withdrawn, withdrawnHere, null, List.of());
        }

        /** The command that grants the {@link #undecided} networks. */
        public String command() {
            return failoverMetric == null
                    ? "meshd approve " + peer
                    : "meshd trust " + peer + " --add --prefix " + String.join(",", undecided()) + " --metric "
                            + failoverMetric;
        }

        /** The networks about which nobody has decided. */
        public List<String> undecided() {
            return prefixes.stream().filter(prefix -> !withdrawn.contains(prefix)).toList();
        }
    }

    /**
     * A peer that this host no longer trusts.
     *
     * @param name   its last name; null if it was removed before the daemon started
     * @param peerId its key in base32
     * @param at     when its trust ended
     */
    public record Removed(@Nullable String name, String peerId, Instant at) {}
}
