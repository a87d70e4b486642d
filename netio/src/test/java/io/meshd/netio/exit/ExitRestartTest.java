package io.meshd.netio.exit;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** No packet of a host bypasses its exit node, whenever its daemons are stopped, killed and started. */
final class ExitRestartTest {
    private static final int SEEDS = 50;

    @Test
    void nothingLeavesBesideTheExitNode() throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            try {
                new ExitSimulation(seed).run();
            } catch (AssertionError | IOException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }
}
