package io.meshd.node.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Small examples of what {@link Crowd} measures. */
@Tag("slow")
@Tag("long")
class CrowdTest {
    private final SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(1));

    @Test
    void allAreBackSoonAfterTheRestartOfASlowSeed() {
        Crowd crowd = new Crowd(network, Crowd.Layout.OFFICE, 40);
        crowd.startAll();
        assertThat(crowd.secondsUntilWhole(30)).isLessThan(30);

        crowd.seedProcessor.speed(0.1);
        crowd.restartSeed();

        assertThat(crowd.secondsUntilWhole(100)).isLessThan(100);
    }

    @Test
    void theMembersFindEachOtherIfTheSeedStaysOffAfterAPowerCut() {
        Crowd crowd = new Crowd(network, Crowd.Layout.OFFICE, 20);
        network.hosts().forEach(host -> host.discoverLan(false));
        crowd.startAll();
        assertThat(crowd.secondsUntilWhole(30)).isLessThan(30);

        crowd.startAll();
        crowd.seed.crash();

        network.await(60 * SimulatedNetwork.SECOND, "only the seed is missing",
                () -> network.hosts().stream().allMatch(host -> host == crowd.seed || crowd.missing(host) == 1));
    }

    @Test
    void hostsBehindNatsReachEachOtherAtOnceWithoutPreparedSessions() {
        Crowd crowd = new Crowd(network, Crowd.Layout.HOMES, 20);
        crowd.startAll();
        network.await(30 * SimulatedNetwork.SECOND, "all are members",
                () -> network.hosts().stream().allMatch(host -> crowd.missing(host) == 0));
        SimulatedHost from = network.hosts().getLast();

        List<SentPacket> packets = network.hosts().stream().filter(to -> to != from && !from.hasSession(to))
                .map(from::send).toList();

        assertThat(packets).isNotEmpty();
        long tookNanos = network.await(3 * SimulatedNetwork.SECOND, "all arrive",
                () -> packets.stream().allMatch(SentPacket::hasArrived));
        // Up to nineteen handshakes and hole punches begin at once.
        SuccessRate.assertMostly(90, () -> assertThat(tookNanos).isLessThanOrEqualTo(SimulatedNetwork.SECOND));
    }
}
