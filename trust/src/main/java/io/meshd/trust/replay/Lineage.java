package io.meshd.trust.replay;

import io.meshd.identity.Bytes;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;

/** What a log says about the former meshes from which it was copied. Most logs have none. */
public final class Lineage {
    private final Founders founders;
    private final Replay replay;
    private final List<Founders> former;

    Lineage(Founders founders, Replay replay) {
        this.founders = founders;
        this.replay = replay;
        // Only before its beginning, so that a mesh cannot displace another one on hosts that follow both.
        this.former = replay.entries().stream().map(LogEntry::change)
                .takeWhile(change -> !(change instanceof Change.Begin)).map(Lineage::logs)
                .filter(logs -> !logs.isEmpty() && !logs.contains(founders)).findFirst().orElse(List.of());
    }

    private static List<Founders> logs(Change change) {
        return change instanceof Change.TakeOver(var sources)
                ? sources.stream().map(Change.TakeOver.Source::log).toList()
                : List.of();
    }

    /** The logs of the former meshes, newest first. */
    public List<Founders> former() {
        return former;
    }

    public boolean isSuccessor() {
        return !former.isEmpty();
    }

    /** Whether the other log is a different version of the same mesh: a former one, a successor, or a rival successor. */
    public boolean isRelated(Lineage other) {
        return !founders.equals(other.founders) && (former.contains(other.founders) || other.former.contains(founders)
                || !Collections.disjoint(former, other.former));
    }

    private List<LogEntry> takeovers() {
        return replay.ordered().stream().filter(entry -> isSuccessor() && logs(entry.change()).equals(former)
                && replay.standing(entry) != Authority.Standing.VOID).toList();
    }

    /** The decisions that make up the copy, each after its parents. They know no other decision of this log. */
    public List<LogEntry> copied() {
        return LogEntry.closure(takeovers(), 0).stream().mapToObj(replay.entries()::get).toList();
    }

    /** The former logs, each with the decisions that the latest copy includes. */
    public List<Change.TakeOver.Source> sources() {
        List<LogEntry> takeovers = takeovers();
        return takeovers.isEmpty() ? List.of() : ((Change.TakeOver) takeovers.getLast().change()).sources();
    }

    private List<Bytes> heads(LoggedMesh other) {
        return sources().stream().filter(source -> source.log().equals(other.log().founders()))
                .flatMap(source -> source.heads().stream()).toList();
    }

    private List<LogEntry> knownHeads(LoggedMesh other) {
        List<Bytes> heads = heads(other);
        return other.replay().entries().stream().filter(entry -> heads.contains(entry.decision().hash())).toList();
    }

    /** Whether the copy includes decisions of a former log that this host has not received. */
    public boolean isAheadOf(LoggedMesh other) {
        return knownHeads(other).size() < heads(other).size();
    }

    /** The indexes of the decisions of another log that the copy includes. */
    public BitSet included(LoggedMesh other) {
        return LogEntry.closure(knownHeads(other), 0);
    }

    /** The decisions about access that another log has on this host, and that the copy lacks. */
    public List<LogEntry> missed(LoggedMesh other) {
        BitSet included = included(other);
        return other.replay().entries().stream().filter(entry -> !included.get(entry.index()) && changesAccess(entry)
                && other.replay().standing(entry) != Authority.Standing.VOID).toList();
    }

    /** Invitations and certificates are not copied. But a cancelled invitation can make an admission void. */
    public static boolean changesAccess(LogEntry entry) {
        return switch (entry.change()) {
            case Change.OfHost _,Change.Vote _,Change.Succeed _,Change.Cancel _ -> true;
            case Change.UseDht _,Change.UseFallbackRelays _ -> true;
            case Change.Amend amend -> amend.form() != Change.Amend.Form.RESTATED;
            case Change.CancelMany cancel -> cancel.removesHosts();
            case Change.Unknown unknown -> unknown.isCritical();
            case Change.Begin _,Change.TakeOver _,Change.Invite _,Change.InviteMany _,Change.Withdraw _ -> false;
            case Change.NewRoot _,Change.IssuerKey _ -> false;
        };
    }
}
