package io.meshd.daemon.office;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the rules demand where somebody did not know of a decision. They leave open which of several statements loses, so
 * the story goes on with the choice of meshd if it is within these bounds.
 *
 * @param sure     the clauses that must be in force
 * @param possible those that may be
 * @param closed   the access that must stay closed
 */
record Outcome(Set<Clause> sure, Set<Clause> possible, Set<OfficeModel.Access> closed) {
    /** Two administrators meet again. */
    static Outcome ofMeeting(OfficeModel one, OfficeModel other) {
        Outcome first = against(one, other);
        Outcome second = against(other, one);
        return new Outcome(OfficeModel.union(first.sure, second.sure),
                OfficeModel.union(first.possible, second.possible),
                OfficeModel.union(first.closed, second.closed));
    }

    /** What becomes of the clauses of one side. */
    private static Outcome against(OfficeModel own, OfficeModel other) {
        List<OfficeModel.Edit> unknown = other.since(own);
        Set<Clause> added = all(own.since(other), OfficeModel.Edit::added);
        Set<Clause> left = OfficeModel.minus(own.clauses, all(unknown, OfficeModel.Edit::removed));
        all(unknown, OfficeModel.Edit::ended).forEach(host -> left.removeIf(one -> one.names(host)));
        Set<Clause> contested = contested(other, unknown, OfficeModel.union(own.clauses, added));
        if (all(unknown, OfficeModel.Edit::added).stream().anyMatch(one -> one.kind() == Clause.Kind.TARGET)) {
            added.stream().filter(one -> one.kind() == Clause.Kind.TARGET).forEach(contested::add);
        }
        contested.retainAll(added);
        // The other side may have removed a clause, and added it again.
        return new Outcome(OfficeModel.minus(left, contested), left, other.closedBy(unknown));
    }

    /** The clauses that could give access which the removals among some edits have taken or prevented. */
    private static Set<Clause> contested(OfficeModel other, List<OfficeModel.Edit> edits, Set<Clause> further) {
        OfficeModel knowing = other.copy();
        knowing.members.addAll(all(edits, OfficeModel.Edit::ended));
        Set<Clause> ever = OfficeModel.union(knowing.clauses, all(edits, OfficeModel.Edit::removed));
        Set<OfficeModel.Access> taken = OfficeModel.union(all(edits, OfficeModel.Edit::closed),
                OfficeModel.minus(knowing.access(ever).keySet(), knowing.access(knowing.clauses).keySet()));
        return knowing.access(OfficeModel.union(ever, further)).entrySet().stream()
                .filter(one -> taken.contains(one.getKey())).flatMap(one -> one.getValue().stream())
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** A file that was shown at some time is applied, with these changes by its author. */
    static Outcome ofFile(OfficeModel present, OfficeModel shown, Set<Clause> removed, Set<Clause> added) {
        List<OfficeModel.Edit> unknown = present.since(shown);
        Set<Clause> kept = OfficeModel.minus(present.clauses,
                OfficeModel.minus(removed, all(unknown, OfficeModel.Edit::added)));
        Set<Clause> wanted = OfficeModel.minus(added, all(unknown, OfficeModel.Edit::removed));
        // A file gives a machine that has come back under its name what it had, and repeats what has lost in a conflict.
        Set<String> gone = all(unknown, OfficeModel.Edit::ended);
        Set<Clause> lost = all(unknown.stream().filter(edit -> edit.author().isEmpty()).toList(),
                OfficeModel.Edit::removed);
        Set<Clause> repaired = OfficeModel.union(shown.clauses, added).stream()
                .filter(one -> lost.contains(one) || gone.stream().anyMatch(one::names)).collect(Collectors.toSet());
        // The end of a theft closes again what the thief has closed, and the file does not know that decision.
        List<OfficeModel.Edit> closing = present.edits.stream().filter(edit -> unknown.contains(edit)
                || (gone.contains(OfficeModel.DESK) && edit.author().equals(OfficeModel.DESK))).toList();
        Set<Clause> contested = OfficeModel.union(repaired,
                contested(present, closing, OfficeModel.union(added, repaired)));
        return new Outcome(OfficeModel.union(kept, OfficeModel.minus(wanted, contested)),
                OfficeModel.union(kept, OfficeModel.union(wanted, repaired)), present.closedBy(unknown));
    }

    /** A file that does not say when it was shown is applied. It may remove what files have added. */
    static Outcome ofFileWithoutRevision(OfficeModel present, OfficeModel shown, Set<Clause> fromFiles) {
        return new Outcome(OfficeModel.minus(present.clauses, OfficeModel.minus(fromFiles, shown.clauses)),
                OfficeModel.union(present.clauses, shown.clauses), present.closedBy(present.edits));
    }

    /** The decisions of the second administrator since some time become void. Nobody gains any access by that. */
    static Outcome ofTheft(OfficeModel present, OfficeModel before) {
        Set<Clause> sure = new HashSet<>(before.clauses);
        Set<Clause> possible = new HashSet<>(before.clauses);
        for (OfficeModel.Edit edit : present.since(before)) {
            sure.removeAll(edit.removed());
            if (!edit.author().equals(OfficeModel.DESK)) {
                possible.removeAll(edit.removed());
                Stream.of(sure, possible).forEach(some -> some.addAll(edit.added()));
            }
        }
        Stream.of(sure, possible).forEach(some -> some.removeIf(one -> one.names(OfficeModel.DESK)));
        Set<OfficeModel.Access> closed = OfficeModel.minus(present.access(possible).keySet(),
                present.access(present.clauses).keySet());
        closed.removeIf(one -> Stream.of(one.from(), one.to())
                .anyMatch(place -> !present.members.contains(place) && !OfficeModel.IN_LAN.contains(place)));
        return new Outcome(sure, possible, closed);
    }

    /** All that the second administrator has ever added is void, and nothing returns. */
    static Outcome ofUndatedTheft(OfficeModel present) {
        Set<Clause> possible = present.clauses.stream().filter(one -> !one.names(OfficeModel.DESK))
                .collect(Collectors.toSet());
        return new Outcome(OfficeModel.minus(possible, all(
                present.edits.stream().filter(edit -> edit.author().equals(OfficeModel.DESK)).toList(),
                OfficeModel.Edit::added)), possible, Set.of());
    }

    private static <T> Set<T> all(List<OfficeModel.Edit> edits, Function<OfficeModel.Edit, Set<T>> part) {
        return edits.stream().map(part).flatMap(Set::stream).collect(Collectors.toSet());
    }

    /** Checks the clauses that meshd shows. {@code office} has the members. */
    void check(OfficeModel office, Set<Clause> shown) {
        assertThat(OfficeModel.minus(sure, shown)).as("lost without a reason").isEmpty();
        assertThat(OfficeModel.minus(shown, possible)).as("in force against a decision").isEmpty();
        assertThat(office.access(shown).keySet()).as("open again")
                .filteredOn(one -> closed.contains(one) && OfficeModel.areApart(one.from(), one.to())).isEmpty();
        assertThat(shown).filteredOn(one -> one.kind() == Clause.Kind.TARGET).map(Clause::first).as("targets")
                .doesNotHaveDuplicates();
    }
}
