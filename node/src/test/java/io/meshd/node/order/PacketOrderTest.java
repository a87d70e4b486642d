package io.meshd.node.order;

import static io.meshd.node.order.ReorderingPath.BULK_BYTES;
import static io.meshd.node.order.ReorderingPath.MICRO;
import static io.meshd.node.order.ReorderingPath.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.node.order.ReorderingPath.Delivery;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.testing.TestSeeds;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PacketOrderTest {
    private static final int SESSION = 5;
    private static final int MESSAGES = 10_000;
    private static final int PAYLOAD = BULK_BYTES - 40;
    private static final long INTERVAL_NANOS = 40 * MICRO;

    /** Sends bulk data of one connection at 280 Mbit/s. */
    private static void sendBulk(ReorderingPath path) {
        for (int i = 0; i < MESSAGES; i++) {
            path.send(i * INTERVAL_NANOS, SESSION, i, ReorderingPath.tcp(443, i * PAYLOAD, BULK_BYTES));
        }
    }

    /** How many packets were delivered after one that the peer sent later, of those after the first thousand. */
    private static long swapped(List<Delivery> deliveries) {
        int greatest = 0;
        int swapped = 0;
        for (Delivery delivery : deliveries) {
            swapped += delivery.number() < greatest && delivery.number() > 1_000 ? 1 : 0;
            greatest = Math.max(greatest, delivery.number());
        }
        return swapped;
    }

    private static void checkDelivery(ReorderingPath path, int arrived) {
        assertThat(path.deliveries).hasSize(arrived).extracting(Delivery::number).doesNotHaveDuplicates();
        assertThat(path.deliveries).allMatch(delivery -> delivery.heldNanos() <= ReorderDelay.NANOS_MAX);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aPathThatLosesButDoesNotReorderDelaysNothing(long seed) {
        ReorderingPath path = new ReorderingPath(seed).with(0, 0.02, 0);
        sendBulk(path);
        checkDelivery(path, path.run());
        assertThat(path.deliveries).allMatch(delivery -> delivery.heldNanos() == 0);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void restoresTheOrderOfAPathWithJitterAndLoss(long seed) {
        ReorderingPath path = new ReorderingPath(seed).with(MILLI, 0.005, 0.01);
        sendBulk(path);
        checkDelivery(path, path.run());
        List<Delivery> asArrived = path.deliveries.stream().sorted(Comparator.comparingLong(Delivery::arrivedNanos))
                .toList();
        assertThat(swapped(asArrived)).isGreaterThan(MESSAGES / 2);
        assertThat(swapped(path.deliveries)).isLessThan(MESSAGES / 200);
    }

    @Test
    void onePacketThatComesLateDelaysNoOther() {
        ReorderingPath path = new ReorderingPath(1);
        for (int i = 0; i < 100; i++) {
            path.send((i == 50 ? 60 : i) * INTERVAL_NANOS, SESSION, i,
                    ReorderingPath.tcp(443, i * PAYLOAD, BULK_BYTES));
        }
        checkDelivery(path, path.run());
        assertThat(path.deliveries).allMatch(delivery -> delivery.heldNanos() == 0);
    }

    @Test
    void otherProtocolsAndSmallPacketsPassAtOnce() {
        ReorderingPath path = new ReorderingPath(1).with(MILLI, 0.005, 0.01);
        for (int i = 0; i < MESSAGES; i++) {
            byte[] packet = switch (i % 50) {
                case 0 -> ReorderingPath.udp(60);
                case 1 -> ReorderingPath.udp(BULK_BYTES);
                case 2 -> ReorderingPath.tcp(22, i, 61);
                default -> ReorderingPath.tcp(443, (i - i / 50 * 3) * PAYLOAD, BULK_BYTES);
            };
            path.send(i * INTERVAL_NANOS, SESSION, i, packet);
        }
        checkDelivery(path, path.run());
        assertThat(path.deliveries).filteredOn(delivery -> delivery.number() % 50 < 3)
                .allMatch(delivery -> delivery.heldNanos() == 0);
        assertThat(path.deliveries).filteredOn(delivery -> delivery.protocol() == IpPacket.TCP)
                .anyMatch(delivery -> delivery.heldNanos() > 0);
    }

    @Test
    void keepsTheOrderWhenASessionReplacesAnother() {
        ReorderingPath path = new ReorderingPath(4).with(MILLI, 0, 0);
        for (int i = 0; i < MESSAGES; i++) {
            int session = i / 2_000;
            path.send(i * INTERVAL_NANOS, session, i % 2_000, ReorderingPath.tcp(443, i * PAYLOAD, BULK_BYTES));
        }
        checkDelivery(path, path.run());
        // The first message of a session that arrives does not tell how many are missing before it.
        assertThat(swapped(path.deliveries)).isLessThan(4 * 50);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void deliversEverythingOnceWhateverCountersAndSequenceNumbersAPeerChooses(long seed) {
        SplittableRandom random = TestSeeds.random(seed);
        ReorderingPath path = new ReorderingPath(seed).with(2 * MILLI, 0.1, 0.1);
        long counter = random.nextLong();
        for (int i = 0; i < MESSAGES; i++) {
            counter += random.nextInt(20) == 0 ? random.nextLong(1L << random.nextInt(1, 63)) : 1;
            int sequence = random.nextBoolean() ? i * PAYLOAD : random.nextInt();
            path.send(i * INTERVAL_NANOS / 4, random.nextInt(100) == 0 ? random.nextInt() : SESSION, counter,
                    ReorderingPath.tcp(random.nextInt(400), sequence, 44 + random.nextInt(1400)));
        }
        checkDelivery(path, path.run());
    }

    @Test
    void aRepeatedSegmentDoesNotOvertakeThoseSentBeforeIt() {
        ReorderingPath path = new ReorderingPath(9).with(MILLI, 0, 0);
        for (int i = 0; i < MESSAGES; i++) {
            // Every hundredth message repeats one that was sent 4 ms before.
            int segment = i % 100 == 0 ? i - 100 : i;
            path.send(i * INTERVAL_NANOS, SESSION, i, ReorderingPath.tcp(443, segment * PAYLOAD, BULK_BYTES));
        }
        checkDelivery(path, path.run());
        assertThat(swapped(path.deliveries)).isLessThan(MESSAGES / 100);
    }

    @Test
    void holdsNoMoreThanItsLimit() {
        int bytes = 16_000;
        ReorderBuffer buffer = new ReorderBuffer(SESSION, 0);
        long now = 0;
        long missing = 1;
        for (int round = 0; round < 10; round++) {
            for (int later = 1; later <= 20; later++) {
                buffer.arrived(now, SESSION, missing + later);
            }
            now += 5 * MILLI;
            buffer.arrived(now, SESSION, missing);
            missing += 21;
        }
        byte[] first = ReorderingPath.tcp(443, 0, bytes);
        assertThat(buffer.hold(now, first, 0, first.length)).isFalse();
        int most = 0;
        for (int later = 1; later <= 1_000; later++) {
            buffer.arrived(now, SESSION, missing + later);
            byte[] packet = ReorderingPath.tcp(443, later * bytes, bytes);
            boolean _ = buffer.hold(now, packet, 0, packet.length);
            most = Math.max(most, buffer.heldBytes());
            while (buffer.poll(now) != null) {
                assertThat(buffer.heldBytes()).isNotNegative();
            }
        }
        assertThat(most).isBetween(ReorderBuffer.HELD_BYTES_MAX, ReorderBuffer.HELD_BYTES_MAX + bytes);
    }
}
