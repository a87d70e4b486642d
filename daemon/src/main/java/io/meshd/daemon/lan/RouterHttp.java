package io.meshd.daemon.lan;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import io.meshd.nat.mapping.Gateway;
import io.meshd.nat.mapping.HttpAnswer;
import io.meshd.nat.mapping.HttpCall;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends HTTP requests to routers, with limits of size and time. Follows no redirects and uses no proxy; a slow or
 * endless answer counts as none. Answers arrive on the given thread.
 *
 * <p>Each request has its own connection and is sent in one write: some routers close after an answer without saying
 * so, and old ones read only what comes in one packet (miniupnpc, minisoap.c).
 */
final class RouterHttp {
    private static final System.Logger LOG = System.getLogger("io.meshd.nat");
    private static final int READ_BYTES = 4_096;

    private final Executor thread;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();

    RouterHttp(Executor thread) {
        this.thread = thread;
    }

    /** Sends a request and passes on its result. */
    void call(Gateway gateway, HttpCall call, Consumer<HttpAnswer> taker) {
        Thread.ofVirtual().name("router").start(() -> {
            HttpAnswer answer;
            try {
                answer = exchange(gateway, call);
            } catch (IOException | RuntimeException e) {
                LOG.log(System.Logger.Level.DEBUG, "router {0}: {1}", call.server(), e.toString());
                answer = HttpAnswer.failed(call.id());
            }
            HttpAnswer told = answer;
            thread.execute(() -> taker.accept(told));
        });
    }

    private HttpAnswer exchange(Gateway gateway, HttpCall call) throws IOException {
        try (RouterResponse response = new RouterResponse(); Socket socket = new Socket()) {
            // The time starts here, because the first response loads the classes that decode it, which takes seconds on
            // small hosts.
            long endNanos = System.nanoTime() + HttpCall.PATIENCE_NANOS;
            open.add(socket);
            try {
                socket.bind(new InetSocketAddress(gateway.local(), 0));
                socket.connect(call.server(), millisUntil(endNanos));
                socket.getOutputStream().write(request(call));
                read(socket, endNanos, response);
            } finally {
                open.remove(socket);
            }
            return response.status() == HttpAnswer.FAILED
                    ? HttpAnswer.failed(call.id())
                    : new HttpAnswer(call.id(), response.status(), Bytes.copyOf(response.body()));
        }
    }

    private static void read(Socket socket, long endNanos, RouterResponse response) throws IOException {
        InputStream in = socket.getInputStream();
        byte[] buffer = new byte[READ_BYTES];
        while (!response.isComplete()) {
            socket.setSoTimeout(millisUntil(endNanos));
            int count;
            try {
                count = in.read(buffer);
            } catch (SocketException _) {
                // A reset also ends the response.
                count = -1;
            }
            if (count < 0) {
                response.end();
                return;
            }
            response.add(Arrays.copyOf(buffer, count));
        }
    }

    private static int millisUntil(long endNanos) throws IOException {
        long rest = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
        if (rest <= 0) {
            throw new IOException("too slow");
        }
        return (int) rest;
    }

    private static byte[] request(HttpCall call) {
        IpAddress host = IpAddress.of(call.server().getAddress());
        byte[] body = call.body().getBytes(StandardCharsets.UTF_8);
        String soap = call.soapAction() == null
                ? ""
                : "Content-Type: text/xml; charset=\"utf-8\"\r\nSOAPAction: " + call.soapAction()
                        + "\r\nContent-Length: "
                        + body.length + "\r\n";
        byte[] head = ((call.soapAction() == null ? "GET " : "POST ") + call.path() + " HTTP/1.1\r\nHost: "
                + (host.isV6() ? "[" + host + "]" : host) + ":" + call.server().getPort()
                + "\r\nUser-Agent: Linux UPnP/1.1 meshd\r\nConnection: close\r\n" + soap + "\r\n")
                .getBytes(StandardCharsets.ISO_8859_1);
        byte[] whole = Arrays.copyOf(head, head.length + body.length);
        System.arraycopy(body, 0, whole, head.length, body.length);
        return whole;
    }

    /** Ends the requests that are under way. */
    void close() {
        for (Socket socket : open) {
            try {
                socket.close();
            } catch (IOException e) {
                LOG.log(System.Logger.Level.DEBUG, "router {0}: {1}", socket, e.toString());
            }
        }
    }
}
