package io.meshd.node.decisions;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.protocol.Capability;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.IntroductionSet;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Introduces nodes to peers of earlier versions, and receives introductions from those that it trusts as introducers.
 * All others use {@link DecisionExchange}. Node thread.
 *
 * <p>A node asks its introducer, page by page, when the introducer has restarted or announces another digest of its
 * set. A set counts only when it is complete, so nodes that are missing in a new one are withdrawn. An introducer
 * announces changes only to peers that have asked, and repeats that until they have the new set. Introductions are
 * never passed on: an introducer sends only its own, in its own sessions.
 */
public final class Introductions {
    /**
     * A question, its answer or an announcement may be lost. This is the time until the first repetition; it doubles
     * each time.
     */
    private static final long REPEAT_NANOS = 1_000_000_000L;
    private static final long REPEAT_NANOS_MAX = 256_000_000_000L;

    private final Neighbours neighbours;
    private final NodeEnvironment environment;
    private final Counters counters;
    private IntroductionSet forAll = IntroductionSet.EMPTY;
    private IntroductionSet forInvited = IntroductionSet.EMPTY;
    private Set<PublicKey> invited = Set.of();
    /** Whether {@link #offer} was called. Until then, this node does not know whom it introduces. */
    private boolean isOffering;
    private final Map<PublicKey, Listener> listeners = new LinkedHashMap<>();
    private final Map<PublicKey, Received> introducers = new LinkedHashMap<>();
    /** The next deadline; null if it must be computed again. */
    private @Nullable Long nextNanos;

    /** A peer that has asked for introductions. */
    private static final class Listener {
        final TokenBucket questions = TokenBucket.oneEach(50_000_000L, 64);
        Bytes known = IntroductionSet.UNHEARD;
        long announceNanos = Deadlines.NEVER;
        long waitNanos = REPEAT_NANOS;
    }

    /** What this node has received from one introducer. */
    private static final class Received {
        /** The digest of the last complete set, and the run of the introducer in which it was confirmed. */
        Bytes known = IntroductionSet.UNHEARD;
        long confirmedEpoch = -1;
        /** The digest of the set that is being fetched. */
        Bytes wanted = IntroductionSet.UNHEARD;
        final List<Introduction> pages = new ArrayList<>();
        int page;
        long askNanos = Deadlines.NEVER;
        long waitNanos = REPEAT_NANOS;
        /**
         * Allows fetching a set of the largest size without a pause. Only an introducer that changes its set with every
         * answer needs more.
         */
        final TokenBucket questions = TokenBucket.oneEach(50_000_000L, 256);

        void begin() {
            pages.clear();
            page = 0;
            waitNanos = REPEAT_NANOS;
        }
    }

    public Introductions(Neighbours neighbours, NodeEnvironment environment, Counters counters) {
        this.neighbours = neighbours;
        this.environment = environment;
        this.counters = counters;
    }

    /**
     * Sets the introductions that this node sends from now on.
     *
     * @param toAll     the introductions for all peers: the nodes that this node admitted by invitation
     * @param toInvited the introductions for invited peers: all nodes that this node trusts itself, since these
     *                  peers have nobody else to ask
     * @param newcomers the invited peers
     */
    public void offer(long nowNanos, IntroductionSet toAll, IntroductionSet toInvited,
            Collection<PublicKey> newcomers) {
        nextNanos = null;
        isOffering = true;
        forAll = toAll;
        forInvited = toInvited;
        invited = new HashSet<>(newcomers);
        listeners.keySet().removeIf(peer -> neighbours.of(peer) == null);
        listeners.forEach((peer, listener) -> {
            if (!listener.known.equals(setFor(peer).digest())) {
                listener.waitNanos = REPEAT_NANOS;
                listener.announceNanos = nowNanos;
            }
        });
    }

    private IntroductionSet setFor(PublicKey peer) {
        return invited.contains(peer) ? forInvited : forAll;
    }

    /** Trusts exactly these peers as introducers from now on. */
    public void trustIntroducers(long nowNanos, Collection<PublicKey> trusted) {
        nextNanos = null;
        introducers.keySet().retainAll(trusted);
        for (PublicKey key : trusted) {
            if (!introducers.containsKey(key)) {
                Received received = new Received();
                introducers.put(key, received);
                Neighbour neighbour = neighbours.of(key);
                if (hasSession(nowNanos, key) && neighbour != null && isAsked(neighbour.record())) {
                    received.askNanos = nowNanos;
                }
            }
        }
    }

    private boolean hasSession(long nowNanos, PublicKey key) {
        Neighbour neighbour = neighbours.of(key);
        return neighbour != null && neighbour.tunnel.hasSession(nowNanos);
    }

    /** Whether a peer has no {@link DecisionExchange}. */
    private static boolean isAsked(@Nullable NodeRecord record) {
        return record != null && (record.capabilities() & Capability.DECISIONS) == 0;
    }

    /** Handles a neighbour's hello, whose epoch identifies the neighbour's run. */
    public void handleHello(long nowNanos, PublicKey from, NodeRecord record) {
        Received received = introducers.get(from);
        if (received != null && received.confirmedEpoch != record.epoch() && received.askNanos == Deadlines.NEVER
                && isAsked(record)) {
            received.begin();
            received.askNanos = nowNanos;
            nextNanos = null;
        }
    }

    /** Answers a peer that asks for introductions. */
    public void handle(long nowNanos, PublicKey from, Frame.IntroductionsAsked asked, Outbox outbox) {
        nextNanos = null;
        Listener listener = listeners.computeIfAbsent(from, _ -> new Listener());
        if (!listener.questions.take(nowNanos)) {
            counters.dropped(DropReason.RATE_LIMITED);
            return;
        }
        listener.known = asked.known();
        listener.announceNanos = Deadlines.NEVER;
        if (!isOffering) {
            // An empty set would withdraw all nodes that this one introduced in its last run. The peer asks again, and
            // `offer` announces a set that the peer does not have.
            return;
        }
        IntroductionSet set = setFor(from);
        if (asked.known().equals(set.digest())) {
            outbox.send(from, new Frame.Introductions(set.digest(), 0, 0, List.of()));
        } else {
            List<List<Introduction>> pages = set.pages();
            int page = Math.min(asked.page(), pages.size() - 1);
            outbox.send(from, new Frame.Introductions(set.digest(), page, pages.size(), pages.get(page)));
        }
    }

    /** Handles an introducer's answer or its announcement of a new set. */
    public void handle(long nowNanos, PublicKey from, Frame.Introductions answer, Outbox outbox) {
        nextNanos = null;
        Received received = introducers.get(from);
        Neighbour neighbour = neighbours.of(from);
        if (received == null || neighbour == null
                || answer.introductions().stream().anyMatch(introduction -> !introduction.introducer().equals(from))) {
            counters.dropped(DropReason.UNAUTHORIZED_PEER);
        } else if (answer.pages() == 0) {
            if (answer.digest().equals(received.known)) {
                received.askNanos = Deadlines.NEVER;
                received.confirmedEpoch = neighbour.record() == null ? -1 : neighbour.record().epoch();
            } else if (!answer.digest().equals(received.wanted) || received.askNanos == Deadlines.NEVER) {
                received.wanted = answer.digest();
                received.begin();
                ask(nowNanos, from, received, outbox);
            }
        } else if (received.askNanos != Deadlines.NEVER) {
            page(nowNanos, from, received, answer, outbox);
        }
    }

    private void page(long nowNanos, PublicKey from, Received received, Frame.Introductions answer, Outbox outbox) {
        if (!answer.digest().equals(received.wanted)) {
            // The set has changed meanwhile, so the node fetches it from the beginning.
            received.wanted = answer.digest();
            received.begin();
        }
        if (answer.page() != received.page) {
            if (received.page == 0) {
                ask(nowNanos, from, received, outbox);
            }
            return;
        }
        received.pages.addAll(answer.introductions());
        received.page++;
        received.waitNanos = REPEAT_NANOS;
        if (received.page == answer.pages() || received.pages.size() >= IntroductionSet.INTRODUCTIONS_MAX) {
            IntroductionSet whole = IntroductionSet.of(received.pages);
            received.begin();
            if (!whole.digest().equals(answer.digest())) {
                // The introducer contradicts itself: the pages do not match the digest. The node ignores the set and
                // does not ask again soon.
                counters.dropped(DropReason.MALFORMED);
                received.askNanos = nowNanos + REPEAT_NANOS_MAX;
                return;
            }
            received.known = whole.digest();
            environment.introduced(from, whole.introductions());
        }
        // Asks for the next page, or confirms that all have arrived.
        ask(nowNanos, from, received, outbox);
    }

    private static void ask(long nowNanos, PublicKey of, Received received, Outbox outbox) {
        if (received.questions.take(nowNanos)) {
            outbox.send(of, new Frame.IntroductionsAsked(received.known, received.page));
        }
        received.askNanos = nowNanos + received.waitNanos;
        received.waitNanos = Math.min(2 * received.waitNanos, REPEAT_NANOS_MAX);
    }

    public void handleTimeout(long nowNanos, Outbox outbox) {
        if (!Deadlines.isDue(nextDeadlineNanos(), nowNanos)) {
            return;
        }
        nextNanos = null;
        introducers.forEach((key, received) -> {
            if (Deadlines.isDue(received.askNanos, nowNanos)) {
                if (hasSession(nowNanos, key)) {
                    ask(nowNanos, key, received, outbox);
                } else {
                    // The node asks again when the introducer says hello in the next session.
                    received.askNanos = Deadlines.NEVER;
                    received.confirmedEpoch = -1;
                }
            }
        });
        listeners.forEach((key, listener) -> {
            if (Deadlines.isDue(listener.announceNanos, nowNanos)) {
                if (hasSession(nowNanos, key)) {
                    outbox.send(key, new Frame.Introductions(setFor(key).digest(), 0, 0, List.of()));
                }
                listener.announceNanos = nowNanos + listener.waitNanos;
                listener.waitNanos = Math.min(2 * listener.waitNanos, REPEAT_NANOS_MAX);
            }
        });
    }

    public long nextDeadlineNanos() {
        if (nextNanos == null) {
            nextNanos = firstDeadlineNanos();
        }
        return nextNanos;
    }

    private long firstDeadlineNanos() {
        long next = Deadlines.NEVER;
        for (Received received : introducers.values()) {
            next = Deadlines.earlier(next, received.askNanos);
        }
        for (Listener listener : listeners.values()) {
            next = Deadlines.earlier(next, listener.announceNanos);
        }
        return next;
    }
}
