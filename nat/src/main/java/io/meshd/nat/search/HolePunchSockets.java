package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Outbox;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** The temporary sockets of the hard side in a port search. Each opens one port of its NAT towards the peer. */
final class HolePunchSockets {
    private final PublicKey peer;
    private final InetSocketAddress target;
    private final SearchSocketPool sockets;
    private final List<Integer> open = new ArrayList<>();
    private int wanted;
    private long repeatNanos;
    private long roundNanos;
    /** How many sockets have repeated their probe in the current round. */
    private int repeated;

    /** Starts without open sockets. */
    HolePunchSockets(PublicKey peer, InetSocketAddress target, SearchSocketPool sockets) {
        this.peer = peer;
        this.target = target;
        this.sockets = sockets;
    }

    /** Sets how many sockets to open, and the interval at which each repeats its probe. */
    void setCount(long nowNanos, int count, long everyNanos) {
        wanted = count;
        repeatNanos = everyNanos;
        roundNanos = nowNanos;
        repeated = Integer.MAX_VALUE;
    }

    /**
     * Sends at most {@code most} datagrams, and returns how many of them began new flows.
     *
     * @param room         how many sockets may be added
     * @param changesPorts whether a socket is replaced when its probe is due again. The peer's failed tries keep the
     *                     peer's NAT open for the ports that they went to, and the new outside port may be one of
     *                     these.
     */
    int send(long nowNanos, int most, int room, boolean changesPorts, RandomGenerator random, Outbox out) {
        int flows = 0;
        int left = most;
        for (; left > 0 && flows < room && open.size() < wanted; left--) {
            int socket = sockets.open(peer);
            open.add(socket);
            probe(nowNanos, socket, random, out);
            flows++;
        }
        if (nowNanos - roundNanos >= repeatNanos) {
            roundNanos = nowNanos;
            repeated = 0;
        }
        for (; left > 0 && repeated < open.size(); left--) {
            if (changesPorts && sockets.flows.allowsAnotherHole(nowNanos)) {
                sockets.closeUnused(nowNanos, peer, List.of(open.get(repeated)), out);
                open.set(repeated, sockets.open(peer));
                flows++;
            }
            probe(nowNanos, open.get(repeated), random, out);
            repeated++;
        }
        return flows;
    }

    private void probe(long nowNanos, int socket, RandomGenerator random, Outbox out) {
        sockets.probe(nowNanos, peer, new Endpoint.Direct(target, socket), random, out);
    }

    /** Returns the numbers of the open sockets. */
    List<Integer> open() {
        return List.copyOf(open);
    }
}
