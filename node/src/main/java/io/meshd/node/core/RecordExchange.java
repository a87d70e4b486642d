package io.meshd.node.core;

import io.meshd.discovery.KnownPeer;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.node.Counters;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.sessions.PeerDiscovery;
import io.meshd.node.sessions.Sessions;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Exchanges node records: sends this node's record to its neighbours, and takes theirs from themselves, from others,
 * and from the peers remembered on disk. Node thread.
 */
final class RecordExchange {
    private final OwnRecord own;
    private final Neighbours neighbours;
    private final PeerDiscovery discovery;
    private final Sessions sessions;
    private final Function<PublicKey, Frame.Hello> hellos;
    private final RecordAnnouncer announcer;
    private final ReceivedRecords received;
    private final RememberedPeers remembered;

    RecordExchange(OwnRecord own, Neighbours neighbours, Paths paths, FrameTransport frameTransport,
            PeerDiscovery discovery, Sessions sessions, RouteTable routes, Counters counters, List<KnownPeer> known,
            Function<PublicKey, Frame.Hello> hellos) {
        this.own = own;
        this.hellos = hellos;
        this.neighbours = neighbours;
        this.discovery = discovery;
        this.sessions = sessions;
        this.announcer = new RecordAnnouncer(neighbours, frameTransport, own, hellos);
        this.received = new ReceivedRecords(own, neighbours, discovery, sessions, routes, counters);
        this.remembered = new RememberedPeers(neighbours, paths, discovery, sessions, received, known);
    }

    /** Signs a new record of this node and sends it to all neighbours. */
    void renew(long nowNanos, Outbox outbox) {
        NodeRecord record = own.renew();
        discovery.ownRecord(nowNanos, record, outbox);
        for (Neighbour neighbour : neighbours.all()) {
            if (neighbour.key() != null && neighbour.tunnel.hasSession(nowNanos)) {
                sessions.send(nowNanos, neighbour.key(), null,
                        hellos.apply(neighbour.key()), outbox);
            }
        }
    }

    /** Sends this node's record as the first frame of a session. Called while the tunnel is still working. */
    void sendHello(long nowNanos, TunnelKey peer, Endpoint via, Outbox outbox) {
        announcer.begin(nowNanos, peer, via, outbox);
    }

    /** Handles the record that a neighbour sent of itself. */
    void handleHello(long nowNanos, Neighbour from, NodeRecord record, Outbox outbox) {
        announcer.handleHello(nowNanos, from, record, outbox);
        received.handleHello(nowNanos, from, record, outbox);
    }

    /** Handles a record that membership has verified, from any sender. */
    void learned(long nowNanos, NodeRecord record, Outbox outbox) {
        received.learned(nowNanos, record, outbox);
    }

    /** Must be called when membership has changed a peer's state. */
    void memberChanged(PublicKey peer, MemberState to) {
        received.memberChanged(peer, to);
    }

    /** Saves what is known of all peers before trust changes, because a removed peer may be trusted again. */
    void remember() {
        remembered.keep(remembered.knownPeers());
        remembered.forgetEphemeral();
    }

    /** Stops waiting for hellos of peers that are no longer neighbours. Must be called when trust has changed. */
    void trust() {
        announcer.trust();
    }

    /** Restores the remembered endpoints and records of all trusted peers. */
    void restore(long nowNanos, Outbox outbox) {
        remembered.restore(nowNanos, outbox);
    }

    /** Looks for a newly trusted peer at the endpoints that it had when it was last trusted. */
    void reconnect(long nowNanos, PublicKey peer, Outbox outbox) {
        remembered.reconnect(nowNanos, peer, outbox);
    }

    /** Returns the peers to remember across a restart. */
    List<KnownPeer> knownPeers() {
        return remembered.knownPeers();
    }

    void handleTimeout(long nowNanos, Outbox outbox) {
        announcer.handleTimeout(nowNanos, outbox);
    }

    long nextDeadlineNanos() {
        return announcer.nextDeadlineNanos();
    }

    /**
     * Remembers the last endpoints and records of peers. Includes peers that are no longer trusted, in case they are
     * trusted again. Node thread.
     */
    private static final class RememberedPeers {
        /** The largest number of peers that membership holds. Those not seen for the longest time are removed first. */
        private static final int PEERS_MAX = 4_096;

        private final Neighbours neighbours;
        private final Paths paths;
        private final PeerDiscovery discovery;
        private final Sessions sessions;
        private final ReceivedRecords records;
        private final Map<PublicKey, KnownPeer> peers = new LinkedHashMap<>();

        RememberedPeers(Neighbours neighbours, Paths paths, PeerDiscovery discovery, Sessions sessions,
                ReceivedRecords records, List<KnownPeer> known) {
            this.neighbours = neighbours;
            this.paths = paths;
            this.discovery = discovery;
            this.sessions = sessions;
            this.records = records;
            keep(known);
        }

        void keep(List<KnownPeer> known) {
            for (KnownPeer peer : known) {
                peers.remove(peer.node());
                peers.put(peer.node(), peer);
            }
            while (peers.size() > PEERS_MAX) {
                peers.remove(peers.keySet().iterator().next());
            }
        }

        /** Restores the remembered endpoints and records of all trusted peers. */
        void restore(long nowNanos, Outbox outbox) {
            peers.values().forEach(known -> restore(nowNanos, known, outbox));
        }

        private void restore(long nowNanos, KnownPeer known, Outbox outbox) {
            Neighbour neighbour = neighbours.of(known.node());
            if (neighbour != null) {
                for (InetSocketAddress address : known.lastGood()) {
                    sessions.learn(nowNanos, neighbour, new Endpoint.Direct(address), CandidateKind.REMEMBERED, outbox);
                }
                records.restore(nowNanos, neighbour, known.record(), outbox);
            }
        }

        /**
         * Contacts a peer that is trusted again at its last endpoints. This cannot wait, because the peer does not know
         * that this node has dropped its session.
         */
        void reconnect(long nowNanos, PublicKey key, Outbox outbox) {
            KnownPeer known = peers.get(key);
            if (known != null) {
                restore(nowNanos, known, outbox);
                Stream<InetSocketAddress> announced = known.record() == null
                        ? Stream.of()
                        : known.record().endpoints().stream();
                Stream.concat(known.lastGood().stream(), announced).forEach(address -> sessions.connect(nowNanos,
                        known.node(), new Endpoint.Direct(address), CandidateKind.REMEMBERED, outbox));
            }
        }

        void forgetEphemeral() {
            neighbours.all().stream().filter(one -> one.grant().isEphemeral()).map(Neighbour::key)
                    .forEach(peers::remove);
        }

        /**
         * Returns the peers to remember across a restart: those that membership knows, with the endpoints that last
         * worked.
         */
        List<KnownPeer> knownPeers() {
            List<KnownPeer> known = new ArrayList<>();
            for (KnownPeer peer : discovery.knownPeers()) {
                PeerPaths peerPaths = paths.find(peer.node());
                List<InetSocketAddress> good = peerPaths == null
                        ? List.of()
                        : peerPaths.lastGood().stream().map(Endpoint.Direct::address).toList();
                known.add(good.isEmpty() ? peer : new KnownPeer(peer.node(), good, peer.record()));
            }
            return known;
        }
    }
}
