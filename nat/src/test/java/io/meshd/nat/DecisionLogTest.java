package io.meshd.nat;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.Endpoint;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class DecisionLogTest {
    private static final Endpoint PATH = new Endpoint.Direct(
            new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 51_821));

    private final DecisionLog log = new DecisionLog();

    private void add(@Nullable Endpoint from, @Nullable Endpoint to, String reason) {
        log.add(new Decision(0, from, to, reason, "", null, 1));
    }

    @Test
    void attemptsToReachAnAbsentPeerLeaveHowItsPathWasLost() {
        add(null, PATH, "found");
        add(PATH, null, "lost");
        for (int i = 1; i <= 1_000; i++) {
            add(null, null, "attempt " + i);
        }

        assertThat(log.snapshot()).map(Decision::reason).hasSize(2 + DecisionLog.WITHOUT_PATH_MAX)
                .startsWith("found", "lost").endsWith("attempt 999", "attempt 1000");
    }

    @Test
    void keepsTheNewestDecisions() {
        for (int i = 1; i <= 100; i++) {
            add(PATH, PATH, "stay " + i);
        }

        assertThat(log.snapshot()).map(Decision::reason).hasSize(DecisionLog.DECISIONS_MAX).startsWith("stay 37")
                .endsWith("stay 100");
    }
}
