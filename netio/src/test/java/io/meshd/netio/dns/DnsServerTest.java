package io.meshd.netio.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.IpAddress;
import io.meshd.testing.TestSeeds;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class DnsServerTest {
    private static final int A = 1;
    private static final int PATIENCE_MILLIS = 10_000;
    private static final byte[] BETA = {10, 99, 0, 2};

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final DnsServer server;

    DnsServerTest() throws IOException {
        server = LoopbackServer.start(loop,
                new MeshAnswers(() -> MeshZoneTest.zone("mesh"), _ -> false, new QueryForwarder()));
    }

    @AfterEach
    void end() {
        server.close();
        var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2000);
    }

    private static byte[] question(int id, String name, int type) {
        ByteBuffer query = ByteBuffer.allocate(512).putShort((short) id).putShort((short) 0x100).putShort((short) 1)
                .putShort((short) 0).putInt(0);
        for (String label : name.split("\\.", -1)) {
            query.put((byte) label.length()).put(label.getBytes(StandardCharsets.US_ASCII));
        }
        query.put((byte) 0).putShort((short) type).putShort((short) 1);
        return Arrays.copyOf(query.array(), query.position());
    }

    private byte[] ask(DatagramSocket socket, byte[] query) throws IOException {
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.send(new DatagramPacket(query, query.length, server.address()));
        DatagramPacket answer = new DatagramPacket(new byte[2048], 2048);
        socket.receive(answer);
        return Arrays.copyOf(answer.getData(), answer.getLength());
    }

    private static void assertIsBeta(byte[] answer, int id) {
        assertThat(ByteBuffer.wrap(answer).getShort() & 0xffff).isEqualTo(id);
        assertThat(Arrays.copyOfRange(answer, answer.length - BETA.length, answer.length)).isEqualTo(BETA);
    }

    @Test
    void answersByUdpAndTcp() throws IOException {
        byte[] query = question(7, "beta.mesh", A);
        try (DatagramSocket socket = new DatagramSocket(); Socket connection = new Socket()) {
            assertIsBeta(ask(socket, query), 7);
            connection.connect(server.address(), PATIENCE_MILLIS);
            connection.setSoTimeout(PATIENCE_MILLIS);
            DataOutputStream out = new DataOutputStream(connection.getOutputStream());
            DataInputStream in = new DataInputStream(connection.getInputStream());
            for (int turn = 0; turn < 2; turn++) {
                out.writeShort(query.length);
                out.write(query);
                assertIsBeta(in.readNBytes(in.readUnsignedShort()), 7);
            }
        }
    }

    @Test
    void portThatIsTakenIsAFailureThatLeavesNothing() {
        assertThatThrownBy(
                () -> DnsServer.start(server.address(), loop,
                        new MeshAnswers(() -> null, _ -> false, new QueryForwarder())))
                .isInstanceOf(IOException.class);
    }

    @Test
    void tooManyConnectionsAreClosed() throws IOException {
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 33; i++) {
                Socket socket = new Socket();
                socket.connect(server.address(), PATIENCE_MILLIS);
                socket.setSoTimeout(PATIENCE_MILLIS);
                sockets.add(socket);
            }
            assertThat(sockets.getLast().getInputStream().read()).isEqualTo(-1);
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    /** Sends queries with some bytes changed, removed or added; the message of a failure contains the seed. */
    @Test
    void nonsenseCostsNothingButItself() throws IOException {
        long seed = TestSeeds.varied(1);
        SplittableRandom random = new SplittableRandom(seed);
        try (DatagramSocket socket = new DatagramSocket()) {
            for (int turn = 0; turn < 2_000; turn++) {
                byte[] query = question(turn, turn % 3 == 0 ? "2.0.99.10.in-addr.arpa" : "beta.mesh",
                        random.nextInt(300));
                byte[] broken = Arrays.copyOf(query, random.nextInt(query.length + 40));
                for (int changes = random.nextInt(6); changes > 0 && broken.length > 0; changes--) {
                    broken[random.nextInt(broken.length)] = (byte) random.nextInt(256);
                }
                socket.send(new DatagramPacket(broken, broken.length, server.address()));
                if (turn % 100 == 0) {
                    try (DatagramSocket other = new DatagramSocket()) {
                        assertIsBeta(ask(other, question(9, "beta.mesh", A)), 9);
                    } catch (IOException e) {
                        throw new AssertionError("-Dmeshd.seed=" + seed, e);
                    }
                }
            }
        }
    }

    @Test
    void loopbackAddressFollowsFromTheOwnOne() {
        assertThat(DnsServer.loopback(IpAddress.parse("10.99.31.7").orThrow())).hasToString("127.53.31.7");
        assertThat(DnsServer.loopback(IpAddress.parse("fd99:6d67::1:203").orThrow())).hasToString("127.53.2.3");
    }
}
