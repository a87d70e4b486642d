package io.meshd.nat.signalling;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.Candidate;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.PathTimings;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.SignallingContext;
import io.meshd.nat.search.AgreedPorts;
import io.meshd.nat.search.LocalSockets;
import io.meshd.nat.search.PortSearch;
import io.meshd.nat.search.PublicAddresses;
import io.meshd.nat.search.SourcePorts;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.PortSearchMessage;
import io.meshd.protocol.SignalCandidate;
import io.meshd.protocol.SignalStatement;
import io.meshd.protocol.time.DeadlineMap;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates hole punching: makes both ends of a path send at once, so that the NATs of both let the other's packets
 * in (the connectivity checks of RFC 8445).
 *
 * <p>If packets for a peer are wanted and there is no direct path, this node sends it a signed signal with its own
 * addresses: in the session if a relay carries that, else through third peers that pass it on. The peer probes these
 * addresses, or begins a handshake there if there is no session, and answers with its own addresses, where this node
 * does the same. Rounds repeat at growing intervals for as long as the peer is wanted.
 *
 * <p>Has no clock or socket of its own; one thread owns it. A signal proves no path. It only creates candidates for
 * {@link PeerPaths}, which probes them.
 */
public final class Signalling {
    private static final long MILLIS = 1_000_000L;
    private static final long SECONDS = 1_000 * MILLIS;

    /** Delay before the first signal. Known addresses are tried first, which is enough in most cases. */
    static final long GRACE_NANOS = 100 * MILLIS;
    /** The interval between the first two rounds. It doubles with each further round. */
    static final long ROUND_FIRST_NANOS = 2 * SECONDS;
    /** Replaces {@link #ROUND_FIRST_NANOS} for an idle peer in a crowd. */
    static final long ROUND_SPARING_NANOS = 8 * SECONDS;

    /** Longest time between rounds while the peer is wanted. */
    static final long ROUND_WANTED_NANOS = 60 * SECONDS;
    /** Longest time between rounds while a relay is used and no packets flow. */
    static final long ROUND_IDLE_NANOS = 300 * SECONDS;
    /** Longest time between rounds while a standby relay waits for its turn to search for the peer's port. */
    static final long ROUND_STANDBY_NANOS = 30 * SECONDS;
    /**
     * After this many failed rounds for a peer that this node can do without, the rounds pause. Each signal makes its
     * receiver want a session, so two such peers would otherwise signal each other without end.
     */
    private static final int DISPENSABLE_ROUNDS_MAX = 4;
    private static final long DISPENSABLE_PAUSE_NANOS = 1_800 * SECONDS;
    /** The shortest time between two rounds. */
    static final long ROUND_LEAST_NANOS = SECONDS;
    /** A port search is requested with the round that follows this many failed ones. Further rounds rarely succeed. */
    static final int ROUNDS_BEFORE_SEARCH = 2;
    /** The delay of the port search, in which that round may still succeed. */
    static final long SEARCH_GRACE_NANOS = 500 * MILLIS;
    /** Third peers that get a signal in each round, because one may have no session with the receiver. */
    public static final int MESSENGERS = 2;
    /**
     * The rate limit for signals in one peer's session: the burst, and the signals per second. It is enough for rounds
     * with several peers. A signal counts for the peer that delivers it, so that nobody can use up another peer's
     * limit.
     */
    static final int SIGNAL_BURST = 32;
    static final int SIGNAL_RATE = 8;

    private static final String CALLED = "asked for hole punching";

    private final Identity identity;
    private final PublicKey self;
    private final long epoch;
    private final Paths paths;
    private final SignallingContext context;
    private final Map<PublicKey, SignallingState> states = new LinkedHashMap<>();
    /** When the next round for each peer is due. */
    private final DeadlineMap<PublicKey> rounds = new DeadlineMap<>();
    private final PortSearch search;
    private final SourcePorts sourcePorts;
    private final AgreedPorts agreedPorts;
    private final Map<PublicKey, TokenBucket> signalLimits = new LinkedHashMap<>();
    private boolean allowed = true;
    private long sequence;
    /** The last peer that got a signal without a public address of this node, and gets another when that is known. */
    private @Nullable PublicKey awaitsNatAddress;

    /**
     * Starts without signals to anybody.
     *
     * @param epoch  the number of this run of the daemon
     * @param paths  receives the candidates
     * @param random source of the random ports of port searches
     */
    public Signalling(Identity identity, long epoch, Paths paths, SignallingContext context, LocalSockets sockets,
            RandomGenerator random) {
        this.identity = identity;
        this.self = identity.publicKey();
        this.epoch = epoch;
        this.paths = paths;
        this.context = context;
        this.search = new PortSearch(self, paths, context, sockets, random, this::sendSearchMessage);
        this.sourcePorts = new SourcePorts(paths, context, search, random);
        this.agreedPorts = new AgreedPorts(self, paths, context, search, random);
    }

    /** Returns the port search, for callers that use it directly. */
    public PortSearch search() {
        return search;
    }

    /** Sets whether this node sends its addresses to others and probes theirs. It passes on signals in any case. */
    public void allow(long nowNanos, boolean mayUpgrade, Outbox out) {
        search.allow(nowNanos, mayUpgrade, out);
        allowed = mayUpgrade;
        if (!mayUpgrade) {
            states.forEach((peer, state) -> {
                state.end();
                rounds.remove(peer);
            });
        }
    }

    /** Sends a copy of the pending handshake with a peer from another local port. */
    public void tryOtherPort(long nowNanos, PublicKey peer, Outbox out) {
        sourcePorts.tryOnce(nowNanos, peer, out);
    }

    /**
     * Begins to signal a peer that is wanted and may have no direct path, and to try other source ports, unless this
     * node already does.
     */
    public void seek(long nowNanos, PublicKey peer) {
        if (paths.find(peer) == null) {
            return;
        }
        sourcePorts.seek(nowNanos, peer);
        agreedPorts.seek(nowNanos, peer);
        if (!allowed) {
            return;
        }
        SignallingState state = states.computeIfAbsent(peer, _ -> new SignallingState());
        if (state.wasAbsent && context.isPresent(peer)) {
            state.wasAbsent = false;
            state.end();
        }
        if (!state.isUnderWay()) {
            state.nextNanos = earliestRoundNanos(state, nowNanos + GRACE_NANOS);
        } else if (state.calledNanos != Deadlines.NEVER
                && (state.nextNanos - state.calledNanos > ROUND_WANTED_NANOS
                        || (state.isSparing && !paths.of(peer).isSparing(nowNanos)))) {
            // The peer was idle, so the backoff starts again. While packets flow, this method is called at intervals
            // shorter than GRACE_NANOS, so it must never postpone the round.
            state.rounds = 0;
            state.nextNanos = Deadlines.earlier(state.nextNanos, earliestRoundNanos(state, nowNanos + GRACE_NANOS));
        }
        rounds.set(peer, state.nextNanos);
    }

    /**
     * Begins to signal an idle peer that this node, as a standby relay, reaches only through another relay. No packet asks
     * for a direct path to it, but other members will need one when that relay fails.
     */
    public void seekForStandby(long nowNanos, PeerPaths peerPaths) {
        if (allowed && peerPaths.pathClass() == PathClass.RELAY && context.isStandbyRelay()
                && !peerPaths.mayWait(nowNanos)) {
            SignallingState state = states.computeIfAbsent(peerPaths.peer(), _ -> new SignallingState());
            if (!state.isUnderWay()) {
                state.nextNanos = earliestRoundNanos(state, nowNanos + GRACE_NANOS);
                rounds.set(peerPaths.peer(), state.nextNanos);
            }
        }
    }

    /**
     * Restarts the rounds at once, because this node's addresses or its NAT have changed. Idle peers in a crowd keep
     * their schedule.
     */
    public void ownEndpointsChanged(long nowNanos) {
        states.forEach((peer, state) -> {
            if (state.isUnderWay() && !state.isSparing) {
                state.rounds = 0;
                state.nextNanos = earliestRoundNanos(state, nowNanos);
                rounds.set(peer, state.nextNanos);
            }
        });
    }

    private static long earliestRoundNanos(SignallingState state, long atNanos) {
        return state.calledNanos == Deadlines.NEVER
                ? atNanos
                : atNanos - state.calledNanos < ROUND_LEAST_NANOS ? state.calledNanos + ROUND_LEAST_NANOS : atNanos;
    }

    /**
     * Tries the agreed ports, because an absent peer is trying to connect now. Both hosts know {@code agreement}, which
     * is new for each such attempt.
     */
    public void agree(long nowNanos, PublicKey peer, long agreement, Outbox out) {
        agreedPorts.agree(nowNanos, peer, agreement, out);
    }

    /** Forgets a peer that is no longer trusted. */
    public void remove(long nowNanos, PublicKey peer, Outbox out) {
        search.remove(nowNanos, peer, out);
        sourcePorts.remove(peer);
        agreedPorts.remove(nowNanos, peer, out);
        states.remove(peer);
        rounds.remove(peer);
        signalLimits.remove(peer);
        awaitsNatAddress = peer.equals(awaitsNatAddress) ? null : awaitsNatAddress;
    }

    /**
     * Processes a signal for this node, or passes one on to another peer.
     *
     * @param sender the peer in whose session it arrived
     */
    public void handle(long nowNanos, Frame.Signal signal, PublicKey sender, Endpoint via, Outbox out) {
        if (!isWithinRate(nowNanos, sender)) {
            paths.tally().signalsRefused++;
        } else if (!signal.to().equals(self)) {
            pass(signal, sender, out);
        } else if (isAccepted(nowNanos, signal, sender)) {
            PublicKey signaler = signaler(signal, sender, via);
            accept(nowNanos, signal, signaler, out);
            if (!context.usesDht()) {
                learnNatAddress(nowNanos, signal, signaler, out);
            }
            if (!signal.isAnswer()) {
                out.send(sender, sign(signal.from(), true, PortSearchMessage.NONE, context.portStep()));
            }
            search.handle(nowNanos, signal, out);
            if (!signal.mapping().isDependent()) {
                agreedPorts.signalled(nowNanos, signal.from(), signal, out);
                if (signal.mapping() == context.mapping() && lacksStandbyPath(paths.of(signal.from()))) {
                    agreedPorts.seekForStandby(nowNanos, signal.from());
                }
            }
            paths.askObservedEndpoint(nowNanos);
        } else {
            paths.tally().signalsRefused++;
        }
    }

    /** Whether this node or the peer is a standby relay, and the two have no direct path. */
    private boolean lacksStandbyPath(PeerPaths peerPaths) {
        return (context.isStandbyRelay() || peerPaths.searchSockets().leadsToStandbyRelay())
                && !peerPaths.hasDirectPath();
    }

    /**
     * A host that has restarted may reach other sites only through a neighbour on its LAN, so nobody sees its public
     * address. It then signals the neighbour, whose answer has that address.
     */
    private void learnNatAddress(long nowNanos, Frame.Signal signal, @Nullable PublicKey signaler, Outbox out) {
        InetAddress outside = PublicAddresses.outside(signal);
        if (signaler == null) {
            if (outside != null && isInPrivateNetwork(paths.find(signal.from())) && context.learnNatAddress(outside)) {
                ownEndpointsChanged(nowNanos);
                if (awaitsNatAddress != null) {
                    sendSearchMessage(awaitsNatAddress, PortSearchMessage.NONE, context.portStep(), out);
                    awaitsNatAddress = null;
                }
            }
        } else if (outside != null && isInPrivateNetwork(paths.find(signaler)) && context.ownCandidates().stream()
                .map(SignalCandidate::address).noneMatch(PublicAddresses::isPublicV4)) {
            awaitsNatAddress = signal.from();
            out.send(signaler, sign(signaler, false, PortSearchMessage.NONE, context.portStep()));
        }
    }

    private static boolean isInPrivateNetwork(@Nullable PeerPaths peerPaths) {
        return peerPaths != null && peerPaths.isInPrivateNetwork();
    }

    private boolean isWithinRate(long nowNanos, PublicKey sender) {
        return paths.find(sender) != null
                && signalLimits.computeIfAbsent(sender, _ -> new TokenBucket(SIGNAL_BURST, SIGNAL_RATE)).take(nowNanos);
    }

    /**
     * Passes a signal on to its receiver, or else to a peer whose key is nearer to the receiver's. No signal can loop,
     * because the distance falls with each hop.
     */
    private void pass(Frame.Signal signal, PublicKey sender, Outbox out) {
        PublicKey next = nextHop(signal);
        if (next != null && paths.find(signal.from()) != null && !signal.to().equals(sender)
                && !signal.to().equals(signal.from())) {
            paths.tally().signalsPassed++;
            out.send(next, signal);
        } else {
            paths.tally().signalsRefused++;
        }
    }

    private @Nullable PublicKey nextHop(Frame.Signal signal) {
        PeerPaths receiver = paths.find(signal.to());
        PublicKey nearer = receiver == null || hasLivePath(signal.to(), receiver)
                ? null
                : context.nextMessenger(signal);
        return nearer == null && context.hasSession(signal.to()) ? signal.to() : nearer;
    }

    private boolean isAccepted(long nowNanos, Frame.Signal signal, PublicKey sender) {
        if (!allowed || paths.find(signal.from()) == null) {
            return false;
        }
        SignallingState state = states.computeIfAbsent(signal.from(), _ -> new SignallingState());
        if (!state.isNew(signal, signal.from().equals(sender)) || !SignalStatement.verify(signal)) {
            return false;
        }
        state.heard(nowNanos, signal);
        state.messenger = sender;
        return true;
    }

    /**
     * Returns the third peer that passed the signal on, or the relay that carries the session; null if there was none.
     */
    private static @Nullable PublicKey signaler(Frame.Signal signal, PublicKey sender, Endpoint via) {
        if (!signal.from().equals(sender)) {
            return sender;
        }
        return via instanceof Endpoint.Relayed(PublicKey relay, PublicKey _) ? relay : null;
    }

    private void accept(long nowNanos, Frame.Signal signal, @Nullable PublicKey signaler, Outbox out) {
        PeerPaths peerPaths = paths.of(signal.from());
        peerPaths.signaled(nowNanos, signaler);
        peerPaths.note(nowNanos,
                signal.isAnswer() ? "the peer answered with its addresses" : "the peer asks for hole punching",
                "addresses: " + signal.candidates().size() + ", mapping of its NAT: "
                        + signal.mapping().label().replace('_', ' '),
                signaler);
        for (SignalCandidate candidate : withForwardedPort(signal)) {
            Endpoint endpoint = new Endpoint.Direct(candidate.address());
            // A signal that arrives on a punched path has no third peer. The path keeps the one that helped to open it.
            PublicKey helper = signaler == null ? peerPaths.signalerOf(endpoint) : signaler;
            peerPaths.candidate(nowNanos, new Candidate(endpoint, kind(candidate.kind()), helper), out);
        }
        if (!context.hasSession(signal.from())) {
            out.connect(signal.from(), null);
        }
    }

    /**
     * Adds the peer's outside address with its local port, if its NAT is symmetric or unknown. A port that is forwarded
     * by hand is usually the listen port, but a symmetric NAT shows that port to no observer. An unknown NAT may be
     * symmetric, because one observer alone cannot detect that.
     */
    private static List<SignalCandidate> withForwardedPort(Frame.Signal signal) {
        InetAddress outside = signal.mapping().isDependent() || signal.mapping() == MappingBehaviour.UNKNOWN
                ? PublicAddresses.outside(signal)
                : null;
        if (outside == null) {
            return signal.candidates();
        }
        Stream<SignalCandidate> forwarded = signal.candidates().stream()
                .filter(own -> own.kind() == SignalCandidate.Kind.LOCAL).limit(1)
                .map(own -> new SignalCandidate(SignalCandidate.Kind.REFLEXIVE,
                        new InetSocketAddress(outside, own.address().getPort())));
        return Stream.concat(signal.candidates().stream(), forwarded).distinct().toList();
    }

    private static CandidateKind kind(SignalCandidate.Kind kind) {
        return switch (kind) {
            case LOCAL -> CandidateKind.LOCAL;
            case PORT_MAPPED -> CandidateKind.PORT_MAPPED;
            case REFLEXIVE -> CandidateKind.REFLEXIVE;
        };
    }

    private Frame.Signal sign(PublicKey to, boolean isAnswer, PortSearchMessage message, int portStep) {
        List<SignalCandidate> candidates = Stream.concat(search.source(to).stream(), context.ownCandidates().stream())
                .limit(Frame.Signal.CANDIDATES_MAX).toList();
        paths.tally().signalsSent++;
        return SignalStatement.sign(identity, to, epoch, sequence++, isAnswer, context.mapping(),
                portStep, message, candidates);
    }

    /** Sends a message of a port search. It travels like any signal but asks for no answer. */
    private void sendSearchMessage(PublicKey to, PortSearchMessage message, int portStep, Outbox out) {
        Frame.Signal signal = sign(to, true, message, portStep);
        PeerPaths peerPaths = paths.find(to);
        if (peerPaths != null && canReceive(to, peerPaths)) {
            out.send(to, signal);
        } else {
            SignallingState state = states.get(to);
            context.messengers(to).stream()
                    .sorted(Comparator.comparing(one -> state == null || !one.equals(state.messenger)))
                    .limit(MESSENGERS).forEach(messenger -> out.send(messenger, signal));
        }
    }

    /** Handles all deadlines that have passed. */
    public void handleTimeout(long nowNanos, Outbox out) {
        search.handleTimeout(nowNanos, out);
        sourcePorts.handleTimeout(nowNanos, out);
        agreedPorts.handleTimeout(nowNanos, out);
        for (PublicKey due = rounds.takeDue(nowNanos); due != null; due = rounds.takeDue(nowNanos)) {
            SignallingState state = states.get(due);
            if (state != null) {
                round(nowNanos, due, state, out);
                rounds.set(due, state.nextNanos);
            }
        }
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        return Deadlines.earliest(search.nextDeadlineNanos(), sourcePorts.nextDeadlineNanos(),
                agreedPorts.nextDeadlineNanos(), rounds.nextNanos());
    }

    /** Returns what is known of a peer; null if no signals were exchanged with it. */
    public @Nullable SignallingView view(PublicKey peer) {
        SignallingState state = states.get(peer);
        return state == null
                ? null
                : new SignallingView(state.calledNanos, state.unansweredNanos, state.nextNanos, state.heardNanos,
                        state.farMapping);
    }

    /** Whether this node sends signals and acts on those of others. */
    public boolean isAllowed() {
        return allowed;
    }

    private void round(long nowNanos, PublicKey peer, SignallingState state, Outbox out) {
        PeerPaths peerPaths = paths.find(peer);
        boolean hasSession = context.hasSession(peer);
        boolean isWanted = context.isWanted(peer);
        if (peerPaths == null || peerPaths.hasDirectPath() || (!hasSession && !isWanted)) {
            state.dispensableRounds = hasSession ? 0 : state.dispensableRounds;
            state.end();
            return;
        }
        state.isSparing = peerPaths.isSparing(nowNanos);
        state.wasAbsent = !context.isPresent(peer);
        if (state.isSparing && state.wasAbsent) {
            // If a third peer could reach it, membership would know.
            state.end();
            return;
        }
        boolean isDispensable = peerPaths.isDispensable(nowNanos) && !context.isNeededForRelaying(peer);
        if (!isDispensable || PathTimings.since(state.calledNanos, nowNanos) > DISPENSABLE_PAUSE_NANOS) {
            state.dispensableRounds = 0;
        } else if (++state.dispensableRounds >= DISPENSABLE_ROUNDS_MAX) {
            state.end();
            return;
        }
        send(nowNanos, peer, state, peerPaths, out);
        // A NAT may have moved this host to another port since somebody last saw it. If so, the answers start the next
        // round early.
        paths.askObservedEndpoint(nowNanos);

        if (isWanted && state.rounds >= ROUNDS_BEFORE_SEARCH && !isDispensable) {
            search.want(nowNanos + SEARCH_GRACE_NANOS, peer);
        }
        long longestNanos = search.isPendingForStandby(nowNanos, peer)
                ? ROUND_STANDBY_NANOS
                : isWanted ? ROUND_WANTED_NANOS : ROUND_IDLE_NANOS;
        state.nextNanos = nowNanos + PathTimings.doubled(state.isSparing ? ROUND_SPARING_NANOS : ROUND_FIRST_NANOS,
                state.rounds, longestNanos);
        state.roundSent(nowNanos);
    }

    /** Whether packets sent in the session with a peer may arrive, by a relay or over UDP. */
    private boolean canReceive(PublicKey peer, PeerPaths peerPaths) {
        return hasLivePath(peer, peerPaths)
                && (peerPaths.hasDirectPath() || peerPaths.chosen() instanceof Endpoint.Relayed);
    }

    private boolean hasLivePath(PublicKey peer, PeerPaths peerPaths) {
        return context.hasSession(peer) && peerPaths.pathClass() != PathClass.NONE;
    }

    private Frame.Signal request(long nowNanos, PublicKey peer, SignallingState state, Outbox out) {
        Frame.Signal signal = sign(peer, false, PortSearchMessage.NONE, context.portStep());
        if (!state.farMapping.isDependent()) {
            agreedPorts.signalled(nowNanos, peer, signal, out);
        }
        return signal;
    }

    private void send(long nowNanos, PublicKey peer, SignallingState state, PeerPaths peerPaths, Outbox out) {
        int round = state.rounds;
        if (canReceive(peer, peerPaths)) {
            PublicKey relay = peerPaths.chosen() instanceof Endpoint.Relayed(PublicKey by, PublicKey _) ? by : null;
            peerPaths.note(nowNanos, CALLED, "round " + (round + 1), relay);
            peerPaths.signaled(nowNanos, relay);
            out.send(peer, request(nowNanos, peer, state, out));
            return;
        }
        List<PublicKey> messengers = context.messengers(peer);
        if (messengers.isEmpty()) {
            peerPaths.note(nowNanos, "no hole punching: no connected peer can pass on a signal", "", null);
            return;
        }
        Frame.Signal signal = request(nowNanos, peer, state, out);
        for (PublicKey messenger : Stream.concat(inTurn(context.messengersBehindSameNat(peer), round, 1),
                inTurn(messengers, round, MESSENGERS)).distinct().toList()) {
            peerPaths.note(nowNanos, CALLED, "round " + (round + 1), messenger);
            peerPaths.signaled(nowNanos, messenger);
            out.send(messenger, signal);
        }
    }

    /** Returns the {@code count} messengers whose turn it is in this round. */
    private static Stream<PublicKey> inTurn(List<PublicKey> messengers, int round, int count) {
        return IntStream.range(0, Math.min(count, messengers.size()))
                .mapToObj(i -> messengers.get((round * count + i) % messengers.size()));
    }
}
