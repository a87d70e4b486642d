package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.Endpoint;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A router keeps sending a host's packets the wrong way, for as long as the host sends them from the same port. */
class MeshStaleNatTest {
    private static final long BACK_NANOS = 10 * SECOND;
    /** Longer than the timeout of the router for flows that were answered. */
    private static final long FORGOTTEN_NANOS = 300 * SECOND;

    @Test
    @Tag("long")
    void hostIsBackSoonAndThenReturnsToItsUsualPort() {
        Simulation.run("nat-stale", 4, network -> {
            SimulatedHost server = network.host("server");
            NatBox box = network.nat("home", NatBoxBehaviour.PORT_RESTRICTED, network.internet());
            SimulatedHost home = network.host("home", box.inside());
            SimulatedHost second = network.host("second");
            connect(network, home, server, second);

            box.keepStaleFlows();
            awaitPackets(network, home, server);
            awaitPackets(network, home, second);
            assertThat(socket(home, server)).isPositive();

            flow(network, home, server, FORGOTTEN_NANOS);
            assertThat(socket(home, server)).isEqualTo(Endpoint.ONE_PORT);
            flow(network, home, server, FORGOTTEN_NANOS);
            assertThat(socket(home, server)).isEqualTo(Endpoint.ONE_PORT);
            assertThat(home.extraSockets()).isZero();
        });
    }

    @Test
    void hostThatBeganBeforeItsRouterIsFoundWhenTheRouterIsReady() {
        Simulation.run("nat-early", 4, network -> {
            SimulatedHost server = network.host("server");
            NatBox box = network.nat("home", NatBoxBehaviour.PORT_RESTRICTED, network.internet());
            SimulatedHost home = network.host("home", box.inside());
            network.trustAll();
            home.seed(server);
            server.start();
            home.start();
            for (int i = 0; i < 100; i++) {
                box.keepStaleFlows();
                network.run(SECOND / 2);
                box.keepStaleFlows();
            }

            network.await(BACK_NANOS, "home finds the server", () -> home.hasSession(server));
        });
    }

    /** Tries cost the router memory, so there must be few when a peer is simply off. */
    @Test
    @Tag("long")
    void peerThatIsOffIsTriedRarelyWhileOthersAnswer() {
        Simulation.run("nat-off", 2, network -> {
            SimulatedHost server = network.host("server");
            NatBox box = network.nat("home", NatBoxBehaviour.PORT_RESTRICTED, network.internet());
            SimulatedHost home = network.host("home", box.inside());
            SimulatedHost off = network.host("off");
            connect(network, home, server, off);

            off.crash();
            flow(network, home, off, 120 * SECOND);
            box.countFlows();
            flow(network, home, off, 600 * SECOND);
            assertThat(box.flowsBegun()).isLessThan(30);
            assertThat(home.extraSockets()).isLessThan(3);
        });
    }

    private static void connect(SimulatedNetwork network, SimulatedHost home, SimulatedHost... others) {
        network.conditions(LinkConditions.CLEAN.withDelay(20 * MILLI, 5 * MILLI));
        network.trustAll();
        for (SimulatedHost other : others) {
            home.seed(other);
            other.start();
        }
        home.start();
        for (SimulatedHost other : others) {
            awaitPackets(network, home, other);
            assertThat(socket(home, other)).isEqualTo(Endpoint.ONE_PORT);
        }
        flow(network, home, others[0], 20 * SECOND);
    }

    private static int socket(SimulatedHost from, SimulatedHost to) {
        return from.view(to).endpoint() instanceof Endpoint.Direct direct ? direct.socket() : -1;
    }

    /** Sends packets in both directions until they arrive. */
    private static void awaitPackets(SimulatedNetwork network, SimulatedHost from, SimulatedHost to) {
        long end = network.nowNanos() + BACK_NANOS;
        boolean arrives = false;
        while (!arrives && network.nowNanos() < end) {
            SentPacket there = from.send(to);
            SentPacket back = to.send(from);
            network.run(SECOND / 4);
            arrives = there.hasArrived() && back.hasArrived();
        }
        Invariants.require(arrives, "no packets between " + from + " and " + to + ": " + from.view(to).decisions());
    }

    private static void flow(SimulatedNetwork network, SimulatedHost from, SimulatedHost to, long forNanos) {
        for (long end = network.nowNanos() + forNanos; network.nowNanos() < end; network.run(SECOND / 2)) {
            from.send(to);
            to.send(from);
        }
    }
}
