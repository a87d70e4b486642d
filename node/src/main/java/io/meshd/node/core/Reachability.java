package io.meshd.node.core;

import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.Paths;
import io.meshd.nat.dht.AddressVote;
import io.meshd.nat.observed.Observer;
import io.meshd.nat.observed.OwnEndpoint;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.nat.stun.StunClient;
import io.meshd.nat.stun.StunCodec;
import io.meshd.nat.stun.StunMessage;
import io.meshd.nat.stun.StunResponder;
import io.meshd.nat.stun.StunServerView;
import io.meshd.node.Counters;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds out where others can reach this node, and answers their STUN requests. Node thread.
 *
 * <p>The node itself must update its record when this changes: it asks {@link #isRecordDue}.
 */
final class Reachability {
    /** Changes within this time, such as answers in both address families, are announced together. */
    private static final long GATHER_NANOS = 500_000_000L;
    /**
     * Shortest time between two records if only others' view of this node has changed, because every new record goes to
     * all members.
     */
    private static final long RECORD_PAUSE_NANOS = 10_000_000_000L;
    /** The list of addresses with a session, which STUN requests need, may be this old. */
    private static final long SESSIONS_NANOS = 1_000_000_000L;

    private final OwnRecord own;
    private final Paths paths;
    private final Neighbours neighbours;
    private final Counters counters;
    private final OwnEndpoints endpoints = new OwnEndpoints();
    private final StunClient client;
    private final StunResponder responder = new StunResponder();
    private List<InetSocketAddress> mapped = List.of();
    private Set<InetSocketAddress> sessions = Set.of();
    private long sessionsNanos = Deadlines.NEVER;
    private long recordNanos = Deadlines.NEVER;
    private long recordDueNanos = Deadlines.NEVER;

    Reachability(OwnRecord own, Paths paths, Neighbours neighbours, Counters counters, RandomGenerator random) {
        this.own = own;
        this.paths = paths;
        this.neighbours = neighbours;
        this.counters = counters;
        this.client = new StunClient(random, endpoints);
    }

    OwnEndpoints endpoints() {
        return endpoints;
    }

    /** Sets the host's own addresses. Returns whether they have changed. */
    boolean local(long nowNanos, List<InetSocketAddress> addresses) {
        boolean moved = endpoints.local(nowNanos, addresses);
        if (moved) {
            client.networkChanged(nowNanos);
            updateNetwork(nowNanos);
        }
        return moved;
    }

    /** Asks STUN servers again, because the known endpoints may be outdated. */
    void networkChanged(long nowNanos) {
        endpoints.networkChanged();
        client.networkChanged(nowNanos);
    }

    /** Passes on the host's own and outside addresses, by which {@link Paths} recognises a network. */
    private void updateNetwork(long nowNanos) {
        Set<InetAddress> local = new HashSet<>();
        Set<InetAddress> outside = new HashSet<>();
        for (OwnEndpoint known : endpoints.publicEndpoints(nowNanos)) {
            outside.add(known.endpoint().getAddress());
        }
        for (OwnEndpoint known : endpoints.all(nowNanos)) {
            if (known.kind() == CandidateKind.LOCAL) {
                local.add(known.endpoint().getAddress());
            }
        }
        paths.network(local, outside);
    }

    /** Tells {@link Paths} for each address family whether anybody can reach this node without hole punching. */
    void tellWhetherOpen(MappedPorts mappedPorts) {
        paths.open(endpoints.isOpen(false) || mappedPorts.isConfirmed(false),
                endpoints.isOpen(true) || mappedPorts.isConfirmed(true));
    }

    /**
     * Notes the endpoint at which a peer sees this node, from its answer to a probe by this path. Returns whether this
     * is new.
     */
    boolean observed(long nowNanos, PublicKey peer, Endpoint via, @Nullable InetSocketAddress self) {
        if (self == null || !(via instanceof Endpoint.Direct direct) || direct.isByStream()) {
            return false;
        }
        if (!direct.isByOnePort()) {
            return endpoints.natAddress(nowNanos, self.getAddress());
        }
        boolean isNews = endpoints.observed(nowNanos, new Observer.Peer(peer, direct.address()), self);
        if (isNews) {
            scheduleRecord(nowNanos);
        }
        return isNews;
    }

    void voted(long nowNanos, AddressVote.Majority outside, boolean isNew) {
        endpoints.voted(nowNanos, outside, isNew);
        scheduleRecord(nowNanos);
    }

    /** Sets the endpoints that routers say they map to this node. */
    void mapped(long nowNanos, List<InetSocketAddress> outsides) {
        mapped.stream().filter(outside -> !outsides.contains(outside)).forEach(endpoints::portUnmapped);
        mapped = List.copyOf(outsides);
        // Other code renews the leases with the router. Here the endpoints stay until they are withdrawn.
        mapped.forEach(outside -> endpoints.portMapped(nowNanos, outside, Deadlines.NEVER));
    }

    void servers(long nowNanos, List<HostPort> servers) {
        client.servers(nowNanos, servers);
    }

    SortedSet<String> unresolved() {
        return client.unresolved();
    }

    void resolved(long nowNanos, String host, List<InetAddress> addresses, Outbox out) {
        client.resolved(nowNanos, host, addresses, out);
    }

    /** Handles a STUN message. */
    void stun(long nowNanos, byte[] datagram, Endpoint from, Outbox out) {
        Decoded<StunMessage> decoded = StunCodec.decode(datagram, 0, datagram.length);
        switch (decoded) {
            case Decoded.Malformed(var reason) -> counters.dropped(reason);
            case Decoded.Message(StunMessage message) -> {
                if (from instanceof Endpoint.Direct(InetSocketAddress address, int _)) {
                    handle(nowNanos, message, datagram.length, address, out);
                }
            }
        }
    }

    private void handle(long nowNanos, StunMessage message, int bytes, InetSocketAddress from, Outbox out) {
        switch (message.kind()) {
            case REQUEST -> responder.handle(nowNanos, message, bytes, from, hasSession(nowNanos, from), out);
            case SUCCESS, ERROR -> {
                client.handle(nowNanos, message, from, out);
                scheduleRecord(nowNanos);
            }
            // The sender only keeps its NAT binding alive, so there is nothing to do (RFC 8489 section 6.3.2).
            case INDICATION -> {}
        }
    }

    /**
     * Returns whether a peer with a live session uses this address. Unknown senders may ask often, so the list is
     * rebuilt only once a second.
     */
    private boolean hasSession(long nowNanos, InetSocketAddress from) {
        if (sessionsNanos == Deadlines.NEVER || nowNanos - sessionsNanos >= SESSIONS_NANOS) {
            sessionsNanos = nowNanos;
            sessions = new HashSet<>();
            for (Neighbour neighbour : neighbours.all()) {
                if (neighbour.tunnel.hasSession(nowNanos)) {
                    add(neighbour.chosen());
                    if (neighbour.paths != null) {
                        neighbour.paths.lastGood().forEach(this::add);
                    }
                }
            }
        }
        return sessions.contains(from);
    }

    private void add(@Nullable Endpoint endpoint) {
        if (endpoint instanceof Endpoint.Direct(InetSocketAddress address, int _)) {
            sessions.add(address);
        }
    }

    /** Rebuilds the list of addresses with a session at the next request. Must be called when trust has changed. */
    void trustChanged() {
        sessionsNanos = Deadlines.NEVER;
    }

    /** Schedules a new record if the endpoints in the present one are outdated. */
    private void scheduleRecord(long nowNanos) {
        updateNetwork(nowNanos);
        if (endpoints.forRecord(nowNanos).equals(own.endpoints())) {
            recordDueNanos = Deadlines.NEVER;
        } else if (recordDueNanos == Deadlines.NEVER) {
            long pauseNanos = recordNanos == Deadlines.NEVER
                    ? 0
                    : Math.max(0, recordNanos + RECORD_PAUSE_NANOS - nowNanos);
            recordDueNanos = nowNanos + Math.max(GATHER_NANOS, pauseNanos);
        }
    }

    void handleTimeout(long nowNanos, Outbox out) {
        if (Deadlines.isDue(endpoints.nextDeadlineNanos(), nowNanos)) {
            endpoints.handleTimeout(nowNanos);
            scheduleRecord(nowNanos);
        }
        client.handleTimeout(nowNanos, out);
    }

    long nextDeadlineNanos() {
        return Deadlines.earlier(recordDueNanos,
                Deadlines.earlier(endpoints.nextDeadlineNanos(), client.nextDeadlineNanos()));
    }

    /** Returns whether the node must now call {@link #updateRecord} and announce the result. */
    boolean isRecordDue(long nowNanos) {
        return Deadlines.isDue(recordDueNanos, nowNanos);
    }

    /** Writes the known endpoints into the node's own record. Returns whether they have changed. */
    boolean updateRecord(long nowNanos) {
        recordDueNanos = Deadlines.NEVER;
        List<InetSocketAddress> known = endpoints.forRecord(nowNanos);
        boolean changes = !known.equals(own.endpoints());
        if (changes) {
            recordNanos = nowNanos;
            own.endpoints(known);
        }
        return changes;
    }

    /** Asks the STUN servers now, unless they were asked a moment ago. */
    void refreshEndpoints(long nowNanos) {
        client.surveyNow(nowNanos);
    }

    boolean isRefreshing() {
        return client.isAsking();
    }

    List<StunServerView> stunServers() {
        return client.views();
    }

    StunCounters counters() {
        return new StunCounters(client.questions(), client.heard(), client.unexpected(), responder.answered(),
                responder.refused());
    }
}
