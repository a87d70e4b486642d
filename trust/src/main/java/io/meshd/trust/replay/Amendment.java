package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.log.SignedDecision;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.StatementCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A whole change of the policy, which may have taken several decisions.
 *
 * @param parts in their order
 */
record Amendment(List<LogEntry> parts) {

    /** Leaves room for the parents and the signature of a decision. */
    private static final int PART_BYTES_MAX = SignedDecision.BYTES_MAX - 1_024;

    /** The changes of a log that are whole and not void, in order. */
    static List<Amendment> all(Replay replay) {
        List<Amendment> all = new ArrayList<>();
        Map<PublicKey, List<LogEntry>> unfinished = new HashMap<>();
        for (LogEntry entry : replay.ordered()) {
            if (entry.change() instanceof Change.Amend amend && replay.standing(entry) != Authority.Standing.VOID) {
                unfinished.computeIfAbsent(entry.author(), _ -> new ArrayList<>()).add(entry);
                if (!amend.isContinued()) {
                    all.add(new Amendment(Objects.requireNonNull(unfinished.remove(entry.author()))));
                }
            }
        }
        return all;
    }

    /** The decisions for a change; none if it is empty. Each statement has one range of ports. */
    static List<Change.Amend> split(List<Statement> removed, List<Statement> added, Change.Amend.Form form,
            Change.@Nullable AppliedFile file) {
        List<Statement> all = Stream.concat(removed.stream(), added.stream()).toList();
        int fileBytes = file == null ? 0 : (2 + file.adopted().size()) * Long.BYTES;
        List<Change.Amend> parts = new ArrayList<>();
        boolean isLast = all.isEmpty() && (file == null || file.adopted().isEmpty());
        for (int first = 0; !isLast;) {
            int end = first;
            int bytes = 0;
            while (end < all.size() && bytes + StatementCodec.length(all.get(end)) <= PART_BYTES_MAX) {
                bytes += StatementCodec.length(all.get(end++));
            }
            int border = Math.clamp(removed.size(), first, end);
            isLast = end == all.size() && bytes + fileBytes <= PART_BYTES_MAX;
            parts.add(new Change.Amend(all.subList(first, border), all.subList(border, end), !isLast, form,
                    isLast ? file : null));
            first = end;
        }
        return parts;
    }

    /** The decision with which it takes effect. */
    LogEntry entry() {
        return parts.getLast();
    }

    Change.Amend.Form form() {
        return ((Change.Amend) entry().change()).form();
    }

    List<Statement> removed() {
        return changes().flatMap(amend -> amend.removed().stream()).toList();
    }

    List<Statement> added() {
        return changes().flatMap(amend -> amend.added().stream()).toList();
    }

    private Stream<Change.Amend> changes() {
        return parts.stream().map(part -> (Change.Amend) part.change()).filter(amend -> amend.form() == form());
    }
}
