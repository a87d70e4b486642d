package io.meshd.node.sim;

import static io.meshd.node.sim.SimulatedNetwork.SECOND;

import java.util.function.Consumer;

/** Common parts of simulations with hostile hosts. */
final class HostileScenario {
    static final long ACT_NANOS = 10 * SECOND;
    private static final int SEEDS = 3;

    private HostileScenario() {}

    static void run(String name, Consumer<SimulatedNetwork> scenario) {
        Simulation.run("hostile-" + name, SEEDS, scenario);
    }

    static HostileMember settle(SimulatedNetwork network) {
        network.mesh(3);
        HostileMember mallory = new HostileMember(network, "198.18.9.9", network.hosts());
        start(network, mallory);
        return mallory;
    }

    static void start(SimulatedNetwork network, HostileMember mallory) {
        network.startAll();
        mallory.line.start();
        network.await(20 * SECOND, "the mesh", network::isWhole);
        network.run(SECOND);
    }

    /** Requires that the mesh works and uses little memory after the attack has ended. */
    static void requireRest(SimulatedNetwork network) {
        network.run(60 * SECOND);
        Liveness.requireTraffic(network);
        MemoryUse.require(network);
    }
}
