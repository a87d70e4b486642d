package io.meshd.operator.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.Config;
import io.meshd.config.ConfigLoader;
import io.meshd.config.GatewayConfig;
import io.meshd.config.Overrides;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClaimCommandTest {
    private static final String LAN = "192.168.50.0/24";
    private static final PublicKey BETA = Identity.generate(new SplittableRandom(1)).publicKey();

    private final Shell shell;
    private final Path file;
    @AutoClose
    private final FakeDaemon daemon;
    private String v4;
    private String v6;

    ClaimCommandTest(@TempDir Path directory) {
        this.shell = new Shell(directory);
        this.file = directory.resolve("home/meshd.toml");
        this.daemon = new FakeDaemon(shell.home());
    }

    @BeforeEach
    void createIdentity() throws Exception {
        shell.run("keygen").done();
        var addresses = shell.run("identity", "show", "--json").json().path("addresses");
        v4 = addresses.get(0).asString() + "/32";
        v6 = addresses.get(1).asString() + "/128";
    }

    private List<String> configured() throws Exception {
        Config config = new ConfigLoader(shell.home(), null, Overrides.NONE).load();
        return config.node().prefixes().stream().map(Prefix::toString).toList();
    }

    private String name() throws Exception {
        return new ConfigLoader(shell.home(), null, Overrides.NONE).load().node().name();
    }

    private void configure(String text) throws Exception {
        Files.writeString(file, text);
    }

    @Test
    void hostKeepsItsAddressesWhenItClaimsANetwork() throws Exception {
        String out = shell.run("claim", LAN).done().out();

        assertThat(configured()).containsExactly(v4, LAN);
        assertThat(out).startsWith("this host claims " + v4 + ", " + LAN + ", " + v6 + "\nwritten to " + file + "\n")
                .endsWith("on an administrator of the mesh, or else on each host, run:\nmeshd approve " + name()
                        + "\n");
        assertThat(shell.run("claim").done().out()).isEqualTo(out.replace("written to " + file + "\n", ""));
    }

    @Test
    void claimsAreRemovedUntilTheConfigurationSetsNone() throws Exception {
        shell.run("claim", LAN, "fd00:50::/64", "10.7.0.0/16").done();

        shell.run("claim", "--remove", LAN).done();
        assertThat(configured()).containsExactly(v4, "10.7.0.0/16", v6, "fd00:50::/64");
        assertThat(shell.run("claim", "--remove", "10.7.0.0/16", "fd00:50::/64").done().out())
                .isEqualTo("this host claims " + v4 + ", " + v6 + "\nwritten to " + file + "\n");

        assertThat(configured()).isEmpty();
    }

    @Test
    void onlyMembersThatWantAnExitNodeGrantDefaultRoutes() throws Exception {
        String out = shell.run("claim", "0.0.0.0/0", "::/0").done().out();

        assertThat(configured()).containsExactly(v4, "0.0.0.0/0", v6, "::/0");
        assertThat(out).doesNotContain("meshd approve").contains("on each host that is to use this exit node");
        assertThat(out).endsWith("run:\nmeshd exit " + name() + "\n");
        assertThat(shell.run("claim", LAN).done().out()).contains("run:\nmeshd approve " + name() + "\n");
    }

    @Test
    void configuredAddressIsKept() throws Exception {
        configure("[tun]\naddress = \"10.42.1.1\"\nprefix_len = 24\n");

        shell.run("claim", LAN).done();

        assertThat(configured()).containsExactly("10.42.1.0/24", LAN);
        assertThat(shell.run("claim", "--remove", "10.42.1.0/24").failed(1)).contains("own address");
    }

    @Test
    void missingOwnAddressIsAddedToConfiguredPrefixes() throws Exception {
        configure("[node]\nprefixes = [\"" + LAN + "\"]\n");

        shell.run("claim", LAN).done();

        assertThat(configured()).containsExactly(v4, LAN);
    }

    @Test
    void daemonForwardsToClaimedNetworksUntilTheClaimEnds() throws Exception {
        shell.run("claim", LAN, "::/0").done();
        assertThat(gateway().forward()).hasToString("[" + LAN + ", ::/0]").isEqualTo(gateway().masquerade());

        shell.run("claim", "--no-masquerade", LAN).done();
        assertThat(gateway().forward()).hasToString("[" + LAN + ", ::/0]");
        assertThat(gateway().masquerade()).hasToString("[::/0]");

        shell.run("claim", "--remove", LAN, "::/0").done();
        assertThat(gateway()).isEqualTo(GatewayConfig.NONE);
        assertThat(shell.run("claim", "--no-masquerade").failed(2)).contains("needs a prefix");
    }

    private GatewayConfig gateway() throws Exception {
        return new ConfigLoader(shell.home(), null, Overrides.NONE).load().gateway();
    }

    @Test
    void runningDaemonAppliesTheChange() throws Exception {
        daemon.serve();

        shell.run("claim", LAN).done();
        shell.run("claim", LAN).done();

        assertThat(daemon.node.asked()).containsOnlyOnce("reload");
    }

    @Test
    void changesTheFileThatTheRunningDaemonWasStartedWith() throws Exception {
        Path other = Files.writeString(file.resolveSibling("other.toml"), "[tun]\naddress = \"10.42.1.1\"\n");
        daemon.node.reads(other);
        daemon.serve();

        assertThat(shell.run("claim", LAN).done().out()).contains("10.42.1.0/24, " + LAN, "written to " + other);

        assertThat(other).content().contains("prefixes = [\"10.42.1.0/24\", \"" + LAN + "\"]");
        assertThat(file).doesNotExist();
        assertThat(daemon.node.asked()).contains("reload");
    }

    @Test
    void changeOfAnotherFileThanTheRunningDaemonReadsIsReported() throws Exception {
        Path next = Files.writeString(file.resolveSibling("next.toml"), "");
        daemon.serve();

        assertThat(shell.run("claim", "-c", next.toString(), LAN).done().err())
                .contains("the running daemon reads " + file + ", so this does not apply to it");

        assertThat(next).content().contains(LAN);
        assertThat(daemon.node.asked()).doesNotContain("reload");
    }

    @Test
    void furtherNetworkHasItsOwnClaims() throws Exception {
        shell.run("keygen", "--network", "office").done();

        shell.run("claim", "--network", "office", LAN).done();

        assertThat(shell.home().network("office").config()).content().contains("\"" + LAN + "\"]");
        assertThat(file).doesNotExist();
    }

    @Test
    void mistakesChangeNothing() throws Exception {
        shell.run("trust", new OpenSshKey(BETA, "beta").line(), "--prefix", LAN).done();
        shell.run("claim", "10.7.0.0/16").done();

        assertThat(shell.run("claim", "192.168.51.2/24").failed(2)).contains("the prefix is 192.168.51.0/24");
        assertThat(shell.run("claim", "--remove").failed(2)).contains("--remove needs a prefix");
        assertThat(shell.run("claim", "--remove", LAN).failed(1)).startsWith("this host does not claim " + LAN);
        assertThat(shell.run("claim", LAN).failed(1)).startsWith("beta owns " + LAN + " already: remove it from ")
                .contains("beta.pub if both hosts are in the same network, or reach it at other addresses: ")
                .contains("trust beta --add --as " + LAN + "=");
        assertThat(shell.run("claim", "10.0.0.0/8").failed(1)).contains("own address in the mesh");
        assertThat(shell.run("claim", "10.7.1.0/24").failed(1)).contains("claim --remove 10.7.0.0/16`");

        assertThat(configured()).containsExactly(v4, "10.7.0.0/16");
    }

    @Test
    void networkWithTheAddressOfAPeerIsNotClaimed() {
        shell.run("trust", new OpenSshKey(BETA, "beta").line()).done();
        IpAddress address = Objects.requireNonNull(OverlayAddresses.DEFAULT.v6Of(BETA));

        assertThat(shell.run("claim", Prefix.around(address, 112).toString()).failed(1))
                .isEqualTo("beta owns " + address + "/128 already: claim smaller networks");
    }

    @Test
    void fileInAnotherStyleIsLeftToTheOperator() throws Exception {
        configure("node = { name = \"office\" }\n");

        assertThat(shell.run("claim", LAN).failed(1)).startsWith(file + " has a form that this command cannot edit: "
                + "set node.prefixes = [\"" + v4 + "\", \"" + LAN + "\"], set gateway.forward = ");
    }
}
