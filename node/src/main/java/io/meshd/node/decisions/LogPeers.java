package io.meshd.node.decisions;

import io.meshd.identity.PublicKey;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.protocol.Capability;
import io.meshd.trust.ephemeral.TicketExchange;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogExchange;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Connects the exchanges of logs and tickets with a node's neighbours and its host. Node thread. */
public final class LogPeers implements LogExchange.Surroundings, TicketExchange.Surroundings {
    private final DecisionPeers peers;
    private final Neighbours neighbours;
    private final NodeEnvironment environment;
    /** What to add to the node's time for nanoseconds since 1970. */
    public long epochOffsetNanos;

    public LogPeers(Neighbours neighbours, NodeEnvironment environment, long epochOffsetNanos) {
        this.peers = new DecisionPeers.OfNode(neighbours);
        this.neighbours = neighbours;
        this.environment = environment;
        this.epochOffsetNanos = epochOffsetNanos;
    }

    @Override
    public List<PublicKey> partners(long nowNanos) {
        return partners(nowNanos, Capability.LOG);
    }

    @Override
    public List<PublicKey> ticketPartners(long nowNanos) {
        return partners(nowNanos, Capability.POLICY);
    }

    private List<PublicKey> partners(long nowNanos, long capability) {
        return neighbours.all().stream()
                .filter(one -> one.hasCapability(capability) && one.tunnel.hasSession(nowNanos))
                .map(Neighbour::key).filter(Objects::nonNull).toList();
    }

    @Override
    public boolean hasSession(long nowNanos, PublicKey peer) {
        return peers.hasSession(nowNanos, peer);
    }

    @Override
    public Instant time(long nowNanos) {
        return Instant.EPOCH.plusNanos(epochOffsetNanos).plusNanos(nowNanos);
    }

    @Override
    public void logChanged() {
        environment.logChanged();
    }

    @Override
    public void administers(PublicKey peer, @Nullable Founders founders) {
        environment.administers(peer, founders);
    }

    @Override
    public boolean isAlive(PublicKey peer) {
        return neighbours.isPresent(peer);
    }

    @Override
    public void ticketsChanged() {
        environment.logChanged();
    }
}
