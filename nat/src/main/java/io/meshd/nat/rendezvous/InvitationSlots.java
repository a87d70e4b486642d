package io.meshd.nat.rendezvous;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.nat.dht.DhtBudget;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.DhtSlot;
import io.meshd.protocol.Frame;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Reads the join requests of newcomers from the slots of invitations, and writes the answers there. Each invitation has
 * its own slot for each of its administrators, so the holder of one invitation cannot block another.
 *
 * <p>Has no clock or socket of its own; one thread owns it.
 */
public final class InvitationSlots {

    private static final long SECOND = 1_000_000_000L;
    private static final long HOUR = 3_600 * SECOND;

    /** An invitation is fresh up to this age. Most are used within this time, so fresh ones are polled quickly. */
    public static final long FRESH_SECONDS = 3_600;
    private static final int FRESH_MAX = 4;
    private static final long REFRESH_SECONDS_MIN = 30;

    /**
     * All fresh invitations share one poll rate, and all older ones share another. So the traffic does not grow with
     * their number.
     */
    private static final long FRESH_POLL_NANOS = 3 * SECOND;
    private static final long OLD_POLL_NANOS = 15 * SECOND;
    private static final long BUSY_POLL_NANOS = SECOND / 2;

    /** How long a slot is polled quickly after a request. */
    private static final long BUSY_NANOS = 45 * SECOND;

    /**
     * How long an answer stays in the slot: usually, and while other answers wait for room. It is written again if the
     * newcomer repeats its request.
     */
    private static final long ANSWER_NANOS = 20 * SECOND;
    private static final long ANSWER_CROWDED_NANOS = 6 * SECOND;
    private static final int ANSWERS_IN_SLOT_MAX = 3;

    private static final long CHALLENGE_PAUSE_NANOS = 10 * SECOND;
    private static final int CHALLENGES_MAX = 4;
    private static final int ATTEMPTS_MAX = 1_024;

    /**
     * An invitation that newcomers may use through the DHT.
     *
     * @param madeSeconds when it was created, since 1970
     * @param endSeconds  when it expires
     * @param isOpen      false if it admits no further host. Its slot is still served, so that a holder learns why it
     *                    is refused, or that it has joined already
     */
    public record Offered(PublicKey guest, long madeSeconds, long endSeconds, boolean isOpen) {}

    /** Decides on join requests. */
    public interface Judge {

        /** Receives a request whose signature is not checked yet. The decision is passed to {@link #answer}. */
        void requested(long nowNanos, Frame.ForwardedJoin request);
    }

    /** One run of {@code meshd join}. */
    private static final class JoinAttempt {

        final Frame.ForwardedJoin request;
        @Nullable
        Bytes answer;

        JoinAttempt(Frame.ForwardedJoin request) {
            this.request = request;
        }
    }

    private final class ServedInvitation {

        final DailySlot slot;

        /** The valid nonces, each with the time of its creation, the latest last. */
        final SequencedMap<Long, Long> challenges = new LinkedHashMap<>();
        final Map<Long, JoinAttempt> attempts = new HashMap<>();

        /**
         * The answers in the slot, each with the time at which it was first written. Those that wait for room follow,
         * with {@link Deadlines#NEVER}.
         */
        final SequencedMap<Bytes, Long> answers = new LinkedHashMap<>();

        /** Limits the calls of the {@link Judge}, which reads files, because a request can be repeated at will. */
        final TokenBucket judgements = TokenBucket.oneEach(SECOND / 2, 32);
        final DhtBudget freshBudget = allFreshBudget.share();
        final DhtBudget oldBudget = allOldBudget.share();
        Offered offered;
        long busyUntilNanos = Deadlines.NEVER;

        ServedInvitation(Offered offered, SlotSecret secret) {
            this.offered = offered;
            this.slot = new DailySlot(client, secret, (nowNanos, entry) -> handleEntry(nowNanos, this, entry));
        }
    }

    private final DhtBudget allFreshBudget = new DhtBudget(4, 6);
    private final DhtBudget allOldBudget = new DhtBudget(1, 6);

    private final Identity identity;
    private final DhtClient client;
    private final Judge judge;
    private final RandomGenerator random;
    private final Map<PublicKey, ServedInvitation> served = new LinkedHashMap<>();
    private long tickNanos = Deadlines.NEVER;

    public InvitationSlots(Identity identity, DhtClient client, Judge judge, RandomGenerator random) {
        this.identity = identity;
        this.client = client;
        this.judge = judge;
        this.random = random;
    }

    /** Serves exactly these invitations from now on. */
    public void serve(long nowNanos, Collection<Offered> all) {
        Map<PublicKey, ServedInvitation> before = new HashMap<>(served);
        served.clear();
        all.stream().sorted(Comparator.comparingLong(Offered::madeSeconds).reversed()).forEach(offered -> {
            ServedInvitation known = before.remove(offered.guest);
            SlotSecret secret = known == null ? SlotSecret.between(identity, offered.guest) : known.slot.secret;
            if (secret != null) {
                served.computeIfAbsent(offered.guest,
                        _ -> known == null ? new ServedInvitation(offered, secret) : known).offered = offered;
            }
        });
        before.values().forEach(ended -> ended.slot.close());
        tickNanos = served.isEmpty() ? Deadlines.NEVER : nowNanos;
    }

    /** Returns the DHT nodes that store the slot of an invitation; none until its lookup has ended. */
    public List<InetSocketAddress> nodes(PublicKey guest) {
        ServedInvitation invitation = served.get(guest);
        return invitation == null
                ? List.of()
                : invitation.slot.slots().stream().limit(1).filter(slot -> !slot.isLooking())
                        .flatMap(slot -> slot.nodes().stream()).toList();
    }

    private void handleEntry(long nowNanos, ServedInvitation invitation, Bytes entry) {
        if (!(InvitationEntry.decode(entry) instanceof InvitationEntry.Request request)) {
            return;
        }
        invitation.busyUntilNanos = nowNanos + BUSY_NANOS;
        tickNanos = nowNanos;
        invitation.challenges.values().removeIf(madeNanos -> nowNanos - madeNanos > HOUR);
        if (!invitation.challenges.containsKey(request.echo())) {
            addChallenge(nowNanos, invitation);
            return;
        }
        JoinAttempt join = invitation.attempts.computeIfAbsent(request.attempt(), _ -> new JoinAttempt(
                new Frame.ForwardedJoin(identity.publicKey(), invitation.offered.guest, request.content(),
                        request.signature())));
        if (join.answer != null) {
            invitation.answers.putIfAbsent(join.answer, Deadlines.NEVER);
        } else if (invitation.judgements.take(nowNanos)) {
            judge.requested(nowNanos, join.request);
        }
        if (invitation.attempts.size() > ATTEMPTS_MAX) {
            invitation.attempts.clear();
            invitation.challenges.clear();
        }
    }

    private void addChallenge(long nowNanos, ServedInvitation invitation) {
        if (invitation.challenges.isEmpty()
                || nowNanos - invitation.challenges.lastEntry().getValue() >= CHALLENGE_PAUSE_NANOS) {
            invitation.challenges.put(random.nextLong() | 1, nowNanos);
        }
        if (invitation.challenges.size() > CHALLENGES_MAX) {
            invitation.challenges.pollFirstEntry();
        }
    }

    /** Writes the answer to a request that was passed to the {@link Judge}. */
    public void answer(long nowNanos, Frame.ForwardedJoin request, Frame.ForwardedAnswer answer) {
        ServedInvitation invitation = served.get(request.guest());
        if (invitation != null) {
            invitation.attempts.forEach((attempt, join) -> {
                if (join.answer == null && join.request.signature().equals(request.signature())) {
                    join.answer = new InvitationEntry.Response(attempt, answer.signature(), answer.content()).encode();
                    invitation.answers.put(join.answer, Deadlines.NEVER);
                    tickNanos = nowNanos;
                }
            });
        }
    }

    /** Must be followed by {@link DhtClient#handleTimeout}. {@code wallSeconds} is the time since 1970. */
    public void handleTimeout(long nowNanos, long wallSeconds) {
        if (!Deadlines.isDue(tickNanos, nowNanos)) {
            return;
        }
        served.values().stream().filter(invitation -> invitation.offered.endSeconds <= wallSeconds)
                .forEach(invitation -> invitation.slot.close());
        served.values().removeIf(invitation -> invitation.offered.endSeconds <= wallSeconds);
        tickNanos = served.isEmpty() ? Deadlines.NEVER : nowNanos + SECOND;
        List<ServedInvitation> fresh = served.values().stream()
                .filter(invitation -> invitation.offered.isOpen
                        && Math.abs(wallSeconds - invitation.offered.madeSeconds) < FRESH_SECONDS)
                .limit(FRESH_MAX).toList();
        // The slots of old invitations are opened one at a time. Hundreds of lookups at once would delay the lookups
        // for fresh invitations and for members.
        boolean isLooking = served.values().stream().flatMap(invitation -> invitation.slot.slots().stream())
                .anyMatch(DhtSlot::isLooking);
        for (ServedInvitation invitation : served.values()) {
            boolean isBusy = invitation.busyUntilNanos != Deadlines.NEVER
                    && !Deadlines.isDue(invitation.busyUntilNanos, nowNanos);
            boolean isNew = invitation.slot.slots().isEmpty();
            if (fresh.contains(invitation) && invitation.challenges.isEmpty()) {
                addChallenge(nowNanos, invitation);
            }
            if (isBusy && !invitation.offered.isOpen) {
                updateSlot(nowNanos, wallSeconds, invitation,
                        new DhtSlot.Pace(FRESH_POLL_NANOS, HOUR / 2, true, invitation.oldBudget), true);
            } else if (isBusy || fresh.contains(invitation)) {
                updateSlot(nowNanos, wallSeconds, invitation,
                        new DhtSlot.Pace(isBusy ? BUSY_POLL_NANOS : fresh.size() * FRESH_POLL_NANOS,
                                refreshNanos(wallSeconds, invitation), true, invitation.freshBudget),
                        true);
            } else if (!isNew || !isLooking) {
                isLooking |= isNew;
                updateSlot(nowNanos, wallSeconds, invitation,
                        new DhtSlot.Pace((served.size() - fresh.size()) * OLD_POLL_NANOS, 3 * HOUR, true,
                                invitation.oldBudget),
                        false);
            }
        }
    }

    /**
     * Returns the interval between lookups. If none of the nearest DHT nodes stores values, the lookups of the two
     * hosts may end at different nodes. So both repeat them; this host does so whenever the invitation's age has
     * tripled.
     */
    private static long refreshNanos(long wallSeconds, ServedInvitation invitation) {
        return SECOND * Math.clamp(Math.abs(wallSeconds - invitation.offered.madeSeconds) / 3 * 2, REFRESH_SECONDS_MIN,
                FRESH_SECONDS / 2);
    }

    private static void updateSlot(long nowNanos, long wallSeconds, ServedInvitation invitation, DhtSlot.Pace pace,
            boolean writesChallenge) {
        DhtSlot _ = invitation.slot.update(nowNanos, wallSeconds, pace);
        long stayNanos = invitation.answers.size() > ANSWERS_IN_SLOT_MAX ? ANSWER_CROWDED_NANOS : ANSWER_NANOS;
        invitation.answers.values()
                .removeIf(sinceNanos -> sinceNanos != Deadlines.NEVER && nowNanos - sinceNanos >= stayNanos);
        List<Bytes> written = invitation.answers.keySet().stream().limit(ANSWERS_IN_SLOT_MAX).toList();
        written.forEach(answer -> invitation.answers.replace(answer, Deadlines.NEVER, nowNanos));
        List<Bytes> entries = new ArrayList<>(written);
        if (writesChallenge && !invitation.challenges.isEmpty()) {
            entries.addFirst(new InvitationEntry.Challenge(invitation.challenges.lastEntry().getKey()).encode());
        }
        // The write removes earlier answers and challenges, and the requests that were read, to leave room for other
        // requests.
        invitation.slot.slots().forEach(slot -> slot.write(nowNanos, entries,
                entry -> !(InvitationEntry.decode(entry) instanceof InvitationEntry.Request request)
                        || (invitation.attempts.containsKey(request.attempt())
                                && invitation.challenges.containsKey(request.echo()))));
    }

    public long nextDeadlineNanos() {
        return tickNanos;
    }
}
