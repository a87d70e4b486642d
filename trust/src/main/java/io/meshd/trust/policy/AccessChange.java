package io.meshd.trust.policy;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Some parties gain or lose the same ports on some others.
 *
 * @param from their names
 * @param to   the names of what they reach, or no longer reach
 */
public record AccessChange(boolean isGain, List<String> from, List<String> to, Ports ports) {

    public AccessChange {
        from = List.copyOf(from);
        to = List.copyOf(to);
    }

    /** The rules that apply to some parties before and after a change. */
    private record Rules(BitSet before, BitSet after) {}

    private record Effect(boolean isGain, Ports ports) {}

    /** Compares two policies. Parties with the same rules are compared once. */
    public static List<AccessChange> between(Reach before, Reach after) {
        List<Party> all = Stream.concat(after.everything().stream(), before.everything().stream()).distinct().toList();
        Map<Rules, List<String>> receivers = byRules(all, before, after, false);
        List<AccessChange> changes = new ArrayList<>();
        byRules(all.stream().filter(party -> party.kind() != Party.Kind.INTERNET).toList(), before, after, true)
                .forEach((from, senders) -> {
                    Map<Effect, List<String>> effects = new LinkedHashMap<>();
                    receivers.forEach((to, names) -> {
                        Ports had = before.ports(from.before, to.before);
                        Ports has = after.ports(from.after, to.after);
                        if (!had.equals(has)) {
                            Stream.of(new Effect(true, has.minus(had)), new Effect(false, had.minus(has)))
                                    .filter(effect -> !effect.ports.words().isEmpty()).forEach(effect -> effects
                                            .computeIfAbsent(effect, _ -> new ArrayList<>()).addAll(names));
                        }
                    });
                    effects.forEach((effect, names) -> {
                        if (senders.size() == 1) {
                            names.removeAll(senders);
                        }
                        if (!names.isEmpty()) {
                            changes.add(new AccessChange(effect.isGain, senders, names, effect.ports));
                        }
                    });
                });
        return changes;
    }

    private static Map<Rules, List<String>> byRules(List<Party> all, Reach before, Reach after, boolean isSource) {
        return all.stream().collect(Collectors.groupingBy(
                party -> new Rules(before.rulesOf(party, isSource), after.rulesOf(party, isSource)), LinkedHashMap::new,
                Collectors.mapping(Party::name, Collectors.toList())));
    }
}
