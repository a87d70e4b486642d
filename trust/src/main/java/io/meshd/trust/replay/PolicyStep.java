package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What one decision does to the policy, with the keys of today.
 *
 * @param removed  has only the ports that it closes
 * @param added    has only those that it opens
 * @param ended    the hosts and devices that it removes, with all statements about them
 * @param limiting devices of which only the expiry counts, and only if it is an earlier one
 */
record PolicyStep(LogEntry entry, List<Statement> removed, List<Statement> added, List<PublicKey> ended,
        List<Statement.Device> limiting) {

    static final Statement CLOSED = new Statement.Closed();

    /** The removal of a host. */
    static PolicyStep ending(LogEntry removal, PublicKey host) {
        return new PolicyStep(removal, List.of(), List.of(), List.of(host), List.of());
    }

    /** Reads a change. {@code earlier} has all changes before it. */
    static PolicyStep of(Amendment amendment, Replay replay, Successors successors, EarlierPolicy earlier) {
        LogEntry entry = amendment.entry();
        Authority.Standing standing = replay.standing(entry);
        Function<Stream<Statement>, Policy> today = some -> new Policy(
                some.map(one -> one.withKeys(key -> successors.holder(key, entry))).toList());
        Policy removed = today.apply(amendment.removed().stream());
        Policy added = today.apply(amendment.added().stream()
                .filter(one -> !(one instanceof Statement.InGroup)
                        || !replay.hasLapsed(one.withKeys(replay::present), entry)));
        // The first rule may become void, and that must not open a mesh with later ones.
        boolean closes = added.isClosed() || !added.rules().isEmpty();
        boolean isByRanges = amendment.form() == Change.Amend.Form.BY_RANGES;
        if (isByRanges) {
            List<Statement> rest = added.statements().stream().filter(one -> !(one instanceof Statement.Device))
                    .toList();
            Policy replaced = today.apply(amendment.removed().stream().filter(earlier::wasAdded));
            removed = removed.without(today.apply(earlier.leftBy(amendment).stream()).statements())
                    .without(standing == Authority.Standing.UNCONFIRMED ? List.of() : rest);
            added = added.without(replaced.without(Statement.Device.class::isInstance).statements());
        }
        if (standing == Authority.Standing.COUNTS) {
            return of(entry, removed, closes ? added.with(List.of(CLOSED)) : added, List.of());
        }
        // Of a thief or a retired administrator, only what takes access away counts. Opening the mesh takes none away.
        boolean keepsRules = removed.isClosed() && (!isByRanges || standing == Authority.Standing.LATE);
        return of(entry, removed.without(one -> one.equals(CLOSED) || (keepsRules && one instanceof Statement.Allow)),
                new Policy(added.isClosed() || (closes && standing != Authority.Standing.LATE)
                        ? List.of(CLOSED)
                        : List.of()),
                added.all(Statement.Device.class));
    }

    /** A device that gets a new key is removed and added at once. */
    private static PolicyStep of(LogEntry entry, Policy removed, Policy added, List<Statement.Device> limiting) {
        return new PolicyStep(entry,
                removed.statements().stream().filter(one -> !(one instanceof Statement.Device)).toList(),
                List.copyOf(added.statements()), removed.all(Statement.Device.class).stream().map(Statement.Device::key)
                        .filter(key -> added.device(key) == null).toList(),
                limiting);
    }

    /** The same without parts that have lost. {@link #CLOSED} stands for the opening of the mesh. */
    PolicyStep without(List<Statement> lost) {
        if (lost.isEmpty()) {
            return this;
        }
        boolean staysClosed = opensMesh() && lost.contains(CLOSED);
        return new PolicyStep(entry,
                removed.stream().filter(one -> !staysClosed || !(one.equals(CLOSED) || one instanceof Statement.Allow))
                        .toList(),
                List.copyOf(new Policy(added).without(lost).statements()), ended, limiting);
    }

    boolean opensMesh() {
        return removed.contains(CLOSED);
    }

    boolean closesMesh() {
        return added.contains(CLOSED);
    }

    boolean isEmpty() {
        return Stream.of(removed, added, ended, limiting).allMatch(List::isEmpty);
    }

    boolean isByRanges() {
        return entry.change() instanceof Change.Amend amend && amend.form() == Change.Amend.Form.BY_RANGES;
    }

    /** Divides steps into rounds, so that each step knows all steps of the earlier rounds. Most rounds have one step. */
    static List<List<PolicyStep>> rounds(List<PolicyStep> ordered) {
        record Round(int first, List<LogEntry> heads) {}
        List<Round> rounds = new ArrayList<>();
        for (int i = 0; i < ordered.size(); i++) {
            LogEntry entry = ordered.get(i).entry;
            Round own = new Round(i, new ArrayList<>(List.of(entry)));
            while (!rounds.isEmpty() && !rounds.getLast().heads.stream().allMatch(entry::knows)) {
                Round before = rounds.removeLast();

                before.heads.stream().filter(head -> !entry.knows(head)).forEach(own.heads::add);
                own = new Round(before.first, own.heads);
            }
            rounds.add(own);
        }
        return IntStream.range(0, rounds.size()).mapToObj(i -> ordered.subList(rounds.get(i).first,
                i + 1 < rounds.size() ? rounds.get(i + 1).first : ordered.size())).toList();
    }
}
