package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertRunning;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Everything that prevents a daemon from starting must cause one clear line and the right exit status, and leave
 * nothing behind.
 */
@NeedsLab
@Needs({"wg", "wireguard-go"})
class StartFailuresIT {
    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost node = new MeshdHost(lab.host("node"), "");

    private static void refuses(SystemCommands.Result result, int status, String... words) {
        assertThat(result.status()).as(result.toString()).isEqualTo(status);
        assertThat(result.err().strip().lines()).as(result.toString()).hasSize(1);
        assertThat(result.err()).contains(words);
        assertThat(result.out()).isEmpty();
    }

    @Test
    void secondDaemonSaysWhichProcessRuns() {
        node.up();
        String pid = node.json("status").get("pid").asString();

        refuses(node.meshd("up", "--detach"), 1, "already running", pid);
        assertThat(node.json("status").get("phase").asString()).isEqualTo("running");
    }

    /** As after {@code docker compose up -d}, which returns before the daemon answers. */
    @Test
    void aCommandDuringTheStartTakesEffect() {
        Process daemon = node.startUp();
        String pid = node.host().run("sh", "-c", "until [ -s $0 ]; do sleep 0.005; done; kill -STOP $(cat $0); cat $0",
                node.host().home().resolve("run/meshd.pid").toString()).orThrow().out().strip();
        node.meshd("claim", "192.168.77.0/24").orThrow();
        node.host().run("kill", "-CONT", pid).orThrow();

        await(Duration.ofSeconds(20),
                () -> assertThat(node.host().log("daemon.log")).contains("gateway.forward: [] -> [192.168.77.0/24]"));
        assertThat(daemon.isAlive()).isTrue();
    }

    @Test
    void busyPortIsNamed() {
        // Another WireGuard on the host is the most likely program to use an operator's port. It binds the port when
        // its interface is brought up.
        new StockWireGuard(node.host(), List.of(), 51821);
        await(Duration.ofSeconds(10), () -> assertThat(node.host().run("ss", "-uln").out()).contains(":51821"));

        refuses(node.meshd("up"), 1, "51821", "used by another process");
        assertThat(node.host().run("ip", "link", "show", "mesh0").status()).isNotZero();
        assertThat(node.host().home().resolve("run/meshd.pid")).doesNotExist();
    }

    @Test
    void missingTunDeviceIsNamed() {
        List<String> words = new ArrayList<>(List.of("unshare", "-m", "sh", "-c",
                "mount -t tmpfs none /dev/net && exec \"$@\"", "sh"));
        words.addAll(node.command("up"));

        refuses(node.host().run(words.toArray(String[]::new)), 1, "/dev/net/tun");
    }

    @Test
    void rootWithoutTheCapabilityIsToldOfItsContainer() {
        List<String> words = new ArrayList<>(List.of("setpriv", "--bounding-set", "-net_admin", "--inh-caps",
                "-net_admin"));
        words.addAll(node.command("up"));

        refuses(node.host().run(words.toArray(String[]::new)), 1, "CAP_NET_ADMIN", "container");
    }

    @Test
    void identityThatOthersCanReadIsRefusedWithItsCure() throws IOException {
        Path identity = node.host().home().resolve("identity");
        Files.setPosixFilePermissions(identity, PosixFilePermissions.fromString("rw-r--r--"));

        refuses(node.meshd("up"), 1, "chmod 600", identity.toString());
    }

    @Test
    void configurationMistakesAreAllNamedAtOnce() {
        node.configure("""
                listen_port = 70000
                nonsense = 1
                """);

        SystemCommands.Result result = node.meshd("up");

        assertThat(result.status()).isEqualTo(2);
        assertThat(result.err()).contains("meshd.toml", "listen_port", "nonsense");
    }

    @Test
    void killedDaemonLeavesNothingInTheWayOfTheNext() {
        node.up();
        node.kill9();

        node.up();

        assertThat(node.json("status").get("phase").asString()).isEqualTo("running");
        node.meshd("down").orThrow();
        assertThat(node.meshd("status").status()).isEqualTo(1);
    }

    @Test
    void endsWithStatusZeroWhenToldToBySignal() throws InterruptedException {
        for (String signal : List.of("TERM", "INT")) {
            Process daemon = node.startUp();
            await(Duration.ofSeconds(20), () -> assertRunning(node));
            assertThat(node.meshd("daemon", "status").status()).isZero();

            node.host().run("kill", "-" + signal, node.json("status").get("pid").asString()).orThrow();

            assertThat(daemon.waitFor(10, TimeUnit.SECONDS)).as(signal).isTrue();
            assertThat(daemon.exitValue()).as(signal).isZero();
            assertThat(node.host().home().resolve("run/meshd.pid")).doesNotExist();
        }
    }

    @Test
    void runsWhereIpv6IsOff() {
        node.host().run("sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=1", "net.ipv6.conf.default.disable_ipv6=1")
                .orThrow();

        assertThat(node.meshd("up", "--detach").orThrow().out()).contains("10.99.").doesNotContain("fd99:");

        assertThat(node.json("status").get("warnings").toString()).contains("IPv6");
        assertThat(node.host().run("ip", "-4", "-o", "addr", "show", "mesh0").orThrow().out())
                .contains(node.overlay(false));
        node.meshd("down").orThrow();
    }

    @Test
    void runsWithTheKernelsWireGuardOrSaysThatThereIsNone() {
        node.meshd("up", "--kernel", "--detach").orThrow();

        boolean made = node.host().run("ip", "link", "show", "mesh0k").status() == 0;
        assertThat(node.json("status").get("warnings").toString().contains("this kernel has no WireGuard"))
                .isNotEqualTo(made);
        assertThat(node.meshd("doctor").out()).contains(made ? "mesh0k carries packets of 0 of 0" : "has no WireGuard");
        node.meshd("down").orThrow();
        assertThat(node.host().run("ip", "link", "show", "mesh0k").status()).isNotZero();
    }

    @Test
    void runsWithTheOneCapabilityAndWithoutRoot() throws IOException {
        SystemCommands.run(List.of("chown", "-R", "nobody", node.host().home().toString())).orThrow();
        Files.setPosixFilePermissions(lab.folder(), PosixFilePermissions.fromString("rwxr-xr-x"));
        // The device node as distributions create it: every user may open it, because the kernel checks the capability.
        List<String> words = new ArrayList<>(List.of("unshare", "-m", "sh", "-c",
                "mount -t tmpfs none /dev/net && mknod -m 666 /dev/net/tun c 10 200 && exec \"$@\"", "sh", "setpriv",
                "--reuid", "nobody", "--clear-groups", "--inh-caps", "+net_admin", "--ambient-caps", "+net_admin",
                "--no-new-privs"));
        words.addAll(node.publicCommand("up", "--detach"));

        node.host().run(words.toArray(String[]::new)).orThrow();

        assertThat(node.json("status").get("phase").asString()).isEqualTo("running");
    }
}
