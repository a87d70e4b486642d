package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.Schemas;
import io.meshd.operator.demo.SystemCommands;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests {@code leave} on hosts that joined by invitation. */
@NeedsLab
@Tag("nightly")
class LeaveIT {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @AutoClose
    private final Lab lab = Lab.open();

    private MeshdHost host(String name) {
        return new MeshdHost(lab.host(name), "");
    }

    private static void join(MeshdHost newcomer, MeshdHost inviter, String... options) {
        String token = inviter.meshd("invite").orThrow().out().strip();
        String[] words = new String[options.length + 2];
        words[0] = "join";
        words[1] = token;
        System.arraycopy(options, 0, words, 2, options.length);
        newcomer.meshd(words).orThrow();
    }

    private static void awaitAlive(MeshdHost host, MeshdHost peer) {
        await(LIMIT, () -> assertThat(host.stateOf(peer)).as("%s on %s", peer.name(), host.name()).isEqualTo("alive"));
    }

    @Test
    void thenJoinsAnotherMeshAndTheSameOneAgain() {
        MeshdHost alpha = host("alpha");
        MeshdHost beta = host("beta");
        MeshdHost gamma = host("gamma");
        MeshdHost delta = host("delta");
        alpha.up();
        delta.up();
        join(beta, alpha);
        join(gamma, alpha);
        awaitAlive(beta, gamma);
        String key = beta.publicKeyLine();

        String left = beta.meshd("leave", "--yes", "--json").orThrow().out();

        Schemas.requireValid("leave", left);
        assertThat(left).contains("alpha", "gamma");
        assertThat(beta.meshd("daemon", "status").status()).isEqualTo(1);
        await(LIMIT, () -> assertThat(alpha.json("status").get("warnings").toString())
                .contains("beta does not trust this host any more", "untrust beta"));
        assertThat(beta.meshd("leave").orThrow().out()).isEqualTo("this host is in no mesh\n");

        join(beta, delta);
        awaitAlive(beta, delta);
        assertThat(beta.json("peers").get("peers")).hasSize(1);
        assertThat(beta.publicKeyLine()).isEqualTo(key);

        // The introduced gamma is not revoked by the end of trust.
        beta.meshd("leave", "--yes").orThrow();
        join(beta, alpha);
        awaitAlive(beta, gamma);
        assertThat(beta.stateOf(delta)).isEqualTo("absent");
    }

    @Test
    void leavesOnlyTheFurtherNetwork() {
        MeshdHost alpha = host("alpha");
        MeshdHost beta = host("beta");
        MeshdHost delta = host("delta");
        alpha.up();
        delta.up();
        join(beta, alpha);
        join(beta, delta, "--network", "office");
        Path office = beta.host().home().resolve("networks/office");
        assertThat(office.resolve("meshd.toml")).exists();

        SystemCommands.Result left = beta.meshd("leave", "--network", "office", "--yes").orThrow();

        assertThat(left.out()).startsWith("left office; no longer trusts delta");
        assertThat(office.resolve("meshd.toml")).doesNotExist();
        assertThat(Files.exists(office.resolve("identity"))).isTrue();
        assertThat(beta.json("status").get("networks")).isEmpty();
        awaitAlive(beta, alpha);

        join(beta, delta, "--network", "office");
        JsonNode networks = beta.json("status").get("networks");
        assertThat(networks).hasSize(1);
        assertThat(networks.get(0).get("network").asString()).isEqualTo("office");
    }
}
