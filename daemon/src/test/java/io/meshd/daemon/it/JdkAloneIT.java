package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.JdkAlone;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.ShownOutput;
import io.meshd.protocol.PathClass;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;

/** A host without native access, /proc and POSIX permissions is a whole member. */
@NeedsLab
@Needs({"curl", "nginx"})
@Tag("nightly")
class JdkAloneIT {
    private static final Duration SOON = Duration.ofSeconds(30);

    private final Lab lab = Lab.open();
    private final Router office = lab.router("office", NatKind.MASQUERADE);
    private final LabHost alpha = office.host("alpha");
    private final MeshdHost relay = new MeshdHost(lab.host("relay"), "[relay]\nlisten_tcp = \"0.0.0.0\"\n");
    private final MeshdHost beta = new MeshdHost(lab.router("home", NatKind.MASQUERADE).host("beta"), "");
    private final Path launcher;

    JdkAloneIT() throws IOException {
        launcher = JdkAlone.launcher(lab.folder().resolve("jdk"), true);
    }

    @AfterEach
    void end() {
        lab.close();
    }

    private String[] command(String... arguments) {
        return Stream.concat(Stream.of(launcher.toString(), "--home", alpha.home().toString()), Stream.of(arguments))
                .toArray(String[]::new);
    }

    private SystemCommands.Result meshd(String... arguments) {
        return alpha.run(Duration.ofMinutes(2), command(arguments));
    }

    private String log() {
        return alpha.log("state/meshd.log");
    }

    @Test
    void joinsThroughANatMovesAndFallsBackToTcp() throws IOException {
        relay.trust(beta);
        beta.trust(relay, "--relay", "--introducer", "--seed", relay.seed());
        relay.up();
        beta.up();
        assertSucceeds(meshd("join", relay.json("invite", "--name", "alpha").get("token").asString(), "--userspace"));
        await(SOON, this::log,
                () -> assertThat(beta.pathTo(MeshdHost.onBareHost(alpha)).pathClass())
                        .isEqualTo(PathClass.SIGNALING_THEN_DIRECT));

        String pid = Files.readString(alpha.home().resolve("run/meshd.pid")).strip();
        assertThat(Files.readString(Path.of("/proc", pid, "maps"))).doesNotContain("jnidispatch", "libnetty",
                "libcrypto");
        assertThat(meshd("status").orThrow().out()).contains("alpha");
        assertThat(meshd("doctor").orThrow().out()).doesNotContain("sudo");
        assertThat(meshd("up").err()).contains("already running with pid " + pid);

        alpha.start("web.log", command("web", "--port", "8821", "--no-browser"));
        await(SOON, () -> ShownOutput.assertPrinted("web-ui", "meshd web", alpha.log("web.log")));
        assertThat(alpha.run("curl", "-fsS", "--noproxy", "*", "http://127.0.0.1:8821/").orThrow().out())
                .contains("app.js");

        carriesFilesInBothDirections();

        alpha.renumber();
        await(SOON, this::log, () -> assertThat(meshd("netcheck").out()).contains("addresses  " + alpha.address()));

        office.machine().nft(
                "table inet office { chain filtered { type filter hook forward priority -10; meta l4proto udp drop; }; }\n");
        await(SOON, this::log, () -> assertThat(meshd("why", "relay").out()).contains("over TCP"));
        await(SOON, this::log, () -> assertSucceeds(meshd("ping", "-c", "1", "beta")));

        assertSucceeds(meshd("down"));
        assertThat(alpha.home().resolve("run")).isEmptyDirectory();
        assertThat(log()).doesNotContain("Exception", "ERROR", "WARNING: ");
    }

    /** Without /proc, the daemon cannot tell its user from others. */
    private void carriesFilesInBothDirections() throws IOException {
        String hash = alpha
                .run("sh", "-c", "head -c 5000000 /dev/urandom | tee $0/file | sha256sum", lab.folder().toString())
                .orThrow().out();
        for (LabHost host : List.of(alpha, beta.host())) {
            WebServer.run(host, "server { listen 8080; root %s; }".formatted(lab.folder()));
        }
        assertThat(fetch(alpha, "-x " + meshd("proxy").orThrow().out().strip() + " beta:8080").out()).isEqualTo(hash);
        assertThat(fetch(alpha, "-x 127.0.0.1:1080 beta:8080").err()).contains("407");
        assertThat(meshd("forward", "8081", "beta:8080").err()).contains("--all-users");
        assertSucceeds(meshd("forward", "8081", "beta:8080", "--all-users"));
        assertThat(fetch(alpha, "localhost:8081").out()).isEqualTo(hash);
        assertSucceeds(meshd("expose", "8080"));
        String address = new ObjectMapper().readTree(meshd("status", "--json").out()).at("/addresses/0").asString();
        assertThat(fetch(beta.host(), address.replaceFirst("/.*", ":8080")).out()).isEqualTo(hash);
    }

    private static SystemCommands.Result fetch(LabHost host, String from) {
        return host.run(Duration.ofMinutes(1), "sh", "-c", "env -i curl -fsS " + from + "/file | sha256sum");
    }
}
