package io.meshd.operator.doctor;

import io.meshd.operator.doctor.Ruleset.Place;
import io.meshd.operator.doctor.Ruleset.Stop;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Finds blocks of forwarded packets that an exception to an earlier rule, such as a kill switch, would undo too. */
record LaterBlocks(Ruleset rules) {
    /** The advice if {@link #followKillSwitch} holds. */
    static final String REMEDY = "move each such rule behind the rules that block some addresses or ports, because an "
            + "exception before it would undo them. Keep it before rules that accept packets: with Docker, put it "
            + "behind the blocks in DOCKER-USER";
    private static final String FORWARD = "forward";
    /** An interface that no rule names. */
    private static final String OTHER = "?other";

    /**
     * Whether the rule has a condition, and a later rule may drop new connections between these interfaces. Later rules
     * that drop all packets do not count.
     */
    boolean follow(Stop stop, String in, String out) {
        String unknown = InspectedPacket.UNKNOWN;
        if (stop.isPolicy() || drops(stop, packet(stop, unknown, unknown, "tcp"))) {
            return false;
        }
        Set<Place> general = new HashSet<>(Set.of(stop.place()));
        List<Stop> _ = rules.stops(FORWARD, packet(stop, unknown, unknown, unknown), one -> {
            general.add(one.place());
            return false;
        });
        return Stream.of("tcp", "udp", "icmp")
                .flatMap(protocol -> possibleStops(stop, packet(stop, in, out, protocol)).stream()
                        .dropWhile(place -> !place.equals(stop.place())))
                .anyMatch(place -> !general.contains(place));
    }

    /** Whether one of these rules is against all interfaces but some, and blocks {@link #follow} it. */
    boolean followKillSwitch(Map<FirewallOpening, List<Stop>> stopped) {
        return stopped.entrySet().stream().anyMatch(entry -> entry.getValue().stream()
                .anyMatch(stop -> drops(stop, packet(stop, OTHER, OTHER, "tcp"))
                        && follow(stop, entry.getKey().in(), entry.getKey().out())));
    }

    /** The rules in the table of {@code stop} that may drop a packet, in their order. */
    List<Place> possibleStops(Stop stop, InspectedPacket packet) {
        return rules.tableOf(stop.chain()).filter(chain -> chain.hook().equals(FORWARD))
                .flatMap(base -> rules.possibleStops(base, base.rules(), packet).stream()).map(Stop::place).toList();
    }

    private static boolean drops(Stop stop, InspectedPacket packet) {
        return stop.chain().rules().stream()
                .anyMatch(rule -> rule.handle() == stop.handle() && rule.judge().of(packet) != null);
    }

    /** In a table for both families, a condition on an IPv6 address cannot be decided for it, and so counts. */
    private static InspectedPacket packet(Stop stop, String in, String out, String protocol) {
        return new InspectedPacket(stop.chain().family().equals("ip6"), in, out, protocol, 0, 0, true);
    }
}
