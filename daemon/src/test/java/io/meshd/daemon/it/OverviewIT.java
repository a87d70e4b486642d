package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests the first lines of {@code status}: who is reached, who is not, offers, the exit node, and removed hosts. */
@NeedsLab
@Tag("nightly")
class OverviewIT {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @AutoClose
    private final Lab lab = Lab.open();

    private static JsonNode overview(MeshdHost host) {
        return host.json("status").get("overview");
    }

    @Test
    void statusBeginsWithWhatMattersNow() {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        MeshdHost gamma = new MeshdHost(lab.host("gamma"), "");
        MeshdHost.trustEachOther(List.of(alpha, beta, gamma));
        alpha.up();
        beta.up("--seed", alpha.seed());
        await(LIMIT, () -> assertThat(overview(alpha).get("reached").toString()).isEqualTo("[\"beta\"]"));
        assertThat(overview(alpha).at("/not_reached/0/name").asString()).isEqualTo("gamma");

        beta.meshd("claim", "192.168.50.0/24", "0.0.0.0/0").orThrow();
        await(LIMIT,
                () -> assertThat(overview(alpha).at("/offers/0/prefixes/0").asString()).isEqualTo("192.168.50.0/24"));
        assertThat(alpha.meshd("status").orThrow().out().lines()).startsWith("reached      beta",
                "not reached  gamma (not seen since meshd started)", "offered      192.168.50.0/24 by beta");

        alpha.meshd("trust", "beta", "--prefix", "192.168.50.0/24,0.0.0.0/0", "--add").orThrow();
        await(LIMIT, () -> assertThat(overview(alpha).path("exit_node").toString()).contains("\"available\":true"));
        assertThat(overview(alpha).at("/exit_node/name").asString()).isEqualTo("beta");
        assertThat(overview(alpha).get("offers")).isEmpty();

        alpha.meshd("untrust", "gamma").orThrow();
        await(LIMIT, () -> assertThat(overview(alpha).at("/removed/0/name").asString()).isEqualTo("gamma"));
        assertThat(overview(alpha).get("not_reached")).isEmpty();
    }
}
