package io.meshd.trust.replay;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.log.SignedDecision;
import io.meshd.trust.log.SignedLog;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A mesh with a log. One thread at a time. */
public final class LoggedMesh implements Mesh {
    /** In a row. Those of two administrators at once can need a further one. */
    private static final int RESTATEMENTS_MAX = 3;

    private final SignedLog log;
    private final Identity identity;
    /** See {@link Replay#Replay}. */
    public final Map<PublicKey, Integer> distrusted = new LinkedHashMap<>();
    /** Whether this host has ever had all decisions that a peer had. */
    public boolean wasWhole;
    private OverlayAddresses ranges = OverlayAddresses.DEFAULT;
    private @Nullable Replay replay;

    public LoggedMesh(Founders founders, Identity identity) {
        this.log = new SignedLog(founders, identity.publicKey());
        this.identity = identity;
    }

    public SignedLog log() {
        return log;
    }

    /** The log as it was at the last {@link #refresh} or decision of this host. */
    public Replay replay() {
        if (replay == null) {
            replay = new Replay(log, distrusted, ranges);
            wasWhole |= replay.roster().isComplete();
        }
        return replay;
    }

    /** The same decisions in a log that no peer adds to. */
    public LoggedMesh copy() {
        return copy(replay().entries().size());
    }

    /** The same with only the first decisions that this host got. */
    public LoggedMesh copy(int size) {
        LoggedMesh copy = new LoggedMesh(log.founders(), identity);
        replay().entries().subList(0, size).forEach(entry -> copy.log.add(entry.decision(), entry.received()));
        copy.log.partial(isFirstFetch());
        copy.distrusted.putAll(distrusted);
        copy.wasWhole = wasWhole;
        copy.ranges = ranges;
        return copy;
    }

    /** The meshes that this one has replaced. */
    public Lineage lineage() {
        return new Lineage(log.founders(), replay());
    }

    /** Whether this host has only the oldest decisions so far. */
    public boolean isFirstFetch() {
        return !wasWhole && log.isPartial();
    }

    /** Takes notice of decisions that peers have sent, and of administrators that the operator has untrusted. */
    public void refresh(Set<PublicKey> untrusted, OverlayAddresses present) {
        ranges = present;
        distrusted.keySet().retainAll(untrusted);
        log.authority().administrators().stream().filter(untrusted::contains)
                .forEach(key -> distrusted.putIfAbsent(key, log.size()));
        if (replay != null && !replay.isOf(log, distrusted, ranges)) {
            replay = null;
        }
    }

    /** The untrusted administrators whom a vote of this host has removed since they were untrusted. */
    public Stream<PublicKey> votedOut() {
        return distrusted.entrySet().stream().filter(one -> {
            List<LogEntry> votes = replay().about(one.getKey()).stream()
                    .filter(entry -> entry.change() instanceof Change.Vote).toList();
            return votes.stream().anyMatch(vote -> vote.index() >= one.getValue())
                    && votes.stream().anyMatch(vote -> vote.author().equals(identity.publicKey()));
        }).map(Map.Entry::getKey);
    }

    /** Whether an administrator has entered the hosts of the mesh; only this one, unless it is null. */
    public boolean isBegun(@Nullable PublicKey by) {
        return replay().entries().stream()
                .anyMatch(entry -> entry.change() instanceof Change.Begin && (by == null || entry.author().equals(by)));
    }

    @Override
    public Roster roster() {
        return replay().roster();
    }

    @Override
    public boolean decide(Change change, Instant now) throws DecisionRefused {
        add(SignedDecision.sign(log.founders(), identity, log.parents(), now, change), now);
        return true;
    }

    /** Signs the difference between two policies, in as many decisions as that needs. */
    public void amend(List<Statement> removed, List<Statement> added, Change.@Nullable AppliedFile file, Instant now)
            throws DecisionRefused {
        for (Change.Amend part : Amendment.split(removed.stream().flatMap(Statement::ranges).toList(),
                added.stream().flatMap(Statement::ranges).toList(), Change.Amend.Form.BY_PORTS, file)) {
            decide(part, now);
        }
    }

    /** Tells hosts of version 0.2.0 what the decisions mean, if they would compute another policy. */
    public void restate(Instant now) throws DecisionRefused {
        if (replay().roster().isComplete()) {
            for (Change.Amend part : replay().policy().restatement()) {
                decide(part, now);
            }
        }
    }

    /** Whether the daemon may do that by itself. Two hosts that read the log differently must not go on for ever. */
    public boolean mayRestate() {
        return distrusted.isEmpty() && replay().entries().reversed().stream()
                .takeWhile(entry -> entry.change() instanceof Change.Amend amend
                        && amend.form() == Change.Amend.Form.RESTATED)
                .filter(entry -> entry.author().equals(identity.publicKey())
                        && !((Change.Amend) entry.change()).isContinued())
                .count() < RESTATEMENTS_MAX;
    }

    private void add(SignedDecision decision, Instant now) throws DecisionRefused {
        if (!log.hasRoom(decision.author(), decision.change())) {
            throw new DecisionRefused("this host has made as many decisions as one key may: decide on another "
                    + "administrator");
        }
        log.add(decision, now);
        replay = null;
    }

    @Override
    public void vote(Change.Proposal proposal, @Nullable Instant since, @Nullable Identity recovery, Instant now)
            throws DecisionRefused {
        Change.Vote vote = new Change.Vote(proposal, since == null ? null : kept(proposal.end(), since), Bytes.EMPTY);
        add(recovery == null
                ? SignedDecision.sign(log.founders(), identity, log.parents(), now, vote)
                : SignedDecision.sign(log.founders(), identity, log.parents(), now, vote, recovery), now);
    }

    /** The last decisions of an author that this host received before a time. */
    private List<Bytes> kept(@Nullable PublicKey author, Instant since) {
        List<LogEntry> last = new ArrayList<>();
        for (LogEntry entry : before(since).reversed()) {
            if ((entry.author().equals(author) || replay().authority().isFormerKey(entry.author(), author))
                    && last.size() < SignedDecision.PARENTS_MAX
                    && last.stream().noneMatch(later -> later.knows(entry))) {
                last.add(entry);
            }
        }
        return last.stream().map(entry -> entry.decision().hash()).toList();
    }

    /** The entries up to the first one that this host received at this time or later. */
    public List<LogEntry> before(Instant since) {
        return replay().entries().stream().takeWhile(entry -> entry.received().isBefore(since)).toList();
    }

    @Override
    public List<Authority.Pending> pending() {
        return replay().authority().pending();
    }

    @Override
    public @Nullable PublicKey recovery() {
        return replay().authority().recovery();
    }

    @Override
    public boolean wasAdministrator(PublicKey key) {
        return replay().authority().wasAdministrator(key);
    }
}
