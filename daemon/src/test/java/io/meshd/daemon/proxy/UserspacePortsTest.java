package io.meshd.daemon.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.files.Home;
import io.meshd.config.ports.PortForward;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.daemon.sockets.SharedStack;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.node.sim.LiveHeap;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The host laptop has the ports. Its stack is wired to that of db, where the test has a server at port 80. */
@Isolated("measures the heap")
@Timeout(120)
class UserspacePortsTest {

    private static final IpAddress OWN = IpAddress.parse("10.99.0.1").orThrow();
    private static final IpAddress DB = IpAddress.parse("10.99.0.2").orThrow();
    private static final InetAddress LOOPBACK = UserspaceConfig.LOOPBACK;

    private final SharedStack stack = new SharedStack();
    private final MeshSockets sockets = new MeshSockets(stack);
    private final EventLog log = new EventLog();
    private final Faults faults = new Faults(log);
    private final SharedStack db = new SharedStack();
    private final Future<?> sender = wire(stack, db);
    private final Future<?> receiver = wire(db, stack);
    private final UserspacePorts ports;
    private final ServerSocket server;
    private final int port;
    private volatile boolean isWireCut;

    UserspacePortsTest(@TempDir Path folder) throws IOException {
        stack.configure(List.of(OWN), 1_420);
        db.configure(List.of(DB), 1_420);
        Home home = Home.at(folder);
        Files.createDirectory(home.state());
        ports = new UserspacePorts(sockets, home, log, faults);
        server = new MeshSockets(db).listen(80);
        try (ServerSocket free = new ServerSocket(0, 1, LOOPBACK)) {
            port = free.getLocalPort();
        }
    }

    private Future<?> wire(SharedStack from, SharedStack to) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            PacketBatch view = SharedStack.newView();
            while (from.read(view, -1)) {
                if (!isWireCut) {
                    to.write(view);
                }
                view.clear();
            }
            return true;
        });
        Thread.ofPlatform().start(task);
        return task;
    }

    @AfterEach
    void stop() throws Exception {
        ports.close();
        stack.close();
        db.close();
        sender.get();
        receiver.get();
        assertThat(faults.count()).isZero();
    }

    private void configure(int proxy, String forward, String expose) {
        ports.follow(new UserspaceConfig(proxy, list(forward), list(expose), List.of()),
                new MeshResolver.View(
                        new MeshZone("mesh", new MeshZone.Host("laptop", List.of(OWN)),
                                List.of(new MeshZone.Host("db", List.of(DB))), List.of()),
                        Prefix.DEFAULT_ROUTES, List.of()));
    }

    private static List<PortForward> list(String entry) {
        return entry.isEmpty() ? List.of() : List.of(PortForward.parse(entry).orThrow());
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
        assertThatThrownBy(() -> {
            try (Socket client = send("GET / HTTP/1.1|" + fields.replace("PORT", "" + port) + "||")) {
                rest(client);
            }
        }).isInstanceOf(SocketException.class);
        assertThat(log.warnings()).singleElement().asString().contains("foreign web page");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "GET /key|GET /other|", "POST / HTTP/1.1|Origin: http://localhost:3000||body",
            "GET / HTTP/1.1|Sec-Fetch-Site: cross-site|Sec-Fetch-Dest: document||"})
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

    @Test
    void datagramsPassAForwardedAndAnExposedPort() throws IOException {
        try (DatagramSocket service = new DatagramSocket(0, LOOPBACK); DatagramSocket client = new DatagramSocket()) {
            configure(0, "udp/" + port + "=laptop:7", "udp/7=" + service.getLocalPort());
            service.setSoTimeout(20_000);
            client.setSoTimeout(20_000);
            for (int size : List.of(1, 9_000)) {
                client.send(new DatagramPacket(new byte[size], size, LOOPBACK, port));
                DatagramPacket packet = new DatagramPacket(new byte[10_000], 10_000);
                service.receive(packet);
                service.send(packet);
                client.receive(packet);
                assertThat(packet.getLength()).isEqualTo(size);
            }
        }
    }

    @Test
    @Tag("slow")
    void fiveThousandIdleConnectionsTakeLessThanFiftyMegabytes() throws IOException {
        configure(port, "", "");
        List<Socket> clients = new ArrayList<>();
        long before = LiveHeap.bytes();
        try {
            for (int i = 0; i < 5_000; i++) {
                Socket client = new Socket(new Proxy(Proxy.Type.SOCKS, new InetSocketAddress(LOOPBACK, port)));
                clients.add(client);
                client.connect(InetSocketAddress.createUnresolved("db", 80));
                client.getOutputStream().write(new byte[1_000]);
                Socket served = server.accept();
                served.getOutputStream().write(served.getInputStream().readNBytes(1_000));
                client.getInputStream().skipNBytes(1_000);
            }
            // Frees db's ends of the connections, while laptop keeps its own. The test's clients still count.
            isWireCut = true;
            db.close();
            assertThat(LiveHeap.bytes() - before).isLessThan(50_000_000);
        } finally {
            clients.forEach(OpenPort::closeQuietly);
        }
    }
}
