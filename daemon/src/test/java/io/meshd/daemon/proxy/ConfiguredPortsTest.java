package io.meshd.daemon.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.config.UserspaceConfig;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.runtime.FreePort;
import io.meshd.identity.Prefix;
import io.meshd.netio.HttpHead;
import io.meshd.node.sim.LiveHeap;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The host laptop has the ports. Its stack is wired to that of db, where the test has a server at port 80. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ConfiguredPortsTest {

    private static final InetAddress LOOPBACK = UserspaceConfig.LOOPBACK;

    @AutoClose
    private final WiredHost laptop;
    @AutoClose
    private final WiredHost db;
    private final ConfiguredPorts ports;
    private final EventLog log;
    private final ServerSocket server;
    private final int port;

    ConfiguredPortsTest(@TempDir Path folder) throws IOException {
        laptop = new WiredHost(WiredHost.LAPTOP, folder.resolve("laptop"));
        db = new WiredHost(WiredHost.DB, folder.resolve("db"));
        laptop.sendTo(db, new SplittableRandom(1));
        db.sendTo(laptop, new SplittableRandom(2));
        ports = laptop.ports;
        log = laptop.log;
        server = db.sockets.listen(80);
        port = FreePort.find();
    }

    private void configure(int proxy, String forward, String expose) {
        laptop.configure(proxy, forward, expose);
    }

    private Socket send(String text) throws IOException {
        Socket client = new Socket(LOOPBACK, port);
        client.setSoTimeout(20_000);
        finish(client, text);
        return client;
    }

    private static void finish(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.replace("|", "\r\n").getBytes(StandardCharsets.ISO_8859_1));
        socket.shutdownOutput();
    }

    private static String rest(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1).replace("\r\n", "|");
    }

    @Test
    void aServerGetsNeitherThePasswordNorTheNextRequest() throws IOException {
        configure(port, "", "");
        try (Socket client = send("POST http://db?a=@b HTTP/1.1|proxy-authorization: Basic eDp5|Host: x||body");
                Socket served = server.accept()) {
            assertThat(rest(served)).isEqualTo("POST /?a=@b HTTP/1.1|Host: db|Connection: close||body");
            finish(served, "HTTP/1.1 100 Continue||HTTP/1.1 200 OK|Connection: keep-alive||yes");
            assertThat(rest(client)).isEqualTo("HTTP/1.1 100 Continue||HTTP/1.1 200 OK|Connection: close||yes");
        }
    }

    @ParameterizedTest
    @CsvSource({"GET /http://db/,400 Bad", "CONNECT db:0,400 Bad", "CONNECT db:81,refused",
            "CONNECT typo.mesh:80,unknown", "CONNECT a.db:80,exit node", "CONNECT localhost:PORT,loopback",
            "CONNECT 0.0.0.0:PORT,loopback"})
    void theProxySaysWhyItRefuses(String request, String reason) throws IOException {
        configure(port, "", "");
        try (Socket client = send(request.replace("PORT", "" + port) + " HTTP/1.1|Host: db||")) {
            assertThat(rest(client)).contains(reason);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Host: rebound.example:PORT", "Origin: https://localhost.example", "Origin: null",
            "Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: image"})
    void aForwardedPortRefusesForeignPages(String fields) throws IOException {
        configure(0, port + "=db:80", "");
        try (Socket client = new Socket(LOOPBACK, port); Socket served = server.accept()) {
            client.getOutputStream().write(("GET / HTTP/1.1|" + fields.replace("PORT", "" + port) + "||")
                    .replace("|", "\r\n").getBytes(StandardCharsets.ISO_8859_1));
            assertThat(HttpHead.read(client.getInputStream()).word(1)).isEqualTo("403");
            assertThatThrownBy(() -> rest(served)).hasMessageContaining("reset");
        }

        assertThat(log.warnings()).singleElement().asString().contains("foreign web page");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "GET /key|GET /other|", "POST / HTTP/1.1|Origin: http://localhost:3000||body",
            "GET / HTTP/1.1|Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: document||",
            "GET / HTTP/1.1|Origin: http://db.mesh||"})
    void aForwardedPortPassesAllElseAndAReset(String text) throws IOException {
        configure(0, port + "=db:80", "");
        try (Socket client = send(text)) {
            try (Socket served = server.accept()) {
                assertThat(rest(served)).isEqualTo(text);
                served.setSoLinger(true, 0);
            }
            assertThatThrownBy(() -> rest(client)).hasMessageContaining("reset");
        }
    }

    @ParameterizedTest
    @CsvSource({"GET http://198.51.100.1/a,GET http://198.51.100.1/a",
            "CONNECT 198.51.100.1:443,CONNECT 198.51.100.1:443"})
    void theCompanysProxyGetsWhatIsOutsideTheMesh(String request, String passed) throws IOException {
        try (ServerSocket company = new ServerSocket(0, 1, LOOPBACK)) {
            laptop.carried = List.of(Prefix.host(WiredHost.DB));
            laptop.upstream = new UpstreamProxy(Map.of("all_proxy", "http://a:b@127.0.0.1:" + company.getLocalPort()),
                    null, port);
            configure(port, "", "");
            try (Socket client = send(request + " HTTP/1.1|Proxy-Authorization: Basic eDp5||");
                    Socket asked = company.accept()) {
                HttpHead head = HttpHead.read(asked.getInputStream());
                assertThat(head.start()).isEqualTo(passed + " HTTP/1.1");
                assertThat(head.value("Proxy-Authorization")).isEqualTo("Basic YTpi");
                finish(asked, "HTTP/1.1 200 OK||hello");
                assertThat(rest(client)).endsWith("||hello");
            }
            for (String ofMesh : List.of("db:81", "typo.mesh:80", "Typo.mesh.:80")) {
                try (Socket client = send("CONNECT " + ofMesh + " HTTP/1.1||")) {
                    assertThat(rest(client)).contains("502").doesNotContain("the proxy");
                }
            }
        }
    }

    @Test
    void aBusyPortOpensLaterAndItsRemovalEndsConnections() throws IOException {
        try (var _ = new ServerSocket(port, 1, LOOPBACK)) {
            configure(port, "", "");
            assertThat(ports.status().proxyPort()).isNotIn(0, port);
            configure(0, port + "=db:80", "");
            assertThat(log.warnings()).singleElement().asString().contains("cannot forward");
        }
        ports.tryAgain();
        assertThat(log.warnings()).isEmpty();
        try (Socket client = send(""); var _ = server.accept()) {
            configure(0, "", "");
            assertThatThrownBy(() -> rest(client)).hasMessageContaining("reset");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "::1"})
    void datagramsPassAForwardedAndAnExposedPort(String address) throws IOException {
        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.ofLiteral(address)) != null);
        try (DatagramSocket service = new DatagramSocket(0, InetAddress.ofLiteral(address));
                DatagramSocket client = new DatagramSocket()) {
            configure(0, "udp/" + port + "=laptop:7", "udp/7=" + service.getLocalPort());
            service.setSoTimeout(20_000);
            client.setSoTimeout(20_000);
            for (int size : List.of(1, 0, 9_000)) {
                client.send(new DatagramPacket(new byte[size], size, LOOPBACK, port));
                DatagramPacket packet = new DatagramPacket(new byte[10_000], 10_000);
                service.receive(packet);
                service.send(packet);
                client.receive(packet);
                assertThat(packet.getLength()).isEqualTo(size);
            }
        }
    }

    /** Measures the heap, so no other test runs meanwhile. */
    @Test
    @Tag("long")
    @ResourceLock(Resources.GLOBAL)
    void fiveThousandIdleConnectionsTakeLessThanFiftyMegabytes() throws IOException {
        configure(port, "", "");
        List<Socket> clients = new ArrayList<>();
        List<Socket> accepted = new ArrayList<>();
        long before = LiveHeap.bytes();
        try {
            for (int i = 0; i < 5_000; i++) {
                Socket client = new Socket(new Proxy(Proxy.Type.SOCKS, new InetSocketAddress(LOOPBACK, port)));
                clients.add(client);
                client.connect(InetSocketAddress.createUnresolved("db", 80));
                client.getOutputStream().write(new byte[1_000]);
                Socket served = server.accept();
                accepted.add(served);
                served.getOutputStream().write(served.getInputStream().readNBytes(1_000));
                client.getInputStream().skipNBytes(1_000);
            }
            // Frees db's ends of the connections, while laptop keeps its own. The test's clients still count.
            db.loss = 1;
            accepted.forEach(OpenPort::closeQuietly);
            accepted.clear();
            db.stack.close();
            assertThat(LiveHeap.bytes() - before).isLessThan(50_000_000);
        } finally {
            clients.forEach(OpenPort::closeQuietly);
        }
    }
}
