package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.diagnosis.Cause;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MemberState;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A mesh so large that idle members keep few sessions. A quarter of them are behind symmetric NATs. */
@Tag("slow")
@Tag("long")
@Tag("nightly")
class MeshIdleTest {
    private static final int HOSTS = 36;

    /** With the last seed, the renewal of an idle session gets no answer. */
    static LongStream seeds() {
        return TestSeeds.of(1, 265_663_982_000_001L);
    }

    private static boolean isHard(int host) {
        return host > HOSTS * 3 / 4;
    }

    private static void assertReaches(SimulatedNetwork network, SimulatedHost from, List<SimulatedHost> others,
            long seconds) {
        List<SentPacket> packets = others.stream().filter(to -> to != from && !from.hasSession(to)).map(from::send)
                .toList();
        assertThat(packets).hasSizeGreaterThan(4);
        network.await(seconds * SECOND, "all arrive", () -> packets.stream().allMatch(SentPacket::hasArrived));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void membersCostLittleAndConnectOnDemandAlsoWithoutTheRelay(long seed) {
        SimulatedNetwork network = new SimulatedNetwork(seed, false);
        IdleMesh mesh = new IdleMesh(network, HOSTS,
                i -> isHard(i) ? NatBoxBehaviour.SYMMETRIC_RANDOM : NatBoxBehaviour.PORT_RESTRICTED);
        assertThat(mesh.members.stream().mapToDouble(mesh.count(5)::get).average().orElseThrow()).isLessThan(50);
        assertThat(network.firstDoubt()).isNull();

        SimulatedHost user = mesh.members.getFirst();
        assertReaches(network, user, mesh.members, 2);
        assertReaches(network, mesh.members.getLast(), mesh.members, 2);

        SimulatedHost server = mesh.members.get(1);
        SimulatedFlow.between(network, user, server, 3 * SECOND, SECOND / 2);
        network.run(3 * SECOND);
        server.crash();
        user.send(server);
        network.await(12 * SECOND, "a peer in use is dead", () -> user.stateOf(server) == MemberState.DEAD);
        network.run(120 * SECOND);
        server.start();
        network.run(660 * SECOND);
        assertThat(network.firstDoubt()).isNull();
        assertThat(mesh.members.subList(2, HOSTS * 3 / 4)).as("direct sessions in use stay").allMatch(user::hasSession);
        assertThat(mesh.members.subList(HOSTS * 3 / 4, HOSTS - 1)).as("idle ones leave the relay")
                .noneMatch(to -> user.view(to).endpoint() instanceof Endpoint.Relayed);
        for (SimulatedHost host : mesh.members) {
            assertThat(host.node().neighbours(host.clockNanos())).filteredOn(view -> !view.hasSession())
                    .allSatisfy(view -> assertThat(host.node().inspection().verdict(host.clockNanos(), view).cause())
                            .isEqualTo(Cause.IDLE));
        }

        mesh.relay.crash();
        assertReaches(network, mesh.members.get(2), mesh.members.subList(0, HOSTS * 3 / 4), 120);
    }
}
