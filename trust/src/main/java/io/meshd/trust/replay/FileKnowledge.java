package io.meshd.trust.replay;

import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.log.SignedDecision;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells which decisions the author of a file of the policy has known. One thread at a time.
 *
 * <p>A file knows the decisions up to its {@link FileRevision}. It may also remove what its other versions have added,
 * or agreed with. A file without a revision may remove what any file or version 0.2.0 has added.
 */
public final class FileKnowledge {

    /** A part of a decision that no later one has changed. */
    record LastChange(LogEntry entry, Statement statement, boolean isRemoval) {}

    private final FileRevision file;
    private final @Nullable BitSet revision;
    private final Map<Object, List<LastChange>> last = new LinkedHashMap<>();
    private final Map<Object, List<LastChange>> voided = new HashMap<>();
    /** The applied files that have made or adopted each decision, by its short hash. */
    private final Map<Long, List<LogEntry>> files = new HashMap<>();

    public FileKnowledge(Replay replay, FileRevision file) {
        this.file = file;
        List<String> ids = file.heads();
        List<LogEntry> heads = replay.entries().stream().filter(one -> ids != null && ids.contains(one.decision().id()))
                .toList();
        // A file of another mesh has a revision that says nothing here.
        this.revision = heads.isEmpty() && !List.of(FileRevision.NONE).equals(ids) ? null : LogEntry.closure(heads, 0);
        for (PolicyStep step : replay.policy().steps()) {
            LogEntry entry = step.entry();
            step.removed().forEach(statement -> note(new LastChange(entry, statement, true)));
            step.added().forEach(statement -> note(new LastChange(entry, statement, false)));
            Change.AppliedFile source = source(entry);
            if (source != null) {
                Stream.concat(Stream.of(entry.decision().shortHash()), source.adopted().stream())
                        .forEach(hash -> files.computeIfAbsent(hash, _ -> new ArrayList<>()).add(entry));

            }
        }
        replay.entries().stream()
                .filter(entry -> isInRevision(entry) && replay.standing(entry) == Authority.Standing.VOID)
                .forEach(entry -> noteVoid(replay, entry));
    }

    /** The file has what a thief has changed, and does not know the vote that has made it void. */
    private void noteVoid(Replay replay, LogEntry entry) {
        if (entry.change() instanceof Change.Amend amend && amend.form() != Change.Amend.Form.RESTATED) {
            replay.entries().reversed().stream().filter(FileKnowledge::isTheft).limit(1)
                    .filter(vote -> !isInRevision(vote))
                    .forEach(vote -> Stream.of(true, false)
                            .forEach(isRemoval -> (isRemoval ? amend.added() : amend.removed()).stream()
                                    .map(one -> one.withKeys(key -> replay.policy().successors().holder(key, entry)))
                                    .forEach(one -> voided.computeIfAbsent(one.slot(), _ -> new ArrayList<>())
                                            .add(new LastChange(vote, one, isRemoval)))));
        }
    }

    /** What a vote against a thief has changed in the slot of a statement, if the file does not know it. */
    List<LastChange> voided(Statement statement) {
        return voided.getOrDefault(statement.slot(), List.of());
    }

    /** The IDs of the last decisions that a file of the present policy has seen. */
    public static List<String> heads(Replay replay) {
        List<LogEntry> heads = new ArrayList<>();
        Stream.concat(replay.policy().steps().stream().filter(step -> !step.isEmpty()).map(PolicyStep::entry),
                replay.entries().stream()
                        .filter(entry -> entry.change() instanceof Change.Admit
                                || entry.change() instanceof Change.Rename || isTheft(entry)))
                .sorted(LogEntry.ORDER)
                .forEach(entry -> {
                    heads.removeIf(entry::knows);
                    heads.add(entry);
                });
        return heads.reversed().stream().limit(SignedDecision.PARENTS_MAX).map(entry -> entry.decision().id()).toList();
    }

    static boolean isTheft(LogEntry entry) {
        return entry.change() instanceof Change.Vote vote && vote.proposal().isTheft();
    }

    static Change.@Nullable AppliedFile source(LogEntry entry) {
        return entry.change() instanceof Change.Amend amend ? amend.file() : null;
    }

    private void note(LastChange change) {
        List<LastChange> all = new ArrayList<>();
        for (LastChange other : of(change.statement)) {
            Ports left = other.statement.ports()
                    .minus(change.entry.knows(other.entry) ? change.statement.ports() : Ports.NONE);
            if (!left.isEmpty()) {
                all.add(new LastChange(other.entry, other.statement.withPorts(left), other.isRemoval));
            }
        }
        all.add(change);
        last.put(change.statement.slot(), all);
    }

    /** The last changes in the slot of a statement. */
    List<LastChange> of(Statement statement) {
        return last.getOrDefault(statement.slot(), List.of());
    }

    /** All last changes that a file can undo. */
    Stream<LastChange> all() {
        return last.values().stream().flatMap(List::stream).filter(one -> !(one.statement instanceof Statement.Device));
    }

    boolean hasRevision() {
        return revision != null;
    }

    boolean isInRevision(LogEntry entry) {
        return revision != null && revision.get(entry.index());
    }

    /** Whether a version of the file has made or adopted a decision. It may be an earlier version, or a later one. */
    boolean isOfVersion(LogEntry entry) {
        return revision == null ? source(entry) != null : series(entry).findAny().isPresent();
    }

    /** Whether the file may undo a decision by taking access away. */
    boolean mayClose(LogEntry entry) {
        return isAdopted(entry) || (revision == null && (files.containsKey(entry.decision().shortHash())
                || (entry.change() instanceof Change.Amend amend && amend.form() == Change.Amend.Form.BY_RANGES)));
    }

    /** Whether the revision or a version of this file has the decision. */
    boolean isAdopted(LogEntry entry) {
        return isInRevision(entry) || series(entry).findAny().isPresent();
    }

    private Stream<LogEntry> series(LogEntry entry) {
        return files.getOrDefault(entry.decision().shortHash(), List.of()).stream()
                .filter(other -> Objects.requireNonNull(source(other)).series() == file.series());
    }

    /** The note for the decision that applies the file. */
    Change.AppliedFile note(Stream<LogEntry> adopted) {
        return new Change.AppliedFile(file.series(), adopted.distinct().sorted(LogEntry.ORDER.reversed())
                .limit(Change.AppliedFile.ADOPTED_MAX).map(entry -> entry.decision().shortHash()).toList());
    }
}
