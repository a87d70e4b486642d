package io.meshd.daemon.runtime;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.IdentityStore;
import io.meshd.config.Overrides;
import io.meshd.config.files.Home;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import io.meshd.daemon.core.Inbox;
import io.meshd.daemon.core.SystemdNotifier;
import io.meshd.daemon.log.LogOutput;
import io.meshd.identity.Identity;
import io.meshd.identity.OpenSshKey;
import io.meshd.testing.RealTime;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs two complete daemons in one process, without interface. They communicate over the loopback device. */
@Tag("slow")
class DaemonTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @TempDir
    private Path directory;
    private Running alpha;
    private Running beta;
    /** The next log line of the thread that applies trust fails with an OutOfMemoryError. */
    private final AtomicBoolean isWithoutMemory = new AtomicBoolean();

    /** A daemon on its own thread. */
    private static final class Running {
        final Home home;
        final Identity identity;
        final int port;
        final Inbox inbox = new Inbox();
        final CompletableFuture<String> ready = new CompletableFuture<>();
        final CompletableFuture<Boolean> ended = new CompletableFuture<>();
        private final String name;
        private final Daemon daemon;
        /** How far the wall clock of this host is ahead. */
        private volatile Duration ahead = Duration.ZERO;

        Running(Path directory, String name, PrintStream log) throws Exception {
            this.name = name;
            this.home = Home.at(directory.resolve(name));
            Files.createDirectories(home.operatorTrust());
            this.identity = IdentityStore.create(home.identity());
            this.port = FreePort.find();
            Files.writeString(home.config(), """
                    [node]
                    name = "%s"
                    listen_port = %d
                    [tun]
                    enabled = false
                    [nat]
                    port_mapping = false
                    lan_discovery = false
                    """.formatted(name, port));
            InstantSource clock = () -> Instant.now().plus(ahead);
            this.daemon = new Daemon(home, new ConfigLoader(home, null, Overrides.NONE), clock,
                    LogOutput.lines(log), SystemdNotifier.of(Map.of(), 1),
                    inbox);
        }

        Path trustFile(Running other) {
            return home.operatorTrust().resolve(other.name + ".pub");
        }

        void trust(Running other) throws Exception {
            Files.writeString(trustFile(other), "seed=\"127.0.0.1:" + other.port + "\" "
                    + new OpenSshKey(other.identity.publicKey(), other.name).line() + "\n");
        }

        void start() {
            Thread.ofPlatform().daemon(true).start(() -> {
                try {
                    daemon.run(ready::complete);
                    ended.complete(true);
                } catch (Exception | Error e) {
                    ready.completeExceptionally(e);
                    ended.completeExceptionally(e);
                }
            });
        }

        PingReport ping(Running other) throws Exception {
            return new ControlClient(home.socket())
                    .ask(new PingRequest(other.name + ".mesh", 1, 100, 250, 1), PingReport.class);
        }

        String peers() throws IOException {
            try {
                return new ControlClient(home.socket()).report("peers").toString();
            } catch (ControlException e) {
                // Reports may have to wait, like all other requests.
                throw new AssertionError("no report", e);
            }
        }

        /** The greatest timestamp that may have been used. The file contains 2^62 + 10 + seconds since 1970. */
        Instant greatestTimestamp() throws Exception {
            Path file = home.state().resolve("timestamp");
            if (!Files.exists(file)) {
                return Instant.EPOCH;
            }
            String label = Files.readString(file).split(" ", -1)[0];
            return Instant.ofEpochSecond(Long.parseLong(label) - (1L << 62) - 10);
        }

        void stop() throws Exception {
            daemon.stop();
            assertThat(ended.get(10, TimeUnit.SECONDS)).isTrue();
        }
    }

    @BeforeEach
    void begin() throws Exception {
        PrintStream log = new PrintStream(PrintStream.nullOutputStream()) {
            @Override
            public void println(String line) {
                if (Thread.currentThread().getName().equals("meshd-trust") && isWithoutMemory.getAndSet(false)) {
                    throw new OutOfMemoryError("for a test");
                }
            }
        };
        alpha = new Running(directory, "alpha", log);
        beta = new Running(directory, "beta", log);
        alpha.trust(beta);
        beta.trust(alpha);
        alpha.start();
        beta.start();
        alpha.ready.get(20, TimeUnit.SECONDS);
        beta.ready.get(20, TimeUnit.SECONDS);
        awaitReach(beta, alpha);
    }

    private static void awaitReach(Running from, Running to) {
        await(LIMIT, () -> assertThat(from.ping(to)).matches(report -> report.received() == 1, "answered"));
    }

    @AfterEach
    void end() throws Exception {
        alpha.stop();
        beta.stop();
    }

    @Test
    void handshakesFollowAClockThatIsSetWhileTheDaemonRuns() throws Exception {
        beta.ahead = Duration.ofDays(1);
        await(LIMIT, () -> {
            // A peer that was just added gets a new handshake.
            Files.delete(beta.trustFile(alpha));
            await(LIMIT, () -> assertThat(beta.peers()).doesNotContain("alpha"));
            beta.trust(alpha);
            await(LIMIT, () -> assertThat(beta.peers()).contains("alpha"));
            awaitReach(beta, alpha);
            assertThat(beta.greatestTimestamp()).isAfter(Instant.now().plus(Duration.ofHours(23)));
        });
    }

    @Test
    @SuppressWarnings("NullAway")
    void nodeThatFailsIsReplacedInTheSameProcess() throws Exception {
        CompletableFuture<Boolean> hasFailed = new CompletableFuture<>();
        alpha.inbox.change((node, now) -> {
            try {
                node.apply(now, null);
            } finally {
                hasFailed.complete(node.hasFailed());
            }
        });

        assertThat(hasFailed.get(10, TimeUnit.SECONDS)).isTrue();
        awaitReach(beta, alpha);
        awaitReach(alpha, beta);
        assertThat(alpha.ended).isNotDone();
        assertThat(new ControlClient(alpha.home.socket()).report("status").path("warnings").toString())
                .contains("NullPointerException");
    }

    @Test
    @SuppressWarnings("NullAway")
    void whatWaitsWhenANodeFailsIsDoneByTheNext() throws Exception {
        CompletableFuture<Boolean> goOn = new CompletableFuture<>();
        CompletableFuture<Boolean> isDoneByWholeNode = new CompletableFuture<>();
        alpha.inbox.change((node, now) -> {
            goOn.join();
            node.apply(now, null);
        });
        alpha.inbox.change((node, now) -> isDoneByWholeNode.complete(!node.hasFailed()));
        goOn.complete(true);

        assertThat(isDoneByWholeNode.get(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void trustThatCouldNotBeAppliedIsAppliedLater() throws Exception {
        isWithoutMemory.set(true);
        Files.writeString(alpha.home.operatorTrust().resolve("broken.pub"), "nonsense\n");
        Files.writeString(alpha.home.operatorTrust().resolve("gamma.pub"),
                new OpenSshKey(Identity.generate(new SplittableRandom(3)).publicKey(), "gamma").line() + "\n");

        await(LIMIT, () -> assertThat(alpha.peers()).contains("gamma"));
        assertThat(isWithoutMemory).isFalse();
    }

    @Test
    void networkThatIsStoppingStartsAgain() throws Exception {
        Home office = alpha.home.network("office");
        Files.createDirectories(office.operatorTrust());
        Files.writeString(office.config(), """
                [node]
                name = "alpha"
                [tun]
                enabled = false
                [nat]
                lan_discovery = false
                """);
        ControlClient first = new ControlClient(alpha.home.socket());
        ControlClient second = new ControlClient(office.socket());
        assertThat(first.report(new ControlRequest.StartNetwork("office")).path("ready").asString()).isNotEmpty();
        second.report("stop");
        while (isUp(second)) {
            // The daemon begins to stop after it has answered. The next start must come before it has ended.
            RealTime.pass(Duration.ofMillis(1));
        }

        assertThat(first.report(new ControlRequest.StartNetwork("office")).path("ready").asString()).isNotEmpty();

        assertThat(isUp(second)).isTrue();
    }

    private static boolean isUp(ControlClient network) {
        try {
            return !network.report("status").path("phase").asString().equals("stopping");
        } catch (IOException | ControlException _) {
            return false;
        }
    }

    @Test
    void endedTrustIsEndedThoughTheInboxIsFull() throws Exception {
        CompletableFuture<Boolean> goOn = new CompletableFuture<>();
        alpha.inbox.change((node, now) -> goOn.join());
        while (alpha.inbox.offerFrames(beta.identity.publicKey().tunnelKey(), 64, (node, now) -> {})) {
            assertThat(alpha.inbox.size()).isLessThan(100_000);
        }
        while (alpha.inbox.offer((node, now) -> {})) {
            assertThat(alpha.inbox.size()).isLessThan(100_000);
        }
        Files.delete(alpha.trustFile(beta));
        RealTime.pass(Duration.ofSeconds(1));
        goOn.complete(true);

        await(LIMIT, () -> assertThat(alpha.peers()).doesNotContain("beta"));
        assertThat(beta.ping(alpha).received()).isZero();
    }
}
