package io.meshd.daemon.stream;

import static io.meshd.daemon.stream.RecordedStreams.next;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.HttpsUrl;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.EventLoops;
import io.meshd.testing.TestSeeds;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests connections to a relay's port by other programs, and by clients that break the protocol. */
@Isolated("listens to the log of the process")
final class StrangerTest {
    private static final TunnelKey RELAY = TunnelKey.of(new byte[TunnelKey.BYTES]);

    private final EventLoopGroup loops = EventLoops.one("stranger-test");
    private final RecordedStreams atServer = new RecordedStreams();
    private final RecordedStreams atClient = new RecordedStreams();
    private final List<LogRecord> logged = new ArrayList<>();
    private final Handler recorder = new Recorder(logged);
    private StreamServer server;

    /** Records log messages. */
    private static final class Recorder extends Handler {
        private final List<LogRecord> records;

        Recorder(List<LogRecord> records) {
            this.records = records;
        }

        @Override
        public synchronized void publish(LogRecord entry) {
            records.add(entry);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    @BeforeEach
    void start() throws IOException {
        Logger.getLogger("").addHandler(recorder);
        server = StreamServer.start(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), loops, RELAY,
                ServerCertificate.selfSigned(Instant.now(), new SecureRandom()), atServer);
    }

    @AfterEach
    void end() {
        server.close();
        var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2_000);
        Logger.getLogger("").removeHandler(recorder);
        assertThat(logged).extracting(LogRecord::getMessage).isEmpty();
    }

    private Socket plain() throws IOException {
        Socket socket = new Socket(server.address().getAddress(), server.address().getPort());
        socket.setSoTimeout(30_000);
        return socket;
    }

    private SSLSocket secure() throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(plain(), "relay.test", 443, true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[]{"h2", "http/1.1"});
        socket.setSSLParameters(parameters);
        return socket;
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Test
    void aBrowserSeesAWebServerThatNobodyConfigured() throws IOException, GeneralSecurityException {
        try (SSLSocket browser = secure()) {
            write(browser, "GET / HTTP/1.1\r\nHost: relay.test\r\nConnection: close\r\n\r\n");

            assertThat(new String(browser.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .startsWith("HTTP/1.1 200 OK\r\n").endsWith("It works!</h1></body></html>\n");
            assertThat(browser.getApplicationProtocol()).isEqualTo("http/1.1");
            X509Certificate shown = (X509Certificate) browser.getSession().getPeerCertificates()[0];
            assertThat(shown.getSubjectX500Principal().getName()).isEqualTo("CN=localhost");
        }
    }

    @Test
    void whoSpeaksNoTlsIsLetGo() throws IOException {
        Random random = new Random(TestSeeds.varied(5));
        for (int i = 0; i < 100; i++) {
            byte[] noise = new byte[1 + random.nextInt(2_000)];
            random.nextBytes(noise);
            if (i % 2 == 0) {
                // The beginning of a TLS handshake.
                noise[0] = 22;
            }
            try (Socket caller = plain()) {
                caller.getOutputStream().write(noise);
                caller.shutdownOutput();
                assertThat(readToEnd(caller)).doesNotContain("HTTP");
            }
        }
        assertStillServes();
    }

    /** Else strangers could keep peers out. */
    @Test
    void manyCallersOfOneAddressLoseTheirOldest() throws IOException {
        List<Socket> callers = new ArrayList<>();
        try {
            for (int i = 0; i <= StreamAcceptor.CALLERS_FOR_ADDRESS_MAX; i++) {
                callers.add(plain());
            }
            // Shorter than the time for a handshake, after which the server also closes a connection.
            callers.getFirst().setSoTimeout(5_000);
            assertThat(callers.getFirst().getInputStream().read()).isEqualTo(-1);
        } finally {
            for (Socket caller : callers) {
                caller.close();
            }
        }
        assertStillServes();
    }

    private static String readToEnd(Socket socket) {
        try (InputStream in = socket.getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
        } catch (IOException _) {
            return "";
        }
    }

    /** Sends frames of RFC 6455 section 5.2 after a valid proof. They contain no datagram, or break the rules. */
    @ParameterizedTest
    @ValueSource(strings = {"8180000000000", "8100", "820101", "828000000000", "028100000000aa828100000000aa",
            "808100000000aa", "c28100000000aa", "82ff00000000000100000000000000", "82ffffffffffffffffff00000000",
            "ffffff",
            "8880000000000"})
    void whoSendsNoDatagramsEndsItsStreamAlone(String frame)
            throws IOException, GeneralSecurityException, InterruptedException {
        openStream();
        try (SSLSocket caller = secure()) {
            askForStream(caller);

            caller.getOutputStream()
                    .write(java.util.HexFormat.of().parseHex(frame.length() % 2 == 0 ? frame : frame + "0"));

            assertThat(next(atServer.closed)).isIn("the other side does not follow HTTP or WebSocket",
                    "the other side sent something other than datagrams", "closed by the other side");
            assertThat(readToEnd(caller)).startsWith("HTTP/1.1 101 ");
        }
        assertThat(atServer.received).isEmpty();
        assertStillServes();
    }

    /** Opens a stream as a client with a valid proof does, without a session. */
    private void askForStream(SSLSocket caller) throws IOException, InterruptedException {
        write(caller,
                "GET /x HTTP/1.1\r\nHost: relay.test\r\nConnection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n"
                        + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: "
                        + new RelayProof(RELAY).make(new byte[RelayProof.RANDOM_BYTES]) + "\r\n\r\n");
        DatagramStream _ = next(atServer.opened);
    }

    /** The listener does not hear of pings, so they do not extend the time that a stranger gets. */
    @Test
    void pingIsAnsweredAndIsNoDatagram() throws IOException, GeneralSecurityException, InterruptedException {
        try (SSLSocket caller = secure()) {
            askForStream(caller);

            // A pong, a ping with "hi", a datagram and the end, each with the mask 0.
            caller.getOutputStream().write(java.util.HexFormat.of()
                    .parseHex("8a8000000000898200000000686982810000000007888000000000"));

            assertThat(next(atServer.closed)).isEqualTo("closed by the other side");
            assertThat(readToEnd(caller)).startsWith("HTTP/1.1 101 ").contains("\r\n\r\n\u008a\u0002hi");
        }
        assertThat(nextReceived()).containsExactly(7);
        assertThat(atServer.received).isEmpty();
    }

    private void openStream() throws InterruptedException {
        HttpsUrl url = HttpsUrl.parse("127.0.0.1:" + server.address().getPort()).orThrow();
        new StreamClient(loops, _ -> new CompletableFuture<>(), 0).open(url, RELAY, null, atClient);
        DatagramStream _ = next(atServer.opened);
    }

    private void assertStillServes() throws IOException {
        try (SSLSocket browser = secure()) {
            write(browser, "GET /x HTTP/1.0\r\n\r\n");
            assertThat(readToEnd(browser)).startsWith("HTTP/1.1 404 ");
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
        if (!atClient.opened.isEmpty()) {
            assertThat(atClient.opened.remove().send(new byte[]{7}, 0, 1)).isTrue();
            assertThat(nextReceived()).containsExactly(7);
        }
    }

    private byte[] nextReceived() {
        try {
            return next(atServer.received);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
