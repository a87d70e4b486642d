package io.meshd.daemon.packets;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.netio.DatagramBatch;
import io.meshd.netio.UdpPort;
import io.meshd.netio.UdpSettings;
import io.meshd.netio.UdpSocket;
import io.meshd.netio.UdpTarget;
import io.meshd.protocol.Endpoint;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Uses the loopback interface, which needs no rights. */
final class StickySourcesTest {
    private static final EventLoopGroup GROUP = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private static final long SECOND = 1_000_000_000L;
    private static final Nat64 NAT64 = new Nat64(_ -> new CompletableFuture<>());

    @AfterAll
    static void stop() {
        GROUP.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    /** A VPN drops packets that have the address of another interface. */
    @Test
    void addressIsKeptOnlyWhileAnswersMayLeaveFromIt() throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        AtomicBoolean isInsideVpn = new AtomicBoolean();
        List<Integer> interfaces = new ArrayList<>();
        StickySources sources = new StickySources(new ExtraSockets(), (source, arrivedBy, peer) -> {
            assertThat(source).isEqualTo(loopback);
            interfaces.add(arrivedBy);
            return !isInsideVpn.get();
        }, NAT64);
        try (UdpPort port = UdpPort.open(UdpSettings.onPort(0).withFamilies(UdpSettings.Families.IPV4), GROUP)) {
            DatagramBatch batch = receiveOne(port, loopback);
            Endpoint.Direct peer = new Endpoint.Direct(batch.source(0));

            sources.heard(0, batch, 0, peer);
            assertThat(sourceOf(sources.to(0, peer))).isEqualTo(loopback);

            isInsideVpn.set(true);
            sources.routesChanged();
            assertThat(sourceOf(sources.to(0, peer))).isNull();
            sources.heard(SECOND, batch, 0, peer);
            assertThat(sourceOf(sources.to(SECOND, peer))).isNull();
            assertThat(sourceOf(sources.answerTo(batch, 0, peer))).isNull();

            isInsideVpn.set(false);
            sources.routesChanged();
            assertThat(sourceOf(sources.to(SECOND, peer))).isEqualTo(loopback);
        }
        assertThat(interfaces).as("one check after each change").hasSize(3).allMatch(index -> index > 0);
    }

    private static @Nullable InetAddress sourceOf(@Nullable UdpTarget target) {
        return Objects.requireNonNull(target).source();
    }

    private static DatagramBatch receiveOne(UdpPort port, InetAddress loopback) throws IOException {
        UdpTarget itself = UdpTarget.of(new InetSocketAddress(loopback, port.port()));
        var _ = port.newSender(0).send(itself, new byte[]{1}, 0);
        UdpSocket socket = Objects.requireNonNull(port.ipv4());
        DatagramBatch batch = socket.newBatch();
        assertThat(socket.receive(batch)).isEqualTo(1);
        return batch;
    }

    @Test
    void addressesThatPeersHaveLeftTakeNoRoomFromNewOnes() throws Exception {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        StickySources sources = new StickySources(new ExtraSockets(), StickySources.ReturnPath.ANY, NAT64);
        try (UdpPort port = UdpPort.open(UdpSettings.onPort(0).withFamilies(UdpSettings.Families.IPV4), GROUP)) {
            DatagramBatch batch = receiveOne(port, loopback);
            for (int i = 0; i < 70_000; i++) {
                InetAddress host = InetAddress.getByAddress(new byte[]{10, 0, (byte) (i >> 8), (byte) i});
                Endpoint.Direct endpoint = new Endpoint.Direct(new InetSocketAddress(host, 1 + (i >> 16)));

                sources.heard(i * SECOND, batch, 0, endpoint);

                UdpTarget target = Objects.requireNonNull(sources.to(i * SECOND, endpoint));
                assertThat(target.source()).isEqualTo(loopback);
            }
        }
    }
}
