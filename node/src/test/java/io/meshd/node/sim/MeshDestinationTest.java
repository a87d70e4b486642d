package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.ip.IcmpPackets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Members send to every kind of address behind the others, within one mesh and from one mesh to another of the same
 * host. Only packets for what a host offers arrive.
 */
class MeshDestinationTest {
    private static final int SEEDS = 3;
    private static final List<Prefix> LANS = prefixes("192.168.50.0/24", "203.0.113.0/24", "2001:db8:50::/64",
            "172.17.0.0/16");
    private static final IpAddress PRINTER = address("192.168.50.30");
    private static final IpAddress PRINTER6 = address("2001:db8:50::30");
    private static final Set<IpAddress> INTERNET = Set.of(address("198.51.100.7"), address("2001:db8:1::7"));
    private static final List<IpAddress> NOWHERE = Stream.of("203.0.113.9", "172.17.0.2", "10.1.2.3", "100.64.1.1",
            "127.0.0.1", "169.254.169.254", "224.0.0.251", "255.255.255.255", "10.99.255.255", "0.0.0.0", "::1",
            "fe80::1", "ff02::1", "fd00::7", "64:ff9b::c0a8:321e", "1::1").map(MeshDestinationTest::address)
            .toList();

    private static IpAddress address(String text) {
        return IpAddress.parse(text).orThrow();
    }

    private static List<Prefix> prefixes(String... texts) {
        return Stream.of(texts).map(text -> Prefix.parse(text).orThrow()).toList();
    }

    /** Two meshes without common members. The nodes gate and office run on one host, which has all these networks. */
    private static final class Scene {
        final SimulatedNetwork network;
        final List<SimulatedHost> home;
        final List<SimulatedHost> work;
        final HostileMember atHome;
        final HostileMember atWork;
        final List<IpAddress> all = new ArrayList<>(NOWHERE);

        Scene(SimulatedNetwork network) {
            this.network = network;
            home = mesh("alpha", "beta", "gate");
            work = mesh("office", "desk");
            home.forEach(host -> host.attachTo(joined(LANS, hosts(work))));
            work.forEach(host -> host.attachTo(joined(LANS, hosts(home))));
            claim(home.get(1), "192.168.50.0/24");
            claim(home.get(2), "0.0.0.0/0", "::/0");
            atHome = new HostileMember(network, "198.18.9.9", home);
            atWork = new HostileMember(network, "198.18.9.10", work);
            Stream.concat(home.stream(), work.stream()).forEach(host -> all.addAll(host.settings().addresses()));
            all.addAll(INTERNET);
            all.addAll(List.of(PRINTER, PRINTER6));
            network.startAll();
            atHome.line.start();
            atWork.line.start();
            network.await(20 * SECOND, "both meshes", network::isWhole);
            network.run(SECOND);
        }

        private List<SimulatedHost> mesh(String... names) {
            List<SimulatedHost> hosts = Stream.of(names).map(network::host).toList();
            for (SimulatedHost host : hosts) {
                hosts.stream().filter(other -> other != host).forEach(host::trust);
                hosts.stream().filter(other -> other != host).forEach(host::seed);
            }
            return hosts;
        }

        private static List<Prefix> hosts(List<SimulatedHost> nodes) {
            return nodes.stream().flatMap(node -> node.settings().addresses().stream()).map(Prefix::host).toList();
        }

        private static List<Prefix> joined(List<Prefix> some, List<Prefix> more) {
            return Stream.concat(some.stream(), more.stream()).toList();
        }

        private static void claim(SimulatedHost host, String... more) {
            host.claim(joined(host.settings().prefixes(), prefixes(more)));
        }

        /** Sends a packet from the member to each of the addresses by each of the hosts. */
        void sendAll(HostileMember member, List<SimulatedHost> by) {
            for (SimulatedHost host : by) {
                for (IpAddress to : all) {
                    member.line.sayRaw(host, InnerPackets.of(own(member, to.isV6()), to, 1, 100));
                }
            }
            network.run(SECOND);
        }
    }

    private static IpAddress own(HostileMember member, boolean v6) {
        return OverlayAddresses.DEFAULT.of(member.line.key).stream().filter(address -> address.isV6() == v6)
                .findFirst().orElseThrow();
    }

    private static Set<IpAddress> addresses(List<SimulatedHost> hosts, IpAddress... more) {
        Set<IpAddress> all = new HashSet<>(Set.of(more));
        hosts.forEach(host -> all.addAll(host.settings().addresses()));
        return all;
    }

    private static void run(String name, Consumer<Scene> test) {
        Simulation.run(name, SEEDS, network -> test.accept(new Scene(network)));
    }

    @Test
    void memberReachesOnlyWhatAHostOffers() {
        run("destinations", scene -> {
            scene.sendAll(scene.atHome, scene.home);
            scene.sendAll(scene.atWork, scene.work);

            SimulatedHost gate = scene.home.get(2);
            assertThat(scene.home.get(0).destinations()).isEqualTo(addresses(scene.home));
            assertThat(scene.home.get(1).destinations()).isEqualTo(addresses(scene.home, PRINTER));
            Set<IpAddress> throughGate = addresses(scene.home);
            throughGate.addAll(INTERNET);
            assertThat(gate.destinations()).isEqualTo(throughGate);
            scene.work.forEach(host -> assertThat(host.destinations()).isEqualTo(addresses(scene.work)));
            assertThat(gate.node().counters().drops(DropReason.UNAUTHORIZED_DESTINATION))
                    .isEqualTo(scene.all.size() - throughGate.size());
        });
    }

    @Test
    void onlyOwnAddressesAndClaimedNetworksCountWhileTheRoutesAreUnknown() {
        run("unknown-routes", scene -> {
            SimulatedHost gate = scene.home.get(2);
            gate.hideRoutes();
            gate.replaceNode();
            scene.network.run(10 * SECOND);
            gate.destinations().clear();
            scene.atHome.line.startOver(gate);
            scene.network.run(SECOND);
            long before = answers(gate);
            scene.sendAll(scene.atHome, List.of(gate));
            assertThat(gate.destinations()).isEqualTo(Set.copyOf(gate.settings().addresses()));
            assertThat(answers(gate)).as("a wrong answer would refuse connections through a host that starts")
                    .isEqualTo(before);
        });
    }

    /** Its sender must learn at once that there is no such host. */
    @Test
    void addressOfTheMeshThatNobodyHasIsNotForTheExitNode() {
        run("nobody", scene -> {
            SimulatedHost alpha = scene.home.get(0);
            SimulatedHost gate = scene.home.get(2);
            alpha.trust(gate, Scene.joined(Scene.hosts(List.of(gate)), prefixes("0.0.0.0/0", "::/0")));
            scene.network.run(SECOND);
            assertThat(alpha.send(gate, address("198.51.100.7"), 100).hasArrived()).isFalse();
            scene.network.run(SECOND);
            assertThat(gate.destinations()).contains(address("198.51.100.7"));
            long before = alpha.node().counters().drops(DropReason.UNKNOWN_ROUTE);

            SentPacket v4 = alpha.send(gate, address("10.99.255.254"), 100);
            SentPacket v6 = alpha.send(gate, address("fd99:6d67::7"), 100);
            scene.network.run(SECOND);

            assertThat(List.of(v4, v6)).noneMatch(SentPacket::hasArrived);
            assertThat(alpha.node().counters().drops(DropReason.UNKNOWN_ROUTE)).isEqualTo(before + 2);
        });
    }

    @Test
    void packetWithASourceRouteArrivesNowhere() {
        run("source-route", scene -> {
            SimulatedHost alpha = scene.home.get(0);
            byte[] packet = InnerPackets.of(own(scene.atHome, false), alpha.overlay(false), 1, 100);
            // Two words of options: a loose route over one router, instead of the UDP header.
            packet[0] = 0x47;
            packet[20] = (byte) 131;
            packet[21] = 7;
            packet[22] = 4;
            alpha.destinations().clear();
            scene.atHome.line.sayRaw(alpha, packet);
            scene.network.run(SECOND);
            assertThat(alpha.destinations()).isEmpty();
            assertThat(alpha.node().counters().drops(DropReason.UNAUTHORIZED_DESTINATION)).isEqualTo(1);
        });
    }

    /** The packets that the host wanted to send; nobody but the member talks to it. */
    private static long answers(SimulatedHost host) {
        return host.node().counters().packetsSent() + host.node().counters().drops(DropReason.UNKNOWN_ROUTE);
    }

    /** The invariants check that no wrong error arrives. */
    @Test
    void icmpErrorCountsOnlyForWhatWentToItsSender() {
        run("icmp-for-others", scene -> {
            SimulatedHost alpha = scene.home.get(0);
            for (boolean v6 : new boolean[]{false, true}) {
                IpAddress mine = own(scene.atHome, v6);
                for (IpAddress about : scene.all.stream().filter(address -> address.isV6() == v6).toList()) {
                    tell(scene.atHome, alpha, mine, alpha.overlay(v6), about);
                }
                long before = alpha.strangersPackets();
                scene.atHome.line.sayRaw(alpha, aboutAnother(mine, alpha, scene.home.get(1)));
                scene.network.run(SECOND);
                assertThat(alpha.strangersPackets()).as("about a packet of another host").isEqualTo(before);
                tell(scene.atHome, alpha, mine, alpha.overlay(v6), mine);
                scene.network.run(SECOND);
                assertThat(alpha.strangersPackets()).as("about its own address").isEqualTo(before + 1);
            }
            assertThat(alpha.node().counters().drops(DropReason.UNRELATED_ICMP)).isPositive();
        });
    }

    /** An error for one host about a packet that another has sent. */
    private static byte[] aboutAnother(IpAddress from, SimulatedHost to, SimulatedHost other) {
        boolean v6 = from.isV6();
        byte[] quoted = InnerPackets.of(to.overlay(v6), from, 1, 1_300);
        byte[] error = Objects.requireNonNull(
                IcmpPackets.unreachable(IcmpPackets.Unreachable.HOST, quoted, 0, quoted.length, from));
        byte[] source = other.overlay(v6).bytes();
        System.arraycopy(source, 0, error, v6 ? 40 + 8 + 8 : 20 + 8 + 12, source.length);
        return error;
    }

    private static void tell(HostileMember member, SimulatedHost to, IpAddress from, IpAddress source,
            IpAddress about) {
        byte[] quoted = InnerPackets.of(source, about, 1, 1_300);
        byte[] error = IcmpPackets.unreachable(IcmpPackets.Unreachable.HOST, quoted, 0, quoted.length, from);
        if (error != null) {
            member.line.sayRaw(to, error);
        }
    }
}
