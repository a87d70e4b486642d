package io.meshd.tunnel;

import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.HandshakeMessage;
import io.meshd.protocol.HandshakeMessage.CookieReply;
import io.meshd.protocol.HandshakeMessage.Initiation;
import io.meshd.protocol.HandshakeMessage.Response;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.DeadlineHeap;
import io.meshd.protocol.time.Deadlines;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs WireGuard for all peers of one node: handshakes, sessions and timers (WireGuard paper). It does no I/O. The
 * messages have the format of {@code Noise_IKpsk2_25519_ChaChaPoly_BLAKE2s}.
 *
 * <p>All methods belong to the node thread, unless they say otherwise. Data messages do not pass through this class:
 * see {@link DataPath}. Handshake messages are first checked by the {@link HandshakeFilter}. Times are nanoseconds of a
 * clock that also counts while the host is suspended, so that sessions age in that time.
 */
public final class Tunnel {
    /** TOS byte of handshake messages: AF41, as stock WireGuard marks them. */
    public static final int HANDSHAKE_TRAFFIC_CLASS = 0x88;
    /** Maximum number of peers, as in wireguard-go. */
    public static final int PEERS_MAX = 65_536;

    private final LocalNode local;
    private final Map<TunnelKey, Peer> peers = new LinkedHashMap<>();
    private final Collection<Peer> peersView = Collections.unmodifiableCollection(peers.values());
    private final DeadlineHeap<PeerStateMachine> deadlines = new DeadlineHeap<>();
    private final HandshakeFilter handshakeFilter;
    private final Responder responder;

    /**
     * Creates a node without peers.
     *
     * @param key                  this node's static key, copied and kept until {@link #shutdown}
     * @param random               source of ephemeral keys, indices, nonces and jitter. It must be cryptographically
     *                             strong, except in tests, and safe for all threads that use the
     *                             {@link HandshakeFilter}.
     * @param timestampFloor       the ceiling of the last {@link Event.TimestampReserved} before the node stopped, or
     *                             {@link Tai64n#NONE}
     * @param wallClockOffsetNanos difference between nanoseconds since 1970 and {@code nowNanos}
     */
    public Tunnel(TunnelPrivateKey key, RandomGenerator random, Tai64n timestampFloor, long wallClockOffsetNanos) {
        this(key, random, timestampFloor, wallClockOffsetNanos, PacketCiphers.ofJdk());
    }

    /** Creates a node without peers that uses other ciphers than the JDK's. */
    public Tunnel(TunnelPrivateKey key, RandomGenerator random, Tai64n timestampFloor, long wallClockOffsetNanos,
            PacketCiphers ciphers) {
        this.local = new LocalNode(key, random, new TimestampClock(timestampFloor, wallClockOffsetNanos), ciphers);
        this.handshakeFilter = new HandshakeFilter(key.publicKey(), local.indices, random);
        this.responder = new Responder(local, peers);
    }

    /** Adjusts to a changed wall clock. Timestamps of handshakes never decrease, whatever the offset. */
    public void setWallClockOffsetNanos(long offsetNanos) {
        local.timestamps.setWallClockOffsetNanos(offsetNanos);
    }

    /** Gives back the reserved timestamps that were not used, because the node is about to stop. */
    public void releaseTimestamps(Outbox out) {
        local.timestamps.releaseReserve(out);
    }

    /** This node's static public key. */
    public TunnelKey publicKey() {
        return local.publicKey;
    }

    /**
     * Enables hybrid keys (X25519 and ML-KEM-768) with meshd peers that support them. Must be called before the first
     * session.
     */
    public void offerHybridKeys() {
        local.offersHybridKeys = true;
    }

    /** Handles a peer's offer of hybrid keys. Returns false if it matches no session with this peer. */
    public boolean handle(long nowNanos, Peer peer, Frame.HybridOffer offer, Outbox out) {
        boolean known = peer.machine.exchange.handle(nowNanos, offer, out);
        collectFrom(nowNanos, peer, out);
        return known;
    }

    /** Handles the answer to an offer of hybrid keys. Returns false if it matches no offer, or is wrong. */
    public boolean handle(long nowNanos, Peer peer, Frame.HybridAnswer answer, Outbox out) {
        boolean known = peer.machine.exchange.handle(nowNanos, answer, out);
        collectFrom(nowNanos, peer, out);
        return known;
    }

    /** Creates the {@link DataPath} of one more thread, which owns it. */
    public DataPath newDataPath() {
        return new DataPath(local.indices, local.ciphers);
    }

    /**
     * The filter that threads with sockets must call before they pass a handshake message to {@link #handleAdmitted}.
     */
    public HandshakeFilter handshakeFilter() {
        return handshakeFilter;
    }

    /**
     * Adds a peer. If it has a persistent keepalive, its first handshake is due at once.
     *
     * @throws IllegalArgumentException if the key is this node's own, or belongs to a peer already
     * @throws IllegalStateException    if there are {@link #PEERS_MAX} peers
     */
    public Peer add(long nowNanos, PeerSettings settings) {
        if (settings.key().equals(local.publicKey)) {
            throw new IllegalArgumentException("a node is not its own peer");
        }
        if (peers.containsKey(settings.key())) {
            throw new IllegalArgumentException("already a peer: " + settings.key());
        }
        if (peers.size() >= PEERS_MAX) {
            throw new IllegalStateException("no more than " + PEERS_MAX + " peers");
        }
        Peer peer = new Peer(local, settings);
        peers.put(peer.key(), peer);
        responder.refusedKeys.remove(peer.key());
        applyEndpoints(peer, settings);
        peer.machine.apply(nowNanos, settings);
        deadlines.update(peer.machine);
        return peer;
    }

    private static void applyEndpoints(Peer peer, PeerSettings settings) {
        List<Endpoint> endpoints = settings.endpoints();
        if (peer.machine.updateConfigured(endpoints) && !endpoints.isEmpty()) {
            peer.setPaths(endpoints.getFirst(), endpoints.subList(1, endpoints.size()));
        }
    }

    /**
     * Applies changed settings. The present session continues; a new preshared key is used from the next handshake on.
     * A stock peer moves to the first endpoint if the configured endpoints have changed. The paths of a meshd peer do
     * not change.
     *
     * @throws IllegalArgumentException if the key or the kind of peer differs: remove the peer and add it again
     */
    public void update(long nowNanos, Peer peer, PeerSettings settings) {
        if (!settings.key().equals(peer.key()) || settings.stock() != peer.isStock()) {
            throw new IllegalArgumentException("key and kind of a peer do not change");
        }
        if (peers.get(peer.key()) != peer) {
            return;
        }
        if (peer.isStock()) {
            applyEndpoints(peer, settings);
        }
        peer.machine.apply(nowNanos, settings);
        deadlines.update(peer.machine);
    }

    /** Removes a peer and wipes all its keys. None of its packets is accepted from now on. */
    public void remove(Peer peer) {
        if (peers.get(peer.key()) == peer) {
            peers.remove(peer.key());
            deadlines.remove(peer.machine);
            responder.forget(peer);
            peer.machine.close();
            local.timestamps.raiseFloor(peer.machine.lastTimestamp());
        }
    }

    /** Ends the sessions with a peer and allows no new one until the given time, whichever side asks for it. */
    public void suspend(long nowNanos, Peer peer, long untilNanos, Outbox out) {
        peer.ignoreUntil(untilNanos);
        if (peers.get(peer.key()) == peer) {
            peer.machine.forgetSessions(out);
            collectFrom(nowNanos, peer, out);
        }
    }

    /**
     * Sets the object that decides about initiators that are not peers. With null, the initial value, they get no
     * response.
     */
    public void strangers(@Nullable UnknownInitiators decider) {
        responder.setUnknownInitiators(decider);
    }

    /** When a handshake was last refused whose key has not become a peer since. */
    public OptionalLong lastRefusedNanos() {
        return responder.refusedKeys.lastNanos();
    }

    /** The peer with this key, or null. */
    public @Nullable Peer peer(TunnelKey key) {
        return peers.get(key);
    }

    /** All peers, in the order in which they were added: a live view. */
    public Collection<Peer> peers() {
        return peersView;
    }

    /**
     * Checks a handshake message with the {@link HandshakeFilter} and handles it if it passes, for callers with a
     * single thread. An invalid message gets no response and causes an {@link Event.Dropped}.
     *
     * @param datagram  the whole message; neither kept nor changed
     * @param underLoad see {@link HandshakeFilter#refuse}
     */
    public void handle(long nowNanos, byte[] datagram, Endpoint from, boolean underLoad, Outbox out) {
        DropReason refused = handshakeFilter.refuse(nowNanos, datagram, 0, datagram.length, from, underLoad,
                (to, reply) -> out.transmit(to, reply, HANDSHAKE_TRAFFIC_CLASS));
        if (refused == null) {
            handleAdmitted(nowNanos, datagram, from, out);
        } else {
            out.emit(new Event.Dropped(refused));
            collect(nowNanos, out);
        }
    }

    /**
     * Handles a handshake message that has passed the {@link #handshakeFilter}. If it is invalid for another reason, it
     * gets no response and causes an {@link Event.Dropped}.
     *
     * @param datagram the whole message; neither kept nor changed
     */
    public void handleAdmitted(long nowNanos, byte[] datagram, Endpoint from, Outbox out) {
        DropReason refused = switch (HandshakeMessage.parse(datagram)) {
            case null -> DropReason.MALFORMED;
            case Initiation initiation -> handle(nowNanos, initiation, datagram, from, out);
            case Response response -> handle(nowNanos, response, from, out);
            case CookieReply reply -> handle(nowNanos, reply, from, out);
        };
        if (refused != null) {
            out.emit(new Event.Dropped(refused));
        }
        collect(nowNanos, out);
    }

    private @Nullable DropReason handle(long nowNanos, Initiation initiation, byte[] datagram, Endpoint from,
            Outbox out) {
        Responder.Outcome outcome = responder.handle(nowNanos, initiation, datagram, from, out);
        collectFrom(nowNanos, outcome.peer(), out);
        return outcome.refused();
    }

    private @Nullable DropReason handle(long nowNanos, Response response, Endpoint from, Outbox out) {
        IndexTable.Entry entry = local.indices.find(response.receiver());
        if (entry == null) {
            return DropReason.NO_SESSION;
        }
        if (isFromWrongRelayChannel(from, entry.peer.key())) {
            return DropReason.UNAUTHORIZED_PEER;
        }
        if (entry.peer.isIgnored(nowNanos)) {
            return DropReason.RATE_LIMITED;
        }
        DropReason refused = entry.peer.machine.accept(nowNanos, entry, response, from, out);
        collectFrom(nowNanos, entry.peer, out);
        return refused;
    }

    /**
     * Whether a relay delivered this message on the channel of a peer that did not send it. Such a message must be
     * ignored.
     */
    static boolean isFromWrongRelayChannel(Endpoint from, TunnelKey of) {
        return from instanceof Endpoint.Relayed(var _, PublicKey far) && !far.tunnelKey().equals(of);
    }

    private @Nullable DropReason handle(long nowNanos, CookieReply reply, Endpoint from, Outbox out) {
        IndexTable.Entry entry = local.indices.find(reply.receiver());
        if (entry == null) {
            return DropReason.NO_SESSION;
        }
        boolean accepted = entry.peer.machine.accept(nowNanos, entry, reply, from, out);
        collectFrom(nowNanos, entry.peer, out);
        return accepted ? null : DropReason.MALFORMED;
    }

    /** Begins a handshake with a peer if there is no session. If there is one, sends the waiting packets. */
    public void connect(long nowNanos, Peer peer, Outbox out) {
        peer.machine.connect(nowNanos, out);
        collectFrom(nowNanos, peer, out);
        collect(nowNanos, out);
    }

    /** Tries once whether a peer without a session is at an endpoint. This costs one datagram. */
    public void call(long nowNanos, Peer peer, Endpoint at, Outbox out) {
        peer.machine.call(nowNanos, at, out);
        collectFrom(nowNanos, peer, out);
    }

    /**
     * Sends the current initiation to one more address, to open or pass a NAT there. Does nothing if no handshake is in
     * progress. This does not count as a second handshake.
     */
    public void punch(long nowNanos, Peer peer, Endpoint at, Outbox out) {
        peer.machine.sendInitiationTo(nowNanos, at, out);
    }

    /**
     * Begins a handshake even if there is a session, for a peer that seems to have lost its side. It begins five
     * seconds after the last handshake at the earliest.
     */
    public void renew(long nowNanos, Peer peer, Outbox out) {
        peer.machine.renew(nowNanos, out);
        collectFrom(nowNanos, peer, out);
        collect(nowNanos, out);
    }

    /**
     * Ends the sessions with a peer that has restarted and therefore lost them, and begins a new handshake at once.
     * Packets wait until it is complete. Call it once for each run of the peer, when the peer has proved that it has
     * restarted.
     */
    public void startOver(long nowNanos, Peer peer, Outbox out) {
        peer.machine.startOver(nowNanos, out);
        collectFrom(nowNanos, peer, out);
        collect(nowNanos, out);
    }

    /**
     * Sends an inner packet or frame, or queues it and begins a handshake if there is no session. At most 128 packets
     * wait for a peer; the oldest are dropped first.
     *
     * @param inner owned by the tunnel from now on
     */
    public void stage(long nowNanos, Peer peer, byte[] inner, Outbox out) {
        peer.machine.stage(nowNanos, inner, out);
        collectFrom(nowNanos, peer, out);
        collect(nowNanos, out);
    }

    /**
     * Notes that a frame will be sent which the peer answers at once. If nothing arrives, a new handshake follows, as
     * after a packet of the host. Other frames need no answer and no keepalive. Call this before the frame is sent:
     * another thread can receive the answer before the call that sends returns.

     *
     * <p>Members ping each other all the time, and gossip is not answered. If these frames affected WireGuard's timers,
     * an idle mesh would send more keepalives and handshakes than membership messages.
     */
    public void awaitAnswer(long nowNanos, Peer peer, Outbox out) {
        if (peer.activity.awaitAnswer(nowNanos)) {
            collectFrom(nowNanos, peer, out);
        }
    }

    /** Whether data-path threads have left work for {@link #collect}. Any thread. */
    public boolean wantsCollect() {
        return local.pendingPeers.hasPeers();
    }

    /**
     * Handles what data-path threads have noted: confirmed sessions, new addresses of peers, and packets that need an
     * answer or a keepalive.
     */
    public void collect(long nowNanos, Outbox out) {
        for (Peer peer = local.pendingPeers.takeAll(); peer != null; peer = local.pendingPeers.takeAll()) {
            while (peer != null) {
                Peer following = peer.nextPending;
                peer.nextPending = null;
                peer.isPending.set(false);
                collectFrom(nowNanos, peer, out);
                peer = following;
            }
        }
    }

    private void collectFrom(long nowNanos, @Nullable Peer peer, Outbox out) {
        if (peer != null && peers.get(peer.key()) == peer) {
            peer.machine.collect(nowNanos, out);
            deadlines.update(peer.machine);
        }
    }

    /** When {@link #handleTimeout} is due, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        return deadlines.nextNanos();
    }

    /** Handles all timers that have expired. */
    public void handleTimeout(long nowNanos, Outbox out) {
        collect(nowNanos, out);
        for (PeerStateMachine due = deadlines.firstDue(nowNanos); due != null; due = deadlines.firstDue(nowNanos)) {
            due.handleTimeout(nowNanos, out);
            deadlines.update(due);
        }
        collect(nowNanos, out);
    }

    /** Wipes all secrets. The tunnel cannot be used any more. */
    public void shutdown() {
        for (Peer peer : List.copyOf(peers.values())) {
            remove(peer);
        }
        handshakeFilter.wipe();
        local.wipe();
    }

    /** Number of receiver indices used by handshakes and sessions. */
    int indicesInUse() {
        return local.indices.size();
    }

    /** Number of curve operations so far, which measures the cost of handshakes. */
    public long curveOperations() {
        return local.curve.operations();
    }
}
