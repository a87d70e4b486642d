package io.meshd.nat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MeshSize;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Manages the paths to all peers, with one deadline for all of them.
 *
 * <p>Has no clock or socket of its own: callers pass in the time, effects go to the outbox, and one thread owns it. The
 * number of peers has no limit here, because the caller adds only peers that it trusts.
 */
public final class Paths {
    /** WireGuard's default MTU. */
    public static final int MTU_BYTES_DEFAULT = 1_420;

    /** Peers that are asked: enough to learn how a NAT maps, even if one does not answer. */
    private static final int ASKED_MAX = 4;

    private final PublicKey self;
    private final BindingLifetime lifetime = new BindingLifetime();
    private final RandomGenerator random;
    private final PathCounts tally = new PathCounts();
    private int largestBytes = MTU_BYTES_DEFAULT;
    private boolean isOpen4;
    private boolean isOpen6;
    private final PathAgenda agenda = new PathAgenda();
    private final SequencedMap<PublicKey, PeerPaths> peers = new LinkedHashMap<>();

    /**
     * Starts without peers.
     *
     * @param self   the key of this node: of two equal paths, the node with the smaller key chooses
     * @param random source of the tokens of probes, which nobody must be able to predict
     */
    public Paths(PublicKey self, RandomGenerator random) {
        this.self = self;
        this.random = random;
    }

    /** Returns the paths to a peer, and adds the peer if it is not known yet. */
    public PeerPaths of(PublicKey peer) {
        PeerPaths known = peers.get(peer);
        if (known != null) {
            return known;
        }
        PeerPaths paths = new PeerPaths(self, peer, lifetime, random, tally, agenda, () -> largestBytes,
                this::isOpenTowards);
        peers.put(peer, paths);
        agenda.isCrowd = MeshSize.isCrowd(peers.size());
        return paths;
    }

    /** Returns the paths to a peer; null if it is not known. */
    public @Nullable PeerPaths find(PublicKey peer) {
        return peers.get(peer);
    }

    /** Forgets a peer that is no longer trusted. */
    public void remove(long nowNanos, PublicKey peer, Outbox out) {
        PeerPaths paths = peers.remove(peer);
        agenda.isCrowd = MeshSize.isCrowd(peers.size());
        if (paths != null) {
            paths.forget(nowNanos, out);
        }
    }

    /**
     * Removes and returns the next peer whose paths may have changed since it was last returned; null if there is none.
     */
    public @Nullable PeerPaths takeChanged() {
        return agenda.takeChanged();
    }

    /** Returns all peers, in the order in which they became known. */
    public Collection<PeerPaths> all() {
        return Collections.unmodifiableCollection(peers.values());
    }

    /**
     * Sets by what factor probes are further apart and wait longer for their answers, because this node lacks processor
     * time; 1 if it does not. Late answers would else count as lost, and cause more probes. Peers to which packets of the
     * host flow keep the usual pace.
     */
    public void slowDown(int factor) {
        agenda.slowdown = factor;
    }

    /** Sets when idle peers get no keepalives, so that their sessions end. */
    public void spareSessionsIf(BooleanSupplier condition) {
        agenda.sparesSessions = condition;
    }

    /** Sets the MTU of this host's own interface, in bytes. No path gets larger packets. */
    public void mtuBytes(int bytes) {
        largestBytes = bytes;
    }

    /**
     * Says which network this host is in, by its own addresses and those seen from outside. What was learned earlier
     * about the NATs of this network then applies again.
     */
    public void network(Set<InetAddress> local, Set<InetAddress> outside) {
        lifetime.network(local, outside);
    }

    /** Returns for how long the NATs of the present network are known to remember an idle path. */
    public long bindingLifetimeNanos() {
        return lifetime.bindingTimeouts().provenNanos();
    }

    /** Asks some directly connected peers where they see this host, because the known address may be out of date. */
    public void askObservedEndpoint(long nowNanos) {
        int asked = 0;
        for (PeerPaths paths : peers.values()) {
            asked += paths.askObservedEndpoint(nowNanos) ? 1 : 0;
            if (asked == ASKED_MAX) {
                return;
            }
        }
    }

    /**
     * Sets whether everybody can reach this host over IPv4 and over IPv6, because there is no NAT or filter, or because
     * a peer has confirmed a port mapping. Then no path needs hole punching, whoever first reported its address.
     */
    public void open(boolean v4, boolean v6) {
        isOpen4 = v4;
        isOpen6 = v6;
    }

    private boolean isOpenTowards(Endpoint endpoint) {
        return switch (endpoint) {
            case Endpoint.Direct(InetSocketAddress at, int _) ->
                at.getAddress() instanceof Inet6Address ? isOpen6 : isOpen4;
            case Endpoint.Relayed _ -> false;
        };
    }

    /** An address, link or route of this host changed. */
    public void networkChanged(long nowNanos, Outbox out) {
        for (PeerPaths paths : peers.values()) {
            paths.networkChanged(nowNanos, out);
        }
    }

    /** Probes the paths in use of all peers once, so that their measurements are current. */
    public void probeChosen(long nowNanos, Outbox out) {
        peers.values().forEach(peerPaths -> peerPaths.probeChosen(nowNanos, out));
    }

    /** Handles all deadlines that have passed, for all peers. */
    public void handleTimeout(long nowNanos, Outbox out) {
        for (PeerPaths due = agenda.firstDue(nowNanos); due != null; due = agenda.firstDue(nowNanos)) {
            due.handleTimeout(nowNanos, out);
        }
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        return agenda.nextDeadlineNanos();
    }

    public PathCounts tally() {
        return tally;
    }

    public PathCounters counters() {
        return tally.snapshot();
    }
}
