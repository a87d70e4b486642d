package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests {@code up --open}: the node admits everybody who proves a key, under a free name that the newcomer keeps. */
@NeedsLab
@Tag("nightly")
class OpenIT {
    private static final Duration SOON = Duration.ofSeconds(5);

    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost open = new MeshdHost(lab.host("open"), "");
    private final MeshdHost beta = new MeshdHost(lab.host("beta"), "");

    private static String peerId(MeshdHost host) {
        return host.json("identity", "show").get("peer_id").asString();
    }

    private static String status(MeshdHost host) {
        return host.meshd("status").orThrow().out();
    }

    private static String overlay(MeshdHost host) {
        return host.overlay(false);
    }

    /** Starts a host that knows the open node's key and trusts no peer. */
    private void join(MeshdHost host) {
        host.up("--open", "--seed", peerId(open) + "@" + open.seed());
    }

    private void awaitPings(MeshdHost one, MeshdHost other) {
        await(SOON, () -> {
            assertSucceeds(one.ping(overlay(other)));
            assertSucceeds(other.ping(overlay(one)));
        });
    }

    private Path known() {
        return open.host().home().resolve("state/known_peers");
    }

    @Test
    void newcomerWithTheOpenNodesKeyJoinsAndIsRememberedByName() throws IOException {
        open.up("--open");
        assertThat(status(open)).contains("--open: this host is open: any host that reaches its UDP port");
        join(beta);

        awaitPings(open, beta);
        JsonNode peer = open.json("peers").get("peers").get(0);
        assertThat(peer.get("name").asString()).isEqualTo("beta");
        assertThat(peer.get("source").asString()).isEqualTo("open");
        assertThat(beta.json("peers").get("peers").get(0).get("name").asString()).isEqualTo("open");
        assertThat(known()).hasContent("beta " + peerId(beta) + "\n");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(known()))).isEqualTo("rw-------");

        // Both nodes remember each other, so neither needs the options again.
        open.meshd("down").orThrow();
        beta.meshd("down").orThrow();
        open.up("--open");
        beta.up("--open");
        awaitPings(open, beta);

        // Without --open, the node ignores the newcomers that it remembers.
        open.meshd("down").orThrow();
        open.up();
        assertThat(open.json("peers").get("peers")).isEmpty();
        assertThat(open.warnings()).isEmpty();
        assertThat(beta.pings(overlay(open))).isFalse();
    }

    @Test
    void anotherKeyUnderTheNameIsRefusedUntilTheNameIsGivenUp() {
        open.up("--open");
        join(beta);
        awaitPings(open, beta);
        MeshdHost impostor = new MeshdHost(lab.host("other"), "");
        rename(impostor, "beta");
        join(impostor);

        await(SOON, () -> assertThat(status(open)).contains("a newcomer with the name beta is refused"));
        assertThat(status(open)).contains(" untrust beta`");
        assertThat(impostor.pings(overlay(open))).isFalse();
        assertThat(open.json("peers").get("peers")).hasSize(1);
        assertThat(beta.pings(overlay(open))).isTrue();

        beta.meshd("down").orThrow();
        open.meshd("untrust", "beta").orThrow();

        await(Duration.ofSeconds(15), () -> assertSucceeds(impostor.ping(overlay(open))));
        assertThat(status(open)).doesNotContain("is refused");
    }

    @Test
    @Tag("story")
    void doorOpensAndShutsByReload() {
        beta.trust(open);
        open.up();
        beta.up("--seed", "open@" + open.seed());
        assertThat(open.json("peers").get("peers")).isEmpty();

        open.configure("[policy]\nstrict_allowlist = false");
        open.meshd("reload").orThrow();

        await(Duration.ofSeconds(10), () -> assertSucceeds(beta.ping(overlay(open))));
        assertThat(open.json("status").get("warnings").toString()).contains("this host is open");

        open.configure("");
        open.meshd("reload").orThrow();

        assertThat(open.json("peers").get("peers")).isEmpty();
        assertThat(beta.pings(overlay(open))).isFalse();
        assertThat(open.warnings()).isEmpty();
    }

    private static void rename(MeshdHost host, String name) {
        Path config = host.host().home().resolve("meshd.toml");
        try {
            Files.writeString(config, "[node]\nname = \"" + name + "\"\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
