package io.meshd.daemon.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.UserspaceConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What becomes of written data when a port or its host ends, on a line with a delay. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PortClosingTest {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final WiredHost laptop;
    private final WiredHost db;

    PortClosingTest(@TempDir Path folder) throws IOException {
        laptop = new WiredHost(WiredHost.LAPTOP, folder.resolve("laptop"));
        db = new WiredHost(WiredHost.DB, folder.resolve("db"));
        laptop.sendTo(db, new SplittableRandom(1));
        db.sendTo(laptop, new SplittableRandom(2));
        db.delayMillis = 25;
    }

    @AfterEach
    void end() {
        laptop.close();
        db.close();
    }

    private static <T> FutureTask<T> begin(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    @ParameterizedTest
    @EnumSource(names = {"LIBRARY", "FORWARD"})
    void aProgramThatGoesOnWritingDoesNotProlongTheWait(SocketWay way) throws IOException {
        SocketWay.Ends ends = way.connect(laptop, db, 1).getFirst();
        try (Socket client = ends.client(); Socket server = ends.server()) {
            var _ = begin(() -> server.getInputStream().transferTo(OutputStream.nullOutputStream()));
            var _ = begin(() -> {
                while (true) {
                    client.getOutputStream().write(new byte[100]);
                    StreamStory.pause(5);
                }
            });
            StreamStory.pause(200);

            assertThat(begin(() -> laptop.ports.ofProgram().deliver() + laptop.stack.deliver(LIMIT)))
                    .succeedsWithin(LIMIT)
                    .isEqualTo(0L);
        }
    }

    @Test
    void aRemovedPortStillDelivers() throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }
        laptop.configure(0, port + "=db:80", "");
        try (ServerSocket listener = db.sockets.listen(80);
                Socket client = new Socket(UserspaceConfig.LOOPBACK, port);
                Socket server = listener.accept()) {
            client.setSendBufferSize(1 << 20);
            client.getOutputStream().write(new byte[300_000]);
            client.shutdownOutput();

            laptop.configure(0, "", "");

            assertThat(server.getInputStream().readAllBytes()).hasSize(300_000);
        }
    }
}
