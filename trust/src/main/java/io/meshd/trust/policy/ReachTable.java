package io.meshd.trust.policy;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Sums up {@link Reach} for whole groups, names and networks, without a look at each pair of hosts. One thread. */
public final class ReachTable {
    /** Stands where more than one party is meant. No party has this name. */
    private static final String SEVERAL = "";

    private final Reach reach;
    private final Map<Subject, List<Party>> within = new HashMap<>();
    private final Map<Subject, Side> sources = new HashMap<>();
    private final Map<Subject, Side> destinations = new HashMap<>();

    /**
     * What a source reaches of a destination. The packets that a host sends to itself do not count.
     *
     * @param ports  those on which each of the source reaches each of the destination
     * @param partly further ones, on which only some reach some
     * @param rules  those that allow any of this
     * @param isSelf whether both are one and the same party
     */
    public record Cell(Ports ports, Ports partly, List<Statement.Allow> rules, boolean isSelf) {}

    /**
     * The rules of the parties that a subject means.
     *
     * @param sets   each set of rules, with the key or name of the only party that has it, or {@link #SEVERAL}
     * @param single the same for each single rule
     * @param shared the rules that all parties have
     */
    private record Side(Map<BitSet, String> sets, Map<Integer, String> single, BitSet shared) {}

    public ReachTable(Reach reach) {
        this.reach = reach;
        for (Party party : reach.everything()) {
            reach.subjects(party)
                    .forEach(subject -> within.computeIfAbsent(subject, _ -> new ArrayList<>()).add(party));
        }
    }

    public Cell cell(Subject from, Subject to) {
        Side senders = sources.computeIfAbsent(from, _ -> side(from, true));
        Side receivers = destinations.computeIfAbsent(to, _ -> side(to, false));
        BitSet used = new BitSet();
        senders.single.forEach((rule, sender) -> {
            String receiver = receivers.single.get(rule);
            used.set(rule, receiver != null && differ(sender, receiver));
        });
        Ports some = reach.ports(used, used);
        Ports all = ofEachPair(senders, receivers, some);
        return new Cell(all, some.minus(all), reach.common(used, used).toList(), senders.sets.values().stream()
                .noneMatch(sender -> receivers.sets.values().stream().anyMatch(one -> differ(sender, one))));
    }

    private Ports ofEachPair(Side senders, Side receivers, Ports most) {
        Ports least = reach.ports(senders.shared, receivers.shared);
        Ports left = most;
        for (Map.Entry<BitSet, String> from : senders.sets.entrySet()) {
            for (Map.Entry<BitSet, String> to : receivers.sets.entrySet()) {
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

    private static boolean differ(String sender, String receiver) {
        return sender.equals(SEVERAL) || !sender.equals(receiver);
    }

    private Side side(Subject subject, boolean isSource) {
        // A network also means the smaller ones in it, which may have rules of their own.
        Map<String, Party> meant = new LinkedHashMap<>();
        Stream.concat(reach.parties(subject).stream(), within.getOrDefault(subject, List.of()).stream())
                .filter(party -> !isSource || party.kind() != Party.Kind.INTERNET)
                .forEach(party -> meant.putIfAbsent(party.key() == null ? party.name() : party.key().peerId(), party));
        Map<BitSet, String> sets = new LinkedHashMap<>();
        meant.forEach((name, party) -> sets.merge(reach.rulesOf(party, isSource), name, (_, _) -> SEVERAL));
        Map<Integer, String> single = new HashMap<>();
        sets.forEach((rules, name) -> rules.stream().forEach(rule -> single.merge(rule, name, (_, _) -> SEVERAL)));
        BitSet shared = new BitSet();
        single.keySet().forEach(shared::set);
        sets.keySet().forEach(shared::and);
        return new Side(sets, single, shared);
    }
}
