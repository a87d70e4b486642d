package io.meshd.nat.rendezvous;

import io.meshd.identity.Bytes;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.nat.dht.DhtBudget;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.DhtSlot;
import io.meshd.nat.dht.SlotKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.WireWriter;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The slots in which this host talks with its peers: its own inbox, and those into which it has called. */
final class CallSlots {

    private static final long SECOND = 1_000_000_000L;
    private static final long HOUR = 3_600 * SECOND;

    /** A poll costs about 500 bytes, so this is 5.4 MB a day. */
    private static final long WAITING_POLL_NANOS = 8 * SECOND;
    private static final long CALLING_POLL_NANOS = 2 * SECOND;
    private static final long TALKING_POLL_NANOS = SECOND;

    /** Time for a lookup, and for several polls of the peer. */
    private static final long CALL_NANOS = 75 * SECOND;
    private static final long VISIT_NANOS = 30 * SECOND;
    private static final long SECOND_LOOKUP_NANOS = 20 * SECOND;

    /** Nodes that were found within this time are still the nearest. */
    private static final long LOOKED_NANOS = 600 * SECOND;

    private static final int LOOKUPS_MAX = 3;
    private static final int OPEN_MAX = 24;
    private static final int RENEWAL_KIND = 2;

    /** A slot into which this host has called a peer. */
    private final class Called {

        final PublicKey peer;
        final SlotSecret secret;

        /** The pair with a key that this host has given up, if the slot only tells the peer of that; else null. */
        final DhtMemory.@Nullable Pair former;
        final DhtSlot slot;
        DhtBudget budget;
        long untilNanos;
        long againNanos = Deadlines.NEVER;

        Called(long nowNanos, PublicKey peer, SlotSecret secret, long day, DhtMemory.@Nullable Pair former,
                DhtBudget budget) {
            this.peer = peer;
            this.secret = secret;
            this.former = former;
            this.budget = budget;
            this.untilNanos = nowNanos;
            this.slot = client.open(nowNanos, new SlotKey(secret, day), pace(Deadlines.NEVER, budget),
                    (atNanos, entry) -> heard(atNanos, this, entry));
        }

        void poll(long nowNanos, long pollNanos, long forNanos) {
            slot.pace(nowNanos, pace(pollNanos, budget));
            untilNanos = nowNanos + Math.max(forNanos, untilNanos - nowNanos);
        }
    }

    /** Takes what the slots bring. */
    interface Owner {

        /** Null for a peer that is not trusted. */
        @Nullable
        Dialogue dialogue(PublicKey peer);

        /** A peer has a later call than before. {@code isInPairSlot} says that it may have been there for hours. */
        void called(long nowNanos, PublicKey peer, Call call, boolean isInPairSlot);
    }

    private final DhtBudget waiting = new DhtBudget(1, 9);
    /** For the peers that probably answer, so that calls of those who are off do not cost a laptop its way home. */
    final DhtBudget meeting = new DhtBudget(10, 40);
    private final DhtBudget calling = new DhtBudget(4, 4);
    private final DhtBudget visiting = new DhtBudget(1, 4);

    private final DhtClient client;
    private final InboxSecrets secrets;
    private final RendezvousContext context;
    private final Owner owner;
    private final RandomGenerator random;
    private final List<Called> open = new ArrayList<>();

    /** Until when this host answers each peer in its own inbox, the latest caller last. */
    private final SequencedMap<PublicKey, Long> answered = new LinkedHashMap<>();
    private Collection<PublicKey> peers = List.of();
    /** The own inbox, by each time of the {@link SlotClock}. */
    private final List<DailySlot> inboxes = new ArrayList<>();
    private long alertUntilNanos = Deadlines.NEVER;

    CallSlots(DhtClient client, InboxSecrets secrets, RendezvousContext context, Owner owner, RandomGenerator random) {
        this.client = client;
        this.secrets = secrets;
        this.context = context;
        this.owner = owner;
        this.random = random;
    }

    private static DhtSlot.Pace pace(long pollNanos, DhtBudget budget) {
        return new DhtSlot.Pace(pollNanos, pollNanos == Deadlines.NEVER ? 2 * HOUR : HOUR, true, budget);
    }

    // The own inbox.

    /** Keeps the nodes of the inbox, and polls it if a peer is absent. Must be called about once a second. */
    void watch(long nowNanos, List<Long> wallSeconds, boolean isAnyAbsent) {
        if (inboxes.size() != wallSeconds.size() || !inboxes.getFirst().secret.equals(secrets.own())) {
            closeInbox();
            wallSeconds.forEach(_ -> inboxes.add(new DailySlot(client, secrets.own(), this::heardInInbox)));
        }
        boolean isAlert = alertUntilNanos != Deadlines.NEVER && !Deadlines.isDue(alertUntilNanos, nowNanos);
        long pollNanos = !answered.isEmpty() ? TALKING_POLL_NANOS : isAlert ? CALLING_POLL_NANOS : WAITING_POLL_NANOS;
        DhtSlot.Pace pace = pace(isAnyAbsent ? inboxes.size() * pollNanos : Deadlines.NEVER,
                answered.isEmpty() || meeting.isSpent(nowNanos) ? waiting : meeting);
        for (int i = 0; i < inboxes.size(); i++) {
            DhtSlot _ = inboxes.get(i).keep(nowNanos, wallSeconds.get(i), pace);
        }
    }

    void closeInbox() {
        inboxes.forEach(DailySlot::close);
        inboxes.clear();
    }

    private List<DhtSlot> ownSlots() {
        return inboxes.stream().flatMap(inbox -> inbox.slots().stream()).toList();
    }

    /** Polls the inbox quickly for a while, because this host has lost a peer or has moved. */
    void alert(long nowNanos) {
        alertUntilNanos = nowNanos + CALL_NANOS;
        for (DhtSlot slot : ownSlots()) {
            slot.readAll(nowNanos);
            slot.lookAgain(nowNanos, LOOKED_NANOS);
        }
    }

    private void heardInInbox(long nowNanos, Bytes entry) {
        for (PublicKey peer : peers) {
            if (secrets.ownFor(peer) != null && take(nowNanos, peer, entry, false)) {
                answered.putLast(peer, nowNanos + Dialogue.PATIENCE_NANOS);
                return;
            }
        }
    }

    /** Returns whether the entry is a new call of this peer. */
    private boolean take(long nowNanos, PublicKey peer, Bytes entry, boolean isInPairSlot) {
        Dialogue dialogue = owner.dialogue(peer);
        byte[] content = dialogue == null ? null : dialogue.open(entry);
        if (dialogue == null || content == null) {
            return false;
        }
        Call call = Call.decode(content);
        if (call == null) {
            takeRenewal(peer, content);
            return false;
        }
        boolean isNew = dialogue.take(nowNanos, call);
        if (isNew) {
            dialogue.begin(nowNanos);
            owner.called(nowNanos, peer, call, isInPairSlot);
        }
        return isNew;
    }

    // The slots of others.

    /** Whether a further call would be made at its usual speed. */
    boolean hasRoom() {
        return open.size() < OPEN_MAX
                && open.stream().filter(one -> one.slot.isLooking()).count() < LOOKUPS_MAX;
    }

    /**
     * Makes an attempt, unless its budget is needed for more likely ones. Returns whether it uses the pair's slot.
     *
     * @param isPromising whether the peer probably runs
     */
    boolean call(long nowNanos, long wallSeconds, CallAgenda.Attempt attempt, boolean isPromising) {
        boolean isVisit = attempt.purpose() == CallAgenda.Purpose.VISIT;
        DhtBudget budget = isVisit ? visiting : isPromising && attempt.days() == 0 ? meeting : calling;
        Dialogue dialogue = owner.dialogue(attempt.peer());
        if (dialogue == null || budget.isSpent(nowNanos)
                || (attempt.purpose() != CallAgenda.Purpose.LIKELY && budget.isHalfSpent(nowNanos))) {
            return false;
        }

        dialogue.begin(nowNanos);
        List<DhtMemory.Pair> pairs = secrets.pairs(attempt.peer());
        SlotSecret ofPeer = attempt.isOfPair() ? null : secrets.inbox(attempt.peer());
        long seconds = wallSeconds + attempt.days() * SlotKey.DAY_SECONDS;
        Called called = open(nowNanos, seconds, attempt.peer(), ofPeer == null ? pairs.getLast().secret() : ofPeer,
                null, budget);
        if (isVisit) {
            called.untilNanos = nowNanos + Math.max(VISIT_NANOS, called.untilNanos - nowNanos);
        } else {
            called.budget = budget;
            called.poll(nowNanos, CALLING_POLL_NANOS, CALL_NANOS);
        }
        if (attempt.purpose() == CallAgenda.Purpose.LIKELY && open.size() <= LOOKUPS_MAX) {
            called.againNanos = nowNanos + SECOND_LOOKUP_NANOS;
        }
        if (ofPeer == null && attempt.days() == 0) {
            pairs.subList(0, pairs.size() - 1)
                    .forEach(former -> tellRenewal(nowNanos, seconds, attempt.peer(), former, budget));
        }
        return ofPeer == null;
    }

    private Called open(long nowNanos, long wallSeconds, PublicKey peer, SlotSecret secret,
            DhtMemory.@Nullable Pair former, DhtBudget budget) {
        long day = SlotKey.day(secret, wallSeconds);
        return open.stream().filter(one -> one.secret.equals(secret) && one.slot.day() == day && one.peer.equals(peer))
                .findFirst().orElseGet(() -> {
                    open.add(new Called(nowNanos, peer, secret, day, former, budget));
                    return open.getLast();
                });
    }

    /** The former key may be stolen, so its slot gets only the statement, which names no address and no inbox. */
    private void tellRenewal(long nowNanos, long wallSeconds, PublicKey peer, DhtMemory.Pair former, DhtBudget budget) {
        KeyRenewal renewal = context.renewal(former.own());
        if (renewal != null) {
            SlotSecret sending = former.from(former.own());
            Called called = open(nowNanos, wallSeconds, peer, former.secret(), former, budget);
            // Polls show if the call of the peer has displaced it.
            called.poll(nowNanos, WAITING_POLL_NANOS, VISIT_NANOS);
            called.slot.write(nowNanos,
                    List.of(sending.seal(new WireWriter(1).u8(RENEWAL_KIND).array(renewal.encode()).toArray(), random)),
                    entry -> sending.open(entry) != null);
        }
    }

    private void takeRenewal(PublicKey peer, byte @Nullable [] content) {
        KeyRenewal renewal = content == null || content.length == 0 || content[0] != RENEWAL_KIND
                ? null
                : KeyRenewal.decode(Arrays.copyOfRange(content, 1, content.length));
        if (renewal != null && renewal.former().equals(peer) && KeyCheck.weakness(renewal.next()) == null
                && renewal.verify()) {
            context.renewed(renewal);
        }
    }

    private void heard(long nowNanos, Called called, Bytes entry) {
        if (called.former != null) {
            takeRenewal(called.peer, called.former.from(called.peer).open(entry));
        } else if (take(nowNanos, called.peer, entry, isOfPair(called))) {
            called.budget = meeting.isSpent(nowNanos) ? called.budget : meeting;
            called.poll(nowNanos, TALKING_POLL_NANOS, Dialogue.PATIENCE_NANOS);
        }
    }

    private boolean isOfPair(Called called) {
        return secrets.pairs(called.peer).stream().anyMatch(pair -> pair.secret().equals(called.secret));
    }

    // All slots.

    /** Closes the slots that have served. {@code writes} brings this host's calls in the others up to date. */
    void update(long nowNanos, Collection<PublicKey> trusted, Set<PublicKey> absent, boolean writes) {
        peers = trusted;
        for (Iterator<Called> each = open.iterator(); each.hasNext();) {
            Called called = each.next();
            if (Deadlines.isDue(called.untilNanos, nowNanos) || !absent.contains(called.peer)) {
                called.slot.close();
                each.remove();
            } else if (called.former == null && writes) {
                write(nowNanos, called.slot, List.of(called.peer));
                if (Deadlines.isDue(called.againNanos, nowNanos) && !called.slot.isLooking()) {
                    called.againNanos = Deadlines.NEVER;
                    called.slot.lookAgain(nowNanos, 0);
                }
            }
        }
        answered.entrySet()
                .removeIf(one -> Deadlines.isDue(one.getValue(), nowNanos) || !absent.contains(one.getKey()));
        if (writes) {
            ownSlots().forEach(slot -> write(nowNanos, slot, List.copyOf(answered.sequencedKeySet().reversed())));
        }
    }

    private void write(long nowNanos, DhtSlot slot, List<PublicKey> to) {
        List<Dialogue> dialogues = new ArrayList<>();
        List<Bytes> entries = new ArrayList<>();
        for (PublicKey peer : to) {
            Dialogue dialogue = owner.dialogue(peer);
            if (dialogue != null) {
                dialogues.add(dialogue);
                entries.addAll(dialogue.entries(nowNanos, secrets.ownFor(peer)));
            }
        }
        slot.write(nowNanos, entries, entry -> dialogues.stream().anyMatch(dialogue -> dialogue.isOwn(entry)));
    }

    /** Whether this host talks with a peer, or waits for its answer. */
    boolean isCalling(PublicKey peer) {
        return answered.containsKey(peer) || open.stream().anyMatch(one -> one.peer.equals(peer));
    }

    /** Whether it does so with any. */
    boolean isCalling() {
        return !answered.isEmpty() || !open.isEmpty();
    }

    /** Ends the calls in the inboxes of others, because a former peer may know these. */
    void leaveInboxes() {
        open.stream().filter(one -> !isOfPair(one)).forEach(one -> one.slot.close());
        open.removeIf(one -> !isOfPair(one));
    }
}
