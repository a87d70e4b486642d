package io.meshd.node.core;

import io.meshd.identity.PublicKey;
import io.meshd.nat.AddressScope;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.nat.mapping.PortChecks;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Tracks the ports that routers map to this node, and knocks at mapped ports of peers. A port is announced to peers as
 * soon as a router reports it, and confirmed when a peer's knock arrives. Node thread.
 */
final class MappedPorts {
    /**
     * Pause between two knocks for one peer. A peer asks once, and again if that failed. More would let it use this
     * host as a sender of traffic.
     */
    private static final long KNOCK_PAUSE_NANOS = 1_000_000_000L;

    private final Neighbours neighbours;
    private final NodeEnvironment environment;
    private final PortChecks checks;
    private boolean isConfirmed4;
    private boolean isConfirmed6;

    MappedPorts(Neighbours neighbours, NodeEnvironment environment, RandomGenerator random) {
        this.neighbours = neighbours;
        this.environment = environment;
        this.checks = new PortChecks(random);
    }

    /** Sets the ports that the routers map now. Returns whether the endpoints have changed. */
    boolean mapped(long nowNanos, List<MappedPort> ports) {
        List<InetSocketAddress> before = checks.endpoints();
        checks.mapped(nowNanos, ports);
        confirm();
        return !before.equals(checks.endpoints());
    }

    List<InetSocketAddress> endpoints() {
        return checks.endpoints();
    }

    Map<MappedPort, Boolean> ports() {
        return checks.ports();
    }

    /** Must be called when a session with a neighbour is established. */
    void sessionUp(long nowNanos) {
        checks.helperAppeared(nowNanos);
    }

    /** Returns whether a STUN message was a knock that this node had asked for. */
    boolean stun(long nowNanos, byte[] datagram) {
        return checks.handle(nowNanos, datagram, this::found);
    }

    private void found(MappedPort port, boolean reached) {
        confirm();
        environment.portChecked(port, reached);
    }

    private void confirm() {
        isConfirmed4 = hasConfirmedPort(false);
        isConfirmed6 = hasConfirmedPort(true);
    }

    private boolean hasConfirmedPort(boolean v6) {
        return checks.ports().entrySet().stream()
                .anyMatch(
                        port -> port.getValue() && port.getKey().external().getAddress() instanceof Inet6Address == v6);
    }

    /** Returns whether a peer has reached this node by a mapped port of this address family. */
    boolean isConfirmed(boolean v6) {
        return v6 ? isConfirmed6 : isConfirmed4;
    }

    /**
     * Handles a neighbour's request for a knock. Knocks only at addresses in that neighbour's own record, never at
     * those of a third party.
     */
    void knock(long nowNanos, Neighbour from, Frame.Knock knock) {
        boolean own = from.record() != null && from.record().endpoints().contains(knock.at());
        boolean tooSoon = from.knockedNanos != Deadlines.NEVER && nowNanos - from.knockedNanos < KNOCK_PAUSE_NANOS;
        if (own && !tooSoon && AddressScope.of(knock.at()) == AddressScope.GLOBAL) {
            from.knockedNanos = nowNanos;
            environment.transmitAside(knock.at(), PortChecks.knock(knock.id()));
        }
    }

    void handleTimeout(long nowNanos, Outbox outbox) {
        checks.handleTimeout(nowNanos, port -> helpers(nowNanos, port), outbox, this::found);
    }

    long nextDeadlineNanos() {
        return checks.nextDeadlineNanos();
    }

    /**
     * Returns the peers that are outside this node's network: those reached by a relay, or at another public address.
     * Relayed ones come first, because this node has not opened its NAT for them.
     */
    private List<PublicKey> helpers(long nowNanos, MappedPort port) {
        List<PublicKey> relayed = new ArrayList<>();
        List<PublicKey> direct = new ArrayList<>();
        for (Neighbour neighbour : neighbours.all()) {
            PublicKey key = neighbour.key();
            if (key != null && neighbour.tunnel.hasSession(nowNanos)) {
                switch (neighbour.chosen()) {
                    case Endpoint.Relayed _ -> relayed.add(key);
                    case Endpoint.Direct(InetSocketAddress at, int _) when AddressScope.of(at) == AddressScope.GLOBAL
                            && !at.getAddress().equals(port.external().getAddress()) ->
                        direct.add(key);
                    case Endpoint.Direct _ -> {}
                    case null -> {}
                }
            }
        }
        relayed.addAll(direct);
        return relayed;
    }
}
