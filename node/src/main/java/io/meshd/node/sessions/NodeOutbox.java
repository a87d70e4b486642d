package io.meshd.node.sessions;

import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.CandidateKind;
import io.meshd.node.NodeEnvironment;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The outbox of a whole node. Sends datagrams and packets for the host at once. Requests to other parts of the node
 * wait as {@link Effect}s until the part that is writing has returned.
 *
 * <p>No part is therefore ever called while it is working.
 */
public final class NodeOutbox implements Outbox {
    private final NodeEnvironment environment;
    private final Urgent urgent;
    private final ArrayDeque<Effect> pending;
    /** The kind of candidate that an address becomes when a part requests a session there. */
    private final CandidateKind kind;

    /** Effects that cannot wait, so they happen while the tunnel is still working. */
    public interface Urgent {
        /** Sends this node's record, which must be the first frame in every session with a node. */
        void sendOwnRecord(TunnelKey peer, Endpoint via);

        /** Sends a datagram through a relay. */
        void relay(Endpoint.Relayed to, byte[] datagram, int trafficClass);
    }

    public NodeOutbox(NodeEnvironment environment, Urgent urgent) {
        // Most addresses that membership requests are already known from records and packets.
        this(environment, urgent, new ArrayDeque<>(), CandidateKind.REMEMBERED);
    }

    private NodeOutbox(NodeEnvironment environment, Urgent urgent, ArrayDeque<Effect> pending, CandidateKind kind) {
        this.environment = environment;
        this.urgent = urgent;
        this.pending = pending;
        this.kind = kind;
    }

    /** Returns a view of this outbox for seeds: an address where they request a session becomes a seed candidate. */
    NodeOutbox forSeeds() {
        return new NodeOutbox(environment, urgent, pending, CandidateKind.SEED);
    }

    void add(Effect effect) {
        pending.add(effect);
    }

    /** Removes and returns the first waiting effect; null when there is none. */
    public @Nullable Effect take() {
        return pending.poll();
    }

    @Override
    public void transmit(Endpoint to, byte[] datagram, int trafficClass) {
        switch (to) {
            case Endpoint.Direct direct -> environment.transmit(direct, datagram, trafficClass);
            case Endpoint.Relayed relayed -> urgent.relay(relayed, datagram, trafficClass);
        }
    }

    @Override
    public void send(PublicKey peer, Frame frame) {
        add(new Effect.Send(peer, null, frame));
    }

    @Override
    public void sendVia(PublicKey peer, Endpoint via, Frame frame) {
        add(new Effect.Send(peer, via, frame));
    }

    @Override
    public void connect(PublicKey peer, @Nullable Endpoint at) {
        add(new Effect.Connect(peer, at, kind));
    }

    @Override
    public void renew(PublicKey peer) {
        add(new Effect.Renew(peer));
    }

    @Override
    public void deliver(byte[] packet) {
        environment.deliver(packet);
    }

    @Override
    public void emit(Event event) {
        // These two cannot wait: the hello must precede all other frames, and no timestamp may be used before it is
        // reserved.
        if (event instanceof Event.SessionEstablished established) {
            urgent.sendOwnRecord(established.peer(), established.via());
        } else if (event instanceof Event.TimestampReserved(long seconds, int nanos)) {
            environment.reserveTimestamps(seconds, nanos);
        }
        add(new Effect.Tell(event));
    }
}
