package io.meshd.daemon.host.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.CountersReport;
import io.meshd.identity.Identity;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.netlink.KernelPeer;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class KernelTotalsTest {
    private static final TunnelKey BETA = key(1);
    private static final TunnelKey GAMMA = key(2);

    private final KernelTotals totals = new KernelTotals();

    private static TunnelKey key(int seed) {
        return Identity.generate(new SplittableRandom(seed)).publicKey().tunnelKey();
    }

    private static KernelPeer.Traffic traffic(TunnelKey peer, long received, long sent) {
        return new KernelPeer.Traffic(peer, received, sent);
    }

    @Test
    void totalsNeverShrink() {
        assertThat(totals.add(List.of(traffic(BETA, 100, 1_000), traffic(GAMMA, 30, 300))))
                .isEqualTo(new CountersReport.Kernel(1_300, 130));
        assertThat(totals.add(List.of(traffic(BETA, 100, 1_001), traffic(GAMMA, 30, 300))))
                .isEqualTo(new CountersReport.Kernel(1_301, 130));

        assertThat(totals.add(List.of(traffic(GAMMA, 31, 300)))).as("beta is removed")
                .isEqualTo(new CountersReport.Kernel(1_301, 131));
        assertThat(totals.add(List.of(traffic(BETA, 5, 50), traffic(GAMMA, 31, 300)))).as("beta is there again")
                .isEqualTo(new CountersReport.Kernel(1_351, 136));
        assertThat(totals.add(List.of(traffic(BETA, 1, 2), traffic(GAMMA, 31, 300)))).as("removed and added at once")
                .isEqualTo(new CountersReport.Kernel(1_353, 137));
    }
}
