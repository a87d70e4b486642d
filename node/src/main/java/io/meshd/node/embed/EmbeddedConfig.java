package io.meshd.node.embed;

import io.meshd.discovery.Seed;
import io.meshd.discovery.SeedSource;
import io.meshd.discovery.Seeds;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NodeName;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeSettings;
import io.meshd.node.PeerGrant;
import io.meshd.node.RelaySettings;
import io.meshd.protocol.Capability;
import io.meshd.protocol.NetworkId;
import io.meshd.protocol.NodeRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Configures an embedded node.
 *
 * @param network the mesh that it belongs to; the same at all peers
 * @param name    the name by which it introduces itself, in lower case, such as {@code alpha}
 * @param peers   the peers that it trusts; each must trust it as well
 * @param claims  the networks for which it takes packets besides those for its own addresses; a default route means all
 *                public addresses
 */
public record EmbeddedConfig(String network, String name, List<Peer> peers, List<Prefix> claims) {
    /** Every path carries this size, including the overhead of the tunnel. */
    private static final int MTU = 1_280;
    /** A node's record also has its two own addresses. */
    private static final int CLAIMS_MAX = NodeRecord.PREFIXES_MAX - 2;

    /**
     * A peer, in this program or on any host that runs meshd.
     *
     * @param name     its name on this node
     * @param key      its identity
     * @param prefixes the prefixes that it owns, for packets in both directions; empty for the addresses that are
     *                 derived from its key
     * @param at       the address where this node contacts it; null if other peers know its address, which is never the
     *                 case for loopback addresses
     * @param relay    whether packets may go through it when there is no direct path
     */
    public record Peer(String name, PublicKey key, List<Prefix> prefixes, @Nullable HostPort at, boolean relay) {
        public Peer {
            prefixes = prefixes.isEmpty() ? addresses(key).stream().map(Prefix::host).toList() : List.copyOf(prefixes);
        }

        /** Creates a peer that owns the addresses derived from its key and does not relay. */
        public Peer(String name, PublicKey key, @Nullable HostPort at) {
            this(name, key, List.of(), at, false);
        }
    }

    /**
     * Checks the configuration.
     *
     * @throws IllegalArgumentException when a name breaks its rule, or a peer is there twice
     */
    public EmbeddedConfig {
        peers = List.copyOf(peers);
        claims = List.copyOf(claims);
        require(NetworkId.isValid(network), "a network matches " + NetworkId.RULE);
        require(NodeName.isValid(name) && peers.stream().allMatch(peer -> NodeName.isValid(peer.name)),
                "a name matches " + NodeName.RULE);
        require(peers.stream().map(Peer::key).distinct().count() == peers.size(), "a peer is there twice");
        require(peers.stream().filter(peer -> peer.at != null).count() <= Seeds.SEEDS_MAX,
                "at most " + Seeds.SEEDS_MAX + " peers have an address");
        require(claims.size() <= CLAIMS_MAX, "at most " + CLAIMS_MAX + " claims");
    }

    /** Configures a node that takes packets only for its own addresses. */
    public EmbeddedConfig(String network, String name, List<Peer> peers) {
        this(network, name, peers, List.of());
    }

    private static void require(boolean holds, String rule) {
        if (!holds) {
            throw new IllegalArgumentException(rule);
        }
    }

    /** Returns the addresses in the mesh that are derived from a key, IPv4 first. */
    public static List<IpAddress> addresses(PublicKey key) {
        return OverlayAddresses.DEFAULT.of(key);
    }

    /** Converts the configuration for a {@link io.meshd.node.core.MeshNode} with this key. */
    NodePlan plan(PublicKey self) {
        require(peers.stream().noneMatch(peer -> peer.key.equals(self)), "a node is not its own peer");
        List<IpAddress> own = addresses(self);
        List<Prefix> prefixes = Stream.concat(own.stream().map(Prefix::host), claims.stream()).distinct().toList();
        NodeSettings settings = new NodeSettings(name, network, own, prefixes, MTU, Capability.LOG,
                RelaySettings.GUEST);
        List<PeerGrant> grants = new ArrayList<>();
        List<Seed> seeds = new ArrayList<>();
        for (Peer peer : peers) {
            grants.add(
                    new PeerGrant(peer.name, peer.key, peer.key.tunnelKey(), peer.prefixes, peer.relay, null, null, 0));
            if (peer.at != null) {
                seeds.add(new Seed(SeedSource.BOOTSTRAP_PEERS, peer.at, peer.key));
            }
        }
        return new NodePlan(settings, grants, false, seeds, List.of(), List.of(), true);
    }
}
