package io.meshd.discovery;

import io.meshd.protocol.DropReason;
import io.meshd.protocol.MemberState;
import io.scalecube.cluster.Member;
import io.scalecube.cluster.transport.api.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * Sends pings and handles their answers: for the library's failure detector, to confirm suspicions, and for other
 * members.
 *
 * <p>The library gives one correlation id to a ping and to all requests to helpers that follow it. It counts each
 * unanswered request as a failure, so an answer completes every request of its probe. In sent messages, a probe has a
 * number of this class instead. A request is repeated after 150 and 300 ms. Otherwise, with 10 % packet loss, nearly
 * every period would have a false suspicion somewhere in the mesh.
 *
 * <p>A member that was heard a moment ago is not pinged. In a mesh of a few nodes, all would otherwise ping each other
 * all the time.
 */
final class Probes {
    private static final long MILLI = 1_000_000;
    /**
     * A member that was heard within this time is not pinged. In a mesh of five, a node thereby sends and answers 0.7
     * pings a second instead of two, and notices a crash 1 s later on average. Time in suspend counts, so that a node
     * pings at once when it wakes up.
     */
    private static final long FRESH_NANOS = 5_000 * MILLI;
    /**
     * The same for an idle member, for each other member that pings it too. Its crash is noticed within a minute.
     */
    private static final long IDLE_FRESH_NANOS = 15_000 * MILLI;
    static final long IDLE_FRESH_NANOS_MAX = 55_000 * MILLI;
    /** Of two members, the same one may always ping first. The other one still wants to know the round trip. */
    private static final int MEASURE_FACTOR = 9;
    private static final long[] REPEATS_NANOS = {150 * MILLI, 300 * MILLI};
    private static final long HELPERS_AFTER_NANOS = ScalecubeCluster.PING_TIMEOUT_MILLIS * MILLI;
    /** After this time a probe counts as unanswered: just after the library's own timeout. */
    private static final long PROBE_TIMEOUT_NANOS = ScalecubeCluster.PING_INTERVAL_MILLIS * MILLI + 10 * MILLI;
    /**
     * After this time a helper reports that it got no answer. The report shows the asking node, before its own timeout,
     * that it can receive messages.
     */
    private static final long NACK_AFTER_NANOS = 250 * MILLI;
    /** After this time no helper is asked any more, because its answer would arrive after the timeout. */
    private static final long ASK_UNTIL_NANOS = PROBE_TIMEOUT_NANOS - 200 * MILLI;
    /** Limit on the helpers that one probe asks, if some report that they cannot help. */
    private static final int ASKED_MAX = 8;
    /**
     * Limit on this node's own running probes. Each lasts a second, and there is another one for each suspected member.
     */
    private static final int OWN_MAX = 4096;
    /** Limit on running probes for other members, against a flood of requests. */
    private static final int FOR_OTHERS_MAX = 256;

    private final LocalMember self;
    private final Timers timers;
    private final MemberTable members;
    private final ProbeTargets targets;
    private final MembershipSender sender;
    private final SessionOpener opener;
    private final RandomGenerator random;
    private final Consumer<MemberEntry> unanswered;
    private final Consumer<MemberEntry> late;
    private final Map<Long, Probe> byNumber = new LinkedHashMap<>();
    private final Map<String, Probe> byCid = new HashMap<>();
    private final Map<IndirectPing, Probe> indirectPings = new HashMap<>();
    private @Nullable ScalecubeCluster scalecubeCluster;
    private long numbers;
    private int forOthers;

    /** Identifies a ping that this node sends for another member. A repeated request has the same values. */
    private record IndirectPing(Member issuer, Member target, String cid) {}

    /** One probe of one run of one peer, directly and through helpers. */
    private final class Probe {
        private final long number = ++numbers;
        private final long beganNanos = timers.nowNanos();
        private final MemberEntry target;
        private final Member targetMember;
        private final @Nullable String cid;
        private final @Nullable Member issuer;
        private final Set<MemberEntry> helpers = new LinkedHashSet<>();
        private final List<MonoSink<Message>> waiting = new ArrayList<>();
        private int asked = 1;
        private final List<Disposable> timed = new ArrayList<>();
        private @Nullable Disposable timeout;
        /** The helper that pings the target in place of this node, or null. */
        private @Nullable MemberEntry relay;
        /** Whether that relay has reported that it gets no answer either. */
        private boolean hasRelayFailed;
        private final int slowdown;
        private boolean answered;
        /** Whether the answer was that the probed run is over. */
        private boolean gone;

        Probe(MemberEntry target, long epoch, @Nullable String cid, @Nullable Member issuer) {
            this.target = target;
            this.targetMember = MemberEntry.member(target.key, epoch);
            this.cid = cid;
            this.issuer = issuer;
            this.slowdown = cid == null && target.suspicion == null && members.isSlow(target)
                    ? LocalHealth.MULTIPLIER_MAX
                    : 1;
        }

        private void ping() {
            if (answered) {
                return;
            }
            int accused = target.suspicion == null ? SwimMessage.NOT_ACCUSED : target.suspicion.incarnation;
            sender.sendNow(target, new SwimMessage.Ping(number, self.epoch, MemberEntry.epoch(targetMember), accused));
        }

        private void ask(MemberEntry helper) {
            if (!answered) {
                sender.sendNow(helper, new SwimMessage.PingRequest(number, self.epoch, target.key,
                        MemberEntry.epoch(targetMember)));
            }
        }

        private void addHelper(MemberEntry helper) {
            helpers.add(helper);
            ask(helper);
            repeat(() -> ask(helper));
        }

        private void repeat(Runnable question) {
            for (long delayNanos : REPEATS_NANOS) {
                after(delayNanos, question);
            }
        }

        /** Runs {@code step} after the delay, unless the answer arrives before. */
        private void after(long delayNanos, Runnable step) {
            timed.add(timers.after(slowdown * delayNanos, step));
        }

        private void answered() {
            answered = true;
            timed.forEach(Disposable::dispose);
            timed.clear();
        }
    }

    /**
     * @param unanswered called for a peer that answered neither directly nor through helpers
     * @param late       called for a peer whose answer came after the library's timeout
     */
    Probes(LocalMember self, Timers timers, MemberTable members, ProbeTargets targets, MembershipSender sender,
            RandomGenerator random, Consumer<MemberEntry> unanswered, Consumer<MemberEntry> late) {
        this.self = self;
        this.timers = timers;
        this.members = members;
        this.targets = targets;
        this.sender = sender;
        this.opener = new SessionOpener(timers, sender);
        this.random = random;
        this.unanswered = unanswered;
        this.late = late;
    }

    /** Sets the library that uses these probes. Call it once, before any other method. */
    void setCluster(ScalecubeCluster newLibrary) {
        scalecubeCluster = newLibrary;
    }

    /**
     * Sends a ping for the library, which takes all members in turn. In a large mesh, or in a crowd without a session,
     * another member gets it.
     */
    Mono<Message> ping(MemberEntry target, long epoch, String cid) {
        return Mono.create(sink -> {
            boolean isOther = !targets.areAll() || (targets.isCrowd() && !target.session);
            if (isOther) {
                pingInsteadOf(target);
            }
            if (scalecubeCluster != null && (isOther || isFresh(target, epoch))) {
                sink.success(scalecubeCluster.ack(MemberEntry.member(target.key, epoch), cid, false));
                return;
            }
            target.pingedNanos = timers.callersNanos();
            if (scalecubeCluster != null && target.epoch == epoch && target.suspicion == null
                    && (target.sendsPackets(timers.callersNanos()) || members.isSlow(target))) {
                // Behind a full queue, the answer would be too late for the library.
                verify(target);
                sink.success(scalecubeCluster.ack(MemberEntry.member(target.key, epoch), cid, false));
                return;
            }
            Probe probe = open(new Probe(target, epoch, cid, null));
            if (probe != null) {
                await(probe, sink);
                probe.ping();
                probe.repeat(probe::ping);
            }
        });
    }

    private void pingInsteadOf(MemberEntry target) {
        MemberEntry other = targets.next(this::freshNanos, timers.callersNanos(),
                member -> opener.isOpening(member) || isProbed(member));
        if (other != null && !opener.open(other)) {
            verify(other);
        }
        if (targets.areAll()) {
            opener.offer(target);
        } else {
            opener.postpone();
        }
    }

    private boolean isProbed(MemberEntry member) {
        return byNumber.values().stream().anyMatch(probe -> probe.issuer == null && probe.target.equals(member));
    }

    private long freshNanos(MemberEntry target) {
        return members.isIdle(target)
                ? Math.min(IDLE_FRESH_NANOS_MAX, IDLE_FRESH_NANOS * members.aliveOthers())
                : FRESH_NANOS;
    }

    /** Whether a ping would tell nothing new. */
    private boolean isFresh(MemberEntry target, long epoch) {
        long freshNanos = freshNanos(target);
        return target.suspicion == null && target.wasHeard(epoch, freshNanos, timers.callersNanos())
                && target.wasPinged(MEASURE_FACTOR * freshNanos, timers.callersNanos());
    }

    /** Asks a helper for the library. */
    Mono<Message> pingRequest(MemberEntry helper, String cid) {
        return Mono.create(sink -> {
            Probe probe = byCid.get(cid);
            if (probe != null && probe.helpers.size() < ASKED_MAX) {
                await(probe, sink);
                if (helper.session || !targets.isCrowd()) {
                    probe.addHelper(helper);
                } else {
                    askAnotherHelper(probe);
                }
            }
        });
    }

    private static void await(Probe probe, MonoSink<Message> sink) {
        probe.waiting.add(sink);
        sink.onDispose(() -> probe.waiting.remove(sink));
    }

    /** Probes a member directly and through some helpers. If it is suspected, it learns this. */
    void verify(MemberEntry target) {
        Probe probe = open(new Probe(target, target.epoch, null, null));
        if (probe == null) {
            return;
        }
        probe.relay = targets.relayFor(target, timers.callersNanos());
        if (probe.relay != null) {
            probe.addHelper(probe.relay);
        } else {
            probe.ping();
            probe.repeat(probe::ping);
        }
        probe.after(HELPERS_AFTER_NANOS, () -> {
            for (int i = 0; i < ScalecubeCluster.HELPERS && !probe.answered; i++) {
                askAnotherHelper(probe);
            }
        });
    }

    /**
     * Tells a suspected member again that it is accused. Only its refutation counts as an answer. In a crowd, only its
     * accusers tell it.
     */
    void notifyAccused(MemberEntry target) {
        if (target.suspicion != null && (!targets.isCrowd() || target.suspicion.isAccuser(self.key))) {
            sender.sendSoon(target, new SwimMessage.Ping(++numbers, self.epoch, target.epoch,
                    target.suspicion.incarnation));
        }
    }

    /** Sends a ping for a member that asked this node to do so. */
    void pingFor(Member issuer, MemberEntry target, long epoch, String cid) {
        IndirectPing indirectPing = new IndirectPing(issuer, MemberEntry.member(target.key, epoch), cid);
        Probe running = indirectPings.get(indirectPing);
        if (running != null) {
            askAgain(running, indirectPing);
            return;
        }
        Probe probe = open(new Probe(target, epoch, cid, issuer));
        if (probe != null) {
            indirectPings.put(indirectPing, probe);
            probe.ping();
            probe.after(NACK_AFTER_NANOS, () -> sendNack(probe, indirectPing));
        }
    }

    /**
     * Handles a repeated request. Either the ping to the target or this node's answer may have been lost, so it is sent
     * again.
     */
    private void askAgain(Probe probe, IndirectPing indirectPing) {
        if (probe.asked++ > REPEATS_NANOS.length) {
            return;
        }
        if (!probe.answered) {
            probe.ping();
        } else if (!probe.gone && scalecubeCluster != null) {
            scalecubeCluster.answeredFor(indirectPing.issuer(), indirectPing.target(), indirectPing.cid());
        }
    }

    /**
     * Reports to the member that asked that the target has not answered. It then knows that it can receive messages,
     * and that the silence is not its own fault.
     */
    private void sendNack(Probe probe, IndirectPing indirectPing) {
        MemberEntry asker = members.at(indirectPing.issuer().address());
        if (!probe.answered && asker != null) {
            sender.sendNow(asker, new SwimMessage.Nack(Long.parseLong(indirectPing.cid())));
        }
    }

    private @Nullable Probe open(Probe probe) {
        boolean full = probe.issuer == null
                ? byNumber.size() - forOthers >= OWN_MAX
                : forOthers >= FOR_OTHERS_MAX;
        if (full) {
            sender.drop(DropReason.OVERFLOW);
            return null;
        }
        byNumber.put(probe.number, probe);
        forOthers += probe.issuer == null ? 0 : 1;
        if (probe.cid != null && probe.issuer == null) {
            byCid.put(probe.cid, probe);
        }
        probe.timeout = timers.after(probe.slowdown * PROBE_TIMEOUT_NANOS, () -> close(probe));
        return probe;
    }

    private void close(Probe probe) {
        byNumber.remove(probe.number);
        if (probe.issuer != null && probe.cid != null) {
            forOthers--;
            indirectPings.remove(new IndirectPing(probe.issuer, probe.targetMember, probe.cid));
        } else if (probe.cid != null) {
            byCid.remove(probe.cid);
        }
        boolean isAlive = probe.cid == null && probe.target.sendsPackets(timers.callersNanos());
        if (!probe.answered && probe.issuer == null && isCurrent(probe) && !isAlive && isPingSent(probe)) {
            unanswered.accept(probe.target);
        }
    }

    /**
     * Whether a ping has probably left for the target, so that its silence means something. In a crowd, the ping may still
     * wait in a busy relay, or for a handshake that this node has no time for. An accusation would then bring all members
     * more work, and so cause more of its kind.
     */
    private boolean isPingSent(Probe probe) {
        return probe.relay != null
                ? probe.hasRelayFailed
                : probe.target.session || timers.multiplier() == 1 || !targets.isCrowd();
    }

    /** Handles the answer of a peer, for itself or as a helper. */
    void onAck(MemberEntry from, SwimMessage.Ack ack) {
        Probe probe = byNumber.get(ack.cid());
        if (probe == null) {
            return;
        }
        boolean direct = from.equals(probe.target);
        // Only the target itself may say that its run is over. Otherwise a helper could cause the removal of members.
        if (!direct && (ack.gone() || !probe.helpers.contains(from))) {
            return;
        }
        if (direct && !ack.gone()) {
            from.lastAckNanos = timers.nowNanos();
        }
        if ((direct || from.equals(probe.relay)) && !ack.gone()) {
            probe.target.noteHeard(MemberEntry.epoch(probe.targetMember), timers.callersNanos());
        }
        if (probe.answered || scalecubeCluster == null) {
            return;
        }
        probe.answered();
        probe.gone = ack.gone();
        if (probe.issuer != null) {
            if (!ack.gone() && probe.cid != null) {
                scalecubeCluster.answeredFor(probe.issuer, probe.targetMember, probe.cid);
            }
        } else if (probe.cid != null) {
            complete(probe, scalecubeCluster.ack(probe.targetMember, probe.cid, ack.gone()));
        } else if (ack.gone() && probe.target.member != null
                && probe.target.epoch == MemberEntry.epoch(probe.targetMember)) {
            scalecubeCluster.remove(probe.target.member, probe.target.incarnation());
        }
        if (direct && probe.issuer == null && probe.timeout != null) {
            // The result is known, so the node need not wake up for the timeout.
            probe.timeout.dispose();
            close(probe);
        }
    }

    private void complete(Probe probe, Message answer) {
        if (probe.waiting.isEmpty() && isCurrent(probe)) {
            // The answer is too late: the library already suspects the target, and only a refutation changes that.
            late.accept(probe.target);
        }
        List.copyOf(probe.waiting).forEach(sink -> sink.success(answer));
        probe.waiting.clear();
    }

    private static boolean isCurrent(Probe probe) {
        return probe.target.isListed() && probe.target.epoch == MemberEntry.epoch(probe.targetMember);
    }

    /**
     * A helper cannot help. Another one is asked if there is time, so that the missing answer does not count against
     * the target.
     */
    void onNack(MemberEntry from, SwimMessage.Nack nack) {
        Probe probe = byNumber.get(nack.cid());
        if (probe != null && from.equals(probe.relay)) {
            probe.hasRelayFailed = true;
        }
        if (probe != null && !probe.answered && probe.helpers.contains(from)
                && timers.nowNanos() - probe.beganNanos < ASK_UNTIL_NANOS) {
            askAnotherHelper(probe);
        }
    }

    private void askAnotherHelper(Probe probe) {
        List<MemberEntry> others = new ArrayList<>();
        for (MemberEntry peer : targets.areAll() ? members.all() : targets.partners()) {
            if (peer.state == MemberState.ALIVE && !peer.equals(probe.target)
                    && !probe.helpers.contains(peer)) {
                others.add(peer);
            }
        }
        if (!others.isEmpty() && probe.helpers.size() < ASKED_MAX) {
            List<MemberEntry> choices = targets.helpersFor(probe.target, others);
            probe.addHelper(choices.get(random.nextInt(choices.size())));
        }
    }
}
