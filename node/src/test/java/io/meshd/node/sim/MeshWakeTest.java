package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Prefix;
import io.meshd.protocol.Frame;
import io.meshd.protocol.services.Advertisement;
import io.meshd.protocol.services.WakeTarget;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MeshWakeTest {

    @Test
    @Tag("long")
    void aDayOfProbesWakesNobodyAndThenAConnectionDoes() {
        Simulation.run("sleeper", 1, network -> {
            SimulatedHost laptop = network.mesh(3).get(1);
            SimulatedHost nas = network.hosts().getLast();
            network.formMesh(30 * SECOND);
            nas.tellHost(state -> state.withServices(
                    Advertisement.NONE.withWake(
                            new WakeTarget(true, false, List.of(1L), Prefix.parse("192.168.1.0/24").orThrow(), 2))));
            network.run(60 * SECOND);
            nas.suspend();
            network.run(24 * 3_600 * SECOND);
            laptop.crash();
            laptop.start();
            assertThat(laptop.reaches(nas, SECOND)).isFalse();
            assertThat(network.hosts()).flatExtracting(host -> host.calls).isEmpty();

            byte[] syn = ByteBuffer.allocate(40).put(HexFormat.of().parseHex("450000280000000040060000"))
                    .put(laptop.overlay(false).bytes()).put(nas.overlay(false).bytes()).putInt(22).putLong(0)
                    .putShort((short) 0x5002).array();
            laptop.turn(node -> node.send(laptop.clockNanos(), syn));

            assertThat(laptop.calls).extracting(Frame.WakeAsked::port).containsExactly(22);
        });
    }
}
