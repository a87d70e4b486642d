package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.nat.PathTimings;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.nat.SignallingContext;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.DeadlineMap;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Contacts silent peers from other local ports than the main one.
 *
 * <p>A router may have a stale NAT entry, which was created before its NAT was ready, before a port was forwarded, or
 * for an address that the router no longer has. Each packet from the same port to the same peer keeps that entry alive.
 * A packet from another port gets a new entry. If the peer answers, that port is used until the main port works again.
 *
 * <p>Has no clock or socket of its own; belongs to {@code Signalling}. The peer's answer creates a candidate of
 * {@link PeerPaths}, as in a port search.
 */
public final class SourcePorts {
    private static final long SECONDS = 1_000_000_000L;

    /**
     * How long only the main port is tried. A peer that can answer does so within this time, even if a packet is lost.
     */
    static final long GRACE_NANOS = 3 * SECONDS;
    /** The interval between tries, each from a new port. It grows only while other peers are reached directly. */
    static final long RETRY_NANOS = 4 * SECONDS;
    /** The limit of that backoff. If other peers are reached, this one is probably offline. */
    static final long RETRY_NANOS_MAX = 60 * SECONDS;
    /** Time before each try behind a hard NAT, where a port search comes first and a try seldom helps. */
    private static final long HARD_NAT_RETRY_NANOS = 30 * SECONDS;
    /** Most addresses of a peer that are tried at once. */
    static final int ADDRESSES_MAX = 4;
    /**
     * A router keeps an entry for each datagram for 30 s or longer, so the datagrams to all peers share a rate limit.
     */
    private static final int DATAGRAMS_BURST = 16;
    private static final int DATAGRAMS_RATE = 4;
    /** Most ports that are open at once. Several peers use the same one. */
    static final int PORTS_MAX = 8;
    /** An answer to a try arrives within this time. */
    private static final long ANSWER_NANOS = 5 * SECONDS;
    /** After this time, a peer has noticed that a port no longer answers, and uses the main port. */
    private static final long DRAIN_NANOS = 15 * SECONDS;

    private final Paths paths;
    private final SignallingContext context;
    private final PortSearch search;
    private final SearchSocketPool sockets;
    private final RandomGenerator random;
    /** How often each wanted peer was tried. */
    private final Map<PublicKey, Integer> tries = new LinkedHashMap<>();
    private final DeadlineMap<PublicKey> due = new DeadlineMap<>();
    private final TokenBucket datagrams = new TokenBucket(DATAGRAMS_BURST, DATAGRAMS_RATE);
    /** The open ports, the latest last. */
    private final Map<Integer, SourcePort> ports = new LinkedHashMap<>();
    private long nextCheckNanos = Deadlines.NEVER;

    private static final class SourcePort {
        /** The peers that were tried from this port. */
        final Set<PublicKey> tried = new HashSet<>();
        long triedNanos;
        /** When a path through this port was last in use. */
        long usedNanos = Deadlines.NEVER;
        /** When this node stopped answering at this port, because the main port works again. */
        long retiredNanos = Deadlines.NEVER;
    }

    public SourcePorts(Paths paths, SignallingContext context, PortSearch search, RandomGenerator random) {
        this.paths = paths;
        this.context = context;
        this.search = search;
        this.sockets = search.sockets();
        this.random = random;
    }

    /** Begins to try a peer that is wanted and has no direct path, unless this node already does. */
    public void seek(long nowNanos, PublicKey peer) {
        if (tries.putIfAbsent(peer, 0) == null) {
            due.set(peer, nowNanos + (context.mapping().isDependent() ? HARD_NAT_RETRY_NANOS : GRACE_NANOS));
        }
    }

    /**
     * Sends once from a new port, unless the peer is already being tried. Without a session, a handshake must be
     * pending.
     */
    public void tryOnce(long nowNanos, PublicKey peer, Outbox out) {
        PeerPaths peerPaths = paths.find(peer);
        if (peerPaths != null && tries.putIfAbsent(peer, 1) == null) {
            long _ = tryAgain(nowNanos, peer, peerPaths, out);
            tries.remove(peer);
        }
    }

    /** Forgets a peer that is no longer trusted. */
    public void remove(PublicKey peer) {
        tries.remove(peer);
        due.remove(peer);
        ports.values().forEach(port -> port.tried.remove(peer));
    }

    public void handleTimeout(long nowNanos, Outbox out) {
        for (PublicKey peer = due.takeDue(nowNanos); peer != null; peer = due.takeDue(nowNanos)) {
            PeerPaths peerPaths = paths.find(peer);
            if (peerPaths == null || peerPaths.hasDirectPath() || !context.isWanted(peer)) {
                tries.remove(peer);
            } else {
                due.set(peer, nowNanos + tryAgain(nowNanos, peer, peerPaths, out));
            }
        }
        if (Deadlines.isDue(nextCheckNanos, nowNanos)) {
            closeUnused(nowNanos, out);
        }
    }

    public long nextDeadlineNanos() {
        return Deadlines.earlier(nextCheckNanos, due.nextNanos());
    }

    /** Sends to the peer from a port that it has not seen yet. Returns the time until the next try. */
    private long tryAgain(long nowNanos, PublicKey peer, PeerPaths peerPaths, Outbox out) {
        List<InetSocketAddress> addresses = peerPaths.unansweredAddresses(ADDRESSES_MAX);
        boolean isHard = context.mapping().isDependent();
        // A try would use up the next ports of a hard NAT, which a running port search may have predicted.
        if (addresses.isEmpty() || (isHard && search.isRunning())
                || search.postponesOtherTries(nowNanos, peerPaths)) {
            return RETRY_NANOS;
        }
        if ((tries.getOrDefault(peer, 0) > 0 && !sockets.flows.allowsRepetition(nowNanos))
                || !datagrams.take(nowNanos)) {
            return SECONDS;
        }
        int socket = portFor(nowNanos, peer, out);
        if (socket == Endpoint.ONE_PORT) {
            return RETRY_NANOS;
        }
        peerPaths.searchSockets().opened(socket);
        int before = tries.merge(peer, 1, Integer::sum) - 1;
        if (before == 0) {
            peerPaths.note(nowNanos, "no answer, so meshd also sends from another UDP port",
                    "addresses: " + addresses.size(), null);
        }
        for (int i = 0; i < addresses.size() && (i == 0 || datagrams.take(nowNanos)); i++) {
            sockets.probe(nowNanos, peer, new Endpoint.Direct(addresses.get(i), socket), random, out);
        }
        long pauseNanos = isHard ? HARD_NAT_RETRY_NANOS : RETRY_NANOS;
        return reachesNoPeerDirectly() ? pauseNanos : PathTimings.doubled(pauseNanos, before, RETRY_NANOS_MAX);
    }

    private boolean reachesNoPeerDirectly() {
        return paths.all().stream().noneMatch(PeerPaths::hasWorkingDirectPath);
    }

    /**
     * Returns the latest socket if the peer was not tried from it, otherwise opens another one. Returns
     * {@link Endpoint#ONE_PORT} if too many are open.
     */
    private int portFor(long nowNanos, PublicKey peer, Outbox out) {
        int latest = ports.keySet().stream().reduce(Endpoint.ONE_PORT, (_, last) -> last);
        SourcePort port = ports.get(latest);
        if (port == null || port.retiredNanos != Deadlines.NEVER || port.tried.contains(peer)) {
            closeUnused(nowNanos, out);
            if (ports.size() >= PORTS_MAX) {
                return Endpoint.ONE_PORT;
            }
            latest = sockets.open();
            port = new SourcePort();
            ports.put(latest, port);
            nextCheckNanos = nowNanos + ANSWER_NANOS;
        }
        port.tried.add(peer);
        port.triedNanos = nowNanos;
        return latest;
    }

    /** Closes the ports that are no longer needed. */
    private void closeUnused(long nowNanos, Outbox out) {
        for (Map.Entry<Integer, SourcePort> entry : List.copyOf(ports.entrySet())) {
            if (isDone(nowNanos, entry.getKey(), entry.getValue(), out)) {
                endPaths(nowNanos, entry.getKey(), entry.getValue(), out);
                ports.remove(entry.getKey());
                sockets.close(entry.getKey());
            }
        }
        nextCheckNanos = ports.isEmpty() ? Deadlines.NEVER : nowNanos + ANSWER_NANOS;
    }

    private boolean isDone(long nowNanos, int socket, SourcePort port, Outbox out) {
        if (port.retiredNanos != Deadlines.NEVER) {
            return nowNanos - port.retiredNanos >= DRAIN_NANOS;
        }
        if (nowNanos - port.triedNanos < ANSWER_NANOS) {
            return false;
        }
        List<PeerPaths> heard = port.tried.stream().map(paths::find).filter(one -> isHeardBy(one, socket)).toList();
        if (heard.stream().anyMatch(one -> one.isInUse(nowNanos, socket))) {
            port.usedNanos = nowNanos;
        }
        if (!heard.isEmpty() && heard.stream().allMatch(PeerPaths::usesMainPort)) {
            endPaths(nowNanos, socket, port, out);
            port.retiredNanos = nowNanos;
            return false;
        }
        return heard.isEmpty() || PathTimings.since(port.usedNanos, nowNanos) > SearchSocketPool.SILENT_NANOS;
    }

    private static boolean isHeardBy(@Nullable PeerPaths peerPaths, int socket) {
        return peerPaths != null && peerPaths.isHeardBy(socket);
    }

    /**
     * Ends the paths through this port. Peers then get no answer to their probes there, and change to another path
     * without losing packets.
     */
    private void endPaths(long nowNanos, int socket, SourcePort port, Outbox out) {
        for (PublicKey peer : port.tried) {
            PeerPaths peerPaths = paths.find(peer);
            if (peerPaths != null) {
                peerPaths.socketClosed(nowNanos, socket, out);
            }
        }
    }
}
