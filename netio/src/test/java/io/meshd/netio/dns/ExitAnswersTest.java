package io.meshd.netio.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.identity.IpAddress;
import io.meshd.testing.TestSeeds;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ExitAnswersTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final IpAddress PEER = IpAddress.of(InetAddress.getLoopbackAddress());
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final byte[] ADDRESS = {(byte) 192, 0, 2, 7};
    private static final int OPTIONS_AT_END = 11;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final NameServer upstream = new NameServer(Map.of("A bank.example", ADDRESS));
    private final DnsServer server = start(PEER::equals, () -> List.of(upstream.at()));

    ExitAnswersTest() throws IOException {}

    private DnsServer start(Predicate<IpAddress> isPeer, Supplier<List<InetSocketAddress>> servers) throws IOException {
        return LoopbackServer.start(loop,
                new ExitAnswers(isPeer, isPeer, () -> null, new QueryForwarder(ANY_PORT, _ -> servers.get())));
    }

    @AfterEach
    void end() {
        server.close();
        upstream.close();
        var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2000);
    }

    /** A query with options that allow datagrams of 4,096 bytes. */
    private static byte[] query(String name) {
        ByteBuffer query = ByteBuffer.allocate(512).putShort((short) 77).putShort((short) 0x100).putShort((short) 1)
                .putInt(0).putShort((short) 1);
        for (String label : name.split("\\.", -1)) {
            query.put((byte) label.length()).put(label.getBytes(StandardCharsets.US_ASCII));
        }
        query.put((byte) 0).putShort((short) 1).putShort((short) 1);
        query.put((byte) 0).putShort((short) 41).putShort((short) 4096).putInt(0).putShort((short) 0);
        return Arrays.copyOf(query.array(), query.position());
    }

    private static RawQuery parsed(String name) {
        return Objects.requireNonNull(RawQuery.parse(query(name)));
    }

    @Test
    void passesQueriesAndAnswersOn() throws IOException {
        RawQuery query = parsed("Bank.example");
        byte[] answer = DnsExchange.ask(parsed("bank.example"), server.address(), false, PATIENCE);

        assertThat(answer).endsWith(ADDRESS).startsWith(0, 77);
        assertThat(query.name()).isEqualTo("bank.example");
        assertThat(query.codeOf(answer)).as("the case of letters does not matter").isZero();
        assertThat(query.codeOf(RawQuery.withId(answer, 78))).as("an answer to another query").isNegative();
        byte[] message = query.message().toArray();
        assertThat(ByteBuffer.wrap(message).getShort(message.length - OPTIONS_AT_END + 3))
                .as("largest datagram").isEqualTo((short) 1232);
    }

    @Test
    void namesOfTheMeshAndPrivateAddressesAreNotPassedOn() throws IOException {
        for (String name : List.of("beta.mesh", "mesh", "gamma.office.mesh", "7.0.99.10.in-addr.arpa")) {
            RawQuery query = parsed(name);
            assertThat(query.codeOf(DnsExchange.ask(query, server.address(), false, PATIENCE))).as(name)
                    .isEqualTo(RawAnswer.NXDOMAIN);
        }
        assertThat(upstream.questions).isEmpty();
        assertThat(LocalNames.of(parsed("8.8.8.8.in-addr.arpa"), null)).isNull();
        assertThat(LocalNames.of(parsed("a.gomesh"), null)).isNull();
    }

    @Test
    void answersToTcpThatNoServerAcceptsAreFailures() throws IOException {
        RawQuery query = parsed("bank.example");

        assertThat(query.codeOf(DnsExchange.ask(query, server.address(), true, PATIENCE)))
                .isEqualTo(RawAnswer.SERVFAIL);
    }

    @Test
    void strangersGetNoAnswer() throws IOException {
        try (DnsServer closed = start(_ -> false, () -> List.of(upstream.at()))) {
            assertThatThrownBy(() -> DnsExchange.ask(parsed("bank.example"), closed.address(), false,
                    Duration.ofMillis(200))).isInstanceOf(IOException.class);
            assertThatThrownBy(() -> DnsExchange.ask(parsed("bank.example"), closed.address(), true, PATIENCE))
                    .isInstanceOf(IOException.class);
        }
        assertThat(upstream.questions).isEmpty();
    }

    /** Two hosts that are each other's exit nodes would pass a query on for ever. */
    @Test
    @Tag("slow")
    void queryThatComesBackIsNotPassedOnAgain() throws IOException {
        AtomicInteger passed = new AtomicInteger();
        AtomicReference<InetSocketAddress> next = new AtomicReference<>();
        Supplier<List<InetSocketAddress>> round = () -> {
            passed.incrementAndGet();
            return List.of(next.get());
        };
        QueryForwarder forwarder = new QueryForwarder(ANY_PORT, _ -> round.get(), MeshAnswersTest.SHORT_TIMEOUT);
        try (DnsServer itself = LoopbackServer.start(loop,
                new ExitAnswers(PEER::equals, PEER::equals, () -> null, forwarder))) {
            next.set(itself.address());
            RawQuery query = parsed("bank.example");

            assertThat(query.codeOf(DnsExchange.ask(query, itself.address(), false, PATIENCE)))
                    .isEqualTo(RawAnswer.SERVFAIL);
        }
        assertThat(passed).hasValue(1);
    }

    @Test
    void eachPeerHasAFewQueriesAtATime() {
        CountDownLatch answer = new CountDownLatch(1);
        QueryForwarder slow = new QueryForwarder(ANY_PORT, _ -> {
            try {
                answer.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            return List.of();
        });
        List<Long> accepted = IntStream.rangeClosed(1, 4)
                .mapToObj(peer -> IntStream.range(0, 2 * QueryForwarder.EACH_MAX)
                        .filter(i -> slow.forward(IpAddress.parse("10.99.0." + peer).orThrow(),
                                parsed("n" + i + ".example"), false,
                                QueryForwarder.Route.EXIT, null, _ -> {}))
                        .count())
                .toList();

        assertThat(accepted).containsExactly(256L, 256L, 16L, 16L);
        answer.countDown();
    }

    /** Sends queries with some bytes changed, removed or added; the message of a failure contains the seed. */
    @Test
    void nonsenseCostsNothingButItself() throws IOException {
        long seed = TestSeeds.varied(1);
        SplittableRandom random = new SplittableRandom(seed);
        for (int turn = 0; turn < 20_000; turn++) {
            byte[] query = query("bank.example");
            byte[] broken = Arrays.copyOf(query, random.nextInt(query.length + 40));
            for (int changes = random.nextInt(6); changes > 0 && broken.length > 0; changes--) {
                broken[random.nextInt(broken.length)] = (byte) random.nextInt(256);
            }
            RawQuery parsed = RawQuery.parse(broken);
            if (parsed != null) {
                assertThat(parsed.codeOf(parsed.failure(RawAnswer.SERVFAIL))).as("-Dmeshd.seed=" + seed)
                        .isEqualTo(RawAnswer.SERVFAIL);
            }
            int _ = parsed("bank.example").codeOf(broken);
            if (turn % 2_000 == 0) {
                try (Socket socket = new Socket()) {
                    socket.connect(server.address(), (int) PATIENCE.toMillis());
                    socket.getOutputStream().write(broken);
                }
            }
        }
        assertThat(DnsExchange.ask(parsed("bank.example"), server.address(), false, PATIENCE)).endsWith(ADDRESS);
    }
}
