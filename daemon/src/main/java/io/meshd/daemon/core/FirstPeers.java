package io.meshd.daemon.core;

import io.meshd.config.Revocations;
import io.meshd.config.files.DhtHintFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.node.PeerGrant;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.trust.TrustMap;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The members that an inviter has named to this host. Until the host has the log, they get sessions without prefixes, so
 * that it can fetch the log from them if it cannot reach the inviter.
 */
final class FirstPeers {
    private FirstPeers() {}

    /** Returns their grants. Forgets them once the log has them, because one may be removed later. */
    static List<PeerGrant> grants(Home home, PublicKey self, TrustMap map, List<PeerGrant> others,
            List<String> warnings) {
        try {
            List<PublicKey> named = DhtHintFile.firstPeers(home);
            DhtHint hint = named.isEmpty() ? null : DhtHintFile.read(home);
            if (hint == null || map.admitted() == null) {
                return List.of();
            }
            if (map.dht().seniority().contains(self) || map.dht().seniority().containsAll(named)) {
                DhtHintFile.write(home, hint, List.of());
                return List.of();
            }
            // A host that follows no administrator fetches no log. One that has a part of it needs the rest.
            if (!map.policy().isAwaited() && map.dht().seniority().isEmpty()) {
                return List.of();
            }
            Set<TunnelKey> taken = new HashSet<>(Set.of(self.tunnelKey()));
            others.forEach(grant -> taken.add(grant.tunnelKey()));
            Set<PublicKey> untrusted = Revocations.of(home).read().keySet();
            return named.stream()
                    .filter(key -> !untrusted.contains(key) && taken.add(key.tunnelKey()))
                    .map(key -> new PeerGrant(Facts.unknown(key).name(), key, key.tunnelKey(), List.of(), false, null,
                            null, 0))
                    .toList();
        } catch (IOException e) {
            warnings.add("cannot use the members that the inviter has named: " + FileException.line(e));
            return List.of();
        }
    }
}
