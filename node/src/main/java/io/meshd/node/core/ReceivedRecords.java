package io.meshd.node.core;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.Counters;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.sessions.PeerDiscovery;
import io.meshd.node.sessions.Sessions;
import io.meshd.protocol.Event;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks the records of neighbours against the trust settings, from any sender, and updates routes. Node thread.
 *
 * <p>A record from its owner's own session has priority over one that others pass on. Only the owner may return to an
 * earlier run than the known one, and only by its first hello after a handshake.
 */
final class ReceivedRecords {
    private final OwnRecord own;
    private final Neighbours neighbours;
    private final PeerDiscovery discovery;
    private final Sessions sessions;
    private final RouteTable routes;
    private final Counters counters;

    ReceivedRecords(OwnRecord own, Neighbours neighbours, PeerDiscovery discovery, Sessions sessions,
            RouteTable routes, Counters counters) {
        this.own = own;
        this.neighbours = neighbours;
        this.discovery = discovery;
        this.sessions = sessions;
        this.routes = routes;
        this.counters = counters;
    }

    /** Handles the record that a neighbour sent of itself. */
    void handleHello(long nowNanos, Neighbour from, NodeRecord record, Outbox outbox) {
        boolean known = record.equals(from.record());
        if (neighbours.of(record.node()) != from || (!known && !record.verify())) {
            counters.claimsNotTrusted.increment();
            outbox.emit(new Event.ClaimRefused(record.node(), Event.ClaimFault.NOT_TRUSTED, ""));
            return;
        }
        if (!record.networkId().equals(own.settings().networkId())) {
            wrongNetwork(record, outbox);
        }
        from.framesOnly = !own.isCompatible(record);
        if (from.framesOnly) {
            from.record(null);
        } else {
            from.noteHello(nowNanos, record);
            NodeRecord before = from.record();
            if (before == null || before.epoch() != record.epoch() || record.isNewerThan(before)) {
                accept(nowNanos, from, record, outbox);
            }
            discovery.record(nowNanos, record, outbox);
        }
        routes.publish(nowNanos, from);
    }

    /** Handles a record that membership has verified, from any sender. */
    void learned(long nowNanos, NodeRecord record, Outbox outbox) {
        Neighbour neighbour = neighbours.of(record.node());
        if (neighbour == null) {
            counters.claimsNotTrusted.increment();
            outbox.emit(new Event.ClaimRefused(record.node(), Event.ClaimFault.NOT_TRUSTED, ""));
        } else if (!own.isCompatible(record)) {
            wrongNetwork(record, outbox);
        } else {
            NodeRecord known = neighbour.record();
            if (known == null || record.isNewerThan(known)) {
                accept(nowNanos, neighbour, record, outbox);
                if (neighbour.hasForgotten(record)) {
                    sessions.startOver(nowNanos, neighbour, outbox);
                }
                routes.note(neighbour);
            }
        }
    }

    private void wrongNetwork(NodeRecord record, Outbox outbox) {
        counters.claimsWrongNetwork.increment();
        outbox.emit(new Event.ClaimRefused(record.node(), Event.ClaimFault.WRONG_NETWORK, record.networkId()));
    }

    private void accept(long nowNanos, Neighbour neighbour, NodeRecord record, Outbox outbox) {
        List<Prefix> ungranted = neighbour.grant().ungranted(record);
        if (!ungranted.isEmpty()) {
            counters.claimsWrongPrefix.add(ungranted.size());
            outbox.emit(new Event.ClaimRefused(record.node(), Event.ClaimFault.WRONG_PREFIX,
                    ungranted.stream().map(Prefix::toString).collect(Collectors.joining(","))));
        }
        neighbour.record(record);
        sessions.learnEndpoints(nowNanos, neighbour, record, outbox);
    }

    /** Restores a neighbour's remembered record: its endpoints, and its claims in case it is still in the same run. */
    void restore(long nowNanos, Neighbour neighbour, @Nullable NodeRecord record, Outbox outbox) {
        if (record != null && own.isCompatible(record)) {
            neighbour.record(record);
            sessions.learnEndpoints(nowNanos, neighbour, record, outbox);
        }
    }

    /** Must be called when membership has changed a peer's state. */
    void memberChanged(PublicKey peer, MemberState to) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null) {
            neighbour.memberState(to);
            routes.note(neighbour);
        }
    }
}
