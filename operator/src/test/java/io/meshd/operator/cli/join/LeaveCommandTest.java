package io.meshd.operator.cli.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.Invitations;
import io.meshd.config.Invited;
import io.meshd.config.files.Home;
import io.meshd.control.AdministratorsReport;
import io.meshd.identity.Identity;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

final class LeaveCommandTest {
    private static final String KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOeMsRvpmK81b513BMMeHZgReqC0rQQ48Q//HyUdMU1";

    @TempDir
    private Path directory;

    private Shell shell;
    private Home home;

    @BeforeEach
    void joinMesh() throws IOException {
        shell = new Shell(directory);
        home = shell.home();
        shell.run("identity", "init").done();
        Files.writeString(home.config(), """
                [node]
                name = "alpha"
                network_id = "home-net"  # of the first mesh
                [tun]
                address = "10.42.1.1"
                prefix_len = 24
                name = "mesh7"
                """);
        shell.run("trust", KEY, "--name", "beta").done();
        Files.createDirectories(home.state());
        Files.writeString(home.state().resolve("known_peers.json"), "[]");
        Files.writeString(home.state().resolve("unconfirmed_removals"), "");
    }

    private static Shell.Outcome leave(Shell shell, String... arguments) {
        String[] all = new String[arguments.length + 1];
        all[0] = "leave";
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        return shell.run(all);
    }

    @Test
    void removesTrustSettingsAndMemoriesAndKeepsTheRest() throws IOException {
        shell.run("peer", "add", "phone", "--wireguard", "new").done();
        String identity = Files.readString(home.identity());

        JsonNode left = leave(shell, "--yes", "--json").done().json();

        assertThat(left.get("left").asBoolean()).isTrue();
        assertThat(left.get("members")).map(JsonNode::asString).containsExactly("beta");
        assertThat(left.get("settings")).map(JsonNode::asString).containsExactlyInAnyOrder("node.network_id",
                "tun.address", "tun.prefix_len");
        assertThat(home.operatorTrust().resolve("beta.pub")).doesNotExist();
        assertThat(home.operatorTrust().resolve("phone.pub")).exists();
        assertThat(home.state().resolve("known_peers.json")).doesNotExist();
        assertThat(home.state().resolve("unconfirmed_removals")).doesNotExist();
        assertThat(home.identity()).hasContent(identity);
        assertThat(home.config()).content().contains("name = \"alpha\"", "name = \"mesh7\"").doesNotContain("home-net");
    }

    @Test
    void theNextMeshGetsNoOfferAndTheInternetStaysOpen() throws IOException {
        String peer = shell.run("identity", "show", "--json").done().json().get("peer_id").asString();
        Files.writeString(home.config(), """
                [gateway]
                forward = ["192.168.50.0/24"]
                masquerade = ["192.168.50.0/24"]
                exit = "%s"
                [services]
                https = ["wiki=3000"]
                certificates = ["wiki"]
                """.formatted(peer));

        leave(shell, "--yes").done();

        assertThat(home.config()).content().doesNotContain("=");
    }

    @Test
    void canBeRepeatedAndSaysWhenThereIsNoMesh() throws IOException {
        leave(shell, "--yes").done();

        assertThat(leave(shell).done().out()).isEqualTo("this host is in no mesh\n");
        assertThat(leave(shell, "--json").done().json().get("left").asBoolean()).isFalse();
    }

    @Test
    void continuesAfterAnInterruption() throws IOException {
        Files.writeString(home.state().resolve("leaving"), "");
        Files.delete(home.operatorTrust().resolve("beta.pub"));
        Files.delete(home.config());

        assertThat(leave(shell, "--yes").done().out()).startsWith("left ");
        assertThat(home.state().resolve("leaving")).doesNotExist();
        assertThat(home.state().resolve("known_peers.json")).doesNotExist();
    }

    @Test
    void asksFirst() {
        Shell.Outcome refused = leave(shell.typing("n\n"));

        assertThat(refused.status()).isEqualTo(1);
        assertThat(refused.err()).contains("leave the mesh home-net with beta? [y/N]", "nothing was changed");
        assertThat(home.operatorTrust().resolve("beta.pub")).exists();
        assertThat(leave(shell.typing("")).status()).isEqualTo(1);

        leave(shell.typing("y\n")).done();
        assertThat(home.operatorTrust().resolve("beta.pub")).doesNotExist();
    }

    @Test
    void forgetsTheKeyOnRequest() {
        leave(shell, "--yes", "--forget-key").done();

        assertThat(home.identity()).doesNotExist();
        assertThat(leave(shell, "--yes", "--forget-key").done().out()).isEqualTo("this host is in no mesh\n");
    }

    @Test
    void namesMembersThatTheConfigurationTrusts() throws IOException {
        Files.writeString(home.config(), """
                [[allowed_peers]]
                name = "gamma"
                peer_id = "oopdfrdpuzrlzvn6oxobgddyozqel2uc2k2bby6eh76hzfduyu2q"
                """);
        Files.delete(home.operatorTrust().resolve("beta.pub"));

        assertThat(leave(shell, "--yes").failed(1)).startsWith("gamma is trusted by the configuration: remove it from");
    }

    @Test
    void leavesOnlyTheNamedNetwork() throws IOException {
        Home office = home.network("office");
        Files.createDirectories(office.operatorTrust());
        Files.writeString(office.config(), "[node]\nnetwork_id = \"office\"\n");
        Files.writeString(office.operatorTrust().resolve("delta.pub"), KEY + "\n");

        leave(shell, "--yes", "--network", "office").done();

        assertThat(office.config()).doesNotExist();
        assertThat(office.operatorTrust().resolve("delta.pub")).doesNotExist();
        assertThat(home.operatorTrust().resolve("beta.pub")).exists();
        assertThat(home.config()).content().contains("home-net");
        assertThat(leave(shell, "--network", "office").done().out()).isEqualTo("this host is in no network office\n");
    }

    @Test
    void administratorIsWarnedBeforeTheQuestion() throws IOException {
        AdministratorsReport.Administrator self = new AdministratorsReport.Administrator("alpha", "a".repeat(52), true);
        AdministratorsReport.Administrator beta = new AdministratorsReport.Administrator("beta", "b".repeat(52), false);
        try (FakeDaemon daemon = new FakeDaemon(home)) {
            daemon.serve();
            daemon.node.willFollow(self);
            assertThat(leave(shell.typing("n\n")).err()).containsSubsequence("this host is the only administrator",
                    "meshd admin add NAME", "[y/N]", "nothing was changed");

            daemon.node.willFollow(self, beta);
            assertThat(leave(shell).err()).containsSubsequence("until you run `meshd admin remove alpha`", "[y/N]");

            daemon.node.willFollow(beta);
            assertThat(leave(shell).err()).doesNotContain("administrator");
        }
        assertThat(home.operatorTrust().resolve("beta.pub")).exists();
    }

    @Test
    void inviterWithoutADaemonIsWarnedAndScriptsGoOn() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Instant then = Instant.parse("2026-11-21T11:00:00Z");
        Invitations.of(home).add(new Invited(Identity.generate(random).publicKey(), "", List.of(), false, then,
                then.plusSeconds(60), null, new Invited.Use(Identity.generate(random).publicKey(), "beta", then), 0,
                false),
                then);

        assertThat(leave(shell, "--yes").done().err()).contains("may be their only administrator");
        assertThat(home.operatorTrust().resolve("beta.pub")).doesNotExist();
    }
}
