package io.meshd.daemon.lan;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.nat.mapping.Gateway;
import io.meshd.nat.mapping.HttpAnswer;
import io.meshd.nat.mapping.HttpCall;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the HTTP client for the small web servers of routers. */
final class RouterHttpTest {
    private static final String BODY = "<?xml version=\"1.0\"?><r/>";
    private static final int WHOLE = 25;
    private static final String HEAD = "HTTP/1.1 200 OK\r\n";

    private final InetAddress here = InetAddress.getLoopbackAddress();
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final RouterHttp http = new RouterHttp(thread);
    private final ServerSocket server = server();
    private volatile byte[] heard = {};
    private volatile String answer = HEAD + "Content-Length: 25\r\n\r\n" + BODY;
    private int id;

    private static ServerSocket server() {
        try {
            return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @BeforeEach
    void start() {
        Thread.ofVirtual().start(() -> {
            while (true) {
                try (Socket client = server.accept()) {
                    heard = firstPacket(client.getInputStream());
                    client.getOutputStream().write(answer.getBytes(StandardCharsets.ISO_8859_1));
                } catch (IOException _) {
                    if (server.isClosed()) {
                        return;
                    }
                }
            }
        });
    }

    /** Reads the request as a router does that expects it in a single packet. */
    private static byte[] firstPacket(InputStream in) throws IOException {
        byte[] buffer = new byte[4_096];
        int count = in.read(buffer);
        return Arrays.copyOf(buffer, Math.max(0, count));
    }

    @AfterEach
    void end() throws IOException {
        http.close();
        server.close();
        thread.shutdown();
    }

    private HttpAnswer ask(@Nullable String action) throws Exception {
        CompletableFuture<HttpAnswer> came = new CompletableFuture<>();
        http.call(new Gateway(here, here), new HttpCall(++id, new InetSocketAddress(here, server.getLocalPort()), "/x",
                action, action == null ? "" : "<x/>"), came::complete);
        HttpAnswer told = came.get(30, TimeUnit.SECONDS);
        assertThat(told.id()).isEqualTo(id);
        return told;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
            "length | HTTP/1.1 200 OK;Content-Length: 25;;BODY",
            "closed at the end | HTTP/1.0 200 OK;Content-Type: text/xml;;BODY",
            "closed at the end, of version 1.1 | HTTP/1.1 200 OK;Server: x;;BODY",
            "blank before the colon | HTTP/1.1 200 OK;Server : x;Content-Length: 25;;BODY",
            "too long a length | HTTP/1.1 200 OK;Content-Length: 27;;BODY",
            "too short a length | HTTP/1.1 200 OK;Content-Length: 25;;BODY more",
            "length twice | HTTP/1.1 200 OK;Content-Length: 25;Content-Length: 25;;BODY",
            "chunked | HTTP/1.1 200 OK;Transfer-Encoding: chunked;;19;BODY;0;;",
            "chunked without the last chunk | HTTP/1.1 200 OK;Transfer-Encoding: chunked;;19;BODY;",
            "no reason | HTTP/1.1 200;Content-Length: 25;;BODY",
            "continue first | HTTP/1.1 100 Continue;;HTTP/1.1 200 OK;Content-Length: 25;;BODY",
            "odd headers | HTTP/1.1 200 OK;no colon;Ext:;X-\u00e4: \u00f6;Content-Length: 25;;BODY"})
    void answersOfRoutersAreUnderstood(String what, String text) throws Exception {
        // No known server omits the carriage return and also sends chunks.
        for (String end : text.contains("chunked") ? List.of("\r\n") : List.of("\r\n", "\n")) {
            answer = text.strip().replace(";", end).replace("BODY", BODY);
            HttpAnswer told = ask(null);
            assertThat(told.status()).as(what).isEqualTo(200);
            assertThat(told.body().length()).as(what).isEqualTo(WHOLE);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {"nothing | ''", "no HTTP | hello;;",
            "cut off | HTTP/1.1 200 OK;Content-Length: 25;;",
            "half a head | HTTP/1.1 200 OK;Content-Le"})
    void whatIsNoAnswerIsNone(String what, String text) throws Exception {
        answer = text.replace(";", "\r\n");
        assertThat(ask(null)).as(what).isEqualTo(HttpAnswer.failed(id));
    }

    @Test
    void answerWithoutEndIsNone() throws Exception {
        answer = HEAD + "\r\n" + "x".repeat(HttpCall.ANSWER_BYTES_MAX + 1);
        assertThat(ask(null)).isEqualTo(HttpAnswer.failed(id));
    }

    /** The authors of miniupnpc know routers that read only the first packet. */
    @Test
    void actionLeavesInOnePacketHoweverOftenTheServerHangsUp() throws Exception {
        for (int i = 0; i < 20; i++) {
            assertThat(ask("\"a#b\"").status()).isEqualTo(200);
            assertThat(new String(heard, StandardCharsets.ISO_8859_1)).startsWith("POST /x HTTP/1.1\r\nHost: 127.0.0.1:"
                    + server.getLocalPort() + "\r\n").contains("\r\nSOAPAction: \"a#b\"\r\nContent-Length: 4\r\n\r\n")
                    .endsWith("<x/>");
        }
    }
}
