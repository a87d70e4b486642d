package io.meshd.node.sim;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Compares what a host says about a peer that it cannot reach with the truth. */
final class VerdictCheck {
    /** What a verdict may state as a fact, and when that is true of a host and its peer. */
    private static final Map<String, BiPredicate<SimulatedHost, SimulatedHost>> FACTS = Map.of(
            "Both NATs use", (host, peer) -> Oracle.isHard(host) && Oracle.isHard(peer),
            "The NAT here uses", (host, _) -> Oracle.isHard(host),
            "The NAT there uses", (_, peer) -> Oracle.isHard(peer),
            "one of the NATs uses", (host, peer) -> Oracle.isHard(host) || Oracle.isHard(peer),
            "same outside address", (host, peer) -> Oracle.outerAddress(host).equals(Oracle.outerAddress(peer)),
            "thers reach it", (_, peer) -> peer.isAwake(),
            "It may not trust this host", (host, peer) -> !peer.trusts(host),
            "is reached", (_, _) -> false,
            "is probably blocked", (_, _) -> false,
            "--seed", (_, _) -> false);

    private VerdictCheck() {}

    /** Returns how many verdicts it has checked: none if the host does not run or does not trust the peer. */
    static int require(SimulatedHost host, SimulatedHost peer, Supplier<String> story) {
        if (!host.isAwake() || !host.trusts(peer)) {
            return 0;
        }
        String text = Objects.requireNonNull(host.node().inspection().verdict(host.clockNanos(), host.view(peer)))
                .text();
        String cause = !peer.isAwake()
                ? "offline|was stopped|no longer trusts"
                : !peer.trusts(host) || Oracle.meet(host, peer) ? "trust|removed" : "NAT";
        Stream<String> missing = Stream.of(cause).filter(words -> !Pattern.compile(words).matcher(text).find());
        List<String> faults = Stream.concat(missing.map(words -> "lacks " + words), FACTS.keySet().stream()
                .filter(fact -> text.contains(fact) && !FACTS.get(fact).test(host, peer))).sorted().toList();
        if (!faults.isEmpty()) {
            throw new AssertionError(faults + " in what " + host + " says: " + text + " " + story.get());
        }
        return 1;
    }
}
