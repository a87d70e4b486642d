package io.meshd.trust;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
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
    private final SignedLog log;
    private final Identity identity;
    /** See {@link Replay#Replay}. */
    final Map<PublicKey, Integer> distrusted = new LinkedHashMap<>();
    private @Nullable Replay replay;

    LoggedMesh(Founders founders, Identity identity) {
        this.log = new SignedLog(founders, identity.publicKey());
        this.identity = identity;
    }

    public SignedLog log() {
        return log;
    }

    /** The log as it was at the last {@link #refresh} or decision of this host. */
    public Replay replay() {
        if (replay == null) {
            replay = new Replay(log, distrusted);
        }
        return replay;
    }

    /** Takes notice of decisions that peers have sent, and of administrators that the operator has untrusted. */
    void refresh(Set<PublicKey> untrusted) {
        distrusted.keySet().retainAll(untrusted);
        log.authority().administrators().stream().filter(untrusted::contains)
                .forEach(key -> distrusted.putIfAbsent(key, log.size()));
        if (replay != null && !replay.isOf(log, distrusted)) {
            replay = null;
        }
    }

    /** The untrusted administrators whom a vote of this host has removed since they were untrusted. */
    Stream<PublicKey> votedOut() {
        return distrusted.entrySet().stream().filter(one -> {
            List<LogEntry> votes = replay().about(one.getKey()).stream()
                    .filter(entry -> entry.change() instanceof Change.Vote).toList();
            return votes.stream().anyMatch(vote -> vote.index() >= one.getValue())
                    && votes.stream().anyMatch(vote -> vote.author().equals(identity.publicKey()));
        }).map(Map.Entry::getKey);
    }

    /** Whether an administrator has entered the hosts of the mesh; only this one, unless it is null. */
    boolean isBegun(@Nullable PublicKey by) {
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
