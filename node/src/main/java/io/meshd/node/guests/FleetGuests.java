package io.meshd.node.guests;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.protocol.ContactCodec;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.invitation.Reuse;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Takes the requests of newcomers with a reusable invitation, and passes each to the first administrator of that
 * invitation that answers, which may be this node. Node thread.
 *
 * <p>So one host counts the uses and chooses names and addresses, wherever newcomers call. An administrator passes a
 * request only to one before it, so none goes round in a circle.
 */
public final class FleetGuests {
    /**
     * An administrator that confirms no request for this long is passed over, and one that has confirmed within this time
     * is not, whatever membership says. A fleet that starts can keep its administrator busy for many seconds.
     */
    private static final long SILENT_NANOS = 25_000_000_000L;
    /** Then it is tried again. */
    private static final long PASSED_OVER_NANOS = 300_000_000_000L;
    /** Of each invitation, so that one that has leaked keeps nobody else out. Newcomers without room ask again. */
    private static final int REQUESTS_MAX = 2 * Reuse.SESSION_KEYS;
    private static final Bytes UNSIGNED = Bytes.copyOf(new byte[Identity.SIGNATURE_BYTES]);

    /**
     * A reusable invitation.
     *
     * @param author      the administrator that has made it
     * @param inviters    the administrators that answer for it, in order
     * @param sessionKeys those of its newcomers
     */
    public record Served(PublicKey author, List<PublicKey> inviters, Set<TunnelKey> sessionKeys) {
        /** Takes some milliseconds. */
        public static Set<TunnelKey> sessionKeysOf(PublicKey guest) {
            return IntStream.range(0, Reuse.SESSION_KEYS)
                    .mapToObj(number -> Reuse.sessionKey(guest, number).publicKey())
                    .collect(Collectors.toUnmodifiableSet());
        }
    }

    /** Takes the answer to a request that came neither in a session nor from a member. */
    public interface Recipient {

        void answered(long nowNanos, Frame.ForwardedJoin request, Frame.ForwardedAnswer answer);
    }

    /** A verified request, with those who wait for its answer. */
    private static final class Request {
        final Frame.ForwardedJoin frame;
        final Frame.Join join;
        final long untilNanos;
        final Set<PublicKey> members = new LinkedHashSet<>();
        final Map<TunnelKey, Endpoint> sessions = new LinkedHashMap<>();
        @Nullable
        Recipient recipient;

        Request(Frame.ForwardedJoin frame, Frame.Join join, long nowNanos) {
            this.frame = frame;
            this.join = join;
            this.untilNanos = nowNanos + Guests.STAY_NANOS;
        }
    }

    private final Identity identity;
    private final Predicate<PublicKey> isAlive;
    private final FrameTransport frameTransport;
    private final NodeEnvironment environment;
    private final Counters counters;
    private final UntrustedPeers<TokenBucket> present;
    /** By the newcomer's key, oldest first. */
    private final Map<PublicKey, Request> requests = new LinkedHashMap<>();
    /** Since when each administrator owes a confirmation. */
    private final Map<PublicKey, Long> asked = new HashMap<>();
    private final Map<PublicKey, Long> confirmed = new HashMap<>();
    private Map<PublicKey, Served> served = Map.of();

    /** {@code isAlive} tells which peers membership considers alive. */
    public FleetGuests(Identity identity, Tunnel tunnel, FrameTransport frameTransport, Predicate<PublicKey> isAlive,
            NodeEnvironment environment, Counters counters, RandomGenerator random) {
        this.identity = identity;
        this.isAlive = isAlive;
        this.frameTransport = frameTransport;
        this.environment = environment;
        this.counters = counters;
        this.present = new UntrustedPeers<>(tunnel, random, "a guest", Guests.GUESTS_MAX, Guests.STAY_NANOS);
    }

    /** Serves exactly these invitations from now on, by their guests. */
    public void serve(Map<PublicKey, Served> all) {
        served = Map.copyOf(all);
        present.forget(key -> !isExpected(key));
    }

    boolean isExpected(TunnelKey key) {
        return served.values().stream().anyMatch(one -> one.sessionKeys.contains(key));
    }

    /** Gives an expected key a session, if there is room. */
    boolean admit(long nowNanos, TunnelKey key) {
        boolean hasRoom = !present.isFull(nowNanos);
        if (hasRoom) {
            present.add(nowNanos, key, TokenBucket.oneEach(250_000_000L, 8));
        }
        return hasRoom;
    }

    /** Handles the frames of a newcomer. Returns false if this peer is none. */
    boolean handle(long nowNanos, Peer from, Endpoint via, byte[] packet, Outbox outbox) {
        UntrustedPeers.UntrustedPeer<TokenBucket> session = present.of(from);
        if (session == null) {
            return false;
        }
        for (Frame frame : frameTransport.read(nowNanos, session.frameState(), packet,
                _ -> counters.dropped(DropReason.UNAUTHORIZED_SOURCE))) {
            if (!session.state().take(nowNanos)) {
                counters.dropped(DropReason.RATE_LIMITED);
            } else if (!(frame instanceof Frame.ForwardedJoin join) || !served.containsKey(join.guest())) {
                counters.dropped(DropReason.UNAUTHORIZED_PEER);
            } else {
                frameTransport.sendNow(nowNanos, session.frameState(), via, confirmation(join), outbox);
                take(nowNanos, join, request -> request.sessions.put(from.key(), via), outbox);
            }
        }
        return true;
    }

    /** Handles a member's frame. Returns false if it concerns no reusable invitation. */
    public boolean handle(long nowNanos, PublicKey from, Frame.ForContacts frame, Outbox outbox) {
        if (frame instanceof Frame.ForwardedJoin join && inviters(join).contains(identity.publicKey())) {
            outbox.send(from, confirmation(join));
            take(nowNanos, join, request -> request.members.add(from), outbox);
            return true;
        }
        if (!(frame instanceof Frame.ForwardedAnswer answer)) {
            return false;
        }
        Request request = requests.get(answer.guest());
        if (request != null && inviters(request.frame).contains(from)) {
            deliver(nowNanos, request, answer, outbox);
        } else if (!served.containsKey(answer.guest())) {
            return false;
        }
        if (asked.remove(from) != null) {
            confirmed.put(from, nowNanos);
        }
        return true;
    }

    /** Handles a request from the DHT. Returns false if it concerns no reusable invitation. */
    public boolean handle(long nowNanos, Frame.ForwardedJoin unaddressed, Recipient recipient, Outbox outbox) {
        Served invitation = served.get(unaddressed.guest());
        if (invitation != null) {
            take(nowNanos,
                    new Frame.ForwardedJoin(invitation.author, unaddressed.guest(), unaddressed.content(),
                            unaddressed.signature()),
                    request -> request.recipient = recipient, outbox);
        }
        return invitation != null;
    }

    /** The answer may take long. Meanwhile a newcomer must keep its session, and a member its administrator. */
    private static Frame confirmation(Frame.ForwardedJoin request) {
        return new Frame.ForwardedAnswer(request.guest(), Bytes.EMPTY, UNSIGNED);
    }

    private List<PublicKey> inviters(Frame.ForwardedJoin frame) {
        Served invitation = served.get(frame.guest());
        return invitation == null ? List.of() : invitation.inviters;
    }

    private void take(long nowNanos, Frame.ForwardedJoin frame, Consumer<Request> noteSender, Outbox outbox) {
        Request request = request(nowNanos, frame);
        if (request != null) {
            noteSender.accept(request);
            pass(nowNanos, request, outbox);
        }
    }

    /** Finds or adds a request. Null if it is invalid or has no room. */
    private @Nullable Request request(long nowNanos, Frame.ForwardedJoin frame) {
        List<Request> same = requests.values().stream().filter(one -> one.frame.guest().equals(frame.guest())).toList();
        Request known = same.stream().filter(one -> one.frame.equals(frame)).findFirst().orElse(null);
        if (known != null) {
            return known;
        }
        if (same.size() >= REQUESTS_MAX) {
            counters.dropped(DropReason.OVERFLOW);
            return null;
        }
        Frame.Join join = ContactCodec.open(frame);
        if (join == null || KeyCheck.weakness(join.newcomer()) != null || isExpected(join.newcomer().tunnelKey())
                || !JoinStatement.verify(join, frame.guest(), frame.inviter())) {
            counters.claimsNotTrusted.increment();
            return null;
        }
        requests.remove(join.newcomer());
        return requests.computeIfAbsent(join.newcomer(), _ -> new Request(frame, join, nowNanos));
    }

    private void pass(long nowNanos, Request request, Outbox outbox) {
        asked.values().removeIf(sinceNanos -> nowNanos - sinceNanos > PASSED_OVER_NANOS);
        confirmed.values().removeIf(atNanos -> nowNanos - atNanos > SILENT_NANOS);
        List<PublicKey> alive = inviters(request.frame).stream()
                .filter(key -> key.equals(identity.publicKey()) || isAlive.test(key) || confirmed.containsKey(key))
                .toList();
        if (alive.isEmpty()) {
            return;
        }
        PublicKey next = alive.stream().filter(key -> nowNanos - asked.getOrDefault(key, nowNanos) < SILENT_NANOS)
                .findFirst().orElse(alive.getFirst());
        if (next.equals(identity.publicKey())) {
            environment.joining(request.frame.guest(), request.join);
        } else {
            asked.putIfAbsent(next, nowNanos);
            outbox.send(next, request.frame);
        }
    }

    /** Signs and sends this host's answer. It names the newcomer in place of the guest, which many have in common. */
    public void answer(long nowNanos, PublicKey guest, Frame.Join join, Frame answer, Outbox outbox) {
        Request request = requests.get(join.newcomer());
        if (request != null && request.frame.guest().equals(guest) && request.join.equals(join)) {
            Frame.ForwardedAnswer signed = ContactCodec.answer(identity, request.frame, answer);
            deliver(nowNanos, request, new Frame.ForwardedAnswer(join.newcomer(), signed.content(), signed.signature()),
                    outbox);
        }
    }

    private void deliver(long nowNanos, Request request, Frame.ForwardedAnswer answer, Outbox outbox) {
        requests.remove(request.join.newcomer());
        request.members.forEach(member -> outbox.send(member, answer));
        if (request.recipient != null) {
            request.recipient.answered(nowNanos, request.frame, answer);
        }
        request.sessions.forEach((key, via) -> {
            UntrustedPeers.UntrustedPeer<TokenBucket> session = present.of(key);
            if (session != null) {
                frameTransport.sendNow(nowNanos, session.frameState(), via, answer, outbox);
            }
        });
    }

    /** Handles a member's hello. An administrator that was passed over may be back. */
    public void handleHello(PublicKey from) {
        asked.remove(from);
    }

    void forget(TunnelKey key) {
        present.forget(key);
    }

    void handleTimeout(long nowNanos) {
        requests.values().removeIf(request -> Deadlines.isDue(request.untilNanos, nowNanos));
        present.handleTimeout(nowNanos);
    }

    long nextDeadlineNanos() {
        return Deadlines.earlier(present.nextDeadlineNanos(),
                requests.isEmpty() ? Deadlines.NEVER : requests.values().iterator().next().untilNanos);
    }
}
