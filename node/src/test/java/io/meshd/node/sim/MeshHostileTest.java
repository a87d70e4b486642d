package io.meshd.node.sim;

import static io.meshd.node.sim.HostileScenario.ACT_NANOS;
import static io.meshd.node.sim.HostileScenario.requireRest;
import static io.meshd.node.sim.HostileScenario.run;
import static io.meshd.node.sim.HostileScenario.settle;
import static io.meshd.node.sim.HostileScenario.start;
import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Checks that a trusted peer cannot make a node fail or grow, or interrupt the others, whatever it sends. */
@Isolated("measures memory")
@Tag("long")
class MeshHostileTest {
    @Test
    void everyKindOfFrameIsSaid() {
        SimulatedNetwork network = new SimulatedNetwork(TestSeeds.varied(1));
        HostileFrames frames = new HostileFrames(network.random, Identity.generate(network.random), network.mesh(2));
        assertThat(Set.<Class<?>>copyOf(frames.kinds())).as("kinds that HostileFrames makes")
                .isEqualTo(records(Frame.class).collect(Collectors.toSet()));
        for (Class<? extends Frame> kind : frames.kinds()) {
            for (int i = 0; i < 50; i++) {
                byte[] packet = frames.encode(List.of(frames.of(kind)));
                assertThat(FrameCodec.decode(packet, 0, packet.length)).as(kind.getSimpleName()).isInstanceOfSatisfying(
                        Decoded.Message.class,
                        message -> assertThat((List<?>) message.value()).singleElement().isInstanceOf(kind));
            }
        }
    }

    private static Stream<Class<?>> records(Class<?> type) {
        return type.isRecord()
                ? Stream.of(type)
                : Stream.of(type.getPermittedSubclasses()).flatMap(MeshHostileTest::records);
    }

    @Test
    void memberThatSaysAnythingDisturbsNobodyElse() {
        run("member", network -> {
            HostileMember mallory = settle(network);
            BackgroundTraffic talk = BackgroundTraffic.of(network, ACT_NANOS);
            mallory.act(ACT_NANOS);
            network.run(ACT_NANOS + 2 * SECOND);
            talk.require(0.99, 500 * MILLI);
            requireRest(network);
        });
    }

    @Test
    void oddOuterHeadersAreNoFault() {
        run("headers", network -> {
            HostileMember mallory = settle(network);
            BoundaryValues any = new BoundaryValues(network.random.split());
            network.wiretap(datagram -> {
                if (any.rarely(4) && !datagram.to().equals(mallory.line.at)) {
                    Datagram odd = new Datagram(mallory.source(), datagram.to(), datagram.payload(),
                            any.between(0, 255));
                    // The forged datagram arrives before the genuine one, or much later.
                    network.in(any.flag() ? MILLI : network.random.nextLong(20 * SECOND), () -> network.hosts().stream()
                            .filter(host -> host.addresses().contains(odd.to())).forEach(host -> host.arrive(odd)));
                }
            });
            mallory.forgeHeaders();
            BackgroundTraffic talk = BackgroundTraffic.of(network, ACT_NANOS);
            mallory.act(ACT_NANOS);
            network.run(ACT_NANOS);
            network.wiretap(_ -> {});
            network.run(20 * SECOND);
            talk.require(0.5, SECOND);
            requireRest(network);
        });
    }

    @Test
    void relayThatDoesAnythingWithWhatItCarriesStopsNobodyForLong() {
        run("relay", network -> {
            List<SimulatedHost> hosts = network.mesh(3);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            SimulatedHost gamma = hosts.get(2);
            HostileMember mallory = new HostileMember(network, "198.18.9.9", hosts);
            beta.relaying(RelayedMesh.SERVING);
            alpha.relayBy(beta);
            gamma.relayBy(beta);
            network.cut(alpha, gamma);
            hosts.forEach(host -> host.seed(beta));
            start(network, mallory);
            mallory.misuseRelaying();
            mallory.act(ACT_NANOS);
            BackgroundTraffic talk = BackgroundTraffic.of(network, ACT_NANOS);
            network.run(ACT_NANOS);
            mallory.line.trick(mallory.line::carry);
            // Only one of the three pairs needs the relay.
            talk.require(0.66, 500 * MILLI);
            requireRest(network);
        });
    }

    @Test
    void routerAndServersThatLieMisleadNobody() {
        run("router", network -> {
            List<SimulatedHost> hosts = network.mesh(3);
            HostileNetwork liar = new HostileNetwork(network, hosts);
            hosts.forEach(host -> host.discoverLan(true));
            network.formMesh(20 * SECOND);
            BackgroundTraffic talk = BackgroundTraffic.of(network, ACT_NANOS);
            liar.act(ACT_NANOS);
            network.run(ACT_NANOS + 2 * SECOND);
            talk.require(0.9, 500 * MILLI);
            liar.end();
            requireRest(network);
        });
    }
}
