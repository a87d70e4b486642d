package io.meshd.node.sim;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One event of a {@link FamilyStory} and its result in the simulator, so that real daemons can repeat it.
 *
 * @param home      the router of the host after the event; null if it has a public address
 * @param isWilling whether the host relays for others
 * @param connected the pairs that had to connect, and did
 * @param apart     what hosts must say about the peers that they cannot reach
 */
public record FamilyStep(Event event, String host, @Nullable Home home, boolean isWilling, long clockBehindSeconds,
        List<Link> connected, List<VerdictCheck> apart) {
    /** What happens to a host. */
    public enum Event {
        FOUNDS, JOINS, SLEEPS, WAKES, CRASHES, STOPS, STARTS, TRAVELS, GETS_A_NEW_ADDRESS, IS_REMOVED
    }

    /** Two hosts, by their names. */
    public record Link(String from, String to) {}

    /**
     * A router.
     *
     * @param identity equal for the same router in all steps
     * @param nat      its kind, named as in the laboratory
     * @param outer    the next router towards the internet
     */
    public record Home(Object identity, String nat, boolean hasV6, InetAddress address, @Nullable Home outer) {
        static @Nullable Home of(@Nullable NatBox box) {
            return box == null
                    ? null
                    : new Home(box, nat(box), box.inside().hasV6(), box.address(), of(box.outside().gateway));
        }

        private static String nat(NatBox box) {
            if (box.behaviour().mapping() != NatBoxBehaviour.Dependence.ENDPOINT_INDEPENDENT) {
                return "SYMMETRIC_" + box.behaviour().ports();
            }
            return switch (box.behaviour().filtering()) {
                case ENDPOINT_INDEPENDENT -> "FULL_CONE";
                case ADDRESS_DEPENDENT -> "ADDRESS_RESTRICTED";
                case ADDRESS_AND_PORT_DEPENDENT -> box.takesStrangers() ? "UNFILTERED" : "PORT_RESTRICTED";
            };
        }
    }

    /** Simulates the story of a seed, with so many joins and other events. Empty if its course depends on luck. */
    public static List<FamilyStep> simulate(long seed, int joins, int events) {
        FamilyStory story = new FamilyStory(new SimulatedNetwork(seed, false), new FamilyJudge.Tally());
        story.run(joins, events);
        return story.judge.dependsOnLuck ? List.of() : story.judge.steps;
    }

    /** A step whose results are still to be added. */
    static FamilyStep begin(SimulatedNetwork network, Event event, SimulatedHost host) {
        long behindNanos = SimulatedNetwork.WALL_NANOS + network.nowNanos() - host.wallNanos();
        return new FamilyStep(event, host.name, Home.of(host.segment().gateway), host.settings().relay().serves(),
                behindNanos > DhtHomes.MINUTE ? behindNanos / SimulatedNetwork.SECOND : 0, new ArrayList<>(),
                new ArrayList<>());
    }

    @Override
    public String toString() {
        return host + " " + event.name().toLowerCase(Locale.ROOT).replace('_', ' ')
                + (clockBehindSeconds > 0 ? " with an old clock" : "");
    }
}
