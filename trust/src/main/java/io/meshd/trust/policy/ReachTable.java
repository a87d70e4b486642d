package io.meshd.trust.policy;

import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Sums up {@link Reach} for whole groups, names and networks, without a look at each pair of hosts. One thread. */
public final class ReachTable {
    /** Stands where places of more than one site are meant. */
    private static final Object SEVERAL = new Object();

    private final Reach reach;
    private final Map<Subject, List<Side>> sources = new HashMap<>();
    private final Map<Subject, List<Side>> destinations = new HashMap<>();

    /**
     * What a source reaches of a destination. Packets that pass no tunnel do not count.
     *
     * @param ports  those on which each of the source reaches each of the destination
     * @param partly further ones, on which only some reach some
     * @param rules  those that allow any of this
     * @param isSelf whether no packet between them passes a tunnel
     */
    public record Cell(Ports ports, Ports partly, List<Statement.Allow> rules, boolean isSelf) {}

    /**
     * The rules of the addresses of one family that a subject means.
     *
     * @param sets   each set of rules, with the only site that has it, or {@link #SEVERAL}
     * @param single the same for each single rule, also of the other addresses of hosts
     * @param shared the rules that all sets have
     */
    private record Side(Map<BitSet, Object> sets, Map<Integer, Object> single, BitSet shared) {}

    public ReachTable(Reach reach) {
        this.reach = reach;
    }

    public Cell cell(Subject from, Subject to) {
        List<Side> senders = sources.computeIfAbsent(from, _ -> sides(from, true));
        List<Side> receivers = destinations.computeIfAbsent(to, _ -> sides(to, false));
        BitSet used = new BitSet();
        Ports each = Ports.ALL;
        boolean isSelf = true;
        for (int family = 0; family < senders.size(); family++) {
            Side sending = senders.get(family);
            Side receiving = receivers.get(family);
            sending.single.forEach((rule, sender) -> {
                Object receiver = receiving.single.get(rule);
                if (receiver != null && differ(sender, receiver)) {
                    used.set(rule);
                }
            });
            if (sending.sets.values().stream()
                    .anyMatch(sender -> receiving.sets.values().stream().anyMatch(one -> differ(sender, one)))) {
                isSelf = false;
                each = ofEachPair(sending, receiving, each.and(reach.ports(used, used)));
            }
        }
        each = isSelf ? Ports.NONE : each;
        return new Cell(each, reach.ports(used, used).minus(each), reach.common(used, used, Ports.ALL).toList(),
                isSelf);
    }

    private Ports ofEachPair(Side senders, Side receivers, Ports most) {
        Ports least = reach.ports(senders.shared, receivers.shared);
        Ports left = most;
        for (Map.Entry<BitSet, Object> from : senders.sets.entrySet()) {
            for (Map.Entry<BitSet, Object> to : receivers.sets.entrySet()) {
                if (least.containsAll(left)) {
                    return left;
                }
                if (differ(from.getValue(), to.getValue())) {
                    left = left.and(reach.ports(from.getKey(), to.getKey()));
                }
            }
        }
        return left;
    }

    private static boolean differ(Object sender, Object receiver) {
        return sender.equals(SEVERAL) || !sender.equals(receiver);
    }

    private static Object joined(Object one, Object other) {
        return one.equals(other) ? one : SEVERAL;
    }

    private List<Side> sides(Subject subject, boolean isSource) {
        List<Side> sides = Stream.generate(() -> new Side(new LinkedHashMap<>(), new HashMap<>(), new BitSet()))
                .limit(2)
                .toList();
        for (Place place : reach.places(subject).stream().filter(one -> !isSource || one.isSource()).toList()) {
            Object site = Objects.requireNonNullElse(place.site(), place);
            for (Reach.Rules rules : reach.rulesOf(place, isSource)) {
                Side side = sides.get(rules.isV6() ? 1 : 0);
                rules.numbers().stream().forEach(rule -> side.single.merge(rule, site, ReachTable::joined));
                if (!place.isOtherAddress()) {
                    side.sets.merge(rules.numbers(), site, ReachTable::joined);
                }
            }
        }
        for (Side side : sides) {
            side.single.keySet().forEach(side.shared::set);
            side.sets.keySet().forEach(side.shared::and);
        }
        return sides;
    }
}
