package io.meshd.node.guests;

import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.node.Counters;
import io.meshd.node.PeerGrant;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.protocol.ContactCodec;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.invitation.Reuse;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.DataPath;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.PeerSettings;
import io.meshd.tunnel.Tai64n;
import io.meshd.tunnel.Tunnel;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Joins a mesh with an invitation: makes a WireGuard handshake as the guest, asks one question and waits for the
 * answer. The inviter's side is {@link Guests}.
 *
 * <p>One thread must own a client. A client does no input or output: the caller passes in datagrams, and the
 * {@link Outlet} sends them.
 */
public final class JoinClient {
    /** A question or its answer may be lost. The inviter answers the same key again. */
    private static final long ASK_AGAIN_NANOS = 500_000_000L;

    /** Another newcomer may have chosen the same key of a reusable invitation, and have taken its session. */
    private static final long NEXT_KEY_NANOS = 3_000_000_000L;

    private final InvitationToken token;
    private final PublicKey called;
    private final Frame question;
    private final long wallClockOffsetNanos;
    private final RandomGenerator random;
    private final Set<Endpoint> endpoints = new LinkedHashSet<>();
    private Tunnel tunnel;
    private Peer peer;
    private Neighbour frameState;
    private DataPath path;
    private FrameTransport frameTransport;
    private PublicKey inviter;
    private boolean wasHeard;
    private int keys;
    private long nextKeyNanos = Deadlines.NEVER;
    private long askNanos = Deadlines.NEVER;
    private @Nullable Frame answer;
    private @Nullable Endpoint answeredFrom;

    /** Sends datagrams. */
    public interface Outlet {
        void transmit(Endpoint.Direct to, byte[] datagram);
    }

    /**
     * Creates a client, which sends nothing until {@link #tryAt}.
     *
     * @param called               the inviter, or one of its contacts
     * @param question             the request of the newcomer
     * @param wallClockOffsetNanos what to add to {@code nowNanos} for nanoseconds since 1970
     */
    public JoinClient(InvitationToken token, PublicKey called, Frame.Join question, long nowNanos,
            long wallClockOffsetNanos, RandomGenerator random) {
        this.token = token;
        this.called = called;
        this.wallClockOffsetNanos = wallClockOffsetNanos;
        this.random = random;
        this.inviter = token.invitation().inviter();
        this.question = called.equals(inviter) && token.reuse() == null
                ? question
                : ContactCodec.request(token.guest(), inviter, question);
        chooseKey(nowNanos);
    }

    private void chooseKey(long nowNanos) {
        keys++;
        TunnelPrivateKey key = token.reuse() == null
                ? token.guest().tunnelPrivateKey()
                : Reuse.sessionKey(token.invitation().guest(), random.nextInt(Reuse.SESSION_KEYS));
        this.tunnel = new Tunnel(key, random, Tai64n.NONE, wallClockOffsetNanos);
        key.destroy();
        this.peer = tunnel.add(nowNanos, PeerSettings.meshd(called.tunnelKey()));
        PeerGrant nothing = new PeerGrant("the inviter", null, peer.key(), List.of(), false, null, null, 0);
        this.frameState = new Neighbour(nothing, peer, null, random.nextInt());
        this.path = tunnel.newDataPath();
        this.frameTransport = new FrameTransport(tunnel, new Counters());
    }

    /** Adds endpoints where the inviter may be. The client tries all endpoints at once. */
    public void tryAt(long nowNanos, List<Endpoint.Direct> more, Outlet outlet) {
        if (endpoints.addAll(more)) {
            connect(nowNanos, outlet);
        }
    }

    private void connect(long nowNanos, Outlet outlet) {
        List<Endpoint> all = List.copyOf(endpoints);
        peer.setPaths(peer.endpoint() == null ? all.getFirst() : peer.endpoint(), all);
        tunnel.connect(nowNanos, peer, new Sink(nowNanos, outlet));
        keepKey(nowNanos);
    }

    /** Each key gets more time, because a busy host may be the cause. */
    private void keepKey(long nowNanos) {
        if (token.reuse() != null && answer == null) {
            nextKeyNanos = nowNanos + keys * NEXT_KEY_NANOS + random.nextLong(NEXT_KEY_NANOS);
        }
    }

    /** Handles a datagram. */
    public void receive(long nowNanos, byte[] datagram, Endpoint.Direct from, Outlet outlet) {
        if (!from.isSendable()) {
            return;
        }
        Sink sink = new Sink(nowNanos, outlet);
        switch (DatagramKind.of(datagram, 0, datagram.length)) {
            case RESPONSE, COOKIE_REPLY -> tunnel.handle(nowNanos, datagram, from, false, sink);
            case DATA -> open(nowNanos, datagram, from);
            // Nobody has a reason to contact this port, so nobody gets an answer.
            case INITIATION, STUN, DHT, OTHER -> {}
        }
        tunnel.collect(nowNanos, sink);
    }

    private void open(long nowNanos, byte[] datagram, Endpoint from) {
        byte[] inner = new byte[datagram.length];
        int length = path.open(nowNanos, datagram, 0, datagram.length, from, inner, 0);
        if (length <= 0 || !FrameCodec.isFrames(inner[0])) {
            return;
        }
        for (Frame received : frameTransport.read(nowNanos, frameState, Arrays.copyOf(inner, length), _ -> {})) {
            keepKey(nowNanos);
            token.byInviter().forEach(one -> take(saidBy(one.inviter(), received), one.inviter(), from));
        }
    }

    private void take(@Nullable Frame frame, PublicKey signer, Endpoint from) {
        if (answer == null && (frame instanceof Frame.Welcome || frame instanceof Frame.JoinRefused)) {
            answer = frame;
            inviter = signer;
            answeredFrom = from;
            askNanos = Deadlines.NEVER;
            nextKeyNanos = Deadlines.NEVER;
        }
    }

    /** Returns what an inviter says by this frame. A contact's own word does not count. */
    private @Nullable Frame saidBy(PublicKey signer, Frame frame) {
        if (question instanceof Frame.ForwardedJoin request) {
            return frame instanceof Frame.ForwardedAnswer forwarded && forwarded.content().length() > 0
                    ? ContactCodec.open(forwarded, request, signer)
                    : null;
        }
        return frame;
    }

    /** Does everything whose deadline has passed. */
    public void handleTimeout(long nowNanos, Outlet outlet) {
        if (Deadlines.isDue(nextKeyNanos, nowNanos)) {
            wasHeard = isHeard();
            askNanos = Deadlines.NEVER;
            tunnel.shutdown();
            chooseKey(nowNanos);
            connect(nowNanos, outlet);
        }
        Sink sink = new Sink(nowNanos, outlet);
        tunnel.handleTimeout(nowNanos, sink);
        if (Deadlines.isDue(askNanos, nowNanos)) {
            ask(nowNanos, null, sink);
        }
    }

    /** Returns when {@link #handleTimeout} must be called. */
    public long nextDeadlineNanos() {
        return Deadlines.earliest(tunnel.nextDeadlineNanos(), askNanos, nextKeyNanos);
    }

    private void ask(long nowNanos, @Nullable Endpoint via, Outbox outbox) {
        if (answer == null) {
            frameTransport.sendNow(nowNanos, frameState, via, question, outbox);
            askNanos = nowNanos + ASK_AGAIN_NANOS;
        }
    }

    /** Returns {@link Frame.Welcome} or {@link Frame.JoinRefused}; null as long as there is no answer. */
    public @Nullable Frame answer() {
        return answer;
    }

    /** Returns the administrator that has answered. */
    public PublicKey inviter() {
        return inviter;
    }

    /** Returns the endpoint that the answer came from; null as long as there is none. */
    public Endpoint.@Nullable Direct answeredFrom() {
        return answeredFrom instanceof Endpoint.Direct direct ? direct : null;
    }

    /** Returns whether the inviter has completed a handshake, which shows that it is reachable and knows the guest. */
    public boolean isHeard() {
        return wasHeard || peer.lastHandshakeNanos() != Deadlines.NEVER;
    }

    /** Wipes all secrets. */
    public void shutdown() {
        tunnel.shutdown();
    }

    private final class Sink implements Outbox {
        private final long nowNanos;
        private final Outlet outlet;

        Sink(long nowNanos, Outlet outlet) {
            this.nowNanos = nowNanos;
            this.outlet = outlet;
        }

        @Override
        public void transmit(Endpoint to, byte[] datagram, int trafficClass) {
            if (to instanceof Endpoint.Direct direct) {
                outlet.transmit(direct, datagram);
            }
        }

        @Override
        public void emit(Event event) {
            if (event instanceof Event.SessionEstablished(var _, Endpoint via, boolean _)) {
                ask(nowNanos, via, this);
            }
        }

        @Override
        public void send(PublicKey to, Frame frame) {
            throw new AssertionError("a tunnel sends no frames of its own");
        }

        @Override
        public void sendVia(PublicKey to, Endpoint via, Frame frame) {
            throw new AssertionError("a tunnel sends no frames of its own");
        }

        @Override
        public void connect(PublicKey to, @Nullable Endpoint at) {
            throw new AssertionError("a tunnel asks for no sessions");
        }

        @Override
        public void renew(PublicKey to) {
            throw new AssertionError("a tunnel asks for no sessions");
        }

        @Override
        public void deliver(byte[] packet) {
            throw new AssertionError("a tunnel delivers no packets");
        }
    }
}
