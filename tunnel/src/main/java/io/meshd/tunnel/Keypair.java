package io.meshd.tunnel;

import io.meshd.protocol.Endpoint;
import io.meshd.protocol.TransportHeader;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A session with its sending and receiving keys. Contains secrets; any thread.
 *
 * <p>Soon after a handshake between meshd nodes, the session gets {@linkplain #hybrid a second one} with hybrid keys.
 * Both have the same age and end together.
 */
final class Keypair {
    private static final long ASK_AGAIN_NANOS = WireGuardConstants.REKEY_TIMEOUT_NANOS;

    final Peer peer;
    final int localIndex;
    final boolean initiator;
    final long createdNanos;
    final Sealer sealer;
    final Opener opener;

    /** Source of the packet that confirmed this session, if the peer initiated it. */
    volatile @Nullable Endpoint confirmedVia;

    /** The address to which the response was sent; null if it was sent to several addresses, or if there was none. */
    volatile @Nullable Endpoint answeredTo;

    /** The session with hybrid keys that {@link HybridExchange} has added to this one. */
    private volatile @Nullable Keypair hybrid;
    /** Whether the peer is known to have these keys. */
    private volatile boolean shared;
    private @Nullable SessionSecret secret;

    private volatile boolean rekeyRequested;
    private volatile long rekeyRequestedNanos;
    private volatile boolean requestedOnReceive;

    /**
     * Creates a session.
     *
     * @param secret the secret for deriving hybrid keys; null for a session that has hybrid keys itself
     */
    Keypair(Peer peer, int localIndex, boolean initiator, long createdNanos, Sealer sealer, Opener opener,
            @Nullable SessionSecret secret) {
        this.peer = peer;
        this.localIndex = localIndex;
        this.initiator = initiator;
        this.createdNanos = createdNanos;
        this.sealer = sealer;
        this.opener = opener;
        this.secret = secret;
    }

    /** Returns the secret for deriving hybrid keys at the first call, then null. Node thread. */
    @Nullable
    SessionSecret takeSecret() {
        SessionSecret taken = secret;
        secret = null;
        return taken;
    }

    /** The session with hybrid keys, even if the peer does not have these keys yet. */
    @Nullable
    Keypair hybrid() {
        return hybrid;
    }

    void hybrid(Keypair made) {
        hybrid = made;
    }

    /** The session with hybrid keys if the peer has these keys. It is then used instead of this one. */
    @Nullable
    Keypair sharedHybrid() {
        Keypair inside = hybrid;
        return inside != null && inside.shared ? inside : null;
    }

    /** Notes that the peer has these keys: it has sent a message encrypted with them, or confirmed them. */
    void markShared() {
        if (!shared) {
            shared = true;
        }
    }

    /** Whether a new session is needed after a message was sent. Returns true at most once in 5 s. */
    boolean wantsRekeyAfterSend(long nowNanos) {
        boolean old = initiator && nowNanos - createdNanos >= WireGuardConstants.REKEY_AFTER_TIME_NANOS;
        Keypair inside = hybrid;
        boolean worn = sealer.needsRekey() || (inside != null && inside.sealer.needsRekey());
        if ((!old && !worn) || (rekeyRequested && nowNanos - rekeyRequestedNanos < ASK_AGAIN_NANOS)) {
            return false;
        }
        rekeyRequestedNanos = nowNanos;
        rekeyRequested = true;
        return true;
    }

    /** Whether a new session is needed after a message was received. Returns true only once. */
    boolean wantsRekeyAfterReceive(long nowNanos) {
        if (!initiator || requestedOnReceive || nowNanos - createdNanos < WireGuardConstants.REKEY_ON_RECEIVE_NANOS) {
            return false;
        }
        requestedOnReceive = true;
        return true;
    }

    boolean isExpired(long nowNanos) {
        return nowNanos - createdNanos >= WireGuardConstants.REJECT_AFTER_TIME_NANOS;
    }

    void wipe() {
        sealer.wipe();
        opener.wipe();
        SessionSecret left = secret;
        if (left != null) {
            left.wipe();
        }
    }

    /**
     * The sending half of a session: key and message counter. Contains secrets; any thread, each with its own cipher.
     *
     * <p>The counter is unsigned and never wraps: a sealer refuses messages from
     * {@link WireGuardConstants#REJECT_AFTER_MESSAGES} on. To exceed the remaining range, 8193 threads would have to call
     * it at the same moment.
     */
    static final class Sealer {
        private final SessionKey key;
        final int receiver;
        private final long createdNanos;
        final AtomicLong counter = new AtomicLong();
        /** Counter from which on messages are refused. */
        private volatile long rejectAfter;

        /**
         * Creates the sending half.
         *
         * @param key      owned by this object from now on
         * @param receiver the peer's receiver index
         */
        Sealer(SessionKey key, int receiver, long createdNanos) {
            this.key = key;
            this.receiver = receiver;
            this.createdNanos = createdNanos;
            this.rejectAfter = key.suite() == CipherSuite.AES_256_GCM
                    ? WireGuardConstants.GCM_MESSAGES
                    : WireGuardConstants.REJECT_AFTER_MESSAGES;
        }

        /** Whether the session can still send: it is not too old, below the limit of messages, and its key is not wiped. */
        boolean isUsable(long nowNanos) {
            return nowNanos - createdNanos < WireGuardConstants.REJECT_AFTER_TIME_NANOS && isBelowLimit(counter.get())
                    && !key.isDestroyed();
        }

        private boolean isBelowLimit(long count) {
            return Long.compareUnsigned(count, rejectAfter) < 0;
        }

        CipherSuite suite() {
            return key.suite();
        }

        /** Whether so many messages were sent that a new session should replace this one. */
        boolean needsRekey() {
            long limit = rejectAfter;
            return Long.compareUnsigned(counter.get(),
                    limit < 0 ? WireGuardConstants.REKEY_AFTER_MESSAGES : limit / 2) > 0;
        }

        /** Writes a complete data message at {@code outOffset}. Returns its length, or {@link TransportCipher#REFUSED}. */
        int seal(long nowNanos, TransportCipher cipher, byte[] inner, int offset, int length, int padding, byte[] out,
                int outOffset) {
            return seal(nowNanos, cipher, 0, inner, offset, length, padding, out, outOffset);
        }

        /** Does the same, and adds {@code mark} to the counter in the header and the nonce. */
        int seal(long nowNanos, TransportCipher cipher, long mark, byte[] inner, int offset, int length, int padding,
                byte[] out, int outOffset) {
            if (!isUsable(nowNanos)) {
                return TransportCipher.REFUSED;
            }
            if (length > WireGuardConstants.GCM_BYTES && rejectAfter == WireGuardConstants.GCM_MESSAGES) {
                // The limit for large messages is 32 times lower, so 32 earlier messages count as one large message.
                long sealed = counter.get();
                rejectAfter = sealed + WireGuardConstants.GCM_LARGE_MESSAGES
                        - sealed / (WireGuardConstants.GCM_MESSAGES / WireGuardConstants.GCM_LARGE_MESSAGES);
            }
            long mine = counter.getAndIncrement();
            if (!isBelowLimit(mine)) {
                return TransportCipher.REFUSED;
            }
            TransportHeader.write(out, outOffset, receiver, mine + mark);
            int sealed = cipher.seal(key, mine + mark, inner, offset, length, padding, out,
                    outOffset + TransportHeader.BYTES);
            return sealed < 0 ? sealed : TransportHeader.BYTES + sealed;
        }

        void wipe() {
            key.destroy();
        }
    }

    /** The receiving half of a session: key and replay window. Contains secrets; any thread, each with its own cipher. */
    static final class Opener {
        private final SessionKey key;
        private final long createdNanos;
        private final ReplayWindow window = new ReplayWindow();

        /** Creates the receiving half, which owns the key from now on. */
        Opener(SessionKey key, long createdNanos) {
            this.key = key;
            this.createdNanos = createdNanos;
        }

        /** Whether the session can still receive: it is not too old, and its key is not wiped. */
        boolean isUsable(long nowNanos) {
            return nowNanos - createdNanos < WireGuardConstants.REJECT_AFTER_TIME_NANOS && !key.isDestroyed();
        }

        /** Decrypts one message. Returns the plaintext's length, or {@link TransportCipher#REFUSED} if the tag is wrong. */
        int open(TransportCipher cipher, long counter, byte[] in, int offset, int length, byte[] out, int outOffset) {
            return cipher.open(key, counter, in, offset, length, out, outOffset);
        }

        /** Checks and records the counter of a message with a valid tag. */
        ReplayWindow.Verdict accept(long counter) {
            return window.accept(counter);
        }

        ReplayWindow window() {
            return window;
        }

        void wipe() {
            key.destroy();
        }
    }
}
