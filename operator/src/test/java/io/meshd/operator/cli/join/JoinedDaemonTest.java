package io.meshd.operator.cli.join;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.files.Home;
import io.meshd.control.ReloadReport;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.operator.cli.FakeDaemon;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandLines;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.daemon.Supervisor;
import io.meshd.testing.RealTime;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how `join` restarts a daemon that cannot apply the new configuration while it runs, and waits for it. */
final class JoinedDaemonTest {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final Invocation invocation;
    @AutoClose
    private final FakeDaemon daemon;
    private final Process process;
    private final FakeSupervisor supervisor = new FakeSupervisor();

    /** Imitates systemd and the engine of a container. */
    private static final class FakeSupervisor extends Supervisor {
        private String unit = "";
        private boolean container;
        private boolean hasUnit;
        private String fault = "";
        private final List<String> restarted = new ArrayList<>();

        @Override
        public boolean isContainer(long pid) {
            return container;
        }

        @Override
        public String unit(Home home, long pid) {
            return unit;
        }

        @Override
        public boolean hasUnit(Home home) {
            return hasUnit;
        }

        @Override
        public boolean isEnabled() {
            return restarted.contains("enabled");
        }

        @Override
        public void enable() throws CommandException {
            restart("enabled");
        }

        @Override
        public void restart(String name) throws CommandException {
            restarted.add(name);
            if (!fault.isEmpty()) {
                throw CommandException.failed(fault);
            }
        }
    }

    JoinedDaemonTest(@TempDir Path directory) throws Exception {
        Home home = Home.at(directory.resolve("home"));
        CommandSpec spec = CommandSpec.of("join", "");
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream());
        this.invocation = new Invocation(spec, CommandLines.parse(spec, List.of()),
                new CommandEnvironment(new ByteArrayInputStream(new byte[0]), nowhere, new PrintStream(err),
                        Map.of(Home.VARIABLE, String.valueOf(home.directory())), directory, false,
                        InstantSource.system()));
        this.daemon = new FakeDaemon(home);
        this.process = daemon.lock();
    }

    @BeforeEach
    void needsARestart() throws IOException {
        daemon.serve();
        daemon.node.willReload(ReloadReport.ofKeys(false,
                List.of(new ReloadReport.Change("node.network_id", "default", "office", true, "peers know it")),
                List.of()));
    }

    private String bringUp() throws Exception {
        return new JoinedDaemon(invocation, supervisor).bringUp();
    }

    private List<String> awaitAnswer() throws Exception {
        PublicKey inviter = Identity.generate(new SecureRandom()).publicKey();
        daemon.node.willKnow("alpha", inviter.peerId());
        return new JoinedDaemon(invocation, supervisor).awaitAnswer(inviter, "alpha", "this host has joined",
                System.nanoTime(), Duration.ZERO);
    }

    @Test
    void aSlowInviterGetsMoreTimeWhenAnotherMemberHasAnswered() throws Exception {
        PublicKey inviter = Identity.generate(new SecureRandom()).publicKey();
        FutureTask<List<String>> waiting = new FutureTask<>(() -> new JoinedDaemon(invocation, supervisor)
                .awaitAnswer(inviter, "alpha", "this host has joined", System.nanoTime(), Duration.ofSeconds(100)));
        Thread.startVirtualThread(waiting);
        while (err.size() == 0 && !waiting.isDone()) {
            RealTime.pass(Duration.ofMillis(10));
        }

        daemon.node.willKnow("alpha", inviter.peerId());

        assertThat(waiting.get()).containsExactly("10.42.0.1/24");
        assertThat(err.toString(UTF_8)).contains("other members have answered; waiting up to 100 s for alpha");
    }

    @Test
    void thatTimeIsGivenOnlyOnce() {
        PublicKey inviter = Identity.generate(new SecureRandom()).publicKey();

        assertThatThrownBy(() -> new JoinedDaemon(invocation, supervisor).awaitAnswer(inviter, "alpha",
                "this host has joined", System.nanoTime(), Duration.ofMillis(1))).isInstanceOf(CommandException.class)
                .hasMessageStartingWith("this host has joined, but cannot connect");
    }

    @Test
    void aDaemonOnAnOverloadedHostIsAskedAgain() throws Exception {
        daemon.node.willBeLate(3);

        assertThat(awaitAnswer()).containsExactly("10.42.0.1/24");
    }

    @Test
    void aDaemonThatNeverAnswersInTimeDoesNotHideThatTheHostHasJoined() {
        daemon.node.willBeLate(Integer.MAX_VALUE);

        assertThatThrownBy(this::awaitAnswer).isInstanceOf(CommandException.class)
                .hasMessageStartingWith("this host has joined, but the daemon does not answer");
    }

    @Test
    void decisionsAreAwaitedWhateverElseTheDaemonWarnsOf() throws Exception {
        daemon.node.willAwaitDecisions(3);

        new JoinedDaemon(invocation, supervisor).awaitReadiness(Duration.ofMinutes(1));

        assertThat(daemon.node.asked()).filteredOn("readiness"::equals).hasSize(4);
        assertThat(err.size()).isZero();
    }

    @Test
    void aDaemonThatEndsDoesNotHideThatTheHostHasJoined() throws Exception {
        supervisor.hasUnit = true;
        Files.delete(invocation.home().socket());

        assertThatThrownBy(this::awaitAnswer).isInstanceOf(CommandException.class)
                .hasMessage("this host has joined, but its daemon has ended: see its log with `journalctl -u meshd`");
    }

    @Test
    void decisionsThatNeverComeAreAFailure() {
        daemon.node.willAwaitDecisions(Integer.MAX_VALUE);

        assertThatThrownBy(() -> new JoinedDaemon(invocation, supervisor).awaitReadiness(Duration.ofMillis(100)))
                .isInstanceOf(CommandException.class).hasMessageContaining("does not have the decisions of its mesh");
    }

    @Test
    void aServiceIsRestartedBySystemd() throws Exception {
        supervisor.unit = "meshd.service";

        assertThat(bringUp()).isEqualTo("restarted meshd.service");

        assertThat(supervisor.restarted).containsExactly("meshd.service");
        assertThat(daemon.node.asked()).doesNotContain("stop");
        assertThat(process.isAlive()).isTrue();
    }

    @Test
    void aServiceThatDoesNotStartIsReportedWithTheReasonOfSystemd() {
        supervisor.unit = "meshd.service";
        supervisor.fault = "Job for meshd.service failed.";

        assertThatThrownBy(this::bringUp).isInstanceOf(CommandException.class)
                .hasMessage("this host has joined, but meshd.service did not restart: Job for meshd.service failed. "
                        + "Run as root: systemctl restart meshd.service");
    }

    @Test
    void hostOfThePackageIsStillInTheMeshAfterAReboot() throws Exception {
        supervisor.hasUnit = true;
        process.destroyForcibly().waitFor();

        assertThat(bringUp()).isEqualTo("started the service meshd, now and at each boot");
        assertThat(supervisor.restarted).containsExactly("enabled");
        assertThat(err.size()).isZero();

        supervisor.fault = "Unit meshd.service is masked.";
        assertThatThrownBy(this::bringUp).isInstanceOf(CommandException.class)
                .hasMessage(
                        "this host has joined, but its daemon does not run: Unit meshd.service is masked. Run as root: "
                                + "systemctl unmask meshd && systemctl enable --now meshd");
    }

    @Test
    void aServiceThatWasOnlyStartedDrawsAWarning() throws Exception {
        supervisor.hasUnit = true;
        supervisor.unit = "meshd.service";

        bringUp();

        assertThat(err.toString(UTF_8)).contains("does not start at boot", "systemctl enable meshd");
    }

    @Test
    void theFirstProcessOfAContainerIsNotStopped() {
        supervisor.container = true;

        assertThatThrownBy(this::bringUp).isInstanceOf(CommandException.class)
                .hasMessageContaining("restart the container", "`meshd join` again");

        assertThat(daemon.node.asked()).doesNotContain("stop");
        assertThat(process.isAlive()).isTrue();
    }

    @Test
    void aServiceThatCanApplyEverythingKeepsRunning() throws Exception {
        supervisor.unit = "meshd.service";
        daemon.node.willReload(ReloadReport.ofKeys(true, List.of(), List.of()));

        assertThat(bringUp()).contains("pid " + process.pid());

        assertThat(supervisor.restarted).isEmpty();
    }
}
