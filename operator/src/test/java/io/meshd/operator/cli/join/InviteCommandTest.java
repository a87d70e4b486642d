package io.meshd.operator.cli.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.AdministratorsReport;
import io.meshd.control.RouterReport;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests `invite`, `invite list` and `invite cancel` with a daemon that returns fixed values. */
final class InviteCommandTest {
    private final Path directory;
    private final Shell shell;
    @AutoClose
    private final FakeDaemon daemon;

    InviteCommandTest(@TempDir Path directory) {
        this.directory = directory;
        this.shell = new Shell(directory);
        this.daemon = new FakeDaemon(shell.home());
    }

    @Test
    void nothingButTheTokenIsOnStandardOutput() throws IOException {
        daemon.serve();
        Shell.Outcome outcome = shell.run("invite").done();
        assertThat(outcome.out()).isEqualTo("meshd://token\n");
        assertThat(outcome.err()).contains("sudo meshd join TOKEN");
    }

    @Test
    void saysWhatANewcomerNeedsToGetThroughTheRouter() throws IOException {
        daemon.serve();
        assertThat(shell.run("invite").done().err()).doesNotContain("another network");

        daemon.node.isBehind(new RouterReport("192.168.1.3", false, false, List.of()));
        assertThat(shell.run("invite").done().err()).contains("no public member that follows it as administrator",
                "add --dht", "forward UDP port 51821", "add --meet");
        assertThat(shell.run("invite", "--endpoint", "home.example:51821").done().err())
                .contains("only if the router is set to forward UDP port 51821").doesNotContain("add --dht");
    }

    @Test
    void saysThatTheNameIsTaken() throws IOException {
        daemon.serve();
        shell.run("trust", new OpenSshKey(Identity.generate(new SplittableRandom(1)).publicKey(), "").line(), "--name",
                "beta").done();
        assertThat(shell.run("invite", "--name", "beta").done().err()).contains("there is a peer beta already");
        assertThat(shell.run("invite", "--name", "gamma").done().err()).doesNotContain("already");
    }

    @Test
    void fileHoldsTheTokenForItsOwnerOnly() throws IOException {
        daemon.serve();
        Shell.Outcome outcome = shell.run("invite", "--out", "beta.token").done();
        Path file = directory.resolve("beta.token");
        assertThat(outcome.out()).isEmpty();
        assertThat(Files.readString(file)).isEqualTo("meshd://token\n");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).isEqualTo("rw-------");
        assertThat(outcome.err()).contains(file.toString());
    }

    @Test
    void deviceOrPipeIsNotReplacedByAFile() throws IOException {
        daemon.serve();
        String socket = shell.home().socket().toString();

        assertThat(shell.run("invite", "--out", socket).failed(2))
                .startsWith("option --out needs a regular file, found " + socket);
        assertThat(shell.run("config", "init", "--force", "-c", socket).failed(2)).startsWith("option --config needs");

        assertThat(daemon.node.asked()).isEmpty();
        shell.run("invite").done();
    }

    @Test
    void optionsReachTheDaemon() throws Exception {
        daemon.serve();
        shell.run("invite", "--name", "beta", "--prefix", "10.42.1.0/24", "--relay", "--expires", "90m", "--endpoint",
                "mesh.example:51821", "--json").done();
        assertThat(daemon.node.asked().take()).contains("name=beta", "10.42.1.0/24", "relay=true",
                "expiresSeconds=5400",
                "mesh.example:51821");
        // With a name, the command also looks for peers that have it.
        daemon.node.asked().clear();
        shell.run("invite", "--name", "Beta's Laptop").done();
        assertThat(daemon.node.asked().take()).contains("name=beta-s-laptop,");
        for (List<String> pair : List.of(List.of("30s", "30"), List.of("24h", "86400"), List.of("7d", "604800"),
                List.of("2026-11-22T12:00:00Z", "86400"))) {
            daemon.node.asked().clear();
            shell.run("invite", "--expires", pair.getFirst()).done();
            assertThat(daemon.node.asked().take()).contains("expiresSeconds=" + pair.getLast() + ",");
        }
    }

    @Test
    void wrongValuesAreWrongUsage() {
        assertThat(shell.run("invite", "--prefix", "10.42.1.1/24").failed(2)).contains("host bits");
        assertThat(shell.run("invite", "--prefix", "0.0.0.0/0").failed(2)).contains("default route");
        assertThat(shell.run("invite", "--expires", "soon").failed(2)).contains("12h, 30d or 6 weeks");
        assertThat(shell.run("invite", "--expires", "2020-01-01").failed(2)).contains("a time in the future");
        assertThat(shell.run("invite", "--expires", "never").failed(2)).contains("at most 366 days");
        assertThat(shell.run("invite", "--expires", "900d").failed(2)).contains("366 days");
        assertThat(shell.run("invite", "--endpoint", "nowhere").failed(2)).contains("option --endpoint");
        assertThat(shell.run("invite", "beta").failed(2)).contains("unexpected argument beta");
        assertThat(shell.run("invite").failed(1)).startsWith("meshd is not running");
        assertThat(shell.run("invite", "list").failed(1)).startsWith("meshd is not running");
        assertThat(shell.run("invite", "cancel", "abcdefgh").failed(1)).startsWith("meshd is not running");
    }

    @Test
    void listShowsWhatBecameOfEachAndTheLineForOthers() throws Exception {
        daemon.serve();
        assertThat(shell.run("invite", "list").done().out()).contains("abcdefgh  open", "bcdefghi  used",
                "10.42.1.0/24",
                "meshd trust 'ssh-ed25519 AAAA beta'");
        assertThat(shell.run("invite", "list", "--json").done().json().get("invitations")).hasSize(2);
    }

    @Test
    void cancelTakesAnIdOrTheTokenItself() throws Exception {
        daemon.serve();
        shell.run("invite", "cancel", "abcdefgh").done();
        assertThat(daemon.node.asked().take()).isEqualTo("cancel abcdefgh");
        assertThat(shell.run("invite", "cancel", "").failed(2)).startsWith("the ID is empty");
        assertThat(shell.run("invite", "cancel", "meshd://AAAA").failed(1)).contains("damaged or incomplete");
        assertThat(shell.run("invite", "cancel").failed(2)).contains("needs ID");
    }

    @Test
    void hostIsAdmittedForADuration() throws Exception {
        daemon.serve();
        shell.run("invite", "--for", "7d").done();
        assertThat(daemon.node.asked().take()).contains("expiresSeconds=86400,", "trustSeconds=604800,");
        daemon.node.asked().clear();
        shell.run("invite").done();
        assertThat(daemon.node.asked().take()).contains("trustSeconds=0,");
        daemon.node.asked().clear();

        for (String wrong : List.of("soon", "never", "2027-01-01", "0d", "30000d")) {
            assertThat(shell.run("invite", "--for", wrong).failed(2)).contains("--for", "a duration");
        }
        assertThat(daemon.node.asked()).isEmpty();
    }

    @Test
    void memberSaysThatItsGuestReachesOnlyItself() throws IOException {
        daemon.serve();
        daemon.node.willFollow(new AdministratorsReport.Administrator("alpha", "a".repeat(52), false));
        assertThat(shell.run("invite").done().err()).contains("this host is no administrator", "invite it on alpha");

        daemon.node.willFollow(new AdministratorsReport.Administrator("alpha", "a".repeat(52), true));
        assertThat(shell.run("invite").done().err()).doesNotContain("administrator");
    }
}
