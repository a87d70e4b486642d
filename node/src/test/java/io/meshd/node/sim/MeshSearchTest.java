package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import io.meshd.nat.PathCounters;
import io.meshd.node.RelaySettings;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.PathClass;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests direct paths through NATs that use another port for each destination. The port is predicted, or searched within
 * a budget.
 */
@Tag("slow")
class MeshSearchTest {
    private static final int SEARCHES = 100;
    private static final int FOUND_PERCENT_MIN = 95;
    private static final int FLOWS_A_SECOND_MAX = 200;
    /** The probes of a search, predicted ports, and the node's usual traffic during the search. */
    private static final int FLOWS_MAX = 1_500;
    private static final int SEEDS = 4;
    private static final int SUFFERING_FLOWS = 300;
    private static final int SMALL_TABLE = 256;
    private static final long FIND_NANOS = 60 * SECOND;
    /**
     * Sockets that found nothing are closed at once. Further sockets that found a path, but are not in use, are closed
     * after a few checks.
     */
    private static final long SETTLING_NANOS = 20 * SECOND;
    /** The search may open two more paths before either side notices. */
    private static final int KEPT_MAX = 3;
    /** Flows to measure ports, to predicted ports, and of the hosts' usual traffic. */
    private static final int GUESSING_FLOWS_MAX = 60;

    /** Two hosts behind NATs, and relays outside. */
    private static final class Meeting {
        final SimulatedNetwork network;
        final NatBox boxOfAlpha;
        final NatBox boxOfBeta;
        final SimulatedHost alpha;
        final SimulatedHost beta;
        final List<SimulatedHost> relays = new ArrayList<>();

        Meeting(SimulatedNetwork network, NatBoxBehaviour ofAlpha, NatBoxBehaviour ofBeta) {
            this(network, ofAlpha, ofBeta, 2);
        }

        Meeting(SimulatedNetwork network, NatBoxBehaviour ofAlpha, NatBoxBehaviour ofBeta, int relayCount) {
            this.network = network;
            this.boxOfAlpha = network.nat("box of alpha", ofAlpha);
            this.boxOfBeta = network.nat("box of beta", ofBeta);
            this.alpha = network.host("alpha", boxOfAlpha.inside());
            this.beta = network.host("beta", boxOfBeta.inside());
            for (int i = 1; i <= relayCount; i++) {
                relays.add(network.host("relay" + i));
            }
            network.trustAll();
            relays.forEach(relay -> RelayedMesh.serve(relay, alpha, beta));
            relays.stream().skip(1).forEach(relay -> relay.seed(relays.getFirst()));
            network.conditions(LinkConditions.CLEAN.withDelay(20 * MILLI, 10 * MILLI));
        }

        void start() {
            network.hosts().forEach(SimulatedHost::start);
            network.await(10 * SECOND, "the mesh", network::isWhole);
            network.run(5 * SECOND);
            boxOfAlpha.countFlows();
            boxOfBeta.countFlows();
        }

        /** Sends one packet each way every second. Returns whether there is a direct path within the given time. */
        boolean findsADirectPath(long mostNanos) {
            for (long end = network.nowNanos() + mostNanos; network.nowNanos() < end;) {
                alpha.send(beta);
                beta.send(alpha);
                network.run(SECOND);
                if (isDirect()) {
                    return true;
                }
            }
            return false;
        }

        /** Returns and counts whether random ports are found. By chance, all tries may miss them. */
        boolean search(SuccessRate rate) {
            boolean isFound = findsADirectPath(FIND_NANOS);
            rate.add(network.seed, isFound, "no direct path");
            return isFound;
        }

        boolean isDirect() {
            return alpha.view(beta).endpoint() instanceof Endpoint.Direct
                    && beta.view(alpha).endpoint() instanceof Endpoint.Direct;
        }

        int flows() {
            return Math.max(boxOfAlpha.flowsBegun(), boxOfBeta.flowsBegun());
        }

        int mostFlowsInASecond() {
            return Math.max(boxOfAlpha.mostFlowsInASecond(), boxOfBeta.mostFlowsInASecond());
        }

        PathCounters counters(SimulatedHost host) {
            return host.node().inspection().pathCounters();
        }
    }

    /** With one relay, the hosts cannot learn that their NATs are symmetric. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void portForwardedLaterEndsTheUseOfTheRelay(int relays) {
        Simulation.run("forwarded later", SEEDS, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.SYMMETRIC_RANDOM,
                    relays);
            meeting.start();
            Invariants.require(!meeting.findsADirectPath(FIND_NANOS), "a direct path between symmetric NATs");

            InetSocketAddress inner = meeting.beta.addresses().getFirst();
            meeting.boxOfBeta.open(inner, inner.getPort());

            Invariants.require(meeting.findsADirectPath(2 * FIND_NANOS), "no direct path by the forwarded port");
        });
    }

    @Test
    void seedThatIsAddedLaterEndsTheUseOfTheRelay() {
        Simulation.run("seed added later", SEEDS, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.SYMMETRIC_RANDOM);
            meeting.start();
            Invariants.require(!meeting.findsADirectPath(FIND_NANOS), "a direct path between symmetric NATs");

            meeting.alpha.seed(meeting.beta.key, meeting.boxOfBeta.open(meeting.beta.addresses().getFirst(), 443));

            Invariants.require(meeting.findsADirectPath(10 * SECOND), "no direct path by the seed");
        });
    }

    @Test
    @Tag("long")
    @Tag("nightly")
    void randomPortsAreFoundWithinTheBudget() {
        SuccessRate found = new SuccessRate(FOUND_PERCENT_MIN);
        Simulation.run("search", SEARCHES, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.PORT_RESTRICTED);
            meeting.start();

            meeting.search(found);

            network.run(SETTLING_NANOS);
            Invariants.require(meeting.flows() <= FLOWS_MAX, meeting.flows() + " flows");
            Invariants.require(meeting.mostFlowsInASecond() <= FLOWS_A_SECOND_MAX,
                    meeting.mostFlowsInASecond() + " flows in a second");
            Invariants.require(meeting.alpha.extraSockets() <= KEPT_MAX,
                    meeting.alpha.extraSockets() + " sockets are left");
        });
        found.require();
    }

    @Test
    void portsThatCountAreGuessedWithFewPackets() {
        Simulation.run("search-guess", SEEDS, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_SEQUENTIAL,
                    NatBoxBehaviour.PORT_RESTRICTED);
            meeting.start();
            requireGuessed(meeting);

            network.run(SETTLING_NANOS);
            Invariants.require(meeting.alpha.extraSockets() <= KEPT_MAX, meeting.alpha.extraSockets() + " are left");
            Invariants.require(meeting.isDirect(), "not for long");
        });
    }

    @Test
    @Tag("long")
    void twoNatsThatCountAreBothGuessed() {
        Simulation.run("search-both", SEEDS, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_SEQUENTIAL,
                    NatBoxBehaviour.SYMMETRIC_SEQUENTIAL);
            meeting.start();

            requireGuessed(meeting);
        });
    }

    private static void requireGuessed(Meeting meeting) {
        Invariants.require(meeting.findsADirectPath(FIND_NANOS), "not found");
        Invariants.require(meeting.flows() <= GUESSING_FLOWS_MAX, meeting.flows() + " flows");
        requireSignalled(meeting);
    }

    @Test
    @Tag("long")
    void handshakesSearchWhereNoRelayServes() {
        SuccessRate found = new SuccessRate(FOUND_PERCENT_MIN);
        Simulation.run("search-handshake", SEEDS, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.PORT_RESTRICTED);
            meeting.relays.forEach(relay -> relay.relaying(RelaySettings.GUEST));
            meeting.start();

            if (!meeting.search(found)) {
                return;
            }
            network.run(SETTLING_NANOS);

            Invariants.require(meeting.mostFlowsInASecond() <= FLOWS_A_SECOND_MAX, meeting.mostFlowsInASecond()
                    + " flows in a second");
            Invariants.require(meeting.alpha.extraSockets() <= KEPT_MAX, "too many sockets are left");
            requireSignalled(meeting);
        });
        found.require();
    }

    private static void requireSignalled(Meeting meeting) {
        PathClass there = meeting.alpha.view(meeting.beta).pathClass();
        PathClass back = meeting.beta.view(meeting.alpha).pathClass();
        Invariants.require(there == PathClass.SIGNALING_THEN_DIRECT && back == there, there + " and " + back);
    }

    @Test
    @Tag("long")
    void randomPortsOnBothSidesStayRelayedAndCostNothing() {
        Simulation.run("search-hopeless", SEEDS, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.SYMMETRIC_RANDOM);
            meeting.start();

            Invariants.require(!meeting.findsADirectPath(FIND_NANOS), "a direct path where there can be none");

            Invariants.require(meeting.flows() <= GUESSING_FLOWS_MAX, meeting.flows() + " flows");
            Invariants.require(meeting.alpha.reaches(meeting.beta, SECOND), "no packet through the relay");
        });
    }

    @Test
    @Tag("long")
    void routerThatSuffersEndsTheSearch() {
        Simulation.run("search-suffers", SEEDS, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.PORT_RESTRICTED);
            // The search cannot succeed, so only the router can end it.
            meeting.boxOfAlpha.refuse(meeting.boxOfBeta.address());
            meeting.start();
            int before = meeting.boxOfBeta.flows();
            meeting.boxOfBeta.sufferAbove(before + SUFFERING_FLOWS);

            meeting.findsADirectPath(FIND_NANOS);

            PathCounters counters = meeting.counters(meeting.beta);
            Invariants.require(counters.searchesStopped() == 1, counters.toString());
            // The time in which three health probes are missed, at 200 flows a second.
            Invariants.require(meeting.boxOfBeta.flowsBegun() <= SUFFERING_FLOWS + 2 * FLOWS_A_SECOND_MAX,
                    meeting.boxOfBeta.flowsBegun() + " flows");
            network.run(2 * SETTLING_NANOS);
            Invariants.require(meeting.alpha.extraSockets() == 0, "sockets are left");
        });
    }

    @Test
    @Tag("long")
    void routerWithoutRoomForFurtherFlowsEndsTheSearch() {
        Simulation.run("search-full", SEEDS, network -> {
            NatBoxBehaviour small = NatBoxBehaviour.PORT_RESTRICTED.withFlowsMax(SMALL_TABLE);
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, small);
            meeting.boxOfAlpha.refuse(meeting.boxOfBeta.address());
            meeting.start();

            meeting.findsADirectPath(FIND_NANOS);

            Invariants.require(meeting.counters(meeting.beta).searchesStopped() == 1,
                    meeting.counters(meeting.beta).toString());
            Invariants.require(meeting.boxOfBeta.refused() <= 4 * FLOWS_A_SECOND_MAX,
                    meeting.boxOfBeta.refused() + " refused");
        });
    }

    @Test
    @Tag("long")
    void searchInVainIsMadeOnceAnHourAndAgainInAnotherNetwork() {
        Simulation.run("search-vain", 1, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.PORT_RESTRICTED);
            NatBox cafe = network.nat("box of a cafe", NatBoxBehaviour.SYMMETRIC_RANDOM);
            meeting.boxOfAlpha.refuse(meeting.boxOfBeta.address());
            cafe.refuse(meeting.boxOfBeta.address());
            meeting.start();

            Invariants.require(!meeting.findsADirectPath(1_800 * SECOND), "found");
            Invariants.require(meeting.counters(meeting.alpha).searches() == 1, "in half an hour "
                    + meeting.counters(meeting.alpha));

            meeting.alpha.roam(cafe.inside());
            meeting.alpha.reportAddresses();
            Invariants.require(!meeting.findsADirectPath(600 * SECOND), "found");
            Invariants.require(meeting.counters(meeting.alpha).searches() == 2, "elsewhere "
                    + meeting.counters(meeting.alpha));
        });
    }

    @Test
    @Tag("long")
    void whoMayNotUpgradeIsNotSearched() {
        Simulation.run("search-forbidden", 1, network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.PORT_RESTRICTED);
            meeting.start();
            meeting.beta.forbidSignals();

            Invariants.require(!meeting.findsADirectPath(FIND_NANOS), "found");
            Invariants.require(meeting.counters(meeting.alpha).searchFlows() == 0, "flows");
        });
    }

    @Test
    @Tag("long")
    void socketOfAPathThatIsGoneIsClosed() {
        SuccessRate found = new SuccessRate(FOUND_PERCENT_MIN);
        Simulation.run("search-gone", TestSeeds.of(2, 892419445), network -> {
            Meeting meeting = new Meeting(network, NatBoxBehaviour.SYMMETRIC_RANDOM, NatBoxBehaviour.PORT_RESTRICTED);
            meeting.start();
            if (!meeting.search(found)) {
                return;
            }
            network.run(300 * SECOND);
            Invariants.require(meeting.isDirect(), "a quiet path is kept");
            // One search in 257 hits the port that the NAT has given to the main socket.
            Endpoint.Direct path = (Endpoint.Direct) meeting.alpha.view(meeting.beta).endpoint();
            Invariants.require(meeting.alpha.extraSockets() >= 1 || path.isByOnePort(), "by its socket");

            meeting.boxOfAlpha.refuse(meeting.boxOfBeta.address());
            network.run(200 * SECOND);

            Invariants.require(meeting.alpha.extraSockets() == 0, meeting.alpha.extraSockets() + " sockets are left");
            Invariants.require(meeting.alpha.reaches(meeting.beta, SECOND), "no packet through the relay");
        });
        found.require();
    }
}
