package io.meshd.nat.signalling;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.time.Deadlines;
import org.jspecify.annotations.Nullable;

/** What {@link Signalling} knows of one peer: the rounds of own signals, and the peer's last signal. */
final class SignallingState {
    /** When the next round is due, or {@link Deadlines#NEVER} if this node is not signalling the peer. */
    long nextNanos = Deadlines.NEVER;
    /** When the last round was, or {@link Deadlines#NEVER}. */
    long calledNanos = Deadlines.NEVER;
    /** Rounds since this node began to signal. */
    int rounds;

    /** Rounds in a row for an idle peer that this node can do without. {@link #end} does not reset it. */
    int dispensableRounds;

    /** Whether the last round was one of the slow ones in a crowd. */
    boolean isSparing;

    /** Whether nobody reached the peer at the last round, so that no signal could arrive. */
    boolean wasAbsent;

    /** Who delivered the last signal of the peer, and so probably has a path to it. */
    @Nullable
    PublicKey messenger;
    /** When the first signal was sent that the peer has not answered, or {@link Deadlines#NEVER}. */
    long unansweredNanos = Deadlines.NEVER;
    /** When the last signal of the peer came, or {@link Deadlines#NEVER}. */
    long heardNanos = Deadlines.NEVER;
    /** How the peer's NAT maps ports, from its last signal. */
    MappingBehaviour farMapping = MappingBehaviour.UNKNOWN;
    /** The peer's run that sent its last signal. */
    private long heardEpoch = -1;
    private long heardSequence = -1;
    /** The greatest run of all accepted signals. */
    private long greatestEpoch = -1;

    boolean isUnderWay() {
        return nextNanos != Deadlines.NEVER;
    }

    void end() {
        nextNanos = Deadlines.NEVER;
        unansweredNanos = Deadlines.NEVER;
        rounds = 0;
    }

    /**
     * Whether a signal is no repetition of an old one. A peer that lost its state while its clock was slow is in a run
     * with a smaller epoch. Only its own session proves this, because a third peer may have kept signals of earlier
     * runs.
     */
    boolean isNew(Frame.Signal signal, boolean isInOwnSession) {
        return signal.epoch() == heardEpoch
                ? signal.sequence() > heardSequence
                : isInOwnSession || signal.epoch() > greatestEpoch;
    }

    void heard(long nowNanos, Frame.Signal signal) {
        heardEpoch = signal.epoch();
        heardSequence = signal.sequence();
        greatestEpoch = Math.max(greatestEpoch, heardEpoch);
        heardNanos = nowNanos;
        unansweredNanos = Deadlines.NEVER;
        farMapping = signal.mapping();
    }

    /** Records that a round of signals is sent. */
    void roundSent(long nowNanos) {
        calledNanos = nowNanos;
        unansweredNanos = unansweredNanos == Deadlines.NEVER ? nowNanos : unansweredNanos;
        rounds++;
    }
}
