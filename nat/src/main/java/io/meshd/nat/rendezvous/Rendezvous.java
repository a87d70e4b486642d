package io.meshd.nat.rendezvous;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.dht.AddressSurvey;
import io.meshd.nat.dht.AddressVote;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.DhtFamily;
import io.meshd.nat.dht.NatTableCheck;
import io.meshd.nat.dht.NodeRefresh;
import io.meshd.nat.dht.SlotKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.time.Deadlines;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds absent peers through the DHT, and lets them find this host. Exists only while the DHT is turned on.
 *
 * <p>Has no clock or socket of its own; one thread owns it. A call does not prove that a path works. It only gives the
 * node addresses at which to try handshakes.
 */
public final class Rendezvous {

    private static final long SECOND = 1_000_000_000L;
    private static final long TICK_NANOS = SECOND;

    /**
     * After a start or a network change, the DHT waits this long, so that known addresses and local discovery are tried
     * first.
     */
    private static final long GRACE_NANOS = 2 * SECOND;

    /** For this time after a peer was lost, it counts as probably online: one of the two hosts may only have moved. */
    private static final long LOST_NANOS = 300 * SECOND;

    /** The daemon of an admitted newcomer starts within this time. */
    private static final long EXPECTED_NANOS = 180 * SECOND;

    /**
     * After the DHT has been silent for this time, this host tells its peers, so that another one becomes a watcher.
     */
    private static final long BLOCKED_NANOS = 30 * SECOND;

    /** The DHT nodes agree on this host's outside endpoint within this time, if they ever do. */
    private static final long VOTE_NANOS = 15 * SECOND;

    /**
     * How long this host waits before it asks the DHT for its outside endpoint. A member in the local network is
     * reached directly within this time, which may make the question unnecessary.
     */
    private static final long OBSERVER_WAIT_NANOS = 5 * SECOND;

    /** The interval at which an unchanged outside endpoint is reported to the node again. */
    private static final long CONFIRM_NANOS = 60 * SECOND;

    /** A host that reaches no peer assumes that this many absent peers are online: the first in {@link #absent}. */
    private static final int ASSUMED_ONLINE_MAX = 2;
    /** A host that has been awake in one network for this time counts as stationary, and may write a clock slot. */
    private static final long STATIONARY_NANOS = 12 * 3_600 * SECOND;
    /** If no peer has answered within this time after a start, the clock may be wrong. */
    private static final long CLOCK_READ_DELAY_NANOS = 25 * SECOND;
    /** NTP has set the clock within this time, unless it needs the exit node to reach its servers. */
    private static final long NTP_NANOS = 600 * SECOND;

    private final long epoch;
    private final RendezvousContext context;
    private final RandomGenerator random;
    private final DhtClient client;
    private final InboxSecrets secrets;
    private final InboxExchange exchange;
    private final CallSlots slots;
    private final SlotClock clock;
    private final ClockSlots clockSlots;
    private final NodeRefresh refresh;
    private final AddressSurvey survey;
    private final NatTableCheck tableCheck;
    private final CallAgenda agenda = new CallAgenda();
    private final Map<PublicKey, Dialogue> dialogues = new LinkedHashMap<>();
    private final Map<PublicKey, Long> lost = new HashMap<>();
    private final Map<PublicKey, Long> expected = new LinkedHashMap<>();
    private final Map<DhtFamily, Vote> votes = new HashMap<>();

    private Map<PublicKey, RendezvousContext.Member> members = Map.of();
    private final Watchers watchers;
    private List<PublicKey> firstPeers = List.of();
    /** Since when this host has been awake in its current network. */
    private long networkSinceNanos;
    /** Whether a peer has answered in this run, which shows that the clock is good enough. */
    private boolean hasPeerAnswered;
    private int callSequence;
    private boolean isWatching;
    private long tickNanos;
    private long graceUntilNanos;
    private long silentSinceNanos = Deadlines.NEVER;
    /** Since when this host has needed the DHT to learn its outside endpoint, or {@link Deadlines#NEVER}. */
    private long noObserverSinceNanos = Deadlines.NEVER;

    /** When the outside endpoint may last have changed: at a network change, or at the loss of a peer. */
    private long endpointUncertainNanos = Deadlines.NEVER;

    /** Whether this host must call all absent peers as soon as it can. */
    private boolean mustCallAll = true;

    /**
     * The last result of the vote on the outside endpoint. {@code reportedNanos} is {@link Deadlines#NEVER} if the next
     * result must be reported to the node at once.
     */
    private record Vote(AddressVote.Majority outside, long reportedNanos) {}

    /**
     * Starts without open slots.
     *
     * @param epoch           the number of this run of the daemon
     * @param wallOffsetNanos what to add to {@code nowNanos} for nanoseconds since 1970
     */
    public Rendezvous(long nowNanos, Identity identity, long epoch, long wallOffsetNanos, DhtMemory memory,
            DhtClient client, RendezvousContext context, RandomGenerator random) {
        this.epoch = epoch;
        this.clock = new SlotClock(wallOffsetNanos);
        this.networkSinceNanos = nowNanos;
        this.context = context;
        this.random = random;
        this.client = client;
        this.secrets = new InboxSecrets(identity, memory, random);
        this.exchange = new InboxExchange(client, secrets, context, random);
        this.slots = new CallSlots(client, secrets, context, new SlotOwner(), random);
        this.clockSlots = new ClockSlots(client, slots.meetingBudget);
        this.refresh = new NodeRefresh(client, random);
        this.survey = new AddressSurvey(client, random);
        this.tableCheck = new NatTableCheck(client, context.searchSockets(), slots.meetingBudget);
        this.watchers = new Watchers(identity.publicKey());
        this.tickNanos = nowNanos;
        this.graceUntilNanos = nowNanos + GRACE_NANOS;
        // The DHT may be turned off and on again within a run, and the sequence numbers of calls must keep growing.
        this.callSequence = Math.clamp((clock.wallSeconds(nowNanos) * 1_000 - epoch) / 100, 0, Integer.MAX_VALUE / 2);
        client.remember(memory.nodes());
        // The time of the last session shows whether the clock is behind. The epoch is only the second choice, because
        // it stays too high for ever once the clock has been ahead.
        long seenSeconds = secrets.lastSeenSeconds();
        boolean _ = clock.observe(nowNanos, seenSeconds == 0 ? epoch / 1_000 : seenSeconds);
    }

    // Input.

    /** Must be called at the start, and whenever trust has changed. */
    public void trust(long nowNanos, DhtPlan plan) {
        watchers.rank(plan.seniority());
        firstPeers = plan.firstPeers();
        Set<PublicKey> before = members.keySet();
        refreshMembers(nowNanos);
        Stream.of(dialogues, lost).forEach(map -> map.keySet().retainAll(members.keySet()));
        boolean isNewInbox = secrets.trust(members.values(), firstPeers);
        if (isNewInbox) {
            slots.closeInbox();
            slots.closePeerInboxes();
            agenda.retainAnnouncements(List.of());
            mustCallAll = true;
        }
        if (isNewInbox || before.isEmpty()) {
            exchange.sendToAll(members.values());
        }
        // A host that has just joined or has a new key may be waiting in the pair slot.
        if (!before.containsAll(members.keySet()) && isAlone()) {
            mustCallAll = true;
            // An administrator's new key has no grants until this host has its decisions. Such a key is called only
            // while it counts as lost.
            members.values().stream()
                    .filter(one -> !before.isEmpty() && !before.contains(one.key()) && !one.isLasting())
                    .forEach(one -> lost.put(one.key(), nowNanos));
        } else if (!before.isEmpty()) {
            members.values().stream().filter(one -> !before.contains(one.key()))
                    .forEach(newcomer -> callNewcomer(nowNanos, newcomer));
        }
        tickNanos = nowNanos;
    }

    /**
     * Calls a new member, which may be unable to reach its inviter. An ephemeral member is called only if neither this
     * host nor a present member is public.
     */
    private void callNewcomer(long nowNanos, RendezvousContext.Member newcomer) {
        if (!newcomer.isLasting() && !context.isPublic()
                && members.values().stream().noneMatch(one -> one.isPresent() && one.isPublic())) {
            lost.put(newcomer.key(), nowNanos);
        }
        agenda.call(nowNanos + GRACE_NANOS, newcomer.key());
    }

    /** Must be called when this host has other addresses or routes, or has slept. */
    public void networkChanged(long nowNanos) {
        tableCheck.endRound();
        votes.replaceAll((_, last) -> new Vote(last.outside, Deadlines.NEVER));
        networkSinceNanos = nowNanos;
        endpointUncertainNanos = nowNanos;
        graceUntilNanos = nowNanos + GRACE_NANOS;
        mustCallAll = true;
    }

    /** Must be called when the DHT is turned off. */
    public void close() {
        tableCheck.reset();
    }

    /** Must be called when the wall clock was set. */
    public void clockSet(long offsetNanos) {
        mustCallAll |= clock.set(offsetNanos);
    }

    /** Calls a newcomer that was admitted through the DHT, as soon as it is trusted. */
    public void expect(long nowNanos, PublicKey newcomer) {
        expected.put(newcomer, nowNanos + EXPECTED_NANOS);
    }

    /** Handles the hello of a peer that uses the DHT. */
    public void handleHello(long nowNanos, PublicKey peer) {
        exchange.handleHello(nowNanos, peer);
    }

    public void handle(long nowNanos, PublicKey peer, Frame.DhtInbox frame) {
        exchange.handle(nowNanos, seenSeconds(nowNanos), peer, frame);
    }

    /** Must be followed by {@link DhtClient#handleTimeout}. */
    public void handleTimeout(long nowNanos) {
        if (!Deadlines.isDue(tickNanos, nowNanos)) {
            return;
        }
        refreshMembers(nowNanos);
        client.families().forEach(family -> updateVote(nowNanos, family));
        boolean isBlocked = updateSilence(nowNanos);
        exchange.update(nowNanos, members, isBlocked);
        List<PublicKey> absent = absent();
        if (Deadlines.isDue(graceUntilNanos, nowNanos)) {
            updateWatching(nowNanos, absent);
            exchangeClocks(nowNanos, absent);
        }
        for (PublicKey peer : absent) {
            Dialogue dialogue = dialogues.get(peer);
            if (dialogue != null && dialogue.isMeeting(nowNanos) && !context.mapping().isDependent()) {
                survey.checkPort(nowNanos);
            }
            if (dialogue != null && dialogue.tryToConnect(nowNanos)) {
                agenda.call(nowNanos, peer);
            }
        }
        // Calls wait until the outside endpoint is known. An outdated one would make the peer waste its port search.
        boolean isEndpointCurrent = endpointUncertainNanos == Deadlines.NEVER
                || nowNanos - endpointUncertainNanos > VOTE_NANOS
                || client.families().getFirst().outside(nowNanos) != null;
        slots.update(nowNanos, members.keySet(), Set.copyOf(absent), isEndpointCurrent);
        survey.update(nowNanos,

                slots.isCalling() || (noObserverSinceNanos != Deadlines.NEVER && survey.isWorthwhile(nowNanos)));
        tableCheck.update(nowNanos);
        refresh.update(nowNanos, isWatching && !slots.isCalling());
        tickNanos = nowNanos + (slots.isCalling() ? TICK_NANOS / 4 : TICK_NANOS);
    }

    public long nextDeadlineNanos() {
        return tickNanos;
    }

    // Changes of the members and of the network.

    /** Reads the members from the node, and handles those that have become present or absent. */
    private void refreshMembers(long nowNanos) {
        Map<PublicKey, RendezvousContext.Member> before = members;
        members = new LinkedHashMap<>();
        for (RendezvousContext.Member member : context.members(nowNanos)) {
            members.put(member.key(), member);
            RendezvousContext.Member was = before.get(member.key());
            boolean wasPresent = was != null && was.isPresent();
            if (member.isPresent()) {
                secrets.recordSeen(member.key(), seenSeconds(nowNanos));
                lost.remove(member.key());
                expected.remove(member.key());
                if (!wasPresent && dialogues.containsKey(member.key())) {
                    dialogues.get(member.key()).reset();
                }
            } else if (wasPresent && !member.hasLeft() && member.usesDht()) {
                lost.put(member.key(), nowNanos);
                agenda.call(nowNanos, member.key());
                // The pair slot covers two cases: the peer has removed its only relay and so has a new inbox, or it was
                // restored from a backup that has only a former key of this host.
                agenda.callInPairSlot(nowNanos, member.key());
                client.forgetOutside();
                endpointUncertainNanos = nowNanos;
                slots.pollFast(nowNanos);
            }
        }
        lost.values().removeIf(atNanos -> nowNanos - atNanos > LOST_NANOS);
        expected.values().removeIf(untilNanos -> Deadlines.isDue(untilNanos, nowNanos));
    }

    /**
     * Returns the time to save for a session. Until NTP has had time to set the clock, this is the later of the
     * candidate times. Otherwise a clock that was reset by a power cut would overwrite the saved date, which the host
     * needs again after the next power cut.
     */
    private long seenSeconds(long nowNanos) {
        return nowNanos - networkSinceNanos < NTP_NANOS
                ? clock.candidateSeconds(nowNanos).getFirst()
                : clock.wallSeconds(nowNanos);
    }

    private void updateVote(long nowNanos, DhtFamily family) {
        AddressVote.Majority outside = family.outside(nowNanos);
        Vote last = votes.get(family);
        if (outside == null) {
            return;
        }
        boolean hasChanged = last != null && !last.outside.agreesWith(outside);
        boolean isNew = last == null || hasChanged || last.reportedNanos == Deadlines.NEVER;
        // If a network change has caused the new endpoint, it has also caused calls to the peers already.
        mustCallAll |= last != null && hasChanged && last.reportedNanos != Deadlines.NEVER;
        if (last == null || isNew || nowNanos - last.reportedNanos >= CONFIRM_NANOS) {
            votes.put(family, new Vote(outside, nowNanos));
            context.voted(nowNanos, outside, isNew);
            tableCheck.seenAt(outside.address());
        }
    }

    /** Tracks whether the DHT answers. Returns whether it has been silent for {@link #BLOCKED_NANOS}. */
    private boolean updateSilence(long nowNanos) {
        boolean wasBlocked = silentSinceNanos != Deadlines.NEVER && nowNanos - silentSinceNanos >= BLOCKED_NANOS;
        if (client.isReached()) {
            mustCallAll |= silentSinceNanos != Deadlines.NEVER;
            silentSinceNanos = Deadlines.NEVER;
        } else if (client.isSilent() && silentSinceNanos == Deadlines.NEVER) {
            silentSinceNanos = nowNanos;
        }
        return wasBlocked && !client.isReached();
    }

    private boolean isAlone() {
        return members.values().stream().noneMatch(RendezvousContext.Member::isPresent);
    }

    /**
     * Returns the absent peers that can be called through the DHT. Exit nodes are first, then the peers that were seen
     * last, then the senior ones, because these most likely poll their inboxes.
     */
    private List<PublicKey> absent() {
        List<PublicKey> absent = members.values().stream()
                .filter(one -> !one.isPresent() && (one.usesDht() || expected.containsKey(one.key()))
                        && (one.isLasting() || firstPeers.contains(one.key()) || lost.containsKey(one.key())
                                || expected.containsKey(one.key())))
                .map(RendezvousContext.Member::key).toList();
        Set<PublicKey> lastSeen = absent.size() > 1 ? secrets.lastSeenPeers() : Set.of();
        return absent.stream()
                .sorted(Comparator.comparing((PublicKey key) -> !isExit(key))
                        .thenComparing(key -> !lastSeen.contains(key))
                        .thenComparing(watchers.order()))
                .toList();
    }

    // Polls and calls.

    private void updateWatching(long nowNanos, List<PublicKey> absent) {
        boolean wasWatching = isWatching;
        boolean hadNoObserver = noObserverSinceNanos != Deadlines.NEVER;
        boolean needsObserver = Watchers.lacksObserver(members.values(), context.mapping())
                || context.needsOwnEndpoint(nowNanos)
                || (members.values().stream().noneMatch(RendezvousContext.Member::isFarV4)
                        && context.missesDevice(nowNanos));
        noObserverSinceNanos = context.isPublic() || !needsObserver
                ? Deadlines.NEVER
                : hadNoObserver ? noObserverSinceNanos : nowNanos;
        boolean asksOwnEndpoint = noObserverSinceNanos != Deadlines.NEVER
                && nowNanos - noObserverSinceNanos >= OBSERVER_WAIT_NANOS + watchers.staggerNanos(members.values());
        if (!hadNoObserver && noObserverSinceNanos != Deadlines.NEVER) {
            // The NAT may have a new address, which slow polls would show only after a minute.
            slots.pollFast(nowNanos);
        }
        isWatching = asksOwnEndpoint
                || watchers.includesThisHost(members.values(), context.isPublic(), exchange::isBlocked);
        boolean isAlone = isAlone();
        if (isWatching) {
            slots.updateInbox(nowNanos, clock.candidateSeconds(nowNanos), asksOwnEndpoint || !absent.isEmpty());
        } else if (wasWatching) {
            slots.closeInbox();
        }
        // The DHT reports a new address before membership notices that peers are unreachable. The calls wait for that,
        // because only absent peers are called.
        boolean isLosingPeers = absent.isEmpty() && noObserverSinceNanos != Deadlines.NEVER;
        if (mustCallAll && !isLosingPeers && (!isWatching || absent.isEmpty() || client.isReached())) {
            mustCallAll = false;
            if (isWatching && !absent.isEmpty()) {
                agenda.callAll(nowNanos, absent,
                        peer -> isAlone || lost.containsKey(peer) || secrets.inbox(peer) == null);
                slots.pollFast(nowNanos);
            }
        }
        agenda.retain(nowNanos, attempt -> absent.contains(attempt.peer())
                && switch (attempt.purpose()) {
                    case LIKELY, VISIT -> isWatching || lost.containsKey(attempt.peer());
                    case FALLBACK -> (isAlone || lost.containsKey(attempt.peer())) && !isAnswered(attempt.peer());
                    case CALL_BACK -> isWatching && !isAnswered(attempt.peer());
                });
        agenda.retainAnnouncements(isWatching ? absent : List.of());
        if (client.isReached()) {
            makeDueCalls(nowNanos, absent, isAlone);
        }
    }

    private boolean isAnswered(PublicKey peer) {
        Dialogue dialogue = dialogues.get(peer);
        return dialogue != null && dialogue.isAnswered();
    }

    private void makeDueCalls(long nowNanos, List<PublicKey> absent, boolean isAlone) {
        for (PublicKey newcomer : expected.keySet()) {
            if (absent.contains(newcomer) && !slots.isCalling(newcomer) && slots.hasRoom()) {
                makeAttempt(nowNanos, new CallAgenda.Attempt(newcomer, true, 0, CallAgenda.Purpose.LIKELY, nowNanos));
            }
        }
        for (PublicKey peer : isWatching ? absent : List.<PublicKey>of()) {
            agenda.announceInbox(nowNanos, peer, secrets.inbox(peer) == null && !secrets.pairs(peer).isEmpty(),
                    () -> SlotKey.day(secrets.pairs(peer).getLast().secret(),
                            clock.candidateSeconds(nowNanos).getFirst()));
        }
        while (isWatching && slots.hasRoom()) {
            CallAgenda.Attempt due = agenda.takeDue(nowNanos);
            due = due == null ? agenda.takeVisit(nowNanos, absent, isAlone) : due;
            if (due == null) {
                return;
            }
            makeAttempt(nowNanos, due);
        }
    }

    private void makeAttempt(long nowNanos, CallAgenda.Attempt attempt) {
        PublicKey peer = attempt.peer();
        CallView view = view(peer);
        boolean isProbablyOnline = lost.containsKey(peer) || expected.containsKey(peer)
                || (view != null && view.heardNanos() != Deadlines.NEVER && nowNanos - view.heardNanos() < LOST_NANOS)
                || (isAlone() && absent().stream().limit(ASSUMED_ONLINE_MAX).anyMatch(peer::equals));
        List<Long> times = clock.candidateSeconds(nowNanos);
        for (long seconds : attempt.purpose() == CallAgenda.Purpose.LIKELY ? times : List.of(times.getFirst())) {
            if (slots.call(nowNanos, seconds, attempt, isProbablyOnline) && attempt.dayOffset() == 0) {
                agenda.recordVisit(nowNanos, peer);
            }
        }
    }

    private void exchangeClocks(long nowNanos, List<PublicKey> absent) {
        boolean publishes = isWatching && !absent.isEmpty()
                && (context.isExit() || nowNanos - networkSinceNanos >= STATIONARY_NANOS);
        clockSlots.write(nowNanos, clock.wallSeconds(nowNanos), publishes ? secrets.own() : null);
        hasPeerAnswered |= members.values().stream().anyMatch(one -> one.isFar() || isAnswered(one.key()));
        long waitedNanos = nowNanos - networkSinceNanos;
        Stream<PublicKey> timeSources = hasPeerAnswered || !isWatching || waitedNanos < CLOCK_READ_DELAY_NANOS
                ? Stream.empty()
                : absent.stream().filter(peer -> waitedNanos < NTP_NANOS || isExit(peer));
        long peerSeconds = clockSlots.read(nowNanos, timeSources.map(secrets::inbox).filter(Objects::nonNull));
        mustCallAll |= !hasPeerAnswered && clock.observe(nowNanos, peerSeconds);
    }

    private boolean isExit(PublicKey peer) {
        return Objects.requireNonNull(members.get(peer)).isExit();
    }

    private final class SlotOwner implements CallSlots.Owner {

        @Override
        public @Nullable Dialogue dialogue(PublicKey peer) {
            List<DhtMemory.Pair> pairs = secrets.pairs(peer);
            return pairs.isEmpty()
                    ? null
                    : dialogues.computeIfAbsent(peer,
                            _ -> new Dialogue(peer, pairs.getLast(), epoch, () -> ++callSequence, context, random));
        }

        @Override
        public void handleCall(long nowNanos, PublicKey peer, Call call, boolean isInPairSlot) {
            SlotSecret inbox = call.inbox();
            if (inbox != null && !secrets.isSuspect(peer, inbox)) {
                secrets.setPeerInbox(peer, inbox);
            }
            CallView view = view(peer);
            if (isInPairSlot && view != null && !view.isFresh() && view.knowsInbox()) {
                agenda.call(nowNanos, peer);
            } else if (!isInPairSlot && view != null && !view.isFresh()) {
                agenda.callBack(nowNanos, peer);
            }
            tickNanos = nowNanos;
        }
    }

    // Queries.

    /** Whether this host is one of those that use the DHT for their mesh. */
    public boolean isWatching() {
        return isWatching;
    }

    /** Null for a peer that is not trusted. */
    public @Nullable CallView view(PublicKey peer) {
        Dialogue dialogue = new SlotOwner().dialogue(peer);
        return dialogue == null ? null : dialogue.view(slots.isCalling(peer), secrets.inbox(peer) != null);
    }

    /**
     * Returns the members that a newcomer most likely finds through the DHT, best first. Absent members are included,
     * at the end, because they may return, or this host may have only just started.
     */
    public Stream<PublicKey> easiestToReach() {
        return members.values().stream().filter(one -> one.isLasting() && one.usesDht())
                .sorted(Comparator.comparing((RendezvousContext.Member one) -> !one.isPresent())
                        .thenComparing(one -> !one.isPublic())
                        .thenComparing(one -> !one.isFar())
                        .thenComparing(RendezvousContext.Member::key, watchers.order()))
                .map(RendezvousContext.Member::key);
    }

    /** See {@link SlotClock#behindSeconds}. */
    public long clockBehindSeconds() {
        return clock.behindSeconds();
    }

    public DhtMemory memory() {
        return secrets.memory(client.nodes(), refresh.isComplete());
    }
}
