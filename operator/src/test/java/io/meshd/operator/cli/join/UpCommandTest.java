package io.meshd.operator.cli.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.BootstrapPeer;
import io.meshd.config.Config;
import io.meshd.config.files.Home;
import io.meshd.config.files.LockHolder;
import io.meshd.operator.cli.Shell;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandLines;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.daemon.Supervisor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("sets a property of the process")
final class UpCommandTest {
    private static final String LAUNCHER = "meshd.launcher";

    private final Path directory;
    private final Shell shell;

    UpCommandTest(@TempDir Path directory) {
        this.directory = directory;
        this.shell = new Shell(directory);
    }

    @AfterEach
    void forgetLauncher() {
        System.clearProperty(LAUNCHER);
    }

    @Test
    void runsTheNodeWithWhatTheOptionsSay() {
        assertThat(shell.run("up", "--seed", "beta@198.51.100.10:51821", "--seed", "[2001:db8::1]:7", "--seed",
                "txt:mesh.example", "--no-tun", "--open").done().out()).isEqualTo("ready\n");

        Shell.Started started = shell.started().getFirst();
        assertThat(started.home()).isEqualTo(shell.home());
        Config config = started.config();
        assertThat(config.bootstrapPeers()).map(BootstrapPeer::toString).containsExactly(
                "beta@udp://198.51.100.10:51821", "udp://[2001:db8::1]:7", "txt://mesh.example");
        assertThat(config.tun().enabled()).isFalse();
        assertThat(config.policy().strictAllowlist()).isFalse();
    }

    @Test
    void daemonRunIsTheSame() {
        shell.run("daemon", "run", "--no-tun").done();

        assertThat(shell.started().getFirst().config().tun().enabled()).isFalse();
        assertThat(shell.run("daemon", "run", "--detach").failed(2)).startsWith("unknown option --detach");
    }

    @Test
    void refusesMalformedSeeds() {
        for (String seed : List.of("nowhere", "host:0", "host:99999", "No One@host:1", "txt:", "txt:a..b", "@host:1")) {
            assertThat(shell.run("up", "--seed", seed).failed(2)).contains("--seed", "[PEER@]HOST:PORT");
        }
        assertThat(shell.started()).isEmpty();
    }

    @Test
    void passesFailuresOn() {
        shell.running((home, config, ready) -> {
            throw CommandException.failed("CAP_NET_ADMIN is missing: use sudo");
        });

        assertThat(shell.run("up").failed(1)).isEqualTo("CAP_NET_ADMIN is missing: use sudo");
    }

    @Test
    void detachReturnsWhenTheDaemonIsReady() throws Exception {
        Path pid = directory.resolve("pid");
        launcher("echo $$ > " + pid, "echo \"$@\" > " + directory.resolve("arguments"), "echo a log line >&2",
                "echo \"meshd is ready on mesh0\"", "exec sleep 60");

        try {
            assertThat(shell.run("up", "--detach", "--seed", "beta@h:1", "--no-tun").done().out())
                    .isEqualTo("meshd is ready on mesh0\n");
            assertThat(directory.resolve("arguments"))
                    .hasContent("up --seed beta@h:1 --no-tun --home " + shell.home().directory() + "\n");
            assertThat(shell.home().log()).content().contains("a log line");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(shell.home().log())))
                    .isEqualTo("rw-------");
        } finally {
            ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).ifPresent(ProcessHandle::destroyForcibly);
        }
    }

    @Test
    void detachPassesTheErrorOfTheDaemonOn() throws Exception {
        launcher("echo starting >&2", "echo \"error: no rights: use sudo\" >&2", "exit 1");

        assertThat(shell.run("daemon", "start").failed(1)).isEqualTo("no rights: use sudo");
        assertThat(shell.run("up", "--detach").failed(1)).isEqualTo("no rights: use sudo");
    }

    @Test
    void detachSaysWhenADaemonRunsAlready() throws Exception {
        launcher("exit 1");
        Process running = LockHolder.start(shell.home());
        try {
            assertThat(shell.run("up", "--detach").failed(1)).contains("already running with pid " + running.pid());
        } finally {
            running.destroyForcibly().waitFor();
        }
    }

    @Test
    void daemonThatJoinRestartsKeepsItsOptions() throws Exception {
        Path arguments = directory.resolve("arguments");
        launcher("echo \"$@\" > " + arguments, "echo ready");
        CommandSpec spec = CommandSpec.of("join", "");
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream());
        Invocation join = new Invocation(spec, CommandLines.parse(spec, List.of()),
                new CommandEnvironment(InputStream.nullInputStream(), nowhere, nowhere,
                        Map.of(Home.VARIABLE, String.valueOf(shell.home().directory())), directory, false,
                        InstantSource.system()));
        Supervisor byHand = new Supervisor() {
            @Override
            public String unit(Home home, long pid) {
                return "";
            }

            @Override
            public List<String> options(Home home, long pid) {
                return List.of("--no-tun", "--seed", "beta@h:1", "-c", "old.toml");
            }
        };
        Process running = LockHolder.start(shell.home());
        try {
            assertThat(new JoinedDaemon(join, byHand).bringUp()).isEqualTo("ready");
        } finally {
            running.destroyForcibly().waitFor();
        }

        assertThat(arguments).hasContent("up --seed beta@h:1 --no-tun --home " + shell.home().directory() + "\n");
    }

    private void launcher(String... lines) throws IOException {
        Path script = directory.resolve("launcher");
        Files.writeString(script, "#!/bin/sh\n" + String.join("\n", lines) + "\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
        System.setProperty(LAUNCHER, script.toString());
    }
}
