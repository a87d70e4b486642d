package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.policy.ClosedAccess;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Applies a file to the policy, except where that would undo a decision that the author of the file did not know. */
public final class FileMerge {

    /**
     * A part of the file that is not applied.
     *
     * @param isRemoval whether the file would remove the statement; else it would add it
     * @param because   the decision that it would undo
     */
    public record Withheld(Statement statement, boolean isRemoval, LogEntry because) {}

    /** Which of the decisions that a file does not know the operator wants undone. */
    public enum Undoing {
        NONE,
        /** Those by which other versions of the file have closed something. */
        OF_VERSIONS,
        ALL
    }

    private final Replay replay;
    private final FileKnowledge file;
    private final Policy present;
    private final Set<String> formerDevices;

    private final Predicate<LogEntry> mayOpen;
    /** For each host, the unknown decisions that gave it the rules of one that the file has seen removed. */
    private final Map<PublicKey, List<LogEntry>> successions = new HashMap<>();
    private final List<Withheld> withheld = new ArrayList<>();
    private final Policy policy;
    private final Change.AppliedFile note;

    /**
     * Merges a file.
     *
     * @param wanted     the policy with all of the file
     * @param isListed   tells the statements of which the file says whether they are in force
     */
    public FileMerge(Replay replay, FileRevision revision, Policy present, Policy wanted, Predicate<Statement> isListed,
            Parties parties, Undoing undoing) {
        this.replay = replay;
        this.file = new FileKnowledge(replay, revision);
        this.present = present;
        this.formerDevices = replay.policy().formerDevices().stream().map(Statement.Device::name)
                .collect(Collectors.toSet());

        this.mayOpen = entry -> file.isInRevision(entry) || (undoing == Undoing.OF_VERSIONS && file.isOfVersion(entry));
        for (LogEntry entry : replay.entries()) {
            if (entry.change() instanceof Change.Succeed(PublicKey former, PublicKey next) && !file.isAdopted(entry)
                    && replay.standing(entry) == Authority.Standing.COUNTS
                    && replay.removals(former).stream().anyMatch(file::isInRevision)) {
                successions.computeIfAbsent(replay.policy().successors().holder(next, entry), _ -> new ArrayList<>())
                        .add(entry);
            }
        }
        List<Statement> removed = present.minus(wanted);
        List<Statement> added = wanted.minus(present);
        if (undoing != Undoing.ALL) {
            removed.forEach(this::checkRemoval);
            added.forEach(this::checkAddition);
            keepTogether(removed, added);
            checkAccess(merged(removed, added), parties);
        }
        this.policy = merged(removed, added);
        Set<LogEntry> disputed = Stream.concat(withheld.stream().map(Withheld::because), file.all()
                .filter(change -> !isListed.test(change.statement()) || (change.isRemoval() && withholdsAddition()))
                .map(FileKnowledge.LastChange::entry)).collect(Collectors.toSet());
        Stream<LogEntry> agreed = Stream.of(file.all().map(FileKnowledge.LastChange::entry),
                new FileNames(replay, file, revision.words()).followed(),
                successions.values().stream().flatMap(List::stream)).flatMap(some -> some);
        this.note = file.note(Stream.concat(agreed,
                policy.all(Statement.InGroup.class).stream().filter(isListed).flatMap(in -> admission(in.member())))
                .filter(entry -> !disputed.contains(entry) && !file.isAdopted(entry)));
    }

    /** The hosts and devices that a file calls by a name that they no longer have. */
    public static Map<PublicKey, String> formerNames(Replay replay, FileRevision revision) {
        return new FileNames(replay, new FileKnowledge(replay, revision), revision.words()).former();
    }

    private boolean withholdsAddition() {
        return withheld.stream().anyMatch(one -> !one.isRemoval);
    }

    private Policy merged(List<Statement> removed, List<Statement> added) {
        return present.without(new Policy(removed).without(withheld(true)).statements())
                .with(new Policy(added).without(withheld(false)).statements());
    }

    private List<Statement> withheld(boolean isRemoval) {
        return withheld.stream().filter(one -> one.isRemoval == isRemoval).map(Withheld::statement).toList();
    }

    private void checkRemoval(Statement statement) {
        if (statement instanceof Statement.Closed) {
            file.all().map(FileKnowledge.LastChange::entry).filter(entry -> !mayOpen.test(entry))
                    .filter(entry -> !isInvitation(entry)).max(LogEntry.ORDER)
                    .ifPresent(entry -> withheld.add(new Withheld(statement, true, entry)));
            return;
        }
        withhold(statement, true, file::mayClose);
        statement.keys().flatMap(key -> successions.getOrDefault(key, List.of()).stream())
                .forEach(entry -> withheld.add(new Withheld(statement, true, entry)));
        if (statement instanceof Statement.InGroup in) {
            // A file has the groups of an invitation only when its host has joined.
            admission(in.member()).filter(entry -> !file.isAdopted(entry)
                    && file.of(in).stream().anyMatch(change -> entry.knows(change.entry())))
                    .forEach(entry -> withheld.add(new Withheld(in, true, entry)));
        }
    }

    /** Whether a decision only puts hosts into groups, as that for an invitation does. */
    private static boolean isInvitation(LogEntry entry) {
        return entry.change() instanceof Change.Amend amend && amend.removed().isEmpty() && amend.added().stream()
                .allMatch(one -> one instanceof Statement.InGroup || one instanceof Statement.Group);
    }

    private void checkAddition(Statement statement) {
        withhold(statement, false, statement.givesAccess() ? mayOpen : file::mayClose);
        if (statement.givesAccess()) {
            Stream.concat(statement.keys().flatMap(this::admission).filter(this::hasTakenName),
                    statement.keys().flatMap(this::asNamesake))
                    .filter(entry -> !file.isAdopted(entry))
                    .forEach(entry -> withheld.add(new Withheld(statement, false, entry)));
        }
    }

    private void withhold(Statement statement, boolean isRemoval, Predicate<LogEntry> isKnown) {
        for (FileKnowledge.LastChange change : Stream
                .concat(file.of(statement).stream(), file.voided(statement).stream()).toList()) {
            Ports ports = statement.ports().and(change.statement().ports());
            if (change.isRemoval() != isRemoval && !ports.isEmpty() && !isKnown.test(change.entry())) {
                withheld.add(new Withheld(statement.withPorts(ports), isRemoval, change.entry()));
            }
        }
    }

    /** The last admission of a host by an invitation. */
    private Stream<LogEntry> admission(PublicKey key) {
        return replay.about(key).reversed().stream()
                .filter(entry -> entry.change() instanceof Change.Admit admit && admit.invitation() != null).limit(1);
    }

    /** Whether a host has chosen the name of a removed one, which the file may mean. */
    private boolean hasTakenName(LogEntry admission) {
        Change.Admit admit = (Change.Admit) admission.change();
        Roster.Host host = Objects.requireNonNull(replay.roster().host(admit.host()));
        return host.name().equals(admit.facts().name()) && !replay.hasNamedInvitation(admit.invitation())
                && replay.roster().hosts().stream()
                        .anyMatch(other -> other.state() == Roster.State.REMOVED && other.name().equals(host.name()));
    }

    /** The decision that has added a device with the name of a removed one, which the file may mean. */
    private Stream<LogEntry> asNamesake(PublicKey key) {
        Statement.Device device = present.device(key);
        return device == null || !file.hasRevision() || !formerDevices.contains(device.name())
                ? Stream.empty()
                : replay.policy().steps().stream()
                        .filter(step -> step.added().stream().anyMatch(one -> one.slot().equals(key)))
                        .map(PolicyStep::entry).limit(1);
    }

    /** A name moves as a whole, and the rules go with the default. */
    private void keepTogether(List<Statement> removed, List<Statement> added) {
        Map<Object, LogEntry> kept = new HashMap<>();
        withheld.stream().filter(one -> !(one.statement instanceof Statement.Allow))
                .forEach(one -> kept.putIfAbsent(whole(one.statement), one.because));
        for (boolean isRemoval : List.of(true, false)) {
            for (Statement statement : isRemoval ? removed : added) {
                LogEntry because = kept.get(whole(statement));
                if (because != null) {
                    withheld.add(new Withheld(statement, isRemoval, because));
                }
            }
        }
    }

    private static Object whole(Statement statement) {
        return switch (statement) {
            case Statement.Name name -> new Subject.Name(name.name());
            case Statement.Forward forward -> forward.domain();
            case Statement.Allow _ -> PolicyStep.CLOSED;
            default -> statement;
        };
    }

    /** Other statements than the removed ones can give the same access. */
    private void checkAccess(Policy merged, Parties parties) {
        List<FileKnowledge.LastChange> unknown = file.all()
                .filter(change -> change.isRemoval() && change.statement().givesAccess()
                        && !mayOpen.test(change.entry()))
                .toList();
        List<Statement> added = merged.minus(present).stream().filter(Statement::givesAccess).toList();
        if (!unknown.isEmpty() && !added.isEmpty() && present.isClosed()) {
            LogEntry newest = unknown.stream().map(FileKnowledge.LastChange::entry).max(LogEntry.ORDER).orElseThrow();
            // An unknown removal has also closed what its author still saw, although another had just removed it.
            List<LogEntry> closers = unknown.stream().map(FileKnowledge.LastChange::entry).distinct().toList();
            List<Statement> concurrent = file.all()
                    .filter(change -> change.isRemoval() && change.statement().givesAccess()
                            && mayOpen.test(change.entry())
                            && closers.stream()
                                    .anyMatch(other -> !other.knows(change.entry()) && !change.entry().knows(other)))
                    .map(FileKnowledge.LastChange::statement).toList();
            for (Policy after : concurrent.isEmpty() ? List.of(present) : List.of(present, present.with(concurrent))) {
                ClosedAccess.reopening(added, merged.without(added),
                        after.with(unknown.stream().map(FileKnowledge.LastChange::statement).toList()), after, parties)
                        .forEach(statement -> withheld.add(new Withheld(statement, false, newest)));
            }
        }
    }

    public Policy policy() {
        return policy;
    }

    /** Each statement once. */
    public List<Withheld> withheld() {
        Map<List<Object>, Withheld> all = new LinkedHashMap<>();
        withheld.forEach(one -> all.merge(List.of(one.statement.slot(), one.isRemoval), one,
                (first, other) -> new Withheld(
                        first.statement.withPorts(first.statement.ports().or(other.statement.ports())), first.isRemoval,
                        first.because)));
        return List.copyOf(all.values());
    }

    /**
     * Whether nothing tells if the file is an old one, or is meant to open again what another file has closed. A script
     * must fail then, because opening it may be its whole purpose.
     */
    public boolean isAmbiguous() {
        return withheld.stream().anyMatch(one -> file.isOfVersion(one.because)
                && (one.isRemoval ? one.statement instanceof Statement.Closed : one.statement.givesAccess()));
    }

    /** For the decision that applies the file. */
    public Change.AppliedFile note() {
        return note;
    }
}
