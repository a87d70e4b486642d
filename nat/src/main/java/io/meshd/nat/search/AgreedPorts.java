package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.nat.PathTimings;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.SignallingContext;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.SignalCandidate;
import io.meshd.protocol.time.DeadlineMap;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * Connects two hosts behind Linux routers that masquerade, but do not filter packets addressed to the router.
 *
 * <p>Such a router creates a connection tracking entry for an unsolicited packet. If a host behind it then sends to
 * that packet's sender, the usual outside port is taken, and the router assigns another one. The peer does not expect
 * that port, and each of its retries keeps the entry alive. So the first packet that arrives prevents the connection.
 *
 * <p>Each node therefore uses two more ports for a peer, which both can compute from their keys. At the first port it
 * waits for the peer. It opens this port in its own NAT by {@link LocalSockets#openNat}, which leaves no entry in the
 * peer's router. From the second port it sends to the port at which the peer waits. If the nodes begin at different
 * times, the packets of the later one get through.
 *
 * <p>A router that changes port numbers makes these ports useless, but the outside port of its host's main socket is
 * known. So if the peer is known to be online, each node also waits at its main port.
 *
 * <p>A node does not know how many NATs it is behind. A datagram that opens two NATs would leave an entry in the peer's
 * router if there is only one. So the peer sends from a separate port for each case.
 *
 * <p>Has no clock or socket of its own; belongs to {@code Signalling}. The peer's answer creates a candidate of
 * {@link PeerPaths}, as in a port search.
 */
public final class AgreedPorts {
    private static final long MILLIS = 1_000_000L;
    private static final long SECONDS = 1_000 * MILLIS;

    /**
     * The delay before the first try. The main port and {@link SourcePorts}, whose paths later move back to the main
     * port, come first.
     */
    private static final long GRACE_NANOS = SourcePorts.GRACE_NANOS + SECONDS;
    /** The delay from opening this node's port to the first probe, so that the peer can open its port too. */
    private static final long OPEN_DELAY_NANOS = 500 * MILLIS;
    private static final long RETRY_NANOS = 4 * SECONDS;
    /** Routers forget an unanswered packet after 30 s. */
    private static final long RETRY_NANOS_MAX = 20 * SECONDS;
    /** How long both hosts try the ports of an agreement. If they fail, they make a new agreement. */
    private static final long AGREEMENT_NANOS = 60 * SECONDS;
    private static final int TRIES_BEFORE_AGREEMENT = 2;

    /**
     * How long an agreement lasts with a peer that other members reach. That peer may have missed the signal, or run a
     * version without agreements, so the usual ports are tried again afterwards.
     */
    private static final long SIGNALLED_AGREEMENT_NANOS = 10 * SECONDS;

    /** How long a standby relay and an idle member go on after a signal. This is enough for two tries. */
    private static final long STANDBY_NANOS = 10 * SECONDS;

    /** The most peers that are tried at a time. Others have to wait, but never for idle members of a crowd. */
    static final int PEERS_MAX = 8;
    /** The ports lie below Linux's ephemeral range, so the kernel does not assign them to other programs. */
    private static final int PORT_FIRST = 20_000;
    private static final int PORTS = 12_000;

    private final PublicKey self;
    private final Paths paths;
    private final SignallingContext context;
    private final PortSearch search;
    private final SearchSocketPool sockets;
    private final RandomGenerator random;
    private final Map<PublicKey, Attempt> attempts = new LinkedHashMap<>();
    private final DeadlineMap<PublicKey> due = new DeadlineMap<>();

    /** What a port is for. */
    enum Purpose {
        WAIT,
        SEND,
        /** Sends to a peer that may be behind two NATs. */
        SEND_THROUGH_TWO
    }

    private static final class Attempt {
        final List<Integer> sockets = new ArrayList<>();
        long agreement;
        long agreedNanos;
        int sent;
        /** Until when the tries go on even if the peer is not wanted. */
        long owedUntilNanos = Deadlines.NEVER;
    }

    public AgreedPorts(PublicKey self, Paths paths, SignallingContext context, PortSearch search,
            RandomGenerator random) {
        this.self = self;
        this.paths = paths;
        this.context = context;
        this.search = search;
        this.sockets = search.sockets();
        this.random = random;
    }

    /** Returns the port that {@code owner} uses for {@code other}, before an agreement shifts it. */
    static int port(PublicKey owner, PublicKey other, Purpose purpose) {
        CRC32C sum = new CRC32C();
        sum.update(purpose.ordinal());
        sum.update(owner.bytes());
        sum.update(other.bytes());
        return PORT_FIRST + (int) (sum.getValue() % PORTS);
    }

    /** Returns a random port that no other program is likely to have. */
    static int anyPort(RandomGenerator random) {
        return PORT_FIRST + random.nextInt(PORTS);
    }

    /** Begins to try a peer that is wanted and has no direct path, unless this node already does. */
    public void seek(long nowNanos, PublicKey peer) {
        if (!attempts.containsKey(peer) && hasPlaceFor(nowNanos, peer)) {
            attempts.put(peer, new Attempt());
            due.set(peer, nowNanos + GRACE_NANOS);
        }
    }

    private boolean hasPlaceFor(long nowNanos, PublicKey peer) {
        PeerPaths peerPaths = paths.find(peer);
        return peerPaths != null && !search.postponesOtherTries(nowNanos, peerPaths) && attempts.keySet().stream()
                .filter(other -> peerPaths.isSparing(nowNanos) || !paths.of(other).isSparing(nowNanos))
                .count() < PEERS_MAX;
    }

    /**
     * Tries a peer for a short time even if it is not wanted, because one of the two hosts is a standby relay. Both call
     * this when they get the other's signal.
     */
    public void seekForStandby(long nowNanos, PublicKey peer) {
        seek(nowNanos, peer);
        Attempt attempt = attempts.get(peer);
        if (attempt != null) {
            attempt.owedUntilNanos = nowNanos + STANDBY_NANOS;
        }
    }

    /**
     * Starts again with ports that are shifted by {@code agreement}, a number that both hosts have just agreed on. The
     * routers may still have entries for the usual ports, from a failed path or because one host began much earlier.
     */
    public void agree(long nowNanos, PublicKey peer, long agreement, Outbox out) {
        Attempt before = attempts.get(peer);
        if (before == null ? hasPlaceFor(nowNanos, peer) : before.agreement != agreement) {
            remove(nowNanos, peer, out);
            Attempt agreed = attempts.computeIfAbsent(peer, _ -> new Attempt());
            agreed.agreement = agreement;
            agreed.agreedNanos = nowNanos;
            agreed.owedUntilNanos = agreement == 0 ? Deadlines.NEVER : nowNanos + AGREEMENT_NANOS;
            due.set(peer, nowNanos + OPEN_DELAY_NANOS);
        }
    }

    /**
     * Derives an agreement from a signal that this node has just sent to the peer or received from it, if the usual
     * ports have failed. Both hosts send requests, so only the requests of the host with the smaller key count.
     */
    public void signalled(long nowNanos, PublicKey peer, Frame.Signal signal, Outbox out) {
        Attempt attempt = attempts.get(peer);
        if (attempt != null && attempt.sent >= TRIES_BEFORE_AGREEMENT && context.isPresent(peer) && !signal.isAnswer()
                && signal.from().compareTo(signal.to()) < 0) {
            agree(nowNanos, peer, signal.epoch() + signal.sequence(), out);
        }
    }

    private static int port(PublicKey owner, PublicKey other, Purpose purpose, Attempt attempt) {
        return PORT_FIRST
                + (port(owner, other, purpose) - PORT_FIRST + Math.floorMod(attempt.agreement, PORTS)) % PORTS;
    }

    /** Ends the tries for a peer. A port at which the peer was heard stays open for as long as it is used. */
    public void remove(long nowNanos, PublicKey peer, Outbox out) {
        Attempt ended = attempts.remove(peer);
        due.remove(peer);
        if (ended != null && !ended.sockets.isEmpty()) {
            sockets.closeUnused(nowNanos, peer, ended.sockets, out);
        }
    }

    public void handleTimeout(long nowNanos, Outbox out) {
        for (PublicKey peer = due.takeDue(nowNanos); peer != null; peer = due.takeDue(nowNanos)) {
            Attempt attempt = attempts.get(peer);
            PeerPaths peerPaths = paths.find(peer);
            if (attempt == null || peerPaths == null || peerPaths.hasDirectPath()
                    || !shouldContinue(nowNanos, peer, attempt) || search.postponesOtherTries(nowNanos, peerPaths)) {
                remove(nowNanos, peer, out);
            } else if (attempt.agreement != 0
                    && nowNanos - attempt.agreedNanos > (context.isPresent(peer)
                            ? SIGNALLED_AGREEMENT_NANOS
                            : 2 * AGREEMENT_NANOS)) {
                agree(nowNanos, peer, 0, out);
            } else {
                due.set(peer, nowNanos + tryAgain(nowNanos, peer, attempt, peerPaths, out));
            }
        }
    }

    /** The peer relies on tries that are owed, so they continue even if this node is overloaded and postpones others. */
    private boolean shouldContinue(long nowNanos, PublicKey peer, Attempt attempt) {
        return context.isWanted(peer)
                || (attempt.owedUntilNanos != Deadlines.NEVER && nowNanos - attempt.owedUntilNanos < 0);
    }

    public long nextDeadlineNanos() {
        return due.nextNanos();
    }

    /** Opens the NAT and sends the probes of one try. Returns the time until the next step. */
    private long tryAgain(long nowNanos, PublicKey peer, Attempt attempt, PeerPaths peerPaths, Outbox out) {
        List<InetSocketAddress> known = peerPaths.unansweredAddresses(SourcePorts.ADDRESSES_MAX).stream()
                .filter(PublicAddresses::isPublicV4)
                .toList();
        List<InetAddress> addresses = known.stream().map(InetSocketAddress::getAddress).distinct().toList();
        if (addresses.isEmpty() || context.mapping().isDependent() || hasPublicAddress()) {
            return RETRY_NANOS;
        }
        boolean isNew = attempt.sockets.isEmpty();
        if (isNew) {
            attempt.sockets.add(sockets.open(peer, port(self, peer, Purpose.WAIT, attempt)));
            attempt.sockets.add(sockets.open(peer, port(self, peer, Purpose.SEND, attempt)));
        }
        boolean isPeerOnline = attempt.agreement != 0 || (attempt.sent > 0 && context.isPresent(peer));
        if (isPeerOnline && attempt.sockets.size() < Purpose.values().length) {
            attempt.sockets.add(sockets.open(peer, port(self, peer, Purpose.SEND_THROUGH_TWO, attempt)));
        }
        addresses.forEach(address -> openNats(nowNanos, peer, attempt, address, isPeerOnline));
        if (isNew) {
            return OPEN_DELAY_NANOS;
        }
        int to = port(peer, self, Purpose.WAIT, attempt);
        List<InetSocketAddress> targets = Stream
                .concat(addresses.stream().map(address -> new InetSocketAddress(address, to)),
                        isPeerOnline ? known.stream() : Stream.empty())
                .toList();
        for (int socket : attempt.sockets.subList(1, isPeerOnline ? 3 : 2)) {
            targets.forEach(
                    at -> sockets.probe(nowNanos, peer, new Endpoint.Direct(at, socket), random, out));
        }
        return PathTimings.doubled(RETRY_NANOS, attempt.sent++, RETRY_NANOS_MAX);
    }

    private void openNats(long nowNanos, PublicKey peer, Attempt attempt, InetAddress address, boolean isPeerOnline) {
        InetSocketAddress throughOne = new InetSocketAddress(address, port(peer, self, Purpose.SEND, attempt));
        sockets.openNat(nowNanos, attempt.sockets.getFirst(), throughOne, 1);
        if (isPeerOnline) {
            InetSocketAddress throughTwo = new InetSocketAddress(address,
                    port(peer, self, Purpose.SEND_THROUGH_TWO, attempt));
            sockets.openNat(nowNanos, Endpoint.ONE_PORT, throughOne, 1);
            sockets.openNat(nowNanos, Endpoint.ONE_PORT, throughTwo, 2);
            sockets.openNat(nowNanos, attempt.sockets.getFirst(), throughTwo, 2);
        }
    }

    /** Whether no NAT is between this host and the internet. Then the peer reaches it at its usual port. */
    private boolean hasPublicAddress() {
        return context.ownCandidates().stream().anyMatch(
                own -> own.kind() == SignalCandidate.Kind.LOCAL && PublicAddresses.isPublicV4(own.address()));
    }
}
