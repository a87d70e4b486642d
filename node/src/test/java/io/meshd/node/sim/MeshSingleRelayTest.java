package io.meshd.node.sim;

import io.meshd.protocol.PathClass;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The only relay of a mesh crashes, or cannot serve all members at once. */
@Tag("slow")
@Tag("long")
@Tag("nightly")
class MeshSingleRelayTest {
    private static final int HOSTS = 48;
    private static final int PAIRS = 60;

    static LongStream seeds() {
        return TestSeeds.of(1);
    }

    @Test
    void idleMembersBehindSymmetricNatsLeaveTheRelayToHostsWithPackets() {
        SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(1));
        Office office = new Office(network, HOSTS,
                site -> site % 3 == 2 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE).fill();
        network.run(5 * 60 * SECOND);
        long before = bytes(office);

        network.run(5 * 60 * SECOND);

        long bytes = bytes(office) - before;
        assertThat(bytes * 288 / 1e6 / office.members.size()).as("MB a day").isLessThan(25);
        assertThat(network.firstDoubt()).isNull();
        assertThat(office.connectNanos(office.unconnected().subList(0, 6), 30 * SECOND))
                .allMatch(nanos -> nanos < SECOND);
    }

    /** The relay is the only public host, so no host behind a symmetric NAT can learn its kind. */
    @ParameterizedTest
    @MethodSource("seeds")
    void hostsBehindSymmetricNatsGetDirectPathsAndOutliveTheRelay(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, HOSTS,
                site -> site % 3 == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE).fill();
        network.run(11 * 60 * SECOND);

        SimulatedHost hard = office.members.get(15);
        SimulatedHost easy = office.members.getLast();
        exchange(network, easy, hard, 30);
        assertThat(easy.view(hard).pathClass()).isEqualTo(PathClass.SIGNALING_THEN_DIRECT);

        office.relay.crash();
        assertThat(office.connectNanos(office.unconnected().subList(0, 20), 30 * SECOND))
                .allMatch(nanos -> nanos < 10 * SECOND);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aPathThatASearchHasFoundIsFoundAgainAfterTheRouterRestarts(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, 13, site -> site == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE)
                .fill();
        SimulatedHost hard = office.members.get(3);
        SimulatedHost easy = office.members.getLast();

        SuccessRate.assertMostly(80, () -> {
            for (int restarts = 0; restarts < 2; restarts++) {
                exchange(network, easy, hard, 90);
                assertThat(easy.view(hard).pathClass()).as("after %d restarts", restarts)
                        .isEqualTo(PathClass.SIGNALING_THEN_DIRECT);
                Objects.requireNonNull(hard.segment().gateway).restart();
            }
        });
    }

    /** Linux does that after a collision with another flow, which need not be that of a member. */
    @ParameterizedTest
    @MethodSource("seeds")
    void theStandbyRelayFindsAllMembersThoughItsRouterMovesNewFlows(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, 28, site -> site >= 4 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE);
        office.found();
        office.members.subList(3, 15).forEach(office::join);
        network.run(60 * SECOND);
        Objects.requireNonNull(office.administrator.segment().gateway).movePorts();
        List<SimulatedHost> hard = office.members.subList(15, 26);

        hard.forEach(office::join);

        network.await(5 * 60 * SECOND, "direct paths", () -> hard.stream()
                .allMatch(host -> office.administrator.view(host).pathClass() == PathClass.SIGNALING_THEN_DIRECT));
        network.run(5 * 60 * SECOND);
        office.relay.crash();
        assertThat(office.connectNanos(hard.stream().map(host -> new Office.Pair(office.members.get(8), host)).toList(),
                30 * SECOND)).allMatch(nanos -> nanos < 10 * SECOND);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void theStandbyRelayReachesIdleConeHostsThoughItsRouterMovesNewFlows(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, 32, site -> site == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE);
        office.found();
        office.members.subList(0, 15).forEach(office::join);
        network.run(60 * SECOND);
        Objects.requireNonNull(office.administrator.segment().gateway).movePorts();
        List<SimulatedHost> late = office.members.subList(15, 30);

        late.forEach(office::join);

        network.await(3 * 60 * SECOND, "direct paths", () -> late.stream()
                .allMatch(host -> office.administrator.view(host).pathClass().compareTo(PathClass.RELAY) < 0));
        network.run(5 * 60 * SECOND);
        office.relay.crash();
        assertThat(office.connectNanos(late.stream().map(host -> new Office.Pair(office.members.get(4), host)).toList(),
                30 * SECOND)).allMatch(nanos -> nanos < 10 * SECOND);
    }

    /** Each of them could find every member behind a cone NAT by a search, but keeps only eight sockets. */
    @Test
    void idleMembersThatKnowTheirSymmetricNatDoNotSearchWithoutEnd() {
        SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(1));
        Office office = new Office(network, 36, site -> site % 3 == 2 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE);
        office.members.getFirst().roam(network.internet());
        office.fill();
        network.run(5 * 60 * SECOND);
        long before = searches(office);

        // By then, the sessions that the joins opened have expired.
        network.run(6 * 60 * SECOND);
        long bytesBefore = bytes(office);
        network.run(5 * 60 * SECOND);

        assertThat(before).isLessThan(50);
        assertThat(searches(office) - before).isLessThan(5);
        assertThat((bytes(office) - bytesBefore) * 288 / 1e6 / office.members.size()).as("MB a day").isLessThan(25);
    }

    private static long bytes(Office office) {
        return office.members.stream().mapToLong(SimulatedHost::bytes).sum();
    }

    private static long searches(Office office) {
        return office.members.stream().mapToLong(host -> host.node().inspection().pathCounters().searches()).sum();
    }

    /** A host keeps only eight of the sockets that its port searches have found. */
    @ParameterizedTest
    @MethodSource("seeds")
    void furtherSearchesDoNotCostThePathToTheStandbyRelay(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed, false);
        Office office = new Office(network, 21, site -> site == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE)
                .fill();
        SimulatedHost hard = office.members.get(3);
        network.await(600 * SECOND, "a path to the standby relay",
                () -> hard.view(office.administrator).pathClass() == PathClass.SIGNALING_THEN_DIRECT);
        network.run(30 * SECOND);
        office.relay.crash();

        for (SimulatedHost easy : office.members.subList(7, 19)) {
            for (int second = 0; second < 20; second++) {
                exchange(network, easy, hard, 1);
                assertThat(hard.view(office.administrator).pathClass()).isLessThan(PathClass.RELAY);
            }
        }
    }

    /** The receiver is idle, so it does not know yet that its path through the marked relay has failed. */
    @ParameterizedTest
    @MethodSource("seeds")
    void aPairThatUsedTheRelayBeforeItsCrashGetsTheStandbyRelay(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, 36, site -> site == 1 || site == 2
                ? NatBoxBehaviour.SYMMETRIC_RANDOM
                : Office.CONE).fill();
        network.run(5 * 60 * SECOND);
        List<Office.Pair> pairs = IntStream.range(3, 7)
                .mapToObj(i -> new Office.Pair(office.members.get(i), office.members.get(i + 4))).toList();
        assertThat(office.connectNanos(pairs, 30 * SECOND)).allMatch(nanos -> nanos < SECOND);
        network.run(20 * SECOND);

        office.relay.crash();

        assertThat(office.connectNanos(pairs, 30 * SECOND)).allMatch(nanos -> nanos < 3 * SECOND);
    }

    /** The standby relay serves 32 hosts, which is too few for all that have lately exchanged a packet. */
    @ParameterizedTest
    @MethodSource("seeds")
    void morePairsConnectThanTheStandbyRelayCanServe(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, HOSTS,
                site -> site % 3 == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE).fill();
        network.run(5 * 60 * SECOND);
        List<Office.Pair> pairs = office.unconnected();
        assertThat(office.connectNanos(pairs.subList(0, 25), 30 * SECOND)).allMatch(nanos -> nanos < 10 * SECOND);
        network.run(2 * SECOND);

        office.relay.crash();
        network.run(8 * SECOND);

        assertThat(office.connectNanos(pairs.subList(25, 45), 30 * SECOND)).allMatch(nanos -> nanos < 3 * SECOND);
        // The standby relay is now nearly full, so some of these pairs need a port search, which can fail.
        List<Office.Pair> more = pairs.stream().skip(45)
                .filter(pair -> isCone(office, pair.from()) || isCone(office, pair.to())).limit(27).toList();
        SuccessRate.assertMostly(80, () -> assertThat(office.connectNanos(more, 30 * SECOND))
                .filteredOn(nanos -> nanos > 20 * SECOND).hasSizeLessThanOrEqualTo(2));
    }

    private static boolean isCone(Office office, SimulatedHost member) {
        return (office.members.indexOf(member) + 1) / 4 % 3 != 1;
    }

    /** Hosts behind symmetric NATs lack sessions with their neighbours in the order of keys, which pass signals on. */
    @ParameterizedTest
    @MethodSource("seeds")
    void hostsBehindConeNatsConnectWithoutAnyAdministrator(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, HOSTS,
                site -> site % 3 == 1 ? NatBoxBehaviour.SYMMETRIC_RANDOM : Office.CONE).fill();
        network.run(12 * 60 * SECOND);

        office.relay.crash();
        office.administrator.crash();

        List<Office.Pair> pairs = office.unconnected().stream()
                .filter(pair -> isCone(office, pair.from()) && isCone(office, pair.to())).limit(PAIRS).toList();
        assertThat(office.connectNanos(pairs, 30 * SECOND)).allMatch(nanos -> nanos < 10 * SECOND);
    }

    /** Meanwhile another member relays between the two, and the marked relay cannot serve that host. */
    @Test
    void theRelayReturnsToADirectPathSoonAfterEachFailure() {
        SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(1));
        Office office = new Office(network, 8, _ -> Office.CONE).fill();
        SimulatedHost member = office.members.getLast();
        for (int failure = 0; failure < 4; failure++) {
            network.cut(member, office.relay);
            exchange(network, member, office.relay, 8);
            assertThat(office.relay.view(member).pathClass()).isEqualTo(PathClass.RELAY);
            network.mend(member, office.relay);
            exchange(network, member, office.relay, 20);
            assertThat(office.relay.view(member).pathClass()).as("after failure %d", failure)
                    .isEqualTo(PathClass.DIRECT);
        }
    }

    private static void exchange(SimulatedNetwork network, SimulatedHost one, SimulatedHost other, int seconds) {
        for (int i = 0; i < 5 * seconds; i++) {
            one.send(other);
            other.send(one);
            network.run(SECOND / 5);
        }
    }

    /** All members would do so at once, and take processor time from the connections that people wait for. */
    @Test
    void idleMembersOpenSessionsWithEachOtherOnlyIfTheRelayStaysAway() {
        SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(1));
        Office office = new Office(network, HOSTS, _ -> Office.CONE).fill();
        network.run(60 * SECOND);
        int unconnected = office.unconnected().size();

        office.relay.crash();
        network.run(100 * SECOND);
        assertThat(office.unconnected()).hasSizeGreaterThan(unconnected * 9 / 10);

        network.run(4 * 60 * SECOND);
        assertThat(office.unconnected()).isEmpty();
    }

    /** The office is so large that idle members keep few sessions. */
    @ParameterizedTest
    @MethodSource("seeds")
    void membersThatNeverHadASessionConnect(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed);
        Office office = new Office(network, HOSTS, _ -> Office.CONE).fill();
        network.run(12 * 60 * SECOND);

        // The other administrator has a session with everybody too, and most meshes have only one.
        office.relay.crash();
        office.administrator.crash();

        List<Long> nanos = office.connectNanos(office.unconnected().subList(0, PAIRS), 30 * SECOND).stream().sorted()
                .toList();
        assertThat(nanos.get(PAIRS / 2)).as("the median").isLessThan(SECOND);
        assertThat(nanos.getLast()).as("the longest time").isLessThan(10 * SECOND);
    }
}
