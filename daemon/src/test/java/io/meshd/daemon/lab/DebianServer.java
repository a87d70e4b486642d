package io.meshd.daemon.lab;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Turns a lab host into a Debian 13 server with the real Docker, Podman, ufw and firewalld, none of which runs yet. See
 * {@code build/fixtures/trixie.sh}. The server ends with its lab.
 *
 * <p>All later commands of the host run on the server, also those of a {@link MeshdHost}. Of this machine they see only
 * the host's home, the checkout and the JDK.
 */
public final class DebianServer {
    private static final Duration START = Duration.ofSeconds(20);

    private final LabHost host;

    private DebianServer(LabHost host) {
        this.host = host;
    }

    /** Skips the test, with the reason, on a machine that cannot run a server. */
    public static DebianServer boot(LabHost host) {
        Path checkout = MeshdHost.launcher().toAbsolutePath().normalize().resolveSibling("");
        String script = checkout.resolve("build/fixtures/trixie.sh").toString();
        Path folder = host.home().resolveSibling(host.name() + "-system");
        SystemCommands.Result possible = host.run(script, "check", folder.toString());
        assumeTrue(possible.status() == 0, possible::err);

        String jdk = System.getProperty("java.home");
        List<String> boot = new ArrayList<>(
                List.of(script, "boot", folder.toString(), host.home().toString(), checkout + ":ro", jdk + ":ro"));
        // Debian's JDK has links to its settings, and several checkouts may share the earlier versions.
        for (Path linked : List.of(Path.of("/etc/java-" + Runtime.version().feature() + "-openjdk"),
                checkout.resolve(".build/released"))) {
            if (Files.exists(linked)) {
                boot.add(realPath(linked) + ":ro");
            }
        }
        host.start("boot.log", boot.toArray(String[]::new));
        await(START, () -> host.log("boot.log"), () -> assertThat(folder.resolve("pid")).exists());
        host.useSystem(List.of(script, "enter", folder.toString(), "env", "--chdir=" + Path.of("").toAbsolutePath(),
                "JAVA_HOME=" + jdk));
        return new DebianServer(host);
    }

    private static Path realPath(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs lines of the shell, all of which must succeed, and returns their output. */
    public String shell(String lines) {
        return host.run("sh", "-ec", lines).orThrow().out();
    }

    /** Starts dockerd with its default settings. */
    public void startDocker() {
        startDaemon("dockerd", "", "docker version");
    }

    public void restartDocker() {
        shell("pid=$(cat /run/docker.pid); kill $pid; while [ -e /proc/$pid ]; do sleep 0.1; done");
        startDocker();
    }

    /** Starts firewalld with its default settings. */
    public void startFirewalld() {
        shell("mkdir -p /run/dbus; dbus-daemon --system --fork");
        startDaemon("firewalld", "--nofork --nopid", "firewall-cmd --state");
    }

    private void startDaemon(String program, String options, String question) {
        String log = program + ".log";
        shell("setsid --fork %s %s >>%s 2>&1".formatted(program, options, host.home().resolve(log)));
        await(START, () -> host.log(log), () -> assertSucceeds(host.run("sh", "-c", question)));
    }

    /** Gives an engine, "docker" or "podman", the image "busybox". No registry is in reach. */
    public void importBusybox(String engine) {
        shell("""
                cd "$(mktemp -d)"; mkdir bin; cp /usr/bin/busybox bin; chroot . /bin/busybox --install -s /bin
                tar -c . | %s import --change 'STOPSIGNAL 9' - busybox
                """.formatted(engine));
    }
}
