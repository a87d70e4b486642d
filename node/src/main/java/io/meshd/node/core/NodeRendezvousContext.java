package io.meshd.node.core;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.nat.AddressScope;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.dht.AddressVote;
import io.meshd.nat.rendezvous.RendezvousContext;
import io.meshd.nat.search.SearchSocketPool;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.decisions.KeyRenewals;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.sessions.Sessions;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.SignalCandidate;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Answers the questions of {@link io.meshd.nat.rendezvous.Rendezvous} about its node, and acts for it. Node thread. */
record NodeRendezvousContext(OwnRecord own, Neighbours neighbours, Sessions sessions, NatTraversal traversal,
        KeyRenewals renewals, NodeEnvironment environment, Outbox outbox) implements RendezvousContext {

    /** While a member is missing, both sides of a working session send something more often than this. */
    private static final long SILENT_NANOS = 5_000_000_000L;

    /** A device sends a keepalive every 25 s. */
    private static final long DEVICE_NANOS = 60_000_000_000L;

    @Override
    public List<Member> members(long nowNanos) {
        List<Member> members = new ArrayList<>();
        for (Neighbour one : neighbours.all()) {
            PublicKey key = one.key();
            NodeRecord record = one.record();
            if (key != null) {
                members.add(new Member(key, isPresent(one, nowNanos), one.hasLeft(),
                        !one.grant().isEphemeral() && !one.grant().prefixes().isEmpty(),
                        record == null || one.hasCapability(Capability.DHT), record != null && isPublic(record),
                        isReached(one, AddressScope.PRIVATE), isReached(one, AddressScope.GLOBAL),
                        one.paths != null && one.paths.isAliveAt(NodeRendezvousContext::isPublicV4),

                        hasDefaultRoute(one.grant().prefixes())));
            }
        }
        return members;
    }

    /**
     * Does not count a peer that sent a hello and then fell silent. If the path breaks just after the hello, membership
     * never sees the peer alive, and so never declares it dead.
     */
    private static boolean isPresent(Neighbour one, long nowNanos) {
        return one.isPresent() && !(one.isKnownOnlyByHello() && one.isSilentFor(2 * SILENT_NANOS, nowNanos));
    }

    @Override
    public boolean isPublic() {
        return isPublic(own.current());
    }

    private static boolean isPublic(NodeRecord record) {
        return record.endpoints().stream()
                .anyMatch(NodeRendezvousContext::isPublicV4);
    }

    private static boolean isPublicV4(InetSocketAddress at) {
        return at.getAddress() instanceof Inet4Address && AddressScope.of(at) == AddressScope.GLOBAL;
    }

    @Override
    public boolean isExit() {
        return hasDefaultRoute(own.settings().prefixes());
    }

    @Override
    public boolean missesDevice(long nowNanos) {
        return neighbours.all().stream().anyMatch(one -> one.isStock() && one.isSilentFor(DEVICE_NANOS, nowNanos));
    }

    @Override
    public boolean needsOwnEndpoint(long nowNanos) {
        return neighbours.all().stream().anyMatch(one -> one.isPresent() && one.paths != null
                && one.paths.pathClass() == PathClass.NONE && traversal.signallingContext().isWanted(one.paths.peer()))
                && !traversal.reachability().endpoints().isSeenByPeers(nowNanos, false);
    }

    private static boolean hasDefaultRoute(List<Prefix> prefixes) {
        return prefixes.stream().anyMatch(Prefix::isDefaultRoute);
    }

    private static boolean isReached(Neighbour one, AddressScope scope) {
        return one.paths != null && one.paths.isAliveAt(at -> AddressScope.of(at) == scope);

    }

    @Override
    public List<SignalCandidate> ownCandidates() {
        return traversal.signallingContext().knownCandidates();
    }

    @Override
    public MappingBehaviour mapping() {
        return traversal.signallingContext().mapping();
    }

    @Override
    public void voted(long nowNanos, AddressVote.Majority outside, boolean isNew) {
        traversal.voted(nowNanos, outside, isNew);
    }

    @Override
    public void tell(long nowNanos, PublicKey peer, Frame.DhtInbox frame) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null && neighbour.tunnel.hasSession(nowNanos) && neighbour.hasCapability(Capability.DHT)) {
            outbox.send(peer, frame);
        }
    }

    @Override
    public void found(long nowNanos, PublicKey peer, List<InetSocketAddress> endpoints, @Nullable Long agreement) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour == null || neighbour.paths == null) {
            return;
        }
        neighbour.paths.note(nowNanos,
                agreement != null ? "the peer answered through the DHT" : "the DHT has a call of the peer",
                endpoints.stream().map(at -> new Endpoint.Direct(at).toString()).collect(Collectors.joining(", ")),
                null);
        endpoints.reversed()
                .forEach(at -> sessions.learn(nowNanos, neighbour, new Endpoint.Direct(at), CandidateKind.DHT, outbox));
        if (agreement != null) {
            traversal.signalling().agree(nowNanos, peer, agreement, outbox);
        }
        if (agreement != null && neighbour.isSilentFor(SILENT_NANOS, nowNanos)) {
            // The peer may have lost its side of the session, and could then read no probe.
            sessions.startOver(nowNanos, neighbour, outbox);
        }
        outbox.connect(peer, null);
    }

    @Override
    public void tryOnce(long nowNanos, PublicKey peer, List<InetSocketAddress> endpoints) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null) {
            endpoints.forEach(at -> sessions.callAbsent(nowNanos, neighbour, new Endpoint.Direct(at), outbox));
            traversal.signalling().tryOtherPort(nowNanos, peer, outbox);
        }
    }

    @Override
    public boolean holdPorts(long nowNanos, PublicKey peer, InetSocketAddress there) {
        return traversal.signalling().search().hold(nowNanos, peer, there, outbox);
    }

    @Override
    public boolean searchPorts(long nowNanos, PublicKey peer, InetAddress there, long heldNanos) {
        return traversal.signalling().search().tryPorts(nowNanos, peer, there, heldNanos, outbox);
    }

    @Override
    public @Nullable KeyRenewal renewal(PublicKey former) {
        return renewals.of(former);
    }

    @Override
    public void renewed(KeyRenewal renewal) {
        environment.keyRenewed(renewal);
    }

    @Override
    public SearchSocketPool searchSockets() {
        return traversal.signalling().search().sockets();
    }
}
