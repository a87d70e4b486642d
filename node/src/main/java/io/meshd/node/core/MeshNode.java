package io.meshd.node.core;

import io.meshd.discovery.KnownPeer;
import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.node.Counters;
import io.meshd.node.HostRoutes;
import io.meshd.node.HostState;
import io.meshd.node.NeighbourView;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeSettings;
import io.meshd.node.NodeStartState;
import io.meshd.node.OffloadView;
import io.meshd.node.PeerGrant;
import io.meshd.node.RouteView;
import io.meshd.node.decisions.LogPeers;
import io.meshd.node.dht.NodeDht;
import io.meshd.node.diagnosis.PathDiagnosis;
import io.meshd.node.forwarding.DataPlane;
import io.meshd.node.forwarding.Destinations;
import io.meshd.node.forwarding.OffloadPolicy;
import io.meshd.node.forwarding.WaitingConnections;
import io.meshd.node.guests.Contacts;
import io.meshd.node.guests.FleetGuests;
import io.meshd.node.guests.Guests;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Effect;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.NodeOutbox;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.sessions.PeerDiscovery;
import io.meshd.node.sessions.Relaying;
import io.meshd.node.sessions.Sessions;
import io.meshd.node.sessions.SlowPath;
import io.meshd.node.state.Admissions;
import io.meshd.node.state.NodeState;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Contact;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MeshSize;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tai64n;
import io.meshd.tunnel.Tunnel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A whole node: combines the tunnel, paths, membership, seeds and routes, and passes values between them.
 *
 * <p>Each call runs to completion. The parts write to the {@link NodeOutbox}, and the node processes what they wrote
 * after they have returned. One thread owns the node; other threads may use only {@link #dataPlane()}. Time is the
 * caller's clock, which must include the time that the host sleeps.
 */
public final class MeshNode {
    /** In a crowd, a busy node needs seconds after its start to learn which members run. */
    private static final long FIRST_MEMBERS_NANOS = 10_000_000_000L;

    private final NodeEnvironment environment;
    private final NodeOutbox outbox;
    private final Counters counters = new Counters();
    // Peers and the sessions with them.
    private final OwnRecord own;
    private final Tunnel tunnel;
    private final Guests guests;
    private final Contacts contacts;
    private final Neighbours neighbours;
    private final PeerDiscovery discovery;
    private final Sessions sessions;
    private final RecordExchange records;
    private final LogPeers logPeers;
    private final TrustExchanges exchanges;
    // Paths to the peers.
    private final Paths paths;
    private final NatTraversal traversal;
    private final Relaying relaying;
    private final NodeDht dht;
    // Packets.
    private final DataPlane dataPlane;
    private final SlowPath slowPath;
    private final WaitingConnections waiting;
    private final TrafficCollector traffic;
    private final DelayProbes delays;
    private final RouteTable routes;
    // Dispatch of input and events, and reports on all parts.
    private final InputFaults faults;
    private final FrameDispatcher frames;
    private final EventDispatcher events;
    private final NodeInspection inspection;
    private NodePlan plan;
    private NodeState state = NodeState.NONE;
    private boolean started;
    private boolean failed;
    /** The time of the input that is being handled. */
    private long now;

    /**
     * Creates a node that does nothing until {@link #start}.
     *
     * @param origin the start time, and what earlier runs of the node left
     */
    public MeshNode(Identity identity, NodePlan plan, NodeStartState origin, RandomGenerator random,
            NodeEnvironment environment) {
        this.now = origin.nowNanos();
        this.plan = plan;
        this.environment = environment;
        this.outbox = new NodeOutbox(environment, new Urgent());
        this.own = new OwnRecord(identity, origin.epoch(), plan.settings());
        TunnelPrivateKey tunnelKey = identity.tunnelPrivateKey();
        this.tunnel = new Tunnel(tunnelKey, random,
                new Tai64n(origin.timestampSeconds(), origin.timestampNanos()), origin.epochOffsetNanos(),
                environment.ciphers());
        tunnel.offerHybridKeys();
        tunnelKey.destroy();
        this.paths = new Paths(identity.publicKey(), random);
        FrameTransport frameTransport = new FrameTransport(tunnel, counters);
        this.guests = new Guests(tunnel, frameTransport, own, counters, environment, random,
                new FleetGuests(identity, tunnel, frameTransport, this::isPresent, environment, counters, random));
        this.neighbours = new Neighbours(tunnel, paths, random, plan.settings().mtu(), guests);
        neighbours.grant(now, plan.grants(), outbox);
        this.contacts = new Contacts(identity, neighbours, guests, environment, counters);
        this.discovery = new PeerDiscovery(now, identity, own.current(), neighbours.keys(), origin.knownPeers(),
                random);
        this.sessions = new Sessions(tunnel, neighbours, frameTransport, discovery, counters);
        this.dataPlane = new DataPlane(tunnel, counters, random);
        this.waiting = new WaitingConnections(dataPlane, environment);
        this.slowPath = new SlowPath(dataPlane.newForwarder(), outbox, environment, () -> now);
        this.delays = new DelayProbes(now, origin.epochOffsetNanos(), own, frameTransport);
        this.traffic = new TrafficCollector(dataPlane, discovery, delays, environment);
        this.routes = new RouteTable(own, neighbours, dataPlane, environment);
        routes.access(plan.access(), plan.withdrawn());
        routes.devices(plan.devices());
        this.logPeers = new LogPeers(neighbours, environment, origin.epochOffsetNanos());
        this.exchanges = new TrustExchanges(identity.publicKey(), own, neighbours, logPeers, environment, counters,
                random);
        this.records = new RecordExchange(own, neighbours, paths, frameTransport, discovery, sessions, routes, counters,
                origin.knownPeers(), peer -> exchanges.hello(own.current(), peer));
        this.traversal = new NatTraversal(identity, own, paths, neighbours, sessions, counters, environment, random,
                () -> now);
        this.relaying = new Relaying(own, paths, neighbours, sessions, frameTransport, dataPlane, environment, counters,
                random);
        this.dht = new NodeDht(identity, origin,
                new NodeRendezvousContext(own, neighbours, sessions, traversal, exchanges.renewals, environment,
                        outbox),
                guests,
                outbox,
                environment, counters, random);
        this.faults = new InputFaults(tunnel, environment, outbox, this::perform);
        this.frames = new FrameDispatcher(tunnel, neighbours, guests, frameTransport, discovery, records, traversal,
                relaying, exchanges, slowPath, faults, environment, counters,
                contacts, delays, dht);
        this.events = new EventDispatcher(neighbours, sessions, records, routes, traversal, counters);
        this.inspection = new NodeInspection(faults, tunnel, paths, discovery, guests, traversal, neighbours, dht,
                relaying,
                new PathDiagnosis(own, neighbours, traversal.reachability().endpoints(), traversal.signalling(),
                        relaying, dht, discovery::seedStatus));
    }

    /**
     * Handles one input and everything that follows from it. An exception that reaches this method was not caused by an
     * input and may have interrupted a change. The node must not be used after it.
     */
    private void act(long nowNanos, Runnable action) {
        now = nowNanos;
        try {
            if (started && Deadlines.isDue(tunnel.nextDeadlineNanos(), now)) {
                // Keys may have expired while the host slept. Removing them later would also end a handshake that
                // begins now.
                tunnel.handleTimeout(now, outbox);
                performAll();
            }
            action.run();
            settle();
        } catch (RuntimeException | Error e) {
            failed = true;
            throw e;
        }
    }

    /** Returns whether an exception has left one of the node's methods, so that its state is unreliable. */
    public boolean hasFailed() {
        return failed;
    }

    // Input from the operator, the host and the network.

    /** Starts the node, which begins to look for other nodes. */
    public void start(long nowNanos) {
        act(nowNanos, () -> {
            followPlan();
            performAll();
            started = true;
            discovery.start(now, outbox);
            if (MeshSize.isCrowd(neighbours.all().size())) {
                dataPlane.awaitMembers(now + FIRST_MEMBERS_NANOS);
            }
            if (!own.endpoints().isEmpty()) {
                announce();
            }
            records.restore(now, outbox);
            routes.publish(now);
        });
    }

    /** Returns the operator's settings; see {@link #apply}. */
    public NodePlan plan() {
        return plan;
    }

    /**
     * Replaces all of the operator's settings. Peers that are no longer trusted are removed when this returns. Must not
     * be called before {@link #start}.
     */
    public void apply(long nowNanos, NodePlan next) {
        act(nowNanos, () -> {
            // A decision that removes a relay must be sent now: the peers behind the relay may have no other path.
            relaying.behindChangedRelays(now, next.grants()).forEach(peer -> exchanges.logs.push(peer, outbox));
            performAll();
            NodeSettings before = plan.settings();
            plan = next;
            routes.access(next.access(), next.withdrawn());
            routes.devices(next.devices());
            trust(next.grants());
            // Removes peers that are no longer trusted first, so that they do not learn the new settings.
            settle();
            if (!next.settings().equals(before)) {
                own.settings(next.settings());
                neighbours.mtuBytes(next.settings().mtu());
                announce();
                routes.publish(now);
            }
            followPlan();
        });
    }

    /** Applies all of the plan except peers and settings. */
    private void followPlan() {
        guests.open(plan.isOpen());
        discovery.follow(now, plan);
        paths.spareSessionsIf(discovery::sparesSessions);
        dataPlane.repeater().enable((plan.settings().capabilities() & Capability.REPEATS) != 0);
        traversal.follow(now, plan, outbox);
        dht.follow(now, plan.dht());
    }

    /** Returns what the host has told this node; see {@link #follow}. */
    public NodeState state() {
        return state;
    }

    /** Replaces all that the host tells this node. Only what has changed has an effect. */
    public void follow(long nowNanos, NodeState next) {
        act(nowNanos, () -> {
            NodeState before = state;
            state = next;
            exchanges.follow(now, before.decisions(), next.decisions(), outbox);
            follow(before.admissions(), next.admissions());
            follow(before.host(), next.host());
        });
    }

    private void follow(Admissions before, Admissions next) {
        if (!next.guests().equals(before.guests())) {
            guests.invite(next.guests());
        }
        if (!next.byContacts().equals(before.byContacts())) {
            Map<PublicKey, Duration> left = new LinkedHashMap<>();
            next.byContacts().forEach(one -> left.put(one.guest(), Duration.between(logPeers.time(now), one.until())));
            contacts.expect(now, left, outbox);
        }
        if (!next.fleets().equals(before.fleets())) {
            guests.fleets().serve(next.fleets());
        }
        if (!next.byDht().equals(before.byDht())) {
            dht.offer(now, next.allByDht());
        }
    }

    private void follow(HostState before, HostState next) {
        if (!next.endpoints().equals(before.endpoints())) {
            announceIf(traversal.endpoints(now, next.endpoints(), outbox));
            dht.endpoints(now, next.endpoints());
        }
        if (!next.mapped().equals(before.mapped())) {
            announceIf(traversal.portsMapped(now, next.mapped()));
        }
        if (!next.lan().equals(before.lan())) {
            traversal.localNetwork().links(now, next.lan());
        }
        if (!next.kernel().equals(before.kernel())) {
            markCarriedByKernel();
        }
        HostRoutes ofKernel = next.routes();
        if (ofKernel != null) {
            routes.host(now, ofKernel);
        }
        announceIf(own.follow(next));
    }

    private void markCarriedByKernel() {
        neighbours.all()
                .forEach(one -> one.isCarriedByKernel = state.host().kernel().carried().contains(one.tunnel.key()));
    }

    /** Handles a handshake message that a {@code PacketForwarder} accepted. */
    public void handshake(long nowNanos, byte[] datagram, Endpoint from) {
        act(nowNanos, () -> takeHandshake(datagram, from));
    }

    private void takeHandshake(byte[] datagram, Endpoint from) {
        faults.contain(now, "a handshake message", null,
                () -> tunnel.handleAdmitted(now, datagram, from, outbox));
    }

    /** Handles a message of STUN or of the DHT from a reader thread. */
    public void plain(long nowNanos, byte[] datagram, Endpoint from) {
        act(nowNanos, () -> takePlain(datagram, from));
    }

    private void takePlain(byte[] datagram, Endpoint from) {
        if (DatagramKind.of(datagram, 0, datagram.length) == DatagramKind.DHT) {
            faults.contain(now, "a message of the DHT", null, () -> dht.receive(now, datagram, from));
        } else {
            faults.contain(now, "a STUN message", null, () -> traversal.stun(now, datagram, from, outbox));
        }
    }

    /**
     * Handles frames that a reader thread decrypted. They reached this host at {@code arrivedNanos}, so the time that
     * they waited in this program does not count as part of a round trip.
     */
    public void frames(long nowNanos, long arrivedNanos, Peer from, Endpoint via, byte[] packet) {
        act(nowNanos, () -> takeFrames(arrivedNanos, from, via, packet));
    }

    private void takeFrames(long arrivedNanos, Peer from, Endpoint via, byte[] packet) {
        // These frames may have confirmed their session. The node must process that first.
        tunnel.collect(now, outbox);
        performAll();
        faults.contain(now, "a packet of frames", from,
                () -> frames.handle(now, arrivedNanos, from, via, packet, outbox));
    }

    /** Keeps an inner packet for a peer without a session until there is one. */
    public void stage(long nowNanos, Peer to, byte[] packet) {
        act(nowNanos, () -> stage(to, packet));
    }

    private void stage(Peer to, byte[] packet) {
        Neighbour neighbour = neighbours.of(to.key());
        if (neighbour != null && !waiting.hold(now, packet)) {
            sessions.stage(now, neighbour, packet, outbox);
        }
    }

    /** Sends an inner packet that is too large for its path in fragments. */
    public void divide(long nowNanos, Peer to, byte[] packet) {
        act(nowNanos, () -> divide(to, packet));
    }

    private void divide(Peer to, byte[] packet) {
        Neighbour neighbour = neighbours.of(to.key());
        if (neighbour != null) {
            sessions.divide(now, neighbour, packet, outbox);
        }
    }

    /** Handles a whole datagram on the node thread. Simulations use this because they have no reader threads. */
    public void receive(long nowNanos, byte[] datagram, Endpoint.Direct from, int trafficClass) {
        act(nowNanos, () -> {
            faults.contain(now, "a datagram", null, () -> slowPath.inbound(datagram, from, trafficClass));
            collectIfAsked();
        });
    }

    /** Sends an inner packet from the host on the node thread; see {@link #receive}. */
    public void send(long nowNanos, byte[] packet) {
        act(nowNanos, () -> {
            slowPath.outbound(packet);
            collectIfAsked();
        });
    }

    private void collectIfAsked() {
        if (dataPlane.wantsCollect()) {
            collect();
        }
    }

    /** Collects the notes of the reader threads. */
    public void collect(long nowNanos) {
        act(nowNanos, this::collect);
    }

    private void collect() {
        tunnel.collect(now, outbox);
        traffic.collect(now, outbox);
    }

    /**
     * Replaces the trusted peers. Saves what is known of the removed ones first, and updates the tables before any part
     * sends something.
     */
    private void trust(List<PeerGrant> grants) {
        SortedSet<PublicKey> before = neighbours.keys();
        records.remember();
        sessions.endTrust(now, grants, outbox);
        neighbours.grant(now, grants, outbox);
        markCarriedByKernel();
        routes.publish(now);
        traversal.trust(now);
        records.trust();
        discovery.trust(now, neighbours.keys(), outbox);
        for (PublicKey key : before) {
            if (neighbours.of(key) == null) {
                traversal.forget(now, key, outbox);
                relaying.forget(key, outbox);
            }
        }
        for (PublicKey key : neighbours.keys()) {
            if (!before.contains(key)) {
                records.reconnect(now, key, outbox);
            }
        }
        guests.takeAdopted().forEach(newcomer -> events.newcomerTrusted(now, newcomer, outbox));
        guests.forwarder().trust(neighbours.keys());
        exchanges.logs.retain(peer -> neighbours.of(peer) != null);
        faults.trust(neighbours);
    }

    /** Writes a value to the DHT and reads it back, if the DHT is on; see {@link NodeInspection#dht}. */
    public void checkDht(long nowNanos) {
        act(nowNanos, () -> dht.check(now));
    }

    /** Returns the members to name in a new invitation. */
    public List<Contact> contacts() {
        return contacts.forInvitation(own.current());
    }

    /** Returns the members to name in a reusable invitation, with the other administrators first. */
    public List<Contact> contacts(Set<PublicKey> administrators) {
        return contacts.forReusable(own.current(), administrators);
    }

    private boolean isPresent(PublicKey peer) {
        return neighbours.isPresent(peer);
    }

    /** Sends a guest the answer to this request. */
    public void answer(long nowNanos, PublicKey guest, Frame.Join join, Frame decided) {
        act(nowNanos, () -> {
            Frame answer = decided instanceof Frame.Welcome welcome ? dht.withFirstPeers(welcome, join) : decided;
            guests.answer(now, guest, answer, outbox);
            contacts.answer(guest, join, answer, outbox);
            guests.fleets().answer(now, guest, join, answer, outbox);
            dht.answer(now, join, answer);
        });
    }

    /** Opens a session for which a command waits. */
    public void connect(long nowNanos, PublicKey peer) {
        connect(nowNanos, peer, null);
    }

    /** Opens a session for which a command waits. Also tries the address {@code at}, unless it is null. */
    public void connect(long nowNanos, PublicKey peer, @Nullable Endpoint at) {
        act(nowNanos, () -> {
            sessions.hurry(now, peer);
            outbox.connect(peer, at);
        });
    }

    /**
     * Must be called when the host has slept or its packets take another route while its addresses are the same. All
     * paths must then be proven again.
     */
    public void networkChanged(long nowNanos) {
        act(nowNanos, () -> {
            traversal.networkChanged(now, outbox);
            dht.networkChanged(now);
        });
    }

    /**
     * Must be called when the host's wall clock was set, which only affects new handshakes; see {@link NodeStartState}.
     * Retries seeds, since peers may have refused a handshake with an old time.
     */
    public void clockSet(long nowNanos, long epochOffsetNanos) {
        tunnel.setWallClockOffsetNanos(epochOffsetNanos);
        logPeers.epochOffsetNanos = epochOffsetNanos;
        delays.epochOffsetNanos = epochOffsetNanos;
        dht.clockSet(epochOffsetNanos);
        act(nowNanos, () -> discovery.retryNow(now));
    }

    /**
     * Asks these STUN servers besides the configured ones, for as long as two operators need to exchange the addresses
     * of their hosts.
     */
    public void meet(long nowNanos, List<HostPort> servers) {
        act(nowNanos, () -> traversal.meet(now, servers));
    }

    /** Asks STUN servers, and peers on the paths in use, for this node's present endpoints. */
    public void refreshEndpoints(long nowNanos) {
        act(nowNanos, () -> traversal.refreshEndpoints(now, outbox));
    }

    /**
     * Notes that the kernel has sent or received packets of a peer, without this node. The node watches the path as if
     * it had carried them itself, so that both leave a failing path in time.
     */
    public void carried(long nowNanos, TunnelKey peer, boolean sent, boolean received) {
        act(nowNanos, () -> {
            Neighbour neighbour = neighbours.of(peer);
            if (neighbour != null) {
                traffic.carried(now, neighbour, sent, received, outbox);
            }
        });
    }

    /** Handles a beacon in the host's local networks. */
    public void lan(long nowNanos, LanEvent news) {
        act(nowNanos, () -> faults.contain(now, "a message of local discovery", null,
                () -> traversal.lan(now, news, outbox)));
    }

    /**
     * Notes a new TCP connection to a relay. It carries datagrams from and to this endpoint, as UDP does.
     *
     * @param socket the number that identifies the connection, less than 0
     */
    public void streamOpened(long nowNanos, PublicKey relay, int socket, InetSocketAddress at) {
        act(nowNanos, () -> traversal.streams().opened(now, relay, socket, at, outbox));
    }

    /** Must be called when the connection to a relay could not be opened. */
    public void streamFailed(long nowNanos, PublicKey relay) {
        act(nowNanos, () -> traversal.streams().failed(now, relay));
    }

    /** Must be called when a TCP connection has ended, even one that a peer had opened. */
    public void streamClosed(long nowNanos, int socket) {
        act(nowNanos, () -> traversal.streams().closed(now, socket, outbox));
    }

    private void announceIf(boolean isNews) {
        if (isNews) {
            announce();
        }
    }

    /**
     * Signs a new record of this node and sends it to all peers. Does nothing before the start, when nobody has the old
     * record.
     */
    private void announce() {
        if (started) {
            records.renew(now, outbox);
        }
    }

    /** Takes the TXT records of a domain, or an empty list with the reason why the query failed. */
    public void domainResolved(long nowNanos, String domain, List<String> texts, @Nullable String error) {
        act(nowNanos, () -> faults.contain(now, "an answer of a name server", null,
                () -> discovery.domainResolved(now, domain, texts, error)));
    }

    /** Takes the addresses of a seed or server, or an empty list with the reason why the lookup failed. */
    public void resolved(long nowNanos, String host, List<InetAddress> addresses, @Nullable String error) {
        act(nowNanos, () -> faults.contain(now, "an answer of a name server", null, () -> {
            discovery.resolved(now, host, addresses, error);
            traversal.reachability().resolved(now, host, addresses, outbox);
            dht.resolved(now, host, addresses);
        }));
    }

    /**
     * Sends an echo to a peer; the answer arrives by {@link NodeEnvironment#echoReplied}. Returns false for an unknown
     * peer.
     */
    public boolean echo(long nowNanos, PublicKey peer, int id, int sequence, Bytes payload) {
        if (neighbours.of(peer) == null) {
            return false;
        }
        act(nowNanos, () -> sessions.send(now, peer, null, new Frame.EchoRequest(id, sequence, payload), outbox));
        return true;
    }

    /** Sends a frame to the host of a peer. It may get lost. */
    public void tell(long nowNanos, PublicKey peer, Frame.ForHost frame) {
        act(nowNanos, () -> outbox.send(peer, frame));
    }

    /** Refuses a connection that {@link NodeEnvironment#called} reported, because its peer was not woken. */
    public void notWoken(long nowNanos, Frame.WakeAsked connection) {
        act(nowNanos, () -> waiting.refuse(now, connection));
    }

    /** See {@link PeerPaths#confirmWithin}. */
    public boolean confirmWithin(long nowNanos, long sinceNanos, PublicKey peer, Prefix network) {
        PeerPaths toPeer = paths.find(peer);
        boolean[] hasAnswered = {false};
        act(nowNanos, () -> hasAnswered[0] = toPeer != null && toPeer.confirmWithin(now, sinceNanos, network, outbox));
        return hasAnswered[0];
    }

    /**
     * Announces that this node leaves. The caller must continue to call {@link #handleTimeout} until
     * {@link #hasLeft()}.
     */
    public void leave(long nowNanos) {
        act(nowNanos, () -> {
            discovery.leave(now, outbox);
            tunnel.releaseTimestamps(outbox);
        });
    }

    public boolean hasLeft() {
        return discovery.hasLeft();
    }

    /** Wipes all secrets. The node cannot be used afterwards. */
    public void shutdown() {
        traversal.wipe();
        tunnel.shutdown();
    }

    /**
     * Sends repetitions and probes and ends everything whose deadline has passed. Must be called at
     * {@link #nextDeadlineNanos} or earlier.
     */
    public void handleTimeout(long nowNanos) {
        act(nowNanos, () -> {
            slowPath.sendDue();
            if (traffic.isDue(now)) {
                collect();
                if (!Deadlines.isDue(nextDeadlineNanos(), now)) {
                    // The common case while packets flow.
                    return;
                }
                settle();
            }
            tunnel.handleTimeout(now, outbox);
            guests.handleTimeout(now);
            contacts.handleTimeout(now, outbox);
            exchanges.handleTimeout(now, outbox);
            records.handleTimeout(now, outbox);
            sessions.handleTimeout(now, outbox);
            discovery.handleTimeout(now, outbox);
            relaying.handleTimeout(now, outbox);
            routes.handleTimeout(now);
            dht.handleTimeout(now);
            waiting.handleTimeout(now).forEach(slowPath::outbound);
            announceIf(traversal.handleTimeout(now, outbox));
        });
    }

    /** Returns when {@link #handleTimeout} must be called next. */
    public long nextDeadlineNanos() {
        return Deadlines.earliest(tunnel.nextDeadlineNanos(), guests.nextDeadlineNanos(),
                exchanges.nextDeadlineNanos(), records.nextDeadlineNanos(), discovery.nextDeadlineNanos(),
                relaying.nextDeadlineNanos(), traversal.nextDeadlineNanos(), traffic.nextDeadlineNanos(),
                routes.nextDeadlineNanos(), sessions.nextDeadlineNanos(), contacts.nextDeadlineNanos(),
                slowPath.nextDeadlineNanos(), dht.nextDeadlineNanos(),
                waiting.nextDeadlineNanos());
    }

    // Communication between the parts.

    /** Processes all waiting effects, then updates relays and signals for the peers that have changed. */
    private void settle() {
        paths.slowDown(discovery.slowdown());
        traversal.tellWhetherOpen();
        performAll();
        List<Neighbour> changed = neighbours.takeChanged(now);
        relaying.maintain(now, changed, outbox);
        performAll();
        routes.publishNoted(now);
        traversal.updateConnections(now, changed);
        // Relaying may have changed peers again. Signals follow these changes now, relays after the next input.
        traversal.updateConnections(now, neighbours.changedSince());
        if (!changed.isEmpty() && changed.stream().anyMatch(neighbour -> neighbour.isOffloadDoubted(now))) {
            environment.offloadDoubted();
        }
    }

    /** Processes the requests between the parts, and those that follow from them, until none is left. */
    private void performAll() {
        for (Effect effect = outbox.take(); effect != null; effect = outbox.take()) {
            perform(effect);
        }
    }

    private void perform(Effect effect) {
        switch (effect) {
            case Effect.Send(PublicKey peer, @Nullable Endpoint via, Frame frame) ->
                sessions.send(now, peer, via, frame, outbox);
            case Effect.Connect(PublicKey peer, @Nullable Endpoint at, CandidateKind kind) ->
                sessions.connect(now, peer, at, kind, outbox);
            case Effect.Renew(PublicKey peer) -> sessions.renew(now, peer, outbox);
            case Effect.Tell(Event event) -> {
                events.handle(now, event, outbox);
                environment.happened(event);
            }
            case Effect.TakeFrames(long arrivedNanos, Peer from, Endpoint via, Bytes packet) ->
                takeFrames(arrivedNanos, from, via, packet.toArray());
            case Effect.TakeHandshake(Bytes datagram, Endpoint from) -> takeHandshake(datagram.toArray(), from);
            case Effect.TakePlain(Bytes datagram, Endpoint from) -> takePlain(datagram.toArray(), from);
            case Effect.Stage(Peer to, Bytes packet) -> stage(to, packet.toArray());
            case Effect.Divide(Peer to, Bytes packet) -> divide(to, packet.toArray());
        }
    }

    private final class Urgent implements NodeOutbox.Urgent {
        @Override
        public void sendOwnRecord(TunnelKey peer, Endpoint via) {
            records.sendHello(now, peer, via, outbox);
        }

        @Override
        public void relay(Endpoint.Relayed to, byte[] datagram, int trafficClass) {
            relaying.transmit(now, to, datagram, trafficClass);
        }
    }

    // Queries.

    /**
     * Returns how many neighbours the node has examined so far. An event adds only those that it concerns, however many
     * there are.
     */
    long visits() {
        return neighbours.visits();
    }

    /** Returns how many operations on elliptic curves handshakes and membership have needed so far. */
    long curveOperations() {
        return tunnel.curveOperations() + discovery.signatures();
    }

    /** Returns the state of the parts, for reports. */
    public NodeInspection inspection() {
        return inspection;
    }

    /** Returns what peers have confirmed of decisions and new keys. */
    public TrustExchanges exchanges() {
        return exchanges;
    }

    /** Returns the part that reader threads use. */
    public DataPlane dataPlane() {
        return dataPlane;
    }

    public Counters counters() {
        return counters;
    }

    public NodeRecord ownRecord() {
        return own.current();
    }

    /** Returns every granted prefix and whether it is active. */
    public List<RouteView> routes() {
        return routes.routes();
    }

    /** Returns the addresses to which this host accepts packets of its peers. */
    public Destinations destinations() {
        return dataPlane.forwarding().destinations();
    }

    /** Returns an address from which a peer has just sent, and which is not granted to it; null if there is none. */
    public @Nullable IpAddress foreignSource(long nowNanos, TunnelKey peer) {
        return dataPlane.foreignSources().of(nowNanos, peer);
    }

    /** Returns the peers to remember across a restart. */
    public List<KnownPeer> knownPeers() {
        return records.knownPeers();
    }

    /**
     * Returns the peers whose packets the kernel's WireGuard may carry instead of this node.
     */
    public List<OffloadView> offloadable(long nowNanos) {
        return neighbours.all().stream().filter(one -> one.isOffloadable() && routes.mayOffload(one))
                .map(one -> one.offloadView(nowNanos))
                .toList();
    }

    /** Returns what the kernel must enforce for those peers; null if the mesh has no rules. */
    public @Nullable OffloadPolicy offloadPolicy() {
        return routes.offloadPolicy();
    }

    /** Returns every trusted peer, in the order of the trust settings. */
    public Collection<NeighbourView> neighbours(long nowNanos) {
        return neighbours.views(nowNanos, discovery.members());
    }
}
