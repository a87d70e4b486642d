package io.meshd.control.plan;

import io.meshd.config.Config;
import io.meshd.config.InterfaceAddress;
import io.meshd.control.ReloadReport;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Configuration, trust and key of a node, either as they are or as they would be after a change.
 *
 * @param config the effective configuration
 * @param trust  the trusted peers; on an open node, also the newcomers that it has admitted
 * @param key    the public key of the node
 */
public record ComparedSetup(Config config, Trust trust, PublicKey key) {
    /**
     * The owner of a prefix.
     *
     * @param key  the tunnel key of this node or of a peer
     * @param name {@link ReloadReport.Move#THIS_HOST} or the peer's name on this host
     */
    record Owner(TunnelKey key, String name) {}

    /** All prefixes with their owners. */
    Map<Prefix, Owner> owners() {
        Map<Prefix, Owner> owners = new LinkedHashMap<>();
        trust.ownPrefixes()
                .forEach(prefix -> owners.put(prefix, new Owner(key.tunnelKey(), ReloadReport.Move.THIS_HOST)));
        for (TrustedPeer peer : inOrder()) {
            peer.prefixes().forEach(prefix -> owners.putIfAbsent(prefix, new Owner(peer.tunnelKey(), peer.name())));
        }
        return owners;
    }

    /**
     * The host's routes into the mesh: destinations with the names of the peers. Prefixes within the interface's own
     * networks need no route.
     */
    Map<Prefix, String> routes() {
        Map<Prefix, String> routes = new LinkedHashMap<>();
        if (config.tun().mode().hasAddresses()) {
            List<Prefix> onLink = onLink();
            for (TrustedPeer peer : inOrder()) {
                for (Prefix prefix : peer.prefixes()) {
                    if (prefix.isDefaultRoute() || onLink.stream().noneMatch(range -> covers(range, prefix))) {
                        routes.putIfAbsent(prefix, peer.name());
                    }
                }
            }
        }
        return routes;
    }

    /** All peers, ordered by metric. If several own a prefix, the first one carries its packets. */
    private List<TrustedPeer> inOrder() {
        return trust.peers().stream().sorted(Comparator.comparingInt(peer -> peer.entry().traffic().metric())).toList();
    }

    private List<Prefix> onLink() {
        return config.interfaceAddresses(key).stream().map(InterfaceAddress::network).toList();
    }

    private static boolean covers(Prefix range, Prefix prefix) {
        return range.overlaps(prefix) && range.length() <= prefix.length();
    }

    /** The peer that owns an address by the longest prefix; null if no peer does or the address is this node's own. */
    @Nullable
    TrustedPeer ownerOf(IpAddress address) {
        TrustedPeer owner = null;
        int longest = trust.ownPrefixes().stream().filter(prefix -> prefix.contains(address))
                .mapToInt(Prefix::length).max().orElse(-1);
        for (TrustedPeer peer : inOrder()) {
            for (Prefix prefix : peer.prefixes()) {
                if (prefix.contains(address) && prefix.length() > longest) {
                    longest = prefix.length();
                    owner = peer;
                }
            }
        }
        return owner;
    }

    boolean hasAddress(IpAddress address) {
        return config.tun().mode().hasAddresses()
                && config.interfaceAddresses(key).stream().anyMatch(own -> own.address().equals(address));
    }

    /** All seeds, from the configuration and from trust entries. */
    List<String> seeds() {
        List<String> seeds = new ArrayList<>();
        config.bootstrapPeers().forEach(seed -> seeds.add(seed.toString()));
        for (TrustedPeer peer : trust.peers()) {
            if (peer.entry() instanceof AuthorizedKey.Member member && member.seed() != null) {
                seeds.add(peer.name() + "@udp://" + member.seed());
            }
        }
        return seeds;
    }
}
