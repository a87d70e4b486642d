package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that {@code meshd demo} prints what it promises and leaves nothing behind. */
@NeedsLab
@Needs({"iperf3", "miniupnpd"})
@Tag("nightly")
class DemoIT {
    private static final Path LAUNCHER = Path.of(System.getProperty("meshd.launcher",
            Path.of(System.getProperty("meshd.root", "..")).resolve("meshd").toString()));
    private static final Duration PATIENCE = Duration.ofMinutes(4);
    private static final Pattern REMOVAL = Pattern.compile("for n in .*; done; rm -r \\S+");

    @TempDir
    private Path scratch = Path.of("");

    /** A demo that was kept outlives a test that fails before it has run the command for the removal. */
    @AfterEach
    void removeWhatWasKept() {
        Matcher removal = REMOVAL.matcher(read(scratch.resolve("out")));
        if (removal.find()) {
            SystemCommands.Result _ = SystemCommands.run(List.of("sh", "-c", removal.group()));
        }
    }

    private static Process start(Path out, String... options) throws IOException {
        List<String> words = new ArrayList<>(List.of("env", "--default-signal=INT", LAUNCHER.toString(), "demo"));
        words.addAll(List.of(options));
        return new ProcessBuilder(words).redirectErrorStream(true).redirectOutput(out.toFile()).start();
    }

    /**
     * The namespaces and folders of a demo. Their names contain the process id, which is the same for the launcher and
     * the program.
     */
    private static List<String> belongings(Process demo) throws IOException {
        String id = "md" + Long.toString(demo.pid() % 46_656, 36);
        try (Stream<Path> files = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
            return Stream.concat(
                    SystemCommands.run(List.of("ip", "netns", "list")).out().lines()
                            .filter(line -> line.startsWith(id)),
                    files.map(file -> file.getFileName().toString())
                            .filter(name -> name.startsWith("meshd-lab-" + demo.pid() + "-")))
                    .toList();
        }
    }

    @Test
    void showsEveryClassOfPathWithoutColourAndCanBeKept() throws Exception {
        Path out = scratch.resolve("out");
        Process demo = start(out, "--keep");
        assertThat(demo.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        String text = Files.readString(out);

        assertThat(demo.exitValue()).as(text).isZero();
        assertThat(text).contains("punched", "by relay", "longest gap", "Everything above worked.")
                .doesNotContain("\u001b", "FAILED");
        assertThat(belongings(demo)).isNotEmpty();
        Matcher look = Pattern.compile("ip netns exec \\S+gamma .*").matcher(text);
        assertThat(look.find()).as(text).isTrue();
        assertThat(SystemCommands.run(List.of("sh", "-c", look.group())).orThrow().out()).contains("alpha", "relay");
        Matcher removal = REMOVAL.matcher(text);
        assertThat(removal.find()).as(text).isTrue();
        SystemCommands.run(List.of("sh", "-c", removal.group())).orThrow();
        assertThat(belongings(demo)).isEmpty();
    }

    @Test
    void withoutRootHostsOnLoopbackSharePagesAndNothingStays() throws IOException {
        Files.setPosixFilePermissions(scratch, PosixFilePermissions.fromString("rwxr-xr-x"));
        // The checkout may be closed to others, so they get what the portable archive has.
        SystemCommands.Result demo = SystemCommands.run(List.of("unshare", "--net", "sh", "-ec", """
                ip link set lo up
                cd "$1" && mkdir bin && mkdir -m 1777 tmp
                cp -r "$0/daemon/target/dist/lib" .
                cp "$0/packaging/portable/meshd" bin
                cp "$0/packaging/portable/java.options" lib
                chmod -R a+rX bin lib
                export JAVA_HOME="$2" JDK_JAVA_OPTIONS="-Djava.io.tmpdir=$1/tmp"
                exec setpriv --reuid 65534 --regid 65534 --clear-groups --bounding-set -all bin/meshd demo
                """, LAUNCHER.toAbsolutePath().resolveSibling("").toString(), scratch.toString(),
                System.getProperty("java.home")), PATIENCE).orThrow();

        assertThat(demo.out()).containsSubsequence("gamma gets no page", "gamma gets \"Hello from beta",
                "beta gets \"Hello from gamma", "untrust gamma", "gamma gets no page", "Everything above worked.");
        assertThat(scratch.resolve("tmp")).isEmptyDirectory();
        assertThat(ProcessHandle.allProcesses().flatMap(process -> process.info().commandLine().stream()))
                .noneMatch(line -> line.contains(scratch.toString()));
    }

    @Test
    void aFailureIsOneLineAndLeadsToTheDemoInUserSpace() throws IOException {
        Path nft = Files.writeString(scratch.resolve("nft"), """
                #!/bin/sh
                printf 'rules.nft:7:1-5: Error: syntax error\\ntable inet home\\n^^^^^\\n' >&2
                exit 1
                """);
        Files.setPosixFilePermissions(nft, PosixFilePermissions.fromString("rwx------"));
        String path = "PATH=" + scratch + ":" + System.getenv("PATH");

        SystemCommands.Result demo = SystemCommands.run(List.of("env", path, LAUNCHER.toString(), "demo"), PATIENCE);

        assertThat(demo.status()).isOne();
        List<String> lines = demo.out().lines().toList();
        assertThat(lines).hasSize(3).element(1).isEqualTo(
                "error: the demo failed in setting up: nft ended with status 1: rules.nft:7:1-5: Error: syntax error");
        assertThat(SystemCommands.run(List.of("env", path, "unshare", "--net", "sh", "-c",
                "ip link set lo up && " + lines.getLast().split(": ", 2)[1]), PATIENCE).orThrow().out())
                .contains("in user space", "Everything above worked.");
    }

    @Test
    void interruptedLeavesNothing() throws Exception {
        Path out = scratch.resolve("out");
        Process demo = start(out);
        await(PATIENCE, () -> assertThat(read(out)).contains("relay is ready"));

        assertThat(belongings(demo)).isNotEmpty();
        SystemCommands.run(List.of("kill", "-INT", Long.toString(demo.pid()))).orThrow();

        assertThat(demo.waitFor(30, TimeUnit.SECONDS)).isTrue();
        assertThat(demo.exitValue()).isNotZero();
        assertThat(belongings(demo)).isEmpty();
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException _) {
            return "";
        }
    }
}
