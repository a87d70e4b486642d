package io.meshd.node.core;

import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.Paths;
import io.meshd.nat.dht.AddressVote;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.nat.signalling.Signalling;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.sessions.Sessions;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out where this node can be reached, and connects it to peers behind NATs. Combines its endpoints, mapped ports,
 * signals, the local network and connections over TCP. Node thread.
 *
 * <p>Unless its comment says otherwise, a method that returns a boolean says whether the node's record has changed.
 */
final class NatTraversal {
    /** Time for two people to exchange a line of text between their hosts by hand. */
    private static final long MEETING_NANOS = 900_000_000_000L;

    private final Paths paths;
    private final Sessions sessions;
    private final Neighbours neighbours;
    private final Reachability reachability;
    private final NodeSignallingContext signallingContext;
    private final Signalling signalling;
    private final MappedPorts mappedPorts;
    private final LocalNetwork localNetwork;
    private final StreamPaths streams;
    private final FlowCounts flowCounts;
    private List<HostPort> configuredServers = List.of();
    private List<HostPort> meetingServers = List.of();
    private long meetingEndsNanos = Deadlines.NEVER;
    /** The host's own addresses, as last reported. */
    private List<InetSocketAddress> local = List.of();
    /** The host has had an address, so paths, connections and devices may still depend on it. */
    private boolean hadAddress;

    NatTraversal(Identity identity, OwnRecord own, Paths paths, Neighbours neighbours, Sessions sessions,
            Counters counters, NodeEnvironment environment, RandomGenerator random, LongSupplier nowNanos) {
        this.paths = paths;
        this.sessions = sessions;
        this.neighbours = neighbours;
        this.reachability = new Reachability(own, paths, neighbours, counters, random);
        this.signallingContext = new NodeSignallingContext(identity.publicKey(), neighbours,
                sessions, reachability.endpoints(), nowNanos);
        this.signalling = new Signalling(identity, own.current().epoch(), paths, signallingContext,
                new ExtraSocketNumbers(environment), random);
        this.mappedPorts = new MappedPorts(neighbours, environment, random);
        this.localNetwork = new LocalNetwork(identity, neighbours, sessions, environment, random);
        this.streams = new StreamPaths(neighbours, sessions, environment);
        this.flowCounts = new FlowCounts(signalling.search().flows(), neighbours);
    }

    // Input from the operator and the host.

    void follow(long nowNanos, NodePlan plan, Outbox outbox) {
        configuredServers = plan.stunServers();
        askServers(nowNanos);
        streams.follow(nowNanos, plan);
        signallingContext.follow(plan);
        if (signalling.isAllowed() != plan.allowsSignals()) {
            signalling.allow(nowNanos, plan.allowsSignals(), outbox);
            neighbours.allChanged();
        }
    }

    /** Asks these servers as well while two operators exchange addresses. */
    void meet(long nowNanos, List<HostPort> servers) {
        meetingServers = List.copyOf(servers);
        meetingEndsNanos = nowNanos + MEETING_NANOS;
        askServers(nowNanos);
    }

    private void askServers(long nowNanos) {
        reachability.servers(nowNanos, Stream.concat(configuredServers.stream(), meetingServers.stream()).toList());
    }

    /** Must be called when other peers are trusted than before. */
    void trust(long nowNanos) {
        reachability.trustChanged();
        localNetwork.trust(nowNanos);
    }

    /** Forgets a peer that is no longer trusted. */
    void forget(long nowNanos, PublicKey peer, Outbox outbox) {
        signalling.remove(nowNanos, peer, outbox);
        streams.forget(peer);
    }

    /** Sets the host's own addresses, with the port. */
    boolean endpoints(long nowNanos, List<InetSocketAddress> endpoints, Outbox outbox) {
        if (!reachability.local(nowNanos, endpoints)) {
            return false;
        }
        boolean isNews = reachability.updateRecord(nowNanos);
        signalling.ownEndpointsChanged(nowNanos);
        if (hadAddress) {
            paths.networkChanged(nowNanos, outbox);
            if (endpoints.containsAll(local)) {
                streams.retrySoon(nowNanos);
            } else {
                streams.networkChanged(nowNanos, outbox);
            }
            sessions.notifyDevices(nowNanos, outbox);
        }
        local = endpoints;
        hadAddress = true;
        return isNews;
    }

    /** Must be called when packets take another route or the host has slept. All paths must then be proven again. */
    void networkChanged(long nowNanos, Outbox outbox) {
        reachability.networkChanged(nowNanos);
        signalling.ownEndpointsChanged(nowNanos);
        paths.networkChanged(nowNanos, outbox);
        streams.networkChanged(nowNanos, outbox);
    }

    /** Asks STUN servers, and peers on the paths in use, for this node's present endpoints. */
    void refreshEndpoints(long nowNanos, Outbox outbox) {
        reachability.refreshEndpoints(nowNanos);
        paths.probeChosen(nowNanos, outbox);
    }

    /** Sets the ports that the routers say they map to this node. */
    boolean portsMapped(long nowNanos, List<MappedPort> ports) {
        if (!mappedPorts.mapped(nowNanos, ports)) {
            return false;
        }
        reachability.mapped(nowNanos, mappedPorts.endpoints());
        boolean isNews = reachability.updateRecord(nowNanos);
        signalling.ownEndpointsChanged(nowNanos);
        return isNews;
    }

    void lan(long nowNanos, LanEvent event, Outbox outbox) {
        localNetwork.handle(nowNanos, event, outbox);
    }

    void stun(long nowNanos, byte[] datagram, Endpoint from, Outbox outbox) {
        if (!mappedPorts.stun(nowNanos, datagram)) {
            reachability.stun(nowNanos, datagram, from, outbox);
        }
    }

    /** Notes the endpoint at which most nodes of the DHT see this node. */
    void voted(long nowNanos, AddressVote.Majority outside, boolean isNew) {
        reachability.voted(nowNanos, outside, isNew);
        if (isNew) {
            signalling.ownEndpointsChanged(nowNanos);
        }
    }

    // Input from peers.

    void sessionUp(long nowNanos) {
        mappedPorts.sessionUp(nowNanos);
    }

    /** Returns whether this answers a probe of a port search. */
    boolean answersSearch(long nowNanos, Frame.PathProbeReply reply) {
        return signalling.search().answered(nowNanos, reply);
    }

    /** Notes the endpoint at which a peer sees this node. */
    void observed(long nowNanos, PublicKey peer, Endpoint via, @Nullable InetSocketAddress self) {
        if (reachability.observed(nowNanos, peer, via, self)) {
            signalling.ownEndpointsChanged(nowNanos);
        }
    }

    void handle(long nowNanos, Frame.Signal signal, PublicKey from, Endpoint via, Outbox outbox) {
        signalling.handle(nowNanos, signal, from, via, outbox);
    }

    void handle(long nowNanos, Frame.Knock knock, Neighbour from) {
        mappedPorts.knock(nowNanos, from, knock);
    }

    void handle(long nowNanos, Frame.FlowCount count, Neighbour from) {
        flowCounts.handle(nowNanos, from, count);
    }

    StreamPaths streams() {
        return streams;
    }

    // Consequences of the input.

    /** Tells {@link Paths} whether anybody can reach this node without hole punching. */
    void tellWhetherOpen() {
        reachability.tellWhetherOpen(mappedPorts);
    }

    /** Updates signalling and connections over TCP for these neighbours, as their paths now need them. */
    void updateConnections(long nowNanos, List<Neighbour> changed) {
        changed.forEach(neighbour -> neighbour.follow(nowNanos, signalling));
        streams.maintain(nowNanos, changed);
    }

    boolean handleTimeout(long nowNanos, Outbox outbox) {
        paths.handleTimeout(nowNanos, outbox);
        signalling.handleTimeout(nowNanos, outbox);
        reachability.handleTimeout(nowNanos, outbox);
        boolean isNews = reachability.isRecordDue(nowNanos) && reachability.updateRecord(nowNanos);
        mappedPorts.handleTimeout(nowNanos, outbox);
        localNetwork.handleTimeout(nowNanos, outbox);
        streams.handleTimeout(nowNanos);
        flowCounts.handleTimeout(nowNanos, outbox);
        if (Deadlines.isDue(meetingEndsNanos, nowNanos)) {
            meetingEndsNanos = Deadlines.NEVER;
            meetingServers = List.of();
            askServers(nowNanos);
        }
        return isNews;
    }

    long nextDeadlineNanos() {
        return Deadlines.earliest(paths.nextDeadlineNanos(), signalling.nextDeadlineNanos(),
                reachability.nextDeadlineNanos(), mappedPorts.nextDeadlineNanos(), localNetwork.nextDeadlineNanos(),
                streams.nextDeadlineNanos(), flowCounts.nextDeadlineNanos(), meetingEndsNanos);
    }

    /** Wipes the secrets of local discovery. */
    void wipe() {
        localNetwork.wipe();
    }

    // Parts, for reports.

    Reachability reachability() {
        return reachability;
    }

    Signalling signalling() {
        return signalling;
    }

    NodeSignallingContext signallingContext() {
        return signallingContext;
    }

    MappedPorts mappedPorts() {
        return mappedPorts;
    }

    LocalNetwork localNetwork() {
        return localNetwork;
    }
}
