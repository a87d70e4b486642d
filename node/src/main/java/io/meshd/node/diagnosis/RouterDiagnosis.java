package io.meshd.node.diagnosis;

import io.meshd.discovery.SeedSource;
import io.meshd.discovery.SeedStatus;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.nat.AddressScope;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.PathView;
import io.meshd.nat.observed.OwnEndpoint;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.node.dht.NodeDht;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Explains what a port forward has to do with a missing peer. No host can ask a router for its forwards, so this
 * concludes from who has connected, and from who could be called. Node thread; changes nothing.
 */
record RouterDiagnosis(Neighbours neighbours, OwnEndpoints endpoints, NodeDht dht, Supplier<List<SeedStatus>> seeds) {

    private static final Set<Cause> SILENT = Set.of(Cause.LEFT, Cause.GONE, Cause.NO_ANSWER, Cause.UDP_BLOCKED,
            Cause.NO_RELAY, Cause.PATH_DIED, Cause.HARD_NAT, Cause.HARD_NATS, Cause.RELAY_REFUSES);
    private static final int BESIDE_MAX = 3;
    /** The addresses at which a peer accepts a handshake without hole punching. */
    private static final Set<CandidateKind> OPEN = Set.of(CandidateKind.RECORD, CandidateKind.PORT_MAPPED);

    /** Null if this host has a public IPv4 address, or none at all. */
    @Nullable
    RouterView view(long nowNanos) {
        OwnEndpoint first = local(nowNanos);
        if (first == null) {
            return null;
        }
        boolean canCall = canCall(nowNanos);
        boolean forwards = neighbours.all().stream().anyMatch(
                peer -> hasConnectedSince(peer, first.sinceNanos()) && hasCalled(nowNanos, peer, canCall));
        boolean isMapped = endpoints.all(nowNanos).stream()
                .anyMatch(one -> one.kind() == CandidateKind.PORT_MAPPED && isPublic(one.endpoint()));
        return new RouterView(first.endpoint(), forwards, !canCall && !forwards && !isMapped
                && neighbours.all().stream().anyMatch(
                        peer -> !hasConnectedSince(peer, first.sinceNanos()) && wasOutside(nowNanos, peer)),
                neighbours.all().stream().filter(peer -> isBeside(peer, first.endpoint())).map(Neighbour::name).sorted()
                        .limit(BESIDE_MAX).toList());
    }

    /** Whether this host knows a way to its peers outside that needs no port forward here. */
    private boolean canCall(long nowNanos) {
        return dht.view(nowNanos) != null || outsideSeeds().findAny().isPresent() || paths(nowNanos)
                .anyMatch(path -> isOutside(path.endpoint()) && path.evidence().stream().anyMatch(OPEN::contains));
    }

    /** The address of this host, if a WireGuard device has reached it there through the router; else null. */
    @Nullable
    IpAddress reachedByDevices(long nowNanos) {
        OwnEndpoint own = local(nowNanos);
        return own != null && neighbours.all().stream().anyMatch(
                peer -> peer.isStock() && hasConnectedSince(peer, own.sinceNanos()) && hasCalled(nowNanos, peer, true))
                        ? IpAddress.of(own.endpoint().getAddress())
                        : null;
    }

    private @Nullable OwnEndpoint local(long nowNanos) {
        List<OwnEndpoint> local = endpoints.all(nowNanos).stream()
                .filter(one -> one.kind() == CandidateKind.LOCAL && one.endpoint().getAddress() instanceof Inet4Address
                        && AddressScope.of(one.endpoint()) != AddressScope.USELESS)
                .toList();
        return local.isEmpty() || local.stream().anyMatch(one -> isPublic(one.endpoint())) ? null : local.getFirst();
    }

    private static boolean isBeside(Neighbour peer, InetSocketAddress own) {
        InetSocketAddress at = address(peer.chosen());
        return !peer.isStock() && peer.isPresent() && at != null && AddressScope.of(at) != AddressScope.GLOBAL
                && at.getPort() == own.getPort();
    }

    private Stream<PathView> paths(long nowNanos) {
        return neighbours.all().stream().flatMap(peer -> paths(nowNanos, peer));
    }

    private static Stream<PathView> paths(long nowNanos, Neighbour peer) {
        return peer.paths == null ? Stream.empty() : peer.paths.candidates(nowNanos).stream();
    }

    private static boolean hasConnectedSince(Neighbour peer, long sinceNanos) {
        long lastNanos = peer.tunnel.lastHandshakeNanos();
        return lastNanos != Deadlines.NEVER && lastNanos - sinceNanos >= 0;
    }

    /** Whether the last session with a peer came through the router, although this host had not sent to it. */
    private boolean hasCalled(long nowNanos, Neighbour peer, boolean canCall) {
        InetSocketAddress from = address(peer.isStock() ? peer.chosen() : peer.lastPath());
        if (from == null || !isPublic(from) || !(from.getAddress() instanceof Inet4Address)) {
            return false;
        }
        if (peer.paths == null) {
            return peer.grant().endpoint() == null;
        }
        return peer.paths.label(new Endpoint.Direct(from)) == PathClass.DIRECT
                && (!canCall || isOnlyObserved(nowNanos, from.getAddress()));
    }

    /** Some NATs let in all ports of an address to which this host has sent. */
    private boolean isOnlyObserved(long nowNanos, InetAddress address) {
        return dht.view(nowNanos) == null && paths(nowNanos).filter(path -> {
            InetSocketAddress at = address(path.endpoint());
            return at != null && at.getAddress().equals(address);
        }).allMatch(path -> path.evidence().equals(List.of(CandidateKind.OBSERVED)));
    }

    private static boolean wasOutside(long nowNanos, Neighbour peer) {
        return paths(nowNanos, peer).anyMatch(path -> isOutside(path.endpoint()));
    }

    /** Adds the port forward, here or there, on which the way to a silent peer depends. */
    Verdict amend(long nowNanos, Neighbour peer, Verdict verdict) {
        boolean isReached = peer.isPresent() && peer.tunnel.hasSession(nowNanos) && peer.paths != null
                && peer.paths.pathClass() != PathClass.NONE;
        if (isReached || !SILENT.contains(verdict.cause()) || dht.view(nowNanos) != null) {
            return verdict;
        }
        HostPort there = forwardedTo(peer);
        if (there != null) {
            return verdict.advising("If it runs, its router must forward UDP "
                    + "port " + there.port()
                    + " to its present local address, which changes with a new machine. After that, `meshd ping "
                    + peer.name() + "` here tries again at once." + (there.address() == null
                            ? ""
                            : " If that router has a new public address, give it, or better a DNS name that follows it: "
                                    + "`meshd trust " + peer.name() + " --add --seed HOST:" + there.port() + "`."));
        }
        RouterView here = verdict.cause() == Cause.LEFT || !wasOutside(nowNanos, peer) ? null : view(nowNanos);
        if (here == null) {
            return verdict;
        }
        String forward = "UDP port " + here.local().getPort() + " to " + IpAddress.of(here.local().getAddress())
                + ", the present address of this machine"
                + (here.beside().isEmpty()
                        ? "."
                        : ", unless that port leads to " + String.join(" or ", here.beside()) + ".");
        if (here.needsForward() && !peer.isPresent()) {
            return new Verdict(verdict.cause(), verdict.reached(),
                    "Both hosts are behind NATs, and this host knows no member with a public address, so " + peer.name()
                            + " must connect to it. No peer outside has done so: " + peer.name()
                            + " is offline, or the router here does not let it in.",
                    "Check that " + peer.name() + " is online. If it is, let the router here forward " + forward);
        }
        boolean needsPort = verdict.cause() == Cause.HARD_NAT || verdict.cause() == Cause.HARD_NATS;
        if (here.needsForward() || (needsPort && !here.forwards())) {
            return verdict.advising("Or let the router here forward " + forward);
        }
        // Other members prove no forward: they can have come through flows that this host has opened in the router.
        if ((needsPort || !canCall(nowNanos)) && reachedByDevices(nowNanos) == null) {
            return verdict.advising((peer.isPresent() ? "Check" : "If " + peer.name() + " is online, check")
                    + " that the router here still forwards " + forward + (canCall(nowNanos)
                            ? ""
                            : " If the router has a new public address, see `meshd why` there."));
        }
        boolean isAnyOutside = neighbours.all().stream().anyMatch(
                other -> other != peer && other.tunnel.hasSession(nowNanos) && isOutside(other.chosen())
                        && (other.paths == null || other.paths.pathClass() != PathClass.NONE));
        return here.forwards() && !isAnyOutside
                ? verdict.advising(
                        "If all peers outside stay away, check that the router here still forwards " + forward)
                : verdict;
    }

    /** The seeds that the operator or an invitation has named, apart from private addresses. */
    private Stream<SeedStatus> outsideSeeds() {
        return seeds.get().stream().filter(seed -> seed.source() != SeedSource.DISK && seed.source() != SeedSource.LAN)
                .filter(seed -> {
                    HostPort place = HostPort.parse(seed.address()).orNull();
                    IpAddress address = place == null ? null : place.address();
                    return address == null || AddressScope.of(address.toInetAddress()) == AddressScope.GLOBAL;
                });
    }

    /** The seed of a peer, if that is not the peer's own address but its router's; else null. */
    private @Nullable HostPort forwardedTo(Neighbour peer) {
        NodeRecord record = peer.record();
        if (record == null
                || record.endpoints().stream()
                        .anyMatch(at -> isPublic(at) && at.getAddress() instanceof Inet4Address)) {
            return null;
        }
        return outsideSeeds().filter(seed -> record.node().equals(seed.peer()))
                .flatMap(seed -> Stream.ofNullable(HostPort.parse(seed.address()).orNull()))
                .filter(place -> place.address() == null || !place.address().isV6()).findFirst().orElse(null);
    }

    private static boolean isOutside(@Nullable Endpoint endpoint) {
        InetSocketAddress at = address(endpoint);
        return at != null && isPublic(at) && at.getAddress() instanceof Inet4Address;
    }

    private static boolean isPublic(InetSocketAddress at) {
        return AddressScope.of(at) == AddressScope.GLOBAL;
    }

    private static @Nullable InetSocketAddress address(@Nullable Endpoint endpoint) {
        return endpoint instanceof Endpoint.Direct direct && !direct.isByStream() ? direct.address() : null;
    }
}
