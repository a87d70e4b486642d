package io.meshd.config;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the trust if some entries conflict. Peers without a conflict are trusted as their entries say. The others
 * stay trusted if they were trusted before, with what was granted then and is still granted now. So a conflict
 * grants nothing new, and keeps nothing that the operator has taken away. A key with several entries, for example
 * because a file was saved twice, has what all of them grant. At a start there is no earlier trust: see
 * {@link #atFirst}.
 *
 * @param last       the trust of the last reading, or null
 * @param configured the entries of the configuration
 * @param isDaemons  tells the entries in a directory that only the daemon writes
 */
record UndisputedTrust(Trust.Self self, @Nullable Trust last, List<TrustEntry> configured, ServiceRules forAll,
        Predicate<TrustEntry> isDaemons) {

    /** The same with another earlier trust. */
    UndisputedTrust after(Trust earlier) {
        return new UndisputedTrust(self, earlier, configured, forAll, isDaemons);
    }

    Trust trust(List<TrustEntry> entries, Instant now) {
        Set<TunnelKey> disputed = Trust.disputed(self, entries, now);
        Set<TunnelKey> left = new HashSet<>();
        Set<TunnelKey> repeated = repeated(entries, now);
        while (true) {
            List<TrustEntry> some = new ArrayList<>();
            Map<TunnelKey, TrustEntry> common = new LinkedHashMap<>();
            for (TrustEntry entry : entries) {
                TunnelKey key = entry.key().tunnelKey();
                if (!disputed.contains(key)) {
                    some.add(entry);
                } else if (!left.contains(key) && !entry.isExpired(now)) {
                    TrustEntry before = common.containsKey(key)
                            ? common.get(key)
                            : before(entry, entries, now);
                    if (before != null) {
                        common.put(key, GrantIntersection.of(before, entry, forAll));
                    } else if (repeated.contains(key)) {
                        common.put(key, entry);
                    }
                }
            }
            some.addAll(common.values());
            if (Trust.build(self, some, now) instanceof Trust.Consistent(Trust trust, var _)) {
                return trust;
            }
            // An earlier entry may have a name that now belongs to another key.
            Set<TunnelKey> still = Trust.disputed(self, some, now);
            boolean isLess = left.addAll(still.stream().filter(disputed::contains).toList());
            if (!isLess) {
                disputed = Stream.concat(disputed.stream(), still.stream()).collect(Collectors.toSet());
            }
        }
    }

    /** The keys with several entries for the same peer. Different peers with the same tunnel key are left out. */
    private static Set<TunnelKey> repeated(List<TrustEntry> entries, Instant now) {
        Map<TunnelKey, List<Object>> peers = entries.stream().filter(entry -> !entry.isExpired(now))
                .collect(Collectors.groupingBy(entry -> entry.key().tunnelKey(), Collectors.mapping(
                        entry -> entry.key() instanceof AuthorizedKey.Member member
                                ? member.key()
                                : AuthorizedKey.Stock.class,
                        Collectors.toList())));
        return peers.entrySet().stream()
                .filter(peer -> peer.getValue().size() > 1 && Set.copyOf(peer.getValue()).size() == 1)
                .map(Map.Entry::getKey).collect(Collectors.toSet());
    }

    private @Nullable TrustEntry before(TrustEntry entry, List<TrustEntry> entries, Instant now) {
        if (last == null) {
            return configured.contains(entry) ? entry : atFirst(entry, entries, now);
        }
        TrustedPeer peer = last.peer(entry.key().tunnelKey());
        return peer == null ? null : new TrustEntry(peer.entry(), peer.source());
    }

    /**
     * Returns what a conflicting entry grants at the first reading: everything except the prefixes that somebody else
     * has too. Null if another key has a better right to the name, so that a copy such as "Beta.pub" does not affect
     * beta.pub.
     */
    private @Nullable TrustEntry atFirst(TrustEntry entry, List<TrustEntry> entries, Instant now) {
        int right = rightToName(entry);
        if (entries.stream().anyMatch(other -> other.key().name().equals(entry.key().name())
                && !other.key().tunnelKey().equals(entry.key().tunnelKey()) && !other.isExpired(now)
                && rightToName(other) < right)) {
            return null;
        }
        List<Prefix> left = new ArrayList<>();
        for (int i = 0; i < entry.key().prefixes().size(); i++) {
            Prefix here = entry.key().prefixesHere().get(i);
            if (self.configuredPrefixes().stream().noneMatch(own -> isSame(here, own)) && entries.stream()
                    .filter(other -> !other.key().tunnelKey().equals(entry.key().tunnelKey()))
                    .noneMatch(other -> isTaken(here, entry.key(), other.key()))) {
                left.add(entry.key().prefixes().get(i));
            }
        }
        return GrantIntersection.withPrefixes(entry, left);
    }

    private static boolean isTaken(Prefix here, AuthorizedKey key, AuthorizedKey other) {
        return other.prefixesHere().stream().anyMatch(prefix -> isSame(prefix, here)
                && !(here.equals(prefix) && key.isInOrderWith(other)));
    }

    private static boolean isSame(Prefix one, Prefix other) {
        return one.overlaps(other) && one.isDefaultRoute() == other.isDefaultRoute();
    }

    /**
     * Ranks the right to a name that two keys have; the lowest number wins. The order is: the configuration, the
     * operator's files, the operator's files whose names had to be adapted, the daemon's files.
     */
    private int rightToName(TrustEntry entry) {
        if (configured.contains(entry)) {
            return 0;
        }
        if (isDaemons.test(entry)) {
            return 3;
        }
        return entry.source().endsWith("/" + entry.key().name() + TrustDirectory.SUFFIX) ? 1 : 2;
    }
}
