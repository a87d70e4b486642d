package io.meshd.daemon.host.exit;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.RouteProblem;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class ExitRoutesTest {
    /** Gate may also be a relay, seed and introducer, which {@code untrust} would end too. */
    @Test
    void adviceForAnExitNodeThatIsAwayEndsOnlyTheExit() {
        TunnelKey gate = Identity.generate(new SplittableRandom(1)).publicKey().tunnelKey();

        assertThat(ExitRoutes.unavailable(new RouteView(Prefix.parse("0.0.0.0/0").orThrow(), "gate", gate, false,
                RouteProblem.of("its owner is gone"), false))).contains("the exit node gate is not available",
                        "run `meshd exit off`")
                .doesNotContain("untrust");
    }
}
