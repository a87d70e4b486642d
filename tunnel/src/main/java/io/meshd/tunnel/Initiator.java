package io.meshd.tunnel;

import io.meshd.identity.Bytes;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.HandshakeMessage.Initiation;
import io.meshd.protocol.HandshakeMessage.Response;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the handshakes that this node initiates with one peer. Node thread. At most one initiation is in flight, because
 * only one ephemeral key may be in use (WireGuard's rule "one initiation in 5 s").
 *
 * <p>A meshd peer gets the same bytes up to mac2 at every endpoint, several times. So the best working path answers
 * first, and the copies open NATs on the way. A stock peer gets the initiation once.
 */
final class Initiator {
    private static final long[] COPIES_AFTER_NANOS = {TimeUnit.MILLISECONDS.toNanos(100),
            TimeUnit.MILLISECONDS.toNanos(300), TimeUnit.MILLISECONDS.toNanos(700),
            TimeUnit.MILLISECONDS.toNanos(1500)};

    private static final int UNANSWERED_MAX = 3;
    private static final long CLOCK_STEP_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LocalNode local;
    private final Peer peer;
    private final CookieGenerator cookieGenerator;
    private Tai64n lastTimestamp = Tai64n.NONE;
    private @Nullable InFlight inFlight;
    /** A handshake that the peer began says nothing about this node's timestamps. */
    private boolean wasAnswered;
    private long unanswered;
    private @Nullable Long skippedAtOffset;

    /** An initiation that waits for its response. */
    private static final class InFlight {
        final NoiseInitiator noise;
        final byte[] presharedKey;
        final IndexTable.Entry entry;
        final byte[] message;
        final Set<Endpoint> offered = new LinkedHashSet<>();
        /** The addresses to which it was sent. One can differ from the endpoint if that may not get more bytes yet. */
        final Set<Endpoint> sentTo = new LinkedHashSet<>();
        /** The reached addresses that were not proven to be the peer's when it was sent. */
        final Set<Endpoint> unproven = new LinkedHashSet<>();
        final Set<Endpoint> sentWithCookie = new LinkedHashSet<>();
        long firstRoundNanos;
        int copies;
        /** Whether it was sent without copies; see {@link Peer#setSparing}. */
        boolean isSpared;

        InFlight(NoiseInitiator noise, byte[] presharedKey, IndexTable.Entry entry, byte[] message) {
            this.noise = noise;
            this.presharedKey = presharedKey;
            this.entry = entry;
            this.message = message;
        }

        void wipe() {
            noise.wipe();
            Arrays.fill(presharedKey, (byte) 0);
        }
    }

    Initiator(LocalNode local, Peer peer, CookieGenerator cookieGenerator) {
        this.local = local;
        this.peer = peer;
        this.cookieGenerator = cookieGenerator;
    }

    /**
     * Replaces the initiation in flight by a new one and sends it.
     *
     * @param staticStatic the shared secret of both static keys
     * @param presharedKey the key's bytes, or zeros; copied, so that a later change does not affect this handshake
     * @param only         the one endpoint that gets it, without copies; null for all
     * @return false if nothing was sent, because the peer has no endpoint or its key is of low order
     */
    boolean begin(long nowNanos, byte[] staticStatic, byte[] presharedKey, @Nullable Endpoint only, Outbox out) {
        abandon();
        if (only == null && endpoints().isEmpty()) {
            return false;
        }
        boolean isFirst = lastTimestamp.equals(Tai64n.NONE) && peer.lastHandshakeNanos() == Deadlines.NEVER;
        if (!wasAnswered) {
            skipAheadIfUnanswered(nowNanos);
        }
        lastTimestamp = local.timestamps.next(nowNanos, lastTimestamp, out);
        byte[] responder = peer.key().bytes();
        NoiseInitiator noise = new NoiseInitiator(local.curve, LocalNode.handshakeState(), local.ephemeralPrivate(),
                responder);
        byte[] body = noise.writeInitiation(local.publicKey.bytes(), responder, staticStatic, lastTimestamp.bytes());
        if (body == null) {
            noise.wipe();
            return false;
        }
        IndexTable.Entry entry = local.indices.reserve(peer);
        InFlight flight = new InFlight(noise, presharedKey.clone(), entry, encode(entry.index, body));
        inFlight = flight;
        if (only == null) {
            flight.isSpared = peer.isSparing && !isFirst;
            sendFirstRound(nowNanos, out);
        } else {
            flight.copies = COPIES_AFTER_NANOS.length;
            sendOnce(nowNanos, only, out);
        }
        return true;
    }

    /**
     * A peer is silent about an old timestamp, and this host may come from a backup that lacks the reserve of a later
     * crash. Each skip is a write to the disk, so there is one for each setting of the clock.
     */
    private void skipAheadIfUnanswered(long nowNanos) {
        long offset = local.timestamps.wallClockOffsetNanos();
        if (++unanswered > UNANSWERED_MAX && (skippedAtOffset == null || offset - skippedAtOffset > CLOCK_STEP_NANOS)) {
            skippedAtOffset = offset;
            lastTimestamp = Tai64n.latest(lastTimestamp, local.timestamps.beyondEarlierRuns(nowNanos));
        }
    }

    private static byte[] encode(int sender, byte[] body) {
        Bytes mac = Bytes.copyOf(new byte[Initiation.MAC_BYTES]);
        int timestampOffset = Initiation.KEY_BYTES + Initiation.STATIC_BYTES;
        return new Initiation(sender, Bytes.copyOf(body, 0, Initiation.KEY_BYTES),
                Bytes.copyOf(body, Initiation.KEY_BYTES, Initiation.STATIC_BYTES),
                Bytes.copyOf(body, timestampOffset, Initiation.TIMESTAMP_BYTES), mac, mac).encode();
    }

    private Set<Endpoint> endpoints() {
        Set<Endpoint> endpoints = new LinkedHashSet<>();
        Endpoint chosen = peer.endpoint();
        if (chosen != null) {
            endpoints.add(chosen);
        }
        endpoints.addAll(peer.otherEndpoints());
        return endpoints;
    }

    /** Sends the initiation in flight to all endpoints again if there are new ones. */
    void sendToNewEndpoints(long nowNanos, Outbox out) {
        InFlight flight = inFlight;
        if (flight != null && !flight.offered.containsAll(endpoints())) {
            sendFirstRound(nowNanos, out);
        }
    }

    /** Sends the copies that were spared, if packets need the peer by now. */
    void sendSpared(long nowNanos, Outbox out) {
        InFlight flight = inFlight;
        if (flight != null && flight.isSpared && !peer.isSparing) {
            flight.isSpared = false;
            sendFirstRound(nowNanos, out);
        }
    }

    private void sendFirstRound(long nowNanos, Outbox out) {
        InFlight flight = inFlight;
        if (flight != null) {
            flight.firstRoundNanos = nowNanos;
            flight.copies = flight.isSpared ? COPIES_AFTER_NANOS.length : 0;
            sendToAll(nowNanos, flight, out);
        }
    }

    /** Sends the initiation in flight to one endpoint. A later round to all of them does not count that. */
    void sendOnce(long nowNanos, Endpoint to, Outbox out) {
        InFlight flight = inFlight;
        if (flight != null) {
            send(nowNanos, flight, to, out);
        }
    }

    /** Sends the next round of copies. */
    void sendCopies(long nowNanos, Outbox out) {
        InFlight flight = inFlight;
        if (flight != null) {
            flight.copies++;
            sendToAll(nowNanos, flight, out);
        }
    }

    /** Time at which the next round of copies is due, or {@link Deadlines#NEVER}. */
    long nextCopiesNanos() {
        InFlight flight = inFlight;
        return flight == null || peer.isStock() || flight.copies >= COPIES_AFTER_NANOS.length
                ? Deadlines.NEVER
                : flight.firstRoundNanos + COPIES_AFTER_NANOS[flight.copies];
    }

    private void sendToAll(long nowNanos, InFlight flight, Outbox out) {
        for (Endpoint to : endpoints()) {
            flight.offered.add(to);
            send(nowNanos, flight, to, out);
        }
    }

    private void send(long nowNanos, InFlight flight, Endpoint endpoint, Outbox out) {
        byte[] datagram = flight.message.clone();
        boolean isUnproven = peer.credit(endpoint) != null;
        Endpoint to = peer.wayTo(endpoint, datagram.length);
        if (to == null) {
            return;
        }
        if (isUnproven && to.equals(endpoint)) {
            flight.unproven.add(to);
        }
        cookieGenerator.writeMacs(nowNanos, datagram, to);
        if (flight.sentTo.isEmpty()) {
            peer.activity.sent(nowNanos, datagram.length, false);
        } else {
            peer.activity.repeated(datagram.length);
        }
        flight.sentTo.add(to);
        out.transmit(to, datagram, Tunnel.HANDSHAKE_TRAFFIC_CLASS);
    }

    /**
     * Sends the initiation in flight again, now with the cookie from the peer's reply, once for each endpoint of a
     * meshd peer. The peer did not handle the first copy, so this is no second handshake.
     */
    void sendWithCookie(long nowNanos, Endpoint to, Outbox out) {
        InFlight flight = inFlight;
        if (flight != null && !peer.isStock() && flight.sentTo.contains(to) && flight.sentWithCookie.add(to)) {
            send(nowNanos, flight, to, out);
        }
    }

    /** Sends the initiation in flight, if there is one, to an address that is not yet an endpoint of the peer. */
    void sendInitiationTo(long nowNanos, Endpoint to, Outbox out) {
        InFlight flight = inFlight;
        if (flight != null && !peer.isStock()) {
            byte[] datagram = flight.message.clone();
            cookieGenerator.writeMacs(nowNanos, datagram, to);
            peer.activity.repeated(datagram.length);
            flight.sentTo.add(to);
            out.transmit(to, datagram, Tunnel.HANDSHAKE_TRAFFIC_CLASS);
        }
    }

    /**
     * Whether a response from this address to the initiation in flight proves that datagrams sent there arrive. The
     * initiation must have been sent there, and either to no other address, or the address must not be one of the
     * unproven ones. Otherwise the peer may have received it at another address, and the source of its response may
     * have been changed on the way.
     */
    boolean isProvenBy(Endpoint from) {
        InFlight flight = inFlight;
        return flight != null && flight.sentTo.contains(from)
                && (flight.sentTo.size() == 1 || !flight.unproven.contains(from));
    }

    /** Whether the entry belongs to the initiation in flight. */
    boolean isInFlight(IndexTable.Entry entry) {
        InFlight flight = inFlight;
        return flight != null && flight.entry == entry;
    }

    boolean isInFlight() {
        return inFlight != null;
    }

    /**
     * Creates the session from a response. Returns null if the response does not match the initiation in flight, which
     * then continues.
     */
    @Nullable
    Keypair accept(long nowNanos, Response response) {
        InFlight flight = inFlight;
        if (flight == null) {
            return null;
        }
        SymmetricState done = flight.noise.readResponse(local.staticPrivate(), flight.presharedKey,
                response.ephemeral().toArray(), response.encryptedEmpty().toArray());
        if (done == null) {
            return null;
        }
        SessionSecret secret = done.exporter();
        SessionKey[] keys = done.split();
        Keypair keypair = new Keypair(peer, flight.entry.index, true, nowNanos,
                new Keypair.Sealer(keys[0], response.sender(), nowNanos), new Keypair.Opener(keys[1], nowNanos),
                secret);
        flight.entry.keypair = keypair;
        wasAnswered = true;
        flight.wipe();
        inFlight = null;
        return keypair;
    }

    /** Discards the initiation in flight. */
    void abandon() {
        InFlight flight = inFlight;
        if (flight != null) {
            local.indices.release(flight.entry.index);
            flight.wipe();
            inFlight = null;
        }
    }

    /** The greatest timestamp that this node may have sent to the peer. */
    Tai64n lastTimestamp() {
        return lastTimestamp;
    }
}
