package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.DropReason;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that small packets are sent again on paths that lose some. */
@Tag("slow")
class MeshRepeatTest {
    private static final LinkConditions GOOD = LinkConditions.CLEAN.withDelay(10 * MILLI, 8 * MILLI);

    /** Sends packets in both directions at regular intervals. */
    private static List<SentPacket> talk(SimulatedNetwork network, int packets, long everyNanos) {
        List<SimulatedHost> hosts = network.hosts();
        List<SentPacket> sent = new ArrayList<>();
        for (int i = 0; i < packets; i++) {
            sent.add(hosts.get(i % 2).send(hosts.get(1 - i % 2)));
            network.run(everyNanos);
        }
        network.run(SECOND);
        return sent;
    }

    private static long repeated(SimulatedNetwork network) {
        return network.hosts().stream().mapToLong(host -> host.node().counters().packetsRepeated()).sum();
    }

    @Test
    void nothingIsRepeatedOnACleanPath() {
        Simulation.run("repeat-clean", 2, network -> {
            network.conditions(GOOD);
            network.settledMesh(2);

            talk(network, 4_000, 10 * MILLI);

            assertThat(repeated(network)).isZero();
        });
    }

    @Test
    @Tag("long")
    void lostPacketsArriveAFewMillisecondsLater() {
        Simulation.run("repeat-loss", 2, network -> {
            network.conditions(GOOD.withLoss(0.02));
            network.settledMesh(2);
            talk(network, 1_000, 20 * MILLI);

            List<SentPacket> sent = talk(network, 4_000, 20 * MILLI);

            assertThat(sent.stream().filter(packet -> !packet.hasArrived()).count()).isLessThan(8);
            assertThat(sent.stream().filter(packet -> packet.hasArrived() && packet.tookNanos() > 35 * MILLI))
                    .isEmpty();
            for (SimulatedHost host : network.hosts()) {
                assertThat(host.node().counters().drops(DropReason.DUPLICATE)).isPositive();
                assertThat(host.node().counters().drops(DropReason.REPLAY)).isZero();
            }
        });
    }

    @Test
    @Tag("long")
    void copiesEndAfterTheLossHasEnded() {
        Simulation.run("repeat-end", 2, network -> {
            network.settledMesh(2);
            network.conditions(GOOD.withLoss(0.05));
            talk(network, 2_000, 20 * MILLI);
            assertThat(repeated(network)).isPositive();

            network.conditions(GOOD);
            network.run(610 * SECOND);
            long before = repeated(network);
            talk(network, 2_000, 20 * MILLI);

            assertThat(repeated(network)).isEqualTo(before);
        });
    }

    @Test
    void fastFlowsAreNotRepeated() {
        Simulation.run("repeat-fast", 2, network -> {
            network.settledMesh(2);
            network.conditions(GOOD.withLoss(0.02));

            talk(network, 5_000, MILLI / 2);

            // Only the first packets, when the flow is not yet known to be fast.
            assertThat(repeated(network)).isLessThan(200);
        });
    }

    @Test
    void hostsRepeatNothingWhenThatIsTurnedOff() {
        Simulation.run("repeat-off", 2, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            network.conditions(GOOD.withLoss(0.05));
            talk(network, 500, 20 * MILLI);
            hosts.get(0).repeats(false);
            long before = hosts.get(0).node().counters().packetsRepeated();
            assertThat(before).isPositive();

            talk(network, 2_000, 20 * MILLI);

            assertThat(hosts.get(0).node().counters().packetsRepeated()).isEqualTo(before);
            assertThat(hosts.get(1).node().counters().packetsRepeated()).isGreaterThan(500);
        });
    }
}
