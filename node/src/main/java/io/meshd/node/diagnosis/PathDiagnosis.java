package io.meshd.node.diagnosis;

import io.meshd.discovery.SeedStatus;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.nat.AddressScope;
import io.meshd.nat.PathState;
import io.meshd.nat.PathView;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.nat.signalling.Signalling;
import io.meshd.nat.signalling.SignallingView;
import io.meshd.node.dht.NodeDht;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.node.sessions.Relaying;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.services.WakeTarget;
import io.meshd.protocol.status.Distrust;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a peer is reached in the way that it is, from the state of all parts of the node. Node thread; changes
 * nothing.
 *
 * <p>Checks decisions about known paths first, then what makes a direct path impossible or forbids it, then failed
 * attempts. The first that explains the situation becomes the verdict. {@link RelayDiagnosis} explains why no relay
 * helps.
 */
public final class PathDiagnosis {
    /** Time for a handshake with its copies, and for a signal and its answer. Before that, the result is open. */
    private static final long PATIENCE_NANOS = 5_000_000_000L;
    /** Time for two rounds of signals through two peers each. One of the four reaches a peer that can be reached. */
    private static final long CALLS_NANOS = 8_000_000_000L;
    /** A busy peer answers within this time, or else the other members suspect it. */
    private static final long BUSY_PEER_NANOS = 20_000_000_000L;
    /** A wanted peer gets a signal each minute. */
    private static final long ANSWER_NANOS = 70_000_000_000L;

    /** Behind a Linux router, hole punching can need several agreements on ports. */
    private static final long PUNCHING_NANOS = 60_000_000_000L;

    private static final Set<Cause> MAYBE_OFFLINE = Set.of(Cause.LEFT, Cause.GONE, Cause.NO_ANSWER, Cause.UDP_BLOCKED,
            Cause.UNKNOWN_PLACE);
    private static final int ADDRESSES_SHOWN_MAX = 3;
    private static final String BOTH_HARD = "Both NATs use another port for each destination, which usually prevents a "
            + "direct path.";
    private static final Reason OFFLINE = new Reason(Cause.GONE,
            "No host of the mesh can reach it. It is probably offline.",
            "Check that the host is online, that meshd runs there, and that its network allows UDP.");
    private static final Reason LOOKING = new Reason(Cause.TRYING, "meshd is looking for a direct path.");
    private static final Reason NO_PACKETS = new Reason(Cause.IDLE,
            "No packets are sent to it. The first one opens a session.");

    private final OwnRecord own;
    private final Neighbours neighbours;
    private final OwnEndpoints endpoints;
    private final Signalling signalling;
    private final RelayDiagnosis relayDiagnosis;
    private final DhtDiagnosis dhtDiagnosis;
    private final RouterDiagnosis routerDiagnosis;

    public PathDiagnosis(OwnRecord own, Neighbours neighbours, OwnEndpoints endpoints, Signalling signalling,
            Relaying relaying, NodeDht dht, Supplier<List<SeedStatus>> seeds) {
        this.dhtDiagnosis = new DhtDiagnosis(dht, endpoints);
        this.routerDiagnosis = new RouterDiagnosis(neighbours, endpoints, dht, seeds);
        this.own = own;
        this.neighbours = neighbours;
        this.endpoints = endpoints;
        this.signalling = signalling;
        this.relayDiagnosis = new RelayDiagnosis(own, neighbours, relaying);
    }

    /** Returns the content of the peer's last signal and the results of signals to it; null when there were none. */
    public @Nullable SignallingView call(PublicKey peer) {
        return signalling.view(peer);
    }

    /** Null if this host has a public IPv4 address, or none at all. */
    public @Nullable RouterView router(long nowNanos) {
        return routerDiagnosis.view(nowNanos);
    }

    public @Nullable IpAddress reachedByDevices(long nowNanos) {
        return routerDiagnosis.reachedByDevices(nowNanos);
    }

    /** Explains how a neighbour is reached. {@code state} is its state in membership. */
    public Verdict about(long nowNanos, Neighbour peer, MemberState state) {
        if (peer.hasEndedTrust) {
            return new Verdict(Cause.UNTRUSTED_THERE, peer.name() + " is not reached now.",
                    "It has said that it no longer trusts this host.",
                    "If this host was removed from the mesh, an administrator must admit it again. Otherwise, "
                            + trustThere(),
                    Distrust.LIKELY);
        }
        Verdict verdict = byPaths(nowNanos, peer, state);
        PublicKey key = peer.key();
        Verdict amended = key == null || peer.framesOnly
                ? verdict
                : routerDiagnosis.amend(nowNanos, peer, dhtDiagnosis.amend(nowNanos, peer, key, verdict));
        boolean needsRelay = amended.cause() == Cause.HARD_NATS || amended.cause() == Cause.HARD_NAT;
        Verdict whole = needsRelay && !peer.isPresent() ? relayDiagnosis.withRelays(amended, peer) : amended;
        boolean needsSearch = whole.cause() == Cause.HARD_NAT || whole.cause() == Cause.TRYING;
        return needsSearch && key != null ? withSearchLimits(nowNanos, key, whole) : withWaking(peer, whole);
    }

    private Verdict withWaking(Neighbour peer, Verdict verdict) {
        WakeTarget target = MAYBE_OFFLINE.contains(verdict.cause()) && !peer.isPresent()
                ? WakeTarget.of(peer.record())
                : null;
        boolean canWake = target != null
                && Stream
                        .concat(Stream.of(own.current()),
                                neighbours.all().stream().filter(Neighbour::isPresent)
                                        .flatMap(other -> Stream.ofNullable(other.record())))
                        .anyMatch(target::isBeside);
        return canWake
                ? verdict.advising("If it sleeps or is shut down, try `meshd wake " + peer.name() + "`.")
                : verdict;
    }

    private Verdict withSearchLimits(long nowNanos, PublicKey peer, Verdict verdict) {
        // A restart would forget this, and fill the table again.
        boolean hasFilled = signalling.search().flows().hasFilled();
        Verdict slowed = hasFilled
                ? verdict.adding("Port searches are slow here, because one has filled the table of this host's NAT.")
                : verdict;
        return signalling.search().isExhausted(nowNanos, peer)
                ? slowed.beginningWith("Too many port searches have failed, so this host pauses further ones for up "
                        + "to an hour, as the peer may do too. Known ports are still tried."
                        + (hasFilled ? "" : " A restart of meshd on both hosts ends the pause."))
                : slowed;
    }

    private Verdict byPaths(long nowNanos, Neighbour peer, MemberState state) {
        PeerPaths paths = peer.paths;
        if (paths == null) {
            return stock(nowNanos, peer);
        }
        boolean hasSession = peer.tunnel.hasSession(nowNanos);
        if (peer.framesOnly) {
            return new Verdict(Cause.OTHER_NETWORK, "No packets are exchanged with " + peer.name() + ".",
                    "It is in another mesh or uses another version of the protocol.",
                    "Compare node.network_id and `meshd version` on both hosts.");
        }
        if (isSpared(nowNanos, peer, paths, state)) {
            return spared(nowNanos, peer, paths);
        }
        if ((state == MemberState.ALIVE || state == MemberState.SUSPECT) && paths.pathClass() == PathClass.NONE
                && paths.isAnsweredInCrowd() && !paths.isFlowing(nowNanos)) {
            // No fallback relay is asked before the next packet, so the lack of a path proves nothing.
            return NO_PACKETS.after(peer.name() + " is idle.");
        }
        // The session of a peer that has left remains until it expires.
        if (!hasSession || state == MemberState.LEFT) {
            return unreached(nowNanos, peer, paths, state).after(peer.name() + " is not reached now.");
        }
        return switch (paths.pathClass()) {
            case DIRECT -> direct(nowNanos, peer, paths, Cause.DIRECT);
            case SIGNALING_THEN_DIRECT -> direct(nowNanos, peer, paths, Cause.PUNCHED);
            case RELAY -> notDirect(nowNanos, peer, paths).after(byRelay(nowNanos, peer, paths));
            case NONE -> withoutPath(nowNanos, peer, paths, state)
                    .after(peer.name() + " has a session, but no path to it works now.");
        };
    }

    /** Whether a member lacks a direct path that this node has not looked for in earnest, so that it proves nothing. */
    private static boolean isSpared(long nowNanos, Neighbour peer, PeerPaths paths, MemberState state) {
        return (state == MemberState.ALIVE || state == MemberState.SUSPECT)
                && !(peer.tunnel.hasSession(nowNanos) && paths.hasDirectPath())
                && paths.fullEffortNanos(nowNanos) < PATIENCE_NANOS;
    }

    private Verdict spared(long nowNanos, Neighbour peer, PeerPaths paths) {
        boolean isIdle = paths.isSparing(nowNanos);
        if (peer.tunnel.hasSession(nowNanos) && paths.pathClass() == PathClass.RELAY) {
            return (isIdle
                    ? new Reason(Cause.IDLE, "No packets are sent to it. The first one starts the search for a direct "
                            + "path.")
                    : LOOKING).after(byRelay(nowNanos, peer, paths));
        }
        return isIdle
                ? NO_PACKETS.after(peer.name() + " is idle.")
                : trying(paths, paths.fullEffortNanos(nowNanos)).after(peer.name() + " is not reached now.");
    }

    private String byRelay(long nowNanos, Neighbour peer, PeerPaths paths) {
        return peer.name() + " is reached by the relay " + relay(paths) + figures(nowNanos, paths)
                + lasting(nowNanos, paths) + "." + fallbackNote(paths);
    }

    private String fallbackNote(PeerPaths paths) {
        Neighbour relay = paths.chosen() instanceof Endpoint.Relayed by ? neighbours.of(by.relay()) : null;
        return relay == null || relay.grant().relayCapable()
                ? ""
                : " " + relay.name()
                        + " is only a fallback relay, so relay.fallback_bytes_per_second there limits the rate.";
    }

    /** If the peer runs, a relay would help as well as a direct path. */
    private Reason withoutPath(long nowNanos, Neighbour peer, PeerPaths paths, MemberState state) {
        Reason direct = notDirect(nowNanos, peer, paths);
        boolean areOthersPresent = neighbours.all().stream().anyMatch(other -> other != peer && other.isPresent());
        if (peer.isPresent() && areOthersPresent) {
            return withRelay(nowNanos, peer, direct);
        }
        // The NATs explain why the peer was relayed, but not why it has stopped answering.
        boolean isGone = state == MemberState.DEAD && areOthersPresent && !relayDiagnosis.areMarkedLost(nowNanos, peer)
                && !relayDiagnosis.isUnknownToSome(paths.peer())
                && EnumSet.of(Cause.NO_ANSWER, Cause.HARD_NAT, Cause.HARD_NATS).contains(direct.cause());
        return isGone ? OFFLINE : relayDiagnosis.withLostMarked(nowNanos, peer, direct);
    }

    private static Verdict stock(long nowNanos, Neighbour peer) {
        Endpoint at = peer.chosen();
        String reached = !peer.tunnel.hasSession(nowNanos)
                ? peer.name() + " has no session now."
                : peer.name() + " is reached at " + at + ".";
        String remedy = at == null
                ? "It must contact this host first, or you add endpoint=\"HOST:PORT\" to its trust file."
                : null;
        return new Verdict(Cause.STOCK_DEVICE, reached,
                at == null
                        ? "It is a WireGuard device, and its address is not known."
                        : "It is a WireGuard device, so meshd uses only the address that it last sent from, or its "
                                + "configured endpoint.",
                remedy);
    }

    private static Verdict overTcp(long nowNanos, Neighbour peer, PeerPaths paths) {
        return new Verdict(Cause.UDP_BLOCKED,
                peer.name() + " is reached over TCP at " + paths.chosen() + figures(nowNanos, paths) + ".",
                "UDP is blocked between the two hosts. meshd uses it again as soon as it works.",
                null);
    }

    private Verdict direct(long nowNanos, Neighbour peer, PeerPaths paths, Cause cause) {
        PathView chosen = chosen(nowNanos, paths);
        if (chosen != null && !chosen.isDirect()) {
            return overTcp(nowNanos, peer, paths);
        }
        PublicKey helper = chosen == null ? null : chosen.signaler();
        String how = cause == Cause.DIRECT
                ? ""
                : ", by hole punching" + (helper == null ? "" : " with the help of " + name(helper));
        Double loss = chosen == null ? null : chosen.loss();
        boolean isLossy = chosen != null && chosen.state() == PathState.UNSOUND && loss != null;
        return new Verdict(cause,
                peer.name() + " is reached directly at " + paths.chosen() + figures(nowNanos, paths) + how + ".",
                isLossy ? "This path loses packets, but there is no better one." : null, null);
    }

    private static @Nullable PathView chosen(long nowNanos, PeerPaths paths) {
        return paths.candidates(nowNanos).stream().filter(PathView::chosen).findFirst().orElse(null);
    }

    private String relay(PeerPaths paths) {
        return paths.chosen() instanceof Endpoint.Relayed(PublicKey relay, PublicKey _) ? name(relay) : "";
    }

    private static String figures(long nowNanos, PeerPaths paths) {
        PathView chosen = chosen(nowNanos, paths);
        Double rtt = chosen == null ? null : chosen.rttMillis();
        Double loss = chosen == null ? null : chosen.loss();
        return rtt == null
                ? ""
                : String.format(Locale.ROOT, " (%.1f ms, %.0f %% lost)", rtt, loss == null ? 0 : loss * 100);
    }

    private static String lasting(long nowNanos, PeerPaths paths) {
        long since = paths.relayedSinceNanos();
        return since == Deadlines.NEVER ? "" : ", and has been relayed for " + duration(nowNanos - since);
    }

    static String duration(long nanos) {
        long seconds = nanos / 1_000_000_000L;
        return seconds < 120 ? seconds + " s" : seconds < 7_200 ? seconds / 60 + " min" : seconds / 3_600 + " h";
    }

    private String name(PublicKey key) {
        return neighbours.name(key);
    }

    // Reasons for a missing direct path.

    private Reason notDirect(long nowNanos, Neighbour peer, PeerPaths paths) {
        Neighbour relay = paths.chosen() instanceof Endpoint.Relayed(PublicKey by, PublicKey _)
                ? neighbours.of(by)
                : null;
        PathView toRelay = relay == null || relay.paths == null ? null : chosen(nowNanos, relay.paths);
        if (toRelay != null && toRelay.isCalledOverTcp() && neighbours.all().stream()
                .noneMatch(other -> Relaying.isDirect(nowNanos, other)
                        && other.chosen() instanceof Endpoint.Direct direct && !direct.isByStream())) {
            return new Reason(Cause.UDP_BLOCKED, "UDP is blocked here, so packets go over TCP to the relay.");
        }
        List<PathView> direct = paths.candidates(nowNanos).stream().filter(PathView::isDirect).toList();
        SignallingView call = signalling.view(paths.peer());
        boolean isHardHere = endpoints.mapping().isDependent();
        boolean isHardThere = call != null && call.farMapping().isDependent();
        Reason decided = decided(direct);
        // A path that died when a host moved does not explain why no new one is found.
        if (decided != null && !(decided.cause() == Cause.PATH_DIED && isHardHere && isHardThere)) {
            return decided;
        }
        if (!direct.isEmpty() && direct.stream().noneMatch(path -> endpoints.has(isV6(path)))) {
            return noCommonFamily(peer, direct);
        }
        String ipv6 = Reason.ipv6Remedy(endpoints.all(nowNanos), addresses(direct.stream()));
        if (isHardHere && isHardThere) {
            return new Reason(Cause.HARD_NATS, BOTH_HARD,
                    "Enable UPnP, NAT-PMP or PCP on one of the routers, forward the UDP port there, or " + ipv6 + ".")
                    .unlessSameNat(isBehindSameNat(nowNanos, direct));
        }
        Reason forbidden = forbidden(peer);
        if (forbidden != null) {
            return forbidden;
        }
        if (nowNanos - paths.relayedSinceNanos() < PATIENCE_NANOS) {
            return LOOKING;
        }
        if (isHardHere || isHardThere) {
            return new Reason(Cause.HARD_NAT,
                    "The NAT " + (isHardHere ? "here" : "there")
                            + " uses another port for each destination, and a NAT or firewall "
                            + (isHardHere ? "there" : "here") + " accepts only replies. meshd searches for the port "
                            + "from time to time.",
                    "Map a port on one of the routers, or " + ipv6 + ".");
        }
        return isBehindSameNat(nowNanos, direct) ? Reason.SAME_NAT : inVain(nowNanos, peer, direct, call);
    }

    /** Explains why a known direct path is not used; null when there is none. */
    private static @Nullable Reason decided(List<PathView> direct) {
        for (PathView path : direct) {
            switch (path.state()) {
                case UNSOUND -> {
                    boolean isLosing = path.loss() != null && path.loss() > 0;
                    return new Reason(Cause.PATH_LOSSY, "The direct path at " + path.endpoint()
                            + (isLosing
                                    ? " loses " + percent(path) + " of its packets."
                                    : " has lost packets again and again.")
                            + again(path, "meshd checks it again in"));
                }
                case ALIVE -> {
                    return new Reason(Cause.PATH_ON_TRIAL, "The direct path at " + path.endpoint()
                            + " failed before. It answers again, and meshd uses it once it is stable."
                            + again(path, "That takes at least"));
                }
                case DEAD, UNPROVEN -> {}
            }
        }
        return direct.stream().filter(path -> path.state() == PathState.DEAD).findFirst()
                .map(path -> new Reason(Cause.PATH_DIED, "The direct path at " + path.endpoint()
                        + " worked in this session, but no longer answers. meshd keeps trying it.",
                        "Look for a firewall, a restarted router or a changed network between the two hosts. "
                                + "Behind another NAT, there may be no direct path."))
                .orElse(null);
    }

    private static String percent(PathView path) {
        Double loss = path.loss();
        return loss == null ? "some" : String.format(Locale.ROOT, "%.0f %%", loss * 100);
    }

    private static String again(PathView path, String what) {
        return path.heldNanos() == 0 ? "" : " " + what + " " + duration(path.heldNanos()) + ".";
    }

    private @Nullable Reason forbidden(Neighbour peer) {
        if (!signalling.isAllowed()) {
            return new Reason(Cause.SIGNALS_OFF_HERE, "policy.allow_signaling_upgrade is false here, so hole "
                    + "punching is off.", "Set policy.allow_signaling_upgrade to true here.");
        }
        if (peer.hasCapability(Capability.NO_SIGNALS)) {
            return new Reason(Cause.SIGNALS_OFF_THERE, "policy.allow_signaling_upgrade is false on "
                    + peer.name() + ", so hole punching is off.",
                    "Set policy.allow_signaling_upgrade to true on " + peer.name() + ".");
        }
        return null;
    }

    private static Reason noCommonFamily(Neighbour peer, List<PathView> direct) {
        String family = isV6(direct.getFirst()) ? "IPv6" : "IPv4";
        return new Reason(Cause.NO_COMMON_FAMILY, "This host has no " + family + " address, and " + peer.name()
                + " is only known at " + family + " addresses.",
                "Use IPv4 on both hosts, or IPv6 on both.");
    }

    private static boolean isV6(PathView path) {
        return path.endpoint() instanceof Endpoint.Direct(var at, int _)
                && at.getAddress() instanceof Inet6Address;
    }

    private Reason inVain(long nowNanos, Neighbour peer, List<PathView> direct, @Nullable SignallingView call) {
        if (direct.isEmpty()) {
            return new Reason(Cause.UNKNOWN_PLACE, "This host knows no address of it.");
        }
        boolean areNatsKnown = call != null && call.farMapping() != MappingBehaviour.UNKNOWN
                && endpoints.mapping() != MappingBehaviour.UNKNOWN;
        if (call == null || call.heardNanos() == Deadlines.NEVER) {
            String unheard = isCalledInVain(nowNanos, call)
                    ? " It does not answer requests for hole punching either."
                    : "";
            return new Reason(Cause.NO_ANSWER, noAnswer(direct) + "." + unheard, dropped());
        }
        if (!areNatsKnown) {
            return new Reason(Cause.NO_ANSWER,
                    noAnswer(direct) + ". Either UDP is blocked between the two networks, or their NATs use another "
                            + "port for each destination. meshd cannot tell yet which.",
                    "To find out, add a server to nat.stun_servers on both hosts.");
        }
        PeerPaths paths = peer.paths;
        boolean isEarly = paths != null && paths.relayedSinceNanos() != Deadlines.NEVER
                && Math.min(nowNanos - paths.relayedSinceNanos(), paths.fullEffortNanos(nowNanos)) < PUNCHING_NANOS;
        return new Reason(Cause.NO_ANSWER, noAnswer(direct) + ", although no NAT prevents a direct path. UDP between "
                + "this network and " + peer.name() + "'s is probably blocked"
                + (isEarly ? ", unless hole punching succeeds within a minute." : "."), dropped());
    }

    private static String dropped() {
        return "Look for a firewall on either host or network that drops UDP.";
    }

    private static String noAnswer(List<PathView> direct) {
        String addresses = direct.stream().limit(ADDRESSES_SHOWN_MAX).map(path -> path.endpoint().toString())
                .collect(Collectors.joining(", "));
        return direct.size() == 1
                ? "No answer from its only known address (" + addresses + ")"
                : "No answer from any of its " + direct.size() + " addresses (" + addresses
                        + (direct.size() > ADDRESSES_SHOWN_MAX ? ", …)" : ")");
    }

    private static boolean isCalledInVain(long nowNanos, @Nullable SignallingView call) {
        return call != null && call.unansweredNanos() != Deadlines.NEVER
                && nowNanos - call.unansweredNanos() >= CALLS_NANOS;
    }

    // Reasons for a missing session.

    private Reason unreached(long nowNanos, Neighbour peer, PeerPaths paths, MemberState state) {
        List<PathView> direct = paths.candidates(nowNanos).stream().filter(PathView::isDirect).toList();
        NodeRecord record = peer.record();
        if (state == MemberState.LEFT) {
            return new Reason(Cause.LEFT, "meshd was stopped there.", "Start meshd there.");
        }
        if (direct.isEmpty() && record == null) {
            return new Reason(Cause.UNKNOWN_PLACE, "No address of it is known.",
                    giveAddress(peer) + " Or give the address of another peer in the same way.");
        }
        // If this node is the only one that could reach it, the peer may be alive but not trust this node.
        if (state == MemberState.DEAD && !relayDiagnosis.isUnknownToSome(paths.peer())) {
            return isAnyDirect(nowNanos)
                    ? OFFLINE
                    : new Reason(Cause.GONE, "It no longer answers, and no other peer is reached.",
                            "Check that both hosts are online, that meshd runs on " + peer.name()
                                    + ", and that both networks allow UDP. In one Wi-Fi, also check for client isolation.");
        }
        boolean hasGivenUp = peer.gaveUpNanos != Deadlines.NEVER;
        if (!peer.wantsSession() && !hasGivenUp) {
            return NO_PACKETS;
        }
        if (!hasGivenUp && peer.waitedNanos(nowNanos) < PATIENCE_NANOS) {
            return trying(paths, peer.waitedNanos(nowNanos));
        }
        return unanswered(nowNanos, peer, paths, state, direct);
    }

    private Reason trying(PeerPaths paths, long nanos) {
        return new Reason(Cause.TRYING, "meshd has been trying to connect for " + duration(nanos) + "."
                + (isAnyNatHard(paths.peer()) ? " With a hard NAT, that may need a port search or a relay." : ""));
    }

    /**
     * Whether the silence of a peer points to its trust. A host ignores keys that it does not trust, but a slow one is
     * silent too. So the peer must have answered other members for a while, or never have been heard of.
     */
    private static boolean mayDistrust(long nowNanos, Neighbour peer, PeerPaths paths, MemberState state) {
        boolean hasGivenUp = peer.gaveUpNanos != Deadlines.NEVER;
        boolean hasAnswered = peer.tunnel.lastHandshakeNanos() != Deadlines.NEVER;
        if (state != MemberState.ALIVE) {
            return !hasAnswered && peer.record() == null;
        }
        // A peer that has answered before has trusted this host, so it gets the time of a whole attempt.
        return (hasGivenUp || (!hasAnswered && peer.waitedNanos(nowNanos) >= BUSY_PEER_NANOS))
                && Math.min(paths.fullEffortNanos(nowNanos), nowNanos - peer.aliveNanos) >= BUSY_PEER_NANOS;
    }

    private Reason unanswered(long nowNanos, Neighbour peer, PeerPaths paths, MemberState state,
            List<PathView> direct) {
        boolean isHere = state == MemberState.ALIVE || state == MemberState.SUSPECT;
        SignallingView call = signalling.view(paths.peer());
        boolean isCalledInVain = isCalledInVain(nowNanos, call) && !peer.hasCapability(Capability.NO_SIGNALS)
                && (call == null || call.heardNanos() == Deadlines.NEVER);
        // Without the marked relays, signals may never have reached the peer.
        boolean mayBeCutOff = isHere && relayDiagnosis.areMarkedLost(nowNanos, peer)
                && !relayDiagnosis.hasOpen(paths.peer());
        boolean mayDistrust = !mayBeCutOff && mayDistrust(nowNanos, peer, paths, state);
        // If it has answered a signal, a channel that still seems open does not show that the peer is silent.
        boolean hasJustAnswered = call != null && call.heardNanos() != Deadlines.NEVER
                && nowNanos - call.heardNanos() <= ANSWER_NANOS;
        if (isHere && !mayBeCutOff && !hasJustAnswered && (isCalledInVain || relayDiagnosis.hasOpen(paths.peer()))) {
            return mayDistrust
                    ? new Reason(Cause.UNTRUSTED_THERE, "Others reach it, but it does not answer this host. It may not "
                            + "trust this host.", "To change that, " + trustThere(), Distrust.LIKELY)
                    : new Reason(Cause.NO_ANSWER,
                            "It has not answered this host yet. It may be busy, or have just gone "
                                    + "offline.",
                            "If this lasts, see `meshd status` there.");
        }
        if (neighbours.all().stream().allMatch(other -> other == peer || other.isStock())) {
            return silent(peer, direct, false, mayDistrust);
        }
        if (!isAnyDirect(nowNanos)) {
            return new Reason(Cause.UDP_BLOCKED, (direct.isEmpty()
                    ? "No peer answers."
                    : noAnswer(direct) + ", and no other peer answers either.")
                    + " The peers may be offline, or this network may block UDP.",
                    "Check that " + peer.name() + " is online. "
                            + "Allow outgoing UDP in the firewall here, or try another network."
                            + (mayDistrust
                                    ? " If UDP works here, and " + peer.name() + " does not trust this host, "
                                            + trustThere()
                                    : ""),
                    mayDistrust ? Distrust.POSSIBLE : null);
        }
        if (!direct.isEmpty() && direct.stream().noneMatch(path -> endpoints.has(isV6(path)))) {
            return withRelay(nowNanos, peer, noCommonFamily(peer, direct));
        }
        Reason forbidden = forbidden(peer);
        Reason direction = forbidden != null
                ? forbidden
                : isHere && call != null && call.heardNanos() != Deadlines.NEVER
                        ? answeredSignals(nowNanos, direct, call, mayDistrust)
                        : silent(peer, direct, isHere, mayDistrust);
        return withRelay(nowNanos, peer, direction);
    }

    /** A peer that still answers runs and trusts this host, so the cause lies between them. */
    private Reason answeredSignals(long nowNanos, List<PathView> direct, SignallingView call, boolean mayDistrust) {
        if (nowNanos - call.heardNanos() > ANSWER_NANOS && call.calledNanos() != Deadlines.NEVER
                && call.calledNanos() - call.heardNanos() > 0) {
            return new Reason(Cause.NO_ANSWER, "It last answered through other peers "
                    + duration(nowNanos - call.heardNanos())
                    + " ago. It may be offline, " + (mayDistrust ? "no longer trust this host" : "be busy")
                    + ", or be behind a NAT that allows no path.",
                    "See `meshd status` there.");
        }
        if (endpoints.mapping().isDependent() && call.farMapping().isDependent()) {
            return new Reason(Cause.HARD_NATS, BOTH_HARD, "Map a port on one of the routers.")
                    .unlessSameNat(isBehindSameNat(nowNanos, direct));
        }
        if (isBehindSameNat(nowNanos, direct)) {
            return Reason.SAME_NAT;
        }
        return endpoints.mapping().isDependent() || call.farMapping().isDependent()
                ? new Reason(Cause.HARD_NAT, "It answers through other peers, but one of the NATs uses another "
                        + "port for each destination, and no search has found it yet.",
                        "Map a port on one of the routers.")
                : new Reason(Cause.NO_ANSWER,
                        noAnswer(direct) + ", although others reach it. A NAT or firewall is in the way.", dropped());
    }

    private boolean isAnyNatHard(PublicKey peer) {
        SignallingView call = signalling.view(peer);
        return endpoints.mapping().isDependent() || (call != null && call.farMapping().isDependent());
    }

    /** Only the peer's newest public address counts, because earlier ones stay candidates after it has moved. */
    private boolean isBehindSameNat(long nowNanos, List<PathView> direct) {
        return addresses(
                direct.stream().filter(path -> !isV6(path)).sorted(Comparator.comparingLong(PathView::ageNanos)))
                .filter(address -> AddressScope.of(address) == AddressScope.GLOBAL).limit(1)
                .anyMatch(address -> endpoints.isOfOwnNat(nowNanos, address));
    }

    private static Stream<InetSocketAddress> addresses(Stream<PathView> paths) {
        return paths.flatMap(
                path -> path.endpoint() instanceof Endpoint.Direct at ? Stream.of(at.address()) : Stream.empty());
    }

    private Reason silent(Neighbour peer, List<PathView> direct, boolean isHere, boolean mayDistrust) {
        return direct.isEmpty()
                ? new Reason(Cause.NO_ANSWER, "This host knows no address of it.", giveAddress(peer))
                : new Reason(Cause.NO_ANSWER, noAnswer(direct) + (isHere ? ", although others reach it." : "."),
                        (isHere ? "" : "Check that " + peer.name() + " is online and runs meshd. ")
                                + (mayDistrust
                                        ? "If it does not trust this host, " + trustThere() + "; otherwise look"
                                        : "See `meshd status` there, and look")
                                + " for a firewall that drops UDP.",
                        mayDistrust ? Distrust.POSSIBLE : null);
    }

    /** Whether any peer is reached directly, so that this host's own network works. */
    private boolean isAnyDirect(long nowNanos) {
        return neighbours.all().stream().anyMatch(other -> Relaying.isDirect(nowNanos, other));
    }

    private static String giveAddress(Neighbour peer) {
        return "Give its address: `meshd trust " + (peer.key() == null ? "KEY" : peer.key().peerId())
                + " --add --seed HOST:PORT`.";
    }

    /** Combines the reasons for a missing direct path and a missing relay, since either would help. */
    private Reason withRelay(long nowNanos, Neighbour peer, Reason direct) {
        Reason relayed = relayDiagnosis.none(nowNanos, peer);
        // A refusal is a fact, and the firewall only a guess. But a command stays last, where it is easy to copy.
        boolean isRelayFirst = direct.cause() == Cause.NO_ANSWER && relayed.cause() == Cause.RELAY_REFUSES
                && peer.isPresent() && direct.distrust() == null && relayed.remedy() != null
                && relayed.remedy().endsWith(".");
        String first = isRelayFirst ? relayed.remedy() : direct.remedy();
        String second = isRelayFirst ? direct.remedy() : relayed.remedy();
        String remedy = first == null ? second : second == null ? first : first + " Or " + lowerFirst(second);
        Cause cause = direct.cause() == Cause.NO_ANSWER ? relayed.cause() : direct.cause();
        return new Reason(cause, direct.because() + " " + relayed.because(), remedy, direct.distrust());
    }

    private static String lowerFirst(String sentence) {
        return Character.toLowerCase(sentence.charAt(0)) + sentence.substring(1);
    }

    private String trustThere() {
        return "run there: meshd trust " + own.current().node().peerId() + " --add --name " + own.settings().name();
    }
}
