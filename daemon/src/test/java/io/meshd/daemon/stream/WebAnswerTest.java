package io.meshd.daemon.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.TunnelKey;
import io.meshd.testing.TestSeeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpServerCodec;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the answers to strangers, without sockets. */
final class WebAnswerTest {
    private static final InstantSource CLOCK = InstantSource.fixed(Instant.parse("2026-03-01T09:08:07Z"));
    private static final RelayProof PROOF = new RelayProof(TunnelKey.of(new byte[TunnelKey.BYTES]));
    private static final String UPGRADE = "GET / HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ";

    private static EmbeddedChannel server() {
        HttpServerCodec http = new HttpServerCodec(StreamSocket.httpLimits());
        return new EmbeddedChannel(http, new HttpServerHandler(PROOF, http, () -> {
            throw new AssertionError("a stranger got a stream");
        }, CLOCK));
    }

    private static String ask(EmbeddedChannel server, String request) {
        server.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.ISO_8859_1));
        return answers(server);
    }

    private static String answers(EmbeddedChannel server) {
        StringBuilder text = new StringBuilder();
        for (ByteBuf part = server.readOutbound(); part != null; part = server.readOutbound()) {
            text.append(part.toString(StandardCharsets.ISO_8859_1));
            part.release();
        }
        return text.toString();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"GET / HTTP/1.1%Host: x | 200 OK | keep-alive",
            "GET /?a=b HTTP/1.1%Host: x | 200 OK | keep-alive", "GET / HTTP/1.0 | 200 OK | close",
            "GET / HTTP/1.1%Host: x%Connection: close | 200 OK | close",
            "GET /favicon.ico HTTP/1.1%Host: x | 404 Not Found | keep-alive",
            "POST / HTTP/1.1%Host: x%Content-Length: 0 | 405 Method Not Allowed | keep-alive",
            "POST / HTTP/1.1%Host: x%Content-Length: 9%Expect: 100-continue | 405 Method Not Allowed | close",
            "OPTIONS * HTTP/1.1%Host: x | 405 Method Not Allowed | keep-alive",
            "CONNECT a:443 HTTP/1.1%Host: x | 405 Method Not Allowed | keep-alive",
            "GET / HTTP/1.1 | 400 Bad Request | close", "GET / HTTP/1.1%Host: x%Host: y | 400 Bad Request | close",
            "GET / HTTP/2.0%Host: x | 505 HTTP Version Not Supported | keep-alive", "GET | 400 Bad Request | close",
            "GET / HTTP/1.1%Host: x%b d: y | 400 Bad Request | close"})
    void isThatOfAPlainWebServer(String request, String status, String connection) {
        EmbeddedChannel server = server();

        assertThat(ask(server, request.replace("%", "\r\n") + "\r\n\r\n")).startsWith("HTTP/1.1 " + status + "\r\n")
                .contains("\r\nDate: Sun, 01 Mar 2026 09:08:07 GMT\r\n", "\r\nContent-Type: text/html\r\n",
                        "\r\nConnection: " + connection + "\r\n")
                .doesNotContainIgnoringCase("meshd").doesNotContainIgnoringCase("netty");
        assertThat(server.isOpen()).isEqualTo(connection.equals("keep-alive"));
        server.finishAndReleaseAll();
    }

    @Test
    void headHasTheLengthAndNoBody() {
        EmbeddedChannel server = server();

        assertThat(ask(server, "HEAD / HTTP/1.1\r\nHost: x\r\n\r\n")).contains("\r\nContent-Length: 45\r\n")
                .endsWith("\r\n\r\n");
        assertThat(ask(server, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")).endsWith("<h1>It works!</h1></body></html>\n");
        server.finishAndReleaseAll();
    }

    @Test
    void tooMuchIsRefused() {
        EmbeddedChannel longLine = server();
        assertThat(ask(longLine, "GET /" + "x".repeat(9_000) + " HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 414 ");
        EmbeddedChannel longHeader = server();
        assertThat(ask(longHeader, "GET / HTTP/1.1\r\nHost: x\r\nA: " + "x".repeat(9_000) + "\r\n\r\n"))
                .startsWith("HTTP/1.1 431 ");
        EmbeddedChannel longBody = server();
        ask(longBody, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 2000000\r\n\r\n");
        for (int i = 0; i < 20 && longBody.isOpen(); i++) {
            ask(longBody, "x".repeat(100_000));
        }
        assertThat(longBody.isOpen()).isFalse();
        EmbeddedChannel many = server();
        String answers = ask(many, "GET / HTTP/1.1\r\nHost: x\r\n\r\n".repeat(1_000));
        assertThat(answers.split("HTTP/1.1 200 OK", -1)).hasSize(101);
        assertThat(many.isOpen()).isFalse();
    }

    /** A scanner that tries WebSocket must not recognise a relay. */
    @Test
    void aWebSocketWithoutProofGetsWhatAnyGetGets() {
        EmbeddedChannel server = server();
        String plain = ask(server, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");

        assertThat(ask(server, UPGRADE + "dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")).isEqualTo(plain);
        assertThat(ask(server, UPGRADE + "\r\n\r\n")).isEqualTo(plain);
        assertThat(ask(server, UPGRADE.replace("GET /", "GET /x") + "x\r\n\r\n")).startsWith("HTTP/1.1 404 ");
        server.finishAndReleaseAll();
    }

    @Test
    void callsEndAfterAMinute() {
        EmbeddedChannel server = server();
        server.advanceTimeBy(59, java.util.concurrent.TimeUnit.SECONDS);
        server.runScheduledPendingTasks();
        assertThat(server.isOpen()).isTrue();

        server.advanceTimeBy(2, java.util.concurrent.TimeUnit.SECONDS);
        server.runScheduledPendingTasks();
        assertThat(server.isOpen()).isFalse();
    }

    /** Sends damaged requests in pieces. Each must get an answer or end the connection, and no exception may escape. */
    @Test
    void anyBytesAreAnsweredOrEndTheConnection() {
        Random random = new Random(TestSeeds.varied(4));
        byte[] sample = (UPGRADE
                + "dGhlIHNhbXBsZSBub25jZQ==\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n"
                + "GET /x HTTP/1.1\r\nHost: x\r\n\r\n").getBytes(StandardCharsets.ISO_8859_1);
        for (int i = 0; i < 3_000; i++) {
            byte[] bytes = sample.clone();
            for (int change = random.nextInt(6); change > 0; change--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
            }
            EmbeddedChannel server = server();
            int cut = random.nextInt(bytes.length);
            server.writeInbound(Unpooled.copiedBuffer(bytes, 0, cut));
            if (server.isOpen()) {
                server.writeInbound(Unpooled.copiedBuffer(bytes, cut, bytes.length - cut));
            }
            String answers = answers(server);
            assertThat(answers).satisfiesAnyOf(text -> assertThat(text).isEmpty(),
                    text -> assertThat(text).startsWith("HTTP/1.1 ").doesNotStartWith("HTTP/1.1 101"));
            server.finishAndReleaseAll();
        }
    }
}
