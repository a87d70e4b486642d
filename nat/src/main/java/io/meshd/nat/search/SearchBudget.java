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
 * <p>Each peer gets one search an hour between two networks, and another one soon after a search that hardly began. A
 * peer that gives a victim's address as its own causes one search, and all peers together cause three. If this node or
 * the peer changes its network, the count starts again. But a peer's network is only what the peer says, so it may
 * change only a limited number of times.
 */
final class SearchBudget {
    static final long PERIOD_NANOS = 3_600_000_000_000L;
    /**
     * Most searches in an hour. This is enough for all peers of a laptop that are behind hard NATs, and limits somebody
     * who makes this node believe again and again that it is in another network.
     */
    static final int SEARCHES_MAX = 8;
    /** The last of these are kept for hosts that have no path, so that hopeless searches do not use them up. */
    private static final int RESERVED = 3;

    /**
     * Most of these for one peer from one network of this node. A travelling peer does not change networks more often.
     */
    static final int PER_PEER_MAX = 3;

    /** Most of these to one address from one network of this node, so that several hosts of a home have their turn. */
    static final int PER_TARGET_MAX = 3;
    /**
     * Replaces both limits where a search has found the peer before, because no victim is there. A search also fails if a
     * laptop sleeps or a host is busy with another, and that happens three times in a row.
     */
    static final int PER_FOUND_PEER_MAX = 6;
    /** Providers give an address to somebody else after a day. */
    static final long FOUND_NANOS = 24 * PERIOD_NANOS;

    /** Pause after a search that a busy router or host ended soon after it began. */
    static final long PAUSE_NANOS = 30_000_000_000L;

    private final ArrayDeque<Spent> spent = new ArrayDeque<>();
    /** Where a search has last found each peer. */
    private final Map<PublicKey, Found> found = new HashMap<>();

    private record Found(InetAddress address, long atNanos) {}

    /** One search; {@code target} is null if nothing was sent. */
    private record Spent(PublicKey peer, Set<InetAddress> network, @Nullable InetAddress target, long atNanos,
            long againNanos) {
        Spent(PublicKey peer, Set<InetAddress> network, @Nullable InetAddress target, long atNanos) {
            this(peer, Set.copyOf(network), target, atNanos, atNanos + PERIOD_NANOS);
        }
    }

    /** Whether a search may be made now. */
    boolean allows(long nowNanos, PublicKey peer, Set<InetAddress> network, InetAddress target) {
        return !isExhausted(nowNanos, peer, network, target) && spent.stream().noneMatch(past -> past.peer.equals(peer)
                && past.network.equals(network) && target.equals(past.target) && nowNanos - past.againNanos < 0);
    }

    /** The same for a peer whose packets no marked relay carries meanwhile, so that it cannot wait for an hour. */
    boolean allowsUrgent(long nowNanos, PublicKey peer, Set<InetAddress> network, InetAddress target) {
        return allows(nowNanos, peer, network, target) || (!isExhausted(nowNanos, peer, network, target)
                && spent.stream().noneMatch(past -> past.peer.equals(peer) && nowNanos - past.atNanos < PAUSE_NANOS));
    }

    /** Whether one of the limits for an hour is reached. */
    boolean isExhausted(long nowNanos, PublicKey peer, Set<InetAddress> network, InetAddress target) {
        while (!spent.isEmpty() && nowNanos - spent.getFirst().atNanos >= PERIOD_NANOS) {
            spent.removeFirst();
        }
        List<Spent> here = spent.stream().filter(past -> past.network.equals(network)).toList();
        List<Spent> there = here.stream().filter(past -> target.equals(past.target)).toList();
        found.values().removeIf(one -> nowNanos - one.atNanos >= FOUND_NANOS);
        boolean wasThere = wasFound(peer, target);
        boolean hasFailed = !wasThere && there.stream().anyMatch(past -> past.peer.equals(peer));
        return spent.size() >= SEARCHES_MAX || (hasFailed && isLow()) || (!wasThere && there.size() >= PER_TARGET_MAX)
                || here.stream()
                        .filter(past -> past.peer.equals(peer))
                        .count() >= (wasThere ? PER_FOUND_PEER_MAX : PER_PEER_MAX);
    }

    /**
     * Counts a search that a peer asked for and did not begin. Otherwise a peer could keep this node from searches with
     * others for ever. The address that it named does not count as searched, because it may belong to a peer that does
     * search.
     */
    void spendInVain(long nowNanos, PublicKey peer, Set<InetAddress> network) {
        spent.addLast(new Spent(peer, network, null, nowNanos));
    }

    /** Marks the last search for a peer as hardly begun: it counts, but another may follow soon. */
    void cutShort(long nowNanos, PublicKey peer) {
        Spent last = spent.peekLast();
        if (last != null && last.peer.equals(peer)) {
            spent.removeLast();
            spent.addLast(new Spent(peer, last.network, last.target, last.atNanos, nowNanos + PAUSE_NANOS));
        }
    }

    /** Takes back the searches for a peer that has answered from this address. So it is no victim's. */
    void refund(long nowNanos, PublicKey peer, InetAddress target) {
        found.put(peer, new Found(target, nowNanos));
        spent.removeIf(past -> past.peer.equals(peer) && (past.target == null || past.target.equals(target)));
    }

    /** Whether the last search that has found a peer did so at this address. */
    boolean wasFound(PublicKey peer, InetAddress target) {
        Found last = found.get(peer);
        return last != null && last.address.equals(target);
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
