package io.meshd.node.guests;

import io.meshd.identity.TunnelKey;
import io.meshd.node.PeerGrant;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.PeerSettings;
import io.meshd.tunnel.Tunnel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Holds peers that have a session without being trusted: a limited number, each for a limited time. They own no
 * prefixes and are not neighbours. Node thread.
 *
 * @param <S> what the caller stores for each peer
 */
final class UntrustedPeers<S> {
    private final Tunnel tunnel;
    private final RandomGenerator random;
    private final String label;
    private final int peersMax;
    private final long lifetimeNanos;
    /** Ordered by time of arrival, oldest first. */
    private final Map<TunnelKey, UntrustedPeer<S>> present = new LinkedHashMap<>();

    /**
     * An untrusted peer with a session.
     *
     * @param frameState a substitute for its {@link Neighbour}, which {@code FrameTransport} needs to read its frames
     */
    record UntrustedPeer<S>(Peer tunnel, Neighbour frameState, long sinceNanos, S state) {}

    /**
     * Creates an empty set.
     *
     * @param label         name for such a peer, such as "a guest"
     * @param peersMax      the largest number of peers at a time
     * @param lifetimeNanos how long each may stay
     */
    UntrustedPeers(Tunnel tunnel, RandomGenerator random, String label, int peersMax, long lifetimeNanos) {
        this.tunnel = tunnel;
        this.random = random;
        this.label = label;
        this.peersMax = peersMax;
        this.lifetimeNanos = lifetimeNanos;
    }

    /** Returns whether there is no room for another peer. */
    boolean isFull(long nowNanos) {
        handleTimeout(nowNanos);
        return present.size() >= peersMax || tunnel.peers().size() >= Tunnel.PEERS_MAX;
    }

    /** Adds a peer. The caller must have checked {@link #isFull}. */
    void add(long nowNanos, TunnelKey key, S state) {
        Peer peer = tunnel.add(nowNanos, PeerSettings.meshd(key));
        PeerGrant nothing = new PeerGrant(label, null, key, List.of(), false, null, null, 0);
        present.put(key,
                new UntrustedPeer<>(peer, new Neighbour(nothing, peer, null, random.nextInt()), nowNanos, state));
    }

    /** Returns the peer with this key, or null. */
    @Nullable
    UntrustedPeer<S> of(TunnelKey key) {
        return present.get(key);
    }

    /** Returns the peer with exactly this session, or null. */
    @Nullable
    UntrustedPeer<S> of(Peer peer) {
        UntrustedPeer<S> visitor = present.get(peer.key());
        return visitor == null || visitor.tunnel != peer ? null : visitor;
    }

    /** Removes a peer, whose session the caller takes over. Returns null if there is none with this key. */
    @Nullable
    UntrustedPeer<S> release(TunnelKey key) {
        return present.remove(key);
    }

    /** Forgets a peer and its session. */
    void forget(TunnelKey key) {
        UntrustedPeer<S> visitor = present.remove(key);
        if (visitor != null) {
            tunnel.remove(visitor.tunnel);
        }
    }

    /** Forgets all peers whose keys match. */
    void forget(Predicate<TunnelKey> which) {
        List.copyOf(present.keySet()).stream().filter(which).forEach(this::forget);
    }

    int size() {
        return present.size();
    }

    void handleTimeout(long nowNanos) {
        List<TunnelKey> late = new ArrayList<>();
        for (UntrustedPeer<S> visitor : present.values()) {
            if (!Deadlines.isDue(visitor.sinceNanos + lifetimeNanos, nowNanos)) {
                break;
            }
            late.add(visitor.tunnel.key());
        }
        late.forEach(this::forget);
    }

    long nextDeadlineNanos() {
        return present.isEmpty() ? Deadlines.NEVER : present.values().iterator().next().sinceNanos + lifetimeNanos;
    }
}
