package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The policy as hosts of version 0.2.0 compute it. They remove only statements that are equal to a removed one, and know
 * no successors. Administrators {@linkplain #restatement restate} the difference, so that these hosts enforce the same.
 */
final class EarlierPolicy {

    private record Added(Statement statement, LogEntry by) {}

    private final Replay replay;
    private final Map<Object, Added> added = new LinkedHashMap<>();
    /** For each statement or device, the removals that no other one knows. */
    private final Map<Object, List<LogEntry>> removals = new HashMap<>();
    private final Map<PublicKey, List<LogEntry>> hostRemovals = new HashMap<>();
    /** For each slot, the ranges that it has ever had. */
    private final Map<Object, Set<Statement>> ranges = new HashMap<>();

    EarlierPolicy(Replay replay) {
        this.replay = replay;
    }

    /** Must be called for each change of the log, in order. */
    void apply(Amendment amendment) {
        if (replay.standing(amendment.entry()) != Authority.Standing.LATE) {
            amendment.parts().forEach(this::apply);
        }
    }

    private void apply(LogEntry entry) {
        Change.Amend amend = (Change.Amend) entry.change();
        boolean isSure = replay.standing(entry) == Authority.Standing.COUNTS;
        for (Statement statement : amend.removed()) {
            if (isSure || !(statement instanceof Statement.Closed)) {
                remove(key(present(statement)), entry);
            }
        }
        for (Statement given : amend.added()) {
            Statement statement = present(given);
            if (statement instanceof Statement.Closed || statement instanceof Statement.Allow) {
                added.put(new Statement.Closed(), new Added(new Statement.Closed(), entry));
            }
            if (isSure && !(statement instanceof Statement.Closed) && !replay.hasLapsed(statement, entry)) {
                ranges.computeIfAbsent(statement.slot(), _ -> new HashSet<>()).add(statement);
                if (knowsRemovals(statement, entry) && !outlastsConcurrent(statement, entry)
                        && added.size() < PolicyMerge.STATEMENTS_KEPT_MAX) {
                    added.put(key(statement), new Added(statement, entry));
                }
            }
        }
    }

    private static Object key(Statement statement) {
        return statement instanceof Statement.Device device ? device.key() : statement;
    }

    private Statement present(Statement statement) {
        return statement instanceof Statement.Device device
                ? new Statement.Device(device.key(), device.name(), replay.present(device.home()), device.prefixes(),
                        device.expires())
                : statement.withKeys(replay::present);
    }

    private boolean knowsRemovals(Statement statement, LogEntry entry) {
        return Stream.concat(removals.getOrDefault(key(statement), List.of()).stream(),
                statement.keys().flatMap(key -> hostRemovals.computeIfAbsent(key, replay::removals).stream()))
                .allMatch(entry::knows);
    }

    private boolean outlastsConcurrent(Statement statement, LogEntry entry) {
        return statement instanceof Statement.Device device
                && added.get(device.key()) instanceof Added(Statement.Device other, LogEntry by) && !entry.knows(by)
                && other.endsBefore(device);
    }

    private void remove(Object key, LogEntry entry) {
        Added present = added.get(key);
        if (present != null && key instanceof Statement.Closed && !entry.knows(present.by)) {
            return;
        }
        added.remove(key);
        List<LogEntry> last = removals.computeIfAbsent(key, _ -> new ArrayList<>());
        last.removeIf(other -> other.equals(entry) || entry.knows(other));
        last.add(entry);
    }

    /** Whether a change before the next one has added exactly this statement. */
    boolean wasAdded(Statement statement) {
        Statement present = present(statement);
        return ranges.getOrDefault(present.slot(), Set.of()).contains(present);
    }

    /** The ranges that the next change leaves in force in the slots from which it removes others. They may overlap. */
    List<Statement> leftBy(Amendment next) {
        Set<Statement> removed = next.removed().stream().map(this::present).collect(Collectors.toSet());
        return removed.stream().map(Statement::slot).distinct()
                .flatMap(slot -> ranges.getOrDefault(slot, Set.of()).stream())
                .filter(one -> !removed.contains(one) && added.get(one) instanceof Added(var _, LogEntry by)
                        && next.entry().knows(by))
                .toList();
    }

    /** The statements in force, with the ranges in which they were added. */
    List<Statement> statements() {
        return added.values().stream()
                .filter(one -> one.statement.keys().flatMap(key -> removals.getOrDefault(key, List.of()).stream())
                        .allMatch(one.by::knows))
                .map(Added::statement).toList();
    }

    /** The decisions after which hosts of 0.2.0 have this policy; none if they have it. */
    List<Change.Amend> restatement(Policy wanted) {
        Map<Boolean, List<Statement>> stays = statements().stream()
                .collect(Collectors.partitioningBy(one -> wanted.ports(one).containsAll(one.ports().canonical())));
        return Amendment.split(stays.getOrDefault(false, List.of()),
                wanted.minus(new Policy(stays.getOrDefault(true, List.of()))).stream().flatMap(Statement::ranges)
                        .toList(),
                Change.Amend.Form.RESTATED, null);
    }
}
