package io.meshd.node;

import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.NodeRecord;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the local trust grants one peer: admission, a name, prefixes and rules.
 *
 * @param name             the name of the peer on this host
 * @param key              its identity; null for a stock WireGuard device
 * @param tunnelKey        its key in the tunnel
 * @param prefixes         the prefixes that it owns as this host sees them, whether or not it claims them; no other
 *                         peer owns any of them, unless their metrics differ
 * @param traffic          further options for its packets; its rules are those in effect, and null when all packets may
 *                         pass
 * @param relayCapable     whether it may relay this node's ciphertext
 * @param presharedKey     mixed into handshakes; null for none
 * @param endpoint         the endpoint of a stock device; null when the device contacts this host, and for nodes
 * @param keepaliveSeconds persistent keepalive of a stock device, 0 for none
 * @param isEphemeral      whether nothing of it may be kept when it is gone
 * @param isFallbackRelay  whether it may relay as a last resort, if it offers that
 * @param withdrawn        networks that the operator has taken from it. While it claims them, no default route leads
 *                         there
 */
public record PeerGrant(String name, @Nullable PublicKey key, TunnelKey tunnelKey, List<Prefix> prefixes,
        TrafficOptions traffic, boolean relayCapable, @Nullable PresharedKey presharedKey,
        @Nullable InetSocketAddress endpoint, int keepaliveSeconds, boolean isEphemeral, boolean isFallbackRelay,
        List<Prefix> withdrawn) {
    public PeerGrant {
        prefixes = List.copyOf(prefixes);
        withdrawn = List.copyOf(withdrawn);
    }

    /** Creates a grant without further options for packets. */
    public PeerGrant(String name, @Nullable PublicKey key, TunnelKey tunnelKey, List<Prefix> prefixes,
            boolean relayCapable, @Nullable PresharedKey presharedKey, @Nullable InetSocketAddress endpoint,
            int keepaliveSeconds) {
        this(name, key, tunnelKey, prefixes, TrafficOptions.NONE, relayCapable, presharedKey, endpoint,
                keepaliveSeconds, false, false, List.of());
    }

    /** Returns whether the peer is the node with this key. */
    public boolean isNode(PublicKey other) {
        return key != null && key.equals(other);
    }

    /** Returns whether the peer is a stock WireGuard device: no frames, no membership, plain roaming. */
    public boolean isStock() {
        return key == null;
    }

    /**
     * Returns the prefixes that a record claims beyond this grant. A default route does not count: most peers of an exit
     * node do not use it.
     */
    public List<Prefix> ungranted(NodeRecord record) {
        List<Prefix> granted = prefixes.stream()
                .map(prefix -> PrefixMapping.there(prefix, traffic.mappings())).toList();
        return record.prefixes().stream().filter(prefix -> !prefix.isDefaultRoute() && !granted.contains(prefix))
                .toList();
    }
}
