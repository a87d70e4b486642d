package io.meshd.node.sim;

import static io.meshd.node.sim.DhtHomes.MINUTE;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.sim.DhtHomes.Gate;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Gossip brings a home back to all laptops as soon as one has found it through the DHT, but gives the others no path. */
@Tag("long")
class MeshHotspotTest {
    private static final System.Logger LOG = System.getLogger(MeshHotspotTest.class.getName());

    @ParameterizedTest
    @CsvSource({"1, 3", "3, 1", "2, 2"})
    void allLaptopsBehindOneHardNatReachAllHostsAtHome(int servers, int travellers) {
        Simulation.run("dht-hotspot", 1, network -> {
            DhtHomes homes = new DhtHomes(network);
            NatBox hotspot = homes.router(Gate.HARD);
            List<SimulatedHost> home = homes.lan("server", servers, homes.router(Gate.EASY));
            List<SimulatedHost> laptops = homes.lan("laptop", travellers, hotspot);
            homes.settle(Stream.concat(home.stream(), laptops.stream()).toArray(SimulatedHost[]::new));
            for (int nap = 0; nap < 8; nap++) {
                // After a short nap, searches are asked for by paths that seem to work.
                boolean isShort = nap < 6;
                laptops.forEach(SimulatedHost::suspend);
                network.run(isShort ? 5 * SECOND : 3 * MINUTE);
                hotspot.restart();
                laptops.forEach(SimulatedHost::wake);
                long tookNanos = 0;
                for (SimulatedHost laptop : laptops) {
                    for (SimulatedHost server : home) {
                        tookNanos += nap % 2 == 0
                                ? homes.timeToReach(laptop, server)
                                : homes.timeToReach(server, laptop);
                    }
                }
                LOG.log(System.Logger.Level.INFO,
                        travellers + " laptops and " + servers + " servers: " + tookNanos / SECOND + " s");
                assertThat(tookNanos).as("nap " + nap).isLessThan(2 * MINUTE);
                network.run(network.random.nextLong(isShort ? 5 * SECOND : MINUTE));
            }
        });
    }
}
