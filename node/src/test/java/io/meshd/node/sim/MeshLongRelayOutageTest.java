package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.PathClass;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The only public host stays away, so nobody sees the main port of a host behind a symmetric NAT from outside. */
@Tag("slow")
@Tag("long")
@Tag("nightly")
class MeshLongRelayOutageTest {
    private static final int HOSTS = 36;
    /** Members at the two sites with symmetric NATs, and at one with a cone NAT. */
    private static final int HARD = 3;
    private static final int OTHER_HARD = 8;
    private static final int EASY = 20;

    static LongStream seeds() {
        return TestSeeds.of(1);
    }

    private static Office withoutRelay(SimulatedNetwork network) {
        Office office = new Office(network, HOSTS,
                site -> site == 1 || site == 2 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE).fill();
        network.run(5 * 60 * SECOND);
        office.relay.crash();
        return office;
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aHostThatRestartsIsReachedFromOtherSites(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = withoutRelay(network);
        network.run(60 * SECOND);
        SimulatedHost restarted = office.members.get(HARD);

        restarted.replaceNode();
        network.run(5 * SECOND);

        assertConnect(office, new Office.Pair(office.members.get(EASY), restarted),
                new Office.Pair(office.members.get(OTHER_HARD), restarted));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aHostThatWasOffReachesOtherSites(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = withoutRelay(network);
        SimulatedHost laptop = office.members.get(HARD);
        laptop.crash();
        network.run(8 * 60 * SECOND);

        laptop.start();
        network.run(5 * SECOND);

        assertConnect(office, new Office.Pair(laptop, office.members.get(EASY)),
                new Office.Pair(laptop, office.members.get(OTHER_HARD)));
    }

    /** Such a mesh has no standby relay. The public host is often its only administrator. */
    @ParameterizedTest
    @MethodSource("seeds")
    void idleHostsOfASmallMeshOutliveTheRelayAndRestartInTurn(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, 15, site -> site == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE)
                .fill();
        network.run(5 * 60 * SECOND);
        List<SimulatedHost> site = office.members.subList(HARD, HARD + 4);
        SimulatedHost easy = office.members.getLast();

        office.relay.crash();
        office.administrator.crash();
        assertConnect(office, new Office.Pair(easy, site.getFirst()));

        for (SimulatedHost host : site) {
            network.run(2 * 60 * SECOND);
            host.replaceNode();
        }
        network.run(60 * SECOND);
        assertConnect(office, new Office.Pair(easy, site.getFirst()), new Office.Pair(site.getLast(), easy));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void twoSymmetricSitesOfASmallMeshMeetAtTheAdministrator(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, 16, site -> site % 2 == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE)
                .fill();
        network.run(5 * 60 * SECOND);

        office.relay.crash();

        List<Long> nanos = office.connectNanos(IntStream.range(HARD, HARD + 3)
                .mapToObj(i -> new Office.Pair(office.members.get(i), office.members.get(i + 8))).toList(),
                30 * SECOND);
        SuccessRate.assertMostly(90, () -> assertThat(nanos).allMatch(one -> one < 10 * SECOND));
    }

    /** By then, the administrator's neighbours try to open sessions with all hosts behind symmetric NATs. */
    @ParameterizedTest
    @MethodSource("seeds")
    void threeHostsThatRestartAtOnceShareTheRoomInTheAdministratorsNat(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = withoutRelay(network);
        network.run(200 * SECOND);
        List<SimulatedHost> restarted = List.of(office.members.get(HARD), office.members.get(HARD + 1),
                office.members.get(OTHER_HARD));

        restarted.forEach(SimulatedHost::replaceNode);
        network.run(5 * SECOND);

        List<Long> nanos = office.connectNanos(
                restarted.stream().map(host -> new Office.Pair(office.members.get(EASY), host)).toList(), 70 * SECOND)
                .stream().sorted().toList();
        SuccessRate.assertMostly(80, () -> {
            assertThat(nanos.get(1)).as("the median").isLessThan(15 * SECOND);
            assertThat(nanos.getLast()).as("the longest time").isLessThan(60 * SECOND);
        });
    }

    private static void assertConnect(Office office, Office.Pair... pairs) {
        List<Long> nanos = office.connectNanos(List.of(pairs), 70 * SECOND);
        SuccessRate.assertMostly(80, () -> assertThat(nanos).allMatch(one -> one < 15 * SECOND));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aPairStillGetsADirectPathAfterTenMinutes(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = withoutRelay(network);
        network.run(10 * 60 * SECOND);
        SimulatedHost hard = office.members.get(HARD);
        SimulatedHost easy = office.members.get(EASY);

        for (int i = 0; i < 5 * 60; i++) {
            hard.send(easy);
            easy.send(hard);
            network.run(SECOND / 5);
        }

        SuccessRate.assertMostly(80,
                () -> assertThat(easy.view(hard).pathClass()).isEqualTo(PathClass.SIGNALING_THEN_DIRECT));
    }
}
