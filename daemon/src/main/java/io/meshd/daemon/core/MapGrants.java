package io.meshd.daemon.core;

import io.meshd.control.plan.Devices;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.node.PeerGrant;
import io.meshd.trust.TrustMap;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** What a {@link TrustMap} grants apart from the entries of admitted hosts. */
final class MapGrants {
    private MapGrants() {}

    /** Adds the ephemeral peers to a trust, except those that contradict it. */
    static Trust withEphemeral(Trust trust, TrustMap map, Instant now) {
        List<TrustEntry> added = map.ephemeral();
        if (added.isEmpty()) {
            return trust;
        }
        List<TrustEntry> all = new ArrayList<>();
        trust.peers().forEach(peer -> all.add(new TrustEntry(peer.entry(), peer.source())));
        Set<TunnelKey> disputed = Trust.disputed(trust.self(), Stream.concat(all.stream(), added.stream()).toList(),
                now);
        added.stream().filter(entry -> !disputed.contains(entry.key().tunnelKey())).forEach(all::add);
        return Trust.build(trust.self(), all, now) instanceof Trust.Consistent(Trust whole, var _) ? whole : trust;
    }

    /** The grants of the hosts on hold. They may still relay, because others may be reached only through them. */
    static List<PeerGrant> held(TrustMap map, Trust trust) {
        return map.held().stream().filter(host -> trust.peer(host.key().tunnelKey()) == null)
                .map(host -> new PeerGrant(host.name(), host.key(), host.key().tunnelKey(), List.of(), host.relay(),
                        null, null, 0))
                .toList();
    }

    /** The addresses of an administrator's devices, which it gets also where its entry is the operator's own. */
    static List<Prefix> ofDevices(TrustMap map, TrustedPeer peer, Trust trust, OverlayAddresses ranges) {
        PublicKey key = peer.key();
        return key == null ? List.of() : granted(map.deviceBlocks().getOrDefault(key, List.of()), peer, trust, ranges);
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
