package io.meshd.daemon.sockets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.IpAddress;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.node.sim.LiveHeap;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The sockets behave as those of the JDK. A host talks to its own address here. */
@Timeout(30)
class MeshSocketsTest {
    private static final InetAddress OWN = InetAddress.ofLiteral("10.99.0.1");

    private final SharedStack stack = new SharedStack();
    private final MeshSockets sockets = new MeshSockets(stack);
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Future<?> sender = threads.submit(() -> {
        PacketBatch view = SharedStack.newView();
        while (stack.read(view, -1)) {
            view.clear();
        }
        return null;
    });

    MeshSocketsTest() {
        stack.configure(List.of(IpAddress.of(OWN)), 1_420);
        sockets.resolver(name -> name.equals("self") ? List.of(InetAddress.ofLiteral("fd00::1"), OWN) : List.of());
    }

    @AfterEach
    void stop() throws Exception {
        stack.close();
        sender.get();
        threads.close();
    }

    @Test
    void answersAfterAHalfCloseAndDeliversAfterAClose() throws Exception {
        byte[] data = new byte[5_000_000];
        new SplittableRandom(1).nextBytes(data);
        ServerSocket server = sockets.listen(0);
        Future<SocketAddress> echo = threads.submit(() -> {
            try (Socket accepted = server.accept()) {
                accepted.getOutputStream().write(accepted.getInputStream().readAllBytes());
                return accepted.getRemoteSocketAddress();
            }
        });
        Socket client = sockets.connect("self", server.getLocalPort(), Duration.ZERO);
        client.getOutputStream().write(data);
        client.shutdownOutput();
        assertThat(client.getInputStream().readAllBytes()).isEqualTo(data);
        assertThat(echo.get()).isEqualTo(client.getLocalSocketAddress());
    }

    @Test
    void throwsTheUsualExceptions() throws Exception {
        ServerSocket server = sockets.listen(80);
        assertThatThrownBy(() -> sockets.listen(80)).isInstanceOf(BindException.class);
        assertThatThrownBy(() -> sockets.connect("self", 81, Duration.ZERO)).isInstanceOf(ConnectException.class);
        assertThatThrownBy(() -> sockets.connect("other", 80, Duration.ZERO)).isInstanceOf(UnknownHostException.class);
        assertThatThrownBy(() -> sockets.connect("10.99.0.2", 80, Duration.ofMillis(10)))
                .isInstanceOf(SocketTimeoutException.class);

        Socket client = sockets.connect("self", 80, Duration.ZERO);
        client.setSoTimeout(10);
        assertThatThrownBy(client.getInputStream()::read).isInstanceOf(SocketTimeoutException.class);
        client.setSoTimeout(0);
        try (Socket accepted = server.accept()) {
            accepted.setSoLinger(true, 0);
        }
        assertThatThrownBy(client.getInputStream()::read).hasMessage("Connection reset");

        Future<Socket> waiting = threads.submit(server::accept);
        stack.close();
        assertThatThrownBy(waiting::get).hasCauseInstanceOf(SocketException.class);
    }

    @Test
    void aPacketKeepsItsRoomAfterAShortDatagram() throws IOException {
        DatagramSocket server = sockets.datagrams(53);
        DatagramSocket client = sockets.datagrams(0);
        client.connect(OWN, 53);
        DatagramPacket packet = new DatagramPacket(new byte[9_000], 4_000);
        for (int size : List.of(1, 3_000, 5_000)) {
            client.send(new DatagramPacket(new byte[size], size));
            server.receive(packet);
            assertThat(packet.getLength()).isEqualTo(Math.min(size, 4_000));
            assertThat(packet.getPort()).isEqualTo(client.getLocalPort());
        }
        server.close();
        client.send(new DatagramPacket(new byte[1], 1));
        assertThatThrownBy(() -> client.receive(packet)).isInstanceOf(PortUnreachableException.class);
    }

    @Test
    void bindsAsTheJdkDoes() throws IOException {
        try (ServerSocket server = sockets.serverSocket(); Socket client = sockets.socket()) {
            assertThatThrownBy(server::accept).hasMessageContaining("not bound");
            assertThatThrownBy(() -> client.bind(new InetSocketAddress("192.0.2.1", 0)))
                    .isInstanceOf(BindException.class);
            server.bind(null);
            client.bind(null);
            int own = client.getLocalPort();
            client.connect(new InetSocketAddress(OWN, server.getLocalPort()));
            assertThat(server.accept().getPort()).isPositive().isEqualTo(own);

            client.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, 30);
            assertThat(client.getOption(ExtendedSocketOptions.TCP_KEEPIDLE)).isEqualTo(30);
        }
    }

    @Test
    void aLargerReceiveBufferHoldsMoreDatagrams() throws IOException {
        try (DatagramSocket socket = sockets.datagrams(53)) {
            socket.setReceiveBufferSize(4 << 20);
            DatagramPacket packet = new DatagramPacket(new byte[1_000], 1_000, OWN, 53);
            for (int i = 0; i < 2_000; i++) {
                socket.send(packet);
            }
            for (int i = 0; i < 2_000; i++) {
                socket.receive(packet);
            }
            socket.setReceiveBufferSize(Integer.MAX_VALUE);
            assertThat(socket.getReceiveBufferSize()).isEqualTo(8 << 20);
            assertThat(socket.getOption(StandardSocketOptions.SO_BROADCAST)).isFalse();
        }
    }

    @Test
    void aDroppedSocketIsClosed() throws Exception {
        try (ServerSocket server = sockets.listen(80)) {
            sockets.connect("self", 80, Duration.ZERO).getOutputStream().write(7);
            Future<byte[]> all = threads.submit(server.accept().getInputStream()::readAllBytes);
            while (!all.isDone()) {
                long _ = LiveHeap.bytes();
            }
            assertThat(all.get()).containsExactly(7);
        }
    }

    @Test
    void theEndOfTheHostTellsWhatNobodyTook() throws IOException {
        try (ServerSocket server = sockets.listen(80);
                Socket client = sockets.connect("self", 80, Duration.ZERO);
                Socket _ = server.accept()) {
            client.getOutputStream().write(new byte[200_000]);
            assertThat(stack.deliverAtExit(Duration.ofMillis(500))).isBetween(200_000L - 65_535, 200_000L);
        }
    }
}
