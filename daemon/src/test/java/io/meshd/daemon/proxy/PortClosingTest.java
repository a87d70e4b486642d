package io.meshd.daemon.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.UserspaceConfig;
import io.meshd.daemon.runtime.FreePort;
import io.meshd.daemon.sockets.StackSocket;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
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
import org.junit.jupiter.params.provider.ValueSource;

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

            assertThat(begin(() -> laptop.ports.ofProgram().deliver() + laptop.stack.deliverAtExit(LIMIT)))
                    .succeedsWithin(LIMIT)
                    .isEqualTo(0L);
        }
    }

    @Test
    void aRemovedPortStillDelivers() throws IOException {
        int port = FreePort.find();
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

    @Test
    void aRemovedServiceStillGetsWhatAPeerHasSent() throws IOException {
        try (ServerSocket service = new ServerSocket()) {
            service.setReceiveBufferSize(4_096);
            service.bind(new InetSocketAddress(UserspaceConfig.LOOPBACK, 0));
            db.configure(0, "", "80=localhost:" + service.getLocalPort());
            try (Socket client = laptop.sockets.connect("db", 80, LIMIT); Socket server = service.accept()) {
                long sent = 0;
                // The service reads nothing yet, so this ends when all buffers are full.
                for (StackSocket mesh = (StackSocket) client; mesh.undeliveredBytes() == 0; sent += 32_000) {
                    mesh.getOutputStream().write(new byte[32_000]);
                    mesh.awaitDelivery(Duration.ofSeconds(1));
                }
                long acknowledged = sent - ((StackSocket) client).undeliveredBytes();

                db.configure(0, "", "");
                StreamStory.pause(500);

                assertThat((long) server.getInputStream().readNBytes((int) acknowledged).length)
                        .isEqualTo(acknowledged);
            }
        }
    }

    @Test
    void aResetDuringTheWaitCountsAsALoss() throws IOException {
        SocketWay.Ends ends = SocketWay.FORWARD.connect(laptop, db, 1).getFirst();
        try (Socket client = ends.client(); Socket server = ends.server()) {
            client.getOutputStream().write(new byte[500_000]);
            client.shutdownOutput();
            FutureTask<Long> missing = begin(laptop.ports.ofProgram()::deliver);
            StreamStory.pause(1_000);

            server.setSoLinger(true, 0);
            ends.server().close();

            assertThat(missing).succeedsWithin(LIMIT).matches(bytes -> bytes > 0);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSlowUploadIsAwaitedOnlyIfItsProgramHasClosedIt(boolean isClosed) throws IOException {
        SocketWay.Ends ends = SocketWay.FORWARD.connect(laptop, db, 1).getFirst();
        try (Socket client = ends.client(); Socket server = ends.server()) {
            client.getOutputStream().write(new byte[600_000]);
            if (isClosed) {
                ends.client().close();
            }
            var _ = begin(() -> {
                while (server.getInputStream().readNBytes(30_000).length > 0) {
                    StreamStory.pause(100);
                }
                return true;
            });

            long missing = OpenPort.deliver(laptop.ports.ofProgram().all(),
                    new Upload.Patience(LIMIT, Duration.ofMillis(100), LIMIT));

            assertThat(missing == 0).isEqualTo(isClosed);
        }
    }

    @Test
    void whileTheProcessEndsAWriteReturnsOnlyWhenItIsDelivered() throws IOException {
        SocketWay.Ends ends = SocketWay.LIBRARY.connect(laptop, db, 1).getFirst();
        try (Socket client = ends.client(); Socket server = ends.server()) {
            assertThat(laptop.stack.deliverAtExit(Duration.ofSeconds(2))).isZero();

            client.getOutputStream().write(new byte[50_000]);

            assertThat(server.getInputStream().available()).isEqualTo(50_000);
            assertThatThrownBy(() -> client.getOutputStream().write(new byte[150_000]))
                    .hasMessageContaining("timed out");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"LIBRARY", "FORWARD"})
    void aGoodbyeToASideThatHasClosedIsNoLoss(SocketWay way) throws IOException {
        SocketWay.Ends ends = way.connect(laptop, db, 1).getFirst();
        ends.server().close();
        db.delayMillis = 200;
        try (Socket client = ends.client()) {
            client.getOutputStream().write(new byte[80]);
        }

        assertThat(laptop.ports.ofProgram().deliver() + laptop.stack.finish(LIMIT)).isZero();
    }
}
