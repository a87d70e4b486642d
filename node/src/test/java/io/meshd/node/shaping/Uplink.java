package io.meshd.node.shaping;

import io.meshd.protocol.Frame;
import io.meshd.protocol.ip.InternetChecksum;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.LongUnaryOperator;

/** A modem, and hosts at both ends of its line that send through a {@link Shaper}. In virtual time. */
final class Uplink {
    static final long MILLI = 1_000_000L;
    static final long SECOND = 1_000 * MILLI;
    static final int MTU = 1_420;
    private static final int NUMBER_AT = 40;

    final Bottleneck up;
    final Bottleneck down = new Bottleneck(10_000);
    /** The peers' clock. */
    LongUnaryOperator clock = time -> time + 77 * SECOND;
    long now;
    /** The least time between the probes of a free line, as on a host with many. */
    long freeProbeNanos;

    private record Task(long atNanos, long order, Runnable action) implements Comparable<Task> {
        @Override
        public int compareTo(Task other) {
            return atNanos == other.atNanos ? Long.compare(order, other.order) : Long.compare(atNanos, other.atNanos);
        }
    }

    private final PriorityQueue<Task> tasks = new PriorityQueue<>();
    private final Random random = new Random(1);
    private final List<Host> hosts = new ArrayList<>();
    private long order;
    private int ports = 1;

    Uplink(double megabits) {
        up = new Bottleneck(megabits);
    }

    /** A packet with a number. */
    static byte[] packet(int protocol, int port, int length, int number) {
        byte[] packet = new byte[length];
        ByteBuffer.wrap(packet).put(0, (byte) 0x45).putShort(2, (short) length).put(9, (byte) protocol)
                .putShort(20, (short) port).putInt(NUMBER_AT, number);
        InternetChecksum.store(packet, IpPacket.V4_CHECKSUM_AT, InternetChecksum.add(0, packet, 0, 20));
        return packet;
    }

    static int number(byte[] packet) {
        return ByteBuffer.wrap(packet).getInt(NUMBER_AT);
    }

    void after(long nanos, Runnable action) {
        tasks.add(new Task(now + nanos, order++, action));
    }

    void every(long nanos, Runnable action) {
        after(nanos, () -> {
            action.run();
            every(nanos, action);
        });
    }

    /** Lets time pass. The hosts' figures are then of this time. */
    void run(int seconds) {
        hosts.forEach(host -> host.measure(seconds));
        long end = now + seconds * SECOND;
        while (tasks.element().atNanos() <= end) {
            Task task = tasks.remove();
            now = task.atNanos();
            task.action().run();
        }
        now = end;
    }

    private void carry(Bottleneck way, int length, Runnable arrival) {
        long at = way.carry(now, length);
        if (at != Bottleneck.LOST) {
            after(at - now, arrival);
        }
    }

    /** A host behind the modem. */
    Host host(boolean shapes) {
        return new Host(shapes, up, down);
    }

    /** A host that sends to one behind the modem. */
    Host remoteHost(boolean shapes) {
        return new Host(shapes, down, up);
    }

    /** Pings its peer all the time. */
    final class Host {
        final Line line = new Line();
        long idleRoundTripNanos = up.delayNanos + down.delayNanos + (up.jitterNanos + down.jitterNanos) / 2;
        boolean isAnswered = true;
        /** Whether the peer is a WireGuard device, which only echoes. */
        boolean hasDevice;
        int probes;
        int held;
        private final Bottleneck out;
        private final Bottleneck back;
        private final Shaper<Host> shaper = new Shaper<>(() -> {});
        private final Map<Integer, Runnable> arrivals = new HashMap<>();
        private final List<Long> waits = new ArrayList<>();
        private int packets;
        private long bytes;
        private long bytesBefore;
        private int seconds;

        private Host(boolean shapes, Bottleneck out, Bottleneck back) {
            this.out = out;
            this.back = back;
            hosts.add(this);
            Flow pings = new Flow(IpPacket.ICMP);
            every(97 * MILLI, () -> {
                long sent = now;
                pings.send(84, () -> waits.add(now - sent - out.delayNanos));
            });
            long tickNanos = 20 * MILLI + random.nextLong(MILLI);
            if (shapes) {
                every(MILLI, this::release);
                every(tickNanos, this::probe);
            }
        }

        private void probe() {
            Frame.DelayProbe probe = line.probe(now, idleRoundTripNanos, freeProbeNanos);
            if (probe != null) {
                probes++;
                carry(out, 16, () -> {
                    var report = new Frame.DelayReport(probe.id(), clock.applyAsLong(now), 0, bytes);
                    if (isAnswered) {
                        carry(back, 32, () -> line.handle(now, now, now,
                                hasDevice ? new Frame.DelayReport(probe.id(), now, 0, 0) : report));
                    }
                });
            }
        }

        /** The packets of one connection. */
        final class Flow {
            private final byte[] packet;

            private Flow(int protocol) {
                packet = packet(protocol, ports++, MTU, 0);
            }

            void send(int length, Runnable arrival) {
                ByteBuffer.wrap(packet).putShort(2, (short) length).putInt(NUMBER_AT, ++packets);
                if (shaper.holds(now, Host.this, line, packet, 0, length)) {
                    arrivals.put(packets, arrival);
                    held++;
                    release();
                } else {
                    transmit(packet, length, arrival);
                }
            }

            /** The peer acknowledges, with as many bytes as one for each second packet takes. */
            void answer(Runnable arrival) {
                carry(back, -Line.OVERHEAD_BYTES / 4, arrival);
            }
        }

        Flow flow(int protocol) {
            return new Flow(protocol);
        }

        private void release() {
            if (Deadlines.isDue(shaper.nextDeadlineNanos(), now)) {
                shaper.release(now, (_, packet, length) -> transmit(packet, length, arrivals.remove(number(packet))));
            }
        }

        private void transmit(byte[] packet, int length, Runnable arrival) {
            line.sent(packet, 0, length, MTU);
            carry(out, length, () -> {
                bytes += length + Line.OVERHEAD_BYTES;
                arrival.run();
            });
        }

        /** Sends UDP at a fixed rate, whatever happens. */
        void stream(double rateMegabits, int length) {
            Flow flow = new Flow(IpPacket.UDP);
            every((long) (length * 8_000 / rateMegabits), () -> flow.send(length, () -> {}));
        }

        TcpModel upload() {
            return new TcpModel.Cubic(Uplink.this, this).write(Integer.MAX_VALUE);
        }

        private void measure(int duration) {
            seconds = duration;
            bytesBefore = bytes;
            probes = 0;
            held = 0;
            waits.clear();
        }

        double megabits() {
            return (bytes - bytesBefore) * 8e-6 / seconds;
        }

        /** The time that this share of the pings have waited at most, in ms. */
        long waitMillis(double share) {
            return waits.isEmpty() ? 0 : waits.stream().sorted().toList().get((int) (share * waits.size())) / MILLI;
        }
    }
}
