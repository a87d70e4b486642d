package io.meshd.trust.replay;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.policy.Parties;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses behind each host that the administrators had granted it, and grant no more. The host stops forwarding
 * there, so that its devices, and members that approve for themselves, lose the access too.
 *
 * @param byHost by the host's present key; only hosts that have any
 */
public record WithdrawnNetworks(Map<PublicKey, List<Prefix>> byHost) {

    public static final WithdrawnNetworks NONE = new WithdrawnNetworks(Map.of());

    public WithdrawnNetworks {
        byHost = Map.copyOf(byHost);
    }

    public static WithdrawnNetworks of(Replay replay) {
        Map<PublicKey, List<Prefix>> byHost = new HashMap<>();
        for (Roster.Host host : replay.roster().hosts()) {
            List<Prefix> granted = host.admitted().prefixes().stream().filter(Parties::isNetwork).toList();
            List<Prefix> withdrawn = everGranted(replay, host.key()).stream()
                    .flatMap(prefix -> prefix.without(granted).stream()).distinct().toList();
            if (host.isIn() && !withdrawn.isEmpty()) {
                byHost.put(host.key(), withdrawn);
            }
        }
        return new WithdrawnNetworks(byHost);
    }

    /** The networks that any decision has granted a host. */
    public static List<Prefix> everGranted(Replay replay, PublicKey host) {
        return replay.about(host).stream().flatMap(entry -> switch (entry.change()) {
            case Change.Grant grant -> grant.prefixes().stream();
            case Change.Admit admit -> admit.facts().prefixes().stream();
            default -> Stream.<Prefix>empty();
        }).filter(prefix -> Parties.isNetwork(prefix) && !replay.isInRanges(prefix)).distinct().toList();
    }

    public List<Prefix> of(@Nullable PublicKey host) {
        return host == null ? List.of() : byHost.getOrDefault(host, List.of());
    }

    /** Those of a host's claims that are withdrawn, or a part of which is. */
    public List<Prefix> among(@Nullable PublicKey host, List<Prefix> claims) {
        return claims.stream().filter(claim -> Parties.isNetwork(claim) && of(host).stream().anyMatch(claim::overlaps))
                .toList();
    }
}
