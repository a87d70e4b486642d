package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustLine;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.model.TrustText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this host can trust a host that an invitation or an administrator proposes, and under which name. For
 * use by one thread.
 */
public final class Admission {
    /** About as many as a /16 has. */
    private static final int ADDRESSES_TRIED_MAX = 1 << 16;

    /** The entries that are valid now. */
    private final List<TrustEntry> entries = new ArrayList<>();
    private final Map<PublicKey, TrustEntry> byKey = new HashMap<>();
    private final Set<TunnelKey> tunnelKeys = new HashSet<>();
    private final TakenNames names;
    private final Map<PublicKey, Instant> ended;
    private final Predicate<Prefix> grantable;
    private final Trust.Self self;
    private final Instant now;

    /**
     * Creates an object that checks proposals against existing entries.
     *
     * @param entries   all existing entries, including expired ones
     * @param names     the names that are taken otherwise; the names of the entries are added
     * @param ended     other keys whose trust has ended, with the time
     * @param grantable accepts the prefixes that the proposing node may grant; default routes are always left out
     */
    public Admission(List<TrustEntry> entries, Trust.Self self, TakenNames names,
            Map<PublicKey, Instant> ended, Predicate<Prefix> grantable, Instant now) {
        tunnelKeys.add(self.key().tunnelKey());
        this.grantable = grantable;
        this.self = self;
        this.names = names;
        this.now = now;
        this.ended = new HashMap<>(ended);
        entries.forEach(this::remember);
    }

    /** Adds an entry, which later decisions take into account. */
    void remember(TrustEntry entry) {
        tunnelKeys.add(entry.key().tunnelKey());
        names.add(entry.key().name(), entry.key() instanceof AuthorizedKey.Member member ? member.key() : null);
        if (!entry.isExpired(now)) {
            entries.add(entry);
            if (entry.key() instanceof AuthorizedKey.Member member) {
                byKey.putIfAbsent(member.key(), entry);
            }
        } else if (entry.key() instanceof AuthorizedKey.Member member && member.expires() != null) {
            ended.merge(member.key(), member.expires().moment(), (a, b) -> a.isAfter(b) ? a : b);
        }
    }

    /** What happens if another host has the wanted name. */
    public enum Naming {
        /** The host is refused, because its operator chose the name. */
        CHOSEN,
        /** The host is refused, because the operator of this node chose the name. */
        INVITED,
        /** This node gives the host a free name, and other members learn it from here. */
        NUMBERED,
        /** The host has the name on other members. So only this node needs another one for it. */
        KEYED
    }

    /**
     * The trust that another node proposes for a node. It may contain nonsense.
     *
     * @param name       any text
     * @param naming     what to do if it is taken
     * @param prefixes   duplicates are removed
     * @param introducer whether the proposed node may itself introduce others
     * @param seed       the address where the node was found, or null
     */
    public record Wanted(PublicKey key, String name, Naming naming, List<Prefix> prefixes, boolean relay,
            boolean introducer, @Nullable HostPort seed) {
        public Wanted {
            prefixes = prefixes.stream().distinct().toList();
        }

        /** A peer that is not an introducer. */
        public static Wanted peer(PublicKey key, String name, List<Prefix> prefixes, boolean relay) {
            return new Wanted(key, name, Naming.KEYED, prefixes, relay, false, null);
        }
    }

    /** The result of a decision. */
    public sealed interface Verdict {}

    /** The node can be admitted with this entry. */
    public record Fits(AuthorizedKey.Member entry) implements Verdict {}

    /** The node is already trusted with suitable prefixes. */
    public record Known(AuthorizedKey.Member entry, String source) implements Verdict {}

    /** The trust in the node ended after the operator had decided to admit it. */
    public record Ended(Instant at) implements Verdict {}

    /**
     * The proposal conflicts with existing entries.
     *
     * @param kinds   the kinds of conflict, for hosts that must not learn whom this node trusts
     * @param message the details, for the operator of this node
     */
    public record Contradicts(String kinds, String message) implements Verdict {}

    /**
     * Decides about a node. Adapts its name to the rule for names, and gives it another one if the name is taken and
     * nobody chose it. Leaves out prefixes that cannot be granted. Also leaves out default routes, because
     * they overlap nothing and would therefore never cause a conflict.
     *
     * @param wanted    the proposed trust
     * @param decidedAt when the operator decided to admit the node, such as the creation of the invitation; a node
     *                  whose trust ended later is not admitted
     */
    public Verdict judge(Wanted wanted, Instant decidedAt) {
        List<Prefix> prefixes = wanted.prefixes().stream()
                .filter(prefix -> !prefix.isDefaultRoute() && grantable.test(prefix)).toList();
        TrustEntry known = byKey.get(wanted.key());
        if (known != null && known.key() instanceof AuthorizedKey.Member member) {
            return prefixes.isEmpty() || isSame(prefixes, member.prefixes())
                    || isSame(wanted.prefixes(), member.prefixes())
                            ? new Known(member, known.source())
                            : new Contradicts("this key is already trusted there, with other prefixes",
                                    "its key is already trusted, as " + member.name() + " in " + known.source()
                                            + " with "
                                            + TrustText.granted(member.prefixes()) + ", not with "
                                            + TrustText.granted(wanted.prefixes())
                                            + ". To change that, run: "
                                            + TrustLine.of(member.key(), member.name(), wanted.prefixes(),
                                                    member.relay()));
        }
        Instant end = ended.get(wanted.key());
        if (end != null && end.isAfter(decidedAt)) {
            return new Ended(end);
        }

        String name = switch (wanted.naming()) {
            case CHOSEN, INVITED -> names.chosen(wanted.name(), wanted.key());
            case NUMBERED -> names.numbered(wanted.name(), wanted.key());
            case KEYED -> names.keyed(wanted.name(), wanted.key());
        };
        String taken = name == null
                ? "the name " + wanted.name() + " is already used, and so is the one with the beginning of its peer_id"
                : names.conflict(name, wanted.key());
        if (name == null || taken != null) {
            String reason = taken == null ? "the name " + wanted.name() + " is already used" : taken;
            return new Contradicts(
                    reason + " there" + (wanted.naming() == Naming.INVITED ? "" : ": choose another --name"),
                    name != null && names.isUsed(name, wanted.key())
                            ? reason + ": if that host has a new key, run `meshd invite --replace " + name + "`"
                            : reason);
        }
        return check(new AuthorizedKey.Member(name, wanted.key(), prefixes, wanted.relay(),
                wanted.introducer(), null, wanted.seed(), null, NodeName.fit(wanted.name())));
    }

    /** Forgets an entry that is about to be replaced. */
    void forget(TrustEntry entry) {
        entries.remove(entry);
        byKey.values().remove(entry);
    }

    /** The wanted name if this host can have it, else one with the beginning of its key; null if that is taken too. */
    @Nullable
    String name(String wanted, PublicKey key) {
        return names.keyed(wanted, key);
    }

    /**
     * The prefixes for a new node to which nobody has given any: none if it can have its derived addresses, else a free
     * IPv4 address.
     */
    public List<Prefix> freeAddress(PublicKey key) {
        IpAddress derived = self.ranges().v4Of(key);
        if (derived == null || byKey.containsKey(key)) {
            return List.of();
        }
        Set<IpAddress> taken = new HashSet<>();
        List<Prefix> prefixes = new ArrayList<>(Trust.empty(self).ownPrefixes());
        for (TrustEntry entry : entries) {
            prefixes.addAll(entry.key().prefixesHere());
            if (entry.key() instanceof AuthorizedKey.Member other) {
                taken.add(self.ranges().v4Of(other.key()));
            }
        }
        prefixes.removeIf(Prefix::isDefaultRoute);
        IpAddress free = derived;
        for (int i = 0; i < ADDRESSES_TRIED_MAX; i++) {
            IpAddress address = free;
            if (!taken.contains(address) && prefixes.stream().noneMatch(prefix -> prefix.contains(address))) {
                return i == 0 ? List.of() : List.of(Prefix.host(address));
            }
            free = self.ranges().v4After(free);
        }
        return List.of();
    }

    private static boolean isSame(List<Prefix> some, List<Prefix> others) {
        return new HashSet<>(some).equals(new HashSet<>(others));
    }

    /** Whether an entry with a free name fits beside the others: {@link Fits} or {@link Contradicts}. */
    Verdict check(AuthorizedKey.Member entry) {
        if (entry.prefixes().isEmpty() && !tunnelKeys.contains(entry.tunnelKey())) {
            // The common case must not cost more with each host.
            return new Fits(entry);
        }
        TrustEntry added = new TrustEntry(entry, "the new entry");
        List<TrustEntry> all = new ArrayList<>(entries);
        all.add(added);
        Trust.Result result = Trust.build(self, all, now);
        if (result instanceof Trust.Contradictory(List<Trust.Conflict> conflicts)) {
            List<Trust.Conflict> own = conflicts.stream()
                    .filter(conflict -> conflict.source().equals(added.source())).toList();
            if (!own.isEmpty()) {
                return new Contradicts(own.stream().map(Trust.Conflict::kind).distinct().map(Admission::word)
                        .collect(Collectors.joining("; ")),
                        own.stream().map(Trust.Conflict::message).collect(Collectors.joining("; ")));
            }
            // Conflicts between other entries do not count against this one.
            Set<TunnelKey> disputed = Trust.disputed(self, all, now);
            result = Trust.build(self, all.stream().filter(one -> !disputed.contains(one.key().tunnelKey())).toList(),
                    now);
        }
        // An operator may grant a peer a prefix with addresses that other peers derive from their keys. A proposal of
        // another node must not do that.
        List<Trust.Note> takenAddresses = result instanceof Trust.Consistent(var _, List<Trust.Note> notes)
                ? notes.stream().filter(note -> entry.name().equals(note.holder())).toList()
                : List.of();
        return takenAddresses.isEmpty()
                ? new Fits(entry)
                : new Contradicts(word(Trust.ConflictKind.OVERLAP), takenAddresses.stream()
                        .map(note -> "a prefix of " + entry.name() + " takes " + note.address() + " from "
                                + note.name())
                        .collect(Collectors.joining("; ")));
    }

    private static String word(Trust.ConflictKind kind) {
        return switch (kind) {
            case OWN_KEY -> "it is the key of that host itself";
            case SAME_KEY, DISAGREEMENT -> "its key is already trusted there";
            case SAME_NAME -> "its name is already used there";
            case TWIN -> "another trusted key has the same WireGuard key";
            case OVERLAP -> "its prefix overlaps that of another peer there";
            case SECOND_DEFAULT_ROUTE -> "another peer already has the default route there";
        };
    }
}
