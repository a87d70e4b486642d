package io.meshd.daemon.report;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.ControlException;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.runtime.FreePort;
import io.meshd.identity.HostPort;
import io.meshd.testing.RealTime;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class MetricsPortTest {
    private final EventLog log = new EventLog();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final MetricsPort port = new MetricsPort(log, loop, () -> {
        throw new ControlException(ControlException.Code.TIMEOUT, "nobody asks");
    }, Duration.ofMillis(50));

    @AfterEach
    void end() {
        port.close();
        var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2000);
    }

    private static HostPort place(ServerSocket socket) {
        return Objects.requireNonNull(HostPort.parse("127.0.0.1:" + socket.getLocalPort()).orNull());
    }

    private static boolean isOpen(HostPort place) {
        try (Socket _ = new Socket(place.host(), place.port())) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private void awaitNoWarning() {
        await(Duration.ofSeconds(20), () -> assertThat(log.warnings()).isEmpty());
    }

    @Test
    void samePortCanMoveToAllAddressesAndBack() throws InterruptedException {
        int number = FreePort.find();
        HostPort loopback = Objects.requireNonNull(HostPort.parse("127.0.0.1:" + number).orNull());

        port.want(loopback);
        port.want(Objects.requireNonNull(HostPort.parse("0.0.0.0:" + number).orNull()));

        // A process that starts at this moment may hold the former socket for a while.
        awaitNoWarning();
        assertThat(isOpen(loopback)).isTrue();

        port.want(Objects.requireNonNull(HostPort.parse("192.0.2.1:" + number).orNull()));

        assertThat(log.warnings()).singleElement().asString().contains("192.0.2.1");
        assertThat(isOpen(loopback)).as("the former address").isTrue();
    }

    @Test
    void portThatIsTakenIsAWarningUntilItIsFree() throws IOException, InterruptedException {
        HostPort place;
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            place = place(other);
            port.want(place);
            assertThat(log.warnings()).singleElement().asString().contains("metrics.listen", place.toString());
            RealTime.pass(Duration.ofMillis(200));
            assertThat(log.warnings()).as("the same fault is told once").hasSize(1);
        }
        awaitNoWarning();
        assertThat(isOpen(place)).isTrue();
        port.want(null);
        await(Duration.ofSeconds(20), () -> assertThat(place).matches(one -> !isOpen(one), "closed"));
    }

    @Test
    void newPortThatIsTakenLeavesTheOldOneOpen() throws IOException {
        HostPort old = Objects.requireNonNull(HostPort.parse("127.0.0.1:" + FreePort.find()).orNull());
        port.want(old);
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port.want(place(other));
            assertThat(isOpen(old)).isTrue();
            port.want(old);
            assertThat(log.warnings()).isEmpty();
        }
    }
}
