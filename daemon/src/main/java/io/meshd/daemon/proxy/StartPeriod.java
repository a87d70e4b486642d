package io.meshd.daemon.proxy;

import io.meshd.protocol.time.Deadlines;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time in which requests wait for names and routes. Scripts connect as soon as the daemon is ready, which is before it
 * has found its peers. Thread-safe.
 */
public final class StartPeriod {

    /** The start itself does not count: on a slow or busy machine, it takes longer than this. */
    private static final Duration AFTER_READY = Duration.ofSeconds(10);

    private final LongSupplier clockNanos;
    private volatile long endNanos = Deadlines.NEVER;

    public StartPeriod(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
    }

    /** Must be called when the daemon has reported that it is ready. */
    public void ready() {
        endNanos = clockNanos.getAsLong() + AFTER_READY.toNanos();
    }

    boolean isOver() {
        return Deadlines.isDue(endNanos, clockNanos.getAsLong());
    }
}
