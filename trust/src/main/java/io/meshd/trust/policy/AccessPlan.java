package io.meshd.trust.policy;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A policy in terms of addresses. A packet may begin a flow if a rule with its port is in the sets of both of its
 * addresses; the longest prefix counts. The sets must not be changed.
 *
 * <p>Addresses tell who sends, because trust lets no peer send from those of another.
 *
 * @param rules        the ports of each rule
 * @param sources      the numbers of the rules that have a prefix as source
 * @param destinations those that have it as destination
 * @param exempt       see {@link MeshPolicy}
 * @param isAwaited    see {@link MeshPolicy}
 */
public record AccessPlan(List<Ports> rules, NavigableMap<Prefix, BitSet> sources,
        NavigableMap<Prefix, BitSet> destinations, Set<TunnelKey> exempt, boolean isAwaited) {

    /**
     * Translates a policy; null if everything may pass.
     *
     * @param further rules that this host's own services need
     */
    public static @Nullable AccessPlan of(MeshPolicy mesh, Parties parties, List<Statement.Allow> further) {
        if (!mesh.isAwaited() && !mesh.policy().isClosed()) {
            return null;
        }
        return of(
                mesh.isAwaited()
                        ? List.of()
                        : Stream.concat(mesh.policy().enforcedRules().stream(), further.stream()).toList(),
                mesh, parties);
    }

    /** The same for these rules, with the groups and names of a policy. */
    static AccessPlan of(List<Statement.Allow> rules, MeshPolicy mesh, Parties parties) {
        return new AccessPlan(rules.stream().map(Statement.Allow::ports).toList(),
                table(rules, Statement.Allow::from, mesh.policy(), parties),
                table(rules, Statement.Allow::to, mesh.policy(), parties), mesh.exempt(), mesh.isAwaited());
    }

    /** The rules of the longest prefix of a table that contains all of this one. */
    static BitSet lookUp(Map<Prefix, BitSet> table, Prefix prefix) {
        for (int length = prefix.length(); length >= 0; length--) {
            BitSet found = table.get(Prefix.around(prefix.address(), length));
            if (found != null) {
                return found;
            }
        }
        return new BitSet();
    }

    private static NavigableMap<Prefix, BitSet> table(List<Statement.Allow> rules,
            Function<Statement.Allow, Subject> side, Policy policy, Parties parties) {
        Map<Subject, BitSet> numbers = new HashMap<>();
        for (int i = 0; i < rules.size(); i++) {
            Subject subject = side.apply(rules.get(i));
            for (Subject one : subject instanceof Subject.Name(String name)
                    ? policy.names().getOrDefault(name, List.of())
                    : List.of(subject)) {
                numbers.computeIfAbsent(one, _ -> new BitSet()).set(i);
            }
        }

        NavigableMap<Prefix, BitSet> table = new TreeMap<>();
        Function<Prefix, BitSet> entry = prefix -> table.computeIfAbsent(prefix, _ -> new BitSet());
        Function<Subject, BitSet> of = subject -> numbers.getOrDefault(subject, new BitSet());
        parties.inside().forEach(prefix -> table.put(prefix, new BitSet()));
        Prefix.DEFAULT_ROUTES.forEach(prefix -> entry.apply(prefix).or(of.apply(new Subject.All())));
        numbers.forEach((subject, its) -> {
            if (subject instanceof Subject.Network(Prefix prefix)) {
                entry.apply(prefix).or(its);
            }
        });
        for (Party member : parties.members()) {
            for (Prefix address : member.addresses()) {
                entry.apply(address).or(of.apply(new Subject.Host(Objects.requireNonNull(member.key()))));
                policy.groupsOf(member).forEach(group -> entry.apply(address).or(of.apply(new Subject.Group(group))));
            }
        }

        // In this order, a prefix follows those around it.
        Deque<Map.Entry<Prefix, BitSet>> around = new ArrayDeque<>();
        for (Map.Entry<Prefix, BitSet> one : table.entrySet()) {
            while (!around.isEmpty() && !Parties.contains(around.getFirst().getKey(), one.getKey())) {
                around.removeFirst();
            }
            if (!around.isEmpty()) {
                one.getValue().or(around.getFirst().getValue());
            }
            around.addFirst(one);
        }
        table.forEach((prefix, its) -> {
            if (parties.isInternet(prefix)) {
                its.or(of.apply(new Subject.Internet()));
            }
        });
        return Collections.unmodifiableNavigableMap(table);
    }
}
