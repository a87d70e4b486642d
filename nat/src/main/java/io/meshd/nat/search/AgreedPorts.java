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
 * Connects two hosts whose routers take packets for themselves that nobody behind them asked for.
 *
 * <p>A Linux router that masquerades, but filters nothing that arrives for itself, remembers such packets. If a host
 * behind it then sends to their sender, the router gives its packets another port, because the usual one is taken. The
 * other side does not expect that port, and each further try keeps the router's memory alive. So whichever packet comes
 * first makes a connection impossible.
 *
 * <p>Therefore each node uses two more ports for a peer, which both can calculate from their keys. At the first it waits
 * for the peer: it opens this port in its own NAT by {@link LocalSockets#openNat}, which the peer's router does not
 * notice. From the second it sends to the port where the peer waits. Of two nodes that begin at different times, the
 * second gets through.
 *
 * <p>A router that changes port numbers makes these ports useless, but its host has told the outside port of its main
 * socket. If the peer is known to run, each node therefore waits at its main port too.
 *
 * <p>A node does not know how many NATs it is behind. A datagram that opens two would leave a trace in the peer's router
 * if there is only one. So the peer has a port for each case.
 *
 * <p>Has no clock or socket of its own; belongs to {@code Signalling}. The peer's answer creates a candidate of
 * {@link PeerPaths}, as in a port search.
 */
public final class AgreedPorts {
    private static final long MILLIS = 1_000_000L;
    private static final long SECONDS = 1_000 * MILLIS;

    /** Time for the usual ports, and for {@link SourcePorts}, which return to them. */
    private static final long GRACE_NANOS = SourcePorts.GRACE_NANOS + SECONDS;
    /** Time from opening the own port to the first packet for the peer, which may be about to open its port. */
    private static final long OPENED_NANOS = 500 * MILLIS;
    private static final long AGAIN_NANOS = 4 * SECONDS;
    /** Routers forget an unanswered packet after 30 s. */
    private static final long AGAIN_NANOS_MAX = 20 * SECONDS;
    /** After this time, hosts that have not met make a new agreement. */
    private static final long AGREEMENT_NANOS = 60 * SECONDS;
    private static final int TRIES_BEFORE_AGREEMENT = 2;

    /** A peer that others reach may have missed an agreement, or be too old for it. So the usual ports return. */
    private static final long ONE_SIDED_NANOS = 10 * SECONDS;

    /** Most peers at a time. Others have to wait. */
    static final int PEERS_MAX = 8;
    /** Linux gives these ports to no program that asks for any port. */
    private static final int PORT_FIRST = 20_000;
    private static final int PORTS = 12_000;

    private final PublicKey self;
    private final Paths paths;
    private final SignallingContext context;
    private final SearchSocketPool sockets;
    private final RandomGenerator random;
    private final Map<PublicKey, Try> tries = new LinkedHashMap<>();
    private final DeadlineMap<PublicKey> due = new DeadlineMap<>();

    /** What a port is for. */
    enum Purpose {
        WAIT,
        SEND,
        /** Sends to a peer that may be behind two NATs. */
        SEND_THROUGH_TWO
    }

    private static final class Try {
        final List<Integer> sockets = new ArrayList<>();
        long agreement;
        long agreedNanos;
        int sent;
    }

    public AgreedPorts(PublicKey self, Paths paths, SignallingContext context, SearchSocketPool sockets,
            RandomGenerator random) {
        this.self = self;
        this.paths = paths;
        this.context = context;
        this.sockets = sockets;
        this.random = random;
    }

    /** Returns the port that one node uses for another one. */
    static int port(PublicKey owner, PublicKey other, Purpose purpose) {
        CRC32C sum = new CRC32C();
        sum.update(purpose.ordinal());
        sum.update(owner.bytes());
        sum.update(other.bytes());
        return PORT_FIRST + (int) (sum.getValue() % PORTS);
    }

    /** Begins to try a peer that is wanted and has no direct path, unless this node already does. */
    public void seek(long nowNanos, PublicKey peer) {
        if (tries.size() < PEERS_MAX && tries.putIfAbsent(peer, new Try()) == null) {
            due.set(peer, nowNanos + GRACE_NANOS);
        }
    }

    /**
     * Begins anew with ports that also follow from a number which both hosts have just agreed on. The routers may remember
     * packets for the usual ports, from a path that has failed or from a host that has begun much earlier.
     */
    public void agree(long nowNanos, PublicKey peer, long agreement, Outbox out) {
        Try before = tries.get(peer);
        if (before == null ? tries.size() < PEERS_MAX : before.agreement != agreement) {
            remove(nowNanos, peer, out);
            Try agreed = tries.computeIfAbsent(peer, _ -> new Try());
            agreed.agreement = agreement;
            agreed.agreedNanos = nowNanos;
            due.set(peer, nowNanos + OPENED_NANOS);
        }
    }

    /**
     * Takes a signal that this node has just sent to a peer, or got from it, as an agreement if the usual ports have
     * failed. Both hosts send requests, so only those of the smaller key count.
     */
    public void signalled(long nowNanos, PublicKey peer, Frame.Signal signal, Outbox out) {
        Try one = tries.get(peer);
        if (one != null && one.sent >= TRIES_BEFORE_AGREEMENT && context.isPresent(peer) && !signal.isAnswer()
                && signal.from().compareTo(signal.to()) < 0) {
            agree(nowNanos, peer, signal.epoch() + signal.sequence(), out);
        }
    }

    private static int port(PublicKey owner, PublicKey other, Purpose purpose, Try one) {
        return PORT_FIRST + (port(owner, other, purpose) - PORT_FIRST + Math.floorMod(one.agreement, PORTS)) % PORTS;
    }

    /** Ends the tries for a peer. A port by which it was heard stays open for as long as it is used. */
    public void remove(long nowNanos, PublicKey peer, Outbox out) {
        Try ended = tries.remove(peer);
        due.remove(peer);
        if (ended != null && !ended.sockets.isEmpty()) {
            sockets.closeUnused(nowNanos, peer, ended.sockets, out);
        }
    }

    public void handleTimeout(long nowNanos, Outbox out) {
        for (PublicKey peer = due.takeDue(nowNanos); peer != null; peer = due.takeDue(nowNanos)) {
            Try one = tries.get(peer);
            PeerPaths peerPaths = paths.find(peer);
            if (one == null || peerPaths == null || peerPaths.hasDirectPath() || !goesOn(nowNanos, peer, one)) {
                remove(nowNanos, peer, out);
            } else if (one.agreement != 0
                    && nowNanos - one.agreedNanos > (context.isPresent(peer) ? ONE_SIDED_NANOS : 2 * AGREEMENT_NANOS)) {
                agree(nowNanos, peer, 0, out);
            } else {
                due.set(peer, nowNanos + tryAgain(nowNanos, peer, one, peerPaths, out));
            }
        }
    }

    /** The peer relies on an agreement, so even an overloaded node, which puts off other tries, keeps it. */
    private boolean goesOn(long nowNanos, PublicKey peer, Try one) {
        return context.isWanted(peer) || (one.agreement != 0 && nowNanos - one.agreedNanos < AGREEMENT_NANOS);
    }

    public long nextDeadlineNanos() {
        return due.nextNanos();
    }

    /** Returns the time until the next step. */
    private long tryAgain(long nowNanos, PublicKey peer, Try one, PeerPaths peerPaths, Outbox out) {
        List<InetSocketAddress> known = peerPaths.unansweredAddresses(SourcePorts.ADDRESSES_MAX).stream()
                .filter(PortSearch::isPublicV4)
                .toList();
        List<InetAddress> addresses = known.stream().map(InetSocketAddress::getAddress).distinct().toList();
        if (addresses.isEmpty() || context.mapping().isDependent() || hasPublicAddress()) {
            return AGAIN_NANOS;
        }
        boolean isNew = one.sockets.isEmpty();
        if (isNew) {
            one.sockets.add(sockets.open(peer, port(self, peer, Purpose.WAIT, one)));
            one.sockets.add(sockets.open(peer, port(self, peer, Purpose.SEND, one)));
        }
        boolean isRunning = one.agreement != 0 || (one.sent > 0 && context.isPresent(peer));
        if (isRunning && one.sockets.size() < Purpose.values().length) {
            one.sockets.add(sockets.open(peer, port(self, peer, Purpose.SEND_THROUGH_TWO, one)));
        }
        addresses.forEach(address -> openNats(nowNanos, peer, one, address, isRunning));
        if (isNew) {
            return OPENED_NANOS;
        }
        int to = port(peer, self, Purpose.WAIT, one);
        List<InetSocketAddress> targets = Stream
                .concat(addresses.stream().map(address -> new InetSocketAddress(address, to)),
                        isRunning ? known.stream() : Stream.empty())
                .toList();
        for (int socket : one.sockets.subList(1, isRunning ? 3 : 2)) {
            targets.forEach(
                    at -> sockets.probe(nowNanos, peer, new Endpoint.Direct(at, socket), random, out));
        }
        return PathTimings.doubled(AGAIN_NANOS, one.sent++, AGAIN_NANOS_MAX);
    }

    private void openNats(long nowNanos, PublicKey peer, Try one, InetAddress address, boolean isRunning) {
        InetSocketAddress throughOne = new InetSocketAddress(address, port(peer, self, Purpose.SEND, one));
        sockets.openNat(nowNanos, one.sockets.getFirst(), throughOne, 1);
        if (isRunning) {
            InetSocketAddress throughTwo = new InetSocketAddress(address,
                    port(peer, self, Purpose.SEND_THROUGH_TWO, one));
            sockets.openNat(nowNanos, Endpoint.ONE_PORT, throughOne, 1);
            sockets.openNat(nowNanos, Endpoint.ONE_PORT, throughTwo, 2);
            sockets.openNat(nowNanos, one.sockets.getFirst(), throughTwo, 2);
        }
    }

    /** Whether no NAT is between this host and the internet. Then the peer reaches it at its usual port. */
    private boolean hasPublicAddress() {
        return context.ownCandidates().stream().anyMatch(
                own -> own.kind() == SignalCandidate.Kind.LOCAL && PortSearch.isPublicV4(own.address()));
    }
}
