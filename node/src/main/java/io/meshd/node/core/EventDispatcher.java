package io.meshd.node.core;

import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.node.Counters;
import io.meshd.node.guests.Newcomers;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.Sessions;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import org.jspecify.annotations.Nullable;

/** Tells the other parts of a node about an event that one of them emitted. Node thread. */
final class EventDispatcher {
    private final Neighbours neighbours;
    private final Sessions sessions;
    private final RecordExchange records;
    private final RouteTable routes;
    private final NatTraversal traversal;
    private final Counters counters;

    EventDispatcher(Neighbours neighbours, Sessions sessions, RecordExchange records, RouteTable routes,
            NatTraversal traversal, Counters counters) {
        this.neighbours = neighbours;
        this.sessions = sessions;
        this.records = records;
        this.routes = routes;
        this.traversal = traversal;
        this.counters = counters;
    }

    /** Handles an event that a part of the node emitted. */
    void handle(long nowNanos, Event event, Outbox outbox) {
        switch (event) {
            case Event.Dropped(DropReason reason) -> counters.refused(reason);
            case Event.SessionEstablished(TunnelKey peer, Endpoint via, boolean asInitiator) -> {
                sessions.established(nowNanos, peer, via, asInitiator, outbox);
                traversal.sessionUp(nowNanos);
            }
            case Event.SessionExpired(TunnelKey peer) -> {
                sessions.expired(nowNanos, peer, outbox);
                Neighbour neighbour = neighbours.of(peer);
                if (neighbour != null) {
                    routes.publish(nowNanos, neighbour);
                }
            }
            case Event.HandshakeGaveUp(TunnelKey peer) -> sessions.gaveUp(nowNanos, peer);
            case Event.HeardFrom(TunnelKey peer, Endpoint from) -> sessions.heardFrom(nowNanos, peer, from, outbox);
            case Event.TimestampReserved _,Event.IdentityConflict _,Event.ClaimRefused _,Event.TrustEnded _ -> {}
            case Event.MemberChanged(PublicKey peer, MemberState _, MemberState to) ->
                memberChanged(nowNanos, peer, to, outbox);
            case Event.RecordLearned(NodeRecord record) -> records.learned(nowNanos, record, outbox);
            case Event.PathChosen(PublicKey peer, Endpoint _, @Nullable Endpoint to, String _) ->
                sessions.pathChosen(nowNanos, peer, to, outbox);
        }
    }

    private void memberChanged(long nowNanos, PublicKey peer, MemberState to, Outbox outbox) {
        records.memberChanged(peer, to);
        switch (to) {
            case DEAD -> sessions.handleDeadMember(nowNanos, peer, outbox);
            case LEFT -> sessions.handleLeftMember(nowNanos, peer);
            case ALIVE -> sessions.handleLiveMember(nowNanos, peer);
            default -> {
                // The session stays as it is.
            }
        }
    }

    /** Continues with a newcomer that has become a neighbour, as if its session had just been established. */
    void newcomerTrusted(long nowNanos, Newcomers.Newcomer newcomer, Outbox outbox) {
        TunnelKey key = newcomer.tunnel().key();
        Neighbour neighbour = neighbours.of(key);
        Endpoint via = newcomer.via() == null ? newcomer.tunnel().endpoint() : newcomer.via();
        NodeRecord record = newcomer.record();
        if (neighbour != null && via != null && neighbour.tunnel.hasSession(nowNanos)) {
            records.sendHello(nowNanos, key, via, outbox);
            sessions.established(nowNanos, key, via, false, outbox);
            if (record != null) {
                records.handleHello(nowNanos, neighbour, record, outbox);
            }
        }
    }
}
