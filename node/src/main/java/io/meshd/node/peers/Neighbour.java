package io.meshd.node.peers;

import io.meshd.discovery.MemberSnapshot;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.signalling.Signalling;
import io.meshd.node.NeighbourView;
import io.meshd.node.OffloadView;
import io.meshd.node.PeerGrant;
import io.meshd.node.shaping.Line;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.fragment.Fragmenter;
import io.meshd.protocol.fragment.Reassembler;
import io.meshd.protocol.ip.AddressMapping;
import io.meshd.protocol.services.AdvertisedSites;
import io.meshd.protocol.services.WakeTarget;
import io.meshd.protocol.time.AmplificationLimit;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import io.meshd.tunnel.LossDetector;
import io.meshd.tunnel.Peer;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A trusted peer with everything that this node knows of it.
 *
 * <p>Owned by the node thread. Reader threads read the volatile fields and add to the counters.
 */
public final class Neighbour {

    /** In a crowd ({@code MeshSize}), signalling starts this late for a handshake that no packet waits for. */
    private static final long SPARING_NANOS = 1_000_000_000L;
    /** A key pair encrypts nothing after this time (WireGuard paper section 6.2). */
    private static final long SESSION_NANOS = 180_000_000_000L;
    /** Packets must flow for this long before the neighbour counts as busy; a request and its answer do not. */
    private static final long BUSY_NANOS = 2_000_000_000L;
    /** Packets may pause for this long while the neighbour counts as busy. */
    private static final long BUSY_PAUSE_NANOS = 10_000_000_000L;
    /** After this time without packets, the neighbour is idle. {@link PeerPaths#isSparing} uses the same time. */
    private static final long IDLE_NANOS = 180_000_000_000L;

    /** Inner packets. The threads that move them count them, and the node thread collects the numbers. */
    public final LongAdder packetsOut = new LongAdder();
    public final LongAdder packetsIn = new LongAdder();
    /** Those of {@link #packetsIn} that this node forwarded as a relay. */
    public final LongAdder relayedIn = new LongAdder();
    /** Messages that this node forwarded to it as a relay. They are not among {@link #packetsOut}. */
    public final LongAdder forwardedOut = new LongAdder();
    /** The neighbour is in the queue of those whose packets the node thread must count; see {@code DataPlane.note}. */
    public volatile boolean isUncounted;
    /** The endpoint that the last inner packet came from. */
    public volatile @Nullable Endpoint lastFrom;
    /** The neighbour is of another network or major version, so the node exchanges frames with it, but no packets. */
    public volatile boolean framesOnly;
    /** Whether it computes the checksums of TCP segments that are left to it. */
    public volatile boolean completesChecksums;
    /** Whether the peer has {@link Capability#PARTIAL_ENCRYPTION}. */
    public volatile boolean opensPartial;
    /** The path that gets copies of its packets while the path in use is in doubt. */
    public volatile @Nullable Endpoint standby;
    /** The path that gets copies of the messages of relay channels; see {@link PeerPaths#channelStandby}. */
    public volatile Endpoint.@Nullable Direct channelStandby;

    /** The connections and flows that it may begin with this host; null when it may begin all. */
    public volatile @Nullable ServiceRules accept;
    /** The mapping of its networks to other addresses on this host; null when there is none. */
    public volatile @Nullable AddressMapping mapping;
    /** Its connection attempts that the port rules refused, such as {@code tcp/8080} or {@code icmp}. */
    public final Refusals refusedServices = new Refusals();
    /** Its connection attempts that the policy of the mesh refused. */
    public final Refusals refusedByPolicy = new Refusals();
    /** The addresses to which it sent, and which this host does not claim but could reach. */
    public final Refusals refusedAddresses = new Refusals();

    /**
     * Limits its hellos, because each new one costs a signature check. A node repeats its hello a few times and changes
     * its record rarely.
     */
    public final TokenBucket helloLimit = TokenBucket.oneEach(250_000_000L, 40);
    /** Limits its frames for {@code Contacts}, which cost signatures. Each guest causes two a second. */
    public final TokenBucket contactLimit = new TokenBucket(32, 16);

    /** Limits its frames for the host, which cost signatures or broadcasts. A host asks for all its names at once. */
    public final TokenBucket hostLimit = TokenBucket.oneEach(500_000_000L, 4 * AdvertisedSites.MAX);
    /** Whether a connection to the offline neighbour is held while it is woken. Read by the reader threads. */
    public volatile boolean isWokenByConnection;
    /** Whether packets to it are lost. */
    public final PathLoss loss = new PathLoss();
    /** Detects whether packets to the neighbour saturate the path, and limits their rate if they do. */
    public final Line line = new Line();
    public final PingTimes pings = new PingTimes();
    public final RepeatBudget repeatBudget = new RepeatBudget();
    /** Finds its lost messages. Used only by {@code TrafficCollector}. */
    public final LossDetector lossDetector;

    /** The relays that reach it now. */
    public volatile List<RelayHop> hops = List.of();
    /** Bytes of messages that it sent to others through this node. */
    public final LongAdder relayedBytes = new LongAdder();
    public final Peer tunnel;
    public final @Nullable PeerPaths paths;
    public final Fragmenter fragmenter;
    public final Reassembler reassembler;
    public long collectedOut;
    public long collectedForwarded;
    public long collectedIn;
    /** The value of {@link #packets} at the last collection. */
    public long collectedPackets;
    /** Since when a session with the neighbour has been wanted; {@link Deadlines#NEVER} when none is. */
    private long wantsSessionNanos = Deadlines.NEVER;
    /** A person or program waits for the session, for example with a packet or a ping. */
    private boolean isUrgent;
    private long busySinceNanos;
    private long lastSentNanos = Deadlines.NEVER;
    private long trafficNanos = Deadlines.NEVER;
    /** The kernel carries its packets instead of the node. */
    public boolean isCarriedByKernel;
    /** When the kernel last received packets from it, or {@link Deadlines#NEVER}. */
    public long kernelHeardNanos = Deadlines.NEVER;
    /** Packets that waited for a session and were counted as sent, but not yet as relayed. */
    public int stagedPackets;
    /** When the tunnel gave up a handshake since the last session, or {@link Deadlines#NEVER}. */
    public long gaveUpNanos = Deadlines.NEVER;
    /** When membership last began to consider it alive, or {@link Deadlines#NEVER}. */
    public long aliveNanos = Deadlines.NEVER;

    /** When this node last could not relay to it, for lack of a direct path. */
    public long refusedChannelNanos = Deadlines.NEVER;
    /** It has said in the last session that it no longer trusts this node. */
    public boolean hasEndedTrust;
    /** It had a session on a direct path when {@code Relaying} last checked. */
    public boolean isDirect;
    /** The last path in this session or an earlier one. */
    public @Nullable Endpoint lastPath;
    /** How often {@link #lastPath} has changed. */
    public long pathChanges;
    /** When this node last answered its repeated hello. Used only by {@code RecordAnnouncer}. */
    public long answeredNanos = Deadlines.NEVER;
    /** When this node last knocked for it. Used only by {@code MappedPorts}. */
    public long knockedNanos = Deadlines.NEVER;
    private final ChangedNeighbours changes;
    private PeerGrant grant;
    private @Nullable NodeRecord record;
    private MemberState memberState = MemberState.UNKNOWN;
    /** It has sent its own record in the present session. */
    private boolean hasSentHello;
    /** The run in which it last sent a hello; -1 when it never did. */
    private long helloEpoch = -1;
    /** A former run with a greater number, from before the neighbour lost its state; -1 when there was none. */
    private long lostEpoch = -1;
    private long helloNanos = Deadlines.NEVER;
    /** The run in which it left the mesh; -1 when it never did. */
    private long leftEpoch = -1;

    /** Creates the state for a peer that is not, or not yet, a neighbour. */
    public Neighbour(PeerGrant grant, Peer tunnel, @Nullable PeerPaths paths, int firstMessageId) {
        this(grant, tunnel, paths, firstMessageId, new ChangedNeighbours());
    }

    /** Creates a neighbour and adds it to {@code changes}, as it does after every later change. */
    public Neighbour(PeerGrant grant, Peer tunnel, @Nullable PeerPaths paths, int firstMessageId,
            ChangedNeighbours changes) {
        this.grant = grant;
        this.accept = grant.traffic().accept();
        this.mapping = mapping(grant);
        this.changes = changes;
        this.tunnel = tunnel;
        this.paths = paths;
        this.lossDetector = new LossDetector(tunnel);
        this.fragmenter = new Fragmenter(firstMessageId);
        this.reassembler = new Reassembler();
        changes.add(this);
    }

    /** Notes that the host has sent packets to it. */
    public void notePacketsSent(long nowNanos) {
        if (lastSentNanos == Deadlines.NEVER || nowNanos - lastSentNanos > BUSY_PAUSE_NANOS) {
            busySinceNanos = nowNanos;
        }
        lastSentNanos = nowNanos;
        changes.add(this);
        if (paths != null) {
            paths.used(nowNanos);
        }
        for (RelayHop hop : hops) {
            PeerPaths toRelay = hop.relay().paths;
            if (toRelay != null) {
                toRelay.used(nowNanos);
            }
        }
    }

    /** Notes that packets of programs were sent to it, wait for it, or came from it. */
    public void noteTraffic(long nowNanos) {
        trafficNanos = nowNanos;
    }

    /** Notes that the operator pings it, and so wants to see the path that packets would get. */
    public void noteEcho(long nowNanos) {
        noteTraffic(nowNanos);
        changes.add(this);
        if (paths != null) {
            paths.used(nowNanos);
        }
    }

    /** Returns whether no program has exchanged packets with it lately, or tried to. */
    public boolean isIdle(long nowNanos) {
        return trafficNanos == Deadlines.NEVER || nowNanos - trafficNanos > IDLE_NANOS;
    }

    /** Returns whether a packet or a command waits for a session with it. */
    public boolean isAwaited() {
        return isUrgent;
    }

    /** Returns whether programs of this host exchange packets with it, or a command waits for it. */
    public boolean isNeededByHost(long nowNanos) {
        return isUrgent || !isIdle(nowNanos);
    }

    /**
     * Returns how long the neighbour had been relayed, despite {@linkplain PeerPaths#fullEffortNanos full effort}, when
     * the last packet of a program passed; 0 if it is idle or not relayed.
     */
    public long detourNanos(long nowNanos) {
        if (paths == null || isIdle(nowNanos) || paths.relayedSinceNanos() == Deadlines.NEVER) {
            return 0;
        }
        long untilNow = Math.min(nowNanos - paths.relayedSinceNanos(), paths.fullEffortNanos(nowNanos));
        return Math.max(0, untilNow - (nowNanos - trafficNanos));
    }

    /** Returns whether packets have flowed to it for a while and still do. */
    public boolean isBusy(long nowNanos) {
        return lastSentNanos != Deadlines.NEVER && nowNanos - lastSentNanos <= BUSY_PAUSE_NANOS
                && lastSentNanos - busySinceNanos >= BUSY_NANOS;
    }

    /** Notes that something waits for a session; {@code urgent} when a person or program may notice the delay. */
    public void wantSession(long nowNanos, boolean urgent) {
        wantsSessionNanos = wantsSessionNanos == Deadlines.NEVER ? nowNanos : wantsSessionNanos;
        isUrgent |= urgent;
        if (urgent && paths != null) {
            paths.used(nowNanos);
            tunnel.setSparing(false);
        }
        changes.add(this);
    }

    public boolean wantsSession() {
        return wantsSessionNanos != Deadlines.NEVER;
    }

    /** Notes that nothing waits for a session any more. */
    public void wantNoSession() {
        wantsSessionNanos = Deadlines.NEVER;
        isUrgent = false;
        changes.add(this);
    }

    /** Returns how long something has waited for a session; 0 when nothing does. */
    public long waitedNanos(long nowNanos) {
        return wantsSession() ? nowNanos - wantsSessionNanos : 0;
    }

    /** Returns whether something urgent waits for a session, or something has waited for at least this long. */
    public boolean hasWaited(long nanos, long nowNanos) {
        return wantsSession() && (isUrgent || nowNanos - wantsSessionNanos >= nanos);
    }

    /** Returns whether its record has this capability bit; see {@link io.meshd.protocol.Capability}. */
    public boolean hasCapability(long capability) {
        return record != null && (record.capabilities() & capability) != 0;
    }

    /** Returns the relay hop with this endpoint; null when it has ended. */
    public @Nullable RelayHop hop(Endpoint.Relayed endpoint) {
        List<RelayHop> now = hops;
        for (int i = 0; i < now.size(); i++) {
            RelayHop hop = now.get(i);
            if (hop.endpoint().equals(endpoint)) {
                return hop;
            }
        }
        return null;
    }

    /** Returns the last path to it, in this session or an earlier one. */
    public @Nullable Endpoint lastPath() {
        return lastPath;
    }

    public String name() {
        return grant.name();
    }

    public PeerGrant grant() {
        return grant;
    }

    public void regrant(PeerGrant newer) {
        accept = newer.traffic().accept();
        if (!newer.traffic().mappings().equals(grant.traffic().mappings())) {
            mapping = mapping(newer);
        }
        grant = newer;
        changes.add(this);
    }

    private static @Nullable AddressMapping mapping(PeerGrant grant) {
        return grant.traffic().mappings().isEmpty() ? null : new AddressMapping(grant.traffic().mappings());
    }

    public boolean isStock() {
        return grant.isStock();
    }

    public @Nullable PublicKey key() {
        return grant.key();
    }

    /** Returns its newest record for this network, or null. */
    public @Nullable NodeRecord record() {
        return record;
    }

    public void record(@Nullable NodeRecord newer) {
        record = newer;
        WakeTarget target = WakeTarget.of(newer);
        isWokenByConnection = target != null && target.isByConnection();
        completesChecksums = hasCapability(Capability.COMPLETES_CHECKSUMS);
        opensPartial = hasCapability(Capability.PARTIAL_ENCRYPTION);
        tunnel.setChainsKeys(hasCapability(Capability.CHAINS_KEYS));
        changes.add(this);
    }

    /**
     * Returns whether it is present: it has sent a hello in this session, or membership considers it alive or suspect.
     */
    public boolean isPresent() {
        return hasSentHello || memberState == MemberState.ALIVE || memberState == MemberState.SUSPECT;
    }

    /**
     * Notes that it has sent its own record. A record from the run in which it left may arrive after the goodbye, and
     * does not make the neighbour present.
     */
    public void noteHello(long nowNanos, NodeRecord hello) {
        hasSentHello = hello.epoch() != leftEpoch;
        helloNanos = nowNanos;
        lostEpoch = hello.epoch() < helloEpoch ? helloEpoch : lostEpoch;
        helloEpoch = hello.epoch();
        changes.add(this);
    }

    /**
     * Returns whether a record shows that the neighbour has restarted and lost the session in which it sent its hello.
     * A session without a hello may already belong to the new run.
     */
    public boolean hasForgotten(NodeRecord newer) {
        return hasSentHelloSinceHandshake() && newer.epoch() > helloEpoch;
    }

    /**
     * Returns whether a hello is of an earlier run than the present one, and was delayed on its way. Even a host whose
     * run numbers begin again makes a handshake before its first hello.
     */
    public boolean isOfFormerRun(NodeRecord hello) {
        return hasSentHelloSinceHandshake() && (hello.epoch() < helloEpoch || hello.epoch() == lostEpoch);
    }

    private boolean hasSentHelloSinceHandshake() {
        long handshakeNanos = tunnel.lastHandshakeNanos();
        return helloNanos != Deadlines.NEVER && handshakeNanos != Deadlines.NEVER && helloNanos - handshakeNanos >= 0;
    }

    public boolean isKnownOnlyByHello() {
        return hasSentHello && memberState != MemberState.ALIVE && memberState != MemberState.SUSPECT;
    }

    public boolean hasLeft() {
        return memberState == MemberState.LEFT;
    }

    /** Must be called when its last session has ended. */
    public void sessionEnded() {
        hasSentHello = false;
    }

    public void memberState(MemberState state) {
        if (state == MemberState.ALIVE && memberState != MemberState.ALIVE) {
            pings.pathChanged();
        }
        memberState = state;
        changes.add(this);
        if (state == MemberState.DEAD || state == MemberState.LEFT) {
            hasSentHello = false;
        }
        if (state == MemberState.LEFT && record != null) {
            leftEpoch = record.epoch();
        }
    }

    /** Returns whether no authenticated packet has come from it for at least this long. */
    public boolean isSilentFor(long nanos, long nowNanos) {
        long heard = tunnel.lastHeardNanos();
        return heard == Deadlines.NEVER || nowNanos - heard >= nanos;
    }

    /** Returns whether its session is of no use: it has been silent for this long, or packets to it are lost. */
    public boolean isLostFor(long nanos, long nowNanos) {
        return isSilentFor(nanos, nowNanos) || (paths != null && paths.isCutOff());
    }

    /**
     * Returns whether packets are sent to the neighbour or wait for it, while it has no direct path. On an overloaded
     * node, only packets of people and programs count.
     */
    public boolean isOutOfReach(long nowNanos) {
        if (paths == null || (!wantsSession() && !isActive(nowNanos)) || (!isUrgent && paths.mayWait(nowNanos))) {
            return false;
        }
        if (paths.isSparing(nowNanos) && wantsSession() && !hasWaited(SPARING_NANOS, nowNanos)) {
            return false;
        }
        if (paths.isSparing(nowNanos) && paths.pathClass() == PathClass.RELAY && !grant.relayCapable()) {
            // The pings of membership are not worth a port search.
            return false;
        }
        return !tunnel.hasSession(nowNanos) || !paths.hasDirectPath();
    }

    /** Returns whether anything but probes was sent to it recently. */
    private boolean isActive(long nowNanos) {
        long until = paths == null ? Deadlines.NEVER : paths.activeUntilNanos();
        return until != Deadlines.NEVER && nowNanos - until <= 0;
    }

    /**
     * Schedules the next examination of this neighbour, for the time when a query such as {@link #isOutOfReach} may
     * change its result merely because time has passed.
     *
     * @param patienceNanos the time to pass to {@link #hasWaited}
     */
    public void awaitChange(long nowNanos, long patienceNanos) {
        long next = future(wantsSession() ? wantsSessionNanos + patienceNanos : Deadlines.NEVER, nowNanos);
        if (paths != null && paths.isSparing(nowNanos)) {
            next = Deadlines.earlier(next, future(plus(wantsSessionNanos, SPARING_NANOS), nowNanos));
        }
        next = Deadlines.earlier(next, future(plus(tunnel.lastHandshakeNanos(), SESSION_NANOS), nowNanos));
        next = Deadlines.earlier(next, future(plus(lastSentNanos, BUSY_PAUSE_NANOS + 1), nowNanos));
        long activeNanos = paths == null ? Deadlines.NEVER : paths.activeUntilNanos();
        changes.await(this, Deadlines.earlier(next, future(plus(activeNanos, 1), nowNanos)));
    }

    private static long plus(long atNanos, long nanos) {
        return atNanos == Deadlines.NEVER ? Deadlines.NEVER : atNanos + nanos;
    }

    private static long future(long atNanos, long nowNanos) {
        return Deadlines.isDue(atNanos, nowNanos) ? Deadlines.NEVER : atNanos;
    }

    /** Publishes the state of its paths to the reader threads, and begins signalling if packets need a direct path. */
    public void follow(long nowNanos, Signalling signalling) {
        if (paths != null) {
            standby = paths.standby();
            channelStandby = paths.channelStandby();
            tunnel.setMtuBytes(paths.mtuBytes());
            tunnel.setSparing(paths.isSparing(nowNanos));
            if (isOutOfReach(nowNanos)) {
                signalling.seek(nowNanos, paths.peer());
            } else {
                signalling.seekForStandby(nowNanos, paths);
            }
        }
    }

    /** A stock device has only one session. The kernel has it while it carries the packets. */
    private boolean hasSession(long nowNanos) {
        return (isStock() && isCarriedByKernel) || tunnel.hasSession(nowNanos);
    }

    /** Returns whether the kernel may carry its packets: it is a stock device, or its record names a kernel port. */
    public boolean isOffloadable() {
        return isStock() || (record != null && RecordExtension.kernelPort(record) != 0);
    }

    /** Returns the endpoint of its direct UDP path, or null. */
    private Endpoint.@Nullable Direct directUdpEndpoint(long nowNanos) {
        return hasSession(nowNanos) && chosen() instanceof Endpoint.Direct direct && !direct.isByStream()
                ? direct
                : null;
    }

    private boolean isDoubted() {
        return paths != null && paths.standby() != null;
    }

    /** Returns whether the kernel carries its packets although the path has failed or is in doubt. */
    public boolean isOffloadDoubted(long nowNanos) {
        return isCarriedByKernel && (isDoubted() || directUdpEndpoint(nowNanos) == null);
    }

    public OffloadView offloadView(long nowNanos) {
        return new OffloadView(grant, record, directUdpEndpoint(nowNanos), isDoubted(),
                paths == null ? Deadlines.NEVER : paths.rttNanos(), packets());
    }

    /** Returns how many packets for this host have come from it. */
    public long packets() {
        return packetsIn.sum() - relayedIn.sum();
    }

    /**
     * Returns where to send a handshake. Leaves out a port that the neighbour's daemon used before and its kernel's
     * WireGuard uses now. The kernel has the same key and would answer, but the daemon could not read that session.
     */
    public List<Endpoint> endpointsToTry() {
        return paths == null
                ? List.of()
                : paths.endpointsToTry().stream().filter(endpoint -> !isOfKernel(endpoint)).toList();
    }

    /** Returns whether the endpoint belongs to the neighbour's kernel WireGuard and not to its daemon. */
    private boolean isOfKernel(Endpoint endpoint) {
        NodeRecord known = record;
        if (known == null || !(endpoint instanceof Endpoint.Direct direct) || direct.isByStream()) {
            return false;
        }
        InetSocketAddress at = direct.address();
        // The address must match too: at another address, a router may map the same port to the daemon.
        return !known.endpoints().contains(at) && at.getPort() == RecordExtension.kernelPort(known)
                && known.endpoints().stream().anyMatch(own -> own.getAddress().equals(at.getAddress()));
    }

    /** Returns what is known of it at this moment. */
    public NeighbourView view(long nowNanos, @Nullable MemberSnapshot member) {
        boolean hasSession = hasSession(nowNanos);
        return new NeighbourView(grant, state(hasSession, member), member, record, hasSession,
                nullIfNever(tunnel.lastHandshakeNanos()), nullIfNever(lastHeardNanos()), pathClass(hasSession),
                chosen(), paths == null ? List.of() : paths.candidates(nowNanos),
                paths == null ? List.of() : paths.decisions(),
                paths == null ? null : nullIfNever(paths.relayedSinceNanos()), paths == null ? null : paths.mtuBytes(),
                tunnel.cipher(nowNanos), tunnel.hasHybridKeys(nowNanos),
                tunnel.bytesReceived(), tunnel.bytesSent(), packets(), relayedBytes.sum(), pings.view(nowNanos),
                pathChanges);
    }

    private MemberState state(boolean hasSession, @Nullable MemberSnapshot member) {
        if (isStock()) {
            return hasSession ? MemberState.ALIVE : MemberState.UNKNOWN;
        }
        return member == null ? MemberState.UNKNOWN : member.state();
    }

    private PathClass pathClass(boolean hasSession) {
        if (!hasSession) {
            return PathClass.NONE;
        }
        return paths == null ? PathClass.DIRECT : paths.pathClass();
    }

    private long lastHeardNanos() {
        long heard = tunnel.lastHeardNanos();
        boolean isOlder = heard == Deadlines.NEVER || kernelHeardNanos - heard > 0;
        return kernelHeardNanos != Deadlines.NEVER && isOlder ? kernelHeardNanos : heard;
    }

    private static @Nullable Long nullIfNever(long atNanos) {
        return atNanos == Deadlines.NEVER ? null : atNanos;
    }

    /**
     * Returns the endpoint to which a datagram of this size may be sent, when it is meant for {@code to}. Null if that
     * address has not answered yet and its {@link AmplificationLimit} is used up. Node thread.
     */
    public @Nullable Endpoint wayTo(Endpoint to, int bytes) {
        // A session begins with this node's hello, before the paths know the endpoint. The tunnel knows which address
        // its handshake has proven.
        if (paths == null || to.equals(tunnel.endpoint()) || to.equals(tunnel.provenAt())) {
            return tunnel.wayTo(to, bytes);
        }
        AmplificationLimit credit = paths.credit(to);
        return credit == null || credit.take(bytes) ? to : null;
    }

    /** Returns the endpoint that its packets use now: the chosen path, or where a stock device was last heard. */
    public @Nullable Endpoint chosen() {
        return paths == null ? tunnel.endpoint() : paths.chosen();
    }
}
