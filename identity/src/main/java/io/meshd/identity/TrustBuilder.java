package io.meshd.identity;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds all contradictions among trust entries, then assigns derived addresses. Each instance is used once. */
final class TrustBuilder {
    private final Trust.Self self;
    private final TunnelKey ownTunnelKey;
    private final List<Trust.Conflict> conflicts = new ArrayList<>();
    private final Set<TunnelKey> disputed = new LinkedHashSet<>();
    private final List<Trust.Note> notes = new ArrayList<>();
    /** The entries that share neither tunnel key nor name with an earlier one, by tunnel key. */
    private final Map<TunnelKey, TrustEntry> accepted = new LinkedHashMap<>();
    private final Map<String, TrustEntry> byName = new LinkedHashMap<>();

    TrustBuilder(Trust.Self self) {
        this.self = self;
        this.ownTunnelKey = self.key().tunnelKey();
    }

    Trust.Result build(List<TrustEntry> entries) {
        for (TrustEntry entry : entries) {
            admit(entry);
        }
        PrefixOwners owners = new PrefixOwners();
        for (Prefix prefix : self.configuredPrefixes()) {
            owners.add(prefix, null);
        }
        for (TrustEntry entry : accepted.values()) {
            entry.key().prefixesHere().forEach(prefix -> owners.add(prefix, entry));
        }
        owners.contradictions(this::conflict);
        return conflicts.isEmpty()
                ? new Trust.Consistent(new Trust(self, assignAddresses(owners)), List.copyOf(notes))
                : new Trust.Contradictory(List.copyOf(conflicts));
    }

    /** The keys of all entries that contradict another or this node, after {@link #build}. */
    Set<TunnelKey> disputed() {
        return disputed;
    }

    private void conflict(Trust.ConflictKind kind, @Nullable TrustEntry earlier, TrustEntry entry, String message) {
        if (earlier != null) {
            disputed.add(earlier.key().tunnelKey());
        }
        disputed.add(entry.key().tunnelKey());
        conflicts.add(new Trust.Conflict(kind, entry.key().name(), entry.source(), message));
    }

    private void admit(TrustEntry entry) {
        AuthorizedKey key = entry.key();
        TunnelKey tunnelKey = key.tunnelKey();
        TrustEntry sameName = byName.get(key.name());
        if (sameName != null) {
            admitSecondOfName(entry, sameName);
            return;
        }
        byName.put(key.name(), entry);
        TrustEntry sameTunnelKey = accepted.get(tunnelKey);
        if (tunnelKey.equals(ownTunnelKey)) {
            boolean own = key instanceof AuthorizedKey.Member member && member.key().equals(self.key());
            conflict(own ? Trust.ConflictKind.OWN_KEY : Trust.ConflictKind.TWIN, null, entry, own
                    ? key.name() + " has this host's own key"
                    : "the key of " + key.name() + " has the same WireGuard key as this host");
        } else if (sameTunnelKey != null) {
            boolean same = isSameKey(key, sameTunnelKey.key());
            conflict(same ? Trust.ConflictKind.SAME_KEY : Trust.ConflictKind.TWIN, sameTunnelKey, entry, same
                    ? "the key of " + key.name() + " is already trusted, as " + describe(sameTunnelKey)
                    : "the key of " + key.name() + " has the same WireGuard key as that of " + describe(sameTunnelKey));
        } else {
            accepted.put(tunnelKey, entry);
        }
    }

    /** The same entry may be written in two places if both have the same content. */
    private void admitSecondOfName(TrustEntry entry, TrustEntry first) {
        AuthorizedKey key = entry.key();
        if (!isSameKey(key, first.key())) {
            conflict(Trust.ConflictKind.SAME_NAME, first, entry,
                    "another key already has the name " + key.name() + ", in " + first.source());
        } else if (!normalized(key).equals(normalized(first.key()))) {
            conflict(Trust.ConflictKind.DISAGREEMENT, first, entry,
                    key.name() + " has other options than in " + first.source());
        }
    }

    /** The entry without irrelevant differences: without its comment, and with sorted prefixes. */
    private static AuthorizedKey normalized(AuthorizedKey entry) {
        List<Prefix> prefixes = entry.prefixes().stream().sorted().toList();
        TrafficOptions traffic = new TrafficOptions(entry.traffic().mappings().stream()
                .sorted(Comparator.comparing(PrefixMapping::there)).toList(), entry.traffic().metric(),
                entry.traffic().accept());
        return switch (entry) {
            case AuthorizedKey.Member member -> new AuthorizedKey.Member(member.name(), member.key(), prefixes,
                    traffic, member.relay(), member.introducer(), member.expires(), member.seed(), member.pskFile(),
                    "");
            case AuthorizedKey.Stock stock -> new AuthorizedKey.Stock(stock.name(), stock.tunnelKey(), prefixes,
                    traffic, stock.forwarded(), stock.endpoint(), stock.persistentKeepaliveSeconds(), stock.pskFile(),
                    "");
        };
    }

    private static boolean isSameKey(AuthorizedKey a, AuthorizedKey b) {
        return switch (a) {
            case AuthorizedKey.Member member ->
                b instanceof AuthorizedKey.Member other && member.key().equals(other.key());
            case AuthorizedKey.Stock stock ->
                b instanceof AuthorizedKey.Stock other && stock.tunnelKey().equals(other.tunnelKey());
        };
    }

    private static String describe(TrustEntry entry) {
        return entry.key().name() + " (" + entry.source() + ")";
    }

    private List<TrustedPeer> assignAddresses(PrefixOwners owners) {
        Map<IpAddress, @Nullable String> holders = new LinkedHashMap<>();
        for (Prefix prefix : ownPrefixes(self)) {
            if (prefix.length() == prefix.address().bits()) {
                holders.put(prefix.address(), null);
            }
        }
        List<TrustedPeer> peers = new ArrayList<>();
        accepted.forEach((tunnelKey, entry) -> {
            List<Prefix> prefixes = new ArrayList<>(entry.key().prefixesHere());
            if (entry.key() instanceof AuthorizedKey.Member member) {
                for (IpAddress address : self.ranges().of(member.key())) {
                    if (!hasFamily(member.prefixes(), address.isV6()) && isFree(member, address, owners, holders)) {
                        holders.put(address, member.name());
                        prefixes.add(Prefix.host(address));
                    }
                }
            }
            chooseExit(entry.key(), prefixes);
            peers.add(new TrustedPeer(entry.key(), entry.source(), tunnelKey, prefixes));
        });
        return peers;
    }

    /** Gives the default routes to the exit node that the operator has chosen, and takes them from all others. */
    private void chooseExit(AuthorizedKey key, List<Prefix> prefixes) {
        PublicKey exit = self.exit();
        if (exit != null) {
            prefixes.removeIf(Prefix::isDefaultRoute);
            if (key instanceof AuthorizedKey.Member member && member.key().equals(exit)) {
                prefixes.addAll(Prefix.DEFAULT_ROUTES);
            }
        }
    }

    private boolean isFree(AuthorizedKey.Member member, IpAddress address, PrefixOwners owners,
            Map<IpAddress, @Nullable String> holders) {
        if (holders.containsKey(address)) {
            notes.add(new Trust.Note(member.name(), member.key(), address, holders.get(address)));
            return false;
        }
        PrefixOwners.Owned owned = owners.holding(address);
        if (owned != null) {
            TrustEntry owner = owned.owner();
            notes.add(new Trust.Note(member.name(), member.key(), address, owner == null ? null : owner.key().name()));
        }
        return owned == null;
    }

    /**
     * The prefixes of a node: the configured ones, and the derived address in each address family without a configured
     * one.
     */
    static List<Prefix> ownPrefixes(Trust.Self self) {
        List<Prefix> prefixes = new ArrayList<>(self.configuredPrefixes());
        for (IpAddress address : self.ranges().of(self.key())) {
            if (!hasFamily(self.configuredPrefixes(), address.isV6())) {
                prefixes.add(Prefix.host(address));
            }
        }
        return prefixes;
    }

    private static boolean hasFamily(List<Prefix> prefixes, boolean v6) {
        return prefixes.stream().anyMatch(prefix -> prefix.address().isV6() == v6);
    }
}
