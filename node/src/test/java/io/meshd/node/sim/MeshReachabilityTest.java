package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.nat.CandidateKind;
import io.meshd.nat.observed.OwnEndpoint;
import io.meshd.nat.stun.StunAttribute;
import io.meshd.nat.stun.StunCodec;
import io.meshd.nat.stun.StunMessage;
import io.meshd.nat.stun.StunServerView;
import io.meshd.nat.stun.TransactionId;
import io.meshd.node.core.StunCounters;
import io.meshd.protocol.MappingBehaviour;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that nodes learn their endpoints from each other and announce them. */
class MeshReachabilityTest {
    /** Moves a host behind its own router. */
    private static NatBox moveBehind(SimulatedNetwork network, SimulatedHost host, NatBoxBehaviour behaviour) {
        NatBox box = network.nat("router", behaviour);
        host.roam(box.inside());
        return box;
    }

    /** Starts three hosts, the last of them behind a router. It knows the addresses of the other two. */
    private static NatBox startWithLastBehind(SimulatedNetwork network, NatBoxBehaviour behaviour) {
        List<SimulatedHost> hosts = network.mesh(3);
        NatBox box = moveBehind(network, hosts.get(2), behaviour);
        hosts.subList(0, 2).forEach(hosts.get(2)::seed);
        hosts.get(1).seed(hosts.get(0));
        hosts.forEach(SimulatedHost::start);
        return box;
    }

    private static List<InetSocketAddress> publicEndpoints(SimulatedHost host) {
        return host.node().inspection().ownEndpoints().publicEndpoints(host.clockNanos()).stream()
                .map(OwnEndpoint::endpoint)
                .toList();
    }

    private static HostPort place(SimulatedHost host) {
        InetSocketAddress at = host.addresses().getFirst();
        return new HostPort(IpAddress.of(at.getAddress()).toString(), at.getPort());
    }

    @Test
    void hostsWithoutNatSeeEachOtherWhereTheyAre() {
        Simulation.run("reachability-flat", 3, network -> {
            List<SimulatedHost> hosts = network.mesh(3);
            network.formMesh(10 * SECOND);
            SimulatedHost alpha = hosts.getFirst();
            long sequence = alpha.node().ownRecord().sequence();
            network.run(120 * SECOND);
            for (SimulatedHost host : hosts) {
                assertThat(publicEndpoints(host)).isEqualTo(host.addresses());
                assertThat(host.node().inspection().ownEndpoints().mapping()).isEqualTo(MappingBehaviour.NONE);
            }
            assertThat(alpha.node().ownRecord().sequence()).as("nothing new to tell").isEqualTo(sequence);
            assertThat(alpha.node().inspection().stunCounters()).isEqualTo(new StunCounters(0, 0, 0, 0, 0));
        });
    }

    @Test
    void hostBehindANatKnowsWhereItsPeersSeeIt() {
        Simulation.run("reachability-nat", 3, network -> {
            NatBox router = startWithLastBehind(network, NatBoxBehaviour.PORT_RESTRICTED);
            SimulatedHost alpha = network.hosts().getFirst();
            SimulatedHost gamma = network.hosts().get(2);
            network.await(20 * SECOND, "whole", network::isWhole);
            network.run(10 * SECOND);

            assertThat(publicEndpoints(gamma)).hasSize(1)
                    .allMatch(outside -> outside.getAddress().equals(router.address()));
            assertThat(gamma.node().inspection().ownEndpoints().mapping())
                    .isEqualTo(MappingBehaviour.ENDPOINT_INDEPENDENT);
            assertThat(gamma.node().ownRecord().endpoints()).as("what a NAT gave is told in signals")
                    .isEqualTo(gamma.addresses());
            network.await(20 * SECOND, "whole", network::isWhole);
            assertThat(alpha.view(gamma).record()).isEqualTo(gamma.node().ownRecord());
            assertThat(alpha.node().inspection().ownEndpoints().mapping()).isEqualTo(MappingBehaviour.NONE);
            long sequence = gamma.node().ownRecord().sequence();
            network.run(600 * SECOND);
            assertThat(gamma.node().ownRecord().sequence()).as("nothing new to tell").isEqualTo(sequence);
        });
    }

    @Test
    void addressWhereNobodyCanBeCalledIsNamedInNoSignal() {
        Simulation.run("reachability-odd", 3, network -> {
            List<SimulatedHost> hosts = network.mesh(3);
            network.formMesh(10 * SECOND);
            SimulatedHost alpha = hosts.getFirst();

            alpha.tellHost(state -> state.withEndpoints(
                    List.of(new InetSocketAddress("0.0.0.1", 0), alpha.addresses().getFirst())));
            network.cut(alpha, hosts.get(2));
            network.run(20 * SECOND);

            assertThat(alpha.node().inspection().ownEndpoints().all(alpha.clockNanos())).hasSizeGreaterThan(1);
        });
    }

    @Test
    void whatANatGivesForOnePeerAloneIsNotTold() {
        Simulation.run("reachability-symmetric", 3, network -> {
            NatBox router = startWithLastBehind(network, NatBoxBehaviour.SYMMETRIC_RANDOM);
            SimulatedHost gamma = network.hosts().get(2);
            network.run(40 * SECOND);
            assertThat(gamma.node().inspection().ownEndpoints().mapping())
                    .isEqualTo(MappingBehaviour.ADDRESS_AND_PORT_DEPENDENT);
            assertThat(gamma.node().ownRecord().endpoints()).isEqualTo(gamma.addresses());
            assertThat(publicEndpoints(gamma)).hasSizeGreaterThanOrEqualTo(2).allMatch(
                    seen -> seen.getAddress().equals(router.address()));
        });
    }

    @Test
    void peersAnswerStunOnceThereIsASession() {
        Simulation.run("reachability-stun", 3, network -> {
            List<SimulatedHost> hosts = network.mesh(2);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            NatBox router = moveBehind(network, beta, NatBoxBehaviour.PORT_RESTRICTED);
            alpha.start();
            beta.start();
            beta.stunServers(List.of(place(alpha)));
            network.run(2 * SECOND);
            assertThat(alpha.node().inspection().stunCounters().answered()).isZero();
            assertThat(alpha.node().inspection().stunCounters().refused()).isPositive();
            assertThat(publicEndpoints(beta)).isEmpty();

            beta.seed(alpha);
            network.await(10 * SECOND, "session", () -> beta.hasSession(alpha));
            network.await(20 * SECOND, "answer", () -> alpha.node().inspection().stunCounters().answered() > 0);
            network.run(SECOND);
            assertThat(beta.node().inspection().stunCounters().heard()).isEqualTo(1);
            assertThat(publicEndpoints(beta)).hasSize(1)
                    .allMatch(outside -> outside.getAddress().equals(router.address()));
        });
    }

    @Test
    void refreshTellsWhatIsSoNow() {
        Simulation.run("reachability-look", 3, network -> {
            List<SimulatedHost> hosts = network.mesh(2);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            moveBehind(network, beta, NatBoxBehaviour.PORT_RESTRICTED);
            beta.seed(alpha);
            hosts.forEach(SimulatedHost::start);
            network.await(10 * SECOND, "session", () -> beta.hasSession(alpha));
            beta.stunServers(
                    List.of(place(alpha), new HostPort("203.0.113.5", 3_478), new HostPort("stun.example", 3_478)));
            network.run(60 * SECOND);
            long asked = beta.node().inspection().stunCounters().asked();
            long lookedAt = beta.clockNanos();

            beta.turn(node -> node.refreshEndpoints(beta.clockNanos()));
            assertThat(beta.node().inspection().isRefreshingEndpoints()).isTrue();
            network.run(SECOND);

            OwnEndpoint outside = beta.node().inspection().ownEndpoints().publicEndpoints(beta.clockNanos()).getFirst();
            assertThat(outside.lastNanos()).isGreaterThanOrEqualTo(lookedAt);
            assertThat(outside.observers()).hasSize(1);
            assertThat(beta.node().inspection().stunCounters().asked()).isGreaterThan(asked);
            assertThat(beta.node().inspection().stunServers()).extracting(StunServerView::answers)
                    .containsExactly(true, false, false);
            assertThat(beta.node().inspection().stunServers().getFirst().tookNanos()).isEqualTo(10 * MILLI);
            assertThat(beta.node().inspection().stunServers().getLast().at()).isNull();
            network.run(SECOND);
            long once = beta.node().inspection().stunCounters().asked();
            beta.turn(node -> node.refreshEndpoints(beta.clockNanos()));
            network.run(SECOND);
            assertThat(beta.node().inspection().stunCounters().asked()).as("not again at once").isEqualTo(once);
        });
    }

    @Test
    void forgedAnswersAndStrangersQuestionsChangeNothing() {
        Simulation.run("reachability-forged", 3, network -> {
            List<SimulatedHost> hosts = network.mesh(2);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            beta.seed(alpha);
            hosts.forEach(SimulatedHost::start);
            network.await(10 * SECOND, "session", () -> beta.hasSession(alpha));
            beta.stunServers(List.of(new HostPort("203.0.113.5", 3_478)));
            InetSocketAddress server = new InetSocketAddress(
                    IpAddress.parse("203.0.113.5").orThrow().toInetAddress(), 3_478);
            InetSocketAddress stranger = SimulatedNetwork.address("198.51.100.66");
            InetSocketAddress victim = SimulatedNetwork.address("198.51.100.99");
            List<Bytes> answers = new ArrayList<>();
            network.wiretap(datagram -> {
                if (datagram.to().equals(stranger)) {
                    answers.add(datagram.payload());
                }
            });
            for (int i = 0; i < 200; i++) {
                TransactionId id = new TransactionId(i, i);
                network.inject(server, beta.addresses().getFirst(), Bytes.copyOf(StunCodec.encode(
                        new StunMessage(StunMessage.Kind.SUCCESS, id,
                                List.of(new StunAttribute.XorMappedAddress(victim)), true))));
                network.inject(stranger, beta.addresses().getFirst(), Bytes.copyOf(StunCodec.encode(
                        new StunMessage(StunMessage.Kind.REQUEST, id,
                                List.of(new StunAttribute.Software("x".repeat(40))), true))));
                network.run(SECOND / 20);
            }
            assertThat(answers).isEmpty();
            assertThat(beta.node().inspection().stunCounters().unexpected()).isEqualTo(200);
            assertThat(beta.node().inspection().stunCounters().refused()).isEqualTo(200);
            assertThat(beta.node().inspection().ownEndpoints().all(beta.clockNanos()))
                    .noneMatch(own -> own.kind() == CandidateKind.REFLEXIVE);
            assertThat(beta.node().ownRecord().endpoints()).isEqualTo(beta.addresses());
        });
    }
}
