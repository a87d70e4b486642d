package io.meshd.daemon.packets;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.Config;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.runtime.FreePort;
import io.meshd.daemon.stream.DatagramStream;
import io.meshd.daemon.stream.StreamListener;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.netio.EventLoops;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StreamPortTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();

    private final EventLog log = new EventLog();
    private final EventLoopGroup loop = EventLoops.one("test-streams");
    private final StreamPort port = new StreamPort(
            Identity.generate(new SplittableRandom(1)).publicKey().tunnelKey(), log,
            () -> Instant.parse("2026-11-21T12:00:00Z"), () -> loop, new StreamListener() {
                @Override
                public void opened(DatagramStream stream) {}

                @Override
                public void received(DatagramStream stream, byte[] buffer, int offset, int length) {}

                @Override
                public void closed(DatagramStream stream, String reason) {}
            });

    @AfterEach
    void close() {
        port.close();
        var _ = loop.shutdownGracefully();
    }

    private static Config.Relay listening(int at, @Nullable Path certificate) {
        return new Config.Relay(true, 1, 0, 1_000_000, new HostPort(HERE.getHostAddress(), at), null, certificate,
                certificate);
    }

    private static void requireOpen(int at) throws IOException {
        try (Socket socket = new Socket(HERE, at)) {
            assertThat(socket.isConnected()).isTrue();
        }
    }

    @Test
    void whatWorksStaysWhenSomethingElseDoesNot() throws IOException {
        int first = FreePort.find();
        port.want(listening(first, null));
        requireOpen(first);

        port.want(listening(first, Path.of("/no/such/file")));
        assertThat(log.warnings()).singleElement().asString().contains("/no/such/file", "the former setting stays");
        requireOpen(first);

        try (ServerSocket busy = new ServerSocket(0, 1, HERE)) {
            port.want(listening(busy.getLocalPort(), null));
            assertThat(log.warnings()).singleElement().asString().contains("in use", "the former setting stays");
            requireOpen(first);
        }

        port.want(new Config.Relay(true, 1, 0, 1_000_000, new HostPort("192.0.2.1", first), null, null, null));
        assertThat(log.warnings()).singleElement().asString().contains("the former setting stays");
        requireOpen(first);

        int second = FreePort.find();
        port.want(listening(second, null));
        assertThat(log.warnings()).isEmpty();
        requireOpen(second);
        assertThatThrownBy(() -> requireOpen(first)).isInstanceOf(ConnectException.class);
    }

    @Test
    void warningEndsWithTheWish() throws IOException {
        try (ServerSocket busy = new ServerSocket(0, 1, HERE)) {
            port.want(listening(busy.getLocalPort(), null));
            assertThat(log.warnings()).singleElement().asString().contains("cannot use this relay");

            port.want(new Config.Relay(true, 1, 0, 1_000_000, null, null, null, null));
            assertThat(log.warnings()).isEmpty();
        }
    }

    @Test
    void warnsWhileStrangersFillThePort() throws IOException {
        int at = FreePort.find();
        port.want(listening(at, null));
        List<Socket> held = new ArrayList<>();
        try {
            // As many as may wait, from four addresses.
            for (int i = 0; i < 4 * 64; i++) {
                held.add(new Socket(HERE, at, InetAddress.ofLiteral("127.0.0." + (2 + i % 4)), 0));
            }
            await(Duration.ofSeconds(20), () -> {
                port.tryAgain();
                assertThat(log.warnings()).singleElement().asString().contains("strangers fill relay.listen_tcp",
                        "web server", "peers still get in");
            });
        } finally {
            for (Socket socket : held) {
                socket.close();
            }
        }
    }
}
