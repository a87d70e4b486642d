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
 * Contacts silent peers from other local ports than the usual one.
 *
 * <p>A router may have a NAT entry that leads nowhere: it was made before the router's NAT was ready or a port
 * was forwarded, or for an address that the router no longer has. Each packet from the same port to the same peer keeps
 * such an entry alive. A packet from another port gets a new one. Peers that answer are used there until the usual port
 * works again.
 *
 * <p>Has no clock or socket of its own; belongs to {@code Signalling}. The peer's answer creates a candidate of
 * {@link PeerPaths}, as in a port search.
 */
public final class SourcePorts {
    private static final long SECONDS = 1_000_000_000L;

    /** Time for the usual port. A peer that can answer does so within this time, even if a packet is lost. */
    static final long GRACE_NANOS = 3 * SECONDS;
    /** Time between tries, each from a new port, while no peer is reached directly. */
    static final long ALONE_NANOS = 4 * SECONDS;
    /** Longest time between tries while others are reached, since the peer is probably off. */
    static final long IN_COMPANY_NANOS_MAX = 60 * SECONDS;
    /** Time before each try behind a hard NAT, where a port search comes first and a try seldom helps. */
    private static final long HARD_NANOS = 30 * SECONDS;
    /** Most addresses of a peer that are tried at once. */
    static final int ADDRESSES_MAX = 4;
    /** Routers remember each datagram of a try for 30 s or longer, so this limits their memory for all peers. */
    private static final int DATAGRAMS_BURST = 16;
    private static final int DATAGRAMS_RATE = 4;
    /** Most ports that are open at once. Several peers use the same one. */
    static final int PORTS_MAX = 8;
    /** An answer to a try arrives within this time. */
    private static final long ANSWER_NANOS = 5 * SECONDS;
    /** After this time, a peer has noticed that a port no longer answers, and uses the usual one. */
    private static final long LEAVING_NANOS = 15 * SECONDS;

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
    private long reviewNanos = Deadlines.NEVER;

    private static final class SourcePort {
        /** The peers that were tried from this port. */
        final Set<PublicKey> tried = new HashSet<>();
        long triedNanos;
        /** When a path by this port was last in use. */
        long usedNanos = Deadlines.NEVER;
        /** When the port stopped to answer because the usual one works again. */
        long leftNanos = Deadlines.NEVER;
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
            due.set(peer, nowNanos + (context.mapping().isDependent() ? HARD_NANOS : GRACE_NANOS));
        }
    }

    /** Sends once from a new port to a peer that is not tried anyway. Without a session, a handshake must be pending. */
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
        if (Deadlines.isDue(reviewNanos, nowNanos)) {
            review(nowNanos, out);
        }
    }

    public long nextDeadlineNanos() {
        return Deadlines.earlier(reviewNanos, due.nextNanos());
    }

    /** Sends to the peer from a port that it has not seen yet. Returns the time until the next try. */
    private long tryAgain(long nowNanos, PublicKey peer, PeerPaths peerPaths, Outbox out) {
        List<InetSocketAddress> addresses = peerPaths.unansweredAddresses(ADDRESSES_MAX);
        boolean isHard = context.mapping().isDependent();
        // A port search counts on the ports that such a NAT gives next.
        if (addresses.isEmpty() || (isHard && search.isRunning())) {
            return ALONE_NANOS;
        }
        if ((tries.getOrDefault(peer, 0) > 0 && !sockets.flows.allowsRepetition(nowNanos))
                || !datagrams.take(nowNanos)) {
            return SECONDS;
        }
        int socket = portFor(nowNanos, peer, out);
        if (socket == Endpoint.ONE_PORT) {
            return ALONE_NANOS;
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
        long pauseNanos = isHard ? HARD_NANOS : ALONE_NANOS;
        return isAlone() ? pauseNanos : PathTimings.doubled(pauseNanos, before, IN_COMPANY_NANOS_MAX);
    }

    private boolean isAlone() {
        return paths.all().stream().noneMatch(PeerPaths::hasWorkingDirectPath);
    }

    /** Returns the latest port if it is new to the peer, otherwise opens another one; 0 if there is no room. */
    private int portFor(long nowNanos, PublicKey peer, Outbox out) {
        int latest = ports.keySet().stream().reduce(Endpoint.ONE_PORT, (_, last) -> last);
        SourcePort port = ports.get(latest);
        if (port == null || port.leftNanos != Deadlines.NEVER || port.tried.contains(peer)) {
            review(nowNanos, out);
            if (ports.size() >= PORTS_MAX) {
                return Endpoint.ONE_PORT;
            }
            latest = sockets.open();
            port = new SourcePort();
            ports.put(latest, port);
            reviewNanos = nowNanos + ANSWER_NANOS;
        }
        port.tried.add(peer);
        port.triedNanos = nowNanos;
        return latest;
    }

    /** Closes the ports that are of no use any more. */
    private void review(long nowNanos, Outbox out) {
        for (Map.Entry<Integer, SourcePort> entry : List.copyOf(ports.entrySet())) {
            if (isDone(nowNanos, entry.getKey(), entry.getValue(), out)) {
                leave(nowNanos, entry.getKey(), entry.getValue(), out);
                ports.remove(entry.getKey());
                sockets.close(entry.getKey());
            }
        }
        reviewNanos = ports.isEmpty() ? Deadlines.NEVER : nowNanos + ANSWER_NANOS;
    }

    private boolean isDone(long nowNanos, int socket, SourcePort port, Outbox out) {
        if (port.leftNanos != Deadlines.NEVER) {
            return nowNanos - port.leftNanos >= LEAVING_NANOS;
        }
        if (nowNanos - port.triedNanos < ANSWER_NANOS) {
            return false;
        }
        List<PeerPaths> heard = port.tried.stream().map(paths::find).filter(one -> isHeardBy(one, socket)).toList();
        if (heard.stream().anyMatch(one -> one.isInUse(nowNanos, socket))) {
            port.usedNanos = nowNanos;
        }
        if (!heard.isEmpty() && heard.stream().allMatch(PeerPaths::usesMainPort)) {
            leave(nowNanos, socket, port, out);
            port.leftNanos = nowNanos;
            return false;
        }
        return heard.isEmpty() || PathTimings.since(port.usedNanos, nowNanos) > SearchSocketPool.SILENT_NANOS;
    }

    private static boolean isHeardBy(@Nullable PeerPaths peerPaths, int socket) {
        return peerPaths != null && peerPaths.isHeardBy(socket);
    }

    /** Ends the paths by this port. Peers then get no answer to their probes there, and leave it without loss. */
    private void leave(long nowNanos, int socket, SourcePort port, Outbox out) {
        for (PublicKey peer : port.tried) {
            PeerPaths peerPaths = paths.find(peer);
            if (peerPaths != null) {
                peerPaths.socketClosed(nowNanos, socket, out);
            }
        }
    }
}
