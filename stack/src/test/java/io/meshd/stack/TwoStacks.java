package io.meshd.stack;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.TestSeeds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A client and a server on a line with faults, in virtual time. */
final class TwoStacks {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;
    static final int PORT = 80;

    final SplittableRandom random;
    final IpAddress clientAddress;
    final IpAddress serverAddress;
    final IpStack client;
    final IpStack server;
    final TcpListener listener;

    long now = -3 * SECOND;
    long delay = 10 * MILLI;
    long jitter;
    long queue = 100 * MILLI;
    double megabits = 100;
    double loss;
    double duplicates;
    /** Returns what becomes of a packet; null drops it. */
    UnaryOperator<byte[]> router = packet -> packet;
    long packets;

    private final PriorityQueue<InTransit> line = new PriorityQueue<>(
            Comparator.comparingLong(InTransit::at).thenComparingLong(InTransit::number));
    private final Map<Boolean, Long> busy = new HashMap<>();

    private record InTransit(long at, long number, Bytes packet) {}

    /** The sequence numbers of both begin shortly before they wrap, as signed or as unsigned numbers. */
    TwoStacks(long seed, boolean isV6) {
        random = TestSeeds.random(seed);
        clientAddress = IpAddress.parse(isV6 ? "fd00::1" : "10.0.0.1").orThrow();
        serverAddress = IpAddress.parse(isV6 ? "fd00::2" : "10.0.0.2").orThrow();
        InitialSequence nearWrap = (_, _) -> random.nextInt(2) * Integer.MIN_VALUE - random.nextInt(50_000);
        client = new IpStack(random, nearWrap);
        server = new IpStack(random, nearWrap);
        client.configure(List.of(clientAddress), 1_420);
        server.configure(List.of(serverAddress), 1_420);
        listener = server.tcp().listen(PORT);
    }

    TcpConnection connect() {
        return client.tcp().connect(now, clientAddress, serverAddress, PORT);
    }

    TcpConnection accept() {
        List<TcpConnection> found = new ArrayList<>();
        await(100 * SECOND, () -> found.addAll(Stream.ofNullable(listener.accept()).toList()));
        return found.getFirst();
    }

    /** What a stack sends now. */
    static List<byte[]> poll(IpStack stack, long now) {
        List<byte[]> sent = new ArrayList<>();
        do {
            stack.poll(now, new PacketOutput() {
                @Override
                public boolean fits(int length) {
                    return true;
                }

                @Override
                public int reserve(int length) {
                    sent.add(new byte[length]);
                    return 0;
                }

                @Override
                public byte[] arena() {
                    return sent.getLast();
                }
            });
        } while (stack.hasOutput());
        return sent;
    }

    static TcpHeader header(byte[] packet) {
        TcpHeader header = new TcpHeader();
        header.read(packet, IpPacket.headerLength(packet, 0), packet.length);
        return header;
    }

    static byte[] packet(FourTuple tuple, TcpHeader header) {
        byte[] packet = new byte[header.packetBytes(tuple)];
        header.write(tuple, packet, 0);
        return packet;
    }

    private void carry(byte[] sent) {
        packets++;
        boolean isUp = server.isForThisHost(sent, 0);
        byte[] packet = router.apply(sent);
        long start = Math.max(now, busy.getOrDefault(isUp, now));
        if (packet != null && start - now <= queue && random.nextDouble() >= loss) {
            busy.put(isUp, start + (long) (packet.length * 8_000 / megabits));
            do {
                // Whole milliseconds make batches, as a real socket does.
                line.add(
                        new InTransit(Math.ceilDiv(start + delay + random.nextLong(jitter + 1), MILLI) * MILLI, packets,
                                Bytes.copyOf(packet)));
            } while (random.nextDouble() < duplicates);
        }
    }

    void deliver(byte[] packet) {
        client.receive(now, packet, 0, packet.length);
        server.receive(now, packet, 0, packet.length);
    }

    /** Runs until the programs, which get a turn after each event, are done. Returns whether they are. */
    boolean run(long nanos, BooleanSupplier programs) {
        for (long end = now + nanos; now < end;) {
            if (programs.getAsBoolean()) {
                return true;
            }
            poll(client, now).forEach(this::carry);
            poll(server, now).forEach(this::carry);
            now = Deadlines.earliest(end, client.nextDeadlineNanos(), server.nextDeadlineNanos(),
                    line.isEmpty() ? end : line.peek().at);
            while (!line.isEmpty() && line.peek().at <= now) {
                deliver(line.poll().packet.toArray());
            }
        }
        return programs.getAsBoolean();
    }

    void run(long nanos) {
        run(nanos, () -> false);
    }

    void await(long nanos, BooleanSupplier programs) {
        assertThat(run(nanos, programs)).as("done within %d s", nanos / SECOND).isTrue();
    }
}
