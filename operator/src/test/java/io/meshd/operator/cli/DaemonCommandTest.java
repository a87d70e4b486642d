package io.meshd.operator.cli;

import io.meshd.config.ConfigLoader;
import io.meshd.config.files.PidFile;
import io.meshd.operator.cli.common.NodeRunner;
import java.util.ArrayList;
import java.util.function.Consumer;
import static org.assertj.core.api.Assertions.assertThat;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.ControlException.Code;
import io.meshd.control.FakeNode;
import io.meshd.control.Json;
import io.meshd.control.ReloadReport;
import io.meshd.operator.cli.common.Colour;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests all commands that ask a running daemon, with and without a daemon. */
final class DaemonCommandTest {
    private static final List<String> REPORTS = List.of("status", "peers", "routes", "sessions", "counters",
            "snapshot");
    private static final String NOT_RUNNING = "meshd is not running";

    private final Path directory;
    private final Shell shell;
    @AutoClose
    private final FakeDaemon daemon;
    private final FakeNode node;

    DaemonCommandTest(@TempDir Path directory) {
        this.directory = directory;
        this.shell = new Shell(directory);
        this.daemon = new FakeDaemon(shell.home());
        this.node = daemon.node;
        node.reads(Path.of("/etc/meshd/meshd.toml"));
    }

    @Test
    void everyReportNeedsADaemon() {
        for (String report : REPORTS) {
            assertThat(shell.run(report).failed(1)).startsWith(NOT_RUNNING);
            assertThat(shell.run(report, "--json").failed(1)).startsWith(NOT_RUNNING);
        }
        assertThat(shell.run("ping", "beta").failed(1)).startsWith(NOT_RUNNING);
        assertThat(shell.run("why", "beta").failed(1)).startsWith(NOT_RUNNING);
        assertThat(shell.run("netcheck").failed(1)).startsWith(NOT_RUNNING);
        assertThat(shell.run("log").failed(1)).startsWith(NOT_RUNNING);
        assertThat(shell.run("top").failed(1)).startsWith(NOT_RUNNING);
        assertThat(shell.run("log", "-f").failed(1)).startsWith(NOT_RUNNING);
        assertThat(shell.run("reload").failed(1)).startsWith(NOT_RUNNING);
        assertThat(shell.run("down").failed(1)).startsWith(NOT_RUNNING);
        assertThat(shell.run("daemon", "status").failed(1)).startsWith(NOT_RUNNING);
        Shell.Outcome asJson = shell.run("daemon", "status", "--json");
        assertThat(asJson.status()).isEqualTo(1);
        assertThat(asJson.out()).contains("\"running\" : false");
    }

    @Test
    void theLogIsShownAsItWasWritten() throws Exception {
        daemon.serve();

        assertThat(shell.run("log").done().out()).isEqualTo("""
                2026-11-21T01:02:03.456Z INFO  node: beta is alive
                2026-11-21T01:02:03.456Z ERROR daemon: the disk failed: full (7 similar suppressed)
                """);
        assertThat(shell.run("log", "--json").done().json().at("/lines/0/peer").stringValue()).isEqualTo("beta");
        assertThat(shell.run("log", "-n", "5", "--level", "debug").done().err()).isEmpty();
        assertThat(node.asked()).contains("log 100 INFO", "log 5 DEBUG");
        assertThat(shell.run("log", "-n", "1001").failed(2)).contains("from 0 to 1000");
        assertThat(shell.run("log", "--level", "loud").failed(2)).contains("debug").contains("loud");
    }

    @Test
    void topPrintsOnePictureWhereThereIsNoTerminal() throws Exception {
        daemon.serve();

        assertThat(shell.run("top").done().out()).contains("alpha in home-net  running")
                .containsPattern("> beta +alive +direct 203.0.113.9:51821 +12.5 ms +0 % +0 B/s +0 B/s")
                .containsPattern("\n  phone +unknown").doesNotContain("\u001b", "q quit");
    }

    @Test
    void reportsAsJsonAreWhatTheDaemonSent() throws Exception {
        daemon.serve();
        ObjectMapper mapper = new ObjectMapper();

        assertThat(shell.run("status", "--json").done().json()).isEqualTo(mapper.readTree(Json.line(node.status())));
        assertThat(shell.run("peers", "--json").done().json()).isEqualTo(mapper.readTree(Json.line(node.peers())));
        assertThat(shell.run("routes", "--json").done().json()).isEqualTo(mapper.readTree(Json.line(node.routes())));
        assertThat(shell.run("sessions", "--json").done().json())
                .isEqualTo(mapper.readTree(Json.line(node.sessions())));
        assertThat(shell.run("counters", "--json").done().json())
                .isEqualTo(mapper.readTree(Json.line(node.counters())));
        assertThat(shell.run("snapshot", "--json").done().json())
                .isEqualTo(mapper.readTree(Json.line(node.snapshot())));
        assertThat(shell.run("diagnostics", "--format", "json").done().out())
                .isEqualTo(shell.run("snapshot", "--json").out());
    }

    @Test
    void reportsAsTextNameWhatMatters() throws Exception {
        daemon.serve();

        assertThat(shell.run("status", "--all").done().out()).contains("alpha in network home-net", "running, pid 4711",
                "up 1 d 2 h", "10.42.0.1/24", "51821", "2 alive of 3 trusted", "1 installed of 2",
                "203.0.113.9:51821", "warning: trust: gamma.pub is broken");
        assertThat(shell.run("peers").done().out()).contains("beta", "alive", "direct 203.0.113.9:51821", "12.5 ms",
                "2.0 KiB", "phone", "unknown", "never");
        assertThat(shell.run("routes").done().out()).contains("10.42.1.0/24", "yes", "no device");
        assertThat(shell.run("sessions").done().out()).contains("3 trusted peers, 2 sessions",
                "beta  punched 203.0.113.9:51821", "reflexive", "25 %", "gamma  relay beta");
        assertThat(shell.run("counters").done().out()).contains("packets sent",
                "wrong prefix".replace("wrong", "other"),
                "malformed", "21");
        assertThat(shell.run("snapshot").done().out()).contains("STATUS", "PEERS", "ROUTES", "SESSIONS", "COUNTERS");
    }

    @Test
    void coloursOnlyOnATerminalWithoutNoColor() throws Exception {
        daemon.serve();

        assertThat(shell.run("status").out()).doesNotContain("\u001b");
        assertThat(shell.atTerminal().run("status").out()).contains("\u001b[32mrunning\u001b[0m");
        assertThat(shell.run("status", "--json").out()).doesNotContain("\u001b");
        assertThat(shell.with("NO_COLOR", "1").run("status").out()).doesNotContain("\u001b");
        assertThat(Colour.strip(shell.without("NO_COLOR").run("peers").out()))
                .isEqualTo(shell.with("TERM", "dumb").run("peers").out());
    }

    @Test
    void pingSendsOneEchoARequestAndSummarizes() throws Exception {
        daemon.serve();

        String text = shell.run("ping", "beta", "-c", "2", "-i", "0.01", "-W", "0.5").done().out();

        assertThat(node.asked()).containsExactly("ping beta 1 10 500 0", "ping beta 1 10 500 1");
        assertThat(text.lines()).containsExactly("PING beta (beta)",
                "reply from beta: seq=0 time=1.250 ms via direct 203.0.113.9:51821",
                "reply from beta: seq=1 time=1.250 ms via direct 203.0.113.9:51821", "", "--- beta (beta) ---",
                "2 sent, 2 received, 0 % lost", "rtt min/avg/max = 1.250/1.250/1.250 ms");
    }

    @Test
    void pingAsJsonHasTheFieldsOfTheContract() throws Exception {
        daemon.serve();

        assertThat(shell.run("ping", "10.42.1.1", "--count", "2", "-i", "0.01", "--json").done().json().toString())
                .isEqualTo("""
                        {"target":"10.42.1.1","peer":"beta","replies":[{"seq":0,"rtt_ms":1.25,"class":"direct",\
                        "endpoint":"203.0.113.9:51821","relay":null},{"seq":1,"rtt_ms":1.25,"class":"direct",\
                        "endpoint":"203.0.113.9:51821","relay":null}],"sent":2,"received":2}""");
    }

    @Test
    void pingWithoutReplyFails() throws Exception {
        daemon.serve();
        node.willBeSilent();

        Shell.Outcome outcome = shell.run("ping", "beta", "-c1");

        assertThat(outcome.status()).isEqualTo(1);
        assertThat(outcome.out()).contains("no reply from beta: seq=0", "1 sent, 0 received, 100 % lost");
        Shell.Outcome asJson = shell.run("-c", "1", "ping", "beta", "--json");
        assertThat(asJson.status()).isEqualTo(1);
        assertThat(asJson.json().required("received").asInt()).isZero();
    }

    @Test
    void inPingACountIsNoConfiguration() throws Exception {
        daemon.serve();
        Files.createDirectories(directory.resolve("home"));

        shell.run("ping", "-c", "1", "-c", "some.toml", "beta").done();
        assertThat(shell.run("ping", "-c", "0", "beta").failed(2)).contains("--count", "1 to 1000000");
        assertThat(shell.run("ping", "-c", "-1", "beta").failed(2)).contains("--count");
        assertThat(shell.run("ping", "beta", "-i", "0").failed(2)).contains("--interval", "0.01 to 60");
        assertThat(shell.run("ping", "beta", "-W", "x").failed(2)).contains("--timeout", "0.001 to 60");
    }

    @Test
    void pingOfAnUnknownPeerFails() throws Exception {
        daemon.serve();
        node.willFail(new ControlException(Code.NOT_FOUND, "no peer is called betta: see `meshd peers`"));

        assertThat(shell.run("ping", "betta").failed(1)).isEqualTo("no peer is called betta: see `meshd peers`");
    }

    @Test
    void whyTellsTheAnswerThenThePathsThenTheDecisions() throws Exception {
        daemon.serve();

        String text = shell.run("why", "gamma").done().out();

        assertThat(node.asked()).containsExactly("why gamma");
        assertThat(text.replaceAll(" {2,}", "  ").replaceFirst("link, .* ago:", "link, … ago:").lines()).startsWith(
                "gamma is reached by the relay beta. Both NATs are hard.", "A mapped port would do.", "",
                "PATH  FROM  STATE  RTT  LOSS  NAMED  SIGNALLED BY",
                "beta  relay  chosen  24.5 ms  0 %  7 s ago  -",
                "203.0.113.5:4000  reflexive, record  unsound, held for 40 s  -  25 %  12 s ago  beta",
                "relay beta: open", "relay delta: refused, quota", "NAT here: address dependent; there: unknown",
                "link, … ago: full at 10.0 Mbit/s, so transfers wait here and small flows go first; "
                        + "queue on the link 4.20 ms; 17 packets of transfers dropped here",
                "gamma may connect to: tcp/22; refused: tcp/80 (2 packets). To allow it, run `meshd service allow "
                        + "--peer gamma RULES`",
                "the policy of the mesh has refused gamma: udp/53 (1 packet). See `meshd policy show`",
                "gamma sent to addresses that this host does not claim: 192.168.50.30 (3 packets). To give all peers "
                        + "access, run `meshd claim PREFIX`. The prefix 0.0.0.0/0 opens the internet, but no LAN. "
                        + "`meshd status` says if an administrator has withdrawn it",
                "");
        assertThat(text.lines().skip(14)).hasSize(2).first().asString()
                .endsWith(" ago  none -> beta: the session began there (via beta)");
        assertThat(text).endsWith(" ago  asked for hole punching [beta], 3 times (round 3)\n");
        assertThat(shell.run("why", "gamma", "--json").done().json())
                .isEqualTo(new ObjectMapper().readTree(Json.line(node.why("gamma"))));
    }

    @Test
    void netcheckSaysWhatTheNetworkMeans() throws Exception {
        daemon.serve();

        String text = shell.run("netcheck").done().out().replaceAll(" {2,}", "  ");

        assertThat(text.lines()).containsExactly(
                "IPv4  usable, default route via 192.168.1.1 from 192.168.1.2", "  addresses  192.168.1.2",
                "  NAT  mapping address and port dependent, filtering address and port dependent, outside ports 4000, "
                        + "4002",
                "  ports can be guessed", "IPv6  not usable: IPv6 is off, no default route", "  addresses  -", "",
                "NATs and firewalls on the way keep an idle path for at least 45 s.", "", "SEEN FROM OUTSIDE",
                "  198.51.100.1:4002  reflexive  by beta, 203.0.113.1:3478  3 s ago", "",
                "PORT MAPPING",
                "  198.51.100.1:51821  pcp at 192.168.1.1  not confirmed by a peer yet, for another 1 h 0 min",
                "  upnp-igd at 192.168.1.1  no answer", "",
                "STUN SERVERS",
                "  stun.example:3478  -  its name has no address", "", "DHT", "  reached",
                "  a value was written to 8 nodes and read back in 1200.0 ms",
                "  24 nodes remembered, 68.4 KiB sent and received; they see this host at 198.51.100.1:51821", "",
                "RELAYS", "  beta  usable  12.5 ms",
                "  delta  not usable  relay.serve is false there", "", "PATHS",
                "  beta  203.0.113.9:51821  packets of up to 1420 bytes");
        assertThat(shell.run("netcheck", "--json").done().json())
                .isEqualTo(new ObjectMapper().readTree(Json.line(node.netcheck())));
    }

    @Test
    void whyNeedsOnePeerThatIsKnown() throws Exception {
        daemon.serve();
        assertThat(shell.run("why").failed(2)).contains("PEER");
        node.willFail(new ControlException(Code.NOT_FOUND, "no peer is called betta: see `meshd peers`"));
        assertThat(shell.run("why", "betta").failed(1)).isEqualTo("no peer is called betta: see `meshd peers`");
    }

    @Test
    void reloadSaysWhatChanged() throws Exception {
        daemon.serve();

        assertThat(shell.run("reload").done().out()).isEqualTo("log.level  info  ->  debug\n");
        JsonNode document = shell.run("reload", "--json").done().json();
        assertThat(document.path("applied").asBoolean()).isTrue();
        node.willReload(ReloadReport.ofKeys(true, List.of(), List.of("be careful")));
        Shell.Outcome nothing = shell.run("reload").done();
        assertThat(nothing.out()).isEqualTo("nothing changed\n");
        assertThat(nothing.err()).isEqualTo("warning: be careful\n");
    }

    @Test
    void reportsSayWhenTheyAreNotAboutTheConfigurationThatWasNamed() throws Exception {
        daemon.serve();

        assertThat(shell.run("status", "-c", "/etc/meshd/next.toml").done().err()).isEqualTo(
                "warning: the daemon reads /etc/meshd/meshd.toml, so -c has no effect here\n");
        assertThat(shell.run("peers", "-c", "/etc/meshd/meshd.toml").done().err()).isEmpty();
    }

    @Test
    void reloadOfAnotherFileThanTheDaemonsIsRefused() throws Exception {
        daemon.serve();

        assertThat(shell.run("reload", "-c", "/etc/meshd/next.toml").failed(1)).startsWith(
                "the daemon reads /etc/meshd/meshd.toml, not /etc/meshd/next.toml, so nothing was applied. ");
        assertThat(shell.run("reload", "-c", "/srv/my mesh.toml").failed(1)).endsWith(
                "`meshd plan -c '/srv/my mesh.toml'` shows the differences; to apply them, copy that file to "
                        + "/etc/meshd/meshd.toml and run `meshd reload`");
        shell.run("reload", "-c", "/etc/meshd/meshd.toml").done();
    }

    @Test
    void reloadThatNeedsARestartFails() throws Exception {
        daemon.serve();
        node.willReload(ReloadReport.ofKeys(false,
                List.of(new ReloadReport.Change("tun.name", "mesh0", "mesh1", true, "it is made anew")), List.of()));

        Shell.Outcome outcome = shell.run("reload");

        assertThat(outcome.status()).isEqualTo(1);
        assertThat(outcome.out()).isEqualTo("tun.name  mesh0  ->  mesh1  needs restart: it is made anew\n");
        assertThat(outcome.err())
                .startsWith("error: nothing was applied, because these keys need a restart: tun.name. ");
    }

    @Test
    void planSaysWhatWouldChangeAndAsksWithTheOperatorsConnection() throws Exception {
        daemon.serve();
        shell.with("SSH_CONNECTION", "10.42.1.7 50000 10.42.0.1 22");

        assertThat(shell.run("plan", "--trust", "/next", "-c", "/next.toml").done().out())
                .isEqualTo("log.level  info  ->  debug\n");
        assertThat(node.asked()).containsExactly("plan /next.toml /next 10.42.1.7 10.42.0.1");
        node.willReload(ReloadReport.ofKeys(false, List.of(), List.of("you would be cut off")));
        Shell.Outcome nothing = shell.run("plan").done();
        assertThat(nothing.out()).isEqualTo("nothing would change\n");
        assertThat(nothing.err()).isEqualTo("warning: you would be cut off\n");
    }

    @Test
    void planOfWhatNeedsARestartFails() throws Exception {
        daemon.serve();
        node.willReload(ReloadReport.ofKeys(false,
                List.of(new ReloadReport.Change("tun.name", "mesh0", "mesh1", true, "it is made anew")), List.of()));

        Shell.Outcome outcome = shell.run("plan");

        assertThat(outcome.status()).isEqualTo(1);
        assertThat(outcome.out()).isEqualTo("tun.name  mesh0  ->  mesh1  needs restart: it is made anew\n");
        assertThat(outcome.err())
                .isEqualTo("error: `meshd reload` would apply nothing, because these keys need a restart: tun.name\n");
        assertThat(shell.run("plan", "--json").json().required("accepted").asBoolean()).isFalse();
    }

    /** Imitates an additional network of the running daemon. */
    private FakeDaemon office() throws IOException {
        Path files = Objects.requireNonNull(shell.home().network("office").config().getParent());
        Files.createDirectories(files);
        Files.writeString(files.resolve("meshd.toml"), "");
        return new FakeDaemon(Home.at(files));
    }

    @Test
    void planCoversAllRunningNetworks() throws Exception {
        daemon.serve();
        shell.with("SSH_CONNECTION", "10.42.1.7 50000 10.42.0.1 22");
        try (FakeDaemon office = office()) {
            assertThat(shell.run("plan").done().out()).as("a stopped network")
                    .isEqualTo("log.level  info  ->  debug\n");
            office.serve();
            office.node.willReload(ReloadReport.ofKeys(false,
                    List.of(new ReloadReport.Change("tun.mtu", "1420", "1300", false, null)),
                    List.of("you would be cut off")));

            Shell.Outcome both = shell.run("plan", "-c", "/next.toml", "--trust", "/next").done();

            assertThat(both.out()).isEqualTo("""
                    log.level  info  ->  debug
                    network office:
                    tun.mtu  1420  ->  1300
                    """);
            assertThat(both.err()).isEqualTo("warning: network office: you would be cut off\n");
            assertThat(node.asked()).contains("plan /next.toml /next 10.42.1.7 10.42.0.1");
            assertThat(office.node.asked()).containsExactly("plan null null 10.42.1.7 10.42.0.1");
            JsonNode document = shell.run("plan", "--json").done().json();
            assertThat(document.at("/changes/0/key").stringValue()).isEqualTo("log.level");
            assertThat(document.at("/networks/office/changes/0/key").stringValue()).isEqualTo("tun.mtu");
            assertThat(shell.run("plan", "--network", "office", "--trust", "/next").done().out())
                    .isEqualTo("tun.mtu  1420  ->  1300\n");
            assertThat(office.node.asked()).contains("plan null /next 10.42.1.7 10.42.0.1");
        }
    }

    @Test
    void planFailsIfAFurtherNetworkWouldRefuseTheReload() throws Exception {
        daemon.serve();
        try (FakeDaemon office = office()) {
            office.serve();
            office.node.willReload(ReloadReport.ofKeys(false,
                    List.of(new ReloadReport.Change("tun.name", "mesh0", "mesh1", true, "it is made anew")),
                    List.of()));
            Shell.Outcome restart = shell.run("plan");
            assertThat(restart.status()).isEqualTo(1);
            assertThat(restart.err()).isEqualTo("error: `meshd reload` would apply nothing to the network office, "
                    + "because these keys need a restart: tun.name\n");

            office.node.willFail(new ControlException(Code.INVALID_CONFIG, "this configuration is invalid",
                    List.of("meshd.toml:2: node.name: expected a name")));
            Shell.Outcome invalid = shell.run("plan");
            assertThat(invalid.status()).isEqualTo(2);
            assertThat(invalid.out()).isEqualTo("log.level  info  ->  debug\n");
            assertThat(invalid.err().lines()).containsExactly("error: network office: this configuration is invalid",
                    "error: meshd.toml:2: node.name: expected a name");
        }
    }

    @Test
    void planNeedsADaemon() throws Exception {
        assertThat(shell.run("plan").failed(1)).contains("meshd is not running");
    }

    @Test
    void reloadOfAnInvalidConfigurationNamesEachError() throws Exception {
        daemon.serve();
        node.willFail(
                new ControlException(Code.INVALID_CONFIG, "the new configuration is invalid, so the old one stays",
                        List.of("meshd.toml:2: node.name: expected a name")));

        Shell.Outcome outcome = shell.run("reload");

        assertThat(outcome.status()).isEqualTo(2);
        assertThat(outcome.err().lines()).containsExactly(
                "error: the new configuration is invalid, so the old one stays",
                "error: meshd.toml:2: node.name: expected a name");
    }

    @Test
    void eachNetworkIsReloadedWhateverTheOthersAnswer() throws Exception {
        daemon.serve();
        node.willFail(
                new ControlException(Code.INVALID_CONFIG, "the new configuration is invalid, so the old one stays",
                        List.of("meshd.toml:2: node.name: expected a name")));
        try (FakeDaemon office = office()) {
            office.serve();

            Shell.Outcome one = shell.run("reload");

            assertThat(one.status()).isEqualTo(2);
            assertThat(office.node.asked()).containsExactly("reload");
            assertThat(one.out()).isEqualTo("network office:\nlog.level  info  ->  debug\n");
            assertThat(one.err().lines()).containsExactly(
                    "error: first network: the new configuration is invalid, so the old one stays",
                    "error: meshd.toml:2: node.name: expected a name",
                    "error: nothing was applied to these networks: the first one");
            JsonNode document = shell.run("reload", "--json").json();
            assertThat(document.path("accepted").asBoolean(true)).isFalse();
            assertThat(document.at("/networks/office/applied").asBoolean()).isTrue();

            office.node.willFail(new ControlException(Code.TIMEOUT, "the daemon did not answer in time: try again"));
            Shell.Outcome none = shell.run("reload");
            assertThat(none.status()).isEqualTo(2);
            assertThat(none.out()).isEmpty();
            assertThat(none.err()).contains("error: network office: the daemon did not answer in time: try again\n")
                    .endsWith("error: nothing was applied to these networks: the first one, office\n");
        }
    }

    @Test
    void planCoversFurtherNetworksIfTheFirstIsInvalid() throws Exception {
        daemon.serve();
        node.willFail(new ControlException(Code.INVALID_CONFIG, "this configuration is invalid"));
        try (FakeDaemon office = office()) {
            office.serve();

            Shell.Outcome outcome = shell.run("plan");

            assertThat(outcome.status()).isEqualTo(2);
            assertThat(outcome.out()).isEqualTo("network office:\nlog.level  info  ->  debug\n");
            assertThat(outcome.err()).isEqualTo("error: first network: this configuration is invalid\n");
        }
    }

    @Test
    void downAsksTheDaemonAndWaitsForItsEnd() throws Exception {
        Process running = daemon.lock();
        daemon.serve();
        Thread.startVirtualThread(() -> {
            try {
                if ("stop".equals(node.asked().poll(10, TimeUnit.SECONDS))) {
                    running.destroyForcibly();
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        });

        assertThat(shell.run("down").done().out()).isEqualTo("stopped meshd (pid " + running.pid() + ")\n");
        assertThat(running.waitFor(5, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void downEndsADaemonThatDoesNotListen() throws Exception {
        Process running = daemon.lock();

        shell.run("goodbye").done();

        assertThat(running.waitFor(5, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void downRemovesWhatASlowDaemonHasLeft() throws Exception {
        List<Home> cleaned = new ArrayList<>();
        shell.running(new NodeRunner() {
            @Override
            public void run(Home home, ConfigLoader config, Consumer<String> ready) {
                throw new AssertionError("nothing starts a daemon");
            }

            @Override
            public List<String> removeRemains(Home home) throws IOException {
                assertThat(PidFile.runningPid(home)).isEmpty();
                cleaned.add(home);
                return List.of("the forwarding to claimed networks");
            }
        });
        daemon.lock();

        assertThat(shell.run("down").done().out()).startsWith("stopped meshd");
        assertThat(cleaned).hasSize(1);
    }

    @Test
    void downOfAFurtherNetworkWaitsForItsSocketAndSignalsNobody() throws Exception {
        try (FakeDaemon office = office()) {
            // This process also runs the other networks.
            Process running = office.lock();
            CompletableFuture<Boolean> survived = new CompletableFuture<>();
            Thread.startVirtualThread(() -> {
                try {
                    survived.complete(!running.waitFor(500, TimeUnit.MILLISECONDS));
                    office.serve();
                    if ("stop".equals(office.node.asked().poll(10, TimeUnit.SECONDS))) {
                        running.destroyForcibly();
                    }
                } catch (IOException | InterruptedException e) {
                    survived.completeExceptionally(e);
                }
            });

            shell.run("down", "--network", "office").done();

            assertThat(survived.get(10, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void downSignalsNoForeignProcess() throws Exception {
        Process foreign = new ProcessBuilder("sleep", "60").start();
        try {
            Files.createDirectories(shell.home().run());
            Files.writeString(shell.home().pidFile(), foreign.pid() + "\n");

            assertThat(shell.run("down").failed(1)).startsWith(NOT_RUNNING);
            assertThat(shell.run("daemon", "stop").failed(1)).startsWith(NOT_RUNNING);
            assertThat(shell.run("daemon", "status").failed(1)).startsWith(NOT_RUNNING);
            assertThat(foreign.isAlive()).isTrue();
        } finally {
            foreign.destroyForcibly();
        }
    }

    @Test
    void identityAndTrustNeedNoAnswerOfTheDaemon() throws Exception {
        node.willFail(new ControlException(Code.TIMEOUT, "no answer within 5 s"));
        daemon.serve();

        shell.run("identity", "init").done();
        shell.run("identity", "show").done();
        assertThat(shell.run("trust", "list").done().err()).startsWith("warning: the daemon does not tell which ");
        assertThat(shell.run("config", "validate").done().err()).doesNotContain("does not tell");
    }

    @Test
    void daemonStatusShowsTheRunningDaemon() throws Exception {
        daemon.lock();
        daemon.serve();

        assertThat(shell.run("daemon", "status").done().out())
                .isEqualTo("meshd is running with pid 4711, up 1 d 2 h\n");
        assertThat(shell.run("daemon", "status", "--json").done().json().toString()).isEqualTo(
                "{\"running\":true,\"pid\":4711,\"phase\":\"running\",\"version\":\"0.1.0\",\"uptime_seconds\":93784}");
    }
}
