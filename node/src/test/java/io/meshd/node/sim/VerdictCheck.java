package io.meshd.node.sim;

import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Compares what a host says about a peer that it cannot reach with the truth.
 *
 * @param cause  a pattern for the true cause
 * @param untrue the statements that would be false
 */
public record VerdictCheck(String host, String peer, String cause, List<String> untrue) {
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

    static VerdictCheck of(SimulatedHost host, SimulatedHost peer) {
        String cause = !peer.isAwake()
                ? "offline|was stopped|no longer trusts"
                : !peer.trusts(host) || Oracle.direct(host, peer).within(TraversalMethod.PUNCH)
                        ? "trust|removed"
                        : "NAT";
        return new VerdictCheck(host.name, peer.name, cause,
                FACTS.keySet().stream().filter(fact -> !FACTS.get(fact).test(host, peer)).sorted().toList());
    }

    /** What a verdict lacks, or states wrongly. */
    public List<String> faults(String verdict) {
        return Stream
                .concat(Pattern.compile(cause).matcher(verdict).find() ? Stream.empty() : Stream.of("lacks " + cause),
                        untrue.stream().filter(verdict::contains))
                .toList();
    }
}
