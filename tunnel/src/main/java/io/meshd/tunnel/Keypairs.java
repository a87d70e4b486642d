package io.meshd.tunnel;

import io.meshd.protocol.time.Deadlines;
import org.jspecify.annotations.Nullable;

/**
 * Holds the sessions with one peer: the current one for sending, the next one, which waits for its confirmation, and
 * two older ones that can still receive.
 *
 * <p>The node thread installs and expires sessions, and data-path threads confirm them. A lock protects the rotation.
 * Reading the current session needs no lock. WireGuard keeps one old session. The second one is for two initiations
 * that crossed: each side then sends with a different session until the next rekey.
 */
final class Keypairs {
    private final IndexTable indices;
    private volatile @Nullable Keypair current;
    private volatile @Nullable Keypair next;
    private @Nullable Keypair previous;
    private @Nullable Keypair older;
    /** The hybrid session of the previous current session. */
    private volatile @Nullable Keypair former;

    Keypairs(IndexTable indices) {
        this.indices = indices;
    }

    /** The session for sending, even if it is too old. */
    @Nullable
    Keypair current() {
        return current;
    }

    /**
     * Returns the keys to encrypt with: the hybrid keys of the current session as soon as the peer has them. Until
     * then, the hybrid keys of the previous session are used for a short time, so that a renewal sends nothing under
     * the weaker keys.
     */
    Keypair toSealWith(Keypair latest, long nowNanos) {
        Keypair hybrid = latest.sharedHybrid();
        if (hybrid != null) {
            return hybrid;
        }
        Keypair before = former;
        return before != null && nowNanos - latest.createdNanos < WireGuardConstants.FORMER_HYBRID_NANOS
                && before.sealer.isUsable(nowNanos) ? before : latest;
    }

    /** Whether there are hybrid keys of the previous session. */
    boolean hasFormer() {
        return former != null;
    }

    /** Discards the hybrid keys of the previous session, because the peer may have lost them. */
    void forgetFormer() {
        former = null;
    }

    /**
     * Adds hybrid keys to a session. If that session was discarded meanwhile, its hybrid keys are discarded as well.
     */
    synchronized void installHybrid(Keypair session, Keypair hybrid) {
        session.hybrid(hybrid);
        if (session != current && session != next && session != previous && session != older) {
            discardHybrid(session);
        }
    }

    /** Whether this session waits for its confirmation. Called for each packet. */
    boolean isNext(Keypair keypair) {
        return next == keypair;
    }

    /** Whether the peer has initiated a session in the last 5 s that waits for its confirmation. */
    boolean isConfirmationDue(long nowNanos) {
        Keypair waiting = next;
        return waiting != null && nowNanos - waiting.createdNanos < WireGuardConstants.REKEY_TIMEOUT_NANOS;
    }

    /**
     * Makes a session that this node initiated the current one. A session that waits for its confirmation can then only
     * receive.
     */
    synchronized void installInitiated(Keypair fresh) {
        remember(current);
        retire(current);
        retire(next);
        next = null;
        current = fresh;
    }

    /** Stores a session that the peer initiated. Nothing is sent with it until its first packet has arrived. */
    synchronized void installResponded(Keypair fresh) {
        discard(next);
        next = fresh;
    }

    /**
     * Makes the waiting session the current one. Returns false if it no longer waits, because another thread was
     * faster.
     */
    synchronized boolean confirm(Keypair keypair) {
        if (next != keypair) {
            return false;
        }
        remember(current);
        retire(current);
        current = keypair;
        next = null;
        return true;
    }

    private void remember(@Nullable Keypair replaced) {
        former = replaced == null ? null : replaced.sharedHybrid();
    }

    private void retire(@Nullable Keypair keypair) {
        if (keypair != null) {
            discard(older);
            older = previous;
            previous = keypair;
        }
    }

    /** Discards the sessions that are too old to receive. */
    synchronized void expire(long nowNanos) {
        current = unlessExpired(current, nowNanos);
        next = unlessExpired(next, nowNanos);
        previous = unlessExpired(previous, nowNanos);
        older = unlessExpired(older, nowNanos);
    }

    private @Nullable Keypair unlessExpired(@Nullable Keypair keypair, long nowNanos) {
        if (keypair != null && keypair.isExpired(nowNanos)) {
            discard(keypair);
            return null;
        }
        return keypair;
    }

    /** When the oldest session expires, or {@link Deadlines#NEVER} when there is none. */
    synchronized long nextExpiryNanos() {
        long earliest = Deadlines.earlier(expiryOf(current), expiryOf(next));
        return Deadlines.earlier(earliest, Deadlines.earlier(expiryOf(previous), expiryOf(older)));
    }

    private static long expiryOf(@Nullable Keypair keypair) {
        return keypair == null ? Deadlines.NEVER : keypair.createdNanos + WireGuardConstants.REJECT_AFTER_TIME_NANOS;
    }

    /** Whether the peer has used one of these sessions, so that it got the last handshake message. */
    synchronized boolean hasConfirmed() {
        return current != null || previous != null || older != null;
    }

    synchronized boolean isEmpty() {
        return current == null && next == null && previous == null && older == null;
    }

    synchronized void discardAll() {
        discardConfirmed();
        discard(next);
        next = null;
    }

    /** Discards all sessions except the one that waits for its confirmation. */
    synchronized void discardConfirmed() {
        discard(current);
        discard(previous);
        discard(older);
        current = null;
        previous = null;
        older = null;
    }

    private void discard(@Nullable Keypair keypair) {
        if (keypair != null) {
            indices.release(keypair.localIndex);
            keypair.wipe();
            discardHybrid(keypair);
        }
    }

    private void discardHybrid(Keypair session) {
        Keypair hybrid = session.hybrid();
        if (hybrid != null) {
            indices.release(hybrid.localIndex);
            hybrid.wipe();
            if (former == hybrid) {
                former = null;
            }
        }
    }
}
