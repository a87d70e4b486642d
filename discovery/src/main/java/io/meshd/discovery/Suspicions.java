package io.meshd.discovery;

import io.meshd.protocol.MemberState;
import io.meshd.protocol.time.Deadlines;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Decides when a silent member is dead: when a quorum of members has probed it and accuses it, as in Lifeguard.
 *
 * <p>The library's own suspicion has one fixed and long timeout. Here, the first accusation makes several members probe
 * the target themselves and tell it that it is accused. The target is removed when there are K = min(3, live others)
 * accusers and a minimum time has passed, in which it could have refuted. With fewer than 4 nodes no quorum is
 * possible, and a plain timeout decides. The library's timeout is the last resort.
 */
final class Suspicions {
    private static final long SECOND = 1_000_000_000L;
    private static final int QUORUM = 3;
    /** With fewer live nodes than this, including the target, the plain timeout decides. */
    private static final int QUORUM_NODES_MIN = 4;
    /** Time to refute: for a probe, the refutation, and its spread through the mesh. */
    private static final long MIN_NANOS = 2_500_000_000L;
    /** suspicionMult of the plain timeout; it is multiplied by ⌈log2(n+1)⌉ ping intervals. */
    private static final int PLAIN_MULTIPLIER = 2;
    /** How many members probe a target on the first accusation that they hear, on average. */
    private static final double VERIFIERS = 6;
    /** For this time after the target has answered this node itself, no quorum can remove it here. */
    private static final long PROOF_NANOS = 3 * SECOND;
    private static final long RECHECK_NANOS = SECOND / 4;
    private static final long NOTIFY_NANOS = 3 * SECOND;
    /**
     * After this many consecutive unanswered probes the fault is probably on this node, and it spreads no accusations.
     */
    private static final int FAILURES_IN_A_ROW_MAX = 3;

    private final LocalMember self;
    private final Timers timers;
    private final MemberTable memberTable;
    private final ProbeTargets targets;
    private final ScalecubeCluster cluster;
    private final Probes probes;
    private final TableSync sync;
    private final RandomGenerator random;
    private long heardNanos;
    private int failuresInARow;

    Suspicions(LocalMember self, Timers timers, MemberTable memberTable, ProbeTargets targets, ScalecubeCluster cluster,
            Probes probes, TableSync sync, RandomGenerator random) {
        this.self = self;
        this.timers = timers;
        this.memberTable = memberTable;
        this.targets = targets;
        this.cluster = cluster;
        this.probes = probes;
        this.sync = sync;
        this.random = random;
    }

    /** A message arrived, so this node can receive. */
    void heard() {
        heardNanos = timers.nowNanos();
    }

    /** A member answered a ping of this node, so this node can send. */
    void answered() {
        failuresInARow = 0;
    }

    /** A probe by this node got no answer. */
    void unanswered(MemberEntry target) {
        if (!target.isListed() || target.alive == null) {
            return;
        }
        failuresInARow++;
        SignedStatement.Accusation accusation = own(target);
        add(target, accusation);
        Suspicion suspicion = target.suspicion;
        // An accusation that was held back, because this node may have been unable to receive, is spread when another
        // probe fails.
        if (suspicion != null && suspicion.isAccuser(self.key) && !suspicion.isSpread && isHealthy()) {
            suspicion.isSpread = true;
            cluster.spread(accusation);
            if (targets.isCrowd()) {
                probes.notifyAccused(target);
            }
        }
    }

    private SignedStatement.Accusation own(MemberEntry target) {
        return self.signatures.accusation(target.key, target.epoch, target.incarnation(), self.key);
    }

    /** A member answered after the library's timeout. It is asked to refute the suspicion, which is not spread. */
    void answeredLate(MemberEntry target) {
        if (target.isListed() && target.alive != null) {
            add(target, own(target));
            probes.notifyAccused(target);
        }
    }

    /**
     * Whether the fault is probably not on this node: it received messages while the probe ran, and not all of its
     * probes fail.
     */
    private boolean isHealthy() {
        return failuresInARow <= FAILURES_IN_A_ROW_MAX && timers.nowNanos() - heardNanos < SECOND;
    }

    /** A member accuses another one in its present incarnation, with a valid signature. */
    void accused(MemberEntry target, SignedStatement.Accusation accusation) {
        if (!add(target, accusation)) {
            return;
        }
        cluster.spread(accusation);
        Suspicion suspicion = target.suspicion;
        if (suspicion != null && !suspicion.isVerificationDecided && !suspicion.isSpread) {
            suspicion.isVerificationDecided = true;
            if (random.nextDouble() * memberTable.aliveOthers() < VERIFIERS) {
                probes.verify(target);
            }
        }
    }

    private boolean add(MemberEntry target, SignedStatement.Accusation accusation) {
        Suspicion suspicion = target.suspicion;
        if (suspicion == null) {
            suspicion = new Suspicion(target.incarnation(), timers.nowNanos());
            target.suspicion = suspicion;
            memberTable.state(target, MemberState.SUSPECT);
            if (target.member != null) {
                cluster.suspect(target.member, suspicion.incarnation);
            }
            recheck(target, suspicion);
        }
        return suspicion.add(accusation);
    }

    private void recheck(MemberEntry target, Suspicion suspicion) {
        timers.after(RECHECK_NANOS, () -> check(target, suspicion));
    }

    private void check(MemberEntry target, Suspicion suspicion) {
        if (target.suspicion != suspicion || target.member == null) {
            return;
        }
        long now = timers.nowNanos();
        if (Deadlines.isDue(removalNanos(target, suspicion), now) && !target.sendsPackets(timers.callersNanos())) {
            cluster.remove(target.member, suspicion.incarnation);
            return;
        }
        // Perhaps no other member shares this suspicion, or the refutation was lost.
        if (now - suspicion.notifiedNanos >= NOTIFY_NANOS) {
            suspicion.notifiedNanos = now;
            probes.notifyAccused(target);
            compareWithAnother(target);
        }
        recheck(target, suspicion);
    }

    /**
     * Compares tables with another member, which may have decided already. Its table or its accusations then decide
     * here as well.
     */
    private void compareWithAnother(MemberEntry target) {
        List<MemberEntry> others = targets.affordable(memberTable.all().stream()
                .filter(peer -> peer.state == MemberState.ALIVE && !peer.equals(target)).toList());
        if (!others.isEmpty()) {
            sync.begin(others.get(random.nextInt(others.size())));
        }
    }

    /** When the member will be removed with the present accusations, or {@link Deadlines#NEVER}. */
    private long removalNanos(MemberEntry target, Suspicion suspicion) {
        int multiplier = target.suspicionMultiplier(timers.nowNanos());
        if (memberTable.aliveOthers() + 2 < QUORUM_NODES_MIN) {
            return suspicion.sinceNanos + multiplier * plainNanos();
        }
        if (suspicion.accusers() < Math.min(QUORUM, memberTable.aliveOthers())) {
            return Deadlines.NEVER;
        }
        long atNanos = suspicion.sinceNanos + multiplier * MIN_NANOS;
        Long proof = target.lastAckNanos;
        if (proof != null && proof - suspicion.sinceNanos > 0 && proof + PROOF_NANOS - atNanos > 0) {
            return proof + PROOF_NANOS;
        }
        return atNanos;
    }

    private long plainNanos() {
        int logarithm = Integer.SIZE - Integer.numberOfLeadingZeros(memberTable.members());
        return SECOND * PLAIN_MULTIPLIER * logarithm;
    }
}
