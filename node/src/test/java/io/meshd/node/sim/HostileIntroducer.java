package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;

import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.DecisionCodec;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.IntroductionSet;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Removal;
import io.meshd.trust.earlier.Decisions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Answers requests for introductions well enough to be accepted: sends complete sets of absurd introductions, and
 * sometimes pages that fit no set.
 */
final class HostileIntroducer {
    private static final int INTRODUCED_MAX = 24;

    private final SimulatedNetwork network;
    private final BoundaryValues any;
    private final SplittableRandom random;
    private final HostileMember member;
    private final List<SimulatedHost> hosts;
    private final Decisions decisions = new Decisions();
    private IntroductionSet set = IntroductionSet.EMPTY;

    HostileIntroducer(SimulatedNetwork network, HostileMember member, List<SimulatedHost> hosts) {
        this.network = network;
        this.random = network.random.split();
        this.any = new BoundaryValues(random);
        this.member = member;
        this.hosts = hosts;
    }

    /** Changes the set and announces the new one. */
    void change() {
        List<Introduction> some = new ArrayList<>();
        for (int count = any.between(0, INTRODUCED_MAX); count > 0; count--) {
            some.add(any.rarely(4) ? member.frames.introduction() : sound());
        }
        set = IntroductionSet.of(some);
        hosts.forEach(host -> member.line.say(host, new Frame.Introductions(set.digest(), 0, 0, List.of())));
        decide();
    }

    /** Says the same as an administrator of the present version, and removes everybody else. */
    private void decide() {
        set.introductions().stream()
                .filter(one -> one.introducer().equals(member.line.key) && one.millis() < MemberDecision.MILLIS_MAX)
                .forEach(decisions::add);
        hosts.forEach(host -> decisions.add(
                Removal.sign(member.line.identity, host.key, "home-net",
                        any.flag() ? any.natural() >>> 1 : nowMillis())));
        Frame state = new Frame.DecisionState(
                List.of(new Frame.DecisionState.Known(ByteBuffer.wrap(member.line.key.bytes()).getLong(),
                        any.rarely(5) ? any.number() : decisions.newestMillis(), decisions.sum(), -1, 0)));
        hosts.forEach(host -> member.line.say(host, state));
    }

    private long nowMillis() {
        return (SimulatedNetwork.WALL_NANOS + network.nowNanos()) / MILLI;
    }

    /** Answers a question for decisions of this host. */
    void answer(SimulatedHost from, Frame.DecisionsAsked asked) {
        List<MemberDecision> later = decisions.after(asked.afterMillis(), Frame.DecisionsTold.DECISIONS_MAX + 1);
        List<MemberDecision> some = later.subList(0, DecisionCodec.fitting(later));
        Frame told = any.rarely(10)
                ? member.frames.of(Frame.DecisionsTold.class)
                : new Frame.DecisionsTold(asked.administrator(), some.size() == later.size(), List.of(), some);
        network.in(random.nextLong(50 * MILLI), () -> member.line.say(from, told));
    }

    /** Returns an introduction in which only the name and the prefixes may be unacceptable. */
    private Introduction sound() {
        PublicKey who = Identity.generate(random).publicKey();
        List<Prefix> prefixes = any.flag() ? List.of() : any.prefixes(any.between(1, NodeRecord.PREFIXES_MAX));
        return Introduction.sign(member.line.identity, who, "home-net", any.name(), prefixes, any.flag(),
                nowMillis() + random.nextInt(1_000));
    }

    /** Answers a request of this host. */
    void answer(SimulatedHost from, Frame.IntroductionsAsked asked) {
        List<List<Introduction>> pages = set.pages();
        int page = Math.min(asked.page(), pages.size() - 1);
        Frame answer = asked.known().equals(set.digest())
                ? new Frame.Introductions(set.digest(), 0, 0, List.of())
                : new Frame.Introductions(set.digest(), page, pages.size(), pages.get(page));
        if (any.rarely(10)) {
            member.line.say(from, member.frames.of(Frame.Introductions.class));
        }
        network.in(random.nextLong(50 * MILLI), () -> member.line.say(from, answer));
    }
}
