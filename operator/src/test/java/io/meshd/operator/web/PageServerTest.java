package io.meshd.operator.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Owner;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.FakeNode;
import io.meshd.control.Json;
import io.meshd.control.server.ControlServer;
import io.meshd.testing.TestSeeds;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the server with requests that no browser would let a page send. WebIT has the browser. */
final class PageServerTest {
    private static final String UNTRUST = "{\"action\":\"untrust\",\"name\":\"beta\"}";

    private final FakeNode node = new FakeNode();
    private final AtomicLong nanos = new AtomicLong();
    private final PageKeys keys = new PageKeys(() -> {}, nanos::get);
    private final List<List<String>> commands = new CopyOnWriteArrayList<>();
    @TempDir
    private Path directory;
    private ControlServer daemon;
    private PageServer server;
    private int port;

    private record Response(int status, String head, String body) {}

    private final class NotedCommands implements PageCommands {
        @Override
        public Outcome run(List<String> arguments) {
            commands.add(arguments);
            return new Outcome(0, "{}", "");
        }

        @Override
        public String program() {
            return "sudo meshd";
        }

        @Override
        public List<String> code(String configuration) {
            return List.of();
        }
    }

    @BeforeEach
    void start() throws IOException {
        daemon = ControlServer.start(directory.resolve("sock"), node);
        serve(true);
    }

    private void serve(boolean mayAct) throws IOException {
        server = new PageServer(new ControlClient(directory.resolve("sock")), new NotedCommands(), keys, mayAct);
        port = server.listen(0);
    }

    @AfterEach
    void end() throws IOException {
        server.close();
        daemon.close();
    }

    private Socket connect(byte[] request) throws IOException {
        Socket socket = new Socket("127.0.0.1", port);
        socket.setSoTimeout(30_000);
        socket.getOutputStream().write(request);
        return socket;
    }

    private byte[] request(String line, String secret, String body, String... headers) {
        String more = Stream.of(headers).map(header -> header + "\r\n").collect(Collectors.joining());
        return (line + " HTTP/1.1\r\n" + (more.startsWith("Host") ? "" : "Host: 127.0.0.1:" + port + "\r\n") + more
                + "Authorization: Bearer " + secret + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                .getBytes(StandardCharsets.UTF_8);
    }

    private Response send(String line, String secret, String body, String... headers) throws IOException {
        try (Socket socket = connect(request(line, secret, body, headers))) {
            String[] parts = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                    .split("\r\n\r\n", 2);
            return new Response(Integer.parseInt(parts[0].substring(9, 12)), parts[0], parts[1]);
        }
    }

    private String session() throws IOException {
        return Json.parse(send("POST /api/session", keys.next(), "").body.getBytes(StandardCharsets.UTF_8))
                .get("secret")
                .asString();
    }

    @Test
    void aKeyOpensOneSessionAndNothingElse() throws IOException {
        String key = keys.next();
        assertThat(send("GET /api/why?peer=beta", key, "").status).isEqualTo(401);

        assertThat(send("POST /api/session", key, "").status).isEqualTo(200);

        assertThat(send("POST /api/session", key, "").status).isEqualTo(401);
        assertThat(send("POST /api/session", session(), "").status).isEqualTo(401);
    }

    @Test
    void theKeyInACommandLineServesOnlyItsUser() throws IOException {
        int self = Owner.ofThisProcess().uid();

        assertThat(send("POST /api/session", keys.nextFor(self + 1), "").status).isEqualTo(401);
        assertThat(send("POST /api/session", keys.nextFor(self), "").status).isEqualTo(200);
        String unused = keys.nextFor(self);
        nanos.addAndGet(61_000_000_000L);
        assertThat(send("POST /api/session", unused, "").status).isEqualTo(401);
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /api/watch", "GET /api/session", "GET /api/why?peer=beta", "GET /api/doctor",
            "GET /api/history?since=60&points=1", "GET /api/policy", "GET /api/reach", "GET /api/invitations",
            "GET /api/administrators", "GET /api/decisions", "POST /api/action"})
    void strangersAndOtherSitesGetNothing(String line) throws IOException {
        String secret = session();

        assertThat(send(line, "", UNTRUST).status).isEqualTo(401);
        for (String host : List.of("evil.example", "127.0.0.1.evil.example", "localhost@evil.example", "")) {
            assertThat(send(line, secret, UNTRUST, "Host: " + host).status).as(host).isEqualTo(421);
        }
        for (String header : List.of("Origin: http://evil.example", "Origin: null", "Origin: http://127.0.0.1:1",
                "Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site")) {
            assertThat(send(line, secret, UNTRUST, header).status).as(header).isEqualTo(403);
        }
        assertThat(commands).isEmpty();
        assertThat(node.asked()).isEmpty();
    }

    @Test
    void sshMayForwardFromAnyPort() throws IOException {
        for (String host : List.of("localhost:9000", "[::1]:9000", "LOCALHOST")) {
            assertThat(send("GET /api/why?peer=beta", session(), "", "Host: " + host, "Origin: http://" + host).body)
                    .contains("\"verdict\"");
        }
    }

    @Test
    void everyResponseForbidsFramesAndForeignScriptAndSetsNoCookie() throws IOException {
        for (Response response : List.of(send("GET /", "", ""), send("GET /uplot.js", "", ""), send("GET /x", "", ""),
                send("POST /api/session", keys.next(), ""), send("OPTIONS /api/action", "", ""))) {
            assertThat(response.head).contains("default-src 'none'; script-src 'self';", "frame-ancestors 'none'",
                    "cross-origin-resource-policy: same-origin", "nosniff", "no-store")
                    .doesNotContain("unsafe-", "cookie", "access-control-");
        }
    }

    @Test
    void onlyTheFilesOfThePageAreServed() throws IOException {
        assertThat(send("GET /uplot.js", "", "").body).contains("uPlot");
        for (String path : List.of("/../cli/Cli.class", "/%2e%2e/cli/Cli.class", "/PageKeys.class",
                "//app.js")) {
            assertThat(send("GET " + path, "", "").status).as(path).isEqualTo(404);
        }
    }

    @Test
    void anActionIsOneCommandWhoseArgumentsAreNoOptions() throws IOException {
        String secret = session();
        for (String wrong : List.of("{\"action\":\"down\"}", "{\"action\":\"untrust\",\"name\":\"--home=/\"}", "[", "",
                "{\"action\":\"exit\"}", "{\"action\":\"invite\",\"endpoint\":\"--out=/etc/x\"}")) {
            assertThat(send("POST /api/action", secret, wrong).status).as(wrong).isEqualTo(400);
        }
        assertThat(send("GET /api/action", secret, UNTRUST).status).isEqualTo(404);

        assertThat(send("POST /api/action", secret, UNTRUST).body).contains("\"sudo meshd untrust beta\"");

        assertThat(commands).containsExactly(List.of("untrust", "beta", "--json"));
    }

    @Test
    void onlyTheOfferThatWasShownIsApproved() throws IOException {
        String approve = "{\"action\":\"approve\",\"name\":\"beta\",\"offered\":[%s]}";

        assertThat(send("POST /api/action", session(), approve.formatted("")).status).isEqualTo(400);
        assertThat(send("POST /api/action", session(), approve.formatted("\"192.168.50.0/24\"")).status).isEqualTo(200);

        assertThat(commands).containsExactly(List.of("approve", "beta", "--prefix", "192.168.50.0/24", "--json"));
    }

    @Test
    void thePolicyChangesOnlyWithTheBasisOfADryRun() throws IOException {
        String allow = "{\"action\":\"allow\",\"words\":[\"staff\",\"fd00::/8\",\"%s\"],\"basis\":%s}";

        for (String wrong : List.of(allow.formatted("--yes", "null"), allow.formatted("--", "null"),
                allow.formatted(" -h", "null"),
                allow.formatted("icmp", "\"--yes\""), "{\"action\":\"invite\",\"group\":\"--relay\"}")) {
            assertThat(send("POST /api/action", session(), wrong).status).as(wrong).isEqualTo(400);
        }
        for (String basis : List.of("null", "\"0a1b\"")) {
            assertThat(send("POST /api/action", session(), allow.formatted("icmp", basis)).status).isEqualTo(200);
        }

        assertThat(commands).extracting(words -> String.join(" ", words)).containsExactly(
                "allow staff fd00::/8 icmp --dry-run --json", "allow staff fd00::/8 icmp --basis 0a1b --yes --json");
    }

    @Test
    void whoMayOnlyLookCannotAct() throws IOException {
        server.close();
        serve(false);

        assertThat(send("GET /api/session", session(), "").body).contains("viewer");
        assertThat(send("GET /api/decisions", session(), "").body).contains("\"decisions\"");
        assertThat(send("POST /api/action", session(), UNTRUST).status).isEqualTo(403);
        assertThat(commands).isEmpty();
    }

    @Test
    void localUsersAreNoPeers() throws IOException {
        port = server.listenForPeers(new InetSocketAddress("127.0.0.1", 0), Set.of("alpha"));

        assertThat(send("GET /api/watch", "", "").status).isEqualTo(403);
        assertThat(send("POST /api/session", keys.next(), "").status).isEqualTo(403);
    }

    @Test
    void reportsArePushedAlsoAfterARestartOfTheDaemon() throws IOException {
        try (Socket page = connect(request("GET /api/watch", session(), ""))) {
            Iterator<String> events = new BufferedReader(
                    new InputStreamReader(page.getInputStream(), StandardCharsets.UTF_8))
                    .lines().filter(line -> line.startsWith("data: ")).limit(30).iterator();
            assertThat(events.next()).contains("\"status\"", "\"peers\"", "\"routes\"", "\"exits\"");

            daemon.close();
            skipTo(events, "meshd is not running");
            daemon = ControlServer.start(directory.resolve("sock"), node);

            skipTo(events, "\"peers\"");
        }
    }

    @Test
    void onlyAFewProgramsWatchTheDaemon() throws IOException {
        ControlClient client = new ControlClient(directory.resolve("sock"));

        assertThat(watchers(client)).isEqualTo(3);
    }

    /** Watches with more and more connections at a time, and returns how many were accepted. */
    private static int watchers(ControlClient client) throws IOException {
        int[] further = {0};
        try {
            client.stream(ControlRequest.Simple.WATCH, _ -> {
                further[0] = watchers(client);
                return false;
            });
            return 1 + further[0];
        } catch (ControlException e) {
            assertThat(e.code()).isEqualTo(ControlException.Code.BUSY);
            return 0;
        }
    }

    private static void skipTo(Iterator<String> events, String text) {
        String event = events.next();
        while (!event.contains(text)) {
            event = events.next();
        }
    }

    @Test
    void damagedRequestsCauseNoInternalError() throws IOException {
        String secret = session();
        SplittableRandom random = TestSeeds.random(29);
        for (int i = 0; i < 300; i++) {
            byte[] request = i % 2 == 0
                    ? request("POST /api/action", secret, "{\"action\":\"invite\",\"name\":\"a\",\"endpoint\":\"b:1\"}")
                    : request("GET /api/history?peer=beta&since=600&until=1&points=5", secret, "");
            // The length stays, or the server would wait for the rest.
            int length = new String(request, StandardCharsets.UTF_8).indexOf("\r\nContent-Length");
            int at = random.nextInt(request.length - 24);
            request[at < length ? at : at + 24] = (byte) random.nextInt(256);
            try (Socket socket = connect(request)) {
                assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                        .startsWith("HTTP/1.1 ")
                        .doesNotContain("internal error");
            }
        }
    }
}
