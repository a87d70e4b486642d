package io.meshd.stack;

import static io.meshd.stack.TwoStacks.MILLI;
import static io.meshd.stack.TwoStacks.SECOND;
import static io.meshd.stack.TwoStacks.header;
import static io.meshd.stack.TwoStacks.packet;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.IpAddress;
import io.meshd.protocol.ip.IcmpPackets;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TcpTest {
    private final TwoStacks net = new TwoStacks(1, false);

    /** Takes options out of the handshake, as small devices lack them. */
    private static UnaryOperator<byte[]> without(boolean sack, boolean timestamps, boolean scale) {
        return packet -> {
            TcpHeader header = header(packet);
            header.permitsSack &= !sack;
            header.hasTimestamps &= !timestamps;
            header.scale = scale ? TcpHeader.ABSENT : header.scale;
            return header.has(TcpHeader.SYN)
                    ? packet(FourTuple.of(packet, 0, IpPacket.headerLength(packet, 0)).reversed(), header)
                    : packet;
        };
    }

    @Test
    @Tag("slow")
    void bytesArriveOnceAndInOrderDespiteLossReorderingAndDuplicates() {
        for (long seed = 0; seed < 200; seed++) {
            try {
                exchangeOnRandomLine(new TwoStacks(seed, seed % 2 == 0));
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e, e);
            }
        }
    }

    private static void exchangeOnRandomLine(TwoStacks line) {
        SplittableRandom random = line.random;
        line.router = without(random.nextInt(4) == 0, random.nextInt(4) == 0, random.nextInt(4) == 0);
        line.delay = random.nextLong(1, 150) * MILLI;
        line.jitter = random.nextInt(3) * random.nextLong(30) * MILLI;
        line.megabits = random.nextDouble(0.5, 100);
        line.loss = random.nextInt(3) * random.nextDouble(0.07);
        line.duplicates = random.nextInt(2) * random.nextDouble(0.2);
        TcpConnection client = line.connect();
        TcpConnection server = line.accept();
        List<CheckedStream> streams = new ArrayList<>(
                List.of(new CheckedStream(client, server, random.nextInt(600_000)),
                        new CheckedStream(server, client, random.nextInt(1 << random.nextInt(20)))));
        int piece = 1 << random.nextInt(9, 17);
        for (int turn = 0; turn < 20_000 && !streams.isEmpty(); turn++) {
            boolean reads = random.nextInt(4) == 0;
            line.run(random.nextLong(1, SECOND), () -> {
                streams.forEach(stream -> stream.write(random.nextInt(piece)));
                return streams.removeIf(stream -> reads && stream.read());
            });
        }
        assertThat(streams).isEmpty();
        line.run(1_000 * SECOND);
        for (IpStack stack : List.of(line.client, line.server)) {
            assertThat(stack.nextDeadlineNanos()).isEqualTo(Deadlines.NEVER);
            ChunkPool pool = stack.tcp().pool;
            assertThat(pool.usedBytes()).isZero();
            assertThat(List.of(pool.firstWindows, pool.grownWindows, pool.sending))
                    .allMatch(budget -> budget.heldBytes() == 0);
        }
    }

    /** With loss, the bounds are a little below the rate of Reno: 1.22 MSS / (RTT √p). */
    @ParameterizedTest
    @CsvSource({"50, 0, 0, true, 85", "10, 0, 4, true, 80", "10, 0.01, 0, true, 5.5", "10, 0.01, 0, false, 4.5"})
    @Tag("slow")
    void fillsALineOfHundredMegabits(long delay, double loss, long jitter, boolean sacks, double least) {
        net.delay = delay * MILLI;
        net.jitter = jitter * MILLI;
        net.loss = loss;
        net.router = without(!sacks, false, false);
        CheckedStream stream = new CheckedStream(net.connect(), net.accept(), Long.MAX_VALUE);
        // That is the rate of the steady state. If the first loss comes late, slow start fills the line for seconds.
        net.run(loss == 0 ? 0 : 12 * SECOND, stream::pump);
        long before = stream.read;
        int seconds = loss == 0 ? 12 : 36;
        net.run(seconds * SECOND, stream::pump);
        assertThat((stream.read - before) * 8 / (seconds * 1e6)).isBetween(least, loss == 0 ? 100 : 2 * least);
    }

    @Test
    void aProbeRepairsALostTailBeforeTheTimeout() {
        CheckedStream stream = new CheckedStream(net.connect(), net.accept(), 5_000);
        net.loss = 1;
        net.run(MILLI, stream::pump);
        net.loss = 0;
        net.await(150 * MILLI, stream::read);
    }

    @Test
    void aPeerThatDoesNotReadCostsLittleAndCanGoOnAfterADay() {
        CheckedStream stream = new CheckedStream(net.connect(), net.accept(), 3_000_000);
        net.run(86_400 * SECOND, () -> {
            stream.write(Integer.MAX_VALUE);
            return false;
        });
        assertThat(stream.written).isLessThan(600_000);
        assertThat(net.packets).isLessThan(4_000);
        net.loss = 1;
        net.run(SECOND, stream::pump);
        net.loss = 0;
        net.await(70 * SECOND, stream::pump);
    }

    @Test
    @Tag("slow")
    void manyPeersThatDoNotReadLeaveMemoryForOneThatDoes() {
        byte[] data = new byte[1 << 20];
        for (int i = 0; i < 600; i++) {
            net.connect();
            net.accept().write(data, 0, data.length);
        }
        net.run(10 * SECOND);
        assertThat(List.of(net.client, net.server))
                .allSatisfy(
                        stack -> assertThat(stack.tcp().pool.usedBytes()).isLessThan(64 << 20));
        net.await(20 * SECOND, new CheckedStream(net.connect(), net.accept(), 1_000_000)::pump);
    }

    /** Each has read a fast stream before, so that its window has grown. */
    @ParameterizedTest
    @CsvSource({"30, 6000000", "1500, 1"})
    @Tag("slow")
    void readersThatPauseLoseNothingAndStallNobody(int count, int readBytes) {
        net.megabits = 10_000;
        List<CheckedStream> streams = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            CheckedStream stream = new CheckedStream(net.connect(), net.accept(), Long.MAX_VALUE);
            net.await(10 * SECOND, () -> stream.pump() || stream.read >= readBytes);
            streams.add(stream);
        }
        Set<List<Object>> seen = new HashSet<>();
        net.router = packet -> {
            TcpHeader header = header(packet);
            assertThat(header.dataBytes == 0 || seen.add(List.of(FourTuple.of(packet, 0, 20), header.sequence)))
                    .as("sent only once").isTrue();
            return packet;
        };
        for (int turn = 0; turn < 300; turn++) {
            streams.forEach(stream -> stream.write(Integer.MAX_VALUE));
            net.run(100 * MILLI);
        }
        assertThat(net.server.tcp().pool.usedBytes()).isLessThan(64 << 20);

        // This is the other direction, because the paused senders share a budget too.
        TcpConnection client = net.connect();
        net.await(3 * SECOND, new CheckedStream(net.accept(), client, 10_000_000)::pump);
        CheckedStream resumed = streams.getLast();
        long before = resumed.read;
        net.await(3 * SECOND, () -> resumed.pump() || resumed.read > before + 500_000);
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void learnsALongerRoundTrip(boolean sacks, boolean hasTimestamps) {
        UnaryOperator<byte[]> options = without(!sacks, !hasTimestamps, false);
        AtomicLong sent = new AtomicLong();
        net.router = packet -> {
            sent.addAndGet(header(packet).dataBytes);
            return options.apply(packet);
        };
        CheckedStream stream = new CheckedStream(net.connect(), net.accept(), 5_100_000);
        for (int request = 0; request < 100; request++) {
            net.delay = (request < 50 ? 1 : 300) * MILLI;
            sent.set(request == 60 ? stream.written : sent.get());
            stream.write(1_000);
            net.run(SECOND, stream::read);
        }
        // Only one of the two options tells that the first timeouts were needless.
        net.await((sacks || hasTimestamps ? 12 : 90) * SECOND, stream::pump);
        assertThat(sent.get()).isEqualTo(stream.read);
    }

    @Test
    void firstSequenceNumbersRiseWithTheClockAndDifferByTupleAndKey() {
        InitialSequence sequences = InitialSequence.keyed(net.random);
        FourTuple tuple = new FourTuple(net.clientAddress, 40_000, net.serverAddress, 80);
        assertThat(sequences.of(SECOND, tuple) - sequences.of(0, tuple)).isEqualTo(SECOND / 64);
        assertThat(List.of(sequences.of(0, tuple), sequences.of(0, tuple.reversed()),
                InitialSequence.keyed(net.random).of(0, tuple))).doesNotHaveDuplicates();
    }

    @Test
    void aFloodOfSynsIsBoundedAndKeepsNobodyOut() {
        TcpConnection client = net.connect();
        for (int i = 0; i < 20_000; i++) {
            net.deliver(packet(new FourTuple(new IpAddress(false, 0, 0x0a01_0000 + i % 20), i, net.serverAddress,
                    TwoStacks.PORT), new TcpHeader().reset(TcpHeader.SYN, i, 0)));
            net.run(MILLI / 100);
        }
        assertThat(net.server.tcp().size()).isLessThanOrEqualTo(TcpListener.HALF_OPEN_MAX + 1);
        assertThat(net.listener.accept().tuple()).isEqualTo(client.tuple().reversed());
        net.run(70 * SECOND);
        assertThat(net.server.tcp().size()).isOne();
    }

    @Test
    void refusesConnectionsAboveTheLimit() {
        assertThat(Stream.generate(net::connect).takeWhile(Objects::nonNull)).hasSize(TcpLayer.CONNECTIONS_MAX);
    }

    @Test
    void onePeerCannotTakeAllConnections() {
        for (int i = 0; i < TcpLayer.CONNECTIONS_MAX; i++) {
            TcpConnection _ = net.connect();
            net.run(50 * MILLI);
            TcpConnection _ = net.listener.accept();
        }
        assertThat(net.server.tcp().size()).isEqualTo(6_144);

        net.deliver(packet(new FourTuple(new IpAddress(false, 0, 0x0a01_0001), 1, net.serverAddress, TwoStacks.PORT),
                new TcpHeader().reset(TcpHeader.SYN, 1, 0)));
        net.run(50 * MILLI);

        assertThat(net.server.tcp().size()).isEqualTo(6_145);
    }

    @Test
    void guessedSegmentsGetAChallengeAndChangeNothing() {
        List<TcpHeader> seen = new ArrayList<>();
        net.router = packet -> {
            seen.add(header(packet));
            return packet;
        };
        FourTuple tuple = net.connect().tuple();
        TcpConnection server = net.accept();
        TcpHeader last = seen.getLast();
        TcpHeader data = new TcpHeader().reset(TcpHeader.ACK, last.sequence, last.acknowledged - 1_000_000);
        data.dataBytes = 10;
        for (TcpHeader guess : List.of(new TcpHeader().reset(TcpHeader.RST, last.sequence + 1, 0),
                new TcpHeader().reset(TcpHeader.SYN, last.sequence, 0), data)) {
            seen.clear();
            net.deliver(packet(tuple, guess));
            net.run(SECOND);
            assertThat(seen).extracting(answer -> answer.acknowledged).containsExactly(last.sequence);
            assertThat(server.failure()).isNull();
            assertThat(server.available()).isZero();
        }
        net.deliver(packet(tuple, new TcpHeader().reset(TcpHeader.RST, last.sequence, 0)));
        assertThat(server.failure()).isEqualTo(SocketFailure.RESET);
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, true", "false, false"})
    void findsASmallerMtuWithAndWithoutIcmp(boolean isV6, boolean tells) {
        TwoStacks line = new TwoStacks(1, isV6);
        line.router = packet -> packet.length <= 1_300
                ? packet
                : tells ? IcmpPackets.tooBig(packet, 0, packet.length, line.serverAddress, 1_300) : null;
        line.await(tells ? 200 * MILLI : 5 * SECOND, new CheckedStream(line.connect(), line.accept(), 100_000)::pump);
    }

    @Test
    void connectionsFailWithTheirCause() {
        TcpConnection closedPort = net.client.tcp().connect(net.now, net.clientAddress, net.serverAddress, 81);
        TcpConnection unread = net.connect();
        net.accept().close(net.now);
        unread.write(new byte[1], 0, 1);
        TcpConnection idle = net.connect();
        TcpConnection writing = net.connect();
        net.run(7_200 * SECOND);
        assertThat(idle.failure()).isNull();

        net.router = packet -> IcmpPackets.unreachable(IcmpPackets.Unreachable.HOST, packet, 0, packet.length,
                net.serverAddress);
        TcpConnection noRoute = net.connect();
        writing.write(new byte[1], 0, 1);
        net.run(SECOND);
        net.loss = 1;
        TcpConnection unanswered = net.connect();
        net.run(1_600 * SECOND);
        assertThat(Stream.of(closedPort, unread, noRoute).map(TcpConnection::failure))
                .containsExactly(SocketFailure.REFUSED, SocketFailure.RESET, SocketFailure.UNREACHABLE);
        assertThat(Stream.of(idle, writing, unanswered).map(TcpConnection::failure))
                .containsOnly(SocketFailure.TIMED_OUT);
    }
}
