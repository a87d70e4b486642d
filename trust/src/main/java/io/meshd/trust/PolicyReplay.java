package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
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
import java.util.stream.Collectors;

/**
 * Computes the {@link Policy} of a log. Like the roster, it depends on the set of decisions alone.
 *
 * <p>A statement is in force if a decision that added it knew all removals: those of the statement, and those of the
 * hosts and devices that it names. So a removal wins against a concurrent addition, and a host that is admitted again
 * has none of its former rights.
 */
final class PolicyReplay {

    /** With room for the statements about hosts, devices and invitations that are gone. */
    private static final int ADDED_MAX = 4 * Policy.STATEMENTS_MAX;

    private record Added(Statement statement, LogEntry by) {}

    private final Replay replay;
    private final Map<Object, Added> added = new LinkedHashMap<>();
    /** For each slot, the removals that no other one knows. */
    private final Map<Object, List<LogEntry>> removals = new HashMap<>();
    private final Map<PublicKey, List<LogEntry>> hostRemovals = new HashMap<>();
    private final Set<LogEntry> overruled = new HashSet<>();
    /** The groups that reusable invitations gave with admissions that do not count. */
    private final Map<Statement, List<LogEntry>> lapsed = new HashMap<>();
    private final Policy policy;

    PolicyReplay(Replay replay) {
        this.replay = replay;
        replay.fleets().values().forEach(this::noteLapsed);
        Map<PublicKey, List<LogEntry>> unfinished = new HashMap<>();
        for (LogEntry entry : replay.entries().stream().filter(one -> one.change() instanceof Change.Amend)
                .filter(one -> replay.standing(one).compareTo(Authority.Standing.LATE) < 0).sorted(LogEntry.ORDER)
                .toList()) {
            unfinished.computeIfAbsent(entry.author(), _ -> new ArrayList<>()).add(entry);
            if (!((Change.Amend) entry.change()).isContinued()) {
                Objects.requireNonNull(unfinished.remove(entry.author())).forEach(this::apply);
            }
        }
        this.policy = withUniqueNames(new Policy(
                added.values().stream().filter(this::knowsRemovedDevices).map(Added::statement).toList()));
    }

    private void noteLapsed(Fleet fleet) {
        for (LogEntry admission : fleet.admissions) {
            if (replay.ofAdmission(admission) != Authority.Standing.COUNTS) {
                PublicKey host = present(((Change.Admit) admission.change()).host());
                fleet.terms().groups().forEach(group -> lapsed
                        .computeIfAbsent(new Statement.InGroup(group, host), _ -> new ArrayList<>()).add(admission));
            }
        }
    }

    /** The administrator that answers signs the groups, but the author of the invitation chose them. */
    private boolean hasLapsed(Statement statement, LogEntry entry) {
        return lapsed.getOrDefault(statement, List.of()).stream()
                .anyMatch(admission -> admission.author().equals(entry.author()) && admission.knows(entry));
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

    private void apply(LogEntry entry) {
        Change.Amend amend = (Change.Amend) entry.change();
        // Of one who may have been a thief, only what takes access away counts.
        boolean isSure = replay.standing(entry) == Authority.Standing.COUNTS;
        for (Statement statement : amend.removed()) {
            if (isSure || !(statement instanceof Statement.Closed)) {
                remove(statement.withKeys(this::present).slot(), entry);
            }
        }
        for (Statement given : amend.added()) {
            Statement statement = given.withKeys(this::present);
            if (statement instanceof Statement.Closed || statement instanceof Statement.Allow) {
                // The first rule may become void, and that must not open a mesh with later ones.
                added.put(new Statement.Closed(), new Added(new Statement.Closed(), entry));
            }
            if (statement instanceof Statement.Closed || hasLapsed(statement, entry) || !statement.keys()
                    .flatMap(key -> hostRemovals.computeIfAbsent(key, replay::removals).stream())
                    .allMatch(entry::knows)) {
                continue;
            }
            if (!removals.getOrDefault(statement.slot(), List.of()).stream().allMatch(entry::knows)
                    || outlastsConcurrent(statement, entry)) {
                overruled.add(entry);
            } else if (isSure && added.size() < ADDED_MAX) {
                added.put(statement.slot(), new Added(statement, entry));
            }
        }
    }

    /** A new name for a device must not undo an expiry that its author did not know. */
    private boolean outlastsConcurrent(Statement statement, LogEntry entry) {
        return statement instanceof Statement.Device device
                && added.get(device.key()) instanceof Added(Statement.Device other, LogEntry by) && !entry.knows(by)
                && other.expires() != null && !device.isExpired(other.expires());
    }

    private void remove(Object slot, LogEntry entry) {
        Added present = added.get(slot);
        boolean isConcurrent = present != null && !entry.knows(present.by);
        if (isConcurrent && slot instanceof Statement.Closed) {
            // Here it is the addition that takes access away.
            overruled.add(entry);
            return;
        }
        if (present != null && isConcurrent) {
            overruled.add(present.by);
        }
        added.remove(slot);
        List<LogEntry> last = removals.computeIfAbsent(slot, _ -> new ArrayList<>());
        last.removeIf(other -> other.equals(entry) || entry.knows(other));
        last.add(entry);
    }

    /** The present key of a host, also for a former key, and for the guest of the invitation that it used. */
    private PublicKey present(PublicKey key) {
        LogEntry use = replay.use(key);
        Roster.Host host = replay.roster().host(use == null ? key : ((Change.Admit) use.change()).host());
        return host == null ? key : host.key();
    }

    private boolean knowsRemovedDevices(Added one) {
        return one.statement.keys().flatMap(key -> removals.getOrDefault(key, List.of()).stream())
                .allMatch(one.by::knows);
    }

    /** The statements in force, also those about hosts on hold and about what has expired. */
    Policy statements() {
        return policy;
    }

    /** The devices that an administrator has removed, and nobody has added again. */
    Set<PublicKey> removedDevices() {
        return removals.keySet().stream().filter(slot -> slot instanceof PublicKey && !added.containsKey(slot))
                .map(PublicKey.class::cast).collect(Collectors.toSet());
    }

    /** Whether a part of this decision lost against a concurrent one. */
    boolean isOverruled(LogEntry entry) {
        return overruled.contains(entry);
    }

    /** The policy without the statements about those who are no members at this time. */
    MeshPolicy at(Instant now) {
        Map<PublicKey, Party> members = new LinkedHashMap<>();
        replay.roster().hosts().stream().filter(Roster.Host::isIn).forEach(host -> members.put(host.key(),
                Party.of(Party.Kind.HOST, host.name(), host.key(), host.admitted().expires())));

        Set<PublicKey> removed = new HashSet<>(removedDevices());
        Set<Statement> ended = new HashSet<>();
        for (Statement.Device device : policy.all(Statement.Device.class)) {
            if (device.isExpired(now) || replay.roster().host(device.key()) != null) {
                ended.add(device);
                removed.add(device.key());
            } else if (replay.roster().is(device.home(), Roster.State.IN)) {
                members.put(device.key(), Party.of(Party.Kind.DEVICE, device.name(), device.key(), device.expires()));
            }
        }

        Set<PublicKey> named = policy.statements().stream().flatMap(Statement::keys).collect(Collectors.toSet());
        for (Change.Invite invite : replay.openInvitations(now)) {
            if (!invite.name().isEmpty() || named.contains(invite.guest())) {
                members.putIfAbsent(invite.guest(), Party.of(Party.Kind.INVITED,
                        invite.name().isEmpty() ? "invitation-" + TrustText.shortName(invite.guest()) : invite.name(),
                        invite.guest(), invite.expires()));
            }
        }
        return new MeshPolicy(policy.without(one -> ended.contains(one) || !one.keys().allMatch(members::containsKey)),
                // The name of a host that has expired means its successor.
                members.values().stream().sorted(Comparator.comparing(member -> member.isExpired(now))).toList(),
                removed, Set.of(), false);
    }
}
