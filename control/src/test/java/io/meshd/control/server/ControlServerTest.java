package io.meshd.control.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.Config;
import io.meshd.config.files.FileException;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlException.Code;
import io.meshd.control.ControlProtocol;
import io.meshd.control.ControlRequest;
import io.meshd.control.FakeNode;
import io.meshd.control.Json;
import io.meshd.control.LogLine;
import io.meshd.control.LogReport;
import io.meshd.control.LogRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import io.meshd.control.PlanRequest;
import io.meshd.control.PolicyRequest;
import io.meshd.control.ReloadReport;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

final class ControlServerTest {
    @TempDir
    private Path directory;

    private final FakeNode node = new FakeNode();
    private @Nullable ControlServer server;

    @AfterEach
    void stopServer() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    @Test
    void answersEachReportWithItsDocument() throws Exception {
        ControlClient client = start();

        assertThat(client.report("status").toString()).isEqualTo(Json.line(node.status()));
        assertThat(client.report("peers").toString()).isEqualTo(Json.line(node.peers()));
        assertThat(client.report("routes").toString()).isEqualTo(Json.line(node.routes()));
        assertThat(client.report("sessions").toString()).isEqualTo(Json.line(node.sessions()));
        assertThat(client.report("counters").toString()).isEqualTo(Json.line(node.counters()));
        assertThat(client.report("snapshot").toString()).isEqualTo(Json.line(node.snapshot()));
        assertThat(client.ask(ControlRequest.Simple.RELOAD, ReloadReport.class).changes()).containsExactly(
                new ReloadReport.Change("log.level", "info", "debug", false, null));
    }

    @Test
    void passesTheArgumentsOfPingOn() throws Exception {
        PingReport report = start().ask(new PingRequest("10.42.1.1", 3, 200, 500, 7), PingReport.class);

        assertThat(report.replies()).map(PingReport.Reply::seq).containsExactly(7);
        assertThat(node.asked()).containsExactly("ping 10.42.1.1 3 200 500 7");
    }

    @Test
    void tellsTheLogAsItIs() throws Exception {
        JsonNode report = start().report(new LogRequest(7, Config.Level.WARN, false));

        assertThat(ControlClient.read(report, LogReport.class).lines()).map(LogLine::text)
                .isEqualTo(FakeNode.LOG.stream().map(LogLine::text).toList());
        assertThat(report.at("/lines/1/suppressed").intValue()).isEqualTo(7);
        assertThat(node.asked()).containsExactly("log 7 WARN");
    }

    @Test
    void aFollowerGetsLineByLineUntilItHasEnough() throws Exception {
        List<String> messages = new ArrayList<>();

        start().follow(new LogRequest(7, Config.Level.INFO, true), line -> {
            messages.add(line.path("message").stringValue());
            return messages.size() < 2;
        });

        assertThat(messages).containsExactly("beta is alive", "the disk failed");
        assertThat(node.asked().poll(5, TimeUnit.SECONDS)).isEqualTo("follow 7 INFO");
        assertThat(node.asked().poll(5, TimeUnit.SECONDS)).isEqualTo("unfollow");
    }

    @Test
    void aFollowerEndsWithTheServer() throws Exception {
        ControlClient client = start();
        AtomicInteger lines = new AtomicInteger();
        Thread stopper = Thread.ofPlatform().unstarted(() -> {
            try {
                stopServer();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });

        client.follow(new LogRequest(7, Config.Level.INFO, true), _ -> {
            if (lines.incrementAndGet() == 2) {
                stopper.start();
            }
            return true;
        });

        stopper.join();
        assertThat(lines).hasValue(2);
    }

    @Test
    void aFollowerThatIsOneTooManyIsToldSo() throws Exception {
        node.willFail(new ControlException(Code.BUSY, "4 readers already follow the log"));

        assertThatThrownBy(() -> start().follow(new LogRequest(7, Config.Level.INFO, true), _ -> true))
                .hasMessage("4 readers already follow the log");
    }

    @Test
    void stopsTheNodeOnceTheClientKnows() throws Exception {
        start().report("stop");

        assertThat(node.asked().poll(5, TimeUnit.SECONDS)).isEqualTo("stop");
    }

    @Test
    void socketIsForItsOwnerOnlyAndGoesWithTheServer() throws Exception {
        start();

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket()))).isEqualTo("rw-------");
        stopServer();
        assertThat(socket()).doesNotExist();
    }

    @Test
    void replacesASocketThatNobodyListensOn() throws Exception {
        try (var stale = java.nio.channels.ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            stale.bind(UnixDomainSocketAddress.of(socket()));
        }
        assertThat(socket()).exists();

        assertThat(start().report("status").path("pid").intValue()).isEqualTo(4711);
    }

    @Test
    void saysNotRunningWithoutSocketAndWithAStaleOne() throws Exception {
        ControlClient client = new ControlClient(socket());
        assertThatThrownBy(() -> client.report("status")).isInstanceOf(NotRunningException.class)
                .hasMessageStartingWith("meshd is not running");

        try (var stale = java.nio.channels.ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            stale.bind(UnixDomainSocketAddress.of(socket()));
        }
        assertThatThrownBy(() -> client.report("status")).isInstanceOf(NotRunningException.class);
    }

    @Test
    void refusesOtherUsers() throws Exception {
        server = ControlServer.start(socket(), node, _ -> false, ControlProtocol.TIME_MAX);

        assertThatThrownBy(() -> new ControlClient(socket()).report("status"))
                .isInstanceOfSatisfying(ControlException.class, e -> assertThat(e.code()).isEqualTo(Code.FORBIDDEN));
        assertThat(node.asked()).isEmpty();
    }

    @Test
    void membersOfTheGroupLookAndChangeNothing() throws Exception {
        server = ControlServer.start(socket(), node, new ControlServer.Clients(_ -> false, true),
                ControlProtocol.TIME_MAX);
        ControlClient client = new ControlClient(socket());

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket()))).isEqualTo("rw-rw----");
        for (String report : List.of("status", "peers", "routes", "sessions", "counters", "snapshot", "invitations")) {
            assertThat(client.report(report).isObject()).isTrue();
        }
        client.report(new PingRequest("beta", 1, 200, 500, 1));
        client.report(new LogRequest(7, Config.Level.WARN, false));
        client.report(new PlanRequest(null, null, "10.0.0.1", "10.0.0.2"));
        assertThatThrownBy(
                () -> client.report(new PolicyRequest(PolicyRequest.Action.TABLE, List.of("", ""), null, null)))
                .as("the answer of the node itself").hasMessage("no policy");
        node.asked().clear();

        for (String request : List.of("\"reload\"", "\"stop\"", "\"invite\"",
                "\"meet\"", "\"admit\",\"arguments\":{\"answer\":\"meshd-answer:\"}",
                "\"cancel_invitation\",\"arguments\":{\"target\":\"beta\"}",
                "\"policy\",\"arguments\":{\"action\":\"allow\",\"words\":[\"all\",\"all\",\"all\"]}",
                "\"start_network\",\"arguments\":{\"name\":\"other\"}",
                "\"plan\",\"arguments\":{\"config\":\"/var/lib/meshd/identity\"}",
                "\"plan\",\"arguments\":{\"trust\":\"/var/lib/meshd\"}")) {
            assertThat(errorOf("{\"version\":1,\"command\":" + request + "}\n")).as(request).isEqualTo("forbidden");
        }
        assertThat(node.asked()).isEmpty();
    }

    @Test
    void leavesRoomForOperatorsWhateverMembersOfTheGroupDo() throws Exception {
        AtomicInteger clients = new AtomicInteger();
        server = ControlServer.start(socket(), node,
                new ControlServer.Clients(_ -> clients.incrementAndGet() > 8, true),
                ControlProtocol.TIME_MAX);
        List<SocketChannel> open = new ArrayList<>();
        try {
            for (int i = 0; i < 8 + ControlProtocol.CONNECTIONS_MAX - 1; i++) {
                open.add(SocketChannel.open(UnixDomainSocketAddress.of(socket())));
            }

            assertThat(new ControlClient(socket()).report("status").path("pid").intValue()).isEqualTo(4711);
        } finally {
            for (SocketChannel each : open) {
                each.close();
            }
        }
    }

    @Test
    void asksTheKernelForTheUserOfTheClient() throws Exception {
        List<Integer> seen = new ArrayList<>();
        server = ControlServer.start(socket(), node, uid -> seen.add(uid), ControlProtocol.TIME_MAX);

        new ControlClient(socket()).report("status");

        assertThat(seen).containsExactly((Integer) Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
    }

    @Test
    void answersGarbageWithAnError() throws Exception {
        start();

        assertThat(errorOf("hello\n")).isEqualTo("malformed");
        assertThat(errorOf("\n")).isEqualTo("malformed");
        assertThat(errorOf("[1]\n")).isEqualTo("malformed");
        assertThat(errorOf("{\"version\":1,\"command\":\"status\"} trailing\n")).isEqualTo("malformed");
        assertThat(errorOf("{\"version\":1,\"command\":7}\n")).isEqualTo("malformed");
        assertThat(errorOf("{\"version\":1,\"command\":\"status\",\"arguments\":[]}\n")).isEqualTo("malformed");
        assertThat(errorOf("[".repeat(60_000) + "\n")).isEqualTo("malformed");
        assertThat(errorOf("{\"command\":\"status\"}\n")).isEqualTo("unsupported_version");
        assertThat(errorOf("{\"version\":2,\"command\":\"status\"}\n")).isEqualTo("unsupported_version");
        assertThat(errorOf("{\"version\":1,\"command\":\"explode\"}\n")).isEqualTo("unknown_command");
        assertThat(errorOf("{\"version\":1,\"command\":\"ping\"}\n")).isEqualTo("invalid_argument");
        assertThat(errorOf("{\"version\":1,\"command\":\"ping\",\"arguments\":{\"target\":\"b\",\"count\":0}}\n"))
                .isEqualTo("invalid_argument");
        assertThat(errorOf("{\"version\":1,\"command\":\"ping\",\"arguments\":{\"target\":\"b\",\"count\":1.5}}\n"))
                .isEqualTo("invalid_argument");
        assertThat(errorOf("{\"version\":1,\"command\":\"ping\",\"arguments\":{\"target\":\"b\",\"count\":100,"
                + "\"interval_ms\":60000}}\n")).isEqualTo("invalid_argument");
        assertThat(node.asked()).isEmpty();
    }

    @Test
    void survivesRandomBytes() throws Exception {
        start();
        SplittableRandom random = TestSeeds.random(42);
        for (int i = 0; i < 200; i++) {
            byte[] bytes = new byte[random.nextInt(300)];
            random.nextBytes(bytes);
            try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket()))) {
                channel.write(ByteBuffer.wrap(bytes));
                channel.write(ByteBuffer.wrap(new byte[]{'\n'}));
                assertThat(readAll(channel)).contains("\"error\"");
            }
        }
        assertThat(new ControlClient(socket()).report("status").path("pid").intValue()).isEqualTo(4711);
    }

    @Test
    void refusesARequestThatIsTooLong() throws Exception {
        start();

        String line = "{\"version\":1,\"command\":\"status\",\"x\":\"" + "y".repeat(ControlProtocol.REQUEST_MAX_BYTES)
                + "\"}\n";
        JsonNode error = ask(line).path("error");

        assertThat(error.path("code").stringValue()).isEqualTo("malformed");
        assertThat(error.path("message").stringValue()).contains("at most 1048576 bytes");
    }

    @Test
    void refusesConnectionsBeyondTheBoundAndServesAgainLater() throws Exception {
        server = ControlServer.start(socket(), node, _ -> true, Duration.ofMinutes(1));
        ControlClient client = new ControlClient(socket());
        List<SocketChannel> idle = new ArrayList<>();
        for (int i = 0; i < ControlProtocol.CONNECTIONS_MAX; i++) {
            idle.add(SocketChannel.open(UnixDomainSocketAddress.of(socket())));
        }

        assertThatThrownBy(() -> client.report("status")).isInstanceOfSatisfying(ControlException.class,
                e -> assertThat(e.code()).isEqualTo(Code.BUSY));

        for (SocketChannel channel : idle) {
            channel.write(ByteBuffer.wrap("x\n".getBytes(StandardCharsets.US_ASCII)));
            readAll(channel);
            channel.close();
        }
        assertThat(client.report("status").path("pid").intValue()).isEqualTo(4711);
    }

    @Test
    void givesUpARequestWhoseClientIsGone() throws Exception {
        start();
        node.willBeStuck();
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket()))) {
            channel.write(ByteBuffer.wrap(
                    "{\"version\":1,\"command\":\"status\"}\n".getBytes(StandardCharsets.US_ASCII)));
            assertThat(node.asked().poll(5, TimeUnit.SECONDS)).isEqualTo("status");
        }

        assertThat(node.interrupted().await(5, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void sendsTheWholeAnswerToAClientThatHasEndedItsOutput() throws Exception {
        ControlClient client = start();
        CountDownLatch gate = new CountDownLatch(1);
        node.willReloadAfter(gate);
        // More than a socket has room for.
        ReloadReport report = ReloadReport.ofKeys(true,
                List.of(new ReloadReport.Change("log.level", "info", "x".repeat(1024 * 1024), false, null)), List.of());
        node.willReload(report);
        try (SocketChannel channel = askAndEnd("reload")) {
            // The server answers this after it has noticed the end of the other client's output.
            client.report("status");
            gate.countDown();

            assertThat(readAll(channel)).isEqualTo(Json.line(report) + "\n");
        }
    }

    @Test
    void givesUpARequestWhoseClientIsGoneAfterTheEndOfItsOutput() throws Exception {
        server = ControlServer.start(socket(), node, _ -> true, Duration.ofMinutes(1));
        node.willBeStuck();
        try (SocketChannel _ = askAndEnd("status")) {
            // The server answers this after it has noticed the end of the other client's output.
            new ControlClient(socket()).report("peers");
            assertThat(node.interrupted().getCount()).isEqualTo(1);
        }

        assertThat(node.interrupted().await(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void boundsTheTimeOfARequestAndOfItsAnswer() throws Exception {
        server = ControlServer.start(socket(), node, _ -> true, Duration.ofMillis(100));
        node.willBeStuck();

        // On a busy machine, the time may be over before the request has reached the node.
        for (int tries = 0; tries < 100 && !node.interrupted().await(100, TimeUnit.MILLISECONDS); tries++) {
            assertThat(errorOf("{\"version\":1,\"command\":\"status\"}\n")).isEqualTo("timeout");
        }
        assertThat(node.interrupted().getCount()).as("interruptions that the node still expects").isZero();
        assertThat(errorOf("{\"version\":1,\"comm")).isEqualTo("timeout");
        assertThat(errorOf("")).isEqualTo("timeout");
    }

    @Test
    void aReloadMayTakeLongerThanAReport() throws Exception {
        server = ControlServer.start(socket(), node, _ -> true, Duration.ofSeconds(2));
        CountDownLatch gate = new CountDownLatch(1);
        node.willReloadAfter(gate);
        FutureTask<ReloadReport> reload = new FutureTask<>(
                () -> new ControlClient(socket()).ask(ControlRequest.Simple.RELOAD, ReloadReport.class));
        Thread.ofVirtual().start(reload);
        assertThat(node.asked().poll(30, TimeUnit.SECONDS)).isEqualTo("reload");

        assertThat(errorOf("")).as("a connection that began later").isEqualTo("timeout");
        gate.countDown();

        assertThat(reload.get().changes()).isNotEmpty();
    }

    @Test
    void completesAReloadWhoseClientIsGone() throws Exception {
        ControlClient client = start();
        CountDownLatch gate = new CountDownLatch(1);
        node.willReloadAfter(gate);
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket()))) {
            channel.write(ByteBuffer.wrap(
                    "{\"version\":1,\"command\":\"reload\"}\n".getBytes(StandardCharsets.US_ASCII)));
            assertThat(node.asked().poll(5, TimeUnit.SECONDS)).isEqualTo("reload");
        }
        // The server answers this after it has noticed that the first client is gone.
        client.report("status");
        gate.countDown();

        assertThat(node.asked().poll(5, TimeUnit.SECONDS)).isEqualTo("status");
        assertThat(node.asked().poll(5, TimeUnit.SECONDS)).isEqualTo("reloaded");
    }

    @Test
    void passesFailuresOfTheNodeOn() throws Exception {
        ControlClient client = start();
        node.willFail(new ControlException(Code.INVALID_CONFIG, "refused", List.of("a:1: b", "a:2: c")));

        assertThatThrownBy(() -> client.report("reload")).isInstanceOfSatisfying(ControlException.class, e -> {
            assertThat(e.code()).isEqualTo(Code.INVALID_CONFIG);
            assertThat(e).hasMessage("refused");
            assertThat(e.problems()).containsExactly("a:1: b", "a:2: c");
        });
    }

    @Test
    void hidesFaultsOfTheProgram() throws Exception {
        ControlClient client = start();
        node.willBreak(new IllegalStateException("secret detail"));

        assertThatThrownBy(() -> client.report("routes")).isInstanceOf(ControlException.class)
                .hasMessage("internal error: see the daemon's log");
    }

    @Test
    void refusesAPathThatIsTooLongForASocket() {
        Path deep = directory.resolve("d".repeat(120));

        assertThatThrownBy(() -> ControlServer.start(deep.resolve("meshd.sock"), node))
                .isInstanceOf(FileException.class).hasMessageContaining("choose a shorter --home");
    }

    private ControlClient start() throws IOException {
        server = ControlServer.start(socket(), node);
        return new ControlClient(socket());
    }

    private Path socket() {
        return directory.resolve("meshd.sock");
    }

    private String errorOf(String line) throws IOException {
        return ask(line).path("error").path("code").asString();
    }

    private JsonNode ask(String line) throws IOException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket()))) {
            Thread writer = Thread.startVirtualThread(() -> {
                try {
                    ByteBuffer rest = ByteBuffer.wrap(line.getBytes(StandardCharsets.UTF_8));
                    while (rest.hasRemaining()) {
                        channel.write(rest);
                    }
                } catch (IOException _) {
                    // When a line is too long, the server answers and closes the connection before it has read all of
                    // it.
                }
            });
            String answer = readAll(channel);
            writer.interrupt();
            return Json.parse(answer.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Sends a request, ends the output, and waits until the request has reached the node. */
    private SocketChannel askAndEnd(String command) throws IOException, InterruptedException {
        SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket()));
        channel.write(ByteBuffer.wrap(
                ("{\"version\":1,\"command\":\"" + command + "\"}\n").getBytes(StandardCharsets.US_ASCII)));
        channel.shutdownOutput();
        assertThat(node.asked().poll(5, TimeUnit.SECONDS)).isEqualTo(command);
        return channel;
    }

    private static String readAll(SocketChannel channel) throws IOException {
        return new String(Channels.newInputStream(channel).readAllBytes(), StandardCharsets.UTF_8);
    }
}
