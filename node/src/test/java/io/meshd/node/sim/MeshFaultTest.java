package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.testing.TestSeeds;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that a fault costs only the input that caused it, then the peer that causes many, and no other peer. */
class MeshFaultTest {
    /** Simulates a defect in the handling of echoes: this host throws an exception at each echo reply of one peer. */
    private static SimulatedHost brittle(List<SimulatedHost> hosts) {
        SimulatedHost alpha = hosts.get(0);
        SimulatedHost beta = hosts.get(1);
        alpha.mayFail();
        alpha.failAtEchoesOf(beta.key);
        return alpha;
    }

    private static List<SimulatedHost> mesh(SimulatedNetwork network) {
        List<SimulatedHost> hosts = network.mesh(3);
        network.formMesh(10 * SECOND);
        return hosts;
    }

    @Test
    void exceptionCostsTheFrameThatCausedIt() {
        SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(1));
        List<SimulatedHost> hosts = mesh(network);
        SimulatedHost alpha = brittle(hosts);
        SimulatedHost beta = hosts.get(1);
        alpha.ping(beta);
        network.run(SECOND);

        assertThat(alpha.faults()).singleElement()
                .satisfies(fault -> assertThat(fault.from()).isEqualTo(beta.key.tunnelKey()));
        SentPacket there = alpha.send(beta);
        SentPacket back = beta.send(alpha);
        network.run(SECOND);
        assertThat(there.hasArrived()).isTrue();
        assertThat(back.hasArrived()).isTrue();
    }

    @Test
    void peerThatCausesManyIsNotHeardForAWhileAndOthersAre() {
        SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(2));
        List<SimulatedHost> hosts = mesh(network);
        SimulatedHost alpha = brittle(hosts);
        SimulatedHost beta = hosts.get(1);
        SimulatedHost gamma = hosts.get(2);
        for (int i = 0; i < 20; i++) {
            beta.turn(node -> node.echo(beta.clockNanos(), alpha.key, 1, 1, Bytes.EMPTY));
            alpha.turn(node -> node.echo(alpha.clockNanos(), beta.key, 1, 1, Bytes.EMPTY));
            network.run(50 * MILLI);
        }
        assertThat(alpha.faults()).hasSize(8);
        assertThat(alpha.hasSession(beta)).isFalse();

        SentPacket fromGamma = gamma.send(alpha);
        SentPacket fromBeta = beta.send(alpha);
        network.run(SECOND);
        assertThat(fromGamma.hasArrived()).isTrue();
        assertThat(fromBeta.hasArrived()).isFalse();

        alpha.failAtEchoesOf(null);
        network.run(70 * SECOND);
        network.await(30 * SECOND, "beta is heard again", () -> beta.reaches(alpha, 100 * MILLI));
        assertThat(alpha.faults()).extracting(fault -> fault.cause().getMessage()).containsOnly("a defect");
    }

    @Test
    void nodeThatWasReplacedIsReachedWithinASecond() {
        SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(3));
        List<SimulatedHost> hosts = mesh(network);
        SimulatedHost alpha = hosts.get(0);
        SimulatedHost gamma = hosts.get(2);
        network.run(10 * SECOND);
        alpha.replaceNode();

        long tookNanos = network.await(SECOND, "packets reach it again", () -> gamma.reaches(alpha, 20 * MILLI));
        assertThat(tookNanos).isLessThan(SECOND);
    }
}
