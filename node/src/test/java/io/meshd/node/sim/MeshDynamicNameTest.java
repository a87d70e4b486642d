package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.MILLI;
import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A home server behind a dynamic name gets another address, and its DNS record follows later. */
class MeshDynamicNameTest {
    private static final String NAME = "home.example";
    private static final long FOUND_NANOS = 10 * SECOND;

    /**
     * Another peer that still answers must not make the client wait longer.
     *
     * @param seconds time until the name has the new address
     */
    @ParameterizedTest
    @CsvSource({"20, false", "90, false", "400, false", "20, true", "90, true", "400, true"})
    @Tag("long")
    void peerIsFoundAtItsNewAddressSoonAfterItsName(int seconds, boolean hasCompany) {
        Simulation.run("dynamic-name", 3, network -> {
            network.conditions(LinkConditions.CLEAN.withDelay(20 * MILLI, 5 * MILLI));
            SimulatedHost home = network.host("home");
            SimulatedHost other = network.host("other");
            SimulatedHost client = network.host("client",
                    network.nat("hotel", NatBoxBehaviour.PORT_RESTRICTED).inside());
            client.trust(home);
            home.trust(client);
            if (hasCompany) {
                client.trust(other);
                other.trust(client);
                client.seed(other);
            }
            client.seedByName(home, NAME);
            InetAddress[] record = {address(home)};
            resolve(network, client, record);
            List.of(home, other, client).forEach(SimulatedHost::start);
            network.await(FOUND_NANOS, "the first contact", () -> client.reaches(home, SECOND));
            network.run(10 * SECOND);

            home.roam(network.internet());
            for (int i = 0; i < seconds; i++) {
                client.send(home);
                network.run(SECOND);
            }
            record[0] = address(home);
            network.await(FOUND_NANOS, "contact at the new address", () -> client.reaches(home, SECOND / 2));
        });
    }

    private static InetAddress address(SimulatedHost host) {
        return host.addresses().getFirst().getAddress();
    }

    /** Answers the client's lookups each second, as a daemon does. */
    private static void resolve(SimulatedNetwork network, SimulatedHost client, InetAddress[] record) {
        network.in(SECOND, () -> {
            client.turn(node -> {
                if (node.inspection().unresolvedNames().contains(NAME)) {
                    node.resolved(client.clockNanos(), NAME, List.of(record[0]), null);
                }
            });
            resolve(network, client, record);
        });
    }
}
