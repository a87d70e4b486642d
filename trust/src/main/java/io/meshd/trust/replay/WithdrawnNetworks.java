package io.meshd.trust.replay;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.policy.Parties;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses behind each host that the administrators had granted it, and grant no more. The host stops forwarding
 * there, so that its devices, and members that approve for themselves, lose the access too.
 *
 * @param byHost  by the host's present key; only hosts that have any
 * @param onlyOwn those of these hosts of which no other administrator than this host has withdrawn a network
 */
public record WithdrawnNetworks(Map<PublicKey, List<Prefix>> byHost, Set<PublicKey> onlyOwn) {

    public static final WithdrawnNetworks NONE = new WithdrawnNetworks(Map.of(), Set.of());

    public WithdrawnNetworks {
        byHost = Map.copyOf(byHost);
        onlyOwn = Set.copyOf(onlyOwn);
    }

    /** A new machine also has those of the machines that it replaces. */
    public static WithdrawnNetworks of(Replay replay, PublicKey self) {
        Map<PublicKey, List<Prefix>> byHost = new HashMap<>();
        Set<PublicKey> byOthers = new HashSet<>();
        for (Roster.Host host : replay.roster().hosts()) {
            List<Prefix> ever = everGranted(replay, host.key());
            Roster.Host holder = ever.isEmpty() || host.isIn()
                    ? host
                    : replay.roster().host(replay.policy().successor(host.key()));
            if (holder == null || !holder.isIn()) {
                continue;
            }
            List<Prefix> granted = Stream.of(host, holder).flatMap(one -> one.admitted().prefixes().stream())
                    .filter(Parties::isNetwork).toList();
            List<Prefix> withdrawn = ever.stream().flatMap(prefix -> prefix.without(granted).stream()).toList();
            if (!withdrawn.isEmpty()) {
                byHost.put(holder.key(), Stream.concat(byHost.getOrDefault(holder.key(), List.of()).stream(),
                        withdrawn.stream()).distinct().toList());
                if (!withdrawers(replay, host.key()).equals(Set.of(self))) {
                    byOthers.add(holder.key());
                }
            }
        }
        return new WithdrawnNetworks(byHost,
                byHost.keySet().stream().filter(key -> !byOthers.contains(key)).collect(Collectors.toSet()));
    }

    /** The networks that any decision has granted a host. */
    public static List<Prefix> everGranted(Replay replay, PublicKey host) {
        return replay.about(host).stream().flatMap(entry -> Stream.ofNullable(networks(replay, entry)))
                .flatMap(List::stream).distinct().toList();
    }

    /** Null for a decision that says nothing of networks. */
    private static @Nullable List<Prefix> networks(Replay replay, LogEntry entry) {
        List<Prefix> all = switch (entry.change()) {
            case Change.Grant grant -> grant.prefixes();
            case Change.Admit admit -> admit.facts().prefixes();
            default -> null;
        };
        return all == null
                ? null
                : all.stream().filter(prefix -> Parties.isNetwork(prefix) && !replay.isInRanges(prefix)).toList();
    }

    private static Set<PublicKey> withdrawers(Replay replay, PublicKey host) {
        Set<PublicKey> authors = new HashSet<>();
        List<Prefix> before = List.of();
        for (LogEntry entry : replay.about(host)) {
            List<Prefix> after = Objects.requireNonNullElse(networks(replay, entry), before);
            if (!after.containsAll(before)) {
                authors.add(replay.present(entry.author()));
            }
            before = after;
        }
        return authors;
    }

    public boolean isOnlyOwn(@Nullable PublicKey host) {
        return host != null && onlyOwn.contains(host);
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
