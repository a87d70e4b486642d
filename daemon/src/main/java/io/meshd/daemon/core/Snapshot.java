package io.meshd.daemon.core;

import io.meshd.config.Config;
import io.meshd.config.ExitGrants;
import io.meshd.config.NameConflicts;
import io.meshd.config.Setup;
import io.meshd.config.TrustReading;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.identity.Expiry;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.node.NeighbourView;
import io.meshd.node.NodePlan;
import io.meshd.protocol.Warning;
import io.meshd.trust.EphemeralHosts;
import io.meshd.trust.TrustMap;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the operator has decided at one moment: configuration, identity and trust, with the settings of the
 * daemon's parts that follow from them.
 *
 * @param reading  content of the trust files
 * @param trust    all trusted peers; on an open node with the newcomers that it admitted
 * @param node     settings of the node; on an open node with the keys that only seeds name, which own nothing until they
 *                 have sent their node record
 * @param map      what the administrators have decided
 * @param addresses see {@link PeerAddresses}
 * @param parties  the members of the mesh with their addresses
 * @param overlays the node's addresses on the interface
 * @param exits    the default routes that the operator grants
 * @param warnings problems that the operator should know
 */
public record Snapshot(Setup setup, TrustReading reading, Trust trust, NodePlan node, TrustMap map,
        Map<TunnelKey, List<IpAddress>> addresses, Parties parties, List<Overlay> overlays,
        ExitGrants exits, List<Warning> warnings) {
    public Snapshot {
        overlays = List.copyOf(overlays);
        warnings = List.copyOf(warnings);
    }

    /** Whether the configuration was read since an earlier snapshot, even if nothing in it has changed. */
    @SuppressWarnings("ReferenceEquality")
    public boolean isReadAgain(@Nullable Snapshot before) {
        return before == null || before.setup != setup;
    }

    /** These peers without the hosts on hold, which have a session and are not trusted. */
    public List<NeighbourView> withoutHeld(Collection<NeighbourView> peers) {
        return peers.stream()
                .filter(peer -> trust().peer(peer.grant().tunnelKey()) != null || !map.isHeld(peer.grant().tunnelKey()))
                .toList();
    }

    public MeshPolicy policy() {
        return map.policy();
    }

    public boolean isOpen() {
        return node.isOpen();
    }

    /**
     * Whether an open node has this peer although no trust file lists it: the peer came by itself, or a seed names
     * it.
     */
    public boolean isNewcomer(PublicKey key) {
        return isOpen() && reading.trust().peer(key) == null && !isEphemeral(key);
    }

    /** Whether this peer is trusted by a ticket. */
    public boolean isEphemeral(PublicKey key) {
        TrustedPeer peer = trust.peer(key);
        return peer != null && peer.source().equals(EphemeralHosts.SOURCE);
    }

    public Config config() {
        return setup.config();
    }

    public Identity identity() {
        return setup.identity();
    }

    /** Returns the values that are compared with those of another configuration. */
    public ComparedSetup side() {
        return side(identity().publicKey());
    }

    /** As {@link #side()}, with the key of the identity that is on disk. */
    public ComparedSetup side(PublicKey key) {
        return new ComparedSetup(config(), trust, key);
    }

    /** The addresses of a peer in the mesh; empty for an unknown peer. */
    public List<IpAddress> addressesOf(TunnelKey key) {
        return addresses.getOrDefault(key, List.of());
    }

    /** The mesh's address ranges, at which a host cannot be reached from outside the mesh. */
    public List<Prefix> overlayRanges() {
        return overlays.stream().map(Overlay::range).toList();
    }

    /** The peers whose names also mean other hosts. */
    public List<NameConflicts.Conflict> nameConflicts() {
        return NameConflicts.find(config().names().domain(), config().node().name(), identity().publicKey(), trust);
    }

    /** The names of all hosts and devices. */
    public TakenNames takenNames() {
        TakenNames names = TakenNames.of(config().names().domain(), config().node().name(), identity().publicKey(),
                trust);
        policy().policy().all(Statement.Device.class).forEach(device -> names.add(device.name(), device.key()));
        return names;
    }

    /** When the trust in each peer ends, by name; without peers whose trust has no end. */
    public Map<String, Instant> expiries() {
        Map<String, Instant> expiries = new LinkedHashMap<>();
        trust.peers().forEach(peer -> {
            Expiry expiry = peer.expires();
            if (expiry != null) {
                expiries.put(peer.name(), expiry.moment());
            }
        });
        return expiries;
    }

    public Map<PublicKey, String> names() {
        Map<PublicKey, String> names = new LinkedHashMap<>();
        trust.peers().forEach(peer -> {
            PublicKey key = peer.key();
            if (key != null) {
                names.put(key, peer.name());
            }
        });
        // Hosts on hold have no trust entry.
        node.grants().stream().filter(grant -> grant.key() != null)
                .forEach(grant -> names.putIfAbsent(Objects.requireNonNull(grant.key()), grant.name()));
        return names;
    }

    Map<TunnelKey, String> tunnelNames() {
        Map<TunnelKey, String> names = new LinkedHashMap<>();
        trust.peers().forEach(peer -> names.put(peer.tunnelKey(), peer.name()));
        return names;
    }
}
