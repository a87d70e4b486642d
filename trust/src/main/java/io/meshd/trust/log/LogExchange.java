package io.meshd.trust.log;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Frame.LogState.Summary;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares logs with peers and fetches what this host lacks, until both sides are equal. One thread at a time.
 *
 * <p>A node tells its state at the beginning of a session if the hello shows a difference, and to a few peers after each
 * change. It repeats that until the peer answers, which the peer does when it has fetched what it lacked. So a change
 * costs each member about as much as the change is long.
 */
public final class LogExchange {
    /** Time until the first repetition; it doubles each time. */
    private static final long REPEAT_NANOS = 400_000_000L;
    private static final int DOUBLINGS_MAX = 7;
    /** Changes within this time are told together. */
    private static final long ROUND_NANOS = 100_000_000L;
    /** A node with no more peers than these tells all of them. */
    private static final int FEW_PEERS = 8;
    /** The author of a decision tells more peers, and so learns who has it. */
    private static final int PEERS_TOLD_FIRST = 32;
    /** Part of the nodes that tell a random peer besides the next one in the order of keys, which makes news fast. */
    private static final double RANDOM_PART = 0.5;
    /** A transfer that takes longer gets a second one beside it, so that a slow or hostile peer holds nothing back. */
    private static final long SLOW_NANOS = 1_000_000_000L;
    /** The hash in the hello of a node that has no log for the receiver. */
    private static final long NO_LOGS = 1;

    /** A peer that lacks more decisions than these was not following the changes anyway. */
    private static final int PUSHED_MAX = 16;

    /** What is pushed cannot be repeated later. */
    private static final int PUSHED_COPIES = 3;

    /**
     * A log that this host exchanges.
     *
     * @param readers    the peers that may have it
     * @param isOwn      whether this host's invitations and decisions go into it
     * @param isFollowed whether its decisions apply on this host
     */
    public record Shared(SignedLog log, Set<PublicKey> readers, boolean isOwn, boolean isFollowed) {
        public Shared {
            readers = Set.copyOf(readers);
        }
    }

    /** The node around the exchange. */
    public interface Surroundings {
        /** The peers that exchange logs and have a session. */
        List<PublicKey> partners(long nowNanos);

        boolean hasSession(long nowNanos, PublicKey peer);

        /** The time of day, for people. */
        Instant time(long nowNanos);

        /** Reports that a log has new decisions. */
        void logChanged();

        /** Reports in which log a peer says that it decides; null if in none. */
        void administers(PublicKey peer, @Nullable Founders founders);
    }

    private static final class Partner {
        /** Allows fetching a whole log without a pause. */
        final TokenBucket frames = TokenBucket.oneEach(20_000_000L, 1_024);
        final Map<Long, Summary> heard = new HashMap<>();
        /** What both had when a transfer brought nothing. Asking again would not bring more. */
        final Map<Long, List<Summary>> compared = new HashMap<>();
        @Nullable
        Bytes founders;
        /** Whether it has answered without any of the logs that it may read. */
        boolean ignores;
        /** Whether it has said that it does not enforce its newest decisions yet, or has not saved them. */
        boolean isUnsettled;
        int tries;
    }

    private record Source(PublicKey peer, long log) {}

    private final PublicKey self;
    private final Surroundings node;
    private final RandomGenerator random;
    /** Null until the host has read its logs. */
    private @Nullable Map<Long, Shared> logs;
    private final Map<Long, Integer> sizes = new HashMap<>();
    /** How many decisions of each log this host enforces and has saved. Nothing is known of the other logs. */
    private Map<Long, Integer> settled = Map.of();
    /** The peers that decide, and have last heard that this is not all of them. */
    private final Set<PublicKey> toldUnsettled = new LinkedHashSet<>();
    private final Map<PublicKey, Partner> partners = new HashMap<>();
    /** When to repeat the state to peers that have not answered. */
    private final Map<PublicKey, Long> unanswered = new LinkedHashMap<>();
    private final Set<Source> waiting = new LinkedHashSet<>();
    private final Map<Source, LogTransfer> transfers = new LinkedHashMap<>();
    private long roundNanos = Deadlines.NEVER;
    private long lastRoundNanos = Deadlines.NEVER;
    private long startNanos = Deadlines.NEVER;
    private boolean isOwnNews;
    /** The peer that was last told as the next one in the order of keys. */
    private @Nullable PublicKey successor;

    public LogExchange(PublicKey self, Surroundings node, RandomGenerator random) {
        this.self = self;
        this.node = node;
        this.random = random;
    }

    /** Exchanges exactly these logs from now on. Must also be called when this host has added decisions. */
    public void share(long nowNanos, List<Shared> shared, Outbox outbox) {
        Map<Long, Shared> before = logs();
        logs = new LinkedHashMap<>();
        shared.stream().limit(Frame.LogState.LOGS_MAX).forEach(one -> logs().put(one.log.id(), one));
        transfers.keySet().removeIf(source -> !logs().containsKey(source.log));
        List<PublicKey> all = node.partners(nowNanos);
        for (Shared one : logs().values()) {
            long id = one.log.id();
            Shared former = before.get(id);
            if (!Objects.equals(sizes.put(id, one.log.size()), one.log.size()) && former != null) {
                isOwnNews = true;
                changed(nowNanos);
            }
            for (PublicKey peer : all) {
                if (former == null && partner(peer).heard.containsKey(id)) {
                    waiting.add(new Source(peer, id));
                }
                if (one.readers.contains(peer)
                        && (former == null || !former.readers.contains(peer) || (one.isOwn && !former.isOwn))) {
                    tell(nowNanos, peer, outbox);
                }
            }
        }
        boolean hasReturned = logs().values().stream().anyMatch(one -> one.isFollowed
                && Stream.ofNullable(before.get(one.log.id())).anyMatch(former -> !former.isFollowed));
        if (before.values().stream()
                .anyMatch(one -> (hasReturned || !one.isFollowed) && !logs().containsKey(one.log.id()))) {
            // Peers would go on believing that this host follows a log which it has only fetched, or has given up.
            all.forEach(peer -> send(peer, true, outbox));
        }
        startTransfers(nowNanos, outbox);
    }

    /** Takes how many decisions of each log this host enforces and has saved, and confirms them to their authors. */
    public void settled(Map<Long, Integer> counts, Outbox outbox) {
        settled = counts;
        if (!isUnsettled()) {
            List.copyOf(toldUnsettled).forEach(peer -> send(peer, true, outbox));
        }
    }

    public boolean isUnsettled() {
        return logs().values().stream()
                .anyMatch(one -> settled.getOrDefault(one.log.id(), Integer.MAX_VALUE) < one.log.size());
    }

    private Map<Long, Shared> logs() {
        return logs == null ? Map.of() : logs;
    }

    private Partner partner(PublicKey peer) {
        return partners.computeIfAbsent(peer, _ -> new Partner());
    }

    /** Forgets all other peers. */
    public void retain(Predicate<PublicKey> isTrusted) {
        partners.keySet().removeIf(isTrusted.negate());
        toldUnsettled.removeIf(isTrusted.negate());
    }

    private void changed(long nowNanos) {
        roundNanos = lastRoundNanos == Deadlines.NEVER || nowNanos - lastRoundNanos >= ROUND_NANOS
                ? nowNanos
                : lastRoundNanos + ROUND_NANOS;
    }

    private Stream<Shared> sharedWith(PublicKey peer) {
        return logs().values().stream().filter(one -> one.readers.contains(peer));
    }

    /** The hash for the hello to a peer; 0 while this host has not read its logs. */
    public long digest(PublicKey peer) {
        return logs == null ? 0 : NO_LOGS + sharedWith(peer).mapToLong(one -> one.log.summary().digest()).sum();
    }

    /** Handles the hash in a peer's hello, with which a session begins. */
    public void handleHello(long nowNanos, PublicKey from, long digest, Outbox outbox) {
        Partner partner = partner(from);
        // This host may be about to follow a log that the peer has offered, and must then hear of it again.
        boolean hasOffered = !partner.heard.isEmpty();
        partner.heard.clear();
        partner.compared.clear();
        partner.isUnsettled = false;
        if (digest == NO_LOGS) {
            administers(from, partner, Bytes.EMPTY);
        }
        if (digest == digest(from)) {
            for (Shared one : sharedWith(from).toList()) {
                partner.heard.put(one.log.id(), one.log.summary());
                if (one.log.partial(false)) {
                    node.logChanged();
                }
            }
        } else if (hasOffered || sharedWith(from).findAny().isPresent()) {
            tell(nowNanos, from, outbox);
        }
    }

    private void administers(PublicKey peer, Partner partner, Bytes founders) {
        if (!founders.equals(partner.founders)) {
            partner.founders = founders;
            node.administers(peer, Founders.decode(founders));
        }
    }

    /** Whether the peer has said that it has the same decisions in all logs that it may read. */
    public boolean isEqual(PublicKey peer) {
        Partner partner = partners.get(peer);
        return partner != null
                && sharedWith(peer).filter(one -> one.isFollowed || partner.heard.containsKey(one.log.id()))
                        .allMatch(one -> one.log.summary().equals(partner.heard.get(one.log.id())));
    }

    /** Whether it has also said that it enforces them and has saved them. */
    public boolean isSettledBy(PublicKey peer) {
        return isEqual(peer) && !partner(peer).isUnsettled;
    }

    /** Whether the peer has said that it follows none of the logs that it may read. */
    public boolean isIgnoredBy(PublicKey peer) {
        Partner partner = partners.get(peer);
        return partner != null && partner.ignores;
    }

    /** Whether the peer offers this host a log that it does not exchange, apart from these. */
    public boolean offersOther(PublicKey peer, Set<Long> ignored) {
        Partner partner = partners.get(peer);
        return partner != null
                && partner.heard.keySet().stream().anyMatch(id -> !logs().containsKey(id) && !ignored.contains(id));
    }

    /** Whether the peer has some of the logs that it may read, but none that this host follows. */
    public boolean hasOnlyUnfollowed(PublicKey peer) {
        Partner partner = partners.get(peer);
        List<Shared> common = sharedWith(peer)
                .filter(one -> partner != null && partner.heard.containsKey(one.log.id())).toList();
        return !common.isEmpty() && common.stream().noneMatch(Shared::isFollowed);
    }

    /**
     * Sends the newest decisions to a peer whose path is about to end, so that it cannot ask for them. The state makes it
     * ask, and it takes the page that follows as the answer.
     */
    public void push(PublicKey peer, Outbox outbox) {
        for (Shared one : sharedWith(peer).toList()) {
            Summary theirs = partner(peer).heard.get(one.log.id());
            if (theirs != null && !theirs.equals(one.log.summary())) {
                Frame.LogTold page = one.log.newest(Math.clamp(one.log.size() - (long) theirs.size(), 1, PUSHED_MAX));
                for (int i = 0; i < PUSHED_COPIES; i++) {
                    send(peer, true, outbox);
                    outbox.send(peer, page);
                }
            }
        }
    }

    private void tell(long nowNanos, PublicKey peer, Outbox outbox) {
        partner(peer).tries = 0;
        unanswered.put(peer, nowNanos + REPEAT_NANOS);
        send(peer, false, outbox);
    }

    private void send(PublicKey peer, boolean isAnswer, Outbox outbox) {
        Set<Long> named = partner(peer).heard.keySet();
        boolean isUnsettled = isUnsettled();
        if (isUnsettled && sharedWith(peer).anyMatch(one -> one.log.authority().administrators().contains(peer))) {
            toldUnsettled.add(peer);
        } else {
            toldUnsettled.remove(peer);
        }
        outbox.send(peer, new Frame.LogState(
                logs().values().stream().filter(one -> one.readers.contains(peer) || named.contains(one.log.id()))
                        .map(one -> one.log.summary()).toList(),
                isAnswer, isUnsettled,
                sharedWith(peer).filter(Shared::isOwn).findFirst().map(one -> one.log.founders().encode())
                        .orElse(Bytes.EMPTY)));
    }

    /** Handles a peer's state. */
    public void handle(long nowNanos, PublicKey from, Frame.LogState state, Outbox outbox) {
        Partner partner = partner(from);
        if (logs == null || !partner.frames.take(nowNanos)) {
            return;
        }
        partner.heard.clear();
        state.logs().forEach(log -> partner.heard.put(log.log(), log));
        administers(from, partner, state.founders());
        partner.ignores = state.isAnswer()
                && sharedWith(from).noneMatch(one -> partner.heard.containsKey(one.log.id()));
        partner.isUnsettled = state.isUnsettled();
        // An administrator asks on until the peer confirms.
        if ((state.isAnswer() || isEqual(from)) && !(partner.isUnsettled && sharedWith(from).anyMatch(Shared::isOwn))) {
            unanswered.remove(from);
        }
        boolean fetches = false;
        for (Shared one : logs().values()) {
            Summary theirs = partner.heard.get(one.log.id());
            if (one.log.summary().equals(theirs) && one.log.partial(false)) {
                node.logChanged();
            }
            // A peer with fewer decisions fetches first. If there is still a difference then, it has others.
            if (theirs != null && differs(partner, one.log) && (state.isAnswer() || theirs.size() >= one.log.size())) {
                waiting.add(new Source(from, one.log.id()));
                fetches = true;
            }
        }
        if (!fetches && !state.isAnswer()) {
            send(from, true, outbox);
        }
        startTransfers(nowNanos, outbox);
    }

    private static boolean differs(Partner partner, SignedLog log) {
        Summary theirs = partner.heard.get(log.id());
        return theirs != null && !theirs.equals(log.summary())
                && !List.of(log.summary(), theirs).equals(partner.compared.get(log.id()));
    }

    private void startTransfers(long nowNanos, Outbox outbox) {
        startNanos = Deadlines.NEVER;
        for (Source source : List.copyOf(waiting)) {
            Shared shared = logs().get(source.log);
            if (shared == null || !node.hasSession(nowNanos, source.peer)) {
                waiting.remove(source);
            } else if (!transfers.containsKey(source) && !differs(partner(source.peer), shared.log)) {
                waiting.remove(source);
                send(source.peer, true, outbox);
            } else if (!transfers.containsKey(source) && makeRoom(nowNanos, source.log)) {
                waiting.remove(source);
                LogTransfer transfer = new LogTransfer(shared.log, nowNanos);
                transfers.put(source, transfer);
                ask(nowNanos, source, transfer, outbox);
            }
        }
    }

    /** The first transfer of a log goes on however long it takes. Other peers take turns beside it. */
    private boolean makeRoom(long nowNanos, long log) {
        List<Source> running = transfers.keySet().stream().filter(source -> source.log == log).toList();
        if (running.isEmpty()) {
            return true;
        }
        long slowNanos = Objects.requireNonNull(transfers.get(running.getLast())).begunNanos + SLOW_NANOS;
        if (!Deadlines.isDue(slowNanos, nowNanos)) {
            startNanos = Deadlines.earlier(startNanos, slowNanos);
            return false;
        }
        if (running.size() > 1) {
            transfers.remove(running.getLast());
            waiting.add(running.getLast());
            startNanos = Deadlines.earlier(startNanos, nowNanos + SLOW_NANOS);
        }
        return true;
    }

    private static void ask(long nowNanos, Source source, LogTransfer transfer, Outbox outbox) {
        transfer.askNanos = nowNanos + pause(transfer.tries);
        outbox.send(source.peer, transfer.question());
    }

    private static long pause(int tries) {
        return REPEAT_NANOS << Math.min(tries, DOUBLINGS_MAX);
    }

    /** Answers a peer's question. Returns false if the peer may not read the log. */
    public boolean handle(long nowNanos, PublicKey from, Frame.LogAsked asked, Outbox outbox) {
        Shared shared = logs().get(asked.log());
        if (shared == null || !shared.readers.contains(from)) {
            return false;
        }
        if (partner(from).frames.take(nowNanos)) {
            outbox.send(from, shared.log.answer(asked));
        }
        return true;
    }

    /** Handles the answer to a question of this node. */
    public void handle(long nowNanos, PublicKey from, Frame.LogTold told, Outbox outbox) {
        Source source = new Source(from, told.log());
        LogTransfer transfer = transfers.get(source);
        if (transfer == null || !transfer.expects(told)) {
            return;
        }
        SignedLog log = transfer.log;
        Partner partner = partner(from);
        int added;
        boolean isOtherwise;
        // Other threads must see a page as a whole.
        synchronized (log) {
            added = transfer.take(told, node.time(nowNanos));
            // A page may remove its sender, whose transfer then never ends.
            boolean isWhole = transfer.isOver()
                    || partners.values().stream().anyMatch(one -> log.summary().equals(one.heard.get(log.id())));
            isOtherwise = isWhole ? log.partial(false) : added > 0 && log.partial(true);
        }
        if (added > 0 || isOtherwise) {
            sizes.merge(log.id(), added, Integer::sum);
            node.logChanged();
        }
        if (!transfer.isOver()) {
            ask(nowNanos, source, transfer, outbox);
            return;
        }
        transfers.remove(source);
        Summary theirs = partner.heard.get(log.id());
        if (theirs != null && !waiting.contains(source)) {
            partner.compared.put(log.id(), List.of(log.summary(), theirs));
        }
        if (transfer.hasAdded()) {
            changed(nowNanos);
        }
        send(from, true, outbox);
        startTransfers(nowNanos, outbox);
    }

    public void handleTimeout(long nowNanos, Outbox outbox) {
        if (Deadlines.isDue(roundNanos, nowNanos)) {
            tellNews(nowNanos, outbox);
        }
        for (PublicKey peer : List.copyOf(unanswered.keySet())) {
            if (Deadlines.isDue(unanswered.getOrDefault(peer, Deadlines.NEVER), nowNanos)) {
                repeat(nowNanos, peer, outbox);
            }
        }
        for (Source source : List.copyOf(transfers.keySet())) {
            LogTransfer transfer = Objects.requireNonNull(transfers.get(source));
            if (!Deadlines.isDue(transfer.askNanos, nowNanos)) {
                continue;
            }
            if (transfer.hasAdded()) {
                changed(nowNanos);
            }
            if (node.hasSession(nowNanos, source.peer)) {
                transfer.tries++;
                ask(nowNanos, source, transfer, outbox);
            } else {
                // The hello of the next session shows the difference again.
                transfers.remove(source);
            }
        }
        startTransfers(nowNanos, outbox);
    }

    private void repeat(long nowNanos, PublicKey peer, Outbox outbox) {
        boolean isThere = node.hasSession(nowNanos, peer) && sharedWith(peer).findAny().isPresent();
        int tries = isThere ? ++partner(peer).tries : 0;
        if (isThere) {
            unanswered.put(peer, nowNanos + pause(tries));
            send(peer, false, outbox);
        } else {
            unanswered.remove(peer);
        }
        if (peer.equals(successor) && tries != 1) {
            // It may be off while its session lasts.
            tellSuccessor(nowNanos, peer, readers(nowNanos), outbox);
        }
    }

    private List<PublicKey> readers(long nowNanos) {
        return node.partners(nowNanos).stream().filter(peer -> sharedWith(peer).findAny().isPresent()).toList();
    }

    private void tellNews(long nowNanos, Outbox outbox) {
        roundNanos = Deadlines.NEVER;
        lastRoundNanos = nowNanos;
        List<PublicKey> all = readers(nowNanos);
        List<PublicKey> others = new ArrayList<>(all.stream().filter(peer -> !isEqual(peer)).toList());
        int count = isOwnNews ? PEERS_TOLD_FIRST : FEW_PEERS;
        if (all.size() > count) {
            tellSuccessor(nowNanos, self, all, outbox);
            others.remove(successor);
            count = isOwnNews ? count : random.nextDouble() < RANDOM_PART ? 1 : 0;
        }
        for (; count > 0 && !others.isEmpty(); count--) {
            tell(nowNanos, others.remove(random.nextInt(others.size())), outbox);
        }
        isOwnNews = false;
    }

    /** Tells the peer that follows a key in the order of keys, which is a circle. So news reach every host. */
    private void tellSuccessor(long nowNanos, PublicKey key, List<PublicKey> all, Outbox outbox) {
        successor = all.stream().min(Comparator.comparing((PublicKey peer) -> peer.compareTo(key) <= 0)
                .thenComparing(Comparator.naturalOrder())).orElse(null);
        if (successor != null && !isEqual(successor) && (key.equals(self) || !unanswered.containsKey(successor))) {
            tell(nowNanos, successor, outbox);
        }
    }

    public long nextDeadlineNanos() {
        long next = Deadlines.earlier(roundNanos, startNanos);
        for (long repeatNanos : unanswered.values()) {
            next = Deadlines.earlier(next, repeatNanos);
        }
        for (LogTransfer transfer : transfers.values()) {
            next = Deadlines.earlier(next, transfer.askNanos);
        }
        return next;
    }
}
