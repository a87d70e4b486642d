package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.Counters;
import io.meshd.protocol.PathClass;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the class of a path tells which help it needed, and that the counters of classes and relays are exact.
 */
class MeshClassTest {
    private static final int SEEDS = 5;

    /** Requires this class at both ends after 15 s with traffic. */
    private static void classes(String name, Consumer<RelayedMesh> change, PathClass expected) {
        Simulation.run("class-" + name, SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 2);
            change.accept(mesh);
            mesh.start();
            mesh.flow(10 * SECOND);
            network.run(15 * SECOND);
            assertThat(mesh.alpha.view(mesh.gamma).pathClass()).isEqualTo(expected);
            assertThat(mesh.gamma.view(mesh.alpha).pathClass()).isEqualTo(expected);
        });
    }

    private static void behind(SimulatedHost host, RelayedMesh mesh, NatBoxBehaviour behaviour) {
        host.roam(mesh.network.nat("router-" + host.name, behaviour).inside());
    }

    @Test
    @Tag("long")
    void addressesFromSeedsAndRecordsAreDirect() {
        classes("seed", mesh -> mesh.alpha.seed(mesh.gamma), PathClass.DIRECT);
        classes("record", _ -> {}, PathClass.DIRECT);
    }

    @Test
    @Tag("long")
    void hostThatEverybodyReachesIsDirectWhoeverCallsFirst() {
        classes("one-open", mesh -> behind(mesh.gamma, mesh, NatBoxBehaviour.PORT_RESTRICTED), PathClass.DIRECT);
        classes("one-hard", mesh -> behind(mesh.gamma, mesh, NatBoxBehaviour.SYMMETRIC_RANDOM), PathClass.DIRECT);
    }

    @Test
    @Tag("long")
    void punchThroughTwoNatsIsCalledSoOnBothSides() {
        Consumer<RelayedMesh> gamma = mesh -> behind(mesh.gamma, mesh, NatBoxBehaviour.PORT_RESTRICTED);
        classes("punch", gamma.andThen(mesh -> behind(mesh.alpha, mesh, NatBoxBehaviour.PORT_RESTRICTED)),
                PathClass.SIGNALING_THEN_DIRECT);
        // The host behind the symmetric NAT is heard at a port that no signal contained.
        classes("punch-restricted", mesh -> {
            behind(mesh.gamma, mesh, NatBoxBehaviour.SYMMETRIC_RANDOM);
            behind(mesh.alpha, mesh, NatBoxBehaviour.ADDRESS_RESTRICTED);
        }, PathClass.SIGNALING_THEN_DIRECT);
    }

    @Test
    @Tag("long")
    void whatARelayCarriesIsCalledSo() {
        classes("relay", mesh -> mesh.network.cut(mesh.alpha, mesh.gamma), PathClass.RELAY);
    }

    @Test
    @Tag("long")
    void transitionsAreCountedOnceEach() {
        Simulation.run("class-transitions", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 2);
            mesh.start();
            mesh.flow(70 * SECOND);
            network.run(10 * SECOND);
            transitions(mesh, 0, 0);
            network.cut(mesh.alpha, mesh.gamma);
            network.run(10 * SECOND);
            transitions(mesh, 1, 0);
            network.mend(mesh.alpha, mesh.gamma);
            network.run(15 * SECOND);
            transitions(mesh, 1, 1);
            network.cut(mesh.alpha, mesh.gamma);
            network.run(10 * SECOND);
            transitions(mesh, 2, 1);
            network.mend(mesh.alpha, mesh.gamma);
            network.run(20 * SECOND);
            transitions(mesh, 2, 2);
        });
    }

    private static void transitions(RelayedMesh mesh, long fallbacks, long upgrades) {
        for (SimulatedHost host : new SimulatedHost[]{mesh.alpha, mesh.gamma}) {
            Counters counters = host.node().counters();
            assertThat(counters.fallbackTransitions()).as(host.name).isEqualTo(fallbacks);
            assertThat(counters.upgradeTransitions()).as(host.name).isEqualTo(upgrades);
        }
    }

    @Test
    @Tag("long")
    void relayUsageCountsEachInnerPacketOnce() {
        Simulation.run("class-usage", SEEDS, network -> {
            RelayedMesh mesh = new RelayedMesh(network, 2);
            mesh.start();
            for (int i = 0; i < 40; i++) {
                mesh.alpha.send(mesh.gamma);
                network.run(100 * MILLI);
            }
            // This packet is too large for the path. It is sent in fragments, but counts as one.
            mesh.alpha.send(mesh.gamma, mesh.gamma.overlay(false), 1_420);
            // The relay in use fails. Until that is detected, copies go to the other relay.
            mesh.relayInUse(mesh.alpha, mesh.gamma).crash();
            for (int i = 0; i < 20; i++) {
                mesh.alpha.send(mesh.gamma);
                network.run(100 * MILLI);
            }
            assertThat(mesh.alpha.node().counters().relayUsage()).isEqualTo(61);
            assertThat(mesh.alpha.node().counters().packetsSent()).isEqualTo(61);
        });
    }
}
