package io.meshd.tunnel;

import static io.meshd.tunnel.WireGuardConstants.REKEY_ATTEMPT_TIME_NANOS;
import static io.meshd.tunnel.WireGuardConstants.REKEY_TIMEOUT_NANOS;
import static io.meshd.tunnel.WireGuardConstants.ZERO_KEYS_NANOS;

import io.meshd.identity.Bytes;
import io.meshd.identity.PresharedKey;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.HandshakeMessage.CookieReply;
import io.meshd.protocol.HandshakeMessage.Initiation;
import io.meshd.protocol.HandshakeMessage.Response;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.AmplificationLimit;
import io.meshd.protocol.time.DeadlineHeap;
import io.meshd.protocol.time.Deadlines;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs the handshakes, sessions and waiting packets of one peer (WireGuard paper, section 6). Node thread. */
final class PeerStateMachine extends DeadlineHeap.Member {
    private static final byte[] EMPTY = new byte[0];
    /**
     * Bytes by which an initiation raises the credit of its source, after the response has used its part: see
     * {@link AmplificationLimit}.
     */
    private static final int ANSWERED_BYTES = Initiation.BYTES - (Response.BYTES + 2) / 3;

    private final LocalNode local;
    private final Peer peer;
    private final CookieGenerator cookieGenerator;
    private final Initiator initiator;
    private final StagedPackets staged;
    private final Keepalives keepalives;
    final HybridExchange exchange;
    private final Deadlines<Timer> deadlines = new Deadlines<>(Timer.class);
    private final byte[] presharedKey = new byte[PresharedKey.BYTES];
    private final ReceivedInitiations received = new ReceivedInitiations();
    private List<Endpoint> configured = List.of();
    private byte @Nullable [] staticStatic;
    private boolean staticStaticKnown;
    private long attemptSinceNanos;
    /** Whether the handshake in progress is not repeated: see {@link #call} and {@link #verifyRefusedInitiator}. */
    private boolean isSingleTry;
    /** The handshake in progress replaces a session that works, because of its age. */
    private boolean renewsForAge;
    private long handshakeSentNanos = Deadlines.NEVER;
    private long startedOverNanos = Deadlines.NEVER;
    /** Time of the last handshake that began early because a stock peer had a new address. */
    private long earlyHandshakeNanos = Deadlines.NEVER;
    /** The session that the last response created. */
    private @Nullable Keypair responded;
    private boolean closed;

    /** The mac1 of the last initiation that was answered. Only {@link Responder} uses it. */
    @Nullable
    Bytes answeredMac1;

    private enum Timer {
        /** The initiation was not answered. */
        RETRANSMIT,
        /** More copies of the initiation are due. */
        COPIES,
        /** The oldest session is too old to receive. */
        EXPIRE_SESSION,
        /** There was no new session for so long that all secrets must be wiped. */
        ZERO_KEYS
    }

    PeerStateMachine(LocalNode local, Peer peer) {
        this.local = local;
        this.peer = peer;
        this.cookieGenerator = new CookieGenerator(peer.key(), peer.isStock());
        this.initiator = new Initiator(local, peer, cookieGenerator);
        this.staged = new StagedPackets(local, peer);
        this.keepalives = new Keepalives(local, peer.activity);
        this.exchange = new HybridExchange(local, peer, staged);
    }

    void apply(long nowNanos, PeerSettings settings) {
        PresharedKey key = settings.presharedKey();
        byte[] secret = key == null ? new byte[PresharedKey.BYTES] : key.copyOfSecret();
        System.arraycopy(secret, 0, presharedKey, 0, secret.length);
        Arrays.fill(secret, (byte) 0);
        keepalives.setPersistent(nowNanos, settings.persistentKeepaliveSeconds());
    }

    @Override
    public long nextDeadlineNanos() {
        return Deadlines.earlier(deadlines.next(), Deadlines.earlier(keepalives.nextNanos(), exchange.nextNanos()));
    }

    /** Sends an inner packet. Without a session, queues it and begins a handshake. */
    void stage(long nowNanos, byte[] inner, Outbox out) {
        if (closed) {
            return;
        }
        staged.stage(inner, out);
        if (!staged.flush(nowNanos, out)) {
            // A new packet extends the attempts to 90 s from now, as in WireGuard.
            attemptSinceNanos = nowNanos;
            initiateUnlessProbed(nowNanos, out);
            initiator.sendSpared(nowNanos, out);
            armCopies();
        }
    }

    /** Begins a handshake with all present endpoints of the peer, unless there is a session. */
    void connect(long nowNanos, Outbox out) {
        if (closed) {
            return;
        }
        requireSession(nowNanos);
        if (peer.hasSession(nowNanos)) {
            staged.flush(nowNanos, out);
        } else if (initiator.isInFlight()) {
            initiator.sendToNewEndpoints(nowNanos, out);
            armCopies();
        } else if (deadlines.isSet(Timer.RETRANSMIT)) {
            tryInitiation(nowNanos, out);
        } else {
            initiate(nowNanos, out);
        }
    }

    /** Sends one initiation to one endpoint, and does not repeat it. */
    void call(long nowNanos, Endpoint at, Outbox out) {
        if (closed || peer.hasSession(nowNanos)) {
            return;
        }
        if (isTooEarly(nowNanos) || (deadlines.isSet(Timer.RETRANSMIT) && !isSingleTry)) {
            initiator.sendOnce(nowNanos, at, out);
        } else {
            isSingleTry = true;
            renewsForAge = false;
            tryInitiation(nowNanos, at, out);
        }
    }

    void sendInitiationTo(long nowNanos, Endpoint at, Outbox out) {
        initiator.sendInitiationTo(nowNanos, at, out);
    }

    /** Begins a handshake with all present endpoints of the peer, even if there is a session. */
    void renew(long nowNanos, Outbox out) {
        if (!closed) {
            initiate(nowNanos, out);
            initiator.sendToNewEndpoints(nowNanos, out);
            armCopies();
        }
    }

    /**
     * Ends the sessions of the peer's previous run and begins a new handshake without delay. A session that waits for
     * its confirmation is kept: it may belong to the new run, and the peer would then use it.
     */
    void startOver(long nowNanos, Outbox out) {
        if (closed) {
            return;
        }
        if (!peer.keypairs.isEmpty()) {
            peer.keypairs.discardConfirmed();
            armExpiry();
            out.emit(new Event.SessionExpired(peer.key()));
        }
        initiator.abandon();
        deadlines.cancel(Timer.COPIES);
        if (peer.keypairs.isEmpty()) {
            deadlines.cancel(Timer.RETRANSMIT);
            // A peer can claim a restart as often as it likes. Only one claim in this time skips the delay between
            // handshakes.
            if (startedOverNanos == Deadlines.NEVER || nowNanos - startedOverNanos >= REKEY_TIMEOUT_NANOS) {
                startedOverNanos = nowNanos;
                handshakeSentNanos = Deadlines.NEVER;
            }
            initiate(nowNanos, out);
        } else {
            attemptSinceNanos = nowNanos;
            deadlines.set(Timer.RETRANSMIT, nowNanos + REKEY_TIMEOUT_NANOS + local.jitterNanos());
        }
    }

    // An attempt is in progress while its timer is set. A further reason for a session then changes nothing.
    private void initiate(long nowNanos, Outbox out) {
        renewsForAge = false;
        boolean wasSingle = isSingleTry;
        requireSession(nowNanos);
        if (!deadlines.isSet(Timer.RETRANSMIT)) {
            attemptSinceNanos = nowNanos;
            tryInitiation(nowNanos, out);
        } else if (wasSingle) {
            initiator.sendToNewEndpoints(nowNanos, out);
            armCopies();
        }
    }

    /** Notes that a session is needed. A handshake that was only a test becomes a full attempt. */
    private void requireSession(long nowNanos) {
        if (isSingleTry) {
            isSingleTry = false;
            attemptSinceNanos = nowNanos;
        }
    }

    /**
     * Tests who sent an initiation with the peer's key that was refused for its old timestamp. Either somebody replays
     * a recorded initiation, or the peer has lost its state and its clock is behind the timestamp that this node
     * remembers. Such a peer would be refused until its clock has caught up. One initiation to the peer decides this,
     * because only the peer itself can answer it.
     */
    void verifyRefusedInitiator(long nowNanos, Outbox out) {
        long heardNanos = peer.activity.lastHeardNanos();
        boolean hasWorkingSession = peer.hasSession(nowNanos) && heardNanos != Deadlines.NEVER
                && nowNanos - heardNanos < REKEY_TIMEOUT_NANOS;
        if (!hasWorkingSession && !deadlines.isSet(Timer.RETRANSMIT) && !isTooEarly(nowNanos)) {
            isSingleTry = true;
            renewsForAge = false;
            tryInitiation(nowNanos, out);
        }
    }

    private boolean isTooEarly(long nowNanos) {
        return handshakeSentNanos != Deadlines.NEVER && nowNanos - handshakeSentNanos < REKEY_TIMEOUT_NANOS;
    }

    // If only the address of a meshd peer is unproven, its session works, and path probes prove the address.
    private void initiateUnlessProbed(long nowNanos, Outbox out) {
        if (peer.isStock() || peer.unproven() == null || !peer.hasSession(nowNanos)) {
            initiate(nowNanos, out);
        }
    }

    private void tryInitiation(long nowNanos, Outbox out) {
        tryInitiation(nowNanos, null, out);
    }

    private void tryInitiation(long nowNanos, @Nullable Endpoint only, Outbox out) {
        if (isTooEarly(nowNanos)) {
            deadlines.set(Timer.RETRANSMIT, handshakeSentNanos + REKEY_TIMEOUT_NANOS + local.jitterNanos());
            return;
        }
        byte[] secret = staticStatic();
        if (secret != null && initiator.begin(nowNanos, secret, presharedKey, only, out)) {
            handshakeSentNanos = nowNanos;
        }
        armCopies();
        deadlines.set(Timer.RETRANSMIT, nowNanos + REKEY_TIMEOUT_NANOS + local.jitterNanos());
    }

    private void armCopies() {
        long atNanos = initiator.nextCopiesNanos();
        if (atNanos == Deadlines.NEVER) {
            deadlines.cancel(Timer.COPIES);
        } else {
            deadlines.set(Timer.COPIES, atNanos);
        }
    }

    /** The shared secret of both static keys, computed once. It is null if the peer's key is of low order. */
    byte @Nullable [] staticStatic() {
        if (!staticStaticKnown) {
            staticStatic = local.curve.agree(local.staticPrivate(), peer.key().bytes());
            staticStaticKnown = true;
        }
        return staticStatic;
    }

    /** Stores the secret that {@link #staticStatic()} would otherwise compute; takes ownership of the array. */
    void staticStatic(byte[] agreed) {
        staticStatic = agreed;
        staticStaticKnown = true;
    }

    /** Stores the configured endpoints. Returns whether they have changed. */
    boolean updateConfigured(List<Endpoint> endpoints) {
        boolean moved = !endpoints.equals(configured);
        configured = endpoints;
        return moved;
    }

    /** Returns why an authenticated initiation is refused for its timestamp or rate, or null if it is accepted. */
    @Nullable
    DropReason admitInitiation(long nowNanos, Tai64n timestamp) {
        return received.admit(nowNanos, timestamp);
    }

    /** Answers an accepted initiation. Returns the response without its MACs, or null if no answer is possible. */
    byte @Nullable [] respond(long nowNanos, NoiseResponder noise, int receiver, Endpoint from, Outbox out) {
        byte[] body = noise.writeResponse(local.ephemeralPrivate(), presharedKey, EMPTY);
        if (body == null) {
            return null;
        }
        IndexTable.Entry entry = local.indices.reserve(peer);
        SessionSecret secret = noise.state().exporter();
        SessionKey[] keys = noise.state().split();
        Keypair keypair = new Keypair(peer, entry.index, false, nowNanos,
                new Keypair.Sealer(keys[1], receiver, nowNanos),
                new Keypair.Opener(keys[0], nowNanos), secret);
        entry.keypair = keypair;
        keypair.answeredTo = from;
        responded = keypair;
        peer.keypairs.installResponded(keypair);
        peer.activity.received(nowNanos, Initiation.BYTES, false);
        peer.noteHeardFrom(nowNanos, from, ANSWERED_BYTES);
        byte[] response = Responder.encode(entry.index, receiver, body);
        send(nowNanos, response, from, out);
        peer.activity.sent(nowNanos, response.length, false);
        handshakeSentNanos = nowNanos;
        sessionDerived(nowNanos);
        yieldToPeer();
        return response;
    }

    // When two initiations cross, the one of the node with the smaller key continues, so that both sides end with the
    // same session. A stock peer always abandons its own initiation when it answers one, so this node continues.
    private void yieldToPeer() {
        if (!peer.isStock() && peer.key().compareTo(local.publicKey) < 0) {
            initiator.abandon();
            deadlines.cancel(Timer.COPIES);
        }
    }

    /** Sends a response again, to the address from which another copy of the initiation arrived. */
    void repeat(long nowNanos, byte[] response, Endpoint to, Outbox out) {
        if (responded != null && !to.equals(responded.answeredTo)) {
            responded.answeredTo = null;
        }
        send(nowNanos, response, to, out);
        peer.activity.repeated(response.length);
    }

    private void send(long nowNanos, byte[] response, Endpoint to, Outbox out) {
        byte[] datagram = response.clone();
        cookieGenerator.writeMacs(nowNanos, datagram, to);
        out.transmit(to, datagram, Tunnel.HANDSHAKE_TRAFFIC_CLASS);
    }

    /** Handles a response to this node's initiation. Returns why it is refused, or null. */
    @Nullable
    DropReason accept(long nowNanos, IndexTable.Entry entry, Response response, Endpoint from, Outbox out) {
        if (!initiator.isInFlight(entry)) {
            return peer.isStock() ? DropReason.REPLAY : DropReason.DUPLICATE;
        }
        boolean adopts = peer.endpoint() == null || !peer.hasSession(nowNanos);
        boolean proves = initiator.isProvenBy(from);
        Keypair keypair = initiator.accept(nowNanos, response);
        if (keypair == null) {
            return DropReason.MALFORMED;
        }
        peer.keypairs.installInitiated(keypair);
        if (!renewsForAge) {
            peer.keypairs.forgetFormer();
        }
        if (adopts) {
            peer.adopt(nowNanos, from, proves);
        }
        peer.noteHeardFrom(nowNanos, from, Response.BYTES);
        peer.proved(proves ? from : null);
        peer.activity.received(nowNanos, Response.BYTES, false);
        sessionDerived(nowNanos);
        // The responder may not send until a packet has arrived: a waiting one, or an empty one if none waits. With the
        // former keys in use it must come first, or the responder takes the hello for a repeated one.
        boolean hasFormer = peer.keypairs.hasFormer();
        if (hasFormer) {
            staged.keepalive(nowNanos, keypair, out);
        }
        handshakeComplete(nowNanos, from, true, out);
        if (hasFormer) {
            staged.flush(nowNanos, out);
        } else {
            staged.flushOrKeepalive(nowNanos, out);
        }
        exchange.begin(nowNanos, keypair, out);
        return null;
    }

    /** Handles a cookie reply. Returns false if it does not answer a message of this node. */
    boolean accept(long nowNanos, IndexTable.Entry entry, CookieReply reply, Endpoint from, Outbox out) {
        if (!cookieGenerator.accept(nowNanos, reply, from)) {
            return false;
        }
        if (initiator.isInFlight(entry)) {
            initiator.sendWithCookie(nowNanos, from, out);
        }
        return true;
    }

    private void sessionDerived(long nowNanos) {
        deadlines.set(Timer.ZERO_KEYS, nowNanos + ZERO_KEYS_NANOS);
        armExpiry();
    }

    private void armExpiry() {
        long atNanos = peer.keypairs.nextExpiryNanos();
        if (atNanos == Deadlines.NEVER) {
            deadlines.cancel(Timer.EXPIRE_SESSION);
        } else {
            deadlines.set(Timer.EXPIRE_SESSION, atNanos);
        }
    }

    private void handshakeComplete(long nowNanos, Endpoint via, boolean asInitiator, Outbox out) {
        isSingleTry = false;
        initiator.abandon();
        deadlines.cancel(Timer.RETRANSMIT);
        deadlines.cancel(Timer.COPIES);
        peer.setLastHandshakeNanos(nowNanos);
        out.emit(new Event.SessionEstablished(peer.key(), via, asInitiator));
    }

    /** Handles what data-path threads have noted since the last call. */
    void collect(long nowNanos, Outbox out) {
        if (closed) {
            return;
        }
        Keypair confirmed = peer.confirmed;
        if (confirmed != null) {
            peer.confirmed = null;
            Endpoint via = confirmed.confirmedVia;
            if (via != null) {
                handshakeComplete(nowNanos, via, false, out);
            }
            staged.flush(nowNanos, out);
        }
        for (Endpoint from = peer.takeHeardFrom(); from != null; from = peer.takeHeardFrom()) {
            out.emit(new Event.HeardFrom(peer.key(), from));
        }
        if (peer.isStock()) {
            verifyNewAddress(nowNanos, out);
        }
        if (peer.wantsRekey) {
            peer.wantsRekey = false;
            boolean isFirstReason = !deadlines.isSet(Timer.RETRANSMIT);
            initiate(nowNanos, out);
            renewsForAge = isFirstReason;
        }
        keepalives.watch(nowNanos);
    }

    /**
     * Sends an initiation to a stock peer at its new address. Such a peer does not answer path probes, but its response
     * proves the address. This does not wait until 5 s after the last handshake, unless the peer changes its address
     * again and again.
     */
    private void verifyNewAddress(long nowNanos, Outbox out) {
        AmplificationLimit credit = peer.unproven();
        // A handshake that the peer has begun proves the address as well.
        if (credit == null || credit == peer.asked || !credit.covers(Initiation.BYTES) || !peer.hasSession(nowNanos)
                || peer.keypairs.isConfirmationDue(nowNanos)) {
            return;
        }
        peer.asked = credit;
        if (earlyHandshakeNanos == Deadlines.NEVER || nowNanos - earlyHandshakeNanos >= REKEY_TIMEOUT_NANOS) {
            earlyHandshakeNanos = nowNanos;
            handshakeSentNanos = Deadlines.NEVER;
            deadlines.cancel(Timer.RETRANSMIT);
        }
        initiate(nowNanos, out);
    }

    /** Handles all timers that have expired. */
    void handleTimeout(long nowNanos, Outbox out) {
        if (deadlines.expire(Timer.EXPIRE_SESSION, nowNanos)) {
            expireSessions(nowNanos, out);
        }
        if (deadlines.expire(Timer.ZERO_KEYS, nowNanos)) {
            zeroKeys(out);
        }
        if (deadlines.expire(Timer.RETRANSMIT, nowNanos)) {
            retry(nowNanos, out);
        }
        if (deadlines.expire(Timer.COPIES, nowNanos)) {
            initiator.sendCopies(nowNanos, out);
            armCopies();
        }
        if (Deadlines.isDue(exchange.nextNanos(), nowNanos)) {
            exchange.handleTimeout(nowNanos, out);
        }
        if (keepalives.expireAnswer(nowNanos)) {
            initiate(nowNanos, out);
        }
        keepalives.handleTimeout(nowNanos, () -> sendKeepalive(nowNanos, out));
        collect(nowNanos, out);
    }

    private void retry(long nowNanos, Outbox out) {
        if (isSingleTry) {
            isSingleTry = false;
            initiator.abandon();
            deadlines.cancel(Timer.COPIES);
            return;
        }
        if (peer.isSparing && initiator.isInFlight() && nowNanos - handshakeSentNanos < 2 * REKEY_TIMEOUT_NANOS) {
            deadlines.set(Timer.RETRANSMIT, nowNanos + REKEY_TIMEOUT_NANOS + local.jitterNanos());
            return;
        }
        if (nowNanos - attemptSinceNanos < REKEY_ATTEMPT_TIME_NANOS) {
            tryInitiation(nowNanos, out);
            return;
        }
        initiator.abandon();
        deadlines.cancel(Timer.COPIES);
        keepalives.cancelPassive();
        staged.drop(out);
        deadlines.setIfUnset(Timer.ZERO_KEYS, nowNanos + ZERO_KEYS_NANOS);
        out.emit(new Event.HandshakeGaveUp(peer.key()));
    }

    private void sendKeepalive(long nowNanos, Outbox out) {
        if (!staged.flushOrKeepalive(nowNanos, out)) {
            initiateUnlessProbed(nowNanos, out);
        }
    }

    private void expireSessions(long nowNanos, Outbox out) {
        boolean wasConfirmed = peer.keypairs.hasConfirmed();
        peer.keypairs.expire(nowNanos);
        armExpiry();
        // If this node's packets no longer reach the peer, it may begin one handshake after the other. The session that
        // waits for its confirmation does not count then.
        if (peer.keypairs.isEmpty() || (wasConfirmed && !peer.keypairs.hasConfirmed())) {
            out.emit(new Event.SessionExpired(peer.key()));
        }
    }

    /** Ends all sessions and the handshake in progress. */
    void forgetSessions(Outbox out) {
        zeroKeys(out);
    }

    private void zeroKeys(Outbox out) {
        if (!peer.keypairs.isEmpty()) {
            peer.keypairs.discardAll();
            out.emit(new Event.SessionExpired(peer.key()));
        }
        initiator.abandon();
        exchange.close();
        deadlines.cancel(Timer.EXPIRE_SESSION);
        deadlines.cancel(Timer.COPIES);
    }

    /** The greatest timestamp that this node may have sent to the peer. */
    Tai64n lastTimestamp() {
        return initiator.lastTimestamp();
    }

    /** Wipes all secrets and stops this state machine for good. */
    void close() {
        closed = true;
        deadlines.cancelAll();
        keepalives.close();
        initiator.abandon();
        exchange.close();
        peer.keypairs.discardAll();
        staged.clear();
        Arrays.fill(presharedKey, (byte) 0);
        if (staticStatic != null) {
            Arrays.fill(staticStatic, (byte) 0);
        }
    }
}
