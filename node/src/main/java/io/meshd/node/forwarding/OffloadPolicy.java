package io.meshd.node.forwarding;

import io.meshd.identity.Prefix;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.Ports;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The part of a policy that the kernel needs for the packets that it decrypts. No list has prefixes that overlap.
 *
 * @param own    the destinations that this host protects; others are members, which protect themselves
 * @param exempt the sources to which the policy does not apply
 */
public record OffloadPolicy(List<Prefix> own, List<Prefix> exempt, List<Rule> rules) {

    /** These sources may begin flows to these ports of these destinations. */
    public record Rule(List<Prefix> from, List<Prefix> to, Ports ports) {}

    /** {@code own} must not have a default route, because the internet is no list of prefixes. */
    public static OffloadPolicy of(AccessPlan plan, List<Prefix> own, List<Prefix> exempt) {
        List<Prefix> here = outermost(own.stream());
        Map<Prefix, BitSet> destinations = new TreeMap<>();
        for (Prefix prefix : here) {
            IntStream.rangeClosed(0, prefix.length())
                    .mapToObj(less -> plan.destinations().get(Prefix.around(prefix.address(), prefix.length() - less)))
                    .filter(Objects::nonNull).limit(1).forEach(rules -> destinations.put(prefix, rules));
            destinations.putAll(plan.destinations().subMap(prefix, false, Prefix.host(prefix.last()), true));
        }
        return new OffloadPolicy(here, outermost(exempt.stream()),
                destinations.values().stream().flatMapToInt(BitSet::stream).sorted().distinct()
                        .mapToObj(rule -> new Rule(having(plan.sources(), rule), having(destinations, rule),
                                plan.rules().get(rule)))
                        .toList());
    }

    /** A prefix has all rules of those around it, apart from rules for the internet. */
    private static List<Prefix> having(Map<Prefix, BitSet> table, int rule) {
        return outermost(table.entrySet().stream().filter(one -> one.getValue().get(rule)).map(Map.Entry::getKey));
    }

    private static List<Prefix> outermost(Stream<Prefix> prefixes) {
        List<Prefix> found = new ArrayList<>();
        prefixes.sorted().forEachOrdered(prefix -> {
            if (found.isEmpty() || !found.getLast().overlaps(prefix)) {
                found.add(prefix);
            }
        });
        return List.copyOf(found);
    }
}
