package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.MemberState;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members that are switched off cost little and are found again; members whose packets arrive stay. */
class MeshAbsenceTest {
    private static final long MINUTE = 60 * SECOND;
    private static final long DAY_MINUTES = 24 * 60;
    private static final long MEASURED_MINUTES = 5;

    /** Returns the megabytes a day that a host sends to these hosts, with the headers of IP and UDP. */
    private static double megabytesADay(SimulatedNetwork network, SimulatedHost from, List<SimulatedHost> to) {
        AtomicLong bytes = new AtomicLong();
        network.wiretap(datagram -> {
            if (from.addresses().contains(datagram.from())
                    && to.stream().anyMatch(host -> host.addresses().contains(datagram.to()))) {
                bytes.addAndGet(datagram.packetBytes());
            }
        });
        network.run(MEASURED_MINUTES * MINUTE);
        return bytes.get() * DAY_MINUTES / (double) MEASURED_MINUTES / 1e6;
    }

    @Test
    @Tag("long")
    void absentMembersCostLittleAndAreReachedWhenTheyReturn() {
        Simulation.run("absent", 1, network -> {
            List<SimulatedHost> hosts = network.mesh(10);
            network.formMesh(10 * SECOND);
            hosts.subList(5, 8).forEach(SimulatedHost::crash);
            hosts.subList(8, 10).forEach(SimulatedHost::leave);
            network.run(16 * MINUTE);

            assertThat(megabytesADay(network, hosts.get(1), hosts.subList(5, 10))).isBetween(1.0, 3.5);

            hosts.get(5).start();
            assertThat(hosts.get(1).reaches(hosts.get(5), 5 * SECOND)).isTrue();
        });
    }

    @Test
    @Tag("long")
    void longPartitionHealsWithinAMinute() {
        Simulation.run("long-partition", 1, network -> {
            List<SimulatedHost> hosts = network.settledMesh(4);
            hosts.forEach(SimulatedHost::forgetSeeds);
            network.partition(hosts.subList(0, 2));
            // Nothing changes after the first quarter of an hour.
            network.run(17 * MINUTE + network.random.nextLong(MINUTE));

            network.mendAll();

            network.await(MINUTE, "the mesh is whole", network::isWhole);
        });
    }

    /** As behind a modem whose buffer an upload has filled. */
    @Test
    void peerWhosePacketsArriveLateStaysAMember() {
        Simulation.run("full-uplink", 2, network -> {
            List<SimulatedHost> hosts = network.settledMesh(2);
            for (int i = 0; i < 600; i++) {
                network.conditions(LinkConditions.CLEAN.withDelay(Math.min(2_500, 25L * i) * MILLI, 0));
                hosts.get(0).send(hosts.get(1));
                hosts.get(1).send(hosts.get(0));
                network.run(100 * MILLI);

                assertThat(hosts.get(0).view(hosts.get(1)).state()).isIn(MemberState.ALIVE, MemberState.SUSPECT);
                assertThat(hosts.get(1).view(hosts.get(0)).state()).isIn(MemberState.ALIVE, MemberState.SUSPECT);
            }
        });
    }
}
