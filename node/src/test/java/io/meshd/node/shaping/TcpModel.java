package io.meshd.node.shaping;

import static io.meshd.node.shaping.Uplink.MILLI;
import static io.meshd.node.shaping.Uplink.SECOND;

import io.meshd.protocol.ip.IpPacket;
import java.util.Arrays;

/** A TCP sender that counts in packets. A gap in the acknowledgements is a loss, which a further packet makes up for. */
abstract class TcpModel {
    boolean isOver;
    /** The packets that have arrived, and those that the program has written. */
    long delivered;
    long written;
    /** Runs at each arrival. */
    Runnable progress = () -> {};

    final Uplink uplink;
    double window = 10;
    long leastNanos = Long.MAX_VALUE;
    long sent;
    long acknowledged;
    /** In packets a second; 0 if only the window limits. */
    double pace;
    long confirmed;

    private final Uplink.Host.Flow flow;
    private long smoothedNanos = SECOND;
    private long heardNanos;
    private long recovered;
    private long nextNanos;
    private boolean isWaiting;

    TcpModel(Uplink uplink, Uplink.Host host) {
        this.uplink = uplink;
        this.flow = host.flow(IpPacket.TCP);
        uplink.every(100 * MILLI, () -> {
            if (sent > acknowledged && uplink.now - heardNanos > 400 * MILLI + 3 * smoothedNanos) {
                heardNanos = uplink.now;
                acknowledged = sent;
                recovered = sent;
                timedOut();
                fill();
            }
        });
    }

    abstract void lost();

    abstract void timedOut();

    /** {@code rate} is that of the acknowledgements since the packet left; negative if the program had too little. */
    abstract void acknowledged(long number, long roundTripNanos, double rate);

    TcpModel write(long packets) {
        written += packets;
        fill();
        return this;
    }

    private void fill() {
        while (!isOver && sent - acknowledged < window && confirmed + sent - acknowledged < written) {
            if (uplink.now < nextNanos) {
                if (!isWaiting) {
                    isWaiting = true;
                    uplink.after(nextNanos - uplink.now, () -> {
                        isWaiting = false;
                        fill();
                    });
                }
                return;
            }
            nextNanos = pace == 0 ? 0 : Math.max(nextNanos, uplink.now - MILLI) + (long) (SECOND / pace);
            heardNanos = sent == acknowledged ? uplink.now : heardNanos;
            long number = ++sent;
            long sentNanos = uplink.now;
            long confirmedThen = confirmed;
            long heardThen = heardNanos;
            boolean isBusy = written - confirmed > window / 2;
            flow.send(Uplink.MTU, () -> {
                delivered++;
                progress.run();
                flow.answer(() -> acknowledge(number, uplink.now - sentNanos,
                        (isBusy ? 1e9 : -1e9) * (confirmed + 1 - confirmedThen) / (uplink.now - heardThen)));
            });
        }
    }

    private void acknowledge(long number, long roundTripNanos, double rate) {
        confirmed++;
        heardNanos = uplink.now;
        leastNanos = Math.min(leastNanos, roundTripNanos);
        smoothedNanos += (roundTripNanos - smoothedNanos) / 8;
        if (number > acknowledged + 1 && acknowledged >= recovered) {
            recovered = sent;
            lost();
        }
        acknowledged = Math.max(acknowledged, number);
        acknowledged(number, roundTripNanos, rate);
        fill();
    }

    /** RFC 9438, with HyStart. */
    static final class Cubic extends TcpModel {
        private double before;
        private double threshold = Double.MAX_VALUE;
        private long reducedNanos;

        Cubic(Uplink uplink, Uplink.Host host) {
            super(uplink, host);
        }

        @Override
        void lost() {
            before = window;
            window = Math.max(2, 0.7 * window);
            threshold = window;
            reducedNanos = uplink.now;
        }

        @Override
        void timedOut() {
            lost();
            window = 2;
        }

        @Override
        void acknowledged(long number, long roundTripNanos, double rate) {
            if (rate < 0) {
                return;
            }
            if (window >= threshold) {
                double target = before
                        + 0.4 * Math.pow((uplink.now - reducedNanos) / 1e9 - Math.cbrt(0.75 * before), 3);
                window += Math.clamp(target - window, 0.53, window / 2) / window;
            } else if (++window >= 16 && before == 0 && roundTripNanos > leastNanos + 50 * MILLI) {
                before = window;
                threshold = window;
                reducedNanos = uplink.now - (long) (Math.cbrt(0.75 * window) * SECOND);
            }
        }
    }

    /** The first version of BBR, as in Linux, which ignores losses. */
    static final class Bbr extends TcpModel {
        private static final double START_GAIN = 2.89;

        private final double[] rates = new double[10];
        private int round;
        private long roundEnd;
        private double startRate;
        private int flatRounds;
        private int phase;
        private long phaseNanos;
        private long minimumNanos = Long.MAX_VALUE;
        private long minimumAtNanos;
        private long probingUntilNanos;

        Bbr(Uplink uplink, Uplink.Host host) {
            super(uplink, host);
        }

        @Override
        void lost() {}

        @Override
        void timedOut() {
            window = 4;
        }

        @Override
        void acknowledged(long number, long roundTripNanos, double rate) {
            double most = Arrays.stream(rates).max().orElseThrow();
            if (number > roundEnd && rate > 0 && uplink.now > probingUntilNanos) {
                roundEnd = sent;
                rates[++round % rates.length] = 0;
                flatRounds = flatRounds < 3 && most > 1.25 * startRate ? 0 : flatRounds + 1;
                startRate = flatRounds == 0 ? most : startRate;
            }
            rates[round % rates.length] = Math.max(rates[round % rates.length], Math.abs(rate));
            boolean isOld = uplink.now - minimumAtNanos > 10 * SECOND;
            if (roundTripNanos < minimumNanos || isOld) {
                probingUntilNanos = isOld && sent > 100 ? uplink.now + roundTripNanos + 200 * MILLI : probingUntilNanos;
                minimumNanos = roundTripNanos;
                minimumAtNanos = uplink.now;
            }
            if (uplink.now - phaseNanos > minimumNanos) {
                phase = (phase + 1) % 8;
                phaseNanos = uplink.now;
            }
            most = Math.max(most, Math.abs(rate));
            boolean isStarting = flatRounds < 3;
            pace = Math.max(most, 20) * (isStarting ? START_GAIN : phase == 0 ? 1.25 : phase == 1 ? 0.75 : 1);
            window = uplink.now < probingUntilNanos
                    ? 4
                    : Math.min(window + 1,
                            (isStarting ? START_GAIN : 2) * most * (minimumNanos + 5 * MILLI) / SECOND + 6);
        }
    }
}
