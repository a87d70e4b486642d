package io.meshd.daemon.core;

import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.node.PeerGrant;
import io.meshd.operator.plan.Devices;
import io.meshd.trust.Facts;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Policy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What decisions grant apart from trust files: hosts on hold get a session and no prefixes, and administrators get the
 * addresses of their WireGuard devices, also where their file is the operator's own. Ephemeral hosts get their
 * addresses. The policy limits what all of them reach. Thread-safe.
 */
public final class DecidedGrants {
    private volatile Map<PublicKey, List<Prefix>> named = Map.of();
    private volatile List<Facts> held = List.of();
    private volatile MeshPolicy policy = MeshPolicy.NONE;
    private volatile List<TrustEntry> ephemeral = List.of();
    private volatile Runnable changed = () -> {};

    /** Calls the listener when the grants change, and now if there are any. */
    public void listen(Runnable listener) {
        changed = listener;
        if (!held.isEmpty() || !ephemeral.isEmpty() || matters(policy)
                || named.values().stream().anyMatch(prefixes -> !prefixes.isEmpty())) {
            listener.run();
        }
    }

    /** Takes the prefixes that each administrator has named for itself, and the hosts on hold. */
    public void decided(Map<PublicKey, List<Prefix>> prefixes, List<Facts> onHold) {
        if (!prefixes.equals(named) || !onHold.equals(held)) {
            named = prefixes;
            held = onHold;
            changed.run();
        }
    }

    /** Takes the policy that applies on this host. */
    public void decided(MeshPolicy newer) {
        boolean isNews = (matters(policy) || matters(newer)) && !newer.equals(policy);
        policy = newer;
        if (isNews) {
            changed.run();
        }
    }

    /** Without statements, a new member changes nothing but the trust files. */
    private static boolean matters(MeshPolicy one) {
        return one.isAwaited() || !one.policy().equals(Policy.NONE) || !one.removedDevices().isEmpty();
    }

    /** Takes the ephemeral peers. */
    public void ephemeral(List<TrustEntry> entries) {
        if (!entries.equals(ephemeral)) {
            ephemeral = entries;
            changed.run();
        }
    }

    /** Whether something has expired whose end no trust file brings about. */
    public boolean isOutdated(Instant now) {
        return policy.isOutdated(now) || ephemeral.stream().anyMatch(entry -> entry.isExpired(now));
    }

    /** Adds the ephemeral peers to a trust, except those that contradict it. */
    Trust withEphemeral(Trust trust, Trust.Self self, Instant now) {
        List<TrustEntry> added = ephemeral;
        if (added.isEmpty()) {
            return trust;
        }
        List<TrustEntry> all = new ArrayList<>();
        trust.peers().forEach(peer -> all.add(new TrustEntry(peer.entry(), peer.source())));
        Set<TunnelKey> disputed = Trust.disputed(self, Stream.concat(all.stream(), added.stream()).toList(), now);
        added.stream().filter(entry -> !disputed.contains(entry.key().tunnelKey())).forEach(all::add);
        return Trust.build(self, all, now) instanceof Trust.Consistent(Trust whole, var _) ? whole : trust;
    }

    public MeshPolicy policy() {
        return policy;
    }

    public boolean isHeld(TunnelKey key) {
        return held.stream().anyMatch(host -> host.key().tunnelKey().equals(key));
    }

    /** The grants of the hosts on hold. They may still relay, because others may be reached only through them. */
    List<PeerGrant> held(Trust trust) {
        return held.stream().filter(host -> trust.peer(host.key().tunnelKey()) == null)
                .map(host -> new PeerGrant(host.name(), host.key(), host.key().tunnelKey(), List.of(), host.relay(),
                        null, null, 0))
                .toList();
    }

    /** Returns what this host grants a peer in addition to its trust. */
    List<Prefix> of(TrustedPeer peer, Trust trust, OverlayAddresses ranges) {
        PublicKey key = peer.key();
        return key == null ? List.of() : granted(named.getOrDefault(key, List.of()), peer, trust, ranges);
    }

    /** Returns those of the named prefixes that are within the mesh's ranges and that nobody else has. */
    static List<Prefix> granted(List<Prefix> named, TrustedPeer peer, Trust trust, OverlayAddresses ranges) {
        return named.stream().distinct()
                .filter(prefix -> Devices.isAccepted(ranges, prefix))
                .filter(prefix -> !peer.prefixes().contains(prefix) && Stream
                        .concat(trust.ownPrefixes().stream(),
                                trust.peers().stream().filter(other -> !other.tunnelKey().equals(peer.tunnelKey()))
                                        .flatMap(other -> other.prefixes().stream()))
                        .noneMatch(taken -> !taken.isDefaultRoute() && taken.overlaps(prefix)))
                .toList();
    }
}
