package io.meshd.trust;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.AccessExceptions;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.replay.DhtChoice;
import io.meshd.trust.replay.RootChoice;
import io.meshd.trust.replay.WithdrawnNetworks;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All that the decisions of its meshes mean for one host at one moment. The node gets it as a whole, together with the
 * operator's own entries, so that it never has a host without its rules, or the reverse.
 *
 * @param admitted     the hosts that administrators admit, with the options that the operator has set for them. The
 *                     daemon's trust files repeat these entries. Null if the decisions are not known yet
 * @param ephemeral    the hosts with tickets
 * @param held         the hosts on hold and the blocked ones, which get sessions and no prefixes
 * @param deviceBlocks the prefixes that administrators name for themselves, among them those of their devices
 * @param names        all that hosts, devices and the policy of the mesh have ever had
 * @param networks     all that each gateway was ever granted, by its last key
 * @param fallbackRelays the members that may relay as a last resort, perhaps with this host
 * @param isMarkedRelay whether the administrators have marked this host as a relay
 * @param successors   the hosts that have replaced others, by the keys of those
 */
public record TrustMap(@Nullable List<TrustEntry> admitted, List<TrustEntry> ephemeral, List<Facts> held,
        Map<PublicKey, List<Prefix>> deviceBlocks, MeshPolicy policy, boolean isAdministrator, DhtChoice dht,
        WithdrawnNetworks withdrawn, Set<String> names, Map<PublicKey, List<Prefix>> networks,
        RootChoice certificates, Set<PublicKey> fallbackRelays, boolean isMarkedRelay, BlockedPeers blocked,
        AccessExceptions exceptions, Map<PublicKey, PublicKey> successors) {

    /** Stands in place of the name of a trust file that could not be written. */
    public static final String UNWRITTEN = "the decision of an administrator";

    /** That of a host that has not read its decisions. */
    public static TrustMap unknown(MeshPolicy policy) {
        return new TrustMap(null, List.of(), List.of(), Map.of(), policy, false, DhtChoice.NONE,
                WithdrawnNetworks.NONE, Set.of(), Map.of(), RootChoice.NONE, Set.of(), false, BlockedPeers.NONE,
                AccessExceptions.NONE, Map.of());
    }

    /** The same for a host whose trust files alone say whom administrators admit. */
    public TrustMap withoutAdmitted() {
        return new TrustMap(null, ephemeral, held, deviceBlocks, policy, isAdministrator, dht, withdrawn, names,
                networks, certificates, fallbackRelays, isMarkedRelay, blocked, exceptions, successors);
    }

    /** Whether something has expired, so that a new map is due. */
    public boolean isOutdated(Instant now) {
        return policy.isOutdated(now) || blocked.isOutdated(now)
                || ephemeral.stream().anyMatch(entry -> entry.isExpired(now));
    }

    public boolean isHeld(TunnelKey key) {
        return held.stream().anyMatch(host -> host.key().tunnelKey().equals(key));
    }
}
