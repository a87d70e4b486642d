package io.meshd.nat.rendezvous;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.nat.dht.DhtBudget;
import io.meshd.nat.dht.DhtClient;
import io.meshd.nat.dht.DhtSlot;
import io.meshd.nat.dht.SlotKey;
import io.meshd.protocol.ContactCodec;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Writes a newcomer's join request to the slots of an invitation, and polls them for the answer. The administrator's
 * side is {@link InvitationSlots}.
 *
 * <p>Has no clock or socket of its own; one thread owns it.
 */
public final class InvitationCaller {

    private static final long SECOND = 1_000_000_000L;
    private static final long TICK_NANOS = SECOND / 4;

    /**
     * One of the two clocks may be wrong, so the slots of other days are tried too. Maps the offset from today to the
     * delay before that day's slot is opened.
     */
    private static final Map<Integer, Long> DELAY_BY_DAY_OFFSET = Map.of(0, 0L, -1, 25 * SECOND, 1, 25 * SECOND, -2,
            60 * SECOND, 2,
            60 * SECOND);

    private static final long NEXT_ADMINISTRATOR_NANOS = 10 * SECOND;
    private static final long SECOND_LOOKUP_NANOS = 18 * SECOND;

    /**
     * Many hosts with one reusable invitation may start at once behind one NAT. They query the same DHT nodes, so they
     * start at random times and poll less often.
     */
    private static final long FLEET_SPREAD_NANOS = 8 * SECOND;
    private static final long FLEET_POLL_NANOS = 2 * SECOND;
    private static final long POLL_NANOS = SECOND;

    /** After this time without an answer, the administrator is offline or polls slowly, so this host slows down too. */
    private static final long FAST_PHASE_NANOS = 90 * SECOND;
    private static final long SLOW_POLL_NANOS = 5 * SECOND;

    private static final long ROUND_NANOS = 12 * SECOND;

    /**
     * An administrator's answer.
     *
     * @param called the administrator in whose slot the answer was
     * @param signer the administrator that has decided on the request
     * @param frame  {@link Frame.Welcome} or {@link Frame.JoinRefused}
     */
    public record Outcome(PublicKey called, PublicKey signer, Frame frame) {}

    /** The slot of one administrator on one day. */
    private static final class AdministratorSlot {

        final PublicKey administrator;
        final int dayOffset;
        final long dueNanos;
        @Nullable
        DhtSlot slot;
        long echo;
        long echoNanos;
        boolean hasRepeatedLookup;

        AdministratorSlot(PublicKey administrator, int dayOffset, long dueNanos) {
            this.administrator = administrator;
            this.dayOffset = dayOffset;
            this.dueNanos = dueNanos;
        }
    }

    private final InvitationToken token;
    private final Frame.ForwardedJoin request;
    private final DhtClient client;
    private final DhtBudget budget = new DhtBudget(10, 100);
    private final List<AdministratorSlot> targets = new ArrayList<>();
    private final long attempt;
    private final long wallSeconds;
    private final long begunNanos;
    private long tickNanos;
    private @Nullable Outcome outcome;

    /** {@code client} must know nodes or bootstrap names. {@code wallSeconds} is the current time since 1970. */
    public InvitationCaller(long nowNanos, long wallSeconds, InvitationToken token, Frame.Join join,
            DhtClient client,
            RandomGenerator random) {
        this.token = token;
        this.request = ContactCodec.request(token.guest(), token.invitation().inviter(), join);
        this.client = client;
        this.attempt = random.nextLong();
        DhtHint hint = token.dht();
        // A host without a real-time clock starts with a date in the past.
        this.wallSeconds = Math.max(wallSeconds, hint == null ? 0 : hint.madeSeconds());
        this.begunNanos = nowNanos + (token.reuse() == null ? 0 : random.nextLong(FLEET_SPREAD_NANOS));
        this.tickNanos = begunNanos;
        long fromNanos = begunNanos;
        for (Invitation one : token.byInviter()) {
            for (Map.Entry<Integer, Long> day : new TreeMap<>(DELAY_BY_DAY_OFFSET).entrySet()) {
                targets.add(new AdministratorSlot(one.inviter(), day.getKey(), fromNanos + day.getValue()));
            }
            fromNanos += NEXT_ADMINISTRATOR_NANOS;
        }
    }

    /** Must be followed by {@link DhtClient#handleTimeout}. */
    public void handleTimeout(long nowNanos) {
        if (Deadlines.isDue(tickNanos, nowNanos)) {
            tickNanos = nowNanos + TICK_NANOS;
            targets.stream().filter(target -> Deadlines.isDue(target.dueNanos, nowNanos))
                    .forEach(target -> updateRequest(nowNanos, target));
        }
    }

    private void updateRequest(long nowNanos, AdministratorSlot target) {
        boolean isFleet = token.reuse() != null;
        boolean isLate = nowNanos - (target.echo == 0 ? begunNanos : target.echoNanos) > FAST_PHASE_NANOS;
        // Lookups are repeated even after a challenge was read. A misled lookup can end at a node that stores the
        // challenge, but that the administrator no longer polls.
        long refreshNanos = isFleet || isLate || target.dayOffset != 0 ? FAST_PHASE_NANOS : SECOND_LOOKUP_NANOS;
        DhtSlot.Pace pace = new DhtSlot.Pace(isLate ? SLOW_POLL_NANOS : isFleet ? FLEET_POLL_NANOS : POLL_NANOS,
                refreshNanos, !isFleet && !isLate, budget);
        DhtSlot slot = target.slot;
        if (slot == null) {
            SlotSecret secret = Objects.requireNonNull(SlotSecret.between(token.guest(), target.administrator));
            slot = client.open(nowNanos, new SlotKey(secret, SlotKey.day(secret, wallSeconds) + target.dayOffset), pace,
                    (atNanos, entry) -> handleEntry(atNanos, target, entry));
            target.slot = slot;
        }
        slot.pace(nowNanos, pace);
        if (target.dayOffset == 0 && target.echo == 0 && !target.hasRepeatedLookup
                && nowNanos - target.dueNanos > SECOND_LOOKUP_NANOS) {
            target.hasRepeatedLookup = true;
            slot.lookAgain(nowNanos, 0);
        }
        if (target.echo != 0 || !slot.isLooking()) {
            int round = target.echo == 0 ? 0 : (int) ((nowNanos - target.echoNanos) / ROUND_NANOS);
            slot.write(nowNanos,
                    List.of(new InvitationEntry.Request(target.echo, attempt, round, request.signature(),
                            request.content()).encode()),
                    entry -> InvitationEntry.decode(entry) instanceof InvitationEntry.Request other
                            && other.attempt() == attempt);
        }
    }

    private void handleEntry(long nowNanos, AdministratorSlot target, Bytes entry) {
        switch (InvitationEntry.decode(entry)) {
            case InvitationEntry.Challenge(long nonce) -> {
                target.echo = nonce;
                target.echoNanos = nowNanos;
                tickNanos = nowNanos;
            }
            case InvitationEntry.Response response when response.attempt() == attempt -> {
                Frame.ForwardedAnswer answer = new Frame.ForwardedAnswer(request.guest(), response.content(),
                        response.signature());
                for (Invitation one : token.byInviter()) {
                    Frame frame = ContactCodec.open(answer, request, one.inviter());
                    if (outcome == null && (frame instanceof Frame.Welcome || frame instanceof Frame.JoinRefused)) {
                        outcome = new Outcome(target.administrator, one.inviter(), frame);
                    }
                }
            }
            case null, default -> {}
        }
    }

    public long nextDeadlineNanos() {
        return tickNanos;
    }

    /** Null as long as there is no answer. */
    public @Nullable Outcome outcome() {
        return outcome;
    }

    /** Whether an administrator has written into a slot of the invitation, now or within the last hours. */
    public boolean hasFoundAdministrator() {
        return targets.stream().anyMatch(target -> target.echo != 0);
    }
}
