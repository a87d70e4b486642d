package io.meshd.operator.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServiceCommandTest {
    private final Shell shell;
    private final Path config;
    private final Path beta;

    ServiceCommandTest(@TempDir Path directory) {
        this.shell = new Shell(directory);
        this.config = directory.resolve("home/meshd.toml");
        this.beta = directory.resolve("home/authorized_keys/beta.pub");
    }

    @BeforeEach
    void trustBeta() {
        shell.run("keygen").done();
        shell.run("trust", new OpenSshKey(Identity.generate(new SplittableRandom(1)).publicKey(), "beta").line())
                .done();
    }

    @Test
    void rulesOfAPeerStandInItsTrustFile() {
        shell.run("service", "default", "deny").done();

        shell.run("service", "allow", "--peer", "beta", "tcp", "22", "icmp", "udp/5000-5010").done();
        assertThat(beta).content().startsWith("accept=\"tcp/22,icmp,udp/5000-5010\" ");
        shell.run("service", "deny", "--peer", "beta", "icmp", "udp", "all").done();
        assertThat(beta).content().startsWith("accept=\"tcp/22\" ");
        shell.run("service", "reset", "--peer", "beta").done();
        assertThat(beta).content().doesNotContain("accept");
    }

    @Test
    void onlyAProtocolTakesTheNextWord() {
        assertThat(shell.run("service", "allow", "icmp", "22").failed(2)).contains("found \"22\"");
        assertThat(shell.run("service", "deny", "tcp/80", "8080").failed(2)).contains("found \"8080\"");
    }

    @Test
    void moreRulesThanCanBeReadAreRefused() {
        shell.run("service", "default", "deny").done();
        String most = IntStream.rangeClosed(1, 256).mapToObj(port -> "tcp/" + port).collect(Collectors.joining(","));
        shell.run("service", "allow", most).done();

        assertThat(shell.run("service", "allow", "udp/53").failed(1)).startsWith("this would make more than 256 rules");
        assertThat(shell.run("service", "allow", "--peer", "beta", "udp/53").failed(1)).contains("more than 256 rules");

        assertThat(config).content().contains("tcp/256\"").doesNotContain("udp/53");
        assertThat(beta).content().doesNotContain("accept");
        shell.run("service", "allow", "tcp/1-256", "udp/53").done();
        assertThat(config).content().contains("accept = \"tcp/1-256,udp/53\"");
    }

    @Test
    void peerIsNotTakenFromTheCommonRulesForWhatTheyAllowAlready() {
        assertThat(shell.run("service", "allow", "--peer", "beta", "tcp/22").done().out())
                .contains("those for all peers already say that: all");

        assertThat(beta).content().doesNotContain("accept");
    }

    @Test
    void repeatedTrustKeepsTheRules() {
        shell.run("service", "deny", "--peer", "beta", "all").done();

        String key = new OpenSshKey(Identity.generate(new SplittableRandom(1)).publicKey(), "beta").line();
        shell.run("trust", key, "--prefix", "10.42.1.0/24").done();
        assertThat(beta).content().contains("accept=\"none\"");
        shell.run("trust", "beta", "--add", "--metric", "5").done();
        assertThat(beta).content().contains("accept=\"none\"", "metric=\"5\"");
        shell.run("trust", "beta", "--add", "--metric", "0").done();
        assertThat(beta).content().contains("accept=\"none\"").doesNotContain("metric");
    }

    @Test
    void deviceThatIsAddedAgainKeepsItsRules() {
        String key = Identity.generate(new SplittableRandom(2)).publicKey().tunnelKey().base64();
        shell.run("peer", "add", "phone", "--wireguard", key, "--accept", "tcp/443").done();

        shell.run("peer", "add", "phone", "--wireguard", key, "--prefix", "10.42.9.1/32").done();

        assertThat(beta.resolveSibling("phone.pub")).content().contains("accept=\"tcp/443\"");
    }

    @Test
    void resetGoesOnPastRulesInTheConfiguration() throws IOException {
        shell.run("service", "deny", "--peer", "beta", "all").done();
        String peer = Identity.generate(new SplittableRandom(3)).publicKey().peerId();
        Files.writeString(config,
                "[policy]\naccept = \"icmp\"\n[[allowed_peers]]\nname = \"alpha\"\npeer_id = \"" + peer
                        + "\"\naccept = \"tcp/22\"\n");

        Shell.Outcome outcome = shell.run("service", "reset");

        assertThat(outcome.status()).isEqualTo(1);
        assertThat(outcome.err()).contains("the configuration has port rules of alpha at " + config);
        assertThat(beta).content().doesNotContain("accept");
        assertThat(config).content().contains("accept = \"all\"", "accept = \"tcp/22\"");
    }

    @Test
    void rulesForAllPeersAreWrittenToTheFileOfTheRunningDaemon() throws IOException {
        Path other = Files.writeString(config.resolveSibling("other.toml"), "[policy]\naccept = \"icmp\"\n");
        try (FakeDaemon daemon = new FakeDaemon(shell.home())) {
            daemon.node.reads(other);
            daemon.serve();

            shell.run("service", "default", "deny").done();
        }

        assertThat(other).content().contains("accept = \"none\"");
        assertThat(config).doesNotExist();
    }

    @Test
    void whoMayReadTheConfigurationStaysTheSame() throws IOException {
        Files.writeString(config, "[nat]\nproxy = \"http://joe:secret@proxy:3128\"\n");
        Files.setPosixFilePermissions(config, PosixFilePermissions.fromString("rw-r-----"));

        shell.run("service", "default", "deny").done();

        assertThat(config).content().contains("joe:secret", "accept = \"none\"");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(config))).isEqualTo("rw-r-----");
    }
}
