package io.meshd.netio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
final class JdkUdpTest {
    private static final UdpSettings ANY = UdpSettings.onPort(0);

    private static UdpTarget at(String address, UdpPort port) {
        return UdpTarget.of(new InetSocketAddress(address, port.port()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "::1"})
    void oneSocketCarriesBothFamiliesAndCutsSegments(String address) throws IOException {
        try (UdpPort from = UdpPort.ofJdk(ANY); UdpPort to = UdpPort.ofJdk(ANY)) {
            Assumptions.assumeTrue(NetworkInterface.getByInetAddress(InetAddress.ofLiteral(address)) != null);
            assertThat(from.newSender(0).send(at(address, to), new byte[]{0, 1, 2, 3}, 1, 3, 2, 0, true))
                    .isEqualTo(SendOutcome.SENT);
            assertThat(to.sockets()).hasSize(1);
            UdpSocket socket = to.sockets().getFirst();
            DatagramBatch batch = socket.newBatch();
            List<byte[]> received = new ArrayList<>();
            while (received.size() < 2) {
                IntStream.range(0, socket.receive(batch)).mapToObj(batch::datagram).forEach(received::add);
            }
            assertThat(received).containsExactly(new byte[]{1, 2}, new byte[]{3});
            assertThat(UdpTarget.replyTo(batch, 0)).isEqualTo(at(address, from))
                    .matches(reply -> reply.isReplyTo(batch, 0));
        }
    }

    @Test
    void closingEndsTheReaderAndFreesThePort() throws Exception {
        UdpPort port = UdpPort.ofJdk(ANY);
        UdpSocket socket = port.sockets().getFirst();
        assertThat(socket.receive(socket.newBatch(), 1)).isZero();
        FutureTask<Integer> reader = new FutureTask<>(() -> socket.receive(socket.newBatch()));
        Thread.ofPlatform().start(reader);
        assertThatThrownBy(() -> UdpPort.ofJdk(ANY.withPort(port.port()))).isInstanceOf(BindException.class);
        assertThat(port.newSender(0).send(at("127.0.0.1", port), new byte[65_520], 0)).isEqualTo(SendOutcome.TOO_BIG);
        port.close();
        assertThat(reader.get()).isEqualTo(-1);
        assertThat(port.newSender(0).send(at("127.0.0.1", port), new byte[1], 0)).isEqualTo(SendOutcome.CLOSED);
        UdpPort.ofJdk(ANY.withPort(port.port())).close();
    }

    @Test
    void pollReportsOnlyReadableSockets() throws IOException {
        try (UdpPoll poll = new JdkUdpPoll(); UdpPort silent = UdpPort.ofJdk(ANY); UdpPort to = UdpPort.ofJdk(ANY)) {
            List<UdpSocket> both = List.of(silent.sockets().getFirst(), to.sockets().getFirst());
            poll.wakeup();
            assertThat(poll.await(both, -1)).isEmpty();
            var _ = silent.newSender(0).send(at("127.0.0.1", to), new byte[1], 0);
            assertThat(poll.await(both, -1)).isEqualTo(to.sockets());
        }
    }
}
