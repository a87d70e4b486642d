package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.nat.PathTimings;
import io.meshd.nat.Paths;
import io.meshd.nat.PeerPaths;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Numbers the extra sockets of port searches, and keeps those that a path uses open. */
public final class SearchSocketPool {
    /** The most sockets that stay open after their searches. Further peers behind such NATs are reached by relays. */
    static final int KEPT_MAX = 8;
    /** Replaces {@link #KEPT_MAX} for a standby relay, which needs a path to each member. */
    private static final int STANDBY_KEPT_MAX = 64;
    /** After this time without use, the NAT has forgotten the path, so its socket is closed. */
    static final long SILENT_NANOS = 120_000_000_000L;
    /**
     * The interval between checks for unused sockets. If a search hit several ports, both sides have settled on one of
     * them within this time.
     */
    private static final long CHECK_NANOS = 10_000_000_000L;

    public final RecentFlows flows = new RecentFlows();
    private final LocalSockets sockets;
    private final Paths paths;
    private final Map<Integer, Kept> kept = new LinkedHashMap<>();
    /**
     * The open sockets of {@link AgreedPorts}. Often two pairs of ports work, and the two hosts may choose different
     * pairs.
     */
    private final Set<Integer> agreed = new HashSet<>();
    private int keptMax = KEPT_MAX;
    private int lastNumber;
    private long unwatchedFlows;
    private long nextCheckNanos = Deadlines.NEVER;

    private static final class Kept {
        final PublicKey peer;
        long usedNanos = Deadlines.NEVER;

        Kept(PublicKey peer) {
            this.peer = peer;
        }

        boolean isExpired(long nowNanos) {
            return PathTimings.since(usedNanos, nowNanos) > SILENT_NANOS;
        }
    }

    SearchSocketPool(LocalSockets sockets, Paths paths) {
        this.sockets = sockets;
        this.paths = paths;
    }

    void keepForAllMembers(boolean isStandbyRelay) {
        keptMax = isStandbyRelay ? STANDBY_KEPT_MAX : KEPT_MAX;
    }

    /** Whether another socket can be kept only in place of a present one. */
    boolean isFull() {
        return kept.size() >= keptMax;
    }

    /** Opens a socket that belongs to no peer. Packets that arrive there create no path until it is assigned to one. */
    public int open() {
        lastNumber++;
        sockets.open(lastNumber);
        return lastNumber;
    }

    /** Opens a socket through which the peer may become reachable. */
    int open(PublicKey peer) {
        return assign(peer, open());
    }

    /** Opens a socket at this port, through which the peer may become reachable. */
    int open(PublicKey peer, int port) {
        lastNumber++;
        sockets.open(lastNumber, port);
        agreed.add(lastNumber);
        return assign(peer, lastNumber);
    }

    private int assign(PublicKey peer, int socket) {
        PeerPaths peerPaths = paths.find(peer);
        if (peerPaths != null) {
            peerPaths.searchSockets().opened(socket);
        }
        return socket;
    }

    /** Makes the NAT accept packets from {@code towards} for this socket; see {@link LocalSockets#openNat}. */
    void openNat(long nowNanos, int socket, InetSocketAddress towards, int routers) {
        flows.addProbe(nowNanos, new Endpoint.Direct(towards, socket));
        sockets.openNat(socket, towards, routers);
    }

    /** Sends a probe that may begin a new flow in the NAT. */
    void probe(long nowNanos, PublicKey peer, Endpoint.Direct to, RandomGenerator random, Outbox out) {
        flows.addProbe(nowNanos, to);
        out.sendVia(peer, to, new Frame.PathProbe(random.nextLong()));
    }

    void addUnwatchedFlows(int count) {
        unwatchedFlows += count;
    }

    /** Returns how many flows were begun by searches that could not detect a full NAT table. */
    public long unwatchedFlows() {
        return unwatchedFlows;
    }

    public void close(int socket) {
        agreed.remove(socket);
        sockets.close(socket);
    }

    /** Closes the sockets of a finished search, except those on which the peer was heard. */
    void closeUnused(long nowNanos, PublicKey peer, List<Integer> opened, Outbox out) {
        for (int socket : opened) {
            PeerPaths peerPaths = paths.find(peer);
            if (peerPaths != null && peerPaths.isHeardBy(socket)) {
                kept.put(socket, new Kept(peer));
            } else {
                close(nowNanos, peer, socket, out);
            }
        }
        // The sort is stable, so among sockets of equal rank the oldest is closed.
        kept.keySet().stream().sorted(Comparator.comparingInt(socket -> usageRank(nowNanos, socket)))
                .limit(Math.max(0, kept.size() - keptMax)).toList().forEach(socket -> drop(nowNanos, socket, out));
        nextCheckNanos = kept.isEmpty() ? Deadlines.NEVER : nowNanos + CHECK_NANOS;
    }

    /**
     * Ranks a socket: 0 if it was never used, 1 if it was used earlier. One that is in use has 2 if it leads to an idle
     * member of a crowd, 4 if it leads to a standby relay, and else 3.
     */
    private int usageRank(long nowNanos, int socket) {
        Kept one = kept.get(socket);
        PeerPaths peerPaths = one == null ? null : paths.find(one.peer);
        if (one == null || peerPaths == null) {
            return 0;
        }
        if (!peerPaths.isInUse(nowNanos, socket)) {
            return one.usedNanos == Deadlines.NEVER ? 0 : 1;
        }
        return peerPaths.searchSockets().leadsToStandbyRelay() ? 4 : peerPaths.isSparing(nowNanos) ? 2 : 3;
    }

    private void drop(long nowNanos, int socket, Outbox out) {
        Kept dropped = kept.remove(socket);
        if (dropped != null) {
            close(nowNanos, dropped.peer, socket, out);
        }
    }

    private void close(long nowNanos, PublicKey peer, int socket, Outbox out) {
        PeerPaths peerPaths = paths.find(peer);
        if (peerPaths != null) {
            peerPaths.socketClosed(nowNanos, socket, out);
        }
        close(socket);
    }

    /** Closes the sockets of a peer that is no longer trusted. */
    void remove(long nowNanos, PublicKey peer, Outbox out) {
        for (Map.Entry<Integer, Kept> entry : new ArrayList<>(kept.entrySet())) {
            if (entry.getValue().peer.equals(peer)) {
                drop(nowNanos, entry.getKey(), out);
            }
        }
    }

    /** Closes sockets that have been unused for {@link #SILENT_NANOS}. */
    void handleTimeout(long nowNanos, Outbox out) {
        if (!Deadlines.isDue(nextCheckNanos, nowNanos)) {
            return;
        }
        for (Map.Entry<Integer, Kept> entry : new ArrayList<>(kept.entrySet())) {
            PeerPaths peerPaths = paths.find(entry.getValue().peer);
            if (peerPaths != null && peerPaths.isInUse(nowNanos, entry.getKey())) {
                entry.getValue().usedNanos = nowNanos;
            } else if (peerPaths == null || (entry.getValue().isExpired(nowNanos)
                    && !(agreed.contains(entry.getKey()) && peerPaths.mayBePeersChoice(nowNanos, entry.getKey())))) {
                drop(nowNanos, entry.getKey(), out);
            }
        }
        nextCheckNanos = kept.isEmpty() ? Deadlines.NEVER : nowNanos + CHECK_NANOS;
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    long nextDeadlineNanos() {
        return nextCheckNanos;
    }
}
