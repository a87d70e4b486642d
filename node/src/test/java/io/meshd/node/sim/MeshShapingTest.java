package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests what becomes of the packets that wait for a full line. */
class MeshShapingTest {
    /** Sends until a rising delay has made the first host slow down, and returns a burst that then waits. */
    private static List<SentPacket> backlog(SimulatedNetwork network) {
        List<SimulatedHost> hosts = network.settledMesh(2);
        SimulatedHost to = hosts.getLast();
        Supplier<SentPacket> send = () -> hosts.getFirst().send(to, to.overlay(false), 1_280);
        for (int i = 0; i < 500; i++) {
            network.conditions(LinkConditions.CLEAN.withDelay(MILLI + i * MILLI / 10, 0));
            var _ = send.get();
            network.run(2 * MILLI);
        }
        List<SentPacket> burst = Stream.generate(send).limit(100).toList();
        network.run(100 * MILLI);
        assertThat(burst.getLast().hasArrived()).isFalse();
        return burst;
    }

    @Test
    void theyLeaveThoughNoFurtherPacketComes() {
        Simulation.run("shaping-rest", 2, network -> {
            List<SentPacket> burst = backlog(network);
            network.run(3 * SECOND);
            assertThat(burst).allMatch(SentPacket::hasArrived);
        });
    }

    @Test
    void aPeerThatIsNoLongerTrustedDoesNotGetThem() {
        Simulation.run("shaping-untrust", 2, network -> {
            List<SentPacket> burst = backlog(network);
            network.hosts().getFirst().untrust(network.hosts().getLast());
            network.run(3 * SECOND);
            assertThat(burst.getLast().hasArrived()).isFalse();
        });
    }
}
