package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class MeshFailureTest {
    private static final int SEEDS = 3;
    /** A restarted host must be back after 3 s, including the handshakes with all others. */
    private static final long ROUND_TRIPS_NANOS = 500 * MILLI;
    private static final long BACK_NANOS = 3 * SECOND - ROUND_TRIPS_NANOS;

    private static boolean all(List<SimulatedHost> hosts, SimulatedHost but, Predicate<SimulatedHost> condition) {
        return hosts.stream().filter(host -> host != but && host.isAwake()).allMatch(condition);
    }

    /** Returns whether all hosts know each other, and know this host's present run and a route to it. */
    private static boolean isBack(SimulatedNetwork network, SimulatedHost victim) {
        return network.isWhole()
                && all(network.hosts(), victim, host -> hasEpoch(host, victim) && host.hasRoute(victim));
    }

    private static boolean hasEpoch(SimulatedHost host, SimulatedHost of) {
        var record = host.view(of).record();
        return record != null && record.epoch() == of.disk.epoch;
    }

    /** Turns the host off for a while. When it starts again, it has lost its memory, and its clock is an hour slow. */
    private static void crashAndForget(SimulatedNetwork network, SimulatedHost victim) {
        victim.crash();
        network.run(20 * SECOND);
        victim.loseMemory();
        victim.setWallClockBack(3600 * SECOND);
    }

    @Test
    @Tag("long")
    void crashedHostIsGoneAndComesBack() {
        Simulation.run("crash", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(5);
            SimulatedHost victim = hosts.get(2);

            victim.crash();
            network.await(12 * SECOND, "the crashed host is gone",
                    () -> all(hosts, victim, host -> !host.considersAlive(victim) && !host.hasRoute(victim)));
            victim.start();
            network.await(BACK_NANOS, "the restarted host is back", () -> isBack(network, victim));

            network.run(ROUND_TRIPS_NANOS);
            Liveness.requireTraffic(network);
        });
    }

    @Test
    void hostThatRestartsAtOnceIsBackWithinSeconds() {
        Simulation.run("restart", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(4);
            SimulatedHost victim = hosts.get(1);

            victim.crash();
            network.run(300 * MILLI);
            victim.start();

            network.await(BACK_NANOS, "everybody talks with the new run",
                    () -> isBack(network, victim) && all(hosts, victim, host -> host.hasSession(victim)));
            network.run(ROUND_TRIPS_NANOS);
            Liveness.requireTraffic(network);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lateHelloOfTheFormerRunChangesNothing(boolean losesMemory) {
        Simulation.run(losesMemory ? "late-hello-lost-memory" : "late-hello", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            SimulatedHost victim = hosts.get(1);
            List<Datagram> late = new ArrayList<>();

            network.cut(hosts.get(0), victim);
            network.wiretap(late::add);
            victim.mtu(1400);
            network.wiretap(_ -> {});
            if (losesMemory) {
                crashAndForget(network, victim);
            } else {
                victim.crash();
            }
            network.mendAll();
            victim.start();
            network.await(losesMemory ? 15 * SECOND : BACK_NANOS, "the restarted host is back",
                    () -> isBack(network, victim));
            assertThat(late).isNotEmpty();
            late.forEach(network::inject);
            network.run(SECOND);

            assertThat(isBack(network, victim)).isTrue();
        });
    }

    @Test
    void hostThatRestartsElsewhereIsFound() {
        Simulation.run("restart-elsewhere", SEEDS, network -> {
            SimulatedHost victim = network.settledMesh(4).get(3);

            victim.crash();
            victim.move(List.of(SimulatedNetwork.address("198.19.7.7")));
            network.run(SECOND);
            victim.start();

            network.await(BACK_NANOS, "the host is back", () -> isBack(network, victim));
            network.run(ROUND_TRIPS_NANOS);
            Liveness.requireTraffic(network);
        });
    }

    /**
     * A late packet arrives while the host is suspected, so its session does not count as silent when it is removed.
     */
    @Test
    @Tag("long")
    void hostThatKnowsNobodyIsFoundByTheOneThatHasItsNewAddress() {
        Simulation.run("restart-passive", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(5);
            SimulatedHost finder = hosts.getFirst();
            SimulatedHost victim = hosts.get(3);
            InetSocketAddress elsewhere = SimulatedNetwork.address("198.19.7.7");
            List<Datagram> late = new ArrayList<>();
            finder.seed(victim.key, elsewhere);
            victim.forgetSeeds();

            network.cut(finder, victim);
            network.wiretap(late::add);
            victim.ping(finder);
            network.wiretap(_ -> {});
            victim.crash();
            network.mendAll();
            victim.loseMemory();
            victim.move(List.of(elsewhere));
            victim.start();
            network.await(12 * SECOND, "the host is suspected", () -> finder.stateOf(victim) == MemberState.SUSPECT);
            assertThat(late).isNotEmpty();
            late.forEach(network::inject);

            network.await(30 * SECOND, "the host is back", () -> isBack(network, victim));
        });
    }

    @Test
    void runWithSmallerNumberIsBelievedOnItsOwnSession() {
        Simulation.run("lost-memory", SEEDS, network -> {
            SimulatedHost victim = network.settledMesh(4).get(1);

            crashAndForget(network, victim);
            victim.start();

            network.await(15 * SECOND, "the host is back", () -> isBack(network, victim));
            Liveness.requireTraffic(network);
        });
    }

    /** Each NAT lets the other host in only after a signal of that host, because its record has no outer address. */
    @Test
    @Tag("long")
    void hostWithSmallerRunNumberBehindAnotherNatIsReachedDirectly() {
        Simulation.run("lost-memory-nat", SEEDS, network -> {
            RelayedMesh mesh = RelayedMesh.withDirectPath(network, 1);
            mesh.alpha.roam(network.nat("office", NatBoxBehaviour.PORT_RESTRICTED).inside());
            mesh.gamma.roam(network.nat("home", NatBoxBehaviour.PORT_RESTRICTED).inside());
            mesh.start();
            awaitDirectPath(mesh);

            crashAndForget(network, mesh.gamma);
            mesh.gamma.roam(network.nat("hotel", NatBoxBehaviour.PORT_RESTRICTED).inside());
            mesh.gamma.start();
            network.await(15 * SECOND, "the host is back", () -> isBack(network, mesh.gamma));
            awaitDirectPath(mesh);
        });
    }

    private static void awaitDirectPath(RelayedMesh mesh) {
        mesh.flow(30 * SECOND);
        mesh.network.await(30 * SECOND, "a direct path",
                () -> mesh.alpha.view(mesh.gamma).pathClass() == PathClass.SIGNALING_THEN_DIRECT
                        && mesh.gamma.view(mesh.alpha).pathClass() == PathClass.SIGNALING_THEN_DIRECT);
    }

    /** The other hosts refuse its initiations as old, as WireGuard must. So they have to contact it. */
    @Test
    @Tag("long")
    void hostWithoutTimestampsIsFoundByTheOthers() {
        Simulation.run("lost-timestamps", SEEDS, network -> {
            SimulatedHost victim = network.settledMesh(4).get(1);

            crashAndForget(network, victim);
            victim.loseTimestamps();
            victim.start();

            network.await(30 * SECOND, "the host is back", () -> isBack(network, victim));
            Liveness.requireTraffic(network);
        });
    }

    @Test
    void hostThatLeavesIsGoneAtOnce() {
        Simulation.run("leave", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(5);
            SimulatedHost leaver = hosts.get(4);

            leaver.leave();
            network.await(2 * SECOND, "all know that it left",
                    () -> all(hosts, leaver, host -> host.stateOf(leaver) == MemberState.LEFT));
            network.await(SECOND, "its routes are gone", () -> all(hosts, leaver, host -> !host.hasRoute(leaver)));
            network.run(20 * SECOND);

            assertThat(leaver.isUp()).isFalse();
            assertThat(all(hosts, leaver, host -> host.stateOf(leaver) == MemberState.LEFT && !host.hasRoute(leaver)))
                    .isTrue();
            leaver.start();
            network.await(3 * SECOND, "it is back", network::isWhole);
        });
    }

    @Test
    void packetsToHostThatIsGoneAreAnsweredWithUnreachable() {
        Simulation.run("unreachable", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(3);
            SimulatedHost alpha = hosts.get(0);
            SimulatedHost leaver = hosts.get(2);
            leaver.leave();
            network.run(3 * SECOND);

            long before = alpha.icmpErrors();
            SentPacket sentPacket = alpha.send(leaver);

            assertThat(sentPacket.hasArrived()).isFalse();
            assertThat(alpha.icmpErrors()).isEqualTo(before + 1);
        });
    }

    @Test
    void aMemberOfACrowdRefusesNoPacketUntilItHasHadTimeToFindTheOthers() {
        Simulation.run("unreachable-start", 1, network -> {
            Office office = new Office(network, 20, _ -> Office.CONE);
            office.members.forEach(office::admit);
            office.found();
            SimulatedHost off = office.members.getLast();

            var _ = office.administrator.send(off);
            assertThat(office.administrator.icmpErrors()).isZero();

            network.run(10 * SECOND);
            var _ = office.administrator.send(off);
            assertThat(office.administrator.icmpErrors()).isOne();
        });
    }

    /** Covers cuts during which sessions stay alive, during which they expire, and much longer ones. */
    @ParameterizedTest
    @ValueSource(ints = {30, 100, 170, 600})
    @Tag("long")
    void partitionHealsWithoutSeeds(int seconds) {
        Simulation.run("partition-" + seconds, seconds < 600 ? 3 : 1, network -> {
            List<SimulatedHost> hosts = network.settledMesh(5);
            hosts.forEach(SimulatedHost::forgetSeeds);
            List<SimulatedHost> side = hosts.subList(0, 2);

            network.partition(side);
            network.await(20 * SECOND, "the sides lose each other", () -> hosts.stream()
                    .allMatch(a -> hosts.stream().allMatch(b -> side.contains(a) == side.contains(b)
                            || !a.considersAlive(b))));
            network.run((seconds - 20) * SECOND);
            network.mendAll();

            network.await(10 * SECOND, "the sides find each other", network::isWhole);
            // An unfinished handshake is repeated after 5 s.
            network.run(6 * SECOND);
            Liveness.requireTraffic(network);
        });
    }

    @Test
    @Tag("long")
    void oneWayCutKeepsMembersButNotForEver() {
        Simulation.run("one-way", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(4);

            network.cutOneWay(hosts.get(1), hosts.get(2));
            network.run(60 * SECOND);

            // The others reach both, so they do not consider either dead.
            assertThat(hosts.get(0).considersAlive(hosts.get(1)) && hosts.get(0).considersAlive(hosts.get(2))).isTrue();
            assertThat(hosts.get(3).considersAlive(hosts.get(1)) && hosts.get(3).considersAlive(hosts.get(2))).isTrue();
            Liveness.require(network);
        });
    }

    @Test
    void roamingHostKeepsItsSessionsAndMembers() {
        Simulation.run("roaming", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(4);
            SimulatedHost roamer = hosts.get(2);
            long sessions = roamer.sessionsMade();

            roamer.move(List.of(SimulatedNetwork.address("198.19.3.3")));
            network.run(500 * MILLI);
            List<SentPacket> sentPackets = new ArrayList<>();
            for (SimulatedHost other : hosts) {
                if (other != roamer) {
                    sentPackets.add(other.send(roamer));
                    sentPackets.add(roamer.send(other));
                }
            }
            network.run(100 * MILLI);

            assertThat(sentPackets).allMatch(SentPacket::hasArrived);
            assertThat(roamer.sessionsMade()).isEqualTo(sessions);
            assertThat(network.isWhole()).isTrue();
        });
    }

    @Test
    void stockDeviceHearsFromAHostThatWasOfflineAtOnce() {
        Simulation.run("offline-device", SEEDS, network -> {
            SimulatedHost alpha = network.host("alpha");
            SimulatedHost device = network.host("device");
            network.trustAll();
            alpha.trustAsStock(device);
            device.trustAsStock(alpha);
            alpha.start();
            device.start();
            assertThat(alpha.reaches(device, SECOND)).isTrue();

            alpha.move(List.of());
            network.run(130 * SECOND);
            List<Datagram> heard = new ArrayList<>();
            network.wiretap(heard::add);
            InetSocketAddress there = SimulatedNetwork.address("198.19.3.3");
            alpha.move(List.of(there));

            assertThat(heard).anySatisfy(datagram -> {
                assertThat(datagram.from()).isEqualTo(there);
                assertThat(datagram.to()).isEqualTo(device.addresses().getFirst());
            });
        });
    }

    @Test
    @Tag("long")
    void hostThatSleptTwoMinutesIsBackSoonAfterItWakes() {
        Simulation.run("suspend", SEEDS, network -> {
            List<SimulatedHost> hosts = network.settledMesh(4);
            SimulatedHost sleeper = hosts.get(1);

            sleeper.suspend();
            network.run(120 * SECOND);
            assertThat(all(hosts, sleeper, host -> !host.considersAlive(sleeper))).isTrue();
            sleeper.wake();

            network.await(10 * SECOND, "the host is back", network::isWhole);
            Liveness.requireTraffic(network);
        });
    }

    /**
     * The interruption lasts about as long as membership keeps silent members. One host may give up just after the
     * other was heard.
     */
    @Test
    @Tag("long")
    void twoHostsThatLoseEachOtherForSecondsAgreeSoonAgain() {
        Simulation.run("pair", 300, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            network.conditions(LinkConditions.CLEAN.withDelay(40 * MILLI, 15 * MILLI).withLoss(0.1));
            long flowNanos = network.random.nextLong(2 * SECOND, 4 * SECOND);
            SimulatedFlow.between(network, hosts.get(0), hosts.get(1), flowNanos);
            network.run(flowNanos);

            network.cut(hosts.get(0), hosts.get(1));
            network.run(network.random.nextLong(4 * SECOND, 8 * SECOND));
            network.mendAll();
            network.conditions(LinkConditions.CLEAN);

            network.await(12 * SECOND, "the two agree", network::isWhole);
            network.run(3 * SECOND);
            Liveness.requireTraffic(network);
        });
    }

    @Test
    void shortSleepLosesNobody() {
        Simulation.run("nap", SEEDS, network -> {
            SimulatedHost sleeper = network.settledMesh(4).get(1);

            sleeper.suspend();
            network.run(SECOND);
            sleeper.wake();
            network.run(10 * SECOND);

            assertThat(network.isWhole()).isTrue();
        });
    }
}
