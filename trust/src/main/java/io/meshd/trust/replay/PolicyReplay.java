package io.meshd.trust.replay;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the {@link Policy} of a log. Like the roster, it depends on the set of decisions alone. One thread at a time.
 *
 * <p>Each decision becomes a {@link PolicyStep}, with the keys that {@link Successors} gives, and {@link PolicyMerge}
 * combines the steps. The removal of a host ends all statements about it, so it has none if it is admitted again.
 */
public final class PolicyReplay {

    private final Replay replay;
    private final Successors successors;
    private final EarlierPolicy earlier;
    private final List<PolicyStep> steps = new ArrayList<>();
    private final Set<PublicKey> removedDevices = new HashSet<>();
    private final List<PolicyMerge.Loss> losses;
    private final Set<LogEntry> overruled = new HashSet<>();
    private final Policy merged;
    private final Policy policy;
    private @Nullable Map<PublicKey, List<LogEntry>> origins;
    private @Nullable List<Change.Amend> restatement;
    private @Nullable List<Statement.Device> everDevices;

    public PolicyReplay(Replay replay) {
        List<Amendment> amendments = Amendment.all(replay);
        this.replay = replay;
        this.successors = new Successors(replay, amendments);
        this.earlier = new EarlierPolicy(replay);
        List<PolicyMerge.Loss> lostBefore = lossesBeforeTheft(replay);
        Map<LogEntry, List<Statement>> lost = lostBefore.stream().collect(Collectors
                .groupingBy(PolicyMerge.Loss::entry,
                        Collectors.mapping(PolicyMerge.Loss::statement, Collectors.toList())));
        for (Amendment amendment : amendments) {
            if (amendment.form() != Change.Amend.Form.RESTATED) {
                steps.add(PolicyStep.of(amendment, replay, successors, earlier)
                        .without(lost.getOrDefault(amendment.entry(), List.of())));
                noteDevices(amendment);
            }
            earlier.apply(amendment);
        }
        if (!steps.isEmpty()) {
            replay.roster().hosts().forEach(host -> addRemovals(host.key()));
        }
        steps.sort(Comparator.comparing(PolicyStep::entry, LogEntry.ORDER));
        PolicyMerge merge = new PolicyMerge(steps, this::known);
        this.merged = merge.policy();
        this.losses = Stream.concat(lostBefore.stream(), merge.losses().stream())
                .filter(loss -> !(loss.statement() instanceof Statement.Group)).toList();
        losses.stream().filter(this::lasts).forEach(loss -> overruled.add(loss.entry()));
        removedDevices.removeIf(key -> merged.device(key) != null);
        this.policy = withUniqueNames(merged);
    }

    /**
     * What had lost while the additions of a stolen administrator still counted. Without these, a decision that took
     * them back seems to have closed nothing, and its rivals would return.
     */
    private static List<PolicyMerge.Loss> lossesBeforeTheft(Replay replay) {
        if (replay.entries().stream().noneMatch(entry -> replay.standing(entry) == Authority.Standing.UNCONFIRMED)) {
            return List.of();
        }
        List<LogEntry> votes = replay.entries().stream()
                .filter(entry -> FileKnowledge.isTheft(entry) && replay.authority().hasWon(entry)).toList();
        return replay
                .judgedBy(
                        (_, present) -> present == Authority.Standing.UNCONFIRMED ? Authority.Standing.COUNTS : present)
                .policy().losses.stream().filter(loss -> !votes.stream().allMatch(loss.entry()::knows)
                        && !(loss.statement() instanceof Statement.Device))
                .toList();
    }

    /** The statements that end if an administrator is removed as stolen, and nobody says since when. */
    public List<Statement> addedOnlyBy(PublicKey stolen) {
        return policy.minus(replay.judgedBy((entry, present) -> present == Authority.Standing.COUNTS
                && (entry.author().equals(stolen) || replay.authority().isFormerKey(entry.author(), stolen))
                        ? Authority.Standing.UNCONFIRMED
                        : present)
                .policy().statements());
    }

    /** Notes the keys of devices that are removed, or have a successor. */
    private void noteDevices(Amendment amendment) {
        new Policy(amendment.removed()).all(Statement.Device.class).forEach(device -> removedDevices.add(device.key()));
        removedDevices.addAll(steps.getLast().ended());
        new Policy(amendment.added()).all(Statement.Device.class).stream().map(Statement.Device::key)
                .filter(key -> !successors.holder(key, amendment.entry()).equals(key)).forEach(removedDevices::add);
    }

    private void addRemovals(PublicKey host) {
        for (LogEntry removal : replay.removals(host)) {
            if (!successors.isSucceeded(host, removal)) {
                steps.add(PolicyStep.ending(removal, successors.holder(host, removal)));
                successors.unaware(host, removal).forEach(overruled::add);
            }
        }
    }

    private Parties known(Predicate<LogEntry> view, List<Statement> statements) {
        if (origins == null) {
            origins = successors.origins();
        }
        Map<PublicKey, List<LogEntry>> heard = origins;
        Policy all = new Policy(statements);
        Stream<Party> named = statements.stream().flatMap(Statement::keys).distinct()
                .filter(key -> heard.getOrDefault(key, List.of()).stream().anyMatch(view))
                .map(key -> Party.of(Party.Kind.HOST, key.peerId(), key, null).at(addresses(key, all), List.of()));
        Stream<Party> ephemeral = replay.fleets().values().stream()
                .filter(fleet -> fleet.terms().isEphemeral() && view.test(fleet.made)).map(Fleet::terms)
                .map(terms -> Party.of(Party.Kind.INVITED, terms.guest().peerId(), terms.guest(), null)
                        .in(terms.groups()));
        return parties(Stream.concat(named, ephemeral).toList());
    }

    /** Members with the ranges of the mesh. */
    Parties parties(List<Party> members) {
        return new Parties(members,
                Stream.of(replay.ranges().v4(), replay.ranges().v6()).filter(Objects::nonNull).toList());
    }

    /** The addresses of a host or device as far as the log tells them. */
    List<Prefix> addresses(PublicKey key, Policy devices) {
        Roster.Host host = replay.roster().host(key);
        Statement.Device device = devices.device(key);
        Stream<Prefix> all = host == null
                ? device == null ? Stream.empty() : device.prefixes().stream()
                : Stream.concat(replay.ranges().of(host.admitted().key()).stream().map(Prefix::host),
                        host.admitted().prefixes().stream());
        return all.filter(prefix -> prefix.equals(Prefix.host(prefix.address()))).distinct().toList();
    }

    /** Two administrators can give one name at once. A host keeps it, else the first device. */
    private Policy withUniqueNames(Policy decided) {
        Set<String> taken = replay.roster().hosts().stream().filter(Roster.Host::isIn).map(Roster.Host::name)
                .collect(Collectors.toCollection(HashSet::new));
        List<Statement> renamed = new ArrayList<>();
        for (Statement.Device device : decided.all(Statement.Device.class)) {
            if (!taken.add(device.name())) {
                renamed.add(device.named(TakenNames.withKey(device.name(), device.key())));
            }
        }
        return renamed.isEmpty() ? decided : decided.with(renamed);
    }

    /** The devices that have lost their name to another one, under the name that they have instead. */
    public List<Statement.Device> displacedDevices() {
        return policy.all(Statement.Device.class).stream().filter(device -> {
            Statement.Device decided = merged.device(device.key());
            return decided != null && !decided.name().equals(device.name());
        }).toList();
    }

    /** The statements in force, also those about hosts on hold and about what has expired. */
    public Policy statements() {
        return policy;
    }

    /** Whether the log has a rule, even one that is removed or void. */
    public boolean wasClosed() {
        return replay.entries().stream().anyMatch(entry -> entry.change() instanceof Change.Amend amend
                && amend.added().stream()
                        .anyMatch(one -> one instanceof Statement.Closed || one instanceof Statement.Allow));
    }

    List<PolicyStep> steps() {
        return steps;
    }

    Successors successors() {
        return successors;
    }

    /** The guests of the invitations with this name whose host has not joined, oldest first. */
    public List<PublicKey> unusedInvitations(String name) {
        return replay.invitations().stream()
                .filter(entry -> entry.change() instanceof Change.Invite invite && !name.isEmpty()
                        && invite.name().equals(name) && replay.hasInvitation(successors.holder(invite.guest(), entry)))
                .map(entry -> ((Change.Invite) entry.change()).guest()).toList();
    }

    /** The key by which the policy means the host of an invitation. Those for one name share it. */
    public PublicKey invited(PublicKey guest) {
        return replay.hasInvitation(guest) ? successors.holder(guest, replay.ordered().getLast()) : guest;
    }

    /** Whether statements wait for the host that uses this invitation. */
    public boolean isAboutInvitation(PublicKey guest) {
        PublicKey key = successors.holder(guest, replay.ordered().getLast());
        return replay.roster().host(key) == null
                && policy.statements().stream().flatMap(Statement::keys).anyMatch(key::equals);
    }

    /** Whether a host has given its place to another since it was last admitted. */
    public boolean hasSuccessor(PublicKey host) {
        return !successor(host).equals(host);
    }

    /** The key that has the place of a host now. */
    PublicKey successor(PublicKey host) {
        return successors.holder(host, replay.about(host).getLast());
    }

    /** The members that have the places of removed hosts, by all keys of those. */
    public Map<PublicKey, PublicKey> replacements() {
        Map<PublicKey, PublicKey> all = new HashMap<>();
        for (Roster.Host host : replay.roster().hosts()) {
            Roster.Host holder = host.isIn() || !hasSuccessor(host.key())
                    ? null
                    : replay.roster().host(successor(host.key()));
            if (holder != null && holder.isIn()) {
                host.keys().forEach(key -> all.put(key, holder.key()));
            }
        }
        return Map.copyOf(all);
    }

    /** The names that got a target from somebody who knew that this host was removed. */
    public Set<String> namesMovedWithout(PublicKey host) {
        List<LogEntry> removals = replay.removals(host);
        return steps.stream().filter(step -> !removals.isEmpty() && removals.stream().allMatch(step.entry()::knows))
                .flatMap(step -> step.added().stream()).filter(Statement.Name.class::isInstance)
                .map(one -> ((Statement.Name) one).name()).collect(Collectors.toSet());
    }

    /** The devices that are gone without a successor, last one first. */
    public List<Statement.Device> formerDevices() {
        return steps.reversed().stream().flatMap(step -> step.added().stream())
                .filter(Statement.Device.class::isInstance)
                .map(Statement.Device.class::cast).filter(device -> merged.device(device.key()) == null).toList();
    }

    /** The devices that any decision has made members, also a void one; last one first. */
    public List<Statement.Device> everDevices() {
        if (everDevices == null) {
            everDevices = replay.entries().reversed().stream()
                    .flatMap(entry -> entry.change() instanceof Change.Amend amend
                            ? amend.added().stream()
                            : Stream.empty())
                    .filter(Statement.Device.class::isInstance).map(Statement.Device.class::cast).distinct().toList();
        }
        return everDevices;
    }

    /** The devices that an administrator has removed or given a new key, and nobody has added again. */
    public Set<PublicKey> removedDevices() {
        return removedDevices;
    }

    /** The parts of decisions that have lost against concurrent ones, and about which nobody has decided anew. */
    public Stream<PolicyMerge.Loss> losses() {
        Map<Object, LogEntry> lastChange = new HashMap<>();
        for (PolicyStep step : losses.isEmpty() ? List.<PolicyStep>of() : steps) {
            Stream.concat(step.ended().stream(), Stream.concat(step.added().stream(), step.removed().stream())
                    .filter(one -> !(one instanceof Statement.Closed)).map(PolicyReplay::topic))
                    .forEach(topic -> lastChange.put(topic, step.entry()));
        }
        return losses.stream().filter(this::lasts)
                .filter(loss -> Stream.concat(Stream.of(topic(loss.statement())), loss.statement().keys())
                        .map(lastChange::get)
                        .noneMatch(later -> later != null && later.knows(loss.entry()) && loss.causes().stream()
                                .allMatch(cause -> !later.equals(cause) && later.knows(cause))));
    }

    private static Object topic(Statement statement) {
        return statement instanceof Statement.Name name ? new Subject.Name(name.name()) : statement.slot();
    }

    private boolean lasts(PolicyMerge.Loss loss) {
        return switch (loss.statement()) {
            // It is the opening of the mesh that has lost.
            case Statement.Closed _ -> merged.isClosed();
            case Statement.Device device -> !merged.statements().contains(device);
            case Statement other -> !merged.ports(other).containsAll(other.ports());
        };
    }

    /** Whether a part of this decision has lost. */
    boolean isOverruled(LogEntry entry) {
        return overruled.contains(entry);
    }

    /** The decisions that hosts of version 0.2.0 need for the same policy; none if they have it. */
    public List<Change.Amend> restatement() {
        if (restatement == null) {
            restatement = earlier.restatement(merged);
        }
        return restatement;
    }

    /** The policy that hosts of that version have. */
    public Policy asEarlier() {
        return withUniqueNames(new Policy(earlier.statements()));
    }

    /** The policy without the statements about those who are no members at this time. */
    public MeshPolicy at(Instant now) {
        MeshPolicy whole = whole(now);
        Map<PublicKey, Party> members = new LinkedHashMap<>();
        for (Party member : whole.members()) {
            PublicKey key = Objects.requireNonNull(member.key());
            // A host that has expired has no trust, so its statements do no harm.
            if (member.kind() == Party.Kind.HOST ? replay.roster().is(key, Roster.State.IN) : !member.isExpired(now)) {
                members.put(key, member);
            }
        }
        return new MeshPolicy(whole.policy().without(one -> !one.keys().allMatch(members::containsKey)
                || (one instanceof Statement.Device device && !members.containsKey(device.key()))),
                List.copyOf(members.values()), whole.removedDevices(), Set.of(), false);
    }

    /**
     * The policy as commands show and change it: also with those whose access has ended and may return with its rules.
     * These are hosts on hold, expired devices, and the names of invitations that nobody has used.
     */
    public MeshPolicy whole(Instant now) {
        Map<PublicKey, Party> members = new LinkedHashMap<>();
        for (Roster.Host host : replay.roster().hosts()) {
            Party party = Party.of(Party.Kind.HOST, host.name(), host.key(), host.admitted().expires());
            if (host.state() != Roster.State.REMOVED) {
                members.put(host.key(), host.isIn() ? party : party.ended());
            }
        }
        Set<PublicKey> removed = new HashSet<>(removedDevices);
        for (Statement.Device device : policy.all(Statement.Device.class)) {
            Party party = Party.of(Party.Kind.DEVICE, device.name(), device.key(), device.expires());
            Roster.Host home = replay.roster().host(device.home());
            boolean isHost = replay.roster().host(device.key()) != null;
            if (isHost || device.isExpired(now)) {
                removed.add(device.key());
            }
            if (!isHost) {
                members.put(device.key(),
                        home != null && home.isIn() && !home.admitted().isExpired(now) ? party : party.ended());
            }
        }
        invited(now).forEach(party -> members.putIfAbsent(Objects.requireNonNull(party.key()), party));
        return new MeshPolicy(policy.without(one -> !one.keys().allMatch(members::containsKey)
                || (one instanceof Statement.Device device && replay.roster().host(device.key()) != null)),
                // The name of one that has expired means its successor.
                members.values().stream().sorted(Comparator.comparing(member -> member.isExpired(now))).toList(),
                removed, Set.of(), false);
    }

    /** The hosts that have not joined yet. Of several invitations for one, it has the key of the last. */
    private List<Party> invited(Instant now) {
        Set<PublicKey> named = policy.statements().stream().flatMap(Statement::keys).collect(Collectors.toSet());
        Set<PublicKey> ruled = policy.statements().stream().filter(one -> !(one instanceof Statement.InGroup))
                .flatMap(Statement::keys).collect(Collectors.toSet());
        Map<PublicKey, Party> invited = new LinkedHashMap<>();
        for (LogEntry entry : replay.invitations()) {
            Change.Invite invite = (Change.Invite) entry.change();
            PublicKey key = successors.holder(invite.guest(), entry);
            boolean isOpen = replay.isOpen(invite, now);
            boolean isNamed = !invite.name().isEmpty();
            if (replay.hasInvitation(key)
                    && (isOpen ? isNamed || named.contains(key) : isNamed && ruled.contains(key))) {
                Party party = Party.of(Party.Kind.INVITED,
                        isNamed ? invite.name() : "invitation-" + TrustText.shortName(key), key, invite.expires());
                invited.merge(key, isOpen ? party : party.ended(), (first, last) -> isOpen ? last : first);
            }
        }
        return List.copyOf(invited.values());
    }
}
