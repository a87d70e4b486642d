package io.meshd.node.sim;

import io.meshd.discovery.Seed;
import io.meshd.discovery.SeedSource;
import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrafficOptions;
import io.meshd.nat.PathCounters;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.nat.rendezvous.DhtPlan;
import io.meshd.node.HostState;
import io.meshd.node.InputFault;
import io.meshd.node.NeighbourView;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.NodeSettings;
import io.meshd.node.NodeStartState;
import io.meshd.node.PeerGrant;
import io.meshd.node.RelaySettings;
import io.meshd.node.RouteView;
import io.meshd.node.core.LanEvent;
import io.meshd.node.core.MeshNode;
import io.meshd.node.state.Admissions;
import io.meshd.node.state.NodeState;
import io.meshd.protocol.Capability;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.discovery.ScalecubeSeeding;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.log.Founders;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated host: a disk, addresses, a minimal inner IP stack, and a real node while it runs.
 *
 * <p>Its clock has its own origin and continues while the host sleeps, like CLOCK_BOOTTIME.
 */
final class SimulatedHost implements NodeEnvironment, Station {
    private static final long LEAVE_NANOS = 5 * SimulatedNetwork.SECOND;
    private static final long SAVE_NANOS = 5 * SimulatedNetwork.SECOND;
    /** Time to open a TCP connection, and delay of the datagrams that it carries. */
    private static final long STREAM_NANOS = 10 * SimulatedNetwork.MILLI;
    /** Limit for calls of one node at the same virtual time. More calls show an endless loop. */
    private static final int TURNS_AT_ONCE_MAX = 20_000;
    private static final int PACKET_BYTES = 100;
    static final int PORT = 51_821;
    private static final int ETHERNET_HEADER_BYTES = 14;
    private static final int FRESH_PORT_MIN = 32_768;
    private static final int INTERFACE = 2;
    /** Sockets of one search, and those that earlier searches left open. */
    private static final int EXTRAS_MAX = 300;
    private static final int EXTRA_PORT_FIRST = 32_768;
    private static final int EXTRA_PORTS = 28_232;
    private static final int ICMP_FIRST_BYTES_MIN = 28;

    final String name;
    /** The connections that wait for a sleeper. */
    final List<Frame.WakeAsked> calls = new ArrayList<>();
    final Identity identity;
    final PublicKey key;
    final SimulatedDisk disk = new SimulatedDisk();
    private final SimulatedNetwork network;
    private final SplittableRandom random;
    private final long clockOriginNanos;
    private long wallSkewNanos;
    private final Map<PublicKey, PeerGrant> grants = new LinkedHashMap<>();
    private final Map<PublicKey, SimulatedHost> trusted = new LinkedHashMap<>();
    private final List<Seed> seeds = new ArrayList<>();
    private List<HostPort> stunServers = List.of();
    private @Nullable DhtPlan dht;
    private Function<String, List<InetAddress>> nameServer = _ -> List.of();
    private Consumer<KeyRenewal> renewalJudge = _ -> {};
    /** The ports of the extra sockets, by socket number. */
    private final Map<Integer, Integer> extras = new LinkedHashMap<>();
    private int extrasMade;
    private Segment segment;
    private List<InetSocketAddress> addresses = List.of();
    private NodeSettings settings;
    private @Nullable MeshNode node;
    private @Nullable Function<MeshNode, HostProcess> processes;
    private @Nullable HostProcess process;
    private final Map<String, PublicKey> known = new LinkedHashMap<>();
    private final List<String> refused = new ArrayList<>();
    private final Map<PublicKey, List<Introduction>> introduced = new LinkedHashMap<>();
    private int introducedTimes;
    private boolean exchangesDecisions;
    private boolean opensPartial = true;
    private boolean repeats = true;
    private boolean offersFallback;
    private Consumer<DecisionStore.View> decider = _ -> {};
    private BiConsumer<PublicKey, @Nullable Founders> logNamed = (_, _) -> {};
    private Runnable logGrown = () -> {};
    private DecisionStore.View decided = DecisionStore.View.EMPTY;
    private int offloadDoubts;
    private BiConsumer<PublicKey, Frame.Join> doorman = (_, _) -> {};
    private BiConsumer<PublicKey, List<Introduction>> believer = (_, _) -> {};
    private boolean open;
    private boolean isAdministrator;
    private boolean discovers;
    private long beacons;
    private long portsReached;
    private long portsInVain;
    private boolean signals = true;
    private boolean asleep;
    private long pausedUntilNanos;
    private boolean leaving;
    private int run;
    private long timeoutAtNanos = Deadlines.NEVER;
    private long timeouts;
    private long timerDelayNanos;
    private long turnNanos;
    private int turnsAtOnce;
    private boolean isUdpBlocked;
    private final Map<Integer, StreamEnd> streams = new HashMap<>();
    /** The simulation connects to a relay at any place. */
    HostPort lastStreamPlace;
    private int streamsMade;
    private final List<InputFault> faults = new ArrayList<>();
    private boolean mayFail;
    private @Nullable PublicKey failsAt;
    private final DeliveryCheck deliveries = new DeliveryCheck(this);
    private boolean hidesRoutes;
    private long icmpErrors;
    private long strangersPackets;
    private long echoReplies;
    private long sessionsMade;
    private final Set<PublicKey> removedBy = new HashSet<>();
    private long housekeeping;
    private long bytes;
    private long ethernetBytes;

    SimulatedHost(SimulatedNetwork network, String name, Segment segment, SplittableRandom random) {
        this.network = network;
        this.segment = segment;
        this.name = name;
        this.random = random;
        this.identity = Identity.generate(random);
        this.key = identity.publicKey();
        // The host was booted up to a second or up to a month ago.
        this.clockOriginNanos = random.nextBoolean()
                ? random.nextLong(SimulatedNetwork.SECOND)
                : random.nextLong(30L * 86_400 * SimulatedNetwork.SECOND);
        this.wallSkewNanos = random.nextLong(-60, 60) * SimulatedNetwork.SECOND;
        List<IpAddress> overlay = OverlayAddresses.DEFAULT.of(key);
        this.settings = new NodeSettings(name, "home-net", overlay, overlay.stream().map(Prefix::host).toList(), 1420,
                Capability.REPEATS | Capability.SHAPES | Capability.PARTIAL_ENCRYPTION | Capability.COUNTS_FLOWS,
                RelaySettings.GUEST);
    }

    // Configuration, which survives all faults.

    IpAddress overlay(boolean v6) {
        return settings.addresses().stream().filter(address -> address.isV6() == v6).findFirst().orElseThrow();
    }

    NodeSettings settings() {
        return settings;
    }

    /** Applies new settings, also while the node runs. */
    void settings(NodeSettings newSettings) {
        network.note(name, "settings " + newSettings);
        settings = newSettings;
        applyPlan();
    }

    /** Claims exactly these prefixes from now on. */
    void claim(List<Prefix> prefixes) {
        settings(new NodeSettings(settings.name(), settings.networkId(), settings.addresses(), prefixes,
                settings.mtu(), settings.capabilities(), settings.relay()));
    }

    void mtu(int bytes) {
        settings(new NodeSettings(settings.name(), settings.networkId(), settings.addresses(), settings.prefixes(),
                bytes, settings.capabilities(), settings.relay()));
    }

    void networkId(String networkId) {
        settings(new NodeSettings(settings.name(), networkId, settings.addresses(), settings.prefixes(),
                settings.mtu(), settings.capabilities(), settings.relay()));
    }

    boolean claims(IpAddress address) {
        return settings.prefixes().stream().anyMatch(prefix -> prefix.contains(address));
    }

    /** Trusts another host with the addresses that are derived from its key. */
    void trust(SimulatedHost other) {
        trust(other, OverlayAddresses.DEFAULT.of(other.key).stream().map(Prefix::host).toList());
    }

    void trust(SimulatedHost other, List<Prefix> prefixes) {
        trust(other, prefixes, TrafficOptions.NONE);
    }

    void trust(SimulatedHost other, List<Prefix> prefixes, TrafficOptions traffic) {
        trusted.put(other.key, other);
        grants.put(other.key,
                new PeerGrant(other.name, other.key, other.key.tunnelKey(), prefixes, traffic, false, null, null, 0,
                        false, false, List.of()));
        grantsChanged("trusts " + other.name + " with " + prefixes);
    }

    /** Trusts exactly these peers, as if the grants came from trust files. */
    void trustOnly(List<PeerGrant> newGrants) {
        grants.clear();
        trusted.clear();
        newGrants.forEach(grant -> grants.put(Objects.requireNonNull(grant.key()), grant));
        network.hosts().stream().filter(other -> grants.containsKey(other.key))
                .forEach(other -> trusted.put(other.key, other));
        grantsChanged("trusts " + newGrants.stream().map(PeerGrant::name).toList());
    }

    /** Allows another host, which it trusts, to relay for it. */
    void relayBy(SimulatedHost other) {
        PeerGrant grant = grants.get(other.key);
        if (grant == null) {
            throw new IllegalStateException(name + " does not trust " + other.name);
        }
        grants.put(other.key, new PeerGrant(grant.name(), grant.key(), grant.tunnelKey(), grant.prefixes(), true, null,
                null, 0));
        grantsChanged("may use " + other.name + " as a relay");
    }

    /** Trusts a key as a relay that belongs to no simulated host. */
    void trustRelay(String named, PublicKey relay) {
        grants.put(relay, new PeerGrant(named, relay, relay.tunnelKey(),
                OverlayAddresses.DEFAULT.of(relay).stream().map(Prefix::host).toList(), true, null, null, 0));
        grantsChanged("trusts the relay " + named);
    }

    /** Sets whether it uses relays and serves as one. */
    void relaying(RelaySettings relaying) {
        settings(new NodeSettings(settings.name(), settings.networkId(), settings.addresses(), settings.prefixes(),
                settings.mtu(),
                (relaying.serves() ? Capability.RELAY : 0) | (relaying.allowed() ? 0 : Capability.NO_RELAYED)
                        | (signals ? 0 : Capability.NO_SIGNALS) | (exchangesDecisions ? Capability.DECISIONS : 0)
                        | Capability.SHAPES | (repeats ? Capability.REPEATS : 0)
                        | (opensPartial ? Capability.PARTIAL_ENCRYPTION : 0) | (dht == null ? 0 : Capability.DHT)
                        | Capability.COUNTS_FLOWS
                        | (offersFallback && relaying.serves() ? Capability.FALLBACK_RELAY : 0)
                        | (offersFallback && relaying.serves() && isAdministrator ? Capability.STANDBY_RELAY : 0),
                relaying));
    }

    /** Sets whether it relays as a last resort, if it serves at all. */
    void offerFallback(boolean offers) {
        offersFallback = offers;
        relaying(settings.relay());
    }

    /** What the log of its mesh makes others grant it. */
    PeerGrant asMember(boolean isMarked) {
        return new PeerGrant(name, key, key.tunnelKey(), settings.addresses().stream().map(Prefix::host).toList(),
                TrafficOptions.NONE, isMarked, null, null, 0, false, true, List.of());
    }

    /** Earlier versions do not. */
    void opensPartial(boolean opens) {
        opensPartial = opens;
        relaying(settings.relay());
    }

    /** Sets whether it sends small packets again on paths that lose some. */
    void repeats(boolean isOn) {
        repeats = isOn;
        relaying(settings.relay());
    }

    /** Treats another host as a stock WireGuard device: it sends no hello, and packets at once. */
    void trustAsStock(SimulatedHost other) {
        trustAsStock(other, other.addresses.getLast());
    }

    void trustAsStock(SimulatedHost other, @Nullable InetSocketAddress endpoint) {
        grants.put(other.key, new PeerGrant(other.name, null, other.key.tunnelKey(),
                List.of(Prefix.host(other.overlay(false))), false, null, endpoint, 0));
        grantsChanged("takes " + other.name + " for a stock device");
    }

    /** Keeps a session with every member from now on. */
    void administer() {
        isAdministrator = true;
        if (offersFallback) {
            relaying(settings.relay());
        }
        applyPlan();
    }

    /** Neither sends nor follows signals from now on. */
    void forbidSignals() {
        signals = false;
        relaying(settings.relay());
    }

    void untrust(SimulatedHost other) {
        trusted.remove(other.key);
        grants.remove(other.key);
        grantsChanged("trusts " + other.name + " no more");
    }

    private void grantsChanged(String what) {
        network.note(name, what);
        applyPlan();
    }

    private NodePlan plan() {
        return new NodePlan(settings, List.copyOf(grants.values()), open, seeds, List.of(), stunServers, signals, null,
                dht, List.of(), NodePlan.ForwardedDevices.NONE, isAdministrator);
    }

    private void applyPlan() {
        turn(running -> running.apply(clockNanos(), plan()));
    }

    /** Turns the DHT on, or off with null. The name server answers for its bootstrap nodes. */
    void useDht(@Nullable DhtPlan plan, Function<String, List<InetAddress>> names) {
        dht = plan;
        nameServer = names;
        relaying(settings.relay());
    }

    boolean usesDht() {
        return dht != null;
    }

    /** Sets the code that judges the new keys of peers. */
    void renewalJudge(Consumer<KeyRenewal> judge) {
        renewalJudge = judge;
    }

    @Override
    public void keyRenewed(KeyRenewal renewal) {
        network.in(SimulatedNetwork.MILLI, () -> renewalJudge.accept(renewal));
    }

    /** Sets the STUN servers. */
    void stunServers(List<HostPort> servers) {
        stunServers = servers;
        applyPlan();
    }

    boolean trusts(SimulatedHost other) {
        return grants.containsKey(other.key);
    }

    Map<PublicKey, PeerGrant> grants() {
        return Map.copyOf(grants);
    }

    boolean isLeaving() {
        return leaving;
    }

    /** Returns the host that may send from an address, by the longest granted prefix; null when there is none. */
    @Nullable
    SimulatedHost ownerOf(IpAddress source) {
        PublicKey owner = ownerKey(source);
        return owner == null ? null : trusted.get(owner);
    }

    @Nullable
    PublicKey ownerKey(IpAddress source) {
        PublicKey owner = null;
        int longest = -1;
        for (Map.Entry<PublicKey, PeerGrant> entry : grants.entrySet()) {
            for (Prefix prefix : entry.getValue().prefixes()) {
                if (prefix.contains(source) && prefix.length() > longest) {
                    longest = prefix.length();
                    owner = entry.getKey();
                }
            }
        }
        return owner;
    }

    /** Returns whether an inner packet has a source address that is owned by a peer outside the simulated hosts. */
    private boolean isOfStranger(byte[] packet) {
        PublicKey owner = ownerKey(IpPacket.source(packet, 0));
        return owner != null && network.hosts().stream().noneMatch(host -> host.key.equals(owner));
    }

    /** Adds another host as a seed, as with {@code --seed PEER@HOST:PORT}. */
    void seed(SimulatedHost other) {
        seed(other, other.key);
    }

    void seed(PublicKey expected, InetSocketAddress at) {
        seeds.add(
                new Seed(SeedSource.COMMAND_LINE, new HostPort(IpAddress.of(at.getAddress()).toString(), at.getPort()),
                        expected));
        applyPlan();
    }

    /** Adds the address of another host as a seed without its key, as with {@code --seed HOST:PORT}. */
    void anonymousSeed(SimulatedHost other) {
        seed(other, null);
    }

    private void seed(SimulatedHost other, @Nullable PublicKey expected) {
        for (InetSocketAddress at : other.addresses) {
            seeds.add(new Seed(SeedSource.COMMAND_LINE,
                    new HostPort(IpAddress.of(at.getAddress()).toString(), at.getPort()), expected));
        }
        applyPlan();
    }

    /** Adds another host as a seed by its name, which the test resolves. */
    void seedByName(SimulatedHost other, String name) {
        seeds.add(new Seed(SeedSource.COMMAND_LINE, new HostPort(name, PORT), other.key));
        applyPlan();
    }

    void forgetSeeds() {
        seeds.clear();
        applyPlan();
    }

    // Start, stop and sleep.

    /** Runs the node in such a process from the next start on. Without one, its work takes no time. */
    void runIn(Function<MeshNode, HostProcess> newProcesses) {
        processes = newProcesses;
    }

    /** Starts the node with the data on the disk. */
    void start() {
        long epoch = disk.nextEpoch(wallNanos());
        network.note(name, "starts run " + epoch);
        run++;
        timeoutAtNanos = Deadlines.NEVER;
        asleep = false;
        leaving = false;
        ScalecubeSeeding.seed(epoch);
        MeshNode fresh = new MeshNode(identity, plan(),
                new NodeStartState(clockNanos(), wallNanos() - clockNanos(), epoch, disk.timestampSeconds,
                        disk.timestampNanos, disk.knownPeers, disk.dht),
                new SplittableRandom(random.nextLong()), this);
        node = fresh;
        process = processes == null ? null : processes.apply(fresh);
        network.invariants.started(this);
        turn(running -> running.start(clockNanos()));
        reportAddresses();
        reportRoutes();
        saveLater(run);
        if (dht != null) {
            resolveLater(run);
        }
    }

    void tellHost(UnaryOperator<HostState> change) {
        tell(state -> state.withHost(change));
    }

    void tellAdmissions(UnaryOperator<Admissions> change) {
        tell(state -> state.withAdmissions(change));
    }

    void tell(UnaryOperator<NodeState> change) {
        turn(running -> running.follow(clockNanos(), change.apply(running.state())));
    }

    private void resolveLater(int ofRun) {
        network.in(SimulatedNetwork.SECOND, () -> {
            MeshNode running = node;
            if (running != null && run == ofRun) {
                running.inspection().unresolvedNames()
                        .forEach(host -> turn(_ -> running.resolved(clockNanos(), host, nameServer.apply(host), null)));
                resolveLater(ofRun);
            }
        });
    }

    private void saveLater(int ofRun) {
        network.in(SAVE_NANOS, () -> {
            MeshNode running = node;
            if (running != null && run == ofRun) {
                disk.knownPeers = running.knownPeers();
                disk.offer(network.nowNanos(), running.inspection().dhtMemory());
                saveLater(ofRun);
            }
        });
    }

    /** Ends the process immediately, as kill -9 does. */
    void crash() {
        network.note(name, "crashes");
        node = null;
        extras.clear();
        List.copyOf(streams.keySet()).forEach(this::closeSocket);
    }

    /** Replaces the node in the same process, as a daemon does when its node has failed. */
    void replaceNode() {
        disk.knownPeers = node().knownPeers();
        crash();
        start();
    }

    /** Leaves the mesh and ends. */
    void leave() {
        network.note(name, "leaves");
        leaving = true;
        turn(running -> running.leave(clockNanos()));
        endWhenLeft(run, network.nowNanos() + LEAVE_NANOS);
    }

    private void endWhenLeft(int ofRun, long limitNanos) {
        network.in(10 * SimulatedNetwork.MILLI, () -> {
            MeshNode running = node;
            if (running == null || run != ofRun) {
                return;
            }
            Invariants.require(asleep || network.nowNanos() <= limitNanos, name + " does not end");
            if (!running.hasLeft()) {
                endWhenLeft(ofRun, asleep ? network.nowNanos() + LEAVE_NANOS : limitNanos);
                return;
            }
            network.note(name, "ends");
            disk.knownPeers = running.knownPeers();
            disk.dht = running.inspection().dhtMemory();
            running.shutdown();
            node = null;
            extras.clear();
        });
    }

    /** Puts the host to sleep: it receives and does nothing, while time continues. */
    void suspend() {
        network.note(name, "sleeps");
        asleep = true;
    }

    void wake() {
        network.note(name, "wakes");
        asleep = false;
        applyPlan();
        turn(running -> running.networkChanged(clockNanos()));
        turn(running -> running.handleTimeout(clockNanos()));
        // Reports changes of the time while it slept.
        reportAddresses();
    }

    /** The node gets no processor for this long, as on a busy host. Its input waits. */
    void pause(long forNanos) {
        network.note(name, "pauses for " + forNanos / SimulatedNetwork.MILLI + " ms");
        pausedUntilNanos = network.nowNanos() + forNanos;
    }

    /** Changes the host's addresses, and tells the node. */
    void move(List<InetSocketAddress> newAddresses) {
        network.note(name, "is at " + newAddresses.stream().map(SimulatedNetwork::text).toList());
        readdress(segment, newAddresses);
        reportAddresses();
    }

    private void readdress(Segment newSegment, List<InetSocketAddress> newAddresses) {
        addresses.forEach(address -> segment.detach(address.getAddress(), this));
        segment = newSegment;
        addresses = List.copyOf(newAddresses);
        addresses.forEach(address -> segment.attach(address.getAddress(), this));
    }

    /** Moves the host to another network, where it gets new addresses of its families. Does not tell the node. */
    void roam(Segment to) {
        int number = to.nextNumber();
        List<InetSocketAddress> there = addresses.stream()
                .map(address -> address.getAddress() instanceof Inet6Address ? to.v6(number) : to.v4(number))
                .filter(address -> to.hasV6() || !(address.getAddress() instanceof Inet6Address)).toList();
        network.note(name, "is in " + to + " at " + there.stream().map(SimulatedNetwork::text).toList());
        readdress(to, there);
    }

    /** Tells the node the host's addresses and links, as the kernel's notifications do. */
    void reportAddresses() {
        tellHost(state -> state.withEndpoints(addresses));
        tellHost(state -> state.withLan(new HostState.Lan(discovers ? lanLinks() : List.of(), PORT)));
    }

    /** Connects the host to exactly these other networks. */
    void attachTo(List<Prefix> networks) {
        deliveries.others(networks);
        reportRoutes();
    }

    /** Does not tell the next node of this host's routes. */
    void hideRoutes() {
        hidesRoutes = true;
    }

    private void reportRoutes() {
        if (!hidesRoutes) {
            tellHost(state -> state.withRoutes(deliveries.routes()));
        }
    }

    /** Returns all addresses to which the host was given packets. */
    Set<IpAddress> destinations() {
        return deliveries.destinations();
    }

    /** Enables or disables local discovery. */
    void discoverLan(boolean wanted) {
        discovers = wanted;
        reportAddresses();
    }

    private List<LanLink> lanLinks() {
        return addresses.stream().map(address -> new LanLink(INTERFACE, address.getAddress())).toList();
    }

    /** Returns the network that the host is in. */
    Segment segment() {
        return segment;
    }

    boolean has(boolean v6) {
        return addresses.stream().anyMatch(address -> address.getAddress() instanceof Inet6Address == v6);
    }

    List<InetSocketAddress> addresses() {
        return addresses;
    }

    /** Deletes the number of the last run and the remembered peers. */
    void loseMemory() {
        network.note(name, "loses its memory");
        disk.epoch = 0;
        disk.knownPeers = List.of();
    }

    /** Deletes the reserved handshake timestamps. */
    void loseTimestamps() {
        network.note(name, "loses its timestamps");
        disk.timestampSeconds = 0;
        disk.timestampNanos = 0;
    }

    void setWallClockBack(long byNanos) {
        wallSkewNanos -= byNanos;
    }

    /** Sets the wall clock right, as NTP does. */
    void synchronizeClock() {
        wallSkewNanos = 0;
        turn(running -> running.clockSet(clockNanos(), wallNanos() - clockNanos()));
    }

    boolean isUp() {
        return node != null;
    }

    boolean isAwake() {
        return node != null && !asleep;
    }

    MeshNode node() {
        MeshNode running = node;
        if (running == null) {
            throw new IllegalStateException(name + " does not run");
        }
        return running;
    }

    /** Returns the number of starts. */
    int run() {
        return run;
    }

    /** Returns the host's own monotonic clock, which includes sleep. */
    long clockNanos() {
        return clockOriginNanos + network.nowNanos();
    }

    long wallNanos() {
        return SimulatedNetwork.WALL_NANOS + wallSkewNanos + network.nowNanos();
    }

    /**
     * Calls the node, then checks the invariants and schedules its next timeout. Does nothing while the host sleeps or
     * the node does not run.
     */
    void turn(Consumer<MeshNode> verb) {
        MeshNode running = node;
        if (running == null || asleep) {
            return;
        }
        if (network.nowNanos() < pausedUntilNanos) {
            network.at(pausedUntilNanos, () -> turn(verb));
            return;
        }
        if (process == null) {
            call(running, verb);
            arm(running);
        } else {
            process.offer(verb);
        }
    }

    /** Calls the node at once, and checks the invariants. */
    void call(MeshNode running, Consumer<MeshNode> verb) {
        turnsAtOnce = turnNanos == network.nowNanos() ? turnsAtOnce + 1 : 0;
        turnNanos = network.nowNanos();
        Invariants.require(turnsAtOnce < TURNS_AT_ONCE_MAX, name + " is in a loop");
        ScalecubeSeeding.seed(random.nextLong());
        verb.accept(running);
        if (!mayFail && !faults.isEmpty()) {
            throw new AssertionError(name + " failed at " + faults.getFirst(), faults.getFirst().cause());
        }
        network.invariants.check(this, running);
    }

    private void arm(MeshNode running) {
        long next = running.nextDeadlineNanos();
        if (next == Deadlines.NEVER) {
            return;
        }
        long atNanos = Math.max(network.nowNanos(), next - clockOriginNanos);
        if (timeoutAtNanos == Deadlines.NEVER || atNanos < timeoutAtNanos) {
            timeoutAtNanos = atNanos;
            network.at(atNanos + timerDelayNanos, () -> timeout(running, atNanos));
        }
    }

    private void timeout(MeshNode ofNode, long atNanos) {
        if (ofNode != node || timeoutAtNanos != atNanos) {
            return;
        }
        timeoutAtNanos = Deadlines.NEVER;
        timeouts++;
        turn(running -> running.handleTimeout(clockNanos()));
    }

    /** Lets all timers fire this much too late, as on a host without processor time. */
    void delayTimers(long nanos) {
        timerDelayNanos = nanos;
    }

    /** Returns how often a deadline has woken the node. */
    long timeouts() {
        return timeouts;
    }

    // Outer network.

    /** Sets whether the host's network blocks UDP. TCP connections work as long as the host has an address. */
    void blockUdp(boolean blocks) {
        network.note(name, blocks ? "has no UDP" : "has UDP again");
        isUdpBlocked = blocks;
    }

    @Override
    public void arrive(Datagram datagram) {
        if (isUdpBlocked || datagram.trafficClass() >= Datagram.OPENER) {
            return;
        }
        Integer socket = addresses.contains(datagram.to())
                ? Integer.valueOf(Endpoint.ONE_PORT)
                : extraAt(datagram.to());
        if (!isAwake() || socket == null) {
            return;
        }
        network.note(name, "receives", datagram);
        bytes += datagram.packetBytes();
        countFrame(datagram.packetBytes());
        network.invariants.heard(this, datagram);
        Endpoint.Direct from = new Endpoint.Direct(datagram.from(), socket);
        if (process == null) {
            turn(running -> running.receive(clockNanos(), datagram.payload().toArray(), from, datagram.trafficClass()));
        } else {
            process.receive(datagram.payload().toArray(), from, datagram.trafficClass());
        }
    }

    private @Nullable Integer extraAt(InetSocketAddress to) {
        boolean isHere = addresses.stream().anyMatch(own -> own.getAddress().equals(to.getAddress()))
                && !(to.getAddress() instanceof Inet6Address);
        return isHere
                ? extras.entrySet().stream().filter(extra -> extra.getValue() == to.getPort()).map(Map.Entry::getKey)
                        .findFirst().orElse(null)
                : null;
    }

    @Override
    public void openSocket(int number) {
        Invariants.require(extras.size() < EXTRAS_MAX, name + " has too many sockets");
        extras.put(number, EXTRA_PORT_FIRST + extrasMade++ % EXTRA_PORTS);
    }

    @Override
    public void openSocket(int number, int port) {
        extras.put(number, port);
    }

    @Override
    public void openNat(int number, InetSocketAddress towards, int routers) {
        addresses.stream().filter(own -> own.getAddress() instanceof Inet4Address).findFirst()
                .filter(_ -> (number == Endpoint.ONE_PORT || extras.containsKey(number)) && !isUdpBlocked)
                .map(own -> new InetSocketAddress(own.getAddress(), extras.getOrDefault(number, own.getPort())))
                .ifPresent(from -> network.carry(this, segment,
                        new Datagram(from, towards, Bytes.copyOf(new byte[1]), Datagram.OPENER + routers)));
    }

    @Override
    public void closeSocket(int number) {
        extras.remove(number);
        StreamEnd end = streams.remove(number);
        if (end != null) {
            network.in(STREAM_NANOS, () -> {
                end.host.streams.remove(end.number);
                end.host.turn(running -> running.streamClosed(end.host.clockNanos(), end.number));
            });
            network.in(1, () -> turn(running -> running.streamClosed(clockNanos(), number)));
        }
    }

    /** The other end of a TCP connection. */
    private record StreamEnd(SimulatedHost host, int number) {}

    @Override
    public void openStream(PublicKey relay, HostPort place) {
        network.note(name, "calls " + place + " over TCP");
        lastStreamPlace = place;
        int ofRun = run;
        network.in(STREAM_NANOS, () -> {
            SimulatedHost server = network.hosts().stream().filter(host -> host.key.equals(relay) && host.isAwake()
                    && host.settings.relay().streamPort() != null).findFirst().orElse(null);
            if (run != ofRun || server == null || addresses.isEmpty()) {
                turn(running -> running.streamFailed(clockNanos(), relay));
                return;
            }
            int here = --streamsMade;
            int there = --server.streamsMade;
            streams.put(here, new StreamEnd(server, there));
            server.streams.put(there, new StreamEnd(this, here));
            turn(running -> running.streamOpened(clockNanos(), relay, here, server.addresses.getFirst()));
        });
    }

    /** Returns how many TCP connections the host had, as either end. */
    int streamsMade() {
        return -streamsMade;
    }

    private void transmitByStream(Endpoint.Direct where, byte[] datagram) {
        StreamEnd end = streams.get(where.socket());
        if (end != null) {
            Datagram sent = new Datagram(addresses.getFirst(), where.address(), Bytes.copyOf(datagram), 0);
            network.in(STREAM_NANOS, () -> {
                if (end.host.isAwake() && end.host.streams.containsKey(end.number)) {
                    network.invariants.heard(end.host, sent);
                    end.host.turn(running -> running.receive(end.host.clockNanos(), datagram,
                            new Endpoint.Direct(sent.from(), end.number), 0));
                }
            });
        }
    }

    /** Returns the number of extra sockets. */
    int extraSockets() {
        return extras.size();
    }

    @Override
    public void transmit(Endpoint.Direct where, byte[] datagram, int trafficClass) {
        if (where.isByStream()) {
            transmitByStream(where, datagram);
            return;
        }
        InetSocketAddress to = where.address();
        boolean v6 = to.getAddress() instanceof Inet6Address;
        Integer extra = extras.get(where.socket());
        if (!where.isByOnePort() && extra == null) {
            return;
        }
        for (InetSocketAddress one : addresses) {
            InetSocketAddress own = extra == null ? one : new InetSocketAddress(one.getAddress(), extra);
            if (own.getAddress() instanceof Inet6Address == v6) {
                Datagram sent = new Datagram(own, to, Bytes.copyOf(datagram), trafficClass);
                housekeeping += isHousekeeping(datagram) ? 1 : 0;
                bytes += sent.packetBytes();
                countFrame(sent.packetBytes());
                network.invariants.sent(this, sent);
                if (isUdpBlocked) {
                    return;
                }
                if (process == null) {
                    network.carry(this, segment, sent);
                } else {
                    process.transmit(() -> network.carry(this, segment, sent));
                }
                return;
            }
        }
        network.note(name, "has no route to " + SimulatedNetwork.text(to));
    }

    // Inner IP stack.

    /** Sends an inner packet to another host's address inside the mesh. */
    SentPacket send(SimulatedHost to) {
        return send(to, to.overlay(false), PACKET_BYTES);
    }

    SentPacket send(SimulatedHost to, IpAddress destination, int length) {
        return send(to, overlay(destination.isV6()), destination, length);
    }

    /** Sends an inner packet with any source address. */
    SentPacket send(SimulatedHost to, IpAddress source, IpAddress destination, int length) {
        SentPacket sentPacket = network.sentPackets.make(this, to, source, destination, length);
        network.note(name, "sends packet " + sentPacket.number + " to " + to.name);
        turn(running -> running.send(clockNanos(), sentPacket.packet.toArray()));
        return sentPacket;
    }

    /** Sends an inner packet and lets this time pass. Returns whether the packet has arrived. */
    boolean reaches(SimulatedHost to, long withinNanos) {
        SentPacket sentPacket = send(to);
        network.run(withinNanos);
        return sentPacket.hasArrived();
    }

    @Override
    public void transmitAside(InetSocketAddress to, byte[] datagram) {
        for (InetSocketAddress own : addresses) {
            if (own.getAddress() instanceof Inet6Address == to.getAddress() instanceof Inet6Address) {
                int fresh = random.nextInt(FRESH_PORT_MIN, 65_536);
                network.carry(this, segment, new Datagram(new InetSocketAddress(own.getAddress(), fresh), to,
                        Bytes.copyOf(datagram), 0));
                return;
            }
        }
    }

    @Override
    public void multicast(LanLink link, byte[] beacon) {
        beacons++;
        network.spread(this, segment, link.local(), Bytes.copyOf(beacon));
    }

    /** Receives a beacon. Passes it to the node if local discovery is enabled. */
    void hear(InetAddress from, Bytes beacon) {
        // A host hears its own beacons too, so this also counts those that it sends.
        countFrame(beacon.length() + Datagram.headerBytes(from));
        for (LanLink link : lanLinks()) {
            if (discovers && link.isV6() == from instanceof Inet6Address) {
                LanEvent heard = new LanEvent(link, from, beacon);
                if (process == null) {
                    turn(running -> running.lan(clockNanos(), heard));
                } else {
                    process.hear(heard);
                }
            }
        }
    }

    /** Returns how many beacons the host has sent. */
    long beacons() {
        return beacons;
    }

    @Override
    public void portChecked(MappedPort port, boolean reached) {
        network.note(name,
                "hears that " + SimulatedNetwork.text(port.external()) + (reached ? " leads here" : " does not"));
        if (reached) {
            portsReached++;
        } else {
            portsInVain++;
        }
    }

    /** Returns how often a peer reached the host by a port that a router said to map. */
    long portsReached() {
        return portsReached;
    }

    /** Returns how often no peer could. */
    long portsInVain() {
        return portsInVain;
    }

    @Override
    public void deliver(byte[] packet) {
        deliveries.delivered(packet);
        if (isOfStranger(packet)) {
            strangersPackets++;
        } else if (!network.sentPackets.delivered(this, packet)) {
            int protocol = IpPacket.protocol(packet, 0);
            Invariants.require((protocol == IpPacket.ICMP || protocol == IpPacket.ICMPV6)
                    && packet.length >= ICMP_FIRST_BYTES_MIN, name + " was given bytes that mean nothing");
            IpAddress from = IpPacket.source(packet, 0);
            Invariants.require(!from.equals(overlay(from.isV6())),
                    name + " was given a packet from its own address, which a kernel drops");
            network.note(name, "is given an ICMP error");
            icmpErrors++;
        }
    }

    long icmpErrors() {
        return icmpErrors;
    }

    /** Returns how many packets came from trusted peers that are not simulated hosts. */
    long strangersPackets() {
        return strangersPackets;
    }

    /** Pings a peer. {@link #echoReplies} counts the answers. */
    void ping(SimulatedHost other) {
        turn(running -> running.echo(clockNanos(), other.key, 1, 1, Bytes.copyOf(new byte[8])));
    }

    /** Opens a session for a command that sends no packet. */
    void connect(SimulatedHost other) {
        turn(running -> running.connect(clockNanos(), other.key));
    }

    long echoReplies() {
        return echoReplies;
    }

    @Override
    public void echoReplied(PublicKey peer, Frame.EchoReply reply, Endpoint via) {
        if (failsAt != null && failsAt.equals(peer)) {
            throw new IllegalStateException("a defect");
        }
        echoReplies++;
    }

    // Reports of the node.

    @Override
    public void routesChanged(List<RouteView> routes) {
        network.trace.add(network.nowNanos(), name, () -> "has routes " + routes.stream().filter(RouteView::active)
                .map(route -> route.prefix() + " " + route.peer()).toList());
    }

    @Override
    public void reserveTimestamps(long seconds, int nanos) {
        network.note(name, "reserves timestamps to " + seconds + "." + nanos);
        disk.timestampSeconds = seconds;
        disk.timestampNanos = nanos;
    }

    /** Sets whether the node is open. An open host admits a newcomer unless another key has used its name. */
    void open(boolean nowOpen) {
        open = nowOpen;
        applyPlan();
    }

    @Override
    public void newcomer(NodeRecord record) {
        network.note(name, "meets " + record.name());
        PublicKey holder = known.putIfAbsent(record.name(), record.node());
        if (holder == null || holder.equals(record.node())) {
            network.in(SimulatedNetwork.MILLI, () -> network.hosts().stream()
                    .filter(other -> other.key.equals(record.node())).findFirst().ifPresent(this::trust));
        } else {
            refused.add(record.name());
        }
    }

    /** Sets the code that decides about newcomers with invitations. */
    void doorman(BiConsumer<PublicKey, Frame.Join> decider) {
        doorman = decider;
    }

    /** Exchanges decisions of administrators, as all hosts of this version do. */
    void decides() {
        exchangesDecisions = true;
        relaying(settings.relay());
    }

    @Override
    public void decided(DecisionStore.View decisions) {
        network.note(name, "knows " + decisions.decisions().size() + " decisions");
        decided = decisions;
        network.in(SimulatedNetwork.MILLI, () -> decider.accept(decisions));
    }

    /** Sets the code that learns of the logs that peers name, and of new decisions in the shared ones. */
    void logKeeper(BiConsumer<PublicKey, @Nullable Founders> named, Runnable grown) {
        logNamed = named;
        logGrown = grown;
    }

    @Override
    public void administers(PublicKey peer, @Nullable Founders founders) {
        network.in(SimulatedNetwork.MILLI, () -> logNamed.accept(peer, founders));
    }

    @Override
    public void logChanged() {
        network.in(SimulatedNetwork.MILLI, logGrown);
    }

    /** Sets the code that handles decisions. */
    void decider(Consumer<DecisionStore.View> follower) {
        decider = follower;
    }

    /** Returns the last view of the administrators' decisions. */
    DecisionStore.View decided() {
        return decided;
    }

    /** Sets the code that handles introductions. */
    void believer(BiConsumer<PublicKey, List<Introduction>> follower) {
        believer = follower;
    }

    @Override
    public void joining(PublicKey guest, Frame.Join join) {
        network.note(name, "a guest brings " + join.name());
        network.in(SimulatedNetwork.MILLI, () -> doorman.accept(guest, join));
    }

    @Override
    public void introduced(PublicKey introducer, List<Introduction> introductions) {
        network.note(name, "hears of " + introductions.stream().map(Introduction::name).toList());
        introduced.put(introducer, introductions);
        introducedTimes++;
        network.in(SimulatedNetwork.MILLI, () -> believer.accept(introducer, introductions));
    }

    /** Returns the names in the last set of an introducer; null when there was none. */
    @Nullable
    List<String> introducedBy(SimulatedHost introducer) {
        List<Introduction> heard = introduced.get(introducer.key);
        return heard == null ? null : heard.stream().map(Introduction::name).sorted().toList();
    }

    /** Returns how many sets of introductions have arrived. */
    int introducedTimes() {
        return introducedTimes;
    }

    /** Returns the names of newcomers that were refused because another key had used the name. */
    List<String> refused() {
        return refused;
    }

    @Override
    public void offloadDoubted() {
        offloadDoubts++;
    }

    /** Returns how often the node asked to take packets back from the kernel. */
    int offloadDoubts() {
        return offloadDoubts;
    }

    @Override
    public void failed(InputFault fault) {
        network.note(name, "failed at " + fault);
        faults.add(fault);
    }

    /** Simulates a defect: echo replies of this peer cause an exception; null ends that. */
    void failAtEchoesOf(@Nullable PublicKey peer) {
        failsAt = peer;
    }

    /** Lets the simulation continue when input causes exceptions, which otherwise end it. */
    void mayFail() {
        mayFail = true;
    }

    boolean isExpectedToFail() {
        return mayFail;
    }

    /** Returns the exceptions that input has caused. */
    List<InputFault> faults() {
        return faults;
    }

    @Override
    public void happened(Event event) {
        network.trace.add(network.nowNanos(), name, event::toString);
        if (event instanceof Event.SessionEstablished) {
            sessionsMade++;
        } else if (event instanceof Event.TrustEnded(PublicKey by)) {
            removedBy.add(by);
        }
    }

    /** Returns the nodes that said that they have removed this one. */
    Set<PublicKey> removedBy() {
        return removedBy;
    }

    /** Returns how many handshakes were completed in all runs. */
    long sessionsMade() {
        return sessionsMade;
    }

    private static boolean isHousekeeping(byte[] datagram) {
        return switch (DatagramKind.of(datagram, 0, datagram.length)) {
            case INITIATION, RESPONSE, COOKIE_REPLY -> true;
            case DATA -> datagram.length == DatagramKind.DATA_BYTES_MIN;
            case STUN, DHT -> false;
            case OTHER -> throw new AssertionError("a node sends nothing of that kind");
        };
    }

    /**
     * Returns how many handshake messages, keepalives and probes the host has sent. Packets, membership messages and
     * records do not count.
     */
    long housekeeping() {
        PathCounters probes = node().inspection().pathCounters();
        return housekeeping + probes.probesSent() + probes.answersSent();
    }

    // Queries for tests.

    /** Returns all that it has sent and received over UDP, with IP headers. */
    long bytes() {
        return bytes;
    }

    /** Returns what a network interface would count of the datagrams and beacons in both directions. */
    long ethernetBytes() {
        return ethernetBytes;
    }

    private void countFrame(int packetBytes) {
        ethernetBytes += ETHERNET_HEADER_BYTES + packetBytes;
    }

    NeighbourView view(SimulatedHost other) {
        return node().neighbours(clockNanos()).stream().filter(view -> view.grant().isNode(other.key))
                .findFirst().orElseThrow();
    }

    MemberState stateOf(SimulatedHost other) {
        return trusts(other) ? view(other).state() : MemberState.UNKNOWN;
    }

    boolean considersAlive(SimulatedHost other) {
        return stateOf(other) == MemberState.ALIVE;
    }

    /** Returns whether both hosts are awake and in the same mesh, and trust each other. */
    boolean shouldKnow(SimulatedHost other) {
        return other != this && isAwake() && other.isAwake() && !leaving && !other.leaving && trusts(other)
                && other.trusts(this)
                && settings.networkId().equals(other.settings.networkId());
    }

    boolean hasSessionAsStock(SimulatedHost other) {
        return node().neighbours(clockNanos()).stream()
                .anyMatch(view -> view.grant().tunnelKey().equals(other.key.tunnelKey()) && view.hasSession());
    }

    boolean hasSession(SimulatedHost other) {
        return view(other).hasSession();
    }

    /** Returns whether a route to any prefix of another host is active. */
    boolean hasRoute(SimulatedHost other) {
        return node().routes().stream()
                .anyMatch(route -> route.active() && route.owner().equals(other.key.tunnelKey()));
    }

    @Override
    public String toString() {
        return name;
    }

    @Override
    public void called(Frame.WakeAsked connection) {
        calls.add(connection);
    }
}
