package io.meshd.daemon.wake;

import io.meshd.control.services.WakeReport;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Frame.WakeTold.Outcome;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.services.WakeTarget;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.policy.ServiceAccess;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Has members wake a host, and wakes hosts for them. Both sides check the policy. One thread at a time. */
final class Waker {

    /** Many homes have the same addresses, so those with the sleeper's router come first. */
    private static final int ASKED_MAX = 8;
    private static final long ANSWER_NANOS = 10_000_000_000L;
    /** Connections within this time share one attempt, so that a port scan floods nobody. Less than between two SYNs. */
    private static final long REPEAT_NANOS = 500_000_000L;
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");

    private final Supplier<Snapshot> snapshot;
    private final NodeLink node;
    private final WakeLinks links;
    private final EventLog log;
    private final Map<Question, Answer> answers = new HashMap<>();
    private final Map<PublicKey, Attempt> recent = new HashMap<>();

    private record Attempt(long nanos, @Nullable String problem) {}

    private record Question(PublicKey sleeper, PublicKey helper) {}

    /** {@code outcome} is null until it has come. */
    private record Answer(long askedNanos, @Nullable Outcome outcome) {}

    Waker(Supplier<Snapshot> snapshot, NodeLink node, WakeLinks links, EventLog log) {
        this.snapshot = snapshot;
        this.node = node;
        this.links = links;
        this.log = log;
    }

    /** Asks once for a command, and reports the answers to the questions before. */
    WakeReport wake(long nowNanos, PublicKey sleeper) {
        Snapshot now = snapshot.get();
        Frame.WakeAsked call = now.addressesOf(sleeper.tunnelKey()).stream()
                .flatMap(to -> now.overlays().stream().map(Overlay::address)
                        .filter(from -> from.isV6() == to.isV6())
                        .map(from -> new Frame.WakeAsked(sleeper, from, to, 0)))
                .filter(one -> isAllowed(now, now.identity().publicKey(), one)).findFirst().orElse(null);
        String name = log.name(sleeper);
        String problem = call == null ? "no rule of the mesh lets this host reach " + name : ask(nowNanos, now, call);
        WakeTarget target = target(sleeper);
        return new WakeReport(name, problem, target != null && target.isUnarmed(), helpers(sleeper, Outcome.SENT),
                helpers(sleeper, Outcome.SENT_BESIDE_OTHER_ROUTER), helpers(sleeper, Outcome.REFUSED),
                helpers(sleeper, Outcome.NOT_SENT));
    }

    /** Asks for a connection that waits. Returns false if it would wait in vain. */
    boolean called(long nowNanos, Frame.WakeAsked call) {
        Snapshot now = snapshot.get();
        if (!isAllowed(now, now.identity().publicKey(), call)) {
            return false;
        }
        recent.values().removeIf(attempt -> nowNanos - attempt.nanos > REPEAT_NANOS);
        String problem = recent.computeIfAbsent(call.sleeper(),
                _ -> new Attempt(nowNanos, ask(nowNanos, now, call))).problem;
        if (problem != null) {
            log.event(WarningCode.WAKE, "cannot wake " + log.name(call.sleeper()) + ": " + problem,
                    Duration.ofMinutes(2));
        }
        return problem == null;
    }

    /** Returns why nobody is asked, or null. */
    private @Nullable String ask(long nowNanos, Snapshot now, Frame.WakeAsked call) {
        answers.values().removeIf(answer -> nowNanos - answer.askedNanos > ANSWER_NANOS);
        WakeTarget target = target(call.sleeper());
        if (target == null) {
            return "it has not told this host how. It must have been on with a version after 0.2.0, in a LAN with IPv4, and "
                    + "without services.wake = \"never\"";
        }
        List<PublicKey> helpers = node.helpers().stream()
                .filter(record -> !record.node().equals(call.sleeper()) && target.isBeside(record))
                .sorted(Comparator.comparing(record -> router(record) != target.router()))
                .limit(ASKED_MAX).map(NodeRecord::node).toList();
        for (PublicKey helper : helpers) {
            answers.compute(new Question(call.sleeper(), helper),
                    (_, before) -> new Answer(nowNanos, before == null ? null : before.outcome));
            node.tell(helper, call);
        }
        if (links.isIn(target.lan())) {
            answers.put(new Question(call.sleeper(), now.identity().publicKey()),
                    new Answer(nowNanos, send(target, call, "this host")));
        } else if (helpers.isEmpty()) {
            return "no other member with a version after 0.2.0 is online in its LAN " + target.lan();
        }
        return null;
    }

    private static long router(NodeRecord record) {
        WakeTarget its = WakeTarget.of(record);
        return its == null ? 0 : its.router();
    }

    void answer(PublicKey peer, Frame.WakeAsked call) {
        Snapshot now = snapshot.get();
        WakeTarget target = target(call.sleeper());
        Outcome outcome = target != null && (call.port() == 0 || target.isByConnection())
                && owns(now, peer, call.source()) && isAllowed(now, peer, call)
                        ? send(target, call, log.name(peer))
                        : Outcome.REFUSED;
        node.tell(peer, new Frame.WakeTold(call.sleeper(), outcome));
    }

    private Outcome send(WakeTarget target, Frame.WakeAsked call, String caller) {
        Outcome outcome = links.send(target);
        if (outcome != Outcome.NOT_SENT) {
            LOG.log(System.Logger.Level.INFO, "waking {0} for {1}", log.name(call.sleeper()),
                    caller + (call.port() == 0 ? "" : ", where " + call.source() + " connects to tcp/" + call.port()));
        }
        return outcome;
    }

    void take(PublicKey peer, Frame.WakeTold told) {
        answers.computeIfPresent(new Question(told.sleeper(), peer),
                (_, asked) -> new Answer(asked.askedNanos, told.outcome()));
    }

    /** No policy covers a sleeper that was trusted by hand. A member does not know a peer that only this host trusts. */
    private static boolean isAllowed(Snapshot now, PublicKey caller, Frame.WakeAsked call) {
        return !now.policy().isAwaited() && now.addressesOf(call.sleeper().tunnelKey()).contains(call.destination())
                && (now.parties().member(call.sleeper()) == null || (now.parties().member(caller) != null
                        && new ServiceAccess(now.policy(), now.parties()).allows(call.source(), call.destination(),
                                call.port())));
    }

    /** The longest prefix counts, because an exit node has all addresses. */
    private static boolean owns(Snapshot now, PublicKey peer, IpAddress address) {
        ToIntFunction<Stream<Prefix>> longest = all -> all.filter(prefix -> prefix.contains(address))
                .mapToInt(Prefix::length).max().orElse(0);
        int its = longest.applyAsInt(now.node().grants().stream().filter(grant -> grant.isNode(peer))
                .flatMap(grant -> grant.prefixes().stream()));
        return its > 0 && its >= longest.applyAsInt(Stream.concat(now.trust().ownPrefixes().stream(),
                now.node().grants().stream().flatMap(grant -> grant.prefixes().stream())));
    }

    private @Nullable WakeTarget target(PublicKey sleeper) {
        return WakeTarget.of(node.peers().stream().filter(peer -> peer.grant().isNode(sleeper)).findFirst()
                .map(NeighbourView::record).orElse(null));
    }

    private List<String> helpers(PublicKey sleeper, Outcome outcome) {
        return answers.entrySet().stream()
                .filter(one -> one.getKey().sleeper.equals(sleeper) && one.getValue().outcome == outcome)
                .map(one -> one.getKey().helper)
                .map(key -> key.equals(snapshot.get().identity().publicKey()) ? "this host" : log.name(key))
                .sorted().toList();
    }
}
