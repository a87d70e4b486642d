package io.meshd.node.guests;

import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.node.Counters;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Serves as a contact for the guests of peers: passes a guest's request to its inviter, and the answer back. The
 * inviter's side is {@link Contacts}. Node thread.
 *
 * <p>Each inviter has a list of its own, and a guest names its inviter. So a peer that lists the guest of another one
 * takes nothing from that one.
 */
public final class GuestForwarder {
    /** How long a list counts. Its inviter repeats it five times meanwhile. */
    static final long LIST_NANOS = 5 * Contacts.REFRESH_NANOS;
    /** Limits the memory, and the work for each handshake of a stranger. */
    private static final int INVITERS_MAX = 64;

    private final FrameTransport frameTransport;
    private final Counters counters;
    /** By the inviter, the oldest list first. */
    private final Map<PublicKey, Expected> lists = new LinkedHashMap<>();
    /** Apart from the node's own guests, so that these always have room. */
    private final UntrustedPeers<ForwardedGuest> present;

    private record Expected(Set<TunnelKey> guests, long untilNanos) {}

    private static final class ForwardedGuest {
        final TokenBucket requests = TokenBucket.oneEach(250_000_000L, 8);
        /** The inviter that may send one answer. */
        @Nullable
        PublicKey asked;
        @Nullable
        Endpoint via;
    }

    GuestForwarder(Tunnel tunnel, FrameTransport frameTransport, Counters counters, RandomGenerator random) {
        this.frameTransport = frameTransport;
        this.counters = counters;
        this.present = new UntrustedPeers<>(tunnel, random, "a peer's guest", Guests.GUESTS_MAX, Guests.STAY_NANOS);
    }

    /** Replaces the guests of a peer. */
    void handle(long nowNanos, PublicKey inviter, Frame.GuestsExpected told, Outbox outbox) {
        if (lists.remove(inviter) == null && lists.size() >= INVITERS_MAX) {
            counters.dropped(DropReason.OVERFLOW);
            return;
        }
        lists.put(inviter, new Expected(Set.copyOf(told.guests()), nowNanos + LIST_NANOS));
        // Otherwise one peer could fill all places, with one list after the other.
        present.forget(key -> !isExpected(key));
        outbox.send(inviter, new Frame.GuestsKnown(told.serial()));
    }

    /** Forgets the guests of inviters that are no longer trusted. */
    public void trust(Set<PublicKey> trusted) {
        if (lists.keySet().retainAll(trusted)) {
            present.forget(key -> !isExpected(key));
        }
    }

    boolean isExpected(TunnelKey key) {
        return lists.values().stream().anyMatch(list -> list.guests.contains(key));
    }

    /** Gives an expected guest a session, if there is room. */
    boolean admit(long nowNanos, TunnelKey key) {
        if (!isExpected(key) || present.isFull(nowNanos)) {
            return false;
        }
        present.add(nowNanos, key, new ForwardedGuest());
        return true;
    }

    /** Handles the frames of a guest. Returns false if this peer is none. */
    boolean handle(long nowNanos, Peer from, Endpoint via, byte[] packet, Outbox outbox) {
        UntrustedPeers.UntrustedPeer<ForwardedGuest> guest = present.of(from);
        if (guest == null) {
            return false;
        }
        for (Frame frame : frameTransport.read(nowNanos, guest.frameState(), packet,
                _ -> counters.dropped(DropReason.UNAUTHORIZED_SOURCE))) {
            if (!(frame instanceof Frame.ForwardedJoin request) || !isGuestOf(request.inviter(), from.key())) {
                counters.dropped(DropReason.UNAUTHORIZED_PEER);
            } else if (!guest.state().requests.take(nowNanos)) {
                counters.dropped(DropReason.RATE_LIMITED);
            } else {
                guest.state().asked = request.inviter();
                guest.state().via = via;
                outbox.send(request.inviter(), request);
            }
        }
        return true;
    }

    private boolean isGuestOf(PublicKey inviter, TunnelKey guest) {
        Expected list = lists.get(inviter);
        return list != null && list.guests.contains(guest);
    }

    /** Passes an answer to the guest, if that has asked this peer. */
    void handle(long nowNanos, PublicKey inviter, Frame.ForwardedAnswer answer, Outbox outbox) {
        UntrustedPeers.UntrustedPeer<ForwardedGuest> guest = KeyCheck.weakness(answer.guest()) == null
                ? present.of(answer.guest().tunnelKey())
                : null;
        if (guest == null || !inviter.equals(guest.state().asked)) {
            counters.dropped(DropReason.NO_SESSION);
        } else {
            guest.state().asked = null;
            frameTransport.sendNow(nowNanos, guest.frameState(), guest.state().via, answer, outbox);
        }
    }

    /** Ends the session of a guest. */
    void forget(TunnelKey key) {
        present.forget(key);
    }

    void handleTimeout(long nowNanos) {
        lists.values().removeIf(list -> Deadlines.isDue(list.untilNanos, nowNanos));
        present.handleTimeout(nowNanos);
    }

    long nextDeadlineNanos() {
        return Deadlines.earlier(present.nextDeadlineNanos(),
                lists.isEmpty() ? Deadlines.NEVER : lists.values().iterator().next().untilNanos);
    }
}
