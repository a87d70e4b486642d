package io.meshd.node;

import io.meshd.discovery.Seed;
import io.meshd.identity.HostPort;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.rendezvous.DhtPlan;
import io.meshd.trust.policy.AccessPlan;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All settings that the operator makes for a node. {@code MeshNode.apply} replaces them while the node runs.
 *
 * @param settings      the settings of the node itself
 * @param grants        its peers
 * @param isOpen        whether unknown hosts may prove their identity ({@link NodeEnvironment#newcomer})
 * @param seeds         where to look for other nodes
 * @param seedDomains   domains whose TXT records name more seeds
 * @param stunServers   servers that tell this node its endpoints, as its peers do
 * @param allowsSignals whether this node sends its endpoints to others in signals, and probes the endpoints in theirs
 * @param access        the policy of the mesh; null if it allows everything
 * @param dht           null while the DHT is off
 * @param withdrawn     addresses that no peer reaches, although this node claims them
 * @param devices       the WireGuard devices that reach the mesh through this node
 * @param isAdministrator whether it keeps a session with every member, to learn at once who has a decision
 */
public record NodePlan(NodeSettings settings, List<PeerGrant> grants, boolean isOpen, List<Seed> seeds,
        List<String> seedDomains, List<HostPort> stunServers, boolean allowsSignals, @Nullable AccessPlan access,
        @Nullable DhtPlan dht, List<Prefix> withdrawn, ForwardedDevices devices, boolean isAdministrator) {

    /**
     * WireGuard devices by their keys.
     *
     * @param lans networks behind peers that only these devices may reach, because this host is in them itself
     */
    public record ForwardedDevices(Set<TunnelKey> keys, Map<PublicKey, List<Prefix>> lans) {
        public static final ForwardedDevices NONE = new ForwardedDevices(Set.of(), Map.of());
    }

    public NodePlan {
        grants = List.copyOf(grants);
        seeds = List.copyOf(seeds);
        seedDomains = List.copyOf(seedDomains);
        stunServers = List.copyOf(stunServers);
        withdrawn = List.copyOf(withdrawn);
    }

    /** Creates a plan without a policy. */
    public NodePlan(NodeSettings settings, List<PeerGrant> grants, boolean isOpen, List<Seed> seeds,
            List<String> seedDomains, List<HostPort> stunServers, boolean allowsSignals) {
        this(settings, grants, isOpen, seeds, seedDomains, stunServers, allowsSignals, null, null, List.of(),
                ForwardedDevices.NONE, false);
    }

    /** Creates a plan with peers, but no seeds or servers. */
    public NodePlan(NodeSettings settings, List<PeerGrant> grants) {
        this(settings, grants, false, List.of(), List.of(), List.of(), true);
    }

    /** Returns the same plan with other peers. */
    public NodePlan withGrants(List<PeerGrant> other) {
        return new NodePlan(settings, other, isOpen, seeds, seedDomains, stunServers, allowsSignals, access, dht,
                withdrawn, devices, isAdministrator);
    }

    /** Returns the same plan with another policy. */
    public NodePlan withAccess(@Nullable AccessPlan other) {
        return new NodePlan(settings, grants, isOpen, seeds, seedDomains, stunServers, allowsSignals, other, dht,
                withdrawn, devices, isAdministrator);
    }

    /** Returns the same plan with another use of the DHT. */
    public NodePlan withDht(@Nullable DhtPlan other) {
        return new NodePlan(settings, grants, isOpen, seeds, seedDomains, stunServers, allowsSignals, access, other,
                withdrawn, devices, isAdministrator);
    }
}
