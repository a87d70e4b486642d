package io.meshd.node.core;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.lan.LanContext;
import io.meshd.nat.lan.LanCounters;
import io.meshd.nat.lan.LanDiscovery;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.lan.LanOutbox;
import io.meshd.node.HostState;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.Sessions;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PathClass;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.random.RandomGenerator;

/**
 * Runs local discovery: searches the host's links for peers without a direct path, and connects to those that it finds.
 * Node thread.
 */
final class LocalNetwork {
    private final Neighbours neighbours;
    private final Sessions sessions;
    private final NodeEnvironment environment;
    private final LanDiscovery discovery;
    private SortedSet<PublicKey> trusted;

    LocalNetwork(Identity identity, Neighbours neighbours, Sessions sessions, NodeEnvironment environment,
            RandomGenerator random) {
        this.neighbours = neighbours;
        this.sessions = sessions;
        this.environment = environment;
        this.discovery = new LanDiscovery(identity, new Context(), random);
        this.trusted = neighbours.keys();
    }

    void links(long nowNanos, HostState.Lan lan) {
        discovery.links(nowNanos, lan.links(), lan.port());
    }

    void handle(long nowNanos, LanEvent beacon, Outbox outbox) {
        discovery.handle(nowNanos, beacon.at(), beacon.from(), beacon.datagram().toArray(),
                new Outlet(nowNanos, outbox));
    }

    /** Must be called when trust has changed. */
    void trust(long nowNanos) {
        SortedSet<PublicKey> now = neighbours.keys();
        discovery.trust(nowNanos, now, !trusted.containsAll(now));
        trusted = now;
    }

    void handleTimeout(long nowNanos, Outbox outbox) {
        discovery.handleTimeout(nowNanos, new Outlet(nowNanos, outbox));
    }

    long nextDeadlineNanos() {
        return discovery.nextDeadlineNanos();
    }

    List<LanLink> links() {
        return discovery.links();
    }

    LanCounters counters() {
        return discovery.counters();
    }

    void wipe() {
        discovery.wipe();
    }

    private final class Context implements LanContext {
        @Override
        public List<PublicKey> missing(long nowNanos) {
            List<PublicKey> missing = new ArrayList<>();
            for (Neighbour neighbour : neighbours.all()) {
                PeerPaths paths = neighbour.paths;
                // Members of a crowd know each other's addresses, and open their sessions one by one.
                if (paths != null && !(neighbour.isPresent() && paths.isSparing(nowNanos))
                        && !(neighbour.tunnel.hasSession(nowNanos) && isDirect(paths.pathClass()))) {
                    missing.add(paths.peer());
                }
            }
            return missing;
        }

        private static boolean isDirect(PathClass label) {
            return switch (label) {
                case DIRECT, SIGNALING_THEN_DIRECT -> true;
                case RELAY, NONE -> false;
            };
        }

        @Override
        public int peers() {
            return trusted.size();
        }

        @Override
        public boolean isAlone(long nowNanos) {
            return neighbours.all().stream().noneMatch(one -> one.tunnel.hasSession(nowNanos));
        }
    }

    private final class Outlet implements LanOutbox {
        private final long nowNanos;
        private final Outbox outbox;

        Outlet(long nowNanos, Outbox outbox) {
            this.nowNanos = nowNanos;
            this.outbox = outbox;
        }

        @Override
        public void multicast(LanLink link, byte[] beacon) {
            environment.multicast(link, beacon);
        }

        @Override
        public void found(PublicKey peer, InetSocketAddress at) {
            sessions.connect(nowNanos, peer, new Endpoint.Direct(at), CandidateKind.LAN, outbox);
        }
    }
}
