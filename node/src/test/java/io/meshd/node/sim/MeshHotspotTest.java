package io.meshd.node.sim;

import static io.meshd.node.sim.DhtHomes.MINUTE;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.sim.DhtHomes.Gate;
import io.meshd.testing.SuccessRate;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Gossip brings a home back to all laptops as soon as one has found it through the DHT, but gives the others no path. */
@Tag("long")
class MeshHotspotTest {
    private static final int PROMISED_PERCENT = 99;
    private static final int NAPS = 8;

    /** Laptops behind one hard NAT, and servers at home behind an easy one. */
    private static final class Trip {
        final DhtHomes homes;
        final NatBox hotspot;
        final List<SimulatedHost> servers;
        final List<SimulatedHost> laptops;
        long longestNanos;

        Trip(SimulatedNetwork network, int serverCount, int laptopCount) {
            homes = new DhtHomes(network);
            hotspot = homes.router(Gate.HARD);
            servers = homes.lan("server", serverCount, homes.router(Gate.EASY));
            laptops = homes.lan("laptop", laptopCount, hotspot);
            homes.settle(Stream.concat(servers.stream(), laptops.stream()).toArray(SimulatedHost[]::new));
        }

        void nap(long nanos) {
            laptops.forEach(SimulatedHost::suspend);
            homes.network.run(nanos);
            hotspot.restart();
            laptops.forEach(SimulatedHost::wake);
        }

        void napAndConnectRepeatedly() {
            for (int nap = 0; nap < NAPS; nap++) {
                // After a short nap, searches are asked for by paths that seem to work.
                boolean isShort = nap < NAPS - 2;
                nap(isShort ? 5 * SECOND : 3 * MINUTE);
                connectAll(nap % 2 == 0);
                homes.network.run(homes.network.random.nextLong(isShort ? 5 * SECOND : MINUTE));
            }
        }

        /** Connects one pair after the other. That may be slow by chance, but it never fails. */
        void connectAll(boolean isFromLaptops) {
            long allNanos = 0;
            for (SimulatedHost laptop : laptops) {
                for (SimulatedHost server : servers) {
                    long tookNanos = isFromLaptops
                            ? homes.timeToReach(laptop, server)
                            : homes.timeToReach(server, laptop);
                    assertThat(tookNanos).as(() -> describe(laptop, server) + describe(server, laptop))
                            .isLessThan(DhtHomes.PATIENCE_NANOS);
                    allNanos += tookNanos;
                }
            }
            longestNanos = Math.max(longestNanos, allNanos);
        }

        private static String describe(SimulatedHost host, SimulatedHost peer) {
            return "%s with mapping %s after %d searches: %s%n".formatted(host,
                    host.node().inspection().ownEndpoints().mapping(),
                    host.node().inspection().pathCounters().searches(),
                    host.view(peer).decisions().stream().map(decision -> decision.reason()).distinct().toList());
        }
    }

    /** Nobody relays here. Several servers share the flows of their NAT for all searches: a slow case of the manual. */
    private static void requireInTime(LongStream seeds, int servers, int laptops, Consumer<Trip> story) {
        SuccessRate rate = new SuccessRate(PROMISED_PERCENT);
        Simulation.run("dht-hotspot", seeds, network -> {
            Trip trip = new Trip(network, servers, laptops);
            story.accept(trip);
            rate.add(network.seed, trip.longestNanos < (servers > 1 ? 3 : 2) * MINUTE,
                    trip.longestNanos / SECOND + " s");
        });
        rate.require();
    }

    @ParameterizedTest
    @CsvSource({"1, 3", "3, 1", "2, 2"})
    void allLaptopsBehindOneHardNatReachAllHostsAtHome(int servers, int laptops) {
        requireInTime(TestSeeds.of(1), servers, laptops, Trip::napAndConnectRepeatedly);
    }

    @ParameterizedTest
    @CsvSource({"1, 3", "3, 1", "2, 2"})
    @Tag("nightly")
    void theyConnectInTimeAfterEachOfAHundredNaps(int servers, int laptops) {
        requireInTime(TestSeeds.of(Math.ceilDiv(100, NAPS), 18291086, 571472541), servers, laptops,
                Trip::napAndConnectRepeatedly);
    }

    @ParameterizedTest
    @CsvSource({"1, 3", "3, 1", "2, 2"})
    @Tag("nightly")
    void pairsConnectLongAfterTheFirstHasMet(int servers, int laptops) {
        requireInTime(TestSeeds.of(1), servers, laptops, trip -> {
            SimulatedNetwork network = trip.homes.network;
            for (boolean isFromLaptops : List.of(true, false)) {
                trip.nap(3 * MINUTE);
                network.run(network.random.nextLong(2 * MINUTE, 15 * MINUTE));
                trip.connectAll(isFromLaptops);
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 2"})
    void threeFailedSearchesDoNotKeepHostsApart(int servers, int laptops) {
        requireInTime(TestSeeds.of(1), servers, laptops, trip -> {
            trip.connectAll(true);
            SimulatedHost laptop = trip.laptops.getFirst();
            LongSupplier searches = () -> laptop.node().inspection().pathCounters().searches();
            for (int failed = 0; failed < 3; failed++) {
                trip.nap(MINUTE);
                long before = searches.getAsLong();
                for (int i = 0; i < 1_200 && searches.getAsLong() == before; i++) {
                    laptop.reaches(trip.servers.getFirst(), SECOND / 10);
                }
            }
            trip.nap(MINUTE);
            trip.connectAll(true);
        });
    }
}
