package io.meshd.netio.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.Needs;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** dig asks meshd and dnsmasq, behind which the same server misbehaves as the first label of the name says. */
@Needs({"dig", "dnsmasq"})
class BesideDnsmasqIT {

    private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
    private static final Pattern SEEN = Pattern
            .compile("status: \\w+|\\btc\\b|ANSWER: \\d+|EDNS: version: \\d+|192\\.0\\.2\\.\\d+|timed out");

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final ServerSocket streams = new ServerSocket(0, 50, LOOPBACK);
    private final DatagramSocket datagrams = new DatagramSocket(streams.getLocalSocketAddress());
    private final Set<String> lost = ConcurrentHashMap.newKeySet();
    private final DnsServer meshd = LoopbackServer.start(loop,
            new ExitAnswers(_ -> true, _ -> true, () -> null, new QueryForwarder(MeshAnswersTest.closed(),
                    _ -> List.of((InetSocketAddress) streams.getLocalSocketAddress()))));
    private Process dnsmasq;
    private int dnsmasqPort;

    BesideDnsmasqIT() throws IOException {}

    @BeforeEach
    void start() throws Exception {
        var _ = begin(this::serveDatagrams);
        var _ = begin(this::serveStreams);
        try (ServerSocket free = new ServerSocket(0, 1, LOOPBACK)) {
            dnsmasqPort = free.getLocalPort();
        }
        dnsmasq = new ProcessBuilder("dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv",
                "--no-hosts", "--cache-size=0", "--pid-file=", "--log-facility=-", "--bind-interfaces",
                "--listen-address=127.0.0.1", "--port=" + dnsmasqPort, "--server=127.0.0.1#" + streams.getLocalPort())
                .start();
        assertThat(dnsmasq.errorReader().readLine()).contains("started");
    }

    @AfterEach
    void end() throws IOException {
        dnsmasq.destroy();
        meshd.close();
        streams.close();
        datagrams.close();
        var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2000);
    }

    private static <T> FutureTask<T> begin(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.startVirtualThread(task);
        return task;
    }

    private Void serveDatagrams() throws IOException {
        while (true) {
            DatagramPacket packet = new DatagramPacket(new byte[1500], 1500);
            datagrams.receive(packet);
            var _ = begin(() -> {
                for (byte[] answer : answers(Arrays.copyOf(packet.getData(), packet.getLength()), false)) {
                    datagrams.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
                }
                return true;
            });
        }
    }

    private Void serveStreams() throws IOException {
        while (true) {
            Socket client = streams.accept();
            var _ = begin(() -> {
                try (client) {
                    DataInputStream in = new DataInputStream(client.getInputStream());
                    client.getOutputStream()
                            .write(framed(answers(in.readNBytes(in.readUnsignedShort()), true).getLast()));
                }
                return true;
            });
        }
    }

    private static byte[] framed(byte[] message) {
        return ByteBuffer.allocate(2 + message.length).putShort((short) message.length).put(message).array();
    }

    private List<byte[]> answers(byte[] message, boolean overTcp) {
        RawQuery query = RawQuery.parse(message);
        String kind = query.name().split("\\.", -1)[0];
        RawAnswer right = new RawAnswer(query, 0);
        for (int i = 1; i <= (kind.equals("large") ? 100 : 1); i++) {
            right.add(RawQuery.A, 60, new byte[]{(byte) 192, 0, 2, (byte) i});
        }
        byte[] answer = right.bytes(overTcp);
        if (kind.startsWith("slow")) {
            LockSupport.parkNanos(Duration.ofSeconds(Long.parseLong(kind.substring(4))).toNanos());
        }
        return switch (kind) {
            case "unknown" -> List.of(query.failure(RawAnswer.NXDOMAIN));
            case "refused" -> List.of(query.failure(RawAnswer.REFUSED));
            case "failed" -> List.of(query.failure(RawAnswer.SERVFAIL));
            case "empty" -> List.of(query.failure(0));
            case "forged" -> List.of(RawQuery.withId(query.failure(RawAnswer.NXDOMAIN), query.id() + 1), answer);
            case "garbage" -> List.of(Arrays.copyOf(answer, 5), answer);
            case "twice" -> List.of(answer, answer);
            case "lossy" -> lost.add(query.name()) ? List.of() : List.of(answer);
            default -> List.of(answer);
        };
    }

    private static List<String> dig(int port, String words) throws IOException {
        List<String> command = new ArrayList<>(List.of("dig", "@127.0.0.1", "-p", "" + port, "+time=4", "+tries=3"));
        command.addAll(List.of(words.replace(".example", "." + port + ".example").split(" ", -1)));
        String said = new String(new ProcessBuilder(command).redirectErrorStream(true).start().getInputStream()
                .readAllBytes(), StandardCharsets.UTF_8);
        // Only the end of the last try counts.
        return SEEN.matcher(said.substring(Math.max(0, said.indexOf("->>HEADER")))).results().map(MatchResult::group)
                .sorted().toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain.example", "plain.example +noedns", "PlAiN.example +tcp", "unknown.example",
            "refused.example", "failed.example", "refused.example +tcp", "empty.example", "forged.example",
            "garbage.example", "twice.example", "lossy.example", "slow2.example", "slow2.example +tcp", "slow6.example",
            "large.example", "large.example +ignore", "large.example +noedns +ignore", "a\\.b.example", "\\228.example",
            "plain.example +dnssec +cdflag"})
    void bothAnswerAlike(String words) throws Exception {
        FutureTask<List<String>> theirs = begin(() -> dig(dnsmasqPort, words));

        assertThat(dig(meshd.address().getPort(), words)).isEqualTo(theirs.get())
                .anyMatch(seen -> seen.contains("status"));
    }

    /** dnsmasq leaves these to its server; unbound answers as meshd does. */
    @ParameterizedTest
    @CsvSource({"plain.example +opcode=notify, NOTIMP", "plain.example +opcode=update, NOTIMP", "+header-only, FORMERR",
            "plain.example +edns=1 +noednsneg, BADVERS", "_dns.resolver.arpa TYPE64, NOERROR", "a.onion, NXDOMAIN",
            "a\\.b.mesh, NXDOMAIN", "\\228.mesh, NXDOMAIN"})
    void otherMessagesGetTheirCode(String words, String code) throws IOException {
        assertThat(dig(meshd.address().getPort(), words)).contains("status: " + code, "ANSWER: 0");
    }

    @Test
    void aClientThatHasClosedItsSideGetsItsAnswers() throws IOException {
        RawQuery query = RawQuery.of("slow1.example", RawQuery.A);
        try (Socket client = new Socket(LOOPBACK, meshd.address().getPort())) {
            client.setSoTimeout(20_000);
            client.getOutputStream().write(framed(query.message().toArray()));
            client.shutdownOutput();

            assertThat(client.getInputStream().readAllBytes()).endsWith(192, 0, 2, 1);
        }
    }
}
