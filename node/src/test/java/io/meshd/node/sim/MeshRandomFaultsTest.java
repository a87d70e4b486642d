package io.meshd.node.sim;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MeshRandomFaultsTest {
    private static final int SEEDS = 40;

    @Test
    @Tag("long")
    void meshSurvivesWeather() {
        Simulation.run("weather", SEEDS,
                network -> new RandomFaults(network).run());
    }
}
