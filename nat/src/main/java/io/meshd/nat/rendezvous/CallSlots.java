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

/** The open slots in which this host exchanges calls: its own inbox, and the slots in which it has called peers. */
final class CallSlots {

    private static final long SECOND = 1_000_000_000L;
    private static final long HOUR = 3_600 * SECOND;

    /** A poll costs about 500 bytes, so this is 5.4 MB a day. */
    private static final long WAITING_POLL_NANOS = 8 * SECOND;
    private static final long CALLING_POLL_NANOS = 2 * SECOND;
    private static final long ANSWERING_POLL_NANOS = SECOND;

    /** How long a call lasts: time for a lookup, and for the peer to poll several times. */
    private static final long CALL_NANOS = 75 * SECOND;
    private static final long VISIT_NANOS = 30 * SECOND;
    private static final long SECOND_LOOKUP_NANOS = 20 * SECOND;

    /** A lookup that has ended within this time need not be repeated, because its nodes are still the nearest. */
    private static final long LOOKUP_VALID_NANOS = 600 * SECOND;

    private static final int LOOKUPS_MAX = 3;
    private static final int OPEN_MAX = 24;
    private static final int RENEWAL_KIND = 2;

    /** A slot in which this host has called a peer. */
    private final class OutgoingCall {

        final PublicKey peer;
        final SlotSecret secret;

        /** Null, unless this is the pair slot of a former key of this host, which carries only key renewals. */
        final DhtMemory.@Nullable Pair former;
        final DhtSlot slot;
        DhtBudget budget;
        long untilNanos;
        long secondLookupNanos = Deadlines.NEVER;

        OutgoingCall(long nowNanos, PublicKey peer, SlotSecret secret, long day, DhtMemory.@Nullable Pair former,
                DhtBudget budget) {
            this.peer = peer;
            this.secret = secret;
            this.former = former;
            this.budget = budget;
            this.untilNanos = nowNanos;
            this.slot = client.open(nowNanos, new SlotKey(secret, day), pace(Deadlines.NEVER, budget),
                    (atNanos, entry) -> handleOutgoingSlotEntry(atNanos, this, entry));
        }

        void poll(long nowNanos, long pollNanos, long forNanos) {
            slot.pace(nowNanos, pace(pollNanos, budget));
            untilNanos = nowNanos + Math.max(forNanos, untilNanos - nowNanos);
        }
    }

    /** Provides the dialogues, and receives the calls that are read from the slots. */
    interface Owner {

        /** Null for a peer that is not trusted. */
        @Nullable
        Dialogue dialogue(PublicKey peer);

        /** Handles a new call of a peer. A call in the pair slot may be hours old. */
        void handleCall(long nowNanos, PublicKey peer, Call call, boolean isInPairSlot);
    }

    private final DhtBudget waitingBudget = new DhtBudget(1, 9);
    /**
     * The budget for peers that are probably online. It is separate, so that calls to offline peers cannot use up what
     * a laptop needs to reconnect.
     */
    final DhtBudget meetingBudget = new DhtBudget(10, 40);
    private final DhtBudget callingBudget = new DhtBudget(4, 4);
    private final DhtBudget visitingBudget = new DhtBudget(1, 4);

    private final DhtClient client;
    private final InboxSecrets secrets;
    private final RendezvousContext context;
    private final Owner owner;
    private final RandomGenerator random;
    private final List<OutgoingCall> open = new ArrayList<>();

    /** The peers that this host answers in its own inbox, each with the end of that time. The latest caller is last. */
    private final SequencedMap<PublicKey, Long> answerUntilNanos = new LinkedHashMap<>();
    private Collection<PublicKey> peers = List.of();
    /** This host's inbox, once for each time in {@link SlotClock#candidateSeconds}. */
    private final List<DailySlot> inboxes = new ArrayList<>();
    private long fastPollUntilNanos = Deadlines.NEVER;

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

    // This host's inbox.

    /** Keeps the inbox open, and polls it if a peer is absent. Must be called about once a second. */
    void updateInbox(long nowNanos, List<Long> wallSeconds, boolean isAnyAbsent) {
        if (inboxes.size() != wallSeconds.size() || !inboxes.getFirst().secret.equals(secrets.own())) {
            closeInbox();
            wallSeconds.forEach(_ -> inboxes.add(new DailySlot(client, secrets.own(), this::handleInboxEntry)));
        }
        boolean pollsFast = fastPollUntilNanos != Deadlines.NEVER && !Deadlines.isDue(fastPollUntilNanos, nowNanos);
        long pollNanos = !answerUntilNanos.isEmpty()
                ? ANSWERING_POLL_NANOS
                : pollsFast ? CALLING_POLL_NANOS : WAITING_POLL_NANOS;
        DhtSlot.Pace pace = pace(isAnyAbsent ? inboxes.size() * pollNanos : Deadlines.NEVER,
                answerUntilNanos.isEmpty() || meetingBudget.isSpent(nowNanos) ? waitingBudget : meetingBudget);
        for (int i = 0; i < inboxes.size(); i++) {
            DhtSlot _ = inboxes.get(i).update(nowNanos, wallSeconds.get(i), pace);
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
    void pollFast(long nowNanos) {
        fastPollUntilNanos = nowNanos + CALL_NANOS;
        for (DhtSlot slot : ownSlots()) {
            slot.readAll(nowNanos);
            slot.lookAgain(nowNanos, LOOKUP_VALID_NANOS);
        }
    }

    private void handleInboxEntry(long nowNanos, Bytes entry) {
        for (PublicKey peer : peers) {
            if (secrets.ownFor(peer) != null && acceptEntry(nowNanos, peer, entry, false)) {
                answerUntilNanos.putLast(peer, nowNanos + Dialogue.MEETING_NANOS);
                return;
            }
        }
    }

    /** Processes an entry, and returns whether it is a new call of this peer. */
    private boolean acceptEntry(long nowNanos, PublicKey peer, Bytes entry, boolean isInPairSlot) {
        Dialogue dialogue = owner.dialogue(peer);
        byte[] content = dialogue == null ? null : dialogue.open(entry);
        if (dialogue == null || content == null) {
            return false;
        }
        Call call = Call.decode(content);
        if (call == null) {
            handleRenewal(peer, content);
            return false;
        }
        boolean isNew = dialogue.accept(nowNanos, call);
        if (isNew) {
            dialogue.begin(nowNanos);
            owner.handleCall(nowNanos, peer, call, isInPairSlot);
        }
        return isNew;
    }

    // The peers' inboxes and the pair slots.

    /** Whether another call can begin without waiting for other lookups, and without too many open slots. */
    boolean hasRoom() {
        return open.size() < OPEN_MAX
                && open.stream().filter(one -> one.slot.isLooking()).count() < LOOKUPS_MAX;
    }

    /**
     * Calls a peer, unless the budget is spent or its remainder is reserved for more likely attempts. Returns whether
     * the call was made in the pair slot.
     *
     * @param isProbablyOnline whether the peer is probably online
     */
    boolean call(long nowNanos, long wallSeconds, CallAgenda.Attempt attempt, boolean isProbablyOnline) {
        boolean isVisit = attempt.purpose() == CallAgenda.Purpose.VISIT;
        DhtBudget budget = isVisit
                ? visitingBudget
                : isProbablyOnline && attempt.dayOffset() == 0 ? meetingBudget : callingBudget;
        Dialogue dialogue = owner.dialogue(attempt.peer());
        if (dialogue == null || budget.isSpent(nowNanos)
                || (attempt.purpose() != CallAgenda.Purpose.LIKELY && budget.isHalfSpent(nowNanos))) {
            return false;
        }

        dialogue.begin(nowNanos);
        List<DhtMemory.Pair> pairs = secrets.pairs(attempt.peer());
        SlotSecret peerInbox = attempt.usesPairSlot() ? null : secrets.inbox(attempt.peer());
        long seconds = wallSeconds + attempt.dayOffset() * SlotKey.DAY_SECONDS;
        OutgoingCall outgoing = open(nowNanos, seconds, attempt.peer(),
                peerInbox == null ? pairs.getLast().secret() : peerInbox,
                null, budget);
        if (isVisit) {
            outgoing.untilNanos = nowNanos + Math.max(VISIT_NANOS, outgoing.untilNanos - nowNanos);
        } else {
            outgoing.budget = budget;
            outgoing.poll(nowNanos, CALLING_POLL_NANOS, CALL_NANOS);
        }
        if (attempt.purpose() == CallAgenda.Purpose.LIKELY && open.size() <= LOOKUPS_MAX) {
            outgoing.secondLookupNanos = nowNanos + SECOND_LOOKUP_NANOS;
        }
        if (peerInbox == null && attempt.dayOffset() == 0) {
            pairs.subList(0, pairs.size() - 1)
                    .forEach(former -> writeRenewal(nowNanos, seconds, attempt.peer(), former, budget));
        }
        return peerInbox == null;
    }

    private OutgoingCall open(long nowNanos, long wallSeconds, PublicKey peer, SlotSecret secret,
            DhtMemory.@Nullable Pair former, DhtBudget budget) {
        long day = SlotKey.day(secret, wallSeconds);
        return open.stream().filter(one -> one.secret.equals(secret) && one.slot.day() == day && one.peer.equals(peer))
                .findFirst().orElseGet(() -> {
                    open.add(new OutgoingCall(nowNanos, peer, secret, day, former, budget));
                    return open.getLast();
                });
    }

    /**
     * Writes the key renewal to the pair slot of a former key. That key may be stolen, so the slot gets no call, which
     * would reveal this host's endpoints and inbox.
     */
    private void writeRenewal(long nowNanos, long wallSeconds, PublicKey peer, DhtMemory.Pair former,
            DhtBudget budget) {
        KeyRenewal renewal = context.renewal(former.own());
        if (renewal != null) {
            SlotSecret sending = former.entrySecret(former.own());
            OutgoingCall outgoing = open(nowNanos, wallSeconds, peer, former.secret(), former, budget);
            // Polling detects when the peer's call has displaced the renewal.
            outgoing.poll(nowNanos, WAITING_POLL_NANOS, VISIT_NANOS);
            outgoing.slot.write(nowNanos,
                    List.of(sending.seal(new WireWriter(1).u8(RENEWAL_KIND).array(renewal.encode()).toArray(), random)),
                    entry -> sending.open(entry) != null);
        }
    }

    private void handleRenewal(PublicKey peer, byte @Nullable [] content) {
        KeyRenewal renewal = content == null || content.length == 0 || content[0] != RENEWAL_KIND
                ? null
                : KeyRenewal.decode(Arrays.copyOfRange(content, 1, content.length));
        if (renewal != null && renewal.former().equals(peer) && KeyCheck.weakness(renewal.next()) == null
                && renewal.verify()) {
            context.renewed(renewal);
        }
    }

    private void handleOutgoingSlotEntry(long nowNanos, OutgoingCall outgoing, Bytes entry) {
        if (outgoing.former != null) {
            handleRenewal(outgoing.peer, outgoing.former.entrySecret(outgoing.peer).open(entry));
        } else if (acceptEntry(nowNanos, outgoing.peer, entry, isPairSlot(outgoing))) {
            outgoing.budget = meetingBudget.isSpent(nowNanos) ? outgoing.budget : meetingBudget;
            outgoing.poll(nowNanos, ANSWERING_POLL_NANOS, Dialogue.MEETING_NANOS);
        }
    }

    private boolean isPairSlot(OutgoingCall outgoing) {
        return secrets.pairs(outgoing.peer).stream().anyMatch(pair -> pair.secret().equals(outgoing.secret));
    }

    // All slots.

    /**
     * Closes the slots whose time is over or whose peer is no longer absent. If {@code writes} is true, updates this
     * host's calls in the remaining slots.
     */
    void update(long nowNanos, Collection<PublicKey> trusted, Set<PublicKey> absent, boolean writes) {
        peers = trusted;
        for (Iterator<OutgoingCall> each = open.iterator(); each.hasNext();) {
            OutgoingCall outgoing = each.next();
            if (Deadlines.isDue(outgoing.untilNanos, nowNanos) || !absent.contains(outgoing.peer)) {
                outgoing.slot.close();
                each.remove();
            } else if (outgoing.former == null && writes) {
                write(nowNanos, outgoing.slot, List.of(outgoing.peer));
                if (Deadlines.isDue(outgoing.secondLookupNanos, nowNanos) && !outgoing.slot.isLooking()) {
                    outgoing.secondLookupNanos = Deadlines.NEVER;
                    outgoing.slot.lookAgain(nowNanos, 0);
                }
            }
        }
        answerUntilNanos.entrySet()
                .removeIf(one -> Deadlines.isDue(one.getValue(), nowNanos) || !absent.contains(one.getKey()));
        if (writes) {
            ownSlots()
                    .forEach(slot -> write(nowNanos, slot, List.copyOf(answerUntilNanos.sequencedKeySet().reversed())));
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

    /** Whether this host is answering this peer, or has a slot open to call it. */
    boolean isCalling(PublicKey peer) {
        return answerUntilNanos.containsKey(peer) || open.stream().anyMatch(one -> one.peer.equals(peer));
    }

    /** Whether this host is answering or calling any peer. */
    boolean isCalling() {
        return !answerUntilNanos.isEmpty() || !open.isEmpty();
    }

    /** Ends the calls in the peers' inboxes, because a removed peer may know their secrets. */
    void closePeerInboxes() {
        open.stream().filter(one -> !isPairSlot(one)).forEach(one -> one.slot.close());
        open.removeIf(one -> !isPairSlot(one));
    }
}
