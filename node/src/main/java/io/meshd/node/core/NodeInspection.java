package io.meshd.node.core;

import io.meshd.discovery.MemberSnapshot;
import io.meshd.discovery.SeedStatus;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.nat.PathCounters;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.lan.LanCounters;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.nat.relay.ClientChannelView;
import io.meshd.nat.relay.ServedChannel;
import io.meshd.nat.rendezvous.CallView;
import io.meshd.nat.rendezvous.DhtMemory;
import io.meshd.nat.search.PortSearch;
import io.meshd.nat.signalling.SignallingView;
import io.meshd.nat.stun.StunServerView;
import io.meshd.node.NeighbourView;
import io.meshd.node.dht.DhtView;
import io.meshd.node.dht.NodeDht;
import io.meshd.node.diagnosis.PathDiagnosis;
import io.meshd.node.diagnosis.RouterView;
import io.meshd.node.diagnosis.Verdict;
import io.meshd.node.guests.Guests;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.PeerDiscovery;
import io.meshd.node.sessions.Relaying;
import io.meshd.node.shaping.LineView;
import io.meshd.protocol.MeshSize;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.Tunnel;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Gives reports the state and counters of a node's parts. Node thread; changes nothing. */
public final class NodeInspection {
    private static final long RECENT_NANOS = 600_000_000_000L;

    private final InputFaults faults;
    private final Tunnel tunnel;
    private final Paths paths;
    private final PeerDiscovery discovery;
    private final Guests guests;
    private final Reachability reachability;
    private final MappedPorts mappedPorts;
    private final LocalNetwork localNetwork;
    private final Neighbours neighbours;
    private final NodeDht dht;
    private final PortSearch search;
    private final Relaying relaying;
    private final PathDiagnosis diagnosis;

    NodeInspection(InputFaults faults, Tunnel tunnel, Paths paths, PeerDiscovery discovery, Guests guests,
            NatTraversal traversal,
            Neighbours neighbours, NodeDht dht, Relaying relaying, PathDiagnosis diagnosis) {
        this.faults = faults;
        this.tunnel = tunnel;
        this.paths = paths;
        this.discovery = discovery;
        this.guests = guests;
        this.reachability = traversal.reachability();
        this.mappedPorts = traversal.mappedPorts();
        this.localNetwork = traversal.localNetwork();
        this.neighbours = neighbours;
        this.dht = dht;
        this.search = traversal.signalling().search();
        this.relaying = relaying;
        this.diagnosis = diagnosis;
    }

    /**
     * Explains why a peer of {@link MeshNode#neighbours} is reached in the way that it is; null when it is no longer a
     * neighbour.
     */
    public @Nullable Verdict verdict(long nowNanos, NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        return neighbour == null ? null : diagnosis.about(nowNanos, neighbour, peer.state());
    }

    /** Returns whether no program has lately exchanged packets with a peer of {@link MeshNode#neighbours}. */
    public boolean isIdle(long nowNanos, NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        return neighbour == null || neighbour.isIdle(nowNanos);
    }

    /** See {@link MeshSize#isCrowd}. */
    public boolean isCrowd() {
        return MeshSize.isCrowd(neighbours.all().size());
    }

    /** Returns for how long a peer has been reached only by relays, although this node looks for a direct path. */
    public long detourNanos(long nowNanos, NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        return neighbour == null ? 0 : neighbour.detourNanos(nowNanos);
    }

    /** Returns how many connection attempts of a peer the port rules have refused, by port. */
    public Map<String, Long> refusedServices(NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        return neighbour == null ? Map.of() : neighbour.refusedServices.counts();
    }

    /** Returns how many connection attempts of a peer the policy of the mesh has refused. */
    public Map<String, Long> refusedByPolicy(NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        return neighbour == null ? Map.of() : neighbour.refusedByPolicy.counts();
    }

    /** Returns the last measurement of the path to a peer by its {@code Line}, or null. */
    public @Nullable LineView line(NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        return neighbour == null ? null : neighbour.line.view();
    }

    /** Returns whether a peer sent to any of the {@link #refusedAddresses} within the last ten minutes. */
    public boolean hasRefusedAddresses(long nowNanos, NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        long last = neighbour == null ? Deadlines.NEVER : neighbour.refusedAddresses.lastNanos();
        return last != Deadlines.NEVER && nowNanos - last < RECENT_NANOS;
    }

    /** Returns how often a peer sent to addresses that this host does not claim but could reach, by address. */
    public Map<String, Long> refusedAddresses(NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        return neighbour == null ? Map.of() : neighbour.refusedAddresses.counts();
    }

    /** Returns the content of a peer's last signal and the results of signals to it; null when there were none. */
    public @Nullable SignallingView call(PublicKey peer) {
        return diagnosis.call(peer);
    }

    /** Returns how peers get through the NAT in front of this node; null if it is behind none. */
    public @Nullable RouterView router(long nowNanos) {
        return diagnosis.router(nowNanos);
    }

    /** Returns this node's address behind a NAT, if a WireGuard device has reached it there from outside; else null. */
    public @Nullable IpAddress reachedByDevices(long nowNanos) {
        return diagnosis.reachedByDevices(nowNanos);
    }

    /** Returns the results of asking relays for a channel to a peer. */
    public List<ClientChannelView> relayChannels(PublicKey peer) {
        return relaying.channels(peer);
    }

    /** Returns whether a port search for this peer has to wait, because too many have failed. */
    public boolean isOutOfSearches(long nowNanos, PublicKey peer) {
        return search.isExhausted(nowNanos, peer);
    }

    /** Returns whether this node has lately refused to relay because of its limit on peers. */
    public boolean isRelayFull(long nowNanos) {
        return relaying.isTooSmall(nowNanos);
    }

    /** Returns the channels for which this node is the relay. */
    public List<ServedChannel> servedChannels() {
        return relaying.served();
    }

    /** Returns whether a peer of {@link MeshNode#neighbours} would relay for this node as a last resort. */
    public boolean isFallbackRelay(NeighbourView peer) {
        Neighbour neighbour = neighbours.of(peer.grant().tunnelKey());
        return neighbour != null && relaying.isFallback(neighbour);
    }

    /** Returns what the paths of all peers have done since the start. */
    public PathCounters pathCounters() {
        return paths.counters();
    }

    /** Returns how long the NATs of the present network are known to keep the binding of an unused path. */
    public long bindingLifetimeNanos() {
        return paths.bindingLifetimeNanos();
    }

    /**
     * Returns how many inputs, and how many tasks inside the membership library, ended in an exception. Any value but
     * zero shows a defect of this program.
     */
    public long defects() {
        return faults.count() + discovery.failures();
    }

    /** Returns how many tasks inside the membership library ended in an exception. */
    public long membershipFailures() {
        return discovery.failures();
    }

    /** Returns what membership knows of each trusted node. */
    public Map<PublicKey, MemberSnapshot> members() {
        return discovery.members();
    }

    /** Returns whether membership has slowed down because the node lacks processor time. */
    public boolean isOverloaded() {
        return discovery.slowdown() > 1;
    }

    /** Returns how many newcomers wait to be trusted; see {@code NodePlan.isOpen}. */
    public int newcomers() {
        return guests.newcomers();
    }

    /** Returns the seconds since a key that is still not trusted has tried to connect; null if none has. */
    public @Nullable Long secondsSinceRejectedHandshake(long nowNanos) {
        OptionalLong lastNanos = tunnel.lastRefusedNanos();
        return lastNanos.isEmpty() ? null : TimeUnit.NANOSECONDS.toSeconds(nowNanos - lastNanos.getAsLong());
    }

    /** Returns the seeds and the results of contacting them. */
    public List<SeedStatus> seedStatus() {
        return discovery.seedStatus();
    }

    /** Returns what this node knows of its own endpoints. */
    public OwnEndpoints ownEndpoints() {
        return reachability.endpoints();
    }

    /** Returns whether answers to {@link MeshNode#refreshEndpoints} are still missing. */
    public boolean isRefreshingEndpoints() {
        return reachability.isRefreshing() || paths.all().stream().anyMatch(PeerPaths::isProbingChosen);
    }

    /** Returns the configured STUN servers and what is known of them. */
    public List<StunServerView> stunServers() {
        return reachability.stunServers();
    }

    /** Returns the counters of STUN requests and responses. */
    public StunCounters stunCounters() {
        return reachability.counters();
    }

    /** Returns the ports that routers map to this node, and whether a peer has confirmed each. */
    public Map<MappedPort, Boolean> mappedPorts() {
        return mappedPorts.ports();
    }

    /**
     * Returns the links to which beacons are sent; none when local discovery is disabled or the host has no local
     * network.
     */
    public List<LanLink> lanLinks() {
        return localNetwork.links();
    }

    /** Returns the state of this node's use of the DHT; null while the DHT is disabled. */
    public @Nullable DhtView dht(long nowNanos) {
        return dht.view(nowNanos);
    }

    /** Returns the nodes of the DHT to name in the invitation with this guest; none until they are found. */
    public List<InetSocketAddress> dhtNodes(PublicKey guest) {
        return dht.nodes(guest);
    }

    /** Returns when the last call of a peer was read in the DHT; null if there was none. */
    public @Nullable Long calledNanos(PublicKey peer) {
        CallView call = dht.view(peer);
        return call == null || call.heardNanos() == Deadlines.NEVER ? null : call.heardNanos();
    }

    /** Returns what to remember of the DHT across a restart. */
    public DhtMemory dhtMemory() {
        return dht.memory();
    }

    /** Returns the counters of local discovery. */
    public LanCounters lanCounters() {
        return localNetwork.counters();
    }

    /** Returns the domains whose TXT records the host must query. */
    public SortedSet<String> unresolvedDomains() {
        return discovery.unresolvedDomains();
    }

    /** Returns the host names that the host must look up. */
    public SortedSet<String> unresolvedNames() {
        SortedSet<String> names = new TreeSet<>(discovery.unresolvedNames());
        names.addAll(reachability.unresolved());
        names.addAll(dht.unresolved());
        return names;
    }
}
