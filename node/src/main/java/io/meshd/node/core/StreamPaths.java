package io.meshd.node.core;

import io.meshd.discovery.Seed;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.nat.Candidate;
import io.meshd.nat.CandidateKind;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.Sessions;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.time.DeadlineMap;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Opens and closes TCP connections to relays, for networks that block UDP. Node thread.
 *
 * <p>This node connects over TCP to a relay that it cannot reach over UDP. The connection carries the same datagrams.
 * It is one more path to the relay, used while no UDP path works. It stays open for a while after that, in case UDP is
 * blocked again.
 */
final class StreamPaths {
    /** Time for a handshake over UDP if a few of its datagrams are lost. */
    static final long PATIENCE_NANOS = 1_500_000_000L;
    /**
     * Pause before the next attempt. It doubles after each failure and after each connection that carried no session.
     */
    private static final long RETRY_NANOS = 4_000_000_000L;
    private static final long RETRY_NANOS_MAX = 256_000_000_000L;
    /** How long a connection is kept while UDP works. */
    static final long KEPT_NANOS = 600_000_000_000L;
    /** Limit for the addresses that are tried for one relay. */
    private static final int ADDRESSES_MAX = 4;

    private final Neighbours neighbours;
    private final Sessions sessions;
    private final NodeEnvironment environment;
    private final Map<PublicKey, RelayConnection> connections = new HashMap<>();
    private final DeadlineMap<PublicKey> deadlines = new DeadlineMap<>();
    private List<Seed> seeds = List.of();
    private boolean isAllowed = true;

    /** The state of the connection to one relay. */
    private static final class RelayConnection {
        boolean isOpening;
        /** The socket number of the connection; {@link Endpoint#ONE_PORT} when there is none. */
        int socket = Endpoint.ONE_PORT;
        /** UDP reached the relay when it was last examined. */
        boolean hasUdp;
        boolean isPlanned;
        long waitNanos = RETRY_NANOS;
        /** The connection carried a session. */
        boolean hadSession;
        /** The previous connection carried a session. The relay may be restarting, so its address is tried again. */
        boolean isRestarting;
        /** The number of failures. Each failure moves on to the next address. */
        int failures;

        boolean isOpen() {
            return socket != Endpoint.ONE_PORT;
        }
    }

    StreamPaths(Neighbours neighbours, Sessions sessions, NodeEnvironment environment) {
        this.neighbours = neighbours;
        this.sessions = sessions;
        this.environment = environment;
    }

    /** Applies the operator's settings, and retries relays soon, because the change may help. */
    void follow(long nowNanos, NodePlan plan) {
        seeds = plan.seeds();
        isAllowed = plan.settings().relay().allowed();
        retrySoon(nowNanos);
    }

    /** Retries relays soon that could not be reached before. */
    void retrySoon(long nowNanos) {
        connections.forEach((key, connection) -> {
            connection.waitNanos = RETRY_NANOS;
            if (!connection.hasUdp && !connection.isOpen() && !connection.isOpening) {
                plan(key, connection, nowNanos + PATIENCE_NANOS);
            }
        });
    }

    /**
     * Closes all connections when the host has changed its network or has slept. They are dead, but TCP would notice
     * that much later.
     */
    void networkChanged(long nowNanos, Outbox outbox) {
        List<Integer> open = connections.values().stream().filter(RelayConnection::isOpen)
                .map(connection -> connection.socket).toList();
        for (int socket : open) {
            environment.closeSocket(socket);
            closed(nowNanos, socket, outbox);
        }
        retrySoon(nowNanos);
    }

    /** Updates the connections to these neighbours, which have changed. */
    void maintain(long nowNanos, List<Neighbour> changed) {
        for (Neighbour neighbour : changed) {
            PublicKey key = neighbour.key();
            if (key != null && neighbour.paths != null && neighbour.grant().relayCapable()) {
                maintain(nowNanos, neighbour, key);
            }
        }
    }

    private void maintain(long nowNanos, Neighbour relay, PublicKey key) {
        boolean hasUdp = relay.paths != null && relay.paths.hasDirectPath();
        RelayConnection connection = connections.computeIfAbsent(key, _ -> new RelayConnection());
        boolean hadUdp = connection.hasUdp;
        connection.hasUdp = hasUdp;
        if (hadUdp != hasUdp) {
            // The planned action belonged to the previous state.
            plan(key, connection, hasUdp && connection.isOpen() ? nowNanos + KEPT_NANOS : Deadlines.NEVER);
            connection.waitNanos = RETRY_NANOS;
        }
        if (connection.isOpen() && relay.tunnel.hasSession(nowNanos)
                && relay.chosen() instanceof Endpoint.Direct(InetSocketAddress _, int socket)
                && socket == connection.socket) {
            connection.hadSession = true;
            connection.waitNanos = RETRY_NANOS;
        }
        if (!hasUdp && !connection.isOpen() && !connection.isOpening && !connection.isPlanned
                && !addresses(relay, key).isEmpty()) {
            plan(key, connection, nowNanos + PATIENCE_NANOS);
        }
    }

    /** Plans the next action for a relay; {@link Deadlines#NEVER} for none. */
    private void plan(PublicKey key, RelayConnection connection, long atNanos) {
        connection.isPlanned = atNanos != Deadlines.NEVER;
        deadlines.set(key, atNanos);
    }

    void handleTimeout(long nowNanos) {
        for (PublicKey key = deadlines.takeDue(nowNanos); key != null; key = deadlines.takeDue(nowNanos)) {
            RelayConnection connection = connections.get(key);
            if (connection == null) {
                continue;
            }
            connection.isPlanned = false;
            if (connection.hasUdp) {
                environment.closeSocket(connection.socket);
            } else {
                open(key, connection);
            }
        }
    }

    private void open(PublicKey key, RelayConnection connection) {
        Neighbour relay = neighbours.of(key);
        List<HostPort> addresses = relay == null || !isAllowed ? List.of() : addresses(relay, key);
        if (!addresses.isEmpty()) {
            connection.isOpening = true;
            environment.openStream(key, addresses.get(connection.failures % addresses.size()));
        }
    }

    /**
     * Returns the addresses where a relay may take connections: the one in its record, which may be outdated, and those
     * that the operator configured as seeds.
     */
    private List<HostPort> addresses(Neighbour relay, PublicKey key) {
        NodeRecord record = relay.record();
        HostPort announced = record == null ? null : RecordExtension.streamPlace(record);
        return Stream.concat(Stream.ofNullable(announced).filter(StreamPaths::isOfAnotherHost),
                seeds.stream().filter(seed -> Objects.equals(key, seed.peer())).map(Seed::at)).distinct()
                .limit(ADDRESSES_MAX).toList();
    }

    /**
     * Returns whether an address belongs to another host and link, so that no peer can make this host connect to its
     * own services or those of its link.
     */
    private static boolean isOfAnotherHost(HostPort hostPort) {
        IpAddress address = IpAddress.parse(hostPort.host()).orNull();
        return address == null || new Candidate(new Endpoint.Direct(
                new InetSocketAddress(address.toInetAddress(), hostPort.port())), CandidateKind.RECORD).isPlausible();
    }

    /** Notes that the connection to a relay is open. {@code socket} is its socket number. */
    void opened(long nowNanos, PublicKey key, int socket, InetSocketAddress at, Outbox outbox) {
        RelayConnection connection = connections.get(key);
        Neighbour relay = neighbours.of(key);
        if (connection == null || relay == null || relay.paths == null || !connection.isOpening) {
            environment.closeSocket(socket);
            return;
        }
        connection.isOpening = false;
        connection.socket = socket;
        if (connection.hasUdp) {
            plan(key, connection, nowNanos + KEPT_NANOS);
        }
        Endpoint endpoint = new Endpoint.Direct(at, socket);
        relay.paths.candidate(nowNanos, new Candidate(endpoint, CandidateKind.TCP), outbox);
        sessions.connect(nowNanos, key, endpoint, CandidateKind.TCP, outbox);
    }

    /** Notes that the connection to a relay could not be opened. */
    void failed(long nowNanos, PublicKey key) {
        RelayConnection connection = connections.get(key);
        if (connection != null && connection.isOpening) {
            connection.isOpening = false;
            retry(nowNanos, key, connection);
        }
    }

    /** Notes that a connection has ended, whichever side opened it. */
    void closed(long nowNanos, int socket, Outbox outbox) {
        for (Neighbour neighbour : neighbours.all()) {
            if (neighbour.paths != null) {
                neighbour.paths.socketClosed(nowNanos, socket, outbox);
            }
        }
        connections.forEach((key, connection) -> {
            if (connection.socket == socket) {
                connection.socket = Endpoint.ONE_PORT;
                retry(nowNanos, key, connection);
            }
        });
    }

    /**
     * Plans the next attempt. Relays that accept a connection and then end it, or do not know this host, are also tried
     * less and less often.
     */
    private void retry(long nowNanos, PublicKey key, RelayConnection connection) {
        connection.failures += connection.hadSession || connection.isRestarting ? 0 : 1;
        connection.isRestarting = connection.hadSession;
        connection.hadSession = false;
        if (!connection.hasUdp) {
            plan(key, connection, nowNanos + connection.waitNanos);
            connection.waitNanos = Math.min(2 * connection.waitNanos, RETRY_NANOS_MAX);
        }
    }

    /** Forgets a peer that is no longer trusted. */
    void forget(PublicKey key) {
        RelayConnection connection = connections.remove(key);
        deadlines.remove(key);
        if (connection != null && connection.isOpen()) {
            environment.closeSocket(connection.socket);
        }
    }

    long nextDeadlineNanos() {
        return deadlines.nextNanos();
    }
}
