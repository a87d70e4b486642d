package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.DropReason;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MeshTrafficTest {
    @Test
    @Tag("long")
    void noPacketIsLostAcrossRekeys() {
        Simulation.run("rekeys", 3, network -> {
            network.conditions(LinkConditions.CLEAN.withDelay(10 * MILLI, 8 * MILLI));
            List<SimulatedHost> hosts = network.settledMesh(2);
            List<SentPacket> sentPackets = new ArrayList<>();
            long sessions = hosts.get(0).sessionsMade();

            for (int i = 0; i < 5_000; i++) {
                sentPackets.add(hosts.get(i % 2).send(hosts.get(1 - i % 2)));
                network.run(100 * MILLI);
            }
            network.run(SECOND);

            assertThat(sentPackets.stream().filter(sentPacket -> !sentPacket.hasArrived()).count()).isZero();
            // Within 500 s, sessions are renewed at 120, 240, 360 and 480 s.
            assertThat(hosts.get(0).sessionsMade() - sessions).isBetween(3L, 5L);
        });
    }

    @Test
    void oneWayFlowIsNotLostAcrossRekeys() {
        Simulation.run("one-way-flow", 3, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            List<SentPacket> sentPackets = new ArrayList<>();

            for (int i = 0; i < 2_000; i++) {
                sentPackets.add(hosts.get(0).send(hosts.get(1)));
                network.run(200 * MILLI);
            }
            network.run(SECOND);

            assertThat(sentPackets.stream().filter(sentPacket -> !sentPacket.hasArrived()).count()).isZero();
        });
    }

    /** The kernel would fragment a larger datagram, or the path would lose it (netns.sh: route MTU against padding). */
    @Test
    void paddingStaysWithinAnMtuThatIsNoMultipleOfSixteen() {
        Simulation.run("padding", 1, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            alpha.mtu(1_299);
            List<Integer> lengths = new ArrayList<>();
            network.wiretap(datagram -> lengths.add(datagram.payload().length()));

            for (int length : new int[]{1_296, 1_297, 1_298, 1_299}) {
                assertThat(alpha.send(beta, beta.overlay(false), length).hasArrived()).isFalse();
            }
            network.run(SECOND);

            assertThat(lengths).containsSubsequence(1_296 + 32, 1_299 + 32, 1_299 + 32, 1_299 + 32)
                    .allMatch(length -> length <= 1_299 + 32);
        });
    }

    @Test
    void largePacketsArriveSoonAfterAMoveToASmallerMtu() {
        Simulation.run("smaller-mtu", 3, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost beta = hosts.get(1);
            SimulatedFlow.between(network, alpha, beta, 10 * SECOND);
            network.run(SECOND);

            network.mtu(alpha, beta, 1_400);
            alpha.move(List.of(SimulatedNetwork.address("198.19.3.3")));
            network.run(SECOND);

            SentPacket large = alpha.send(beta, beta.overlay(false), 1_420);
            network.run(100 * MILLI);
            assertThat(large.hasArrived()).isTrue();
        });
    }

    @Test
    void aSizeLimitIsReportedForANarrowPathButNotForADeadOne() {
        for (boolean isDead : List.of(false, true)) {
            Simulation.run("size-limit-" + isDead, 5, network -> {
                List<SimulatedHost> hosts = network.mesh(2);
                SimulatedHost alpha = hosts.get(0);
                SimulatedHost beta = hosts.get(1);
                network.mtu(alpha, beta, isDead ? 1_500 : 1_400);
                network.formMesh(5 * SECOND);
                network.run(35 * SECOND);
                if (isDead) {
                    network.cut(alpha, beta);
                }

                for (int i = 0; i < 80; i++) {
                    alpha.send(beta, beta.overlay(false), 1_420);
                    network.run(100 * MILLI);
                }

                assertThat(alpha.view(beta).decisions().stream().filter(one -> one.reason().contains("packets above")))
                        .hasSize(isDead ? 0 : 1);
            });
        }
    }

    @Test
    void noLargePacketIsLostWhenTheNetworkHasNotReallyChanged() {
        Simulation.run("same-mtu", 3, network -> {
            SimulatedHost alpha = network.mesh(2).get(0);
            SimulatedHost beta = network.hosts().get(1);
            network.mtu(alpha, beta, 1_400);
            network.formMesh(5 * SECOND);
            network.run(10 * SECOND);
            List<SentPacket> sentPackets = new ArrayList<>();

            for (int i = 0; i < 300; i++) {
                if (i % 100 == 50) {
                    alpha.turn(running -> running.networkChanged(alpha.clockNanos()));
                }
                sentPackets.add(alpha.send(beta, beta.overlay(false), 1_420));
                network.run(10 * MILLI);
            }
            network.run(SECOND);

            assertThat(sentPackets).allMatch(SentPacket::hasArrived);
        });
    }

    @Test
    void dataMessagesOfAnyPacketAreMultiplesOfSixteen() {
        Simulation.run("sixteen", 1, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            hosts.get(0).mtu(9_008);
            List<Integer> lengths = new ArrayList<>();
            network.wiretap(datagram -> {
                if (datagram.payload().at(0) == 4) {
                    lengths.add(datagram.payload().length());
                }
            });

            for (int length = 60; length <= 9_008; length += 299) {
                hosts.get(0).send(hosts.get(1), hosts.get(1).overlay(false), length);
            }
            network.run(SECOND);

            assertThat(lengths).hasSizeGreaterThan(29).allMatch(length -> length % 16 == 0);
        });
    }

    /**
     * The node answers with an error at once, as the kernel's WireGuard does, instead of keeping a packet that cannot
     * be sent.
     */
    @Test
    void packetForAStockDeviceThatHasNotCalledIsUnreachable() {
        Simulation.run("no-endpoint", 1, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            SimulatedHost device = network.host("device");
            hosts.get(0).trustAsStock(device, null);
            long before = hosts.get(0).icmpErrors();

            hosts.get(0).send(device);
            network.run(SECOND);

            assertThat(hosts.get(0).icmpErrors()).isEqualTo(before + 1);
        });
    }

    @Test
    void idlePairIsQuiet() {
        Simulation.run("idle", 3, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            network.run(120 * SECOND);
            long before = hosts.get(0).housekeeping() + hosts.get(1).housekeeping();

            network.run(600 * SECOND);

            long each = hosts.get(0).housekeeping() + hosts.get(1).housekeeping() - before;
            assertThat(each / 10.0).as("packets a minute").isLessThanOrEqualTo(5);
        });
    }

    /** A probe and its answer each 27 s keep a path open, and a session is renewed each two minutes. */
    @Test
    @Tag("long")
    void idlePairsOfALargerMeshAreQuiet() {
        Simulation.run("idle-many", 1, network -> {
            network.conditions(LinkConditions.CLEAN.withDelay(20 * MILLI, 5 * MILLI));
            List<SimulatedHost> hosts = network.mesh(12);
            network.formMesh(10 * SECOND);
            network.run(180 * SECOND);
            long before = hosts.stream().mapToLong(SimulatedHost::housekeeping).sum();

            network.run(600 * SECOND);

            long all = hosts.stream().mapToLong(SimulatedHost::housekeeping).sum() - before;
            int pairs = hosts.size() * (hosts.size() - 1) / 2;
            assertThat(all / 10.0 / pairs).as("packets a minute and pair").isLessThanOrEqualTo(5.5);
        });
    }

    @Test
    void lossyPathLosesWhatItLosesAndNoMore() {
        Simulation.run("lossy", 3, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            hosts.forEach(host -> host.repeats(false));
            network.conditions(LinkConditions.CLEAN.withDelay(10 * MILLI, 0).withLoss(0.1));
            List<SentPacket> sentPackets = new ArrayList<>();

            for (int i = 0; i < 2_000; i++) {
                sentPackets.add(hosts.get(i % 2).send(hosts.get(1 - i % 2)));
                network.run(100 * MILLI);
            }
            network.run(SECOND);

            // A tenth is lost. Three standard deviations of 2,000 tries are 2 %.
            double lost = sentPackets.stream().filter(sentPacket -> !sentPacket.hasArrived()).count() / 2000.0;
            assertThat(lost).isBetween(0.08, 0.12);
        });
    }

    @Test
    void duplicatesAndDisorderAreHarmless() {
        Simulation.run("disorder", 3, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            network.conditions(
                    LinkConditions.CLEAN.withDelay(10 * MILLI, 20 * MILLI).withDisorder(0.3, 0.3, 200 * MILLI));
            List<SentPacket> sentPackets = new ArrayList<>();

            for (int i = 0; i < 2_000; i++) {
                sentPackets.add(hosts.get(i % 2).send(hosts.get(1 - i % 2)));
                network.run(100 * MILLI);
            }
            network.run(SECOND);

            assertThat(sentPackets.stream().filter(sentPacket -> !sentPacket.hasArrived()).count()).isZero();
            assertThat(hosts.get(0).node().counters().drops(DropReason.DUPLICATE)).isPositive();
            assertThat(hosts.get(0).node().counters().drops(DropReason.REPLAY)).isZero();
        });
    }

    @Test
    void pingIsAnswered() {
        Simulation.run("ping", 3, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);

            hosts.get(0).ping(hosts.get(1));
            network.run(10 * MILLI);

            assertThat(hosts.get(0).echoReplies()).isEqualTo(1);
        });
    }
}
