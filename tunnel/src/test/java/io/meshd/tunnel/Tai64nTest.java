package io.meshd.tunnel;

import static io.meshd.tunnel.TunnelSimulation.MILLIS;
import static io.meshd.tunnel.TunnelSimulation.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.protocol.Event;
import io.meshd.protocol.Outbox;
import io.meshd.testing.TestSeeds;
import io.meshd.tunnel.TunnelSimulation.Host;
import java.lang.reflect.Proxy;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class Tai64nTest {
    private final TunnelSimulation tunnelSimulation = new TunnelSimulation(6);
    private final Host a = tunnelSimulation.host(1);
    private final Host b = tunnelSimulation.host(2);

    @Test
    void writesSecondsAndNanosecondsBigEndian() {
        byte[] label = Tai64n.whitened(1_500_000_000L * SECONDS + 500_000_000).bytes();

        assertThat(HexFormat.of().formatHex(label)).isEqualTo("4000000059682f0a" + "1d000000");
        assertThat(Tai64n.read(label).bytes()).isEqualTo(label);
    }

    @Test
    void hidesStepsBelowSixteenMilliseconds() {
        long moment = 1_500_000_000L * SECONDS;
        Tai64n first = Tai64n.whitened(moment);
        for (long step : new long[]{10, 10_000, MILLIS, 10 * MILLIS}) {
            assertThat(Tai64n.whitened(moment + step)).isEqualTo(first);
        }
        assertThat(Tai64n.whitened(moment + 20 * MILLIS)).isGreaterThan(first);
        assertThat(first.nanos() & 0xffffff).isZero();
    }

    @Test
    void ordersLikeItsBytes() {
        SplittableRandom random = TestSeeds.random(1);
        for (int i = 0; i < 2000; i++) {
            byte[] a = new byte[12];
            byte[] b = new byte[12];
            random.nextBytes(a);
            random.nextBytes(b);
            if (random.nextBoolean()) {
                System.arraycopy(a, 0, b, 0, 8);
            }
            assertThat(Integer.signum(Tai64n.read(a).compareTo(Tai64n.read(b))))
                    .isEqualTo(Integer.signum(java.util.Arrays.compareUnsigned(a, b)));
        }
    }

    @Test
    void stepsOverTheEndOfASecond() {
        Tai64n label = new Tai64n(5, 0);
        for (int i = 0; i < 200; i++) {
            Tai64n next = label.next();
            assertThat(next).isGreaterThan(label);
            assertThat(next.nanos()).isBetween(0, 999_999_999);
            assertThat(next.nanos() & 0xffffff).isZero();
            label = next;
        }
        assertThat(label.seconds()).isEqualTo(8);
    }

    @Test
    void announcesACeilingBeforeTheFirstInitiationAndTwiceADay() {
        a.addStock(b);
        tunnelSimulation.fate = _ -> {
            assertThat(a.events(Event.TimestampReserved.class)).isNotEmpty();
            return new long[0];
        };
        a.send(b);
        tunnelSimulation.run(55 * SECONDS);
        assertThat(a.sent(1)).hasSizeGreaterThan(9);
        for (int hour = 1; hour <= 25; hour++) {
            tunnelSimulation.run(3_601 * SECONDS);
            a.send(b);
            // One more for the skip beyond earlier runs.
            assertThat(a.events(Event.TimestampReserved.class)).hasSizeBetween(2, 2 + hour / 12);
        }
    }

    @Test
    void neverDecreasesAndIsAheadOnlyAfterACrash() {
        SplittableRandom random = TestSeeds.random(65);
        for (int story = 0; story < 200; story++) {
            boolean isClockRight = story % 2 == 0;
            Tai64n[] stored = {Tai64n.NONE};
            Outbox disk = reserving(reserved -> stored[0] = reserved);
            Tai64n received = Tai64n.NONE;
            long now = 0;
            long crashed = Long.MIN_VALUE / 2;
            long reservedUntil = 0;
            for (int run = 0; run < 20; run++) {
                long offset = TunnelSimulation.WALL_CLOCK_OFFSET_NANOS
                        + (isClockRight ? 0 : random.nextLong(-100_000, 100_000) * SECONDS);
                TimestampClock clock = new TimestampClock(stored[0], offset);
                Tai64n last = Tai64n.NONE;
                int handshakes = random.nextInt(30);
                int stop = random.nextInt(40);
                for (int i = 0; i < handshakes; i++) {
                    now += (1L << random.nextInt(16)) * SECONDS;
                    last = clock.next(now, last, disk);
                    assertThat(last.compareTo(received)).isPositive();
                    assertThat(last.compareTo(stored[0])).isNotPositive();
                    received = last;
                    if (isClockRight) {
                        assertThat(last.seconds() - Tai64n.whitened(now + offset).seconds())
                                .isLessThan(now - crashed < 13 * 3_600 * SECONDS
                                        ? 13 * 3_600
                                        : 2 + Math.max(0, reservedUntil - now) / SECONDS);
                    }
                    if (i == stop) {
                        clock.releaseReserve(disk);
                    }
                }
                crashed = stop < handshakes ? crashed : now;
                // A handshake while the node stops reserves a minute, and these add up if it restarts quickly.
                reservedUntil = stop + 1 < handshakes ? Math.max(reservedUntil, now) + 61 * SECONDS : reservedUntil;
            }
        }
    }

    private static Outbox reserving(Consumer<Tai64n> disk) {
        return (Outbox) Proxy.newProxyInstance(Outbox.class.getClassLoader(), new Class<?>[]{Outbox.class},
                (_, _, arguments) -> {
                    Event.TimestampReserved reserved = (Event.TimestampReserved) arguments[0];
                    disk.accept(new Tai64n(reserved.seconds(), reserved.nanos()));
                    return null;
                });
    }

    @Test
    void goesOnAfterARestartWithAClockThatLostADay() {
        TunnelSimulation.addStock(a, b);
        a.send(b);
        tunnelSimulation.run(SECONDS);
        Event.TimestampReserved reserved = a.events(Event.TimestampReserved.class).getLast();
        a.stopped = true;

        Host restarted = tunnelSimulation.host(1, new Tai64n(reserved.seconds(), reserved.nanos()));
        restarted.tunnel.setWallClockOffsetNanos(TunnelSimulation.WALL_CLOCK_OFFSET_NANOS - 86_400 * SECONDS);
        restarted.addStock(b);
        restarted.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(b.delivered).hasSize(2);
        assertThat(restarted.events(Event.TimestampReserved.class)).hasSize(1);
    }

    @Test
    void aBackupFromBeforeACrashReachesItsPeerAndWritesSeldom() {
        long now = TunnelSimulation.WALL_CLOCK_OFFSET_NANOS;
        TunnelSimulation.addStock(a, b);
        a.stopped = true;
        Host crashed = tunnelSimulation.host(1, Tai64n.whitened(now).plusSeconds(12 * 3600 + 120));
        crashed.addStock(b);
        crashed.send(b);
        tunnelSimulation.run(SECONDS);
        assertThat(b.delivered).hasSize(1);
        crashed.stopped = true;
        // As at a new address behind a NAT.
        tunnelSimulation.fate = datagram -> datagram.from == b && datagram.type() == 1 ? new long[0] : new long[]{0};

        Host restored = tunnelSimulation.host(1, Tai64n.whitened(now));
        restored.tunnel.setWallClockOffsetNanos(now - 86_400 * SECONDS);
        restored.addStock(b);
        restored.send(b);
        tunnelSimulation.run(60 * SECONDS);
        assertThat(b.delivered).as("while the clock is wrong too").hasSize(1);
        restored.tunnel.setWallClockOffsetNanos(now);
        tunnelSimulation.run(10 * SECONDS);

        assertThat(b.delivered).hasSize(2);
        assertThat(restored.events(Event.TimestampReserved.class)).hasSizeLessThanOrEqualTo(2);
    }

    @Test
    void aBackupAlsoSkipsAheadAfterASessionThatThePeerBegan() {
        Tai64n now = Tai64n.whitened(TunnelSimulation.WALL_CLOCK_OFFSET_NANOS);
        Host crashed = tunnelSimulation.host(1, now.plusSeconds(12 * 3600));
        TunnelSimulation.addStock(crashed, b);
        crashed.send(b);
        tunnelSimulation.run(600 * SECONDS);
        crashed.stopped = true;
        Host restored = tunnelSimulation.host(1, now);
        restored.addStock(b);
        b.send(restored);
        tunnelSimulation.run(600 * SECONDS);
        assertThat(restored.delivered).hasSize(1);
        tunnelSimulation.fate = datagram -> datagram.from == b && datagram.type() == 1 ? new long[0] : new long[]{0};

        restored.send(b);
        tunnelSimulation.run(20 * SECONDS);

        assertThat(b.delivered).hasSize(2);
    }

    @Test
    void goesOnWhenTheClockIsSetBackWhileRunning() {
        TunnelSimulation.addStock(a, b);
        a.send(b);
        tunnelSimulation.run(130 * SECONDS);
        a.tunnel.setWallClockOffsetNanos(TunnelSimulation.WALL_CLOCK_OFFSET_NANOS - 3600 * SECONDS);
        a.send(b);
        tunnelSimulation.run(SECONDS);

        assertThat(a.events(Event.SessionEstablished.class)).hasSize(2);
    }

    @Test
    void staysAboveItsOwnTimestampsWhenAPeerIsRemovedAndAddedAgain() {
        TimestampClock clock = new TimestampClock(Tai64n.NONE, 0);
        Tai64n first = clock.next(5 * SECONDS, Tai64n.NONE, a);
        clock.raiseFloor(first);

        assertThat(clock.next(4 * SECONDS, Tai64n.NONE, a)).isEqualTo(first.next());
    }

    @Test
    void givesEachPeerTheWallClockAsLongAsItGrows() {
        TimestampClock clock = new TimestampClock(Tai64n.NONE, 0);
        for (int peer = 0; peer < 1000; peer++) {
            assertThat(clock.next(5 * SECONDS, Tai64n.NONE, a)).isEqualTo(Tai64n.whitened(5 * SECONDS));
        }
        assertThat(a.events).hasSize(1);
    }
}
