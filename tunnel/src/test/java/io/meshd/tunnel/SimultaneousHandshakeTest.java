package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelSimulation.MILLIS;
import static io.meshd.tunnel.TunnelSimulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.DropReason;
import io.meshd.protocol.Event;
import io.meshd.tunnel.TunnelSimulation.Host;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests two peers that begin a handshake at the same moment. */
class SimultaneousHandshakeTest {
    /**
     * All orders in which two initiations, two responses and two first packets can arrive, as delays of these messages.
     */
    private static List<Map<String, Long>> orders() {
        List<Map<String, Long>> orders = new ArrayList<>();
        long[] delays = {MILLIS, 7 * MILLIS, 23 * MILLIS};
        for (long init1 : delays) {
            for (long init2 : delays) {
                for (long response1 : delays) {
                    for (long response2 : delays) {
                        for (long data1 : new long[]{MILLIS, 11 * MILLIS}) {
                            for (long data2 : new long[]{MILLIS, 11 * MILLIS}) {
                                orders.add(Map.of("1/1", init1, "2/1", init2, "1/2", response1, "2/2", response2,
                                        "1/4", data1, "2/4", data2));
                            }
                        }
                    }
                }
            }
        }
        return orders;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("long")
    void carriesEveryPacketInEveryOrderOfArrival(boolean stock) {
        int seed = 0;
        for (Map<String, Long> order : orders()) {
            TunnelSimulation tunnelSimulation = new TunnelSimulation(seed++);
            Host a = tunnelSimulation.host(1);
            Host b = tunnelSimulation.host(2);
            a.add(b, stock, null, 0);
            b.add(a, stock, null, 0);
            tunnelSimulation.fate = datagram -> new long[]{order.get(datagram.from.number + "/" + datagram.type())};

            a.send(b);
            b.send(a);
            tunnelSimulation.run(SECONDS);
            a.send(b);
            b.send(a);
            tunnelSimulation.run(SECONDS);

            assertThat(a.delivered).as("%s", order).hasSize(2);
            assertThat(b.delivered).as("%s", order).hasSize(2);
            assertThat(a.peer(b).keypairs.current()).isNotNull();
            if (!stock) {
                assertSameSession(a, b, order);
            }
        }
    }

    private static void assertSameSession(Host a, Host b, Map<String, Long> order) {
        assertThat(a.current(b).initiator).as("%s", order).isNotEqualTo(b.current(a).initiator);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void renewsCrossedSessionsWithoutLoss(boolean stock) {
        TunnelSimulation tunnelSimulation = new TunnelSimulation(3);
        Host a = tunnelSimulation.host(1);
        Host b = tunnelSimulation.host(2);
        a.add(b, stock, null, 0);
        b.add(a, stock, null, 0);
        int packets = 0;
        for (long t = 0; t < 400 * SECONDS; t += 20 * MILLIS) {
            a.send(b);
            b.send(a);
            packets++;
            tunnelSimulation.run(20 * MILLIS);
        }
        tunnelSimulation.run(SECONDS);

        assertThat(a.delivered).hasSize(packets);
        assertThat(b.delivered).hasSize(packets);
        // At most the response to the abandoned initiation is dropped.
        assertThat(a.drops(DropReason.NO_SESSION) + b.drops(DropReason.NO_SESSION)).isLessThanOrEqualTo(1);
    }

    @Test
    void survivesLossRepetitionAndReordering() {
        for (int seed = 0; seed < 30; seed++) {
            TunnelSimulation tunnelSimulation = new TunnelSimulation(seed);
            Host a = tunnelSimulation.host(1);
            Host b = tunnelSimulation.host(2);
            a.add(b, seed % 2 == 0, null, 0);
            b.add(a, seed % 2 == 0, null, 0);
            tunnelSimulation.fate = _ -> {
                int number = tunnelSimulation.random.nextInt(10) < 2 ? 0 : 1 + tunnelSimulation.random.nextInt(2);
                return tunnelSimulation.random.longs(number, MILLIS, 200 * MILLIS).toArray();
            };
            for (int i = 0; i < 300; i++) {
                a.send(b);
                b.send(a);
                tunnelSimulation.run(SECONDS);
            }
            tunnelSimulation.run(2 * SECONDS);

            // The network loses a fifth. Almost nothing is lost because there is no session.
            assertThat(a.delivered.size()).as("seed %s", seed).isBetween(200, 300);
            assertThat(b.delivered.size()).as("seed %s", seed).isBetween(200, 300);
            assertThat(a.events(Event.HandshakeGaveUp.class)).isEmpty();
        }
    }
}
