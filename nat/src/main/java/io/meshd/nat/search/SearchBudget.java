package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many port searches a node makes, so that no router is overloaded and nobody can direct searches at a
 * victim.
 *
 * <p>Usually a peer gets one search an hour for each pair of networks. It gets another after {@link #PAUSE_NANOS} if
 * the search is urgent, or the last one succeeded or was cut short. Peers that claim a victim's address cause at most
 * {@link #PER_TARGET_MAX} searches there in an hour, all together. The counts for a peer and an address start again
 * when this node changes its network. The peer's address is only its own claim, so {@link #PER_PEER_MAX} applies across
 * all its addresses.
 */
final class SearchBudget {
    static final long PERIOD_NANOS = 3_600_000_000_000L;
    /**
     * The most searches in an hour. This is enough for all peers of a laptop that are behind hard NATs. It also limits
     * an attacker who keeps making this node believe that its network has changed.
     */
    static final int SEARCHES_MAX = 8;
    /**
     * This many of the hour's searches are reserved for peers without any path, so that hopeless searches do not use up
     * all.
     */
    private static final int RESERVED = 3;

    /**
     * The most searches in an hour for one peer from one network of this node. A travelling peer does not change
     * networks more often.
     */
    static final int PER_PEER_MAX = 3;

    /**
     * The most searches in an hour to one address from one network of this node, for peers that were not found there.
     * Several hosts may share that address.
     */
    static final int PER_TARGET_MAX = 3;
    /**
     * Replaces {@link #PER_PEER_MAX} and {@link #PER_TARGET_MAX} at an address where a search has found the peer, which
     * is therefore not a victim's. Three searches in a row can fail just because a laptop sleeps or a host is busy with
     * another search.
     */
    static final int PER_FOUND_PEER_MAX = 6;
    /** How long a peer counts as found at an address. Providers may reassign the address after a day. */
    static final long FOUND_NANOS = 24 * PERIOD_NANOS;

    /** Pause after a search that a busy router or host ended soon after it began. */
    static final long PAUSE_NANOS = 30_000_000_000L;

    private final ArrayDeque<Spent> spent = new ArrayDeque<>();
    /** Where a search has last found each peer. */
    private final Map<PublicKey, Found> found = new HashMap<>();

    private record Found(InetAddress address, long atNanos) {}

    /** One search; {@code target} is null if nothing was sent. */
    private record Spent(PublicKey peer, Set<InetAddress> network, @Nullable InetAddress target, long atNanos,
            long retryNanos) {
        Spent(PublicKey peer, Set<InetAddress> network, @Nullable InetAddress target, long atNanos) {
            this(peer, Set.copyOf(network), target, atNanos, atNanos + PERIOD_NANOS);
        }
    }

    /** Whether a search may be made now. */
    boolean allows(long nowNanos, PublicKey peer, Set<InetAddress> network, InetAddress target) {
        return !isExhausted(nowNanos, peer, network, target) && spent.stream().noneMatch(past -> past.peer.equals(peer)
                && past.network.equals(network) && target.equals(past.target) && nowNanos - past.retryNanos < 0);
    }

    /**
     * Like {@link #allows}, but a retry waits only for {@link #PAUSE_NANOS}. For a peer without a marked relay, which
     * cannot wait for an hour.
     */
    boolean allowsUrgent(long nowNanos, PublicKey peer, Set<InetAddress> network, InetAddress target) {
        return allows(nowNanos, peer, network, target) || (!isExhausted(nowNanos, peer, network, target)
                && spent.stream().noneMatch(past -> past.peer.equals(peer) && nowNanos - past.atNanos < PAUSE_NANOS));
    }

    private void expire(long nowNanos) {
        while (!spent.isEmpty() && nowNanos - spent.getFirst().atNanos >= PERIOD_NANOS) {
            spent.removeFirst();
        }
    }

    /** Whether one of the hourly limits is reached. */
    boolean isExhausted(long nowNanos, PublicKey peer, Set<InetAddress> network, InetAddress target) {
        expire(nowNanos);
        List<Spent> fromNetwork = spent.stream().filter(past -> past.network.equals(network)).toList();
        found.values().removeIf(one -> nowNanos - one.atNanos >= FOUND_NANOS);
        List<Spent> toTarget = fromNetwork.stream()
                .filter(past -> target.equals(past.target) && !wasFound(past.peer, target)).toList();
        boolean wasFoundAtTarget = wasFound(peer, target);
        boolean hasFailed = !wasFoundAtTarget && toTarget.stream().anyMatch(past -> past.peer.equals(peer));
        return spent.size() >= SEARCHES_MAX || (hasFailed && isLow())
                || (!wasFoundAtTarget && toTarget.size() >= PER_TARGET_MAX)
                || fromNetwork.stream()
                        .filter(past -> past.peer.equals(peer))
                        .count() >= (wasFoundAtTarget ? PER_FOUND_PEER_MAX : PER_PEER_MAX);
    }

    /**
     * Counts a search that a peer asked for and did not begin. Otherwise the peer could block this node's searches with
     * others for ever. The address that the peer named does not count as searched, because it may belong to another,
     * honest peer.
     */
    void spendUnstarted(long nowNanos, PublicKey peer, Set<InetAddress> network) {
        spent.addLast(new Spent(peer, network, null, nowNanos));
    }

    /** Lets another search for a peer follow its last one soon. That one still counts. */
    void allowRetry(long nowNanos, PublicKey peer) {
        Spent last = spent.peekLast();
        if (last != null && last.peer.equals(peer)) {
            spent.removeLast();
            spent.addLast(new Spent(peer, last.network, last.target, last.atNanos, nowNanos + PAUSE_NANOS));
        }
    }

    /**
     * Notes that a peer has answered from this address, which is therefore not a victim's. Its search still counts, but
     * another may follow soon.
     */
    void found(long nowNanos, PublicKey peer, InetAddress target) {
        found.put(peer, new Found(target, nowNanos));
        allowRetry(nowNanos, peer);
    }

    /** Like {@link #found}, but the searches for the peer no longer count. */
    void refund(long nowNanos, PublicKey peer, InetAddress target) {
        found(nowNanos, peer, target);
        spent.removeIf(past -> past.peer.equals(peer) && (past.target == null || past.target.equals(target)));
    }

    /** Whether the last successful search for this peer found it at this address. */
    boolean wasFound(PublicKey peer, InetAddress target) {
        Found last = found.get(peer);
        return last != null && last.address.equals(target);
    }

    /** How many searches count now. */
    int count(long nowNanos) {
        expire(nowNanos);
        return spent.size();
    }

    /** How many searches for a peer count now. */
    long count(PublicKey peer) {
        return spent.stream().filter(past -> past.peer.equals(peer)).count();
    }

    /** Whether only the reserved searches are left. */
    boolean isLow() {
        return spent.size() >= SEARCHES_MAX - RESERVED;
    }

    /** Counts a search. */
    void spend(long nowNanos, PublicKey peer, Set<InetAddress> network, InetAddress target) {
        spent.addLast(new Spent(peer, network, target, nowNanos));
    }
}
