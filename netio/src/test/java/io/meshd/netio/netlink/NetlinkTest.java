package io.meshd.netio.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Reads tables of this host's kernel, which every user may do. */
class NetlinkTest {
    /** AF_AX25. No kernel has routes or rules for it, as one that was booted without IPv6 has none for AF_INET6. */
    private static final int MISSING_FAMILY = 3;

    @Test
    void familyThatTheKernelLacksHasNoRules() throws IOException {
        try (Netlink netlink = Netlink.open()) {
            assertThat(netlink.rules(MISSING_FAMILY)).isEmpty();
        }
    }

    @Test
    void familyThatTheKernelLacksHasNoRoutes() throws IOException {
        try (Netlink netlink = Netlink.open()) {
            assertThat(netlink.routes(MISSING_FAMILY, RouteFilter.ALL)).isEmpty();
        }
    }
}
