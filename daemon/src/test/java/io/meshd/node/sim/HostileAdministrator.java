package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;

import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.SignedDecision;
import io.meshd.trust.log.SignedLog;
import io.meshd.trust.model.Facts;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Keeps a valid log of absurd decisions, and hands it to hosts that ask. */
final class HostileAdministrator {
    private static final int CHANGES_MAX = 12;
    private static final int PAGE_DECISIONS = 2;

    private final SimulatedNetwork network;
    private final BoundaryValues any;
    private final HostileMember member;
    private final Founders founders;
    private final long log;
    private final List<SignedDecision> decisions = new ArrayList<>();

    HostileAdministrator(SimulatedNetwork network, HostileMember member) {
        this.network = network;
        this.any = new BoundaryValues(network.random.split());
        this.member = member;
        this.founders = Founders.of(member.line.key);
        this.log = new SignedLog(founders, member.line.key).id();
        sign(new Change.Begin());
    }

    private void sign(Change change) {
        decisions.add(SignedDecision.sign(founders, member.line.identity,
                decisions.isEmpty() ? List.of() : List.of(decisions.getLast().hash()), Instant.EPOCH, change));
    }

    /** Admits a host under this name, as an honest administrator does. */
    void admit(PublicKey key, String name) {
        sign(new Change.Admit(new Facts(key, name, List.of(), false, null), false, false, null));
    }

    /** Decides anything about any hosts. */
    void change() {
        for (int left = any.between(1, CHANGES_MAX); left > 0; left--) {
            Change change = member.frames.change();
            // A decision that admits no valid key would hide all later ones.
            if (!(change instanceof Change.Admit admit) || KeyCheck.weakness(admit.host()) == null) {
                sign(change);
            }
        }
    }

    /** Tells a host that there are new decisions. */
    void announce(SimulatedHost to) {
        member.line.say(to, new Frame.LogState(
                List.of(new Frame.LogState.Summary(log, decisions.size(), network.random.nextLong())), false, false,
                founders.encode()));
    }

    void answer(SimulatedHost from, Frame.LogAsked asked) {
        int first = Math.min(asked.from(), decisions.size());
        int end = Math.min(first + PAGE_DECISIONS, decisions.size());
        Frame told = new Frame.LogTold(log, asked.from(), end == decisions.size() ? 0 : end,
                decisions.subList(first, end).stream().map(SignedDecision::bytes).toList());
        network.in(MILLI, () -> member.line.say(from, told));
    }
}
