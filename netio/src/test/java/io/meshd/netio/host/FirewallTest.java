package io.meshd.netio.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FirewallTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Firewall.Table TABLE = new Firewall.Table("inet", "meshd", "chain own { }\n");

    private final List<String> attempts = new ArrayList<>();
    /** nft refuses rules with this text. */
    private String refused = "nothing";
    private final ModelNftables kernel = new ModelNftables() {
        @Override
        public String load(String rules) {
            attempts.add(rules);
            return rules.contains(refused)
                    ? "nft: /dev/stdin:4:24-29: Error: syntax error, unexpected string"
                    : super.load(rules);
        }
    };
    private final Firewall firewall = new Firewall(kernel);

    @Test
    void anNftWithoutTypeofGetsItsTableToo() {
        refused = "typeof";

        assertThat(firewall.keep(0, TABLE)).isEmpty();
        assertThat(kernel.bodies.values()).singleElement().asString().contains("type mark;", "chain own");
    }

    @Test
    void aFailureIsRepeatedOnlyAfterAPause() {
        refused = "chain own";
        assertThat(firewall.keep(0, TABLE)).isNotEmpty();
        refused = "nothing";

        assertThat(firewall.keep(8 * SECOND, TABLE)).isNotEmpty();
        assertThat(firewall.keep(9 * SECOND, TABLE)).isEmpty();
    }

    @Test
    void nftRunsOnlyForWhatDiffers() {
        assertThat(firewall.remove("inet meshd")).isTrue();
        assertThat(attempts).isEmpty();

        assertThat(firewall.keep(0, TABLE)).isEmpty();
        assertThat(firewall.keep(SECOND, TABLE)).isEmpty();
        assertThat(attempts).hasSize(1);

        assertThat(firewall.remove("inet meshd", "netdev meshd")).isTrue();
        assertThat(attempts).hasSize(2);
    }

    @Test
    void anEmptiedTableIsLoadedAgainAlsoByTheNextDaemon() {
        assertThat(firewall.keep(0, TABLE)).isEmpty();
        for (Firewall daemon : List.of(firewall, new Firewall(kernel))) {
            kernel.flush("inet meshd");

            assertThat(daemon.keep(SECOND, TABLE)).isEmpty();
            assertThat(kernel.bodies.get("inet meshd")).contains("chain own");
        }
        kernel.changed();
        assertThat(firewall.keep(2 * SECOND, TABLE)).isEmpty();
        assertThat(attempts).hasSize(3);
    }

    @Test
    void aTableThatStaysIsReported() {
        assertThat(firewall.keep(0, TABLE)).isEmpty();
        refused = "delete";
        assertThat(firewall.remove("inet meshd")).isFalse();

        refused = "nothing";
        assertThat(firewall.remove("inet meshd")).isTrue();
        assertThat(kernel.bodies).isEmpty();
    }
}
