package io.meshd.node.forwarding;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.Ports;
import io.meshd.tunnel.Routes;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides by the policy of the mesh whether a packet may begin a flow. Immutable, so any thread may use it. A lookup
 * takes two binary searches and one step for every 64 rules, and allocates nothing.
 */
public final class AccessTable {

    private final AccessPlan plan;
    private final Ports[] rules;
    private final Routes<long[]> sources;
    private final Routes<long[]> destinations;

    public AccessTable(AccessPlan plan) {
        this.plan = plan;
        this.rules = plan.rules().toArray(Ports[]::new);
        this.sources = routes(plan.sources());
        this.destinations = routes(plan.destinations());
    }

    private static Routes<long[]> routes(Map<Prefix, BitSet> table) {
        Map<BitSet, long[]> shared = new HashMap<>();
        return Routes.of(table.entrySet().stream()
                .map(one -> new Routes.Route<>(one.getKey(),
                        shared.computeIfAbsent(one.getValue(), BitSet::toLongArray)))
                .toList());
    }

    public AccessPlan plan() {
        return plan;
    }

    /** Whether a rule allows an IP packet to this {@linkplain Ports#number port}. */
    public boolean allows(byte[] packet, int offset, int port) {
        long[] from = sources.sourceOwner(packet, offset);
        long[] to = destinations.destinationOwner(packet, offset);
        for (int i = 0; from != null && to != null && i < from.length && i < to.length; i++) {
            for (long both = from[i] & to[i]; both != 0; both &= both - 1) {
                if (rules[i * Long.SIZE + Long.numberOfTrailingZeros(both)].contains(port)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the policy does not apply to this peer. */
    public boolean isExempt(TunnelKey peer) {
        return !plan.exempt().isEmpty() && plan.exempt().contains(peer);
    }

    /** Whether every packet from the first prefixes to the second ones may pass, so that none needs a look. */
    public boolean allowsEverything(List<Prefix> from, List<Prefix> to) {
        return within(plan.sources(), from).allMatch(source -> within(plan.destinations(), to).allMatch(
                destination -> source.stream()
                        .anyMatch(rule -> destination.get(rule) && rules[rule].equals(Ports.ALL))));
    }

    /** The sets of rules that addresses in these prefixes have. */
    private static Stream<BitSet> within(NavigableMap<Prefix, BitSet> table, List<Prefix> prefixes) {
        return prefixes.stream().flatMap(prefix -> Stream.concat(
                IntStream.rangeClosed(0, prefix.length())
                        .mapToObj(less -> table.get(Prefix.around(prefix.address(), prefix.length() - less)))
                        .filter(Objects::nonNull).limit(1),
                table.subMap(prefix, false, Prefix.host(prefix.last()), true).values().stream()));
    }
}
