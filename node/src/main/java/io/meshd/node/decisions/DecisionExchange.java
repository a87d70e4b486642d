package io.meshd.node.decisions;

import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.DecisionCodec;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Frame.DecisionState.Known;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import io.meshd.trust.earlier.AdministratorHistory;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.earlier.Decisions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges the decisions of administrators with other members, so that each of them reaches all who follow the
 * administrator, also when that one is away. Node thread.
 *
 * <p>A node tells its peers what it has at the beginning of a session if they have something else, and a few of them
 * after each change. Whoever lacks something asks for it. So a change costs each node about as much as the change is
 * long.
 */
public final class DecisionExchange {
    /** Time until the first repetition of a question; it doubles each time. */
    private static final long REPEAT_NANOS = 1_000_000_000L;
    private static final int QUESTIONS_MAX = 4;
    /** A peer that does not answer may be too busy. After this time, it is asked again. */
    private static final long SILENCE_NANOS = 15_000_000_000L;
    /**
     * After a change, a node tells the peer that follows it in the order of keys, and again until that reacts, at last
     * with the two after it, because it may be off while its session lasts. So the change reaches every host of a large
     * mesh. This is the time until the first repetition; it doubles each time.
     */
    private static final long ROUND_NANOS = 300_000_000L;
    private static final int ROUNDS = 4;
    private static final int FOLLOWING_MAX = 3;
    /** Part of the nodes that also tell a random peer, which is what makes the change spread fast. */
    private static final double RANDOM_PART = 0.7;
    /** Who has made a decision tells more peers. */
    private static final int PEERS_TOLD_FIRST = 16;
    /** A node with no more peers than these tells all of them. */
    private static final int FEW_PEERS = 6;
    /** Collects the news of this time for the host. */
    private static final long REPORT_NANOS = 20_000_000L;
    /**
     * How long news wait for the answer to an open question. Otherwise the host would untrust those whom a former
     * administrator had admitted, until it hears that its successor does the same.
     */
    private static final long REPORT_MAX_NANOS = 1_000_000_000L;
    /**
     * Two nodes compare everything at most this often. This happens only if one of them keeps back an old decision, or
     * has another one in its place.
     */
    private static final long WHOLE_NANOS = 300_000_000_000L;

    /** An odd number with many bits, so that each bit of a value changes many of the hash. */
    private static final long HASH_FACTOR = 0x9e3779b97f4a7c15L;

    private final PublicKey self;
    private final Supplier<String> networkId;
    private final DecisionPeers peers;
    private final NodeEnvironment environment;
    private final Counters counters;
    private final RandomGenerator random;
    private final DecisionStore store;
    private final Map<PublicKey, Partner> partners = new HashMap<>();
    /** The open question about each administrator. */
    private final Map<PublicKey, Question> questions = new LinkedHashMap<>();
    private final Map<PublicKey, Long> comparedNanos = new HashMap<>();
    /** Whether this host has told its own decisions. Before that, others would take some for all. */
    private boolean isReady;
    private int round;
    /** Whether the news are this host's own. */
    private boolean isOwnNews;
    private long roundNanos = Deadlines.NEVER;
    private long lastRoundNanos = Deadlines.NEVER;
    private long reportNanos = Deadlines.NEVER;
    /** When the first news came that the host does not know yet. */
    private long newsNanos;
    /** When to ask those who did not answer. */
    private long againNanos = Deadlines.NEVER;

    /** What this node knows of a peer's decisions. */
    private static final class Partner {
        /** Allows fetching all decisions of an administrator without a pause. */
        final TokenBucket questions = TokenBucket.oneEach(50_000_000L, 1_024);
        final TokenBucket states = TokenBucket.oneEach(250_000_000L, 40);
        long epoch = -1;
        Map<Long, Known> heard = Map.of();
        List<Known> told = List.of();
        /** What both had when this node last asked, by administrator. Asking again would bring nothing new. */
        final Map<PublicKey, Comparison> compared = new HashMap<>();
        /** Whether the peer has reacted to {@link #told}. */
        boolean hasReacted;
        /** Until when the peer is not asked, because it has not answered; {@link Deadlines#NEVER} if it has. */
        long silentUntilNanos = Deadlines.NEVER;
    }

    private record Comparison(Known mine, Known theirs) {}

    private static final class Question {
        final PublicKey peer;
        long afterMillis;
        int sinceList;
        int asked;
        long askNanos = Deadlines.NEVER;

        Question(PublicKey peer, long afterMillis, int sinceList) {
            this.peer = peer;
            this.afterMillis = afterMillis;
            this.sinceList = sinceList;
        }
    }

    public DecisionExchange(PublicKey self, Supplier<String> networkId, DecisionPeers peers,
            NodeEnvironment environment, Counters counters, RandomGenerator random) {
        this.self = self;
        this.networkId = networkId;
        this.peers = peers;
        this.environment = environment;
        this.counters = counters;
        this.random = random;
        this.store = new DecisionStore(self, networkId.get());
    }

    /** Follows exactly these administrators, and those who belong to them. */
    public void follow(long nowNanos, Collection<PublicKey> administrators, Collection<PublicKey> distrusted) {
        boolean isNews = store.trust(networkId.get(), administrators, distrusted);
        partners.keySet().removeIf(peer -> !peers.isTrusted(peer));
        questions.entrySet().removeIf(entry -> !store.followed().contains(entry.getKey())
                || !peers.isTrusted(entry.getValue().peer));
        if (isNews) {
            // What was forgotten with an administrator must be fetched again.
            partners.values().forEach(partner -> partner.compared.clear());
            changed(nowNanos);
        }
    }

    /** Adds a list and decisions that this host has made. */
    public void add(long nowNanos, @Nullable AdministratorList list, List<MemberDecision> decisions) {
        boolean isNews = (list != null && store.add(list)) || !isReady;
        isReady = true;
        for (MemberDecision decision : decisions) {
            isNews |= store.add(decision);
        }
        if (isNews) {
            changed(nowNanos);
            isOwnNews = true;
        }
    }

    /** Takes over what an earlier run has known. */
    public void restore(long nowNanos, DecisionStore.View known) {
        if (store.restore(known)) {
            changed(nowNanos);
            isOwnNews = true;
        }
    }

    private void changed(long nowNanos) {
        round = 0;
        isOwnNews = false;
        // Peers ignore those who tell them something more often.
        roundNanos = lastRoundNanos == Deadlines.NEVER || nowNanos - lastRoundNanos >= ROUND_NANOS
                ? nowNanos
                : lastRoundNanos + ROUND_NANOS;
        reportSoon(nowNanos);
    }

    /** A number for what a peer may learn from this node; 0 if that is nothing. */
    public long digest(PublicKey peer) {
        return digest(stateFor(peer));
    }

    private static long digest(List<Known> state) {
        return state.stream().mapToLong(known -> {
            long hash = known.administrator();
            for (long value : new long[]{known.newestMillis(), known.sum(), known.listNumber(), known.listSum()}) {
                hash = hash * HASH_FACTOR + value;
            }
            return hash;
        }).sum();
    }

    /**
     * Handles a neighbour's hello, with which a session begins.
     *
     * @param digest the neighbour's {@link #digest} for this node
     */
    public void handleHello(long nowNanos, PublicKey from, NodeRecord record, long digest, Outbox outbox) {
        if (DecisionPeers.isPartner(record)) {
            Partner partner = partner(from);
            if (partner.epoch != record.epoch()) {
                partner.epoch = record.epoch();
                partner.heard = Map.of();
                partner.told = List.of();
            }
            List<Known> state = stateFor(from);
            if (digest(state) == digest) {
                partner.told = state;
                partner.hasReacted = true;
            } else if (isNews(partner, state)) {
                tell(from, partner, state, outbox);
            }
        }
    }

    /** Whether a peer may not know that this node has these decisions. */
    private static boolean isNews(Partner partner, List<Known> state) {
        return !state.isEmpty() && !(partner.hasReacted && partner.told.equals(state))
                && !partner.heard.values().containsAll(state);
    }

    private static void tell(PublicKey peer, Partner partner, List<Known> state, Outbox outbox) {
        partner.told = state;
        partner.hasReacted = false;
        outbox.send(peer, new Frame.DecisionState(state));
    }

    private List<Known> stateFor(PublicKey peer) {
        return Stream.concat(store.followed().stream(), store.former().stream())
                .filter(administrator -> isFor(peer, administrator) && (isReady || !administrator.equals(self)))
                .map(this::known)
                .limit(Frame.DecisionState.ADMINISTRATORS_MAX).toList();
    }

    /** Whether a peer may learn what this administrator has decided. */
    private boolean isFor(PublicKey peer, PublicKey administrator) {
        return administrator.equals(self) || administrator.equals(peer) || store.isMember(peer);
    }

    private Known known(PublicKey administrator) {
        Decisions decisions = store.of(administrator);
        AdministratorHistory history = store.history(administrator);
        return new Known(number(administrator), decisions.newestMillis(), decisions.sum(),
                history == null ? -1 : history.present().number(), history == null ? 0 : history.sum());
    }

    private static long number(PublicKey key) {
        return ByteBuffer.wrap(key.bytes()).getLong();
    }

    /** Handles what a peer says about its decisions. */
    public void handle(long nowNanos, PublicKey from, Frame.DecisionState state, Outbox outbox) {
        Partner partner = partner(from);
        if (!partner.states.take(nowNanos)) {
            counters.dropped(DropReason.RATE_LIMITED);
            return;
        }
        Map<Long, Known> heard = new HashMap<>();
        state.administrators().forEach(known -> heard.put(known.administrator(), known));
        partner.heard = heard;
        partner.hasReacted = true;
        boolean lacks = false;
        for (PublicKey administrator : store.followed()) {
            Known mine = known(administrator);
            Known theirs = heard.get(mine.administrator());
            lacks |= theirs == null || theirs.newestMillis() < mine.newestMillis()
                    || theirs.listNumber() < mine.listNumber();
            if (!questions.containsKey(administrator)) {
                compare(nowNanos, from, administrator, outbox);
            }
        }
        confirm(nowNanos, from);
        List<Known> own = stateFor(from);
        if (!partner.told.equals(own)
                && (lacks || (heard.values().containsAll(own) && expectsAnswer(nowNanos, from)))) {
            tell(from, partner, own, outbox);
        }
    }

    /** Notes whether this node has everything that an administrator says it has decided itself. */
    private void confirm(long nowNanos, PublicKey administrator) {
        Partner partner = partners.get(administrator);
        Known mine = known(administrator);
        if (partner != null && store.followed().contains(administrator)
                && mine.equals(partner.heard.get(mine.administrator())) && store.complete(administrator)) {
            reportSoon(nowNanos);
        }
    }

    private void reportSoon(long nowNanos) {
        if (reportNanos == Deadlines.NEVER) {
            newsNanos = nowNanos;
            reportNanos = nowNanos + REPORT_NANOS;
        }
    }

    /** Asks a peer about an administrator if it has more than this node. Returns whether it was asked. */
    private boolean compare(long nowNanos, PublicKey peer, PublicKey administrator, Outbox outbox) {
        Partner partner = partner(peer);
        Known mine = known(administrator);
        Known theirs = partner.heard.get(mine.administrator());
        if (theirs == null || theirs.equals(mine) || isSilent(nowNanos, partner)
                || new Comparison(mine, theirs).equals(partner.compared.get(administrator))) {
            return false;
        }
        boolean isListNews = theirs.listNumber() > mine.listNumber()
                || (theirs.listNumber() == mine.listNumber() && theirs.listSum() != mine.listSum());
        boolean isDecisionNews = theirs.newestMillis() > mine.newestMillis();
        boolean isOtherwise = theirs.newestMillis() == mine.newestMillis() && theirs.sum() != mine.sum()
                && mayCompareWhole(nowNanos, administrator);
        if (!isListNews && !isDecisionNews && !isOtherwise) {
            return false;
        }
        if (isOtherwise) {
            comparedNanos.put(administrator, nowNanos);
        }
        partner.compared.put(administrator, new Comparison(mine, theirs));
        Question question = new Question(peer, isOtherwise ? -1 : mine.newestMillis(),
                isListNews ? Math.max(0, mine.listNumber()) : -1);
        questions.put(administrator, question);
        ask(nowNanos, administrator, question, outbox);
        return true;
    }

    private static boolean isSilent(long nowNanos, Partner partner) {
        return partner.silentUntilNanos != Deadlines.NEVER && nowNanos - partner.silentUntilNanos < 0;
    }

    private boolean mayCompareWhole(long nowNanos, PublicKey administrator) {
        Long last = comparedNanos.get(administrator);
        return last == null || nowNanos - last >= WHOLE_NANOS;
    }

    private static void ask(long nowNanos, PublicKey administrator, Question question, Outbox outbox) {
        question.askNanos = nowNanos + (REPEAT_NANOS << question.asked);
        question.asked++;
        outbox.send(question.peer,
                new Frame.DecisionsAsked(administrator, question.afterMillis, question.sinceList));
    }

    /** Answers a peer's question. */
    public void handle(long nowNanos, PublicKey from, Frame.DecisionsAsked asked, Outbox outbox) {
        PublicKey administrator = asked.administrator();
        Partner partner = partner(from);
        if (!partner.questions.take(nowNanos)) {
            counters.dropped(DropReason.RATE_LIMITED);
        } else if (!isFor(from, administrator)) {
            counters.dropped(DropReason.UNAUTHORIZED_PEER);
        } else {
            partner.hasReacted = true;
            AdministratorHistory history = store.history(administrator);
            List<AdministratorList> lists = history == null || asked.sinceList() < 0
                    ? List.of()
                    : history.since(asked.sinceList());
            List<AdministratorList> someLists = lists.stream().limit(Frame.DecisionsTold.LISTS_MAX).toList();
            List<MemberDecision> later = store.of(administrator).after(asked.afterMillis(),
                    Frame.DecisionsTold.DECISIONS_MAX + 1);
            List<MemberDecision> some = later.subList(0, DecisionCodec.fitting(later));
            outbox.send(from, new Frame.DecisionsTold(administrator,
                    some.size() == later.size() && someLists.size() == lists.size(), someLists, some));
        }
    }

    /** Handles the answer to a question of this node. */
    public void handle(long nowNanos, PublicKey from, Frame.DecisionsTold told, Outbox outbox) {
        PublicKey administrator = told.administrator();
        Question question = questions.get(administrator);
        if (question == null || !question.peer.equals(from)) {
            counters.dropped(DropReason.UNAUTHORIZED_PEER);
            return;
        }
        boolean isNews = false;
        for (AdministratorList list : told.lists()) {
            isNews |= store.add(administrator, list, from.equals(administrator));
        }
        boolean isSound = true;
        for (MemberDecision decision : told.decisions()) {
            isSound &= decision.introducer().equals(administrator) && decision.millis() > question.afterMillis;
            if (isSound && !decision.equals(store.of(administrator).about(decision.node()))) {
                isSound = KeyCheck.weakness(decision.node()) == null && decision.verify();
                isNews |= isSound && store.add(decision);
            }
            question.afterMillis = decision.millis();
        }
        if (isNews) {
            changed(nowNanos);
        }
        // Only what is signed counts as progress. Otherwise a peer could keep this node from asking others.
        boolean isProgress = isNews || !told.decisions().isEmpty();
        if (isSound && !told.isLast() && isProgress && store.followed().contains(administrator)) {
            AdministratorHistory history = store.history(administrator);
            question.sinceList = history == null ? -1 : history.present().number();
            question.asked = 0;
            ask(nowNanos, administrator, question, outbox);
            return;
        }
        questions.remove(administrator);
        if (!isSound) {
            counters.dropped(DropReason.MALFORMED);
            forget(from, administrator);
        }
        confirm(nowNanos, from);
        compareAll(nowNanos, outbox);
    }

    /** Asks for what others have and this node lacks. It may follow more administrators than before. */
    private void compareAll(long nowNanos, Outbox outbox) {
        for (PublicKey administrator : store.followed()) {
            if (!questions.containsKey(administrator)) {
                compareWithOthers(nowNanos, administrator, outbox);
            }
        }
    }

    /** Takes no notice of what a peer says it has, because it did not deliver it. */
    private void forget(PublicKey peer, PublicKey administrator) {
        Partner partner = partners.get(peer);
        if (partner != null) {
            partner.heard = new HashMap<>(partner.heard);
            partner.heard.remove(number(administrator));
        }
    }

    private void compareWithOthers(long nowNanos, PublicKey administrator, Outbox outbox) {
        for (PublicKey peer : List.copyOf(partners.keySet())) {
            if (peers.hasSession(nowNanos, peer) && compare(nowNanos, peer, administrator, outbox)) {
                return;
            }
        }
    }

    public void handleTimeout(long nowNanos, Outbox outbox) {
        if (Deadlines.isDue(reportNanos, nowNanos)) {
            if (questions.isEmpty() || nowNanos - newsNanos >= REPORT_MAX_NANOS) {
                reportNanos = Deadlines.NEVER;
                environment.decided(store.view());
            } else {
                reportNanos = nowNanos + REPORT_NANOS;
            }
        }
        if (Deadlines.isDue(roundNanos, nowNanos)) {
            lastRoundNanos = nowNanos;
            compareAll(nowNanos, outbox);
            roundNanos = tellSome(nowNanos, outbox) && round < ROUNDS - 1
                    ? nowNanos + (ROUND_NANOS << round)
                    : Deadlines.NEVER;
            round++;
        }
        if (Deadlines.isDue(againNanos, nowNanos)) {
            againNanos = Deadlines.NEVER;
            compareAll(nowNanos, outbox);
        }
        for (Map.Entry<PublicKey, Question> entry : List.copyOf(questions.entrySet())) {
            Question question = entry.getValue();
            if (Deadlines.isDue(question.askNanos, nowNanos)) {
                if (question.asked < QUESTIONS_MAX && peers.hasSession(nowNanos, question.peer)) {
                    ask(nowNanos, entry.getKey(), question, outbox);
                } else {
                    questions.remove(entry.getKey());
                    Partner partner = partner(question.peer);
                    partner.compared.remove(entry.getKey());
                    partner.silentUntilNanos = nowNanos + SILENCE_NANOS;
                    againNanos = Deadlines.earlier(againNanos, partner.silentUntilNanos);
                    compareWithOthers(nowNanos, entry.getKey(), outbox);
                }
            }
        }
    }

    /** Tells some peers of a change. Returns whether any of them has not reacted. */
    private boolean tellSome(long nowNanos, Outbox outbox) {
        List<PublicKey> all = peers.partners(nowNanos);
        List<PublicKey> ignorant = new ArrayList<>(
                all.stream().filter(peer -> isNews(partner(peer), stateFor(peer))).toList());
        List<PublicKey> told = new ArrayList<>();
        if (all.size() <= FEW_PEERS) {
            told.addAll(ignorant);
        } else {
            List<PublicKey> left = new ArrayList<>(all);
            for (int i = round < ROUNDS - 1 ? 1 : FOLLOWING_MAX; i > 0; i--) {
                PublicKey next = next(left, Comparator.naturalOrder());
                left.remove(next);
                if (ignorant.remove(next)) {
                    told.add(next);
                }
            }
            if (round == 0 && (isOwnNews || random.nextDouble() < RANDOM_PART)) {
                for (int i = isOwnNews ? PEERS_TOLD_FIRST : 1; i > 0 && !ignorant.isEmpty(); i--) {
                    told.add(ignorant.remove(random.nextInt(ignorant.size())));
                }
            }
        }
        told.forEach(peer -> tell(peer, partner(peer), stateFor(peer), outbox));
        return !told.isEmpty();
    }

    /** The peer that follows this node in an order of keys, which is a circle. */
    private PublicKey next(List<PublicKey> all, Comparator<PublicKey> order) {
        return all.stream().filter(peer -> order.compare(peer, self) > 0).min(order)
                .orElseGet(() -> Collections.min(all, order));
    }

    /** Whether this peer tells this node everything until it gets an answer. */
    private boolean expectsAnswer(long nowNanos, PublicKey peer) {
        List<PublicKey> all = peers.partners(nowNanos);
        return all.size() > FEW_PEERS && next(all, Comparator.reverseOrder()).equals(peer);
    }

    private Partner partner(PublicKey peer) {
        return partners.computeIfAbsent(peer, _ -> new Partner());
    }

    public long nextDeadlineNanos() {
        long next = Deadlines.earlier(againNanos, Deadlines.earlier(reportNanos, roundNanos));
        for (Question question : questions.values()) {
            next = Deadlines.earlier(next, question.askNanos);
        }
        return next;
    }
}
