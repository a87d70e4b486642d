package io.meshd.node.core;

import io.meshd.identity.PublicKey;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.SignallingContext;
import io.meshd.nat.observed.OwnEndpoint;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.nat.search.PublicAddresses;
import io.meshd.nat.signalling.Signalling;
import io.meshd.node.NodePlan;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.Sessions;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MeshSize;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.SignalCandidate;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers the questions of {@link Signalling} about its node. Node thread. */
final class NodeSignallingContext implements SignallingContext {
    /**
     * A peer that was silent for longer may be gone. Membership pings each second, so another peer has been heard
     * since.
     */
    private static final long SILENT_NANOS = 30_000_000_000L;

    /** The limit of silence in a crowd, whose idle members ping each other once in 55 s. */
    private static final long CROWD_SILENT_NANOS = 65_000_000_000L;
    /** A host that still needs a relay asks again within this time. */
    private static final long ASKED_NANOS = 20_000_000_000L;

    /** A peer that asks for a port search also sends probes more often than this. */
    private static final long UNHEARD_NANOS = 5_000_000_000L;

    private static final int OBSERVERS_BELIEVED = 2;

    private final PublicKey self;
    private final Neighbours neighbours;
    private final Sessions sessions;
    private final OwnEndpoints endpoints;
    private final LongSupplier clock;
    private boolean offersStandby;
    private boolean usesDht;

    /**
     * A peer that can pass on a signal. The time of its silence is a copy, because reader threads change the original,
     * and sorting fails if a value changes meanwhile.
     */
    private record Messenger(PublicKey peer, boolean isPreferred, long distance, long silentNanos) {
        static final Comparator<Messenger> BEST_FIRST = Comparator.comparing((Messenger one) -> !one.isPreferred)
                .thenComparingLong(Messenger::distance).thenComparingLong(Messenger::silentNanos);
    }

    NodeSignallingContext(PublicKey self, Neighbours neighbours, Sessions sessions, OwnEndpoints endpoints,
            LongSupplier clock) {
        this.self = self;
        this.neighbours = neighbours;
        this.sessions = sessions;
        this.endpoints = endpoints;
        this.clock = clock;
    }

    @Override
    public boolean isWanted(PublicKey peer) {
        Neighbour neighbour = neighbours.of(peer);
        return neighbour != null && neighbour.isOutOfReach(clock.getAsLong());
    }

    @Override
    public boolean isPresent(PublicKey peer) {
        return neighbours.isPresent(peer);
    }

    @Override
    public boolean hasSession(PublicKey peer) {
        Neighbour neighbour = neighbours.of(peer);
        return neighbour != null && neighbour.tunnel.hasSession(clock.getAsLong());
    }

    @Override
    public void replaceSilentSession(PublicKey peer, Outbox out) {
        long now = clock.getAsLong();
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null && neighbour.paths != null && neighbour.paths.pathClass() == PathClass.NONE
                && neighbour.isSilentFor(UNHEARD_NANOS, now)) {
            sessions.startOver(now, neighbour, out);
        }
    }

    @Override
    public List<PublicKey> messengers(PublicKey to) {
        long now = clock.getAsLong();
        Collection<Neighbour> all = neighbours.all();
        boolean isCrowd = MeshSize.isCrowd(all.size());
        // In a crowd, relays have a session with the receiver. They are kept free for urgent signals.
        Neighbour receiver = neighbours.of(to);
        boolean isUrgent = receiver != null && receiver.paths != null && !receiver.paths.isSparing(now);
        List<Messenger> found = new ArrayList<>();
        for (Neighbour one : all) {
            PublicKey key = one.key();
            if (key != null && !key.equals(to) && (isCrowd ? isReachedInCrowd(one, now) : isReached(one, now))) {
                found.add(isCrowd
                        ? new Messenger(key, isUrgent == one.grant().relayCapable(),
                                one.hasCapability(Capability.ROUTES_SIGNALS) ? distance(key, to) : Long.MAX_VALUE,
                                now - one.tunnel.lastHeardNanos())
                        : new Messenger(key, one.chosen() instanceof Endpoint.Direct, 0,
                                now - one.tunnel.lastHeardNanos()));
            }
        }
        List<PublicKey> sorted = found.stream().sorted(Messenger.BEST_FIRST).map(Messenger::peer).toList();
        return isCrowd && isUrgent ? withStandbyInSecondRound(sorted) : sorted;
    }

    @Override
    public List<PublicKey> messengersBehindSameNat(PublicKey to) {
        Neighbour receiver = neighbours.of(to);
        if (receiver == null || receiver.paths == null || !isStandbyRelay()) {
            return List.of();
        }
        List<InetAddress> outside = receiver.paths.lastGood().stream().map(Endpoint.Direct::address)
                .filter(PublicAddresses::isPublicV4).map(InetSocketAddress::getAddress).toList();
        return messengers(to).stream().filter(key -> {
            Neighbour one = neighbours.of(key);
            return one != null && one.chosen() instanceof Endpoint.Direct direct
                    && outside.contains(direct.address().getAddress());
        }).toList();
    }

    /** Without the marked relay, only a standby relay may reach a host behind a hard NAT. */
    private List<PublicKey> withStandbyInSecondRound(List<PublicKey> messengers) {
        Stream<PublicKey> standby = messengers.stream().filter(this::offersStandby).limit(1);
        return Stream.of(messengers.stream().limit(Signalling.MESSENGERS), standby, messengers.stream())
                .flatMap(Function.identity()).distinct().toList();
    }

    private static boolean isReached(Neighbour one, long now) {
        return one.paths != null && one.tunnel.hasSession(now) && !one.isSilentFor(SILENT_NANOS, now)
                && (one.chosen() instanceof Endpoint.Direct || one.paths.pathClass() == PathClass.RELAY);
    }

    private static boolean isReachedInCrowd(Neighbour one, long now) {
        return one.paths != null && one.tunnel.hasSession(now) && one.chosen() instanceof Endpoint.Direct
                && one.paths.pathClass() != PathClass.NONE && one.isPresent()
                && (!one.isSilentFor(CROWD_SILENT_NANOS, now) || one.grant().relayCapable());
    }

    /**
     * Each member of a crowd has sessions with its neighbours in the order of keys, so a signal that always moves to a
     * nearer key arrives in a few steps. Relays are left out, because this routing must work without them.
     */
    @Override
    public @Nullable PublicKey nextMessenger(Frame.Signal signal) {
        long now = clock.getAsLong();
        Collection<Neighbour> all = neighbours.all();
        if (!MeshSize.isCrowd(all.size())) {
            return null;
        }
        return all.stream()
                .filter(one -> one.hasCapability(Capability.ROUTES_SIGNALS) && !one.grant().relayCapable()
                        && isReachedInCrowd(one, now))
                .map(Neighbour::key).filter(Objects::nonNull)
                .filter(key -> !key.equals(signal.from()) && distance(key, signal.to()) < distance(self, signal.to()))
                .min(Comparator.comparingLong(key -> distance(key, signal.to()))).orElse(null);
    }

    /** How far apart two keys are in their order, which wraps around. */
    private static long distance(PublicKey one, PublicKey other) {
        return Math.abs((ByteBuffer.wrap(one.bytes()).getLong() - ByteBuffer.wrap(other.bytes()).getLong()) >> 1);
    }

    @Override
    public List<SignalCandidate> ownCandidates() {
        Stream<SignalCandidate> guessed = endpoints.guessed(clock.getAsLong()).stream()
                .map(endpoint -> new SignalCandidate(SignalCandidate.Kind.REFLEXIVE, endpoint));
        return Stream.concat(guessed, knownCandidates().stream()).toList();
    }

    /** Returns {@link #ownCandidates} without the one whose port is guessed. */
    List<SignalCandidate> knownCandidates() {
        return endpoints.all(clock.getAsLong()).stream().map(NodeSignallingContext::candidate)
                .filter(SignalCandidate::isSendable).toList();
    }

    @Override
    public boolean learnNatAddress(InetAddress address) {
        return endpoints.natAddress(clock.getAsLong(), address);
    }

    private static SignalCandidate candidate(OwnEndpoint own) {
        return new SignalCandidate(switch (own.kind()) {
            case PORT_MAPPED -> SignalCandidate.Kind.PORT_MAPPED;
            case REFLEXIVE -> SignalCandidate.Kind.REFLEXIVE;
            default -> SignalCandidate.Kind.LOCAL;
        }, own.endpoint());
    }

    @Override
    public MappingBehaviour mapping() {
        return endpoints.mapping();
    }

    @Override
    public Set<InetAddress> network() {
        long now = clock.getAsLong();
        Set<InetAddress> network = new HashSet<>();
        for (OwnEndpoint own : endpoints.all(now)) {
            // Requires two observers. One alone could make this node believe, as often as it likes, that its network
            // has changed.
            if (own.kind() == CandidateKind.LOCAL || own.observers().size() >= OBSERVERS_BELIEVED) {
                network.add(own.endpoint().getAddress());
            }
        }
        return network;
    }

    @Override
    public int portStep() {
        return endpoints.nat(clock.getAsLong(), false).portStep();
    }

    @Override
    public boolean isFallbackRelay(PublicKey relay) {
        Neighbour neighbour = neighbours.of(relay);
        return neighbour != null && !neighbour.grant().relayCapable();
    }

    void follow(NodePlan plan) {
        offersStandby = (plan.settings().capabilities() & Capability.STANDBY_RELAY) != 0;
        usesDht = plan.dht() != null;
    }

    @Override
    public boolean usesDht() {
        return usesDht;
    }

    @Override
    public boolean offersStandby() {
        return offersStandby;
    }

    @Override
    public boolean offersStandby(PublicKey peer) {
        Neighbour neighbour = neighbours.of(peer);
        return neighbour != null && neighbour.hasCapability(Capability.STANDBY_RELAY)
                && !neighbour.grant().relayCapable();
    }

    @Override
    public boolean isStandbyRelay() {
        return offersStandby && MeshSize.isCrowd(neighbours.all().size());
    }

    @Override
    public boolean isNeededForRelaying(PublicKey peer) {
        long now = clock.getAsLong();
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour == null) {
            return false;
        }
        boolean isAskedFor = neighbour.refusedChannelNanos != Deadlines.NEVER
                && now - neighbour.refusedChannelNanos < ASKED_NANOS;
        boolean couldRelay = neighbour.grant().relayCapable()
                ? neighbour.hasCapability(Capability.RELAY)
                : neighbour.grant().isFallbackRelay() && neighbour.hasCapability(Capability.FALLBACK_RELAY);
        return isAskedFor || (couldRelay && neighbours.all().stream().anyMatch(other -> other.paths != null
                && other.paths.pathClass() == PathClass.NONE && !other.paths.isSparing(now) && other.isPresent()
                && other.isOutOfReach(now)));
    }
}
