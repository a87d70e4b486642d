package io.meshd.daemon.lan;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.nat.lan.LanDiscovery;
import io.meshd.nat.lan.LanLink;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LanSocketsTest {
    @Test
    void hostWithManyContainersHasSocketsForTheFirstLinksOnly() {
        List<LanLink> all = new ArrayList<>();
        for (int index = 200; index > 0; index--) {
            all.add(new LanLink(index, InetAddress.ofLiteral("10.0.0." + index)));
        }

        assertThat(LanSockets.chosen(all)).isEqualTo(all.subList(0, LanDiscovery.LINKS_MAX));
    }
}
