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
 * Reads the requests of newcomers from the slots of invitations, and writes the answers there. Each invitation has a slot
 * for each of its administrators, so a holder can block only its own.
 *
 * <p>Has no clock or socket of its own; one thread owns it.
 */
public final class InvitationSlots {

    private static final long SECOND = 1_000_000_000L;
    private static final long HOUR = 3_600 * SECOND;

    /** Most invitations are used within this time, so they are polled quickly. */
    public static final long FRESH_SECONDS = 3_600;
    private static final int FRESH_MAX = 4;
    private static final long REFRESH_SECONDS_MIN = 30;

    /** The fresh invitations take turns at one pace, and all others at another. So their cost has a limit. */
    private static final long FRESH_POLL_NANOS = 3 * SECOND;
    private static final long OLD_POLL_NANOS = 15 * SECOND;
    private static final long BUSY_POLL_NANOS = SECOND / 2;

    /** How long a slot is polled quickly after a request. */
    private static final long BUSY_NANOS = 45 * SECOND;

    /** How long an answer stays unless it is asked for again, and how long it does so while others wait for room. */
    private static final long ANSWER_NANOS = 20 * SECOND;
    private static final long ANSWER_CROWDED_NANOS = 6 * SECOND;
    private static final int ANSWERS_SHOWN_MAX = 3;

    private static final long CHALLENGE_PAUSE_NANOS = 10 * SECOND;
    private static final int CHALLENGES_MAX = 4;
    private static final int ATTEMPTS_MAX = 1_024;

    /**
     * An invitation that newcomers may use through the DHT.
     *
     * @param madeSeconds when it was made, since 1970
     * @param endSeconds  when it expires
     * @param isOpen      false if its holder only learns why it is refused, or that it has joined already
     */
    public record Offered(PublicKey guest, long madeSeconds, long endSeconds, boolean isOpen) {}

    /** Judges requests. */
    public interface Judge {

        /** Takes a request whose signature is not checked yet. The answer comes by {@link #answer}. */
        void requested(long nowNanos, Frame.ForwardedJoin request);
    }

    /** One run of {@code meshd join}. */
    private static final class Asked {

        final Frame.ForwardedJoin request;
        @Nullable
        Bytes answer;

        Asked(Frame.ForwardedJoin request) {
            this.request = request;
        }
    }

    private final class Served {

        final DailySlot slot;

        /** With the time at which each was made, the latest last. */
        final SequencedMap<Long, Long> challenges = new LinkedHashMap<>();
        final Map<Long, Asked> attempts = new HashMap<>();

        /** The answers in the slot, and since when; after them those that wait for room. */
        final SequencedMap<Bytes, Long> answers = new LinkedHashMap<>();

        /** Requests that were judged may come again and again, and a judgement reads files. */
        final TokenBucket judgements = TokenBucket.oneEach(SECOND / 2, 32);
        final DhtBudget fresh = ofFresh.share();
        final DhtBudget old = ofOld.share();
        Offered offered;
        long busyUntilNanos = Deadlines.NEVER;

        Served(Offered offered, SlotSecret secret) {
            this.offered = offered;
            this.slot = new DailySlot(client, secret, (nowNanos, entry) -> heard(nowNanos, this, entry));
        }
    }

    private final DhtBudget ofFresh = new DhtBudget(4, 6);
    private final DhtBudget ofOld = new DhtBudget(1, 6);

    private final Identity identity;
    private final DhtClient client;
    private final Judge judge;
    private final RandomGenerator random;
    private final Map<PublicKey, Served> served = new LinkedHashMap<>();
    private long tickNanos = Deadlines.NEVER;

    public InvitationSlots(Identity identity, DhtClient client, Judge judge, RandomGenerator random) {
        this.identity = identity;
        this.client = client;
        this.judge = judge;
        this.random = random;
    }

    /** Serves exactly these invitations from now on. */
    public void serve(long nowNanos, Collection<Offered> all) {
        Map<PublicKey, Served> before = new HashMap<>(served);
        served.clear();
        all.stream().sorted(Comparator.comparingLong(Offered::madeSeconds).reversed()).forEach(offered -> {
            Served known = before.remove(offered.guest);
            SlotSecret secret = known == null ? SlotSecret.between(identity, offered.guest) : known.slot.secret;
            if (secret != null) {
                served.computeIfAbsent(offered.guest,
                        _ -> known == null ? new Served(offered, secret) : known).offered = offered;
            }
        });
        before.values().forEach(ended -> ended.slot.close());
        tickNanos = served.isEmpty() ? Deadlines.NEVER : nowNanos;
    }

    /** The nodes that store the slot of an invitation; none until its lookup has ended. */
    public List<InetSocketAddress> nodes(PublicKey guest) {
        Served one = served.get(guest);
        return one == null
                ? List.of()
                : one.slot.slots().stream().limit(1).filter(slot -> !slot.isLooking())
                        .flatMap(slot -> slot.nodes().stream()).toList();
    }

    private void heard(long nowNanos, Served one, Bytes entry) {
        if (!(InvitationEntry.decode(entry) instanceof InvitationEntry.Request request)) {
            return;
        }
        one.busyUntilNanos = nowNanos + BUSY_NANOS;
        tickNanos = nowNanos;
        one.challenges.values().removeIf(madeNanos -> nowNanos - madeNanos > HOUR);
        if (!one.challenges.containsKey(request.echo())) {
            challenge(nowNanos, one);
            return;
        }
        Asked asked = one.attempts.computeIfAbsent(request.attempt(), _ -> new Asked(
                new Frame.ForwardedJoin(identity.publicKey(), one.offered.guest, request.content(),
                        request.signature())));
        if (asked.answer != null) {
            one.answers.putIfAbsent(asked.answer, Deadlines.NEVER);
        } else if (one.judgements.take(nowNanos)) {
            judge.requested(nowNanos, asked.request);
        }
        if (one.attempts.size() > ATTEMPTS_MAX) {
            one.attempts.clear();
            one.challenges.clear();
        }
    }

    private void challenge(long nowNanos, Served one) {
        if (one.challenges.isEmpty() || nowNanos - one.challenges.lastEntry().getValue() >= CHALLENGE_PAUSE_NANOS) {
            one.challenges.put(random.nextLong() | 1, nowNanos);
        }
        if (one.challenges.size() > CHALLENGES_MAX) {
            one.challenges.pollFirstEntry();
        }
    }

    /** Writes the answer to a request that the {@link Judge} has got. */
    public void answer(long nowNanos, Frame.ForwardedJoin request, Frame.ForwardedAnswer answer) {
        Served one = served.get(request.guest());
        if (one != null) {
            one.attempts.forEach((attempt, asked) -> {
                if (asked.answer == null && asked.request.signature().equals(request.signature())) {
                    asked.answer = new InvitationEntry.Response(attempt, answer.signature(), answer.content()).encode();
                    one.answers.put(asked.answer, Deadlines.NEVER);
                    tickNanos = nowNanos;
                }
            });
        }
    }

    /** Must be followed by that of the {@link DhtClient}. {@code wallSeconds} is the time since 1970. */
    public void handleTimeout(long nowNanos, long wallSeconds) {
        if (!Deadlines.isDue(tickNanos, nowNanos)) {
            return;
        }
        served.values().stream().filter(one -> one.offered.endSeconds <= wallSeconds).forEach(one -> one.slot.close());
        served.values().removeIf(one -> one.offered.endSeconds <= wallSeconds);
        tickNanos = served.isEmpty() ? Deadlines.NEVER : nowNanos + SECOND;
        List<Served> fresh = served.values().stream()
                .filter(one -> one.offered.isOpen && Math.abs(wallSeconds - one.offered.madeSeconds) < FRESH_SECONDS)
                .limit(FRESH_MAX).toList();
        // Hundreds of lookups at once would delay those of fresh invitations and of members.
        boolean isLooking = served.values().stream().flatMap(one -> one.slot.slots().stream())
                .anyMatch(DhtSlot::isLooking);
        for (Served one : served.values()) {
            boolean isBusy = one.busyUntilNanos != Deadlines.NEVER && !Deadlines.isDue(one.busyUntilNanos, nowNanos);
            boolean isNew = one.slot.slots().isEmpty();
            if (fresh.contains(one) && one.challenges.isEmpty()) {
                challenge(nowNanos, one);
            }
            if (isBusy && !one.offered.isOpen) {
                keep(nowNanos, wallSeconds, one, new DhtSlot.Pace(FRESH_POLL_NANOS, HOUR / 2, true, one.old), true);
            } else if (isBusy || fresh.contains(one)) {
                keep(nowNanos, wallSeconds, one,
                        new DhtSlot.Pace(isBusy ? BUSY_POLL_NANOS : fresh.size() * FRESH_POLL_NANOS,
                                refreshNanos(wallSeconds, one), true, one.fresh),
                        true);
            } else if (!isNew || !isLooking) {
                isLooking |= isNew;
                keep(nowNanos, wallSeconds, one,
                        new DhtSlot.Pace((served.size() - fresh.size()) * OLD_POLL_NANOS, 3 * HOUR, true, one.old),
                        false);
            }
        }
    }

    /**
     * If none of the nearest nodes stores items, two lookups may end at different ones. A newcomer repeats its own, and
     * this host does so each time that the age of the invitation has tripled.
     */
    private static long refreshNanos(long wallSeconds, Served one) {
        return SECOND * Math.clamp(Math.abs(wallSeconds - one.offered.madeSeconds) / 3 * 2, REFRESH_SECONDS_MIN,
                FRESH_SECONDS / 2);
    }

    private static void keep(long nowNanos, long wallSeconds, Served one, DhtSlot.Pace pace, boolean showsChallenge) {
        DhtSlot _ = one.slot.keep(nowNanos, wallSeconds, pace);
        long stayNanos = one.answers.size() > ANSWERS_SHOWN_MAX ? ANSWER_CROWDED_NANOS : ANSWER_NANOS;
        one.answers.values()
                .removeIf(sinceNanos -> sinceNanos != Deadlines.NEVER && nowNanos - sinceNanos >= stayNanos);
        List<Bytes> shown = one.answers.keySet().stream().limit(ANSWERS_SHOWN_MAX).toList();
        shown.forEach(answer -> one.answers.replace(answer, Deadlines.NEVER, nowNanos));
        List<Bytes> entries = new ArrayList<>(shown);
        if (showsChallenge && !one.challenges.isEmpty()) {
            entries.addFirst(new InvitationEntry.Challenge(one.challenges.lastEntry().getKey()).encode());
        }
        // Answers of earlier rounds would leave no room for the requests of others.
        one.slot.slots().forEach(slot -> slot.write(nowNanos, entries,
                entry -> !(InvitationEntry.decode(entry) instanceof InvitationEntry.Request request)
                        || (one.attempts.containsKey(request.attempt())
                                && one.challenges.containsKey(request.echo()))));
    }

    public long nextDeadlineNanos() {
        return tickNanos;
    }
}
