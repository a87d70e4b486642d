package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.NeighbourView;
import io.meshd.protocol.Endpoint;
import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two hosts behind routers that take packets of strangers for themselves, and remember them. No other host can help. */
class MeshMasqueradeTest {
    private static final long MEETING_NANOS = 10 * SECOND;

    @ParameterizedTest
    @ValueSource(longs = {0, 1_000, 8_000, 100_000})
    void hostsMeetWhicheverBeginsFirst(long laterMillis) {
        Simulation.run("masquerade-" + laterMillis, 4, network -> {
            network.conditions(LinkConditions.CLEAN.withDelay(20 * MILLI, 5 * MILLI));
            NatBox left = router(network, "left");
            NatBox right = router(network, "right");
            SimulatedHost first = network.host("first", left.inside());
            SimulatedHost second = network.host("second", right.inside());
            network.trustAll();
            first.seed(second.key, new InetSocketAddress(right.address(), SimulatedHost.PORT));
            second.seed(first.key, new InetSocketAddress(left.address(), SimulatedHost.PORT));
            first.start();
            network.run(laterMillis * MILLI);
            second.start();

            network.await(MEETING_NANOS, "both meet", () -> first.hasSession(second) && second.hasSession(first));
        });
    }

    /** Both pairs of agreed ports may work, and each host may choose another one. */
    @Test
    @Tag("long")
    void idleHostsKeepThePathThatTheyHaveFound() {
        Simulation.run("masquerade-idle", 12, network -> {
            network.conditions(LinkConditions.CLEAN.withDelay(20 * MILLI, 5 * MILLI));
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            NatBox left = router(network, "left");
            mesh.alpha.roam(left.inside());
            mesh.gamma.roam(router(network, "right").inside());
            mesh.start();
            network.run(300 * SECOND);
            left.renumber();
            network.await(300 * SECOND, "the relay", () -> mesh.isRelayed(mesh.alpha, mesh.gamma));
            network.await(60 * SECOND, "a direct path",
                    () -> !mesh.isRelayed(mesh.alpha, mesh.gamma) && !mesh.isRelayed(mesh.gamma, mesh.alpha));

            for (int second = 0; second < 300; second++) {
                network.run(SECOND);
                for (NeighbourView view : List.of(mesh.alpha.view(mesh.gamma), mesh.gamma.view(mesh.alpha))) {
                    assertThat(view.endpoint()).as(() -> view.decisions().toString())
                            .isInstanceOf(Endpoint.Direct.class);
                }
            }
        });
    }

    /** The router gives that member another port than the relay, as a symmetric NAT would. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void hostsMeetThoughAPublicMemberHasSentFirst(boolean toBoth) {
        Simulation.run("masquerade-member-first-" + toBoth, 6, network -> {
            SimulatedHost office = network.host("office");
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            NatBox left = router(network, "left");
            NatBox right = router(network, "right");
            mesh.alpha.roam(left.inside());
            mesh.gamma.roam(right.inside());
            office.seed(mesh.relays.getFirst());
            office.seed(mesh.alpha.key, new InetSocketAddress(left.address(), SimulatedHost.PORT));
            if (toBoth) {
                office.seed(mesh.gamma.key, new InetSocketAddress(right.address(), SimulatedHost.PORT));
            }
            List.of(mesh.relays.getFirst(), office).forEach(SimulatedHost::start);
            network.run(2 * SECOND);
            mesh.alpha.start();
            network.run(20 * SECOND);
            assertThat(mesh.alpha.node().inspection().ownEndpoints().publicEndpoints(network.nowNanos())).hasSize(2);
            mesh.gamma.start();
            network.await(30 * SECOND, "the mesh", network::isWhole);

            mesh.flow(90 * SECOND);

            network.await(90 * SECOND, "a direct path",
                    () -> mesh.alpha.view(mesh.gamma).endpoint() instanceof Endpoint.Direct
                            && mesh.gamma.view(mesh.alpha).endpoint() instanceof Endpoint.Direct);
        });
    }

    private static NatBox router(SimulatedNetwork network, String name) {
        NatBoxBehaviour linux = NatBoxBehaviour.PORT_RESTRICTED
                .with(NatBoxBehaviour.Dependence.ENDPOINT_INDEPENDENT, NatBoxBehaviour.Ports.PRESERVED);
        NatBox box = network.nat(name, linux, network.internet());
        box.takeStrangers();
        return box;
    }
}
