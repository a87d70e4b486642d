package io.meshd.node.shaping;

import io.meshd.protocol.Frame;
import io.meshd.protocol.ip.InternetChecksum;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.LongUnaryOperator;

/** A modem with a large buffer, and hosts behind it that send through a {@link Shaper}. In virtual time. */
final class Uplink {
    static final long MILLI = 1_000_000L;
    static final long SECOND = 1_000 * MILLI;
    static final int MTU = 1_420;
    private static final int NUMBER_AT = 28;

    double megabits;
    long bufferNanos = 500 * MILLI;
    long delayNanos = 5 * MILLI;
    long returnNanos = 5 * MILLI;
    long jitterNanos;
    /** The peers' clock. */
    LongUnaryOperator clock = time -> time + 77 * SECOND;
    long now;

    private record Task(long atNanos, long order, Runnable action) {}

    private final PriorityQueue<Task> tasks = new PriorityQueue<>(
            Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::order));
    private final Random random = new Random(1);
    private final List<Host> hosts = new ArrayList<>();
    private long order;
    private long busyNanos;
    private long lastArrivalNanos;

    Uplink(double megabits) {
        this.megabits = megabits;
    }

    /** A UDP packet with a number. */
    static byte[] packet(int port, int length, int number) {
        byte[] packet = new byte[length];
        ByteBuffer.wrap(packet).put(0, (byte) 0x45).putShort(2, (short) length).put(9, (byte) IpPacket.UDP)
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

    /** The line carries nothing for this time, as a radio that scans other channels. */
    void stall(long nanos) {
        busyNanos = Math.max(busyNanos, now) + nanos;
    }

    private void carry(int length, Runnable arrival) {
        if (busyNanos - now <= bufferNanos) {
            busyNanos = Math.max(busyNanos, now) + (long) ((length + Line.OVERHEAD_BYTES) * 8_000 / megabits);
            // Radios deliver in order, and in groups.
            long earliest = busyNanos + delayNanos;
            lastArrivalNanos = earliest <= lastArrivalNanos
                    ? lastArrivalNanos
                    : earliest + random.nextLong(jitterNanos + 1);
            after(lastArrivalNanos - now, arrival);
        }
    }

    Host host(boolean shapes) {
        Host host = new Host(shapes);
        hosts.add(host);
        return host;
    }

    /** Pings its peer all the time. */
    final class Host {
        final Line line = new Line();
        long idleRoundTripNanos = delayNanos + returnNanos + jitterNanos / 2;
        boolean isAnswered = true;
        int probes;
        int held;
        private final Shaper<Host> shaper = new Shaper<>();
        private final Map<Integer, Runnable> arrivals = new HashMap<>();
        private final List<Long> waits = new ArrayList<>();
        private int packets;
        private long bytes;
        private long bytesBefore;
        private int seconds;

        private Host(boolean shapes) {
            every(MILLI, this::release);
            every(97 * MILLI, () -> {
                long sent = now;
                send(1, 84, () -> waits.add(now - sent - delayNanos));
            });
            if (shapes) {
                every(20 * MILLI + random.nextLong(MILLI), this::probe);
            }
        }

        private void probe() {
            Frame.DelayProbe probe = line.probe(now, idleRoundTripNanos);
            if (probe != null) {
                probes++;
                carry(16, () -> {
                    var report = new Frame.DelayReport(probe.id(), clock.applyAsLong(now), 0, bytes);
                    if (isAnswered) {
                        after(returnNanos, () -> line.handle(now, now, now, report));
                    }
                });
            }
        }

        void send(int port, int length, Runnable arrival) {
            arrivals.put(++packets, arrival);
            byte[] packet = packet(port, length, packets);
            if (shaper.holds(now, this, line, packet, 0, length)) {
                held++;
                release();
            } else {
                transmit(packet, length);
            }
        }

        private void release() {
            if (Deadlines.isDue(shaper.nextDeadlineNanos(), now)) {
                shaper.release(now, Host::transmit);
            }
        }

        private void transmit(byte[] packet, int length) {
            line.sent(length, MTU);
            Runnable arrival = arrivals.remove(number(packet));
            carry(length, () -> {
                bytes += length + Line.OVERHEAD_BYTES;
                arrival.run();
            });
        }

        /** Sends at a fixed rate, whatever happens. */
        void stream(double rateMegabits, int length) {
            every((long) (length * 8_000 / rateMegabits), () -> send(2, length, () -> {}));
        }

        Upload upload() {
            Upload upload = new Upload(this);
            upload.fill();
            every(3 * SECOND, upload::timeOut);
            return upload;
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
            return waits.stream().sorted().toList().get((int) (share * waits.size())) / MILLI;
        }
    }

    /** A connection with the window of CUBIC (RFC 9438). */
    final class Upload {
        boolean isOver;
        private final Host host;
        private double window = 10;
        private double windowBefore;
        private long reducedNanos;
        private int sent;
        private int acknowledged;
        private int recovered;
        private int atTimer = -1;

        private Upload(Host host) {
            this.host = host;
        }

        private void fill() {
            while (!isOver && sent - acknowledged < window) {
                int number = ++sent;
                long sentNanos = now;
                host.send(3, MTU, () -> after(returnNanos, () -> acknowledge(number, now - sentNanos)));
            }
        }

        private void acknowledge(int number, long roundTripNanos) {
            if (number > acknowledged + 1 && number > recovered) {
                windowBefore = window;
                window = Math.max(2, 0.7 * window);
                reducedNanos = now;
                recovered = sent;
            } else if (windowBefore == 0) {
                window++;
                if (window >= 16 && roundTripNanos > delayNanos + returnNanos + 50 * MILLI) {
                    // HyStart.
                    windowBefore = window;
                    reducedNanos = now - (long) (Math.cbrt(0.75 * window) * SECOND);
                }
            } else {
                double target = windowBefore
                        + 0.4 * Math.pow((now - reducedNanos) / 1e9 - Math.cbrt(0.75 * windowBefore), 3);
                window += Math.clamp(target - window, 0.53, window / 2) / window;
            }
            acknowledged = Math.max(acknowledged, number);
            fill();
        }

        private void timeOut() {
            if (atTimer == acknowledged) {
                acknowledged = sent;
                window = 2;
                windowBefore = 0;
                fill();
            }
            atTimer = acknowledged;
        }
    }
}
