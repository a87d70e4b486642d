package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.PathClass;
import io.meshd.testing.SuccessRate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks in random networks with NATs that all hosts can communicate that have a possible path, directly where that is
 * possible. There are few seeds by default: {@code -Dmeshd.runs=N} runs more networks, in about a second
 * each.
 */
class MeshNatTest {
    /** A direct path must be found if it takes no more than this. */
    private static final TraversalMethod DIRECT = TraversalMethod.PUNCH;
    private static final int SEEDS = 6;
    private static final long SETTLING_NANOS = 60 * SECOND;
    private static final long CHANGE_NANOS = 30 * SECOND;
    private static final long TRAFFIC_NANOS = 10 * SECOND;
    /** Time for rounds of signals, the search, and earlier searches of others with the same hosts. */
    private static final long SEARCH_NANOS = 180 * SECOND;
    /** At most one search in 20 may fail. By chance, one in 80 is expected to fail. */
    private static final int FOUND_PERCENT_MIN = 95;
    /** So many networks have about 100 pairs to search. */
    private static final int SEARCH_SEEDS = 60;

    @Test
    @Tag("long")
    void whoCanTalkDoes() {
        Simulation.run("nat", SEEDS, network -> {
            start(network, new RandomTopology(network).settle());
            network.run(SETTLING_NANOS);

            requireWhatIsPossible(network);
        });
    }

    @Test
    @Tag("long")
    void hostsThatRoamAndBoxesThatRestartAreFoundAgain() {
        Simulation.run("nat-change", SEEDS / 3, network -> {
            RandomTopology topology = new RandomTopology(network);
            List<SimulatedHost> hosts = topology.settle();
            start(network, hosts);
            network.run(CHANGE_NANOS);

            SimulatedHost roamer = hosts.get(1 + network.random.nextInt(hosts.size() - 1));
            roamer.roam(topology.place());
            if (network.random.nextBoolean()) {
                roamer.reportAddresses();
            }
            network.run(network.random.nextLong(5 * SECOND));
            NatBox box = hosts.getLast().segment().gateway;
            if (box != null) {
                box.restart();
            }
            network.run(CHANGE_NANOS);
            // If the kernel did not report the new address, it does so in the end.
            roamer.reportAddresses();
            network.run(SETTLING_NANOS);

            requireWhatIsPossible(network);
        });
    }

    /** On a busy relay, the last signals come late, and their answers already take the new path. */
    @Test
    @Tag("long")
    void punchedPathKeepsItsClassWhenSignalsComeByIt() {
        Simulation.run("nat-late-signals", 12, network -> {
            SimulatedHost relay = network.host("relay");
            SimulatedHost beta = network.host("beta", network.nat("rb", NatBoxBehaviour.PORT_RESTRICTED).inside());
            SimulatedHost gamma = network.host("gamma", network.nat("rg", NatBoxBehaviour.PORT_RESTRICTED).inside());
            network.trustAll();
            RelayedMesh.serve(relay, beta, gamma);
            network.hosts().forEach(SimulatedHost::start);
            SimulatedFlow.between(network, beta, gamma, 3 * SECOND, 50 * MILLI);
            for (int i = 0; i < 10; i++) {
                SimulatedHost busy = network.hosts().get(network.random.nextInt(3));
                network.in(i * 100L * MILLI, () -> busy.pause(network.random.nextLong(200 * MILLI)));
            }

            network.run(4 * SECOND);

            assertThat(List.of(beta.view(gamma).pathClass(), gamma.view(beta).pathClass()))
                    .containsOnly(PathClass.SIGNALING_THEN_DIRECT);
        });
    }

    /** All its other peers see it by IPv6, so none of them could tell it the port that its NAT uses now. */
    @Test
    void overloadedHostsPunchHolesOnlyForPackets() {
        Simulation.run("nat-overload", 4, network -> {
            SimulatedHost seed = network.host("seed");
            List<SimulatedHost> slow = Stream.of("alpha", "beta").map(name -> network.host(name,
                    network.nat("home of " + name, NatBoxBehaviour.PORT_RESTRICTED, network.internet()).inside()))
                    .toList();
            network.trustAll();
            for (SimulatedHost host : slow) {
                host.seed(seed);
                host.delayTimers(400 * MILLI);
                host.start();
            }
            network.run(10 * SECOND);
            seed.start();
            network.run(60 * SECOND);

            assertThat(slow).allSatisfy(host -> {
                assertThat(host.node().inspection().isOverloaded()).isTrue();
                assertThat(host.node().inspection().pathCounters().signalsSent()).isZero();
            });
            assertThat(slow.getFirst().reaches(slow.getLast(), 5 * SECOND)).isTrue();
        });
    }

    @Test
    @Tag("long")
    void dualHostWhoseBoxRestartsIsFoundByOneWithIPv4Only() {
        Simulation.run("nat-dual", 4, network -> {
            SimulatedHost seed = network.dualHost("seed");
            NatBox box = network.nat("home", NatBoxBehaviour.PORT_RESTRICTED.withV6(NatBoxBehaviour.V6.FIREWALL),
                    network.internet());
            SimulatedHost dual = network.dualHost("dual", box.inside());
            SimulatedHost plain = network.host("plain",
                    network.nat("other", NatBoxBehaviour.PORT_RESTRICTED, network.internet()).inside());
            network.trustAll();
            List.of(dual, plain).forEach(host -> host.seed(seed));
            start(network, network.hosts());
            network.run(SETTLING_NANOS);
            requireWhatIsPossible(network);

            box.restart();
            network.run(SETTLING_NANOS);
            requireWhatIsPossible(network);
        });
    }

    /**
     * Checks the success of port searches. Two observers must have detected the hard NAT, and a search needs a third
     * peer outside to check the router's health. Without these peers there is no search. A host that has used up its
     * searches, perhaps for others, need not search again. By chance, one search in 80 misses the right port.
     */
    @Test
    @Tag("long")
    @Tag("nightly")
    void whoKnowsThatItsNatIsHardIsSearched() {
        SuccessRate found = new SuccessRate(FOUND_PERCENT_MIN);
        Simulation.run("nat-search", SEARCH_SEEDS, network -> {
            start(network, new RandomTopology(network).settleWithHardNat());
            network.run(SETTLING_NANOS);
            for (SimulatedHost hard : network.hosts()) {
                for (SimulatedHost easy : network.hosts()) {
                    boolean wasRested = searches(hard) == 0 && searches(easy) == 0;
                    if (isToSearch(hard, easy) && (wasRested || hasSearched(hard, easy) || hasSearched(easy, hard))) {

                        String story = find(network, hard, easy);
                        found.add(network.seed, story == null, String.valueOf(story));
                    }
                }
            }
        });
        found.require();
    }

    private static long searches(SimulatedHost host) {
        return host.node().inspection().pathCounters().searches();
    }

    private static boolean hasSearched(SimulatedHost from, SimulatedHost to) {
        return from.view(to).decisions().stream().anyMatch(decision -> decision.reason().startsWith("port search"));
    }

    private static boolean isToSearch(SimulatedHost hard, SimulatedHost easy) {
        boolean isBySearch = hard != easy && Oracle.direct(hard, easy) == TraversalMethod.SEARCH;
        return isBySearch && mapping(hard).isDependent() && mapping(easy) == MappingBehaviour.ENDPOINT_INDEPENDENT;
    }

    private static MappingBehaviour mapping(SimulatedHost host) {
        return host.node().inspection().ownEndpoints().mapping();
    }

    /** Returns the report of a search that failed; null when there is a direct path. */
    private static @Nullable String find(SimulatedNetwork network, SimulatedHost hard, SimulatedHost easy) {
        for (long end = network.nowNanos() + SEARCH_NANOS; network.nowNanos() < end; network.run(SECOND)) {
            hard.send(easy);
            easy.send(hard);
            if (hard.view(easy).endpoint() instanceof Endpoint.Direct
                    && easy.view(hard).endpoint() instanceof Endpoint.Direct) {
                return null;
            }
        }
        return hard + " (" + hard.segment() + ") did not find " + easy + " (" + easy.segment() + "): "
                + hard.view(easy).decisions() + " and " + easy.view(hard).decisions()
                + hard.node().inspection().pathCounters() + easy.node().inspection().pathCounters();
    }

    private static void start(SimulatedNetwork network, List<SimulatedHost> hosts) {
        network.conditions(LinkConditions.CLEAN.withDelay(20 * MILLI, 10 * MILLI));
        hosts.forEach(host -> network.in(network.random.nextLong(2 * SECOND), host::start));
    }

    /** Sends a packet each way between all pairs that can communicate, then checks the paths. */
    private static void requireWhatIsPossible(SimulatedNetwork network) {
        List<SentPacket> sentPackets = new ArrayList<>();
        for (SimulatedHost from : network.hosts()) {
            for (SimulatedHost to : network.hosts()) {
                if (from != to && canTalk(network, from, to)) {
                    sentPackets.add(from.send(to));
                }
            }
        }
        network.run(TRAFFIC_NANOS);
        for (SentPacket sentPacket : sentPackets) {
            TraversalMethod effort = Oracle.direct(sentPacket.from, sentPacket.to);
            String pair = sentPacket.from + " (" + sentPacket.from.segment() + ") to " + sentPacket.to + " ("
                    + sentPacket.to.segment() + "), for which a direct path takes " + effort;
            Invariants.require(sentPacket.hasArrived(), "no packet from " + pair);
            Invariants.require(!effort.within(DIRECT)
                    || sentPacket.from.view(sentPacket.to).endpoint() instanceof Endpoint.Direct,
                    "no direct path from " + pair + ": " + sentPacket.from.view(sentPacket.to).decisions());
        }
    }

    /**
     * Returns whether two hosts can learn of each other and have a possible path. Hosts that no third peer introduces
     * do not count, because these simulations do not use local discovery.
     */
    private static boolean canTalk(SimulatedNetwork network, SimulatedHost from, SimulatedHost to) {
        List<SimulatedHost> hosts = network.hosts();
        // All hosts know the first one from the start. The mesh introduces all hosts that it reaches.
        return Oracle.isReached(from, hosts, DIRECT) && Oracle.isReached(to, hosts, DIRECT)
                && Oracle.connects(from, to, DIRECT, hosts);
    }
}
