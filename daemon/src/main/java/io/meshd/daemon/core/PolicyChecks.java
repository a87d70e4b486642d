package io.meshd.daemon.core;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.Warning;
import io.meshd.trust.TrustMap;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Place;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Reach;
import io.meshd.trust.policy.Subject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Finds where the policy defeats what the operator wants. */
final class PolicyChecks {
    private PolicyChecks() {}

    static List<Warning> warnings(TrustMap map, Parties parties, Trust trust, PublicKey self, String domain,
            Instant now) {
        Policy policy = map.policy().policy();
        TrustedPeer exit = trust.peers().stream().filter(peer -> policy.isClosed() && parties.member(self) != null
                && peer.prefixes().stream().anyMatch(Prefix::isDefaultRoute) && peer.key() != null
                && parties.member(peer.key()) != null).findFirst().orElse(null);
        if (exit == null) {
            return List.of();
        }
        Reach reach = new Reach(policy, parties, now);
        PolicyWords words = new PolicyWords(policy, parties, domain);
        List<Warning> warnings = new ArrayList<>();
        Subject host = new Subject.Host(self);
        Place internet = reach.places(new Subject.Internet()).getFirst();
        if (reach.open(reach.places(host).getFirst(), internet).some().isEmpty()) {
            warnings.add(Warning.of(Warning.Kind.EXIT_WITHOUT_RULE,
                    "the policy of the mesh has no rule that lets this host "
                            + "reach the internet, so the exit node " + exit.name() + " refuses its packets",
                    "run `meshd allow " + words.word(host)
                            + " internet all` on an administrator, or `meshd exit off` here"));
        }
        return List.copyOf(warnings);
    }
}
