package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An office whose daemons lack processor time. */
@Tag("slow")
@Tag("long")
class BusyOfficeTest {
    private static final int HOSTS = 32;
    private static final int AT_ONCE = 3;
    /** How long {@code join} waits for a session with the inviter. It sends a ping each second. */
    private static final int JOIN_SECONDS = 20;
    private static final double RELAY_SPEED = 0.05;

    static LongStream seeds() {
        return TestSeeds.of(1);
    }

    /** All daemons share two cores, and three hosts join at a time. */
    @ParameterizedTest
    @MethodSource("seeds")
    void eachNewcomerReachesItsInviterWhileJoinWaits(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, HOSTS, _ -> Office.CONE);
        SimulatedProcessor cores = new SimulatedProcessor(network, 2);
        network.hosts().forEach(host -> host.runIn(node -> new SimulatedDaemon(network, host, node, cores)));
        office.found();

        for (int i = 0; i < office.members.size(); i += AT_ONCE) {
            List<SimulatedHost> waiting = new ArrayList<>(office.members.subList(i, i + AT_ONCE));
            waiting.forEach(office::join);
            for (int second = 0; second < JOIN_SECONDS && !waiting.isEmpty(); second++) {
                waiting.forEach(host -> host.ping(office.administrator));
                network.run(SECOND);
                waiting.removeIf(host -> host.hasSession(office.administrator));
            }
            assertThat(waiting).as("the hosts whose join fails").isEmpty();
        }
    }

    /** Without these paths, hosts behind symmetric NATs would be cut off when the relay crashes. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("nightly")
    void aStandbyRelayFindsTheDirectPathsThatItHadNoTimeFor(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed, false);
        Office office = new Office(network, 36, site -> site % 3 == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE);
        SimulatedHost standby = office.administrator;
        SimulatedProcessor core = new SimulatedProcessor(network, 1);
        standby.runIn(node -> new SimulatedDaemon(network, standby, node, core));
        core.speed(0.03);
        office.fill();
        network.run(240 * SECOND);

        core.speed(1);
        network.run(300 * SECOND);

        SuccessRate.assertMostly(90, () -> assertThat(office.members)
                .filteredOn(member -> standby.view(member).pathClass().compareTo(PathClass.RELAY) >= 0)
                .as("the members without a direct path to the standby relay").isEmpty());
    }

    /** At rest, the relay needs less than half of its twentieth of a core. Its return brings it much more work. */
    @ParameterizedTest
    @MethodSource("seeds")
    void aSlowRelayCatchesUpAfterItsCrash(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, 21, site -> site % 3 == 2 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE);
        SimulatedProcessor core = new SimulatedProcessor(network, 1);
        office.relay.runIn(node -> new SimulatedDaemon(network, office.relay, node, core));
        office.fill();
        network.run(40 * SECOND);
        office.relay.crash();
        network.run(90 * SECOND);

        core.speed(RELAY_SPEED);
        office.relay.start();
        talk(network, office, 360);

        assertAtRest(network, office, core);
    }

    /** For two minutes, the relay has far less time than it needs at rest. Its members repeat all that it is late for. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("nightly")
    void aStarvedRelayCatchesUp(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed, false);
        Office office = new Office(network, 50, site -> site % 3 == 2 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE);
        SimulatedProcessor core = new SimulatedProcessor(network, 1);
        office.relay.runIn(node -> new SimulatedDaemon(network, office.relay, node, core));
        office.fill();
        talk(network, office, 90);

        core.speed(RELAY_SPEED / 20);
        talk(network, office, 120);
        core.speed(RELAY_SPEED);
        talk(network, office, 150);

        assertAtRest(network, office, core);
    }

    private static void assertAtRest(SimulatedNetwork network, Office office, SimulatedProcessor core) {
        long usedNanos = core.usedNanos();
        List<SentPacket> sent = talk(network, office, 60);

        assertThat((core.usedNanos() - usedNanos) / RELAY_SPEED / (60 * SECOND)).as("the relay's load").isLessThan(0.8);
        assertThat(office.members).allMatch(member -> member.view(office.relay).pathClass() != PathClass.NONE
                && member.view(office.relay).pathClass() != PathClass.RELAY);
        assertThat(sent).allMatch(SentPacket::hasArrived);
    }

    /** All daemons share two slow cores, which for four minutes have too little time even for their handshakes. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("nightly")
    void aHundredHostsCatchUpAfterAnOverload(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed, false);
        Office office = new Office(network, 100, _ -> Office.CONE);
        SimulatedProcessor cores = new SimulatedProcessor(network, 2);
        network.hosts().forEach(host -> host.runIn(node -> new SimulatedDaemon(network, host, node, cores)));
        cores.speed(20);
        office.fill();
        network.run(60 * SECOND);

        cores.speed(0.06);
        network.run(240 * SECOND);
        cores.speed(0.3);
        network.run(180 * SECOND);

        assertThat(network.hosts()).noneMatch(host -> host.node().inspection().isOverloaded());
        assertThat(office.members).allMatch(host -> office.members.stream()
                .allMatch(other -> other == host || host.view(other).state() == MemberState.ALIVE));
    }

    /** Lets the hosts behind the symmetric NAT exchange a packet a second with those of two other sites. */
    private static List<SentPacket> talk(SimulatedNetwork network, Office office, int seconds) {
        List<SentPacket> sent = new ArrayList<>();
        for (int second = 0; second < seconds; second++) {
            for (int i = 0; i < 8; i++) {
                SimulatedHost symmetric = office.members.get(7 + i % 4);
                SimulatedHost other = office.members.get(11 + i);
                sent.add(symmetric.send(other));
                sent.add(other.send(symmetric));
            }
            network.run(SECOND);
        }
        return sent;
    }
}
