package io.meshd.discovery;

import io.meshd.protocol.NodeRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Passes statements on to other members when the library's gossip timer fires.
 *
 * <p>The library determines what to pass on, how often and to how many members. {@link GossipHistory} decides whether a
 * statement still needs it. This class chooses the receivers, because the library takes its members in the order of a
 * list that it shuffles only at the end. In a mesh that grew one by one, all nodes would then leave out the same
 * members at the same time.
 */
final class Dissemination {
    private final LocalMember self;
    private final Timers timers;
    private final MemberTable memberTable;
    private final ProbeTargets targets;
    private final MembershipSender sender;
    private final GossipHistory history;
    private final RandomGenerator random;
    /**
     * The receivers chosen in one run of the gossip timer: everything that the library sends to one member goes to the
     * same other member.
     */
    private final Map<MemberEntry, MemberEntry> chosen = new LinkedHashMap<>();
    private final List<MemberEntry> choices = new ArrayList<>();
    private long chosenNanos;
    /** In a crowd, this member gets all news too. Few nodes tell a slow member, and chance would often leave it out. */
    private @Nullable MemberEntry follower;

    Dissemination(LocalMember self, Timers timers, MemberTable memberTable, ProbeTargets targets,
            MembershipSender sender, GossipHistory history, RandomGenerator random) {
        this.self = self;
        this.timers = timers;
        this.memberTable = memberTable;
        this.targets = targets;
        this.sender = sender;
        this.history = history;
        this.random = random;
    }

    /** Passes on {@code data}, which the library wants to send to {@code to}. */
    void pass(MemberEntry to, @Nullable Object data) {
        MemberEntry target = choose(to);
        if (follower != null) {
            send(follower, data);
        }
        if (target != null) {
            send(target, data);
        }
    }

    private void send(MemberEntry target, @Nullable Object data) {
        if (data instanceof SignedStatement.Accusation accusation) {
            passAccusation(target, accusation, memberTable.peer(accusation.target()));
        } else if (data != null && ScalecubeTypes.isRow(data)) {
            passRow(target, ScalecubeTypes.row(data));
        }
    }

    private @Nullable MemberEntry choose(MemberEntry to) {
        if (chosen.isEmpty() || chosenNanos != timers.nowNanos()) {
            chosen.clear();
            choices.clear();
            choices.addAll(targets.partners());
            follower = targets.isCrowd()
                    ? targets.following().stream().filter(choices::contains).findFirst().orElse(null)
                    : null;
            chosenNanos = timers.nowNanos();
        }
        MemberEntry already = chosen.get(to);
        if (already != null || choices.isEmpty()) {
            return already;
        }
        MemberEntry target = choices.remove(random.nextInt(choices.size()));
        chosen.put(to, target);
        return target;
    }

    private void passAccusation(MemberEntry to, SignedStatement.Accusation accusation, @Nullable MemberEntry target) {
        // In a crowd, the accused member hears it from its accusers alone.
        if (target != null && isCurrent(accusation, target) && !(target.equals(to) && targets.isCrowd())
                && history.mayPassOn(accusation, to.key, targets)) {
            sender.sendSoon(to, accusation);
        }
    }

    /**
     * Whether the suspicion is still open, or was decided by this accusation. A decided one is still passed on.
     * Otherwise the last members to hear of it would get too few accusations to decide.
     */
    private static boolean isCurrent(SignedStatement.Accusation accusation, MemberEntry target) {
        return target.removalAccusations.contains(accusation)
                || (target.suspicion != null && target.epoch == accusation.epoch()
                        && target.incarnation() == accusation.incarnation());
    }

    private void passRow(MemberEntry to, ScalecubeTypes.TableRow row) {
        if (row.member().equals(self.member)) {
            passOwn(to, row);
            return;
        }
        MemberEntry about = memberTable.at(row.member().address());
        if (about == null || about.epoch != MemberEntry.epoch(row.member()) || about.equals(to)) {
            return;
        }
        switch (row.status()) {
            case ALIVE -> passAlive(to, about, row.incarnation());
            case LEAVING -> passLeft(to, about.left);
            case SUSPECT, DEAD -> {
                // Accusations are spread separately, with their signatures. Each node decides itself whether a member
                // is dead.
            }
        }
    }

    private void passOwn(MemberEntry to, ScalecubeTypes.TableRow row) {
        if (self.left != null) {
            passLeft(to, self.left);
        } else if (row.incarnation() == self.alive.incarnation()
                && history.mayPassOn(self.alive, to.key, targets)) {
            sendAlive(to, self.alive, self.record, self.recordSinceNanos);
        }
    }

    private void passAlive(MemberEntry to, MemberEntry about, int incarnation) {
        if (about.alive != null && about.alive.incarnation() == incarnation && about.record != null
                && history.mayPassOn(about.alive, to.key, targets)) {
            sendAlive(to, about.alive, about.record, about.recordSinceNanos);
        }
    }

    private void sendAlive(MemberEntry to, SignedStatement.Alive alive, NodeRecord record, long recordSinceNanos) {
        if (timers.nowNanos() - recordSinceNanos < MembershipUpdates.RECORD_FRESH_NANOS) {
            sender.sendSoon(to, new SignedStatement.MemberRecord(record), alive);
        } else {
            sender.sendSoon(to, alive);
        }
    }

    private void passLeft(MemberEntry to, SignedStatement.@Nullable Left goodbye) {
        if (goodbye != null && history.mayPassOn(goodbye, to.key, targets)) {
            sender.sendSoon(to, goodbye);
        }
    }
}
