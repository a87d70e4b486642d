package io.meshd.nat.rendezvous;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Schedules the calls to absent peers: which peer, in which slot, and when. */
final class CallAgenda {

    private static final long SECOND = 1_000_000_000L;

    /** The most peers that are called after this host has moved. The others are found by visits. */
    private static final int CALLED_MAX = 16;

    /** The most peers that also get fallback attempts, in the pair slot and in the slots of other days. */
    private static final int FALLBACK_PEERS_MAX = 3;

    /** The delay between calls to two peers. One answer makes most of the other calls unnecessary. */
    private static final long NEXT_PEER_NANOS = 2 * SECOND;
    /**
     * Malicious DHT nodes may have misled a call's lookup. After this time the call has ended, so a retry begins a new
     * lookup at other nodes.
     */
    private static final long RETRY_NANOS = 90 * SECOND;

    /** An attempt that is overdue by this time is dropped. */
    private static final long STALE_NANOS = 300 * SECOND;

    private static final long VISIT_INTERVAL_NANOS = 900 * SECOND;
    private static final long PEER_VISIT_INTERVAL_NANOS = 3_600 * SECOND;

    /**
     * The most peers whose pair slots can be visited in turn before the calls there expire. If more are absent and this
     * host reaches no peer, every second visit is reserved for the peers that most likely answer.
     */
    private static final int VISITED_EVENLY_MAX = 8;

    /** The reason for an attempt. */
    enum Purpose {
        /** The peer probably reads this slot. */
        LIKELY,
        /** The peer may have a new inbox, or one of the two clocks may be wrong. */
        FALLBACK,
        /** The peer has called, but has not confirmed the answer. It may have stopped polling for one. */
        CALL_BACK,
        /** A periodic visit: this host writes its call to the pair slot, and reads the peer's call. */
        VISIT
    }

    /**
     * A scheduled call.
     *
     * @param usesPairSlot whether to use the pair slot even if the peer's inbox is known
     * @param dayOffset    the day of the slot, relative to today
     */
    record Attempt(PublicKey peer, boolean usesPairSlot, int dayOffset, Purpose purpose, long dueNanos) {}

    private final List<Attempt> attempts = new ArrayList<>();
    private final Map<PublicKey, Long> lastVisitNanos = new HashMap<>();
    /** The peers that may not know this host's inbox, each with the day of the last call in its pair slot. */
    private final Map<PublicKey, Long> announcedDays = new HashMap<>();
    private long nextVisitNanos = Deadlines.NEVER;
    private boolean visitsLikeliest;

    /**
     * Replaces all attempts by calls to the absent peers, because this host's address may have changed.
     *
     * @param absent         the absent peers; those that most likely answer are first
     * @param needsFallbacks selects the peers that other members may be unable to find for this host
     */
    void callAll(long nowNanos, List<PublicKey> absent, Predicate<PublicKey> needsFallbacks) {
        attempts.clear();
        List<PublicKey> called = absent.stream().limit(CALLED_MAX).toList();
        called.forEach(peer -> call(nowNanos + called.indexOf(peer) * NEXT_PEER_NANOS, peer));
        called.stream().filter(needsFallbacks).limit(FALLBACK_PEERS_MAX).forEach(peer -> {
            long fromNanos = nowNanos + called.indexOf(peer) * NEXT_PEER_NANOS;
            addFallback(peer, true, 0, fromNanos + 15 * SECOND);
            addFallback(peer, false, -1, fromNanos + 25 * SECOND);
            addFallback(peer, false, 1, fromNanos + 25 * SECOND);
            addFallback(peer, true, -1, fromNanos + 50 * SECOND);
            addFallback(peer, false, -2, fromNanos + 60 * SECOND);
            addFallback(peer, false, 2, fromNanos + 60 * SECOND);
            addFallback(peer, false, 0, fromNanos + RETRY_NANOS);
        });
    }

    /** Schedules a call in the peer's inbox, or in the pair slot if the inbox is unknown. */
    void call(long dueNanos, PublicKey peer) {
        if (attempts.stream().filter(one -> one.purpose == Purpose.LIKELY && !one.peer.equals(peer))
                .count() < CALLED_MAX) {
            attempts.removeIf(one -> one.purpose == Purpose.LIKELY && one.peer.equals(peer));
            attempts.add(new Attempt(peer, false, 0, Purpose.LIKELY, dueNanos));
        }
    }

    /** Schedules a call to a peer whose own call may be old. It is dropped if the peer answers first. */
    void callBack(long nowNanos, PublicKey peer) {
        attempts.removeIf(one -> one.purpose == Purpose.CALL_BACK && one.peer.equals(peer));
        attempts.add(new Attempt(peer, false, 0, Purpose.CALL_BACK, nowNanos + 20 * SECOND));
    }

    /** Schedules a call in the pair slot. It is dropped if the peer answers first. */
    void callInPairSlot(long nowNanos, PublicKey peer) {
        attempts.removeIf(one -> one.usesPairSlot && one.dayOffset == 0 && one.peer.equals(peer));
        addFallback(peer, true, 0, nowNanos + 30 * SECOND);
    }

    /**
     * Schedules a call in each day's pair slot for a peer that may not know this host's inbox. The peer reads that slot
     * when it starts. Periodic visits renew the call, but the first of them would come too late.
     *
     * @param isInboxUnknown whether this host does not know the peer's inbox either
     */
    void announceInbox(long nowNanos, PublicKey peer, boolean isInboxUnknown, LongSupplier pairDay) {
        if (announcedDays.containsKey(peer) || (isInboxUnknown && announcedDays.size() < VISITED_EVENLY_MAX)) {
            Long day = pairDay.getAsLong();
            if (!day.equals(announcedDays.put(peer, day))) {
                attempts.add(
                        new Attempt(peer, true, 0, Purpose.LIKELY, nowNanos + announcedDays.size() * NEXT_PEER_NANOS));
                attempts.add(new Attempt(peer, true, 0, Purpose.VISIT, nowNanos + 2 * RETRY_NANOS));
            }
        }
    }

    /** Stops the daily calls of {@link #announceInbox} for all peers but these. */
    void retainAnnouncements(Collection<PublicKey> peers) {
        announcedDays.keySet().retainAll(peers);
    }

    private void addFallback(PublicKey peer, boolean usesPairSlot, int dayOffset, long dueNanos) {
        attempts.add(new Attempt(peer, usesPairSlot, dayOffset, Purpose.FALLBACK, dueNanos));
    }

    /** Drops the attempts that are long overdue or no longer needed. */
    void retain(long nowNanos, Predicate<Attempt> isNeeded) {
        attempts.removeIf(one -> nowNanos - one.dueNanos > STALE_NANOS || !isNeeded.test(one));
    }

    /** Removes and returns the attempt that has been due for the longest time; null if none is. */
    @Nullable
    Attempt takeDue(long nowNanos) {
        Attempt due = attempts.stream().filter(one -> Deadlines.isDue(one.dueNanos, nowNanos))
                .min(Comparator.comparingLong(one -> one.dueNanos - nowNanos)).orElse(null);
        attempts.remove(due);
        return due;
    }

    /** Records that this host has used the pair slot of this peer. */
    void recordVisit(long nowNanos, PublicKey peer) {
        lastVisitNanos.put(peer, nowNanos);
    }

    /** Returns the next visit, or null if none is due. {@code absent} is ordered as for {@link #callAll}. */
    @Nullable
    Attempt takeVisit(long nowNanos, List<PublicKey> absent, boolean isAlone) {
        if (nextVisitNanos != Deadlines.NEVER && !Deadlines.isDue(nextVisitNanos, nowNanos)) {
            return null;
        }
        boolean isFirst = nextVisitNanos == Deadlines.NEVER;
        nextVisitNanos = nowNanos + VISIT_INTERVAL_NANOS;
        lastVisitNanos.keySet().retainAll(Set.copyOf(absent));
        visitsLikeliest = !visitsLikeliest && isAlone && absent.size() > VISITED_EVENLY_MAX;
        ToLongFunction<PublicKey> sinceVisitNanos = peer -> nowNanos
                - lastVisitNanos.getOrDefault(peer, nowNanos - Long.MAX_VALUE);
        return absent.stream().limit(isFirst ? 0 : visitsLikeliest ? FALLBACK_PEERS_MAX : absent.size())
                .filter(peer -> sinceVisitNanos.applyAsLong(peer) >= PEER_VISIT_INTERVAL_NANOS - SECOND)
                .max(Comparator.comparingLong(sinceVisitNanos))
                .map(peer -> new Attempt(peer, true, 0, Purpose.VISIT, nowNanos))
                .orElse(null);
    }
}
