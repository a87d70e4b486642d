package io.meshd.node.shaping;

import static io.meshd.node.shaping.Uplink.MILLI;
import static io.meshd.node.shaping.Uplink.SECOND;

import io.meshd.protocol.ip.IpPacket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * A generated line with traffic, which can run with the queue and without.
 *
 * @param share the rate of the stream, as a part of its fair share of the line at its slowest
 */
record LineCase(long seed, Kind kind, double megabits, int delayMillis, int bufferMillis, int jitterMillis,
        Transfer transfer, Stream stream, double share, Others others, boolean toDevice) {

    static final int SECONDS = 40;
    private static final long LATE_NANOS = 200 * MILLI;

    enum Kind {
        STEADY, RATE_STEPS, ROUTE_STEPS, SWINGS, FADES, STALLS, POLICES
    }

    enum Transfer {
        NONE, CUBIC, BBR, FOUR_CUBIC, BURSTS
    }

    enum Stream {
        NONE, GAME, CAMERA, CALL, CAMERA_BY_TCP
    }

    /** Who else uses the line: hosts outside the mesh, another member, or the peer in the other direction. */
    enum Others {
        NOBODY, CUBIC, BBR, LATE_CUBIC, MEMBER, DOWNLOAD
    }

    /**
     * @param megabits  of all hosts of the mesh
     * @param badFrames those of the stream that are incomplete or late
     */
    record Result(double megabits, int frames, int badFrames, long pingMillis) {}

    static LineCase generate(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Transfer transfer = pick(random, Transfer.values());
        Stream stream = transfer != Transfer.NONE && random.nextBoolean()
                ? Stream.NONE
                : Stream.values()[random.nextInt(1, Stream.values().length)];
        return new LineCase(seed, pick(random, Kind.values()), Math.round(between(random, 2, 50)),
                (int) between(random, 2, 80), (int) between(random, 30, 1_000), random.nextInt(3) * random.nextInt(6),
                transfer, stream, random.nextInt(20, 60) / 100.0,
                random.nextBoolean() ? Others.NOBODY : pick(random, Others.values()), random.nextInt(5) == 0);
    }

    /** Whether a host outside the mesh competes for the line. */
    boolean hasRival() {
        return others == Others.CUBIC || others == Others.BBR || others == Others.LATE_CUBIC;
    }

    private static <T> T pick(RandomGenerator random, T[] all) {
        return all[random.nextInt(all.length)];
    }

    private static double between(RandomGenerator random, double least, double most) {
        return least * Math.pow(most / least, random.nextDouble());
    }

    Result run(boolean shapes) {
        SplittableRandom random = new SplittableRandom(~seed);
        Uplink uplink = new Uplink(megabits);
        double lowest = build(uplink, random);
        return run(uplink, lowest, shapes, new SplittableRandom(31 * seed));
    }

    /** Returns the lowest rate that lasts. */
    private double build(Uplink uplink, RandomGenerator random) {
        for (Bottleneck way : List.of(uplink.up, uplink.down)) {
            way.delayNanos = delayMillis * MILLI;
            way.bufferNanos = bufferMillis * MILLI;
        }
        Bottleneck up = uplink.up;
        up.jitterNanos = jitterMillis * MILLI;
        uplink.down.megabits = _ -> 2 * megabits;
        double factor = random.nextDouble(1.5, 5);
        long period = (long) (between(random, 2, 15) * SECOND);
        switch (kind) {
            case STEADY -> {}
            case RATE_STEPS -> up.megabits = time -> time / period % 2 == 0 ? megabits : megabits / factor;
            case ROUTE_STEPS -> uplink.every(period, () -> {
                up.delayNanos = delayMillis * MILLI
                        + (up.delayNanos > delayMillis * MILLI ? 0 : (long) (8 * factor * MILLI));
                uplink.down.delayNanos = up.delayNanos;
            });
            case SWINGS -> {
                double[] rates = random.doubles(200).map(x -> megabits / Math.pow(factor, x)).toArray();
                up.megabits = time -> rates[(int) (time / SECOND)];
            }
            case FADES -> {
                // A random walk in steps of 50 ms, with noise, and outages of up to a second.
                double[] rates = new double[4_000];
                double level = 0;
                for (int i = 0, out = 0; i < rates.length; i++) {
                    level = 0.97 * level + 0.04 * factor * random.nextGaussian();
                    out = random.nextInt(200) == 0 ? random.nextInt(20) : out - 1;
                    rates[i] = out > 0 ? 0 : megabits / 2 * Math.exp(level) * random.nextDouble(0.6, 1.4);
                }
                up.megabits = time -> rates[(int) (time / (50 * MILLI))];
                up.bufferBytes = (long) (megabits / 2 * 125 * Math.max(100, bufferMillis));
                return megabits / 2 / factor;
            }
            case STALLS -> uplink.every(period / 2, () -> up.stall(uplink.now, (long) (30 * factor * MILLI)));
            case POLICES -> up.policedMegabits = megabits / factor;
        }
        return kind == Kind.RATE_STEPS || kind == Kind.SWINGS || kind == Kind.POLICES ? megabits / factor : megabits;
    }

    Result run(Uplink uplink, double lowest, boolean shapes, RandomGenerator random) {
        List<Uplink.Host> members = new ArrayList<>(List.of(uplink.host(shapes)));
        Uplink.Host host = members.getFirst();
        host.hasDevice = toDevice;
        uplink.after(random.nextLong(2 * SECOND), () -> begin(uplink, host, lowest));
        long later = random.nextLong(others == Others.LATE_CUBIC ? 20 * SECOND : 2 * SECOND);
        Uplink.Host other = others == Others.DOWNLOAD
                ? uplink.remoteHost(shapes && !toDevice)
                : uplink.host(shapes && others == Others.MEMBER);
        if (others != Others.NOBODY) {
            uplink.after(later, () -> tcp(uplink, other, others == Others.BBR).write(Integer.MAX_VALUE));
        }
        if (others == Others.MEMBER) {
            members.add(other);
        }
        int[] frames = new int[2];
        int flows = 1 + (transfer == Transfer.FOUR_CUBIC ? 4 : transfer == Transfer.NONE ? 0 : 1)
                + (others == Others.NOBODY || others == Others.DOWNLOAD ? 0 : 1);
        stream(uplink, host, share * lowest / flows, frames);
        uplink.run(SECONDS);
        return new Result(members.stream().mapToDouble(Uplink.Host::megabits).sum(), frames[0], frames[0] - frames[1],
                host.waitMillis(0.5));
    }

    private static TcpModel tcp(Uplink uplink, Uplink.Host host, boolean isBbr) {
        return isBbr ? new TcpModel.Bbr(uplink, host) : new TcpModel.Cubic(uplink, host);
    }

    private void begin(Uplink uplink, Uplink.Host host, double lowest) {
        if (transfer == Transfer.BURSTS) {
            // Segments of a film, with a pause after each.
            TcpModel segments = tcp(uplink, host, false);
            long packets = (long) (lowest * 150);
            segments.progress = () -> {
                if (segments.delivered == segments.written) {
                    uplink.after(SECOND, () -> segments.write(packets));
                }
            };
            segments.write(packets);
        } else if (transfer != Transfer.NONE) {
            for (int i = 0; i < (transfer == Transfer.FOUR_CUBIC ? 4 : 1); i++) {
                tcp(uplink, host, transfer == Transfer.BBR).write(Integer.MAX_VALUE);
            }
        }
    }

    /** Counts the frames that were sent, and those that came whole and in time. */
    private void stream(Uplink uplink, Uplink.Host host, double rate, int[] frames) {
        if (stream == Stream.NONE) {
            return;
        }
        int length = stream == Stream.CALL ? 200 : Uplink.MTU;
        int perSecond = stream == Stream.GAME ? 60 : stream == Stream.CALL ? 50 : 25;
        boolean hasKeys = stream == Stream.CAMERA || stream == Stream.CAMERA_BY_TCP;
        Uplink.Host.Flow udp = host.flow(IpPacket.UDP);
        TcpModel tcp = tcp(uplink, host, false);
        ArrayDeque<long[]> unfinished = new ArrayDeque<>();
        tcp.progress = () -> {
            while (!unfinished.isEmpty() && unfinished.element()[0] <= tcp.delivered) {
                frames[1] += uplink.now <= unfinished.remove()[1] ? 1 : 0;
            }
        };
        double[] owed = {0};
        uplink.every(SECOND / perSecond, () -> {
            if (uplink.now > (SECONDS - 2) * SECOND) {
                return;
            }
            double usual = rate * 1e6 / 8 / perSecond / (length + Line.OVERHEAD_BYTES);
            owed[0] += stream == Stream.CALL ? 1 : !hasKeys ? usual : frames[0] % 50 == 0 ? 10 * usual : 0.8 * usual;
            int[] missing = {(int) owed[0]};
            owed[0] -= missing[0];
            long dueNanos = uplink.now + delayMillis * MILLI + LATE_NANOS;
            frames[0]++;
            if (missing[0] == 0) {
                frames[1]++;
            } else if (stream == Stream.CAMERA_BY_TCP) {
                unfinished.add(new long[]{tcp.written + missing[0], dueNanos + 2 * LATE_NANOS});
                tcp.write(missing[0]);
            } else {
                for (int i = missing[0]; i > 0; i--) {
                    udp.send(length, () -> frames[1] += --missing[0] == 0 && uplink.now <= dueNanos ? 1 : 0);
                }
            }
        });
    }
}
