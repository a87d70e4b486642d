package io.meshd.trust.replay;

import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.log.SignedLog;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the {@link Roster} of a log. It depends on the set of decisions alone, not on their order of arrival or on a
 * clock.
 *
 * <p>A host is in if one of its admissions knew all its removals. For name, grants and expiry, the last decision in
 * {@link LogEntry#ORDER} counts, unless a concurrent one gives less access.
 */
public final class Replay {
    /** Limits the search for an admission that knew all removals. Each administrator may have made one at once. */
    private static final int ADMISSIONS_TRIED_MAX = Authority.ADMINISTRATORS_MAX;
    /** What became of a decision. */
    public enum Effect {
        COUNTS,
        /** It admits a host that is on hold, or a thief may have added its statements to the policy. */
        ON_HOLD,
        /** It lost against a concurrent decision. */
        OVERRULED,
        /** Its author had no right to make it, or was stolen. */
        VOID,
        /** It is a vote that has had no effect. */
        NOT_SECONDED
    }

    /** The decisions about one host, in order. */
    private static final class History {
        final Set<PublicKey> keys = new LinkedHashSet<>();
        final List<LogEntry> entries = new ArrayList<>();
    }

    /** Changes what a decision is worth, to see what the log would say then. */
    interface Judge {
        Authority.Standing standing(LogEntry entry, Authority.Standing present);
    }

    private record Found(Roster.Host host, LogEntry named, List<Holding> holdings) {}

    /** A prefix that a host has had without a break since one decision. */
    private record Holding(PublicKey host, LogEntry since, Prefix prefix) {}

    private final Authority authority;
    private final List<LogEntry> entries;
    private final List<LogEntry> ordered;
    private final Map<PublicKey, Integer> distrusted;
    private final OverlayAddresses ranges;
    private final Judge judge;
    private final Map<PublicKey, History> histories = new HashMap<>();
    private final Map<PublicKey, LogEntry> invitations = new LinkedHashMap<>();
    private final Set<PublicKey> cancelled = new HashSet<>();
    private final Map<PublicKey, LogEntry> uses = new HashMap<>();
    private final Map<PublicKey, Fleet> fleets = new LinkedHashMap<>();
    private final Set<LogEntry> overruled = new HashSet<>();
    private final Set<PublicKey> restricted = new LinkedHashSet<>();
    /** The groups that reusable invitations gave with admissions that do not count. */
    private final Map<Statement, List<LogEntry>> lapsed = new HashMap<>();
    private final Authority.Standing[] standings;
    private final boolean isPartial;
    private final Roster roster;
    private @Nullable PolicyReplay policy;

    /**
     * Computes the roster.
     *
     * @param distrusted administrators that the operator has untrusted, with the size of the log at that time. Their
     *                   later decisions do not count on this host
     * @param ranges     from which hosts derive their addresses
     */
    public Replay(SignedLog log, Map<PublicKey, Integer> distrusted, OverlayAddresses ranges) {
        this(Content.of(log), distrusted, ranges, (_, present) -> present);
    }

    /** A log at one moment. */
    private record Content(Authority authority, List<LogEntry> entries, boolean isPartial) {
        static Content of(SignedLog log) {
            synchronized (log) {
                return new Content(log.authority(), log.entries(), log.isPartial());
            }
        }
    }

    private Replay(Content log, Map<PublicKey, Integer> distrusted, OverlayAddresses ranges,
            Judge judge) {
        this.authority = log.authority;
        this.entries = log.entries;
        this.isPartial = log.isPartial;
        this.distrusted = Map.copyOf(distrusted);
        this.ranges = ranges;
        this.judge = judge;
        this.standings = entries.stream().map(this::judge).toArray(Authority.Standing[]::new);
        this.ordered = entries.stream().sorted(LogEntry.ORDER).toList();
        ordered.forEach(this::link);
        List<History> all = new ArrayList<>();
        for (LogEntry entry : ordered) {
            PublicKey key = subject(entry);
            if (key != null && (entry.change() instanceof Change.OfHost || authority.hasWon(entry))) {
                History history = history(key);
                if (history.entries.isEmpty()) {
                    all.add(history);
                }
                history.entries.add(entry);
            }
        }
        this.roster = new Roster(authority.administrators(),
                distinct(all.stream().map(this::host).filter(Objects::nonNull).toList()),
                !isPartial && entries.stream().anyMatch(entry -> entry.change() instanceof Change.Begin));
        fleets.values().forEach(this::noteLapsed);
    }

    /** The same log as it would be if some decisions became void. */
    Replay without(Predicate<LogEntry> some) {
        return judgedBy((entry, present) -> some.test(entry) ? Authority.Standing.VOID : present);
    }

    Replay judgedBy(Judge other) {
        return new Replay(new Content(authority, entries, isPartial), distrusted, ranges,
                (entry, present) -> other.standing(entry, judge.standing(entry, present)));
    }

    private void noteLapsed(Fleet fleet) {
        for (LogEntry admission : fleet.admissions) {
            if (ofAdmission(admission) != Authority.Standing.COUNTS) {
                PublicKey host = present(((Change.Admit) admission.change()).host());
                fleet.terms().groups().forEach(group -> lapsed
                        .computeIfAbsent(new Statement.InGroup(group, host), _ -> new ArrayList<>()).add(admission));
            }
        }
    }

    /** Whether a group has gone with the invitation that gave it. The administrator that answered has only signed it. */
    boolean hasLapsed(Statement statement, LogEntry entry) {
        return lapsed.getOrDefault(statement, List.of()).stream()
                .anyMatch(admission -> admission.author().equals(entry.author()) && admission.knows(entry));
    }

    /** The present key of a host, also for a former key, and for the guest of the invitation that it used. */
    PublicKey present(PublicKey key) {
        LogEntry use = uses.get(key);
        Roster.Host host = roster.host(use == null ? key : ((Change.Admit) use.change()).host());
        return host == null ? key : host.key();
    }

    /** Whether this host got a decision after its operator had untrusted the author. */
    public boolean isDistrusted(LogEntry entry) {
        return entry.index() >= distrusted.getOrDefault(entry.author(), Integer.MAX_VALUE);
    }

    private Authority.Standing judge(LogEntry entry) {
        return judge.standing(entry, isDistrusted(entry)
                ? Authority.Standing.VOID
                : authority.standing(entry));
    }

    /** The host that a decision changes, or null. */
    private static @Nullable PublicKey subject(LogEntry entry) {
        return switch (entry.change()) {
            case Change.OfHost change -> change.host();
            case Change.Vote vote when vote.proposal().isTheft() -> vote.proposal().end();
            default -> null;
        };
    }

    private History history(PublicKey key) {
        History history = histories.computeIfAbsent(key, _ -> new History());
        history.keys.add(key);
        return history;
    }

    /** Notes which keys are one host, and what became of invitations. */
    private void link(LogEntry entry) {
        switch (entry.change()) {
            // Both keys have signed it, so it does not matter who passed it on.
            case Change.Renew(KeyRenewal statement) when !authority.administrators().contains(statement.former())
                    && !histories.containsKey(statement.next()) -> {
                History history = history(statement.former());
                history.keys.add(statement.next());
                histories.put(statement.next(), history);
            }
            case Change.Invite invite -> invitations.putIfAbsent(invite.guest(), entry);
            case Change.Cancel(PublicKey guest) when standing(entry) != Authority.Standing.VOID -> cancelled.add(guest);
            // Anybody who was an administrator can name the same guest in a decision that seems to be earlier.
            case Change.InviteMany invite -> fleets.merge(invite.guest(), new Fleet(entry, invite),
                    (first, other) -> standing(other.made).compareTo(standing(first.made)) < 0 ? other : first);
            case Change.CancelMany(PublicKey guest, boolean removesHosts) -> {
                Fleet fleet = fleets.get(guest);
                if (fleet != null && standing(entry) != Authority.Standing.VOID) {
                    fleet.cancel(entry, removesHosts);
                }
            }
            case Change.Admit(var _, var _, var _, PublicKey guest) when guest != null -> {
                Fleet fleet = fleetOf(entry);
                if (fleet == null) {
                    uses.putIfAbsent(guest, entry);
                } else if (standing(entry) != Authority.Standing.VOID) {
                    fleet.admissions.add(entry);
                }
            }
            default -> {}
        }
    }

    /** The reusable invitation by which a host was admitted, or null. */
    private @Nullable Fleet fleetOf(LogEntry entry) {
        PublicKey guest = entry.change() instanceof Change.Admit admit ? admit.invitation() : null;
        Fleet fleet = fleets.get(guest);
        LogEntry single = invitations.get(guest);
        return fleet != null && entry.knows(fleet.made) && (single == null || !single.author().equals(entry.author()))
                ? fleet
                : null;
    }

    public Authority.Standing standing(LogEntry entry) {
        return standings[entry.index()];
    }

    /**
     * The same, but an admission is void if the same inviter, restored from a backup, has cancelled its invitation. One
     * by a reusable invitation is worth no more than that invitation, because a thief may have made it.
     */
    Authority.Standing ofAdmission(LogEntry entry) {
        Fleet fleet = fleetOf(entry);
        if (fleet != null) {
            return fleet.voids(entry)
                    ? Authority.Standing.VOID
                    : Collections.max(List.of(standing(entry), standing(fleet.made)));
        }
        return entry.change() instanceof Change.Admit admit && cancelled.contains(admit.invitation())
                && entries.stream().anyMatch(other -> other.change() instanceof Change.Cancel(PublicKey guest)
                        && guest.equals(admit.invitation()) && other.author().equals(entry.author()))
                                ? Authority.Standing.VOID
                                : standing(entry);
    }

    private boolean isRemoval(LogEntry entry) {
        return entry.change() instanceof Change.Vote
                || (entry.change() instanceof Change.Remove && standing(entry) != Authority.Standing.VOID);
    }

    private @Nullable Found host(History history) {
        PublicKey administrator = Collections.disjoint(history.keys, authority.administrators())
                ? null
                : history.keys.stream().filter(authority.administrators()::contains).findFirst().orElseThrow();
        // An appointment admits a host without an expiry, also beyond the end of its office.
        Predicate<LogEntry> appointed = authority.afterAppointment(history.keys);
        Predicate<LogEntry> counts = appointed == null ? _ -> true : appointed;
        List<LogEntry> removals = new ArrayList<>();
        List<LogEntry> admissions = new ArrayList<>();
        for (LogEntry entry : history.entries) {
            if (entry.change() instanceof Change.Admit) {
                admissions.add(entry);
            } else if (isRemoval(entry) && counts.test(entry)) {
                removals.add(entry);
            }
        }
        // The best come first: those that count, and of them the last.
        Collections.reverse(admissions);
        admissions.sort(Comparator.comparing(this::ofAdmission));
        if (admissions.isEmpty()) {
            return removals.isEmpty() || administrator != null ? null : removedStranger(history, removals.getLast());
        }
        List<LogEntry> valid = admissions.stream().limit(ADMISSIONS_TRIED_MAX)
                .filter(entry -> ofAdmission(entry) != Authority.Standing.VOID && knowsAll(entry, removals)).toList();
        LogEntry admission = valid.isEmpty() ? admissions.getFirst() : valid.getFirst();
        Roster.State state = administrator != null || (appointed != null && removals.isEmpty())
                ? Roster.State.IN
                : valid.isEmpty()
                        ? Roster.State.REMOVED
                        : ofAdmission(admission) == Authority.Standing.COUNTS ? Roster.State.IN : Roster.State.ON_HOLD;
        if (state == Roster.State.REMOVED && !removals.isEmpty()) {
            for (LogEntry entry : history.entries) {
                if (!isRemoval(entry) && isConcurrent(entry, removals.getLast())) {
                    overruled.add(entry);
                }
            }
        }

        // One administrator can neither rename another nor let it expire.
        Predicate<LogEntry> mayName = entry -> administrator == null || history.keys.contains(entry.author())
                || authority.appointment(administrator).stream().anyMatch(vote -> vote.knows(entry));
        LogEntry named = last(history, Change.Rename.class, mayName, admission);
        LogEntry granted = last(history, Change.Grant.class, _ -> true, admission);
        LogEntry dated = last(history, Change.Expire.class, _ -> true, admission);
        Facts facts = withoutWithdrawn(history, granted, facts(history, named, granted,
                administrator == null && counts.test(dated) ? earliestEnd(history, dated, counts) : null, admission));
        boolean forInvited = administrator == null && appointed == null
                && valid.stream().allMatch(entry -> ((Change.Admit) entry.change()).forInvited());
        PublicKey by = (state == Roster.State.REMOVED && !removals.isEmpty() ? removals.getLast() : admission).author();
        PublicKey key = administrator == null ? key(history, admission) : administrator;
        List<Holding> holdings = facts.prefixes().stream().filter(prefix -> !prefix.isDefaultRoute())
                .map(prefix -> new Holding(key, heldSince(history, granted, prefix), prefix)).toList();
        return new Found(
                new Roster.Host(facts, key, history.keys, state, forInvited && !valid.isEmpty(), by, List.of()), named,
                holdings);
    }

    /** Each grant repeats all prefixes of its host, which must not make them younger than those of a second gateway. */
    private LogEntry heldSince(History history, LogEntry granted, Prefix prefix) {
        LogEntry since = granted;
        for (LogEntry entry : history.entries.subList(0, history.entries.lastIndexOf(granted)).reversed()) {
            boolean isGrant = entry.change() instanceof Change.Grant || entry.change() instanceof Change.Admit;
            if (isRemoval(entry) || (isGrant && standing(entry) == Authority.Standing.COUNTS)) {
                if (!grants(entry, prefix)) {
                    break;
                }
                since = entry;
            }
        }
        return since;
    }

    /** A host that was removed before there was a log, which has nothing but its key. */
    private static Found removedStranger(History history, LogEntry removal) {
        PublicKey key = history.keys.iterator().next();
        return new Found(
                new Roster.Host(Facts.unknown(key), key, history.keys, Roster.State.REMOVED, false, removal.author(),
                        List.of()),
                removal, List.of());
    }

    private static boolean knowsAll(LogEntry entry, List<LogEntry> others) {
        if (others.isEmpty() || !entry.knows(others.getLast())) {
            return others.isEmpty();
        }
        if (others.size() == 1) {
            return true;
        }
        BitSet known = LogEntry.closure(List.of(entry), others.stream().mapToInt(LogEntry::index).min().orElse(0));
        return others.stream().allMatch(other -> known.get(other.index()));
    }

    private static boolean isConcurrent(LogEntry one, LogEntry other) {
        return one.index() != other.index() && !one.knows(other) && !other.knows(one);
    }

    /** The decision that sets a fact: one of this kind, or an admission. An imported one gives way to all others. */
    private LogEntry last(History history, Class<? extends Change> kind, Predicate<LogEntry> may, LogEntry otherwise) {
        LogEntry last = null;
        LogEntry before = null;
        for (LogEntry entry : history.entries) {
            if ((kind.isInstance(entry.change()) || entry.change() instanceof Change.Admit)
                    && ofAdmission(entry).compareTo(Authority.Standing.LATE) < 0 && may.test(entry)
                    && (last == null || isImported(last) || !isImported(entry))) {
                before = last;
                last = entry;
            }
        }
        if (last != null && before != null && kind.isInstance(before.change()) && isConcurrent(before, last)) {
            overruled.add(before);
        }
        return last == null ? otherwise : last;
    }

    /** The decisions that set a fact, are concurrent with the last one, and that no other has replaced. */
    private List<LogEntry> rivals(History history, Class<? extends Change> kind, LogEntry last) {
        List<LogEntry> rivals = new ArrayList<>();
        for (LogEntry entry : history.entries) {
            if ((kind.isInstance(entry.change()) || entry.change() instanceof Change.Admit) && !isImported(entry)
                    && ofAdmission(entry).compareTo(Authority.Standing.LATE) < 0 && isConcurrent(entry, last)) {
                rivals.removeIf(entry::knows);
                rivals.add(entry);
            }
        }
        return rivals;
    }

    /** Of concurrent decisions about the expiry of a host, the one with the earliest end counts. */
    private LogEntry earliestEnd(History history, LogEntry last, Predicate<LogEntry> counts) {
        LogEntry earliest = last;
        for (LogEntry rival : rivals(history, Change.Expire.class, last)) {
            if (counts.test(rival) && end(rival).isBefore(end(earliest))) {
                overruled.add(earliest);
                overruled.remove(rival);
                restricted.add(((Change.OfHost) rival.change()).host());
                earliest = rival;
            }
        }
        return earliest;
    }

    private static Instant end(LogEntry dated) {
        return Objects.requireNonNullElse(
                dated.change() instanceof Change.Expire expire ? expire.at() : admitted(dated).expires(), Instant.MAX);
    }

    /** A grant does not bring back a network that a concurrent one has taken away. Addresses stay. */
    private Facts withoutWithdrawn(History history, LogEntry granted, Facts facts) {
        List<Prefix> left = new ArrayList<>(facts.prefixes());
        for (LogEntry rival : rivals(history, Change.Grant.class, granted)) {
            if (rival.change() instanceof Change.Grant grant
                    && left.removeIf(prefix -> !grant.prefixes().contains(prefix)
                            && !prefix.equals(Prefix.host(prefix.address()))
                            && history.entries.stream()
                                    .anyMatch(entry -> grants(entry, prefix) && rival.knows(entry)))) {
                overruled.add(granted);
                restricted.add(grant.host());
            }
        }
        return new Facts(facts.key(), facts.name(), left, facts.relay(), facts.expires());
    }

    private static boolean grants(LogEntry entry, Prefix prefix) {
        return entry.change() instanceof Change.Grant grant
                ? grant.prefixes().contains(prefix)
                : entry.change() instanceof Change.Admit admit && admit.facts().prefixes().contains(prefix);
    }

    /** The hosts that have an earlier end or fewer networks than the last decision about them says. */
    public Set<PublicKey> restricted() {
        return restricted;
    }

    private static boolean isImported(LogEntry entry) {
        return entry.change() instanceof Change.Admit admit && admit.isImported();
    }

    private static Facts facts(History history, LogEntry named, LogEntry granted, @Nullable LogEntry dated,
            LogEntry admission) {
        String name = named.change() instanceof Change.Rename rename ? rename.name() : admitted(named).name();
        Instant expires = dated == null
                ? null
                : dated.change() instanceof Change.Expire expire ? expire.at() : admitted(dated).expires();
        if (granted.change() instanceof Change.Grant grant) {
            // A grant for a later key names the addresses itself.
            PublicKey key = history.keys.contains(grant.host()) ? grant.host() : admitted(admission).key();
            return new Facts(key, name, grant.prefixes(), grant.relay(), expires);
        }
        Facts facts = admitted(granted);
        return new Facts(facts.key(), name, facts.prefixes(), facts.relay(), expires);
    }

    private static Facts admitted(LogEntry admission) {
        return ((Change.Admit) admission.change()).facts();
    }

    /** The present key. An admission that knew a renewal and names the former key brings that key back. */
    private static PublicKey key(History history, LogEntry admission) {
        PublicKey key = admitted(admission).key();
        for (LogEntry entry : history.entries) {
            if (entry.change() instanceof Change.Renew(KeyRenewal statement) && statement.former().equals(key)
                    && history.keys.contains(statement.next()) && !admission.knows(entry)) {
                key = statement.next();
            }
        }
        return key;
    }

    /** Of two hosts that got the same name or prefix from different administrators, the earlier one keeps it. */
    private List<Roster.Host> distinct(List<Found> found) {
        List<Found> present = found.stream().filter(one -> one.host.state() != Roster.State.REMOVED).toList();
        Set<String> names = new HashSet<>();
        Set<PublicKey> second = new HashSet<>();
        present.stream()
                .sorted(Comparator.comparing((Found one) -> !authority.administrators().contains(one.host.key()))
                        .thenComparing(Found::named, LogEntry.ORDER))
                .filter(one -> !names.add(one.host.name()))
                .forEach(one -> second.add(one.host.key()));
        NavigableMap<Prefix, PublicKey> taken = new TreeMap<>();
        Map<PublicKey, List<Prefix>> disputed = new HashMap<>();
        for (Holding one : present.stream().flatMap(host -> host.holdings.stream())
                .sorted(Comparator.comparing(Holding::since, LogEntry.ORDER)).toList()) {
            if (Stream.of(taken.floorEntry(one.prefix), taken.ceilingEntry(one.prefix))
                    .anyMatch(other -> other != null && other.getKey().overlaps(one.prefix)
                            && !other.getValue().equals(one.host))) {
                disputed.computeIfAbsent(one.host, _ -> new ArrayList<>()).add(one.prefix);
            } else {
                taken.put(one.prefix, one.host);
            }
        }
        return found.stream().map(Found::host).map(host -> new Roster.Host(
                second.contains(host.key())
                        ? host.admitted().named(TakenNames.withKey(host.name(), host.admitted().key()))
                        : host.admitted(),
                host.key(),
                host.keys(), host.state(), host.forInvited(), host.by(), disputed.getOrDefault(host.key(), List.of())))
                .toList();
    }

    public Roster roster() {
        return roster;
    }

    public Authority authority() {
        return authority;
    }

    /** The decisions in the order in which this host got them. */
    public List<LogEntry> entries() {
        return entries;
    }

    /** The same in the order that all hosts have. */
    List<LogEntry> ordered() {
        return ordered;
    }

    OverlayAddresses ranges() {
        return ranges;
    }

    /** Whether this is the replay of a log as it is now. */
    boolean isOf(SignedLog log, Map<PublicKey, Integer> distrustedNow, OverlayAddresses rangesNow) {
        return entries.size() == log.size() && isPartial == log.isPartial() && distrusted.equals(distrustedNow)
                && ranges.equals(rangesNow);
    }

    /** All decisions about the host with this key, in order. */
    public List<LogEntry> about(PublicKey key) {
        History history = histories.get(key);
        return history == null ? List.of() : history.entries;
    }

    public Effect effect(LogEntry entry) {
        if (entry.change() instanceof Change.Vote) {
            return authority.hasWon(entry)
                    ? Effect.COUNTS
                    : authority.isDefeated(entry) ? Effect.OVERRULED : Effect.NOT_SECONDED;
        }
        Authority.Standing standing = ofAdmission(entry);
        if (standing == Authority.Standing.VOID) {
            return Effect.VOID;
        }
        return switch (entry.change()) {
            case Change.Remove(PublicKey host) -> {
                Predicate<LogEntry> appointed = authority.afterAppointment(Set.of(host));
                yield appointed != null && !appointed.test(entry)
                        && authority.appointment(host).stream().noneMatch(vote -> vote.knows(entry))
                                ? Effect.OVERRULED
                                : Effect.COUNTS;
            }
            case Change.Admit admit when roster.is(admit.host(), Roster.State.ON_HOLD) -> Effect.ON_HOLD;
            case Change.Amend amend when standing == Authority.Standing.LATE && amend.added().isEmpty() ->
                Effect.COUNTS;
            case Change.Rename _,Change.Grant _,Change.Expire _,Change.Amend _ when standing == Authority.Standing.LATE ->
                Effect.VOID;
            case Change.UseDht _,Change.UseFallbackRelays _ when standing == Authority.Standing.LATE -> Effect.VOID;
            case Change.Succeed _,Change.NewRoot _ when standing != Authority.Standing.COUNTS -> Effect.VOID;
            case Change.Amend _ when standing == Authority.Standing.UNCONFIRMED -> Effect.ON_HOLD;
            case Change.Amend _,Change.Succeed _ when policy().isOverruled(entry) -> Effect.OVERRULED;
            default -> overruled.contains(entry) ? Effect.OVERRULED : Effect.COUNTS;
        };
    }

    public PolicyReplay policy() {
        if (policy == null) {
            policy = new PolicyReplay(this);
        }
        return policy;
    }

    /** The invitations for one host that count, oldest first. */
    List<LogEntry> invitations() {
        return invitations.values().stream().filter(entry -> standing(entry) == Authority.Standing.COUNTS).toList();
    }

    /** Whether nobody has used or cancelled an invitation, and it has not expired. */
    boolean isOpen(Change.Invite invite, Instant now) {
        return invite.expires() != null && now.isBefore(invite.expires()) && !cancelled.contains(invite.guest())
                && !uses.containsKey(invite.guest());
    }

    /** The removals of the host with this key that count, also if it was admitted again since. */
    List<LogEntry> removals(PublicKey key) {
        return about(key).stream().filter(entry -> isRemoval(entry) && effect(entry) == Effect.COUNTS).toList();
    }

    /** The reusable invitations by their guests, oldest first. */
    public Map<PublicKey, Fleet> fleets() {
        return Collections.unmodifiableMap(fleets);
    }

    public boolean hasInvitation(PublicKey guest) {
        return invitations.containsKey(guest);
    }

    /** Whether an administrator has chosen the name of the host that uses this invitation. */
    boolean hasNamedInvitation(@Nullable PublicKey guest) {
        LogEntry entry = invitations.get(guest);
        return entry != null && !((Change.Invite) entry.change()).name().isEmpty();
    }

    public boolean isCancelled(PublicKey guest) {
        return cancelled.contains(guest);
    }

    /** The admission of the first host that used this invitation, or null. */
    public @Nullable LogEntry use(PublicKey guest) {
        return uses.get(guest);
    }

    /** Whether this host is out by a decision that the author of an invitation did not know. */
    public boolean isEndedAfter(PublicKey guest, PublicKey key, Instant now) {
        Roster.Host host = roster.host(key);
        Fleet fleet = fleets.get(guest);
        LogEntry invitation = fleet != null && standing(fleet.made) == Authority.Standing.COUNTS
                ? fleet.made
                : invitations.get(guest);
        return host != null && (!host.isIn() || host.admitted().isExpired(now) || !host.key().equals(key))
                && (invitation == null || !knowsAll(invitation, about(key)));
    }

    /** Whether an invitation has the name of the host with this key, and knew all decisions about it. */
    public boolean isForHost(PublicKey guest, PublicKey key) {
        LogEntry invitation = invitations.get(guest);
        Roster.Host host = roster.host(key);
        return invitation != null && host != null && ((Change.Invite) invitation.change()).name().equals(host.name())
                && knowsAll(invitation, about(key));
    }

    /** Whether a prefix has addresses of the mesh itself, and so is no network behind a host. */
    public boolean isInRanges(Prefix prefix) {
        return Stream.of(ranges.v4(), ranges.v6()).anyMatch(range -> range != null && Parties.contains(range, prefix));
    }
}
