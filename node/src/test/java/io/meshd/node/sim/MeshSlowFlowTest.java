package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keys and pings: the node collects their counts seldom, and still watches their path. */
class MeshSlowFlowTest {
    private static final long SECONDS = 20;

    @Test
    void singlePacketsWakeTheNodeTenTimesASecond() {
        Simulation.run("slow-flow-wakes", 3, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            SimulatedHost alpha = hosts.get(0);
            long before = alpha.timeouts();
            network.run(SECONDS * SECOND);
            long idle = alpha.timeouts() - before;

            SimulatedFlow flow = SimulatedFlow.between(network, alpha, hosts.get(1), SECONDS * SECOND, 50 * MILLI);
            network.run((SECONDS + 1) * SECOND);

            assertThat(flow.lost()).isZero();
            assertThat(alpha.timeouts() - before - 2 * idle).isLessThan(11 * SECONDS);
        });
    }

    /** An answer that has arrived, but is not collected yet, must not count as silence. */
    @ParameterizedTest
    @ValueSource(longs = {1, 55, 70, 150})
    @Tag("long")
    void answeredPacketsCauseNoProbes(long delayMillis) {
        Simulation.run("slow-flow-probes", 3, network -> {
            network.conditions(LinkConditions.CLEAN.withDelay(delayMillis * MILLI, 0));
            List<SimulatedHost> hosts = network.settledMesh(2);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            Runnable ping = () -> {
                alpha.send(beta);
                network.in(delayMillis * MILLI, () -> beta.send(alpha));
            };
            ping.run();
            network.run(SECONDS * SECOND);
            long before = alpha.node().inspection().pathCounters().probesSent();

            for (int i = 0; i < 50; i++) {
                ping.run();
                network.in(60 * MILLI, ping);
                network.run(610 * MILLI);
            }

            assertThat(alpha.node().inspection().pathCounters().probesSent() - before).isLessThan(5);
        });
    }

    @Test
    @Tag("long")
    void cutPathIsLeftWithinHalfASecond() {
        Simulation.run("slow-flow-cut", 10, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            mesh.start();
            SimulatedFlow flow = SimulatedFlow.between(network, mesh.alpha, mesh.gamma, SECONDS * SECOND, 50 * MILLI);
            network.run(10 * SECOND);

            network.cut(mesh.alpha, mesh.gamma);
            network.run(11 * SECOND);

            assertThat(flow.longestGapNanos()).isBetween(100 * MILLI, 500 * MILLI);
        });
    }
}
