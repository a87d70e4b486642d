package io.meshd.node.sim;

import io.meshd.node.NeighbourView;
import io.meshd.node.PingView;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/** Tests that idle nodes know round trip and loss to each other. */
@Tag("slow")
class MeshPingTimesTest {
    private static List<PingView> pings(SimulatedNetwork network) {
        return network.hosts().stream().flatMap(host -> host.node().neighbours(host.clockNanos()).stream())
                .map(NeighbourView::pings).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5})
    void bothEndsOfEachPathNoticeAnotherDelayWithinAMinute(int size) {
        Simulation.run("ping-times", 2, network -> {
            network.settledMesh(size);
            network.run(120 * SECOND);

            network.conditions(LinkConditions.CLEAN.withDelay(40 * MILLI, 0));
            network.run(60 * SECOND);

            assertThat(pings(network)).hasSize(size * (size - 1)).allSatisfy(one -> {
                assertThat(one.lastRttMillis()).isCloseTo(80, within(2.0));
                assertThat(one.lost()).isZero();
            });
        });
    }

    @Test
    void lossIsThatOfBothDirections() {
        Simulation.run("ping-loss", 1, network -> {
            network.settledMesh(3);
            network.conditions(LinkConditions.CLEAN.withLoss(0.05));

            network.run(1_800 * SECOND);

            List<PingView> all = pings(network);
            assertThat((double) all.stream().mapToLong(PingView::lost).sum()
                    / (double) all.stream().mapToLong(PingView::sent).sum()).isBetween(0.05, 0.15);
        });
    }
}
