package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.PathClass;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks a device on the path that changes the source address of a peer's datagrams, which no key protects. */
class MeshSourceTest {
    private static final int SEEDS = 2;
    private static final String THIRD = "203.0.113.66";

    private static InetSocketAddress at(String address, int port) {
        return new InetSocketAddress(IpAddress.parse(address).orThrow().toInetAddress(), port);
    }

    @Test
    void nothingIsLearnedFromSourcesThatCannotBeAnswered() {
        Simulation.run("unsendable-source", SEEDS, network -> {
            List<SimulatedHost> hosts = network.mesh(3);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            InetSocketAddress betas = beta.addresses().getFirst();
            List<InetSocketAddress> useless = List.of(new InetSocketAddress(betas.getAddress(), 0), at("0.0.0.0", 7),
                    at("224.0.0.1", 7), at("255.255.255.255", 7), at("ff02::1", 7), at("::", 7));
            List<Datagram> answers = new ArrayList<>();
            // Copies of all datagrams with a useless source address arrive before the datagrams themselves: handshakes,
            // frames and packets.
            network.wiretap(datagram -> {
                if (datagram.from().equals(betas) && datagram.to().equals(alpha.addresses().getFirst())) {
                    useless.forEach(source -> network.in(MILLI / 10,
                            () -> alpha.arrive(new Datagram(source, datagram.to(), datagram.payload(), 0))));
                }
                if (useless.contains(datagram.to())) {
                    answers.add(datagram);
                }
            });
            network.formMesh(5 * SECOND);
            for (int i = 0; i < 150; i++) {
                assertThat(beta.reaches(alpha, SECOND)).isTrue();
            }

            assertThat(answers).isEmpty();
            assertThat(alpha.view(beta).endpoint()).isEqualTo(new Endpoint.Direct(betas));
            assertThat(alpha.view(beta).candidates()).noneMatch(
                    path -> path.endpoint() instanceof Endpoint.Direct(var address, int _)
                            && useless.contains(address));
            assertThat(alpha.node().counters().drops(DropReason.MALFORMED)).isPositive();
        });
    }

    /** Replaces the source address of beta's datagrams to alpha with addresses of a third host that does not exist. */
    private static final class Forger {
        private final SimulatedNetwork network;
        private final SimulatedHost alpha;
        private final SimulatedHost beta;
        private final long portNanos;
        private long came;
        private long went;

        /** Creates the forger, which changes the port after each {@code portNanos}. */
        Forger(SimulatedNetwork network, SimulatedHost alpha, SimulatedHost beta, long portNanos) {
            this.network = network;
            this.alpha = alpha;
            this.beta = beta;
            this.portNanos = portNanos;
            network.wiretap(this::see);
        }

        private void see(Datagram datagram) {
            InetSocketAddress to = alpha.addresses().getFirst();
            if (datagram.from().equals(beta.addresses().getFirst()) && datagram.to().equals(to)) {
                int port = 1_024 + (int) (network.nowNanos() / portNanos % 60_000);
                came += datagram.payload().length();
                network.in(MILLI / 10,
                        () -> alpha.arrive(new Datagram(at(THIRD, port), to, datagram.payload(), 0)));
            } else if (datagram.to().getAddress().equals(at(THIRD, 1).getAddress())) {
                went += datagram.payload().length();
            }
        }

        void requireFairness() {
            assertThat(came).isPositive();
            assertThat(went).as("of %d bytes that came with its address", came).isPositive()
                    .isLessThanOrEqualTo(3 * came);
        }
    }

    /** Sends packets from alpha to beta, with an answer to every tenth. Returns how many packets to beta arrived. */
    private static int stream(SimulatedNetwork network, SimulatedHost alpha, SimulatedHost beta, int seconds) {
        List<SentPacket> sentPackets = new ArrayList<>();
        for (int i = 0; i < seconds * 100; i++) {
            sentPackets.add(alpha.send(beta));
            if (i % 10 == 0) {
                beta.send(alpha);
            }
            network.run(10 * MILLI);
        }
        return (int) sentPackets.stream().filter(SentPacket::hasArrived).count();
    }

    private static List<SimulatedHost> settled(SimulatedNetwork network, boolean stock) {
        List<SimulatedHost> hosts;
        if (stock) {
            hosts = List.of(network.host("alpha"), network.host("beta"));
            network.trustAll();
            hosts.get(0).trustAsStock(hosts.get(1));
            hosts.get(1).trustAsStock(hosts.get(0));
        } else {
            hosts = network.mesh(2);
            hosts.get(1).seed(hosts.get(0));
        }
        hosts.forEach(SimulatedHost::start);
        network.run(10 * SECOND);
        assertThat(stream(network, hosts.get(0), hosts.get(1), 2)).isGreaterThan(180);
        return hosts;
    }

    /** Lasts longer than a session. The port changes every half second or never. */
    @ParameterizedTest
    @CsvSource({"false, 500", "true, 500", "false, 1000000", "true, 1000000"})
    @Tag("long")
    void thirdHostGetsNoMoreThanThreeTimesWhatCameWithItsAddress(boolean stock, long portMillis) {
        Simulation.run("redirected", 1, network -> {
            List<SimulatedHost> hosts = settled(network, stock);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            Forger forger = new Forger(network, alpha, beta, portMillis * MILLI);
            network.cutOneWay(beta, alpha);
            stream(network, alpha, beta, 130);
            forger.requireFairness();

            network.wiretap(_ -> {});
            network.mendAll();
            network.run(10 * SECOND);
            assertThat(stream(network, alpha, beta, 2)).as("of 200 packets, afterwards").isGreaterThan(190);
        });
    }

    /** Each datagram of the device arrives twice, first from the third host. */
    @Test
    void copiesFromAThirdAddressDoNotTakeTheTrafficOfAStockDeviceAway() {
        Simulation.run("copied", 1, network -> {
            List<SimulatedHost> hosts = settled(network, true);
            Forger forger = new Forger(network, hosts.get(0), hosts.get(1), 500 * MILLI);
            int arrived = stream(network, hosts.get(0), hosts.get(1), 130);
            forger.requireFairness();
            assertThat(arrived).as("of 13000 packets").isGreaterThan(9_000);
        });
    }

    /** The third host never answers, so packets for it wait when it has got its share. */
    @Test
    void packetsThatWaitForAnUnprovenAddressFlowWhenTheOldPathIsBack() {
        Simulation.run("waiting", SEEDS, network -> {
            List<SimulatedHost> hosts = settled(network, false);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            InetSocketAddress alphas = alpha.addresses().getFirst();
            network.cut(alpha, beta);
            alpha.send(beta);
            network.await(3 * SECOND, "the path fails", () -> alpha.view(beta).pathClass() == PathClass.NONE);
            List<Datagram> lost = new ArrayList<>();
            network.wiretap(datagram -> {
                if (datagram.to().equals(alphas)) {
                    lost.add(datagram);
                }
            });
            beta.send(alpha);
            network.wiretap(_ -> {});
            alpha.arrive(lost.getFirst().withFrom(at(THIRD, 7)));
            assertThat(alpha.view(beta).endpoint()).isEqualTo(new Endpoint.Direct(at(THIRD, 7)));
            List<SentPacket> sentPackets = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                sentPackets.add(alpha.send(beta));
            }

            network.mend(alpha, beta);
            network.await(3 * SECOND, "the old path is back", () -> new Endpoint.Direct(beta.addresses().getFirst())
                    .equals(alpha.view(beta).endpoint()));
            network.run(100 * MILLI);

            assertThat(sentPackets.subList(5, 10)).allMatch(SentPacket::hasArrived);
        });
    }

    /**
     * No event tells the node that the peer has moved, as when a NAT has lost its binding. The node must send the
     * answer to the peer's next packet to the new address.
     */
    @ParameterizedTest
    @CsvSource({"false", "true"})
    void answerFollowsAPeerToItsNewAddressAtOnce(boolean stock) {
        Simulation.run("new-address", SEEDS, network -> {
            List<SimulatedHost> hosts = settled(network, stock);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            network.run(8 * SECOND);
            beta.roam(network.internet());
            network.run(200 * MILLI);
            SentPacket question = beta.send(alpha);
            network.await(SECOND, "the question", question::hasArrived);
            assertThat(alpha.reaches(beta, 100 * MILLI)).isTrue();
            assertThat(stream(network, alpha, beta, 2)).as("of 200 packets").isEqualTo(200);
        });
    }
}
