package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertPath;
import static io.meshd.daemon.lab.LabAssertions.assertRunning;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.Transfer;
import io.meshd.protocol.PathClass;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Daemons with the options of Java that users get. Most other tests turn the optimising compiler off. */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("nightly")
class LauncherOptionsIT {
    /** Enough packets for the compiler to replace the code while it runs. */
    private static final int TRANSFER_BYTES = 50_000_000;

    @AutoClose
    private final Lab lab = Lab.open();
    private MeshdHost alpha;
    private MeshdHost relay;
    private MeshdHost gamma;

    @BeforeAll
    void start() {
        alpha = new MeshdHost(lab.host("alpha"), "");
        relay = new MeshdHost(lab.host("relay"), "");
        gamma = new MeshdHost(lab.host("gamma"), "");
        MeshdHost.trustEachOther(List.of(alpha, relay, gamma));
        RelayIT.block(alpha.host(), gamma.host());
        RelayIT.block(gamma.host(), alpha.host());
        start(relay, "up");
        for (MeshdHost end : List.of(alpha, gamma)) {
            end.trust(relay, "--relay");
            start(end, "up", "--seed", relay.seed());
        }
    }

    private static void start(MeshdHost host, String... arguments) {
        host.host().start("daemon.log", Map.of("own_flags", ""), host.command(arguments).toArray(String[]::new));
        await(Duration.ofSeconds(30), () -> assertRunning(host));
    }

    /** The launcher tells Java to ignore unknown options, which would hide a misspelt one. */
    @Test
    void javaKnowsEveryOption() throws IOException {
        String line = Files.readString(Path.of("/proc", alpha.json("status").get("pid").asString(), "cmdline"));
        assertThat(line).doesNotContain("TieredStopAtLevel");

        String strict = line.substring(0, line.indexOf("io.meshd.daemon.Main"))
                .replace("+IgnoreUnrecognizedVMOptions", "-IgnoreUnrecognizedVMOptions");

        assertSucceeds(alpha.host().run((strict + "-version").split("\0")));
    }

    @Test
    void directTransfersArriveUnchanged() throws IOException {
        assertTransfers(relay);
        await(Duration.ofSeconds(10), () -> assertThat(alpha.pathTo(relay).endpoint()).isNotNull());
    }

    @Test
    void relayedTransfersArriveUnchanged() throws IOException {
        assertTransfers(gamma);
        await(Duration.ofSeconds(10), () -> assertPath(alpha, gamma, PathClass.RELAY));
    }

    private void assertTransfers(MeshdHost peer) throws IOException {
        await(Duration.ofSeconds(20), () -> assertSucceeds(alpha.ping(peer.overlay(false))));
        assertThat(Transfer.run(alpha.host(), peer.host(), peer.overlay(false), TRANSFER_BYTES))
                .matches(Transfer::isRight);
        assertThat(Transfer.run(peer.host(), alpha.host(), alpha.overlay(true), TRANSFER_BYTES))
                .matches(Transfer::isRight);
    }
}
