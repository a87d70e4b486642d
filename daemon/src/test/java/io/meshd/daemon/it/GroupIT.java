package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests what users other than root can do: members of the group {@code meshd} look at the daemon, and change nothing. The
 * group exists only in the host's own {@code /etc/group}.
 */
@NeedsLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GroupIT {
    private static final int GROUP = 64_123;
    private static final String USER = "64001";
    private static final String KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1";
    /** Sends one line to a Unix socket, and prints the answer. */
    private static final String ASK = "my $s = IO::Socket::UNIX->new(Peer => $ARGV[0]) or die \"$!\\n\";"
            + " print $s \"$ARGV[1]\\n\"; $s->flush; print <$s>;";

    @AutoClose
    private final Lab lab = Lab.open();
    private MeshdHost node;
    private Path home;
    private Path etc;

    @BeforeAll
    void start() throws IOException {
        // `ip netns exec` mounts this file over the one in /etc.
        etc = Files.createDirectories(Path.of("/etc/netns", lab.host("node").namespace()));
        Files.writeString(etc.resolve("group"), Files.readString(Path.of("/etc/group")) + "meshd:x:" + GROUP + ":\n");
        node = new MeshdHost(lab.host("node"), "");
        home = node.host().home();
        Files.setPosixFilePermissions(lab.folder(), PosixFilePermissions.fromString("rwxr-xr-x"));
        Path run = Files.createDirectory(home.resolve("run"));
        Files.setAttribute(run, "unix:gid", GROUP);
        Files.setPosixFilePermissions(run, PosixFilePermissions.fromString("rwxr-x---"));
        node.meshd("trust", KEY, "--name", "beta").orThrow();
        node.up();
        node.meshd("invite", "--name", "gamma").orThrow();
    }

    @AfterAll
    void removeGroup() throws IOException {
        Files.delete(etc.resolve("group"));
        Files.delete(etc);
    }

    private SystemCommands.Result as(String groups, List<String> command) {
        List<String> words = new ArrayList<>(List.of("setpriv", "--reuid", USER, "--regid", USER, groups));
        words.addAll(command);
        return node.host().run(words.toArray(String[]::new));
    }

    private SystemCommands.Result asMember(String... arguments) {
        return as("--groups=" + GROUP, node.publicCommand(arguments));
    }

    private SystemCommands.Result asRoot(String... arguments) {
        return node.host().run(node.publicCommand(arguments).toArray(String[]::new));
    }

    /** The modification times of all files that operators change. */
    private Map<String, String> files() throws IOException {
        Map<String, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(home)) {
            for (Path file : all.filter(Files::isRegularFile)
                    .filter(file -> !file.endsWith("known_peers.json") && !file.endsWith("meshd.log")
                            && !file.endsWith("history"))
                    .toList()) {
                files.put(file.toString(), Files.getLastModifiedTime(file).toString());
            }
        }
        return files;
    }

    @Test
    void membersSeeWhatRootSees() {
        for (String command : List.of("peers", "routes", "sessions", "plan", "log", "invite list", "export",
                "identity show", "identity fingerprint", "trust list", "trust list --json", "service list",
                "service show beta", "config show", "claim")) {
            SystemCommands.Result result = asMember(command.split(" "));

            assertThat(result.out()).as(result.toString()).isEqualTo(asRoot(command.split(" ")).orThrow().out());
            assertThat(result.status()).isZero();
            assertThat(result.err()).isEmpty();
        }
        for (String command : List.of("status", "counters", "snapshot", "why beta", "netcheck", "daemon status",
                "doctor", "history beta")) {
            asMember(command.split(" ")).orThrow();
        }
        assertThat(asMember("ping", "-c", "1", "beta").out()).contains("1 sent");
        assertThat(asMember("peers").orThrow().out()).contains("beta");
    }

    @Test
    void membersChangeNothing() throws IOException {
        Map<String, String> before = files();
        for (String command : List.of("reload", "down", "invite", "invite cancel gamma", "untrust beta",
                "trust " + KEY + " --name beta --relay", "claim 192.168.7.0/24", "service deny all",
                "identity init --force", "config init --force", "peer add phone --wireguard new")) {
            SystemCommands.Result result = asMember(command.split(" "));
            assertThat(result.status()).as(result.toString()).isEqualTo(1);
        }
        for (String request : List.of("\"reload\"", "\"stop\"", "\"invite\"",
                "\"cancel_invitation\",\"arguments\":{\"target\":\"gamma\"}",
                "\"plan\",\"arguments\":{\"config\":\"" + home + "/identity\"}")) {
            assertThat(as("--groups=" + GROUP, List.of("perl", "-MIO::Socket::UNIX", "-e", ASK,
                    home + "/run/meshd.sock", "{\"version\":1,\"command\":" + request + "}")).orThrow().out())
                    .startsWith("{\"error\":{\"code\":\"forbidden\"");
        }
        assertThat(files()).isEqualTo(before);
        assertThat(node.json("status").get("phase").asString()).isEqualTo("running");
    }

    @Test
    void thePageOfAMemberOnlyLooks() {
        List<String> command = new ArrayList<>(
                List.of("setpriv", "--reuid", USER, "--regid", USER, "--groups=" + GROUP));
        command.addAll(node.publicCommand("web"));

        Process web = node.host().start("../web.log", command.toArray(String[]::new));

        await(Duration.ofSeconds(20), () -> assertThat(node.host().log("../web.log")).contains("read-only"));
        web.destroy();
    }

    @Test
    void othersAreToldHowToJoinTheGroup() {
        for (String command : List.of("status", "peers", "top", "export")) {
            SystemCommands.Result result = as("--clear-groups", node.publicCommand(command));

            assertThat(result.status()).isEqualTo(1);
            assertThat(result.err()).contains("permission denied: use sudo", "`sudo usermod -aG meshd $USER`");
        }
    }
}
