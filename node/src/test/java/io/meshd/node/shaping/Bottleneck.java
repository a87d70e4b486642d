package io.meshd.node.shaping;

import static io.meshd.node.shaping.Uplink.MILLI;
import static io.meshd.node.shaping.Uplink.SECOND;

import java.util.ArrayDeque;
import java.util.Random;
import java.util.function.LongToDoubleFunction;

/** One direction of a simulated line: a buffer that drops at its tail, a rate, and a delay. It keeps the order. */
final class Bottleneck {
    static final long LOST = -1;
    private static final long SLICE_NANOS = 5 * MILLI;

    /** At each time, in Mbit/s. It may be 0 for a while. */
    LongToDoubleFunction megabits;
    long bufferNanos = 500 * MILLI;
    /** If positive, the buffer holds this much at any rate. */
    long bufferBytes;
    long delayNanos = 5 * MILLI;
    long jitterNanos;
    /** If positive, what exceeds this rate for a tenth of a second is dropped. */
    double policedMegabits;

    private final Random random = new Random(1);
    private final ArrayDeque<long[]> waiting = new ArrayDeque<>();
    private long waitingBytes;
    private long busyNanos;
    private long lastArrivalNanos;
    private long policedNanos;

    Bottleneck(double megabits) {
        this.megabits = _ -> megabits;
    }

    /** Carries nothing for this time, as a radio that scans other channels. */
    void stall(long now, long nanos) {
        busyNanos = Math.max(busyNanos, now) + nanos;
    }

    /** Returns when a packet arrives, or {@link #LOST}. */
    long carry(long now, int length) {
        int bytes = length + Line.OVERHEAD_BYTES;
        while (!waiting.isEmpty() && waiting.element()[0] <= now) {
            waitingBytes -= waiting.remove()[1];
        }
        if ((bufferBytes > 0 ? waitingBytes > bufferBytes : busyNanos - now > bufferNanos) || policedNanos > now) {
            return LOST;
        }
        if (policedMegabits > 0) {
            policedNanos = Math.max(policedNanos, now - SECOND / 10) + (long) (bytes * 8_000 / policedMegabits);
        }
        busyNanos = Math.max(busyNanos, now);
        for (double left = bytes * 8_000.0; left > 0;) {
            double rate = megabits.applyAsDouble(busyNanos);
            long slice = SLICE_NANOS - busyNanos % SLICE_NANOS;
            busyNanos += rate * slice >= left ? (long) (left / rate) : slice;
            left -= rate * slice;
        }
        waiting.add(new long[]{busyNanos, bytes});
        waitingBytes += bytes;
        // Radios deliver in groups.
        long earliest = busyNanos + delayNanos;
        lastArrivalNanos = earliest <= lastArrivalNanos
                ? lastArrivalNanos
                : earliest + random.nextLong(jitterNanos + 1);
        return lastArrivalNanos;
    }
}
