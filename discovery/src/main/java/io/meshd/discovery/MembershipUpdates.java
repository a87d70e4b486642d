package io.meshd.discovery;

import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Event;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.ProtocolVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks what members state about members, and passes valid new statements to the library.
 *
 * <p>A statement counts only if it is about a trusted key, has the signature of its author, and is newer than what is
 * known: by run, then by incarnation. No member can declare another one dead; {@link Suspicions} decides this from
 * accusations. An old statement never revives a removed member. A member that still considers it alive receives the
 * accusations that led to the removal. A removed member that is alive after all must state a greater incarnation.
 */
final class MembershipUpdates {
    /** Largest increase of an incarnation within a run. Each refutation or change increments it only by one. */
    private static final int INCARNATION_JUMP_MAX = 1 << 20;
    /** A bad signature counts as this many messages of its sender. */
    private static final double FORGERY_COST = 200;
    /** Number of accusations that prove a removal to another member: the quorum. */
    private static final int REMOVAL_ACCUSATIONS_MAX = 3;
    /** Minimum time between two refutations by this node, whichever members accuse it. */
    private static final long REFUTE_INTERVAL_NANOS = 200_000_000;
    /** Largest difference between the start times of two runs after two boots with the same wrong time. */
    private static final long SAME_MOMENT_MILLIS = 60_000;
    /** Limit on the peers that receive a refutation directly. */
    private static final int ASKERS_MAX = 64;
    private static final long WANT_AGAIN_NANOS = 300_000_000;
    private static final int WANT_TIMES = 3;
    /** How long a statement is ignored if its record did not arrive or was refused. */
    private static final long UNRECORDED_NANOS = 10_000_000_000L;
    /** How long a new node assumes that its first informant has told the other members already. */
    private static final long NEWCOMER_NANOS = 2_000_000_000L;
    /** For this time after a record was new, the statements about it are sent together with it. */
    static final long RECORD_FRESH_NANOS = 20_000_000_000L;

    private final LocalMember self;
    private final Timers timers;
    private final MemberTable memberTable;
    private final MembershipSender sender;
    private final GossipHistory history;
    private final ScalecubeCluster cluster;
    private final Suspicions suspicions;
    private final List<MemberEntry> askers = new ArrayList<>();
    private @Nullable Long lastRefutedNanos;
    private @Nullable MemberEntry firstInformant;
    private long firstInformedNanos;

    MembershipUpdates(LocalMember self, Timers timers, MemberTable memberTable, MembershipSender sender,
            GossipHistory history, ScalecubeCluster cluster, Suspicions suspicions) {
        this.self = self;
        this.timers = timers;
        this.memberTable = memberTable;
        this.sender = sender;
        this.history = history;
        this.cluster = cluster;
        this.suspicions = suspicions;
    }

    void handle(MemberEntry from, SignedStatement statement) {
        switch (statement) {
            case SignedStatement.Alive alive -> onAlive(from, alive);
            case SignedStatement.MemberRecord record -> onRecord(from, record);
            case SignedStatement.Left left -> onLeft(from, left);
            case SignedStatement.Accusation accusation -> onAccusation(from, accusation);
        }
    }

    private boolean verifies(MemberEntry from, SignedStatement statement) {
        boolean good = self.signatures.verifies(statement);
        if (!good) {
            sender.drop(DropReason.MALFORMED);
            if (from.budget != null) {
                from.budget.charge(FORGERY_COST, timers.nowNanos());
            }
        }
        return good;
    }

    /**
     * Whether the author of a new, valid statement keeps within its rate. Each such statement is spread through the
     * whole mesh.
     */
    private boolean mayState(MemberEntry owner) {
        boolean may = owner.mayState(timers.nowNanos());
        if (!may) {
            sender.drop(DropReason.RATE_LIMITED);
        }
        return may;
    }

    // ---- alive

    private void onAlive(MemberEntry from, SignedStatement.Alive alive) {
        if (alive.node().equals(self.key)) {
            onAliveAboutSelf(from, alive);
            return;
        }
        MemberEntry peer = memberTable.peer(alive.node());
        if (peer == null || peer.isOver(alive.epoch())) {
            return;
        }
        if (alive.epoch() == peer.epoch && alive.incarnation() <= peer.incarnation()) {
            onKnownAlive(from, peer, alive);
            return;
        }
        boolean sameRun = alive.epoch() == peer.epoch;
        if (sameRun && (peer.state == MemberState.LEFT
                || alive.incarnation() > peer.incarnation() + INCARNATION_JUMP_MAX)) {
            correct(from, peer);
            return;
        }
        if (alive.equals(peer.pendingAlive) && !peer.hasRecordFor(alive)) {
            return;
        }
        if (!verifies(from, alive) || !mayState(peer)) {
            return;
        }
        if (peer.hasRecordFor(alive)) {
            admit(from, peer, alive);
        } else {
            peer.pendingAlive = alive;
            requestRecord(from, peer, WANT_TIMES);
        }
    }

    private void onKnownAlive(MemberEntry from, MemberEntry peer, SignedStatement.Alive alive) {
        if (alive.equals(peer.alive)) {
            history.noteHolder(alive, from.key);
        }
        correct(from, peer);
    }

    /** Tells a peer that considers a removed member alive why it was removed. */
    private void correct(MemberEntry from, MemberEntry peer) {
        if (peer.isPresent()) {
            return;
        }
        if (peer.left != null) {
            sender.sendSoon(from, peer.left);
        } else {
            peer.removalAccusations.stream().limit(REMOVAL_ACCUSATIONS_MAX)
                    .forEach(accusation -> sender.sendSoon(from, accusation));
        }
    }

    /**
     * Handles a statement that this node is alive in another run. A run that began while this one was running belongs
     * to another daemon with the same key. Other runs are earlier ones of this host, from before its clock was set back
     * and its disk was lost. If the clock starts anew at each boot, their start times differ by seconds.
     */
    private void onAliveAboutSelf(MemberEntry from, SignedStatement.Alive alive) {
        long after = alive.epoch() - self.epoch;
        boolean isMeanwhile = after > SAME_MOMENT_MILLIS
                && after <= TimeUnit.NANOSECONDS.toMillis(timers.callersNanos() - self.begunNanos);
        if (isMeanwhile && verifies(from, alive)) {
            sender.emit(new Event.IdentityConflict(self.key, alive.epoch()));
        }
    }

    private void requestRecord(MemberEntry from, MemberEntry about, int times) {
        SignedStatement.Alive waiting = about.pendingAlive;
        if (times > 0) {
            sender.sendSoon(from, new SwimMessage.Want(List.of(about.shortKey)));
        }
        timers.after(times > 0 ? WANT_AGAIN_NANOS : UNRECORDED_NANOS, () -> {
            if (waiting == null || !waiting.equals(about.pendingAlive)) {
                return;
            }
            if (times > 0) {
                requestRecord(from, about, times - 1);
            } else {
                about.pendingAlive = null;
            }
        });
    }

    /** Adds the member to the library after a new, valid statement. */
    private void admit(MemberEntry from, MemberEntry peer, SignedStatement.Alive alive) {
        if (peer.epoch != alive.epoch()) {
            endRun(peer);
            peer.epoch = alive.epoch();
            peer.slowNanos = Deadlines.NEVER;
        } else if (peer.suspicion != null || !peer.removalAccusations.isEmpty()) {
            peer.slowNanos = timers.callersNanos();
        }
        if (peer.alive != null) {
            history.forget(peer.alive);
        }
        peer.alive = alive;
        peer.left = null;
        peer.pendingAlive = null;
        peer.suspicion = null;
        peer.removalAccusations = List.of();
        history.noteHolder(alive, from.key);
        if (isKnownToAll(from)) {
            history.stopSpreading(alive);
        }
        if (peer.member == null) {
            peer.member = MemberEntry.member(peer.key, peer.epoch);
        }
        cluster.alive(peer.member, alive.incarnation());
        memberTable.state(peer, MemberState.ALIVE);
    }

    /** Removes the known run of a peer, because the library must not have two members with one key. */
    private void endRun(MemberEntry peer) {
        if (peer.member != null) {
            cluster.remove(peer.member, peer.incarnation());
        }
        if (peer.alive != null) {
            history.forget(peer.alive);
        }
        peer.member = null;
        peer.alive = null;
        peer.left = null;
        peer.suspicion = null;
        peer.removalAccusations = List.of();
    }

    /**
     * Whether the other members already know what {@code from} says. A new node gets its whole table from one member.
     * What this member says next, it also tells all others in the table.
     */
    private boolean isKnownToAll(MemberEntry from) {
        if (memberTable.members() == 1) {
            firstInformant = from;
            from.slowNanos = timers.callersNanos();
            firstInformedNanos = timers.nowNanos();
        } else if (!from.equals(firstInformant) || timers.nowNanos() - firstInformedNanos > NEWCOMER_NANOS) {
            firstInformant = null;
        }
        return firstInformant != null;
    }

    // ---- records

    private void onRecord(MemberEntry from, SignedStatement.MemberRecord statement) {
        NodeRecord record = statement.record();
        MemberEntry peer = memberTable.peer(record.node());
        if (peer == null || peer.isOver(record.epoch()) || !isOfThisMesh(record)
                || (peer.record != null && !record.isNewerThan(peer.record))) {
            return;
        }
        if (verifies(from, statement) && mayState(peer)) {
            learn(peer, record);
            SignedStatement.Alive waiting = peer.pendingAlive;
            if (waiting != null && peer.hasRecordFor(waiting)) {
                admit(from, peer, waiting);
            }
        }
    }

    private boolean isOfThisMesh(NodeRecord record) {
        return record.networkId().equals(self.record.networkId()) && record.versionMajor() == ProtocolVersion.MAJOR
                && record.epoch() < SwimCodec.EPOCH_MAX;
    }

    private void learn(MemberEntry peer, NodeRecord record) {
        peer.record = record;
        peer.recordSinceNanos = timers.nowNanos();
        sender.emit(new Event.RecordLearned(record));
    }

    /**
     * Handles a record that its owner sent in a new session. The run in it replaces the known one, even a later one,
     * because the owner's clock may have been set back and its disk lost.
     */
    void onRecordFromOwner(MemberEntry peer, NodeRecord record) {
        if (!isOfThisMesh(record)) {
            return;
        }
        if (peer.isAlternating(record.epoch(), timers.nowNanos())) {
            sender.emit(new Event.IdentityConflict(peer.key, record.epoch()));
        }
        NodeRecord known = peer.record;
        long newest = Math.max(peer.epoch, known == null ? 0 : known.epoch());
        if (record.epoch() < newest || peer.isOver(record.epoch())) {
            peer.supersededEpoch = Math.max(peer.supersededEpoch, newest);
            if (peer.alive != null) {
                // Tells the peer about the known run, which other members may still consider alive.
                sender.sendSoon(peer, peer.alive);
            }
            endRun(peer);
            peer.epoch = record.epoch();
            peer.pendingAlive = null;
            memberTable.state(peer, MemberState.DEAD);
            learn(peer, record);
        } else if (known == null || record.isNewerThan(known)) {
            learn(peer, record);
        }
    }

    // ---- leaving

    private void onLeft(MemberEntry from, SignedStatement.Left left) {
        MemberEntry peer = memberTable.peer(left.leave().node());
        if (peer == null || peer.isOver(left.leave().epoch())) {
            return;
        }
        if (peer.left != null && peer.left.leave().epoch() == left.leave().epoch()) {
            history.noteHolder(peer.left, from.key);
            return;
        }
        if (!verifies(from, left) || !mayState(peer)) {
            return;
        }
        if (peer.epoch != left.leave().epoch()) {
            endRun(peer);
            peer.epoch = left.leave().epoch();
        }
        history.noteHolder(left, from.key);
        peer.left = left;
        peer.suspicion = null;
        peer.pendingAlive = null;
        memberTable.state(peer, MemberState.LEFT);
        if (peer.member != null) {
            cluster.leaving(peer.member, peer.incarnation() + 1);
            cluster.remove(peer.member, peer.incarnation() + 1);
        }
    }

    // ---- accusations

    private void onAccusation(MemberEntry from, SignedStatement.Accusation accusation) {
        if (accusation.target().equals(self.key)) {
            onAccused(from, accusation);
            return;
        }
        MemberEntry target = memberTable.peer(accusation.target());
        if (target != null && target.removalAccusations.contains(accusation)) {
            history.noteHolder(accusation, from.key);
        }
        if (target == null || !target.isListed() || target.epoch != accusation.epoch()) {
            return;
        }
        if (accusation.incarnation() != target.incarnation()) {
            if (accusation.incarnation() < target.incarnation() && target.alive != null) {
                sender.sendSoon(from, target.alive);
            }
            return;
        }
        history.noteHolder(accusation, from.key);
        MemberEntry accuser = memberTable.peer(accusation.accuser());
        if (accuser == null || !accuser.isListed() || accuser.equals(target)
                || (target.suspicion != null && target.suspicion.isAccuser(accuser.key))) {
            return;
        }
        if (accuser.mayAccuse(timers.nowNanos()) && verifies(from, accusation)) {
            suspicions.accused(target, accusation);
        }
    }

    private void onAccused(MemberEntry from, SignedStatement.Accusation accusation) {
        if (accusation.epoch() == self.epoch
                && (accusation.incarnation() < self.alive.incarnation() || verifies(from, accusation))) {
            refute(from, accusation.incarnation());
        }
    }

    /** Refutes, to {@code asker} and to all members, the suspicion against this node in that incarnation. */
    void refute(MemberEntry asker, int accusedIncarnation) {
        if (accusedIncarnation < self.alive.incarnation()) {
            sender.sendSoon(asker, self.alive);
            return;
        }
        if (askers.size() < ASKERS_MAX && !askers.contains(asker)) {
            askers.add(asker);
        }
        // Not by the clock of the timers: the others do not wait longer because this node has slowed down.
        long now = timers.callersNanos();
        if (lastRefutedNanos != null && now - lastRefutedNanos < REFUTE_INTERVAL_NANOS) {
            return;
        }
        lastRefutedNanos = now;
        // This uses the own incarnation, not the accused one, so that nobody can make this node jump to an incarnation
        // of their choice.
        cluster.suspect(self.member, self.alive.incarnation());
        cluster.readTable();
    }

    /** The library now has this node in this incarnation. */
    void onOwnIncarnation(int incarnation) {
        SignedStatement.Alive before = self.alive;
        self.updateAlive(incarnation);
        if (!before.equals(self.alive)) {
            history.forget(before);
            askers.forEach(asker -> sender.sendNow(asker, self.alive));
            askers.clear();
        }
    }
}
