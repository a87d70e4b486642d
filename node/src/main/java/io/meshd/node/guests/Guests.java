package io.meshd.node.guests;

import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.JoinRefusal;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import io.meshd.tunnel.UnknownInitiators;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Admits nodes that are not trusted: guests with an invitation, and {@link Newcomers} if the node is open. Node thread.
 *
 * <p>A guest is a temporary key that this node created for an invitation. It gets a session, but it owns no addresses
 * and is neither a member nor a neighbour. The node accepts only the frame {@link Frame.Join} from it and sends only
 * the answer. {@link NodeEnvironment#joining} decides whether to admit the node behind it.
 */
public final class Guests implements UnknownInitiators, Neighbours.Strangers {
    /**
     * Largest number of guests at a time. All keys that this node remembers have room, so a used key cannot keep
     * another guest out.
     */
    static final int GUESTS_MAX = 256;
    /** How long a guest may stay: longer than {@code join} tries. */
    static final long STAY_NANOS = 30_000_000_000L;

    private final FrameTransport frameTransport;
    private final OwnRecord own;
    private final Counters counters;
    private final NodeEnvironment environment;
    private final Newcomers newcomers;
    private final GuestForwarder forwarder;
    private final FleetGuests fleets;
    private final Map<TunnelKey, PublicKey> invited = new LinkedHashMap<>();
    private final UntrustedPeers<Guest> untrustedPeers;

    private static final class Guest {
        final PublicKey key;
        /** Each request costs a signature check and file reads. A guest that gets no answer asks every half second. */
        final TokenBucket requests = TokenBucket.oneEach(250_000_000L, 8);
        @Nullable
        Endpoint via;

        Guest(PublicKey key) {
            this.key = key;
        }
    }

    public Guests(Tunnel tunnel, FrameTransport frameTransport, OwnRecord own, Counters counters,
            NodeEnvironment environment, RandomGenerator random, FleetGuests fleets) {
        this.fleets = fleets;
        this.frameTransport = frameTransport;
        this.own = own;
        this.counters = counters;
        this.environment = environment;
        this.newcomers = new Newcomers(tunnel, frameTransport, own, counters, environment, random);
        this.forwarder = new GuestForwarder(tunnel, frameTransport, counters, random);
        this.untrustedPeers = new UntrustedPeers<>(tunnel, random, "a guest", GUESTS_MAX, STAY_NANOS);
        tunnel.strangers(this);
    }

    /** Admits exactly these guests from now on, and ends the sessions of all others. */
    public void invite(Collection<PublicKey> guests) {
        invited.clear();
        guests.forEach(guest -> invited.put(guest.tunnelKey(), guest));
        untrustedPeers.forget(key -> !invited.containsKey(key));
    }

    /** Returns the part that admits the guests of peers. */
    public GuestForwarder forwarder() {
        return forwarder;
    }

    /** Returns the part that admits the guests of reusable invitations. */
    public FleetGuests fleets() {
        return fleets;
    }

    /** Sets whether the node is open, which lets unknown nodes prove their identity. */
    public void open(boolean isOpen) {
        newcomers.open(isOpen);
    }

    /** Returns the newcomers that have become trusted since the last call. */
    public List<Newcomers.Newcomer> takeAdopted() {
        return newcomers.takeAdopted();
    }

    /** Returns how many newcomers wait to be trusted. */
    public int newcomers() {
        return newcomers.size();
    }

    @Override
    public boolean mayEnter(TunnelKey key) {
        return invited.containsKey(key) || newcomers.mayEnter(key) || forwarder.isExpected(key)
                || fleets.isExpected(key);
    }

    @Override
    public boolean admit(long nowNanos, TunnelKey key) {
        if (fleets.isExpected(key)) {
            return fleets.admit(nowNanos, key);
        }
        PublicKey guest = invited.get(key);
        if (guest == null) {
            // On an open node, a peer must not keep a newcomer out by calling it a guest.
            return newcomers.mayEnter(key) ? newcomers.admit(nowNanos, key) : forwarder.admit(nowNanos, key);
        }
        if (untrustedPeers.isFull(nowNanos)) {
            return false;
        }
        untrustedPeers.add(nowNanos, key, new Guest(guest));
        return true;
    }

    /** Handles frames from a peer that is no neighbour. */
    public void handle(long nowNanos, Peer from, Endpoint via, byte[] packet, Outbox outbox) {
        UntrustedPeers.UntrustedPeer<Guest> visitor = untrustedPeers.of(from);
        if (visitor == null) {
            if (!forwarder.handle(nowNanos, from, via, packet, outbox)
                    && !fleets.handle(nowNanos, from, via, packet, outbox)) {
                newcomers.handle(nowNanos, from, via, packet);
            }
            return;
        }
        Guest guest = visitor.state();
        for (Frame frame : frameTransport.read(nowNanos, visitor.frameState(), packet,
                _ -> counters.dropped(DropReason.UNAUTHORIZED_SOURCE))) {
            if (!(frame instanceof Frame.Join join)) {
                counters.dropped(DropReason.UNAUTHORIZED_PEER);
            } else if (!guest.requests.take(nowNanos)) {
                counters.dropped(DropReason.RATE_LIMITED);
            } else {
                guest.via = via;
                handleJoin(nowNanos, guest, join, outbox);
            }
        }
    }

    private void handleJoin(long nowNanos, Guest guest, Frame.Join join, Outbox outbox) {
        if (isSound(guest.key, join)) {
            environment.joining(guest.key, join);
        } else {
            answer(nowNanos, guest.key, new Frame.JoinRefused(JoinRefusal.ALTERED, ""), outbox);
        }
    }

    /** Returns whether a newcomer that may be admitted has signed this request, and counts it if not. */
    public boolean isSound(PublicKey guest, Frame.Join join) {
        if (isGuest(join.newcomer()) || KeyCheck.weakness(join.newcomer()) != null
                || !JoinStatement.verify(join, guest, own.current().node())) {
            counters.claimsNotTrusted.increment();
            return false;
        }
        return true;
    }

    /**
     * Returns whether this key belongs to an invitation. Such a key must never be trusted: its secret is part of the
     * invitation, so anybody who reads that later could use it.
     */
    private boolean isGuest(PublicKey key) {
        return invited.containsKey(key.tunnelKey());
    }

    /**
     * Hands over a node that is trusted now. The caller takes over the {@link Peer} of a newcomer, while a guest must
     * begin a new session. Returns null if no newcomer has this key.
     */
    @Override
    public @Nullable Peer adopt(TunnelKey key) {
        untrustedPeers.forget(key);
        forwarder.forget(key);
        fleets.forget(key);
        return newcomers.adopt(key);
    }

    /** Forgets a guest or newcomer and its session. */
    @Override
    public void forget(TunnelKey key) {
        untrustedPeers.forget(key);
        forwarder.forget(key);
        fleets.forget(key);
        newcomers.forget(key);
    }

    /** Sends a guest the answer to its request, if it still has a session. */
    public void answer(long nowNanos, PublicKey guest, Frame answer, Outbox outbox) {
        UntrustedPeers.UntrustedPeer<Guest> asked = untrustedPeers.of(guest.tunnelKey());
        if (asked != null) {
            frameTransport.sendNow(nowNanos, asked.frameState(), asked.state().via, answer, outbox);
        }
    }

    public void handleTimeout(long nowNanos) {
        newcomers.handleTimeout(nowNanos);
        forwarder.handleTimeout(nowNanos);
        fleets.handleTimeout(nowNanos);
        untrustedPeers.handleTimeout(nowNanos);
    }

    public long nextDeadlineNanos() {
        return Deadlines.earliest(untrustedPeers.nextDeadlineNanos(), newcomers.nextDeadlineNanos(),
                forwarder.nextDeadlineNanos(), fleets.nextDeadlineNanos());
    }
}
