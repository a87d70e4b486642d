package io.meshd.trust.policy;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Some places gain or lose the same ports on some others, at one of their addresses or at all. Pairs of which the one
 * {@linkplain Place#canSendTo cannot send to} the other are not meant.
 */
public record AccessChange(boolean isGain, List<Place> from, List<Place> to, Ports ports) {

    public AccessChange {
        from = List.copyOf(from);
        to = List.copyOf(to);
    }

    /** The rules that apply to the addresses of some places before and after a change, and the ports to compare. */
    private record Rules(List<Reach.Rules> before, List<Reach.Rules> after, Ports compared) {}

    private record Effect(boolean isGain, Ports ports) {}

    /** Compares two policies for the same members. */
    public static List<AccessChange> between(Policy before, Policy after, Parties parties, Instant now) {
        Places places = new Places(parties, List.of(before, after));
        return withNames(new Reach(before, places, now), new Reach(after, places, now), places.all());
    }

    /** Compares two policies with their own members. Both lists have the same keys; some may have expired in one. */
    public static List<AccessChange> between(Policy before, Parties former, Policy after, Parties present,
            Instant now) {
        List<Policy> both = List.of(before, after);
        Places places = new Places(present, both);
        return withNames(new Reach(before, new Places(former, both), now), new Reach(after, places, now), places.all());
    }

    private static List<AccessChange> withNames(Reach before, Reach after, List<Place> all) {
        Map<String, Place> names = new TreeMap<>();
        Stream.concat(before.serviceNames(), after.serviceNames()).forEach(place -> names.put(place.name(), place));
        // A site that moves is mostly set up on its new host afterwards, at the same port.
        Map<@Nullable String, Ports> served = new HashMap<>();
        names.values().forEach(place -> served.merge(place.https(), place.servedPorts(), Ports::or));
        Function<Place, Ports> compared = place -> place.servedPorts().isEmpty()
                ? served.getOrDefault(place.https(), Ports.NONE)
                : place.servedPorts();
        return between(before, after, Stream.concat(all.stream(), names.values().stream())
                .filter(place -> !compared.apply(place).isEmpty()).toList(), compared);
    }

    static List<AccessChange> between(Reach before, Reach after, List<Place> all) {
        return between(before, after, all, _ -> Ports.ALL);
    }

    /** Places with the same rules are compared once. */
    private static List<AccessChange> between(Reach before, Reach after, List<Place> all,
            Function<Place, Ports> compared) {
        Map<Rules, List<Place>> receivers = byRules(all.stream(), before, after, false, compared);
        List<AccessChange> changes = new ArrayList<>();
        byRules(all.stream().filter(place -> place.isSource() && place.https() == null), before, after, true, compared)
                .forEach((from, senders) -> {
                    Map<Effect, List<Place>> effects = new LinkedHashMap<>();
                    receivers.forEach((to, places) -> effects(from, to, before, after).forEach(effect -> places.stream()
                            .filter(place -> senders.stream().anyMatch(sender -> sender.canSendTo(place)))
                            .forEach(place -> effects.computeIfAbsent(effect, _ -> new ArrayList<>()).add(place))));
                    effects.forEach((effect, places) -> changes.add(new AccessChange(effect.isGain,
                            senders.stream().filter(sender -> places.stream().anyMatch(sender::canSendTo)).toList(),
                            places,
                            effect.ports)));
                });
        return changes;
    }

    private static Stream<Effect> effects(Rules from, Rules to, Reach before, Reach after) {
        Ports gained = Ports.NONE;
        Ports lost = Ports.NONE;
        for (int source = 0; source < from.before.size(); source++) {
            for (int target = 0; target < to.before.size(); target++) {
                if (from.before.get(source).isV6() == to.before.get(target).isV6()) {
                    Ports had = before.ports(from.before.get(source).numbers(), to.before.get(target).numbers());
                    Ports has = after.ports(from.after.get(source).numbers(), to.after.get(target).numbers());
                    if (!had.equals(has)) {
                        gained = gained.or(has.minus(had).and(to.compared));
                        lost = lost.or(had.minus(has).and(to.compared));
                    }
                }
            }
        }
        return gained.isEmpty() && lost.isEmpty()
                ? Stream.empty()
                : Stream.of(new Effect(true, gained), new Effect(false, lost)).filter(one -> !one.ports.isEmpty());
    }

    private static Map<Rules, List<Place>> byRules(Stream<Place> all, Reach before, Reach after, boolean isSource,
            Function<Place, Ports> compared) {
        return all.collect(Collectors.groupingBy(
                place -> new Rules(before.rulesOf(place, isSource), after.rulesOf(place, isSource),
                        compared.apply(place)),
                LinkedHashMap::new,
                Collectors.toList()));
    }

    public List<String> fromNames() {
        return from.stream().map(Place::name).distinct().toList();
    }

    public List<String> toNames() {
        return to.stream().map(Place::name).distinct().toList();
    }
}
