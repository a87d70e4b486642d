package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.HostState;
import io.meshd.node.OffloadView;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Endpoint;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks nodes beside the WireGuard of their kernels, which has the same keys and can carry their packets. */
class MeshOffloadTest {
    private static final int SEEDS = 10;
    private static final int KERNEL_PORT = 51_822;
    private static final long LOOK_NANOS = 50 * MILLI;

    private static OffloadView view(SimulatedHost from, SimulatedHost to) {
        return from.node().offloadable(from.clockNanos()).stream()
                .filter(view -> to.key.tunnelKey().equals(view.grant().tunnelKey()))
                .findFirst().orElseThrow();
    }

    private static void carry(SimulatedHost from, SimulatedHost to, boolean received) {
        from.turn(node -> node.carried(from.clockNanos(), to.key.tunnelKey(), true, received));
    }

    private static void carryByKernel(RelayedMesh mesh) {
        mesh.alpha.tellHost(state -> state.withKernel(new HostState.Kernel(KERNEL_PORT, null, Set.of())));
        mesh.gamma.tellHost(state -> state.withKernel(new HostState.Kernel(KERNEL_PORT, null, Set.of())));
    }

    @Test
    @Tag("long")
    void nodeTakesPacketsBackWhenTheStraightPathFails() {
        Simulation.run("offload-cut", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            mesh.start();
            carryByKernel(mesh);
            network.run(2 * SECOND);
            assertThat(view(mesh.alpha, mesh.gamma).endpoint()).isNotNull();
            mesh.alpha.tellHost(state -> state.withKernel(
                    new HostState.Kernel(KERNEL_PORT, null, Set.of(mesh.gamma.key.tunnelKey()))));
            for (long at = 0; at < 5 * SECOND; at += LOOK_NANOS) {
                carry(mesh.alpha, mesh.gamma, true);
                network.run(LOOK_NANOS);
            }
            assertThat(mesh.alpha.offloadDoubts()).isZero();

            network.cut(mesh.alpha, mesh.gamma);
            long cutNanos = network.nowNanos();
            while (mesh.alpha.offloadDoubts() == 0 && network.nowNanos() - cutNanos < SECOND) {
                carry(mesh.alpha, mesh.gamma, false);
                network.run(LOOK_NANOS);
            }

            assertThat(network.nowNanos() - cutNanos).isLessThanOrEqualTo(400 * MILLI);
            assertThat(view(mesh.alpha, mesh.gamma).isDoubted()).isTrue();
        });
    }

    @Test
    @Tag("long")
    void nodeSaysWhenThePeerSendsToItAgain() {
        Simulation.run("offload-return", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            mesh.start();
            carryByKernel(mesh);
            network.run(2 * SECOND);
            mesh.alpha.tellHost(state -> state.withKernel(
                    new HostState.Kernel(KERNEL_PORT, null, Set.of(mesh.gamma.key.tunnelKey()))));
            network.run(SECOND);
            assertThat(mesh.alpha.offloadDoubts()).isZero();

            mesh.gamma.send(mesh.alpha);
            network.run(100 * MILLI);

            assertThat(mesh.alpha.offloadDoubts()).isPositive();
        });
    }

    /** After a reload to a port that is one lower, the kernel has the port at which peers know the node. */
    @Test
    @Tag("long")
    void handshakesAvoidAFormerPortThatTheKernelHasNow() {
        Simulation.run("offload-port", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            InetSocketAddress lower = mesh.alpha.addresses().getFirst();
            InetSocketAddress former = new InetSocketAddress(lower.getAddress(), KERNEL_PORT);
            mesh.alpha.move(List.of(former));
            mesh.start();
            network.await(10 * SECOND, "the direct path",
                    () -> new Endpoint.Direct(former).equals(mesh.gamma.view(mesh.alpha).endpoint()));
            List<Datagram> initiations = new ArrayList<>();
            network.attach(former, datagram -> {
                byte[] payload = datagram.payload().toArray();
                if (DatagramKind.of(payload, 0, payload.length) == DatagramKind.INITIATION) {
                    initiations.add(datagram);
                }
            });
            mesh.alpha.move(List.of(lower));
            carryByKernel(mesh);
            network.run(15 * SECOND);
            initiations.clear();

            // Sessions are renewed after two minutes.
            network.run(130 * SECOND);
            mesh.gamma.crash();
            network.run(SECOND);
            mesh.gamma.start();
            network.await(10 * SECOND, "the mesh", network::isWhole);

            assertThat(initiations).isEmpty();
        });
    }
}
