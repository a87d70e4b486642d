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
    /** As long as any connection waits for an answer. A busy host needs much of that for its first sessions. */
    private static final Duration FOR_PEERS = Duration.ofMillis(Dialer.CONNECT_MILLIS);
    /** A meeting through the DHT takes about half of this. */
    private static final Duration WITH_DHT = Duration.ofSeconds(60);

    private final LongSupplier clockNanos;
    private volatile long namesEndNanos = Deadlines.NEVER;
    private volatile long routesEndNanos = Deadlines.NEVER;
    private volatile long peersEndNanos = Deadlines.NEVER;

    public StartPeriod() {
        this(System::nanoTime);
    }

    StartPeriod(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
    }

    /** Must be called when the daemon has reported that it is ready. */
    public void ready(boolean usesDht) {
        long nowNanos = clockNanos.getAsLong();
        namesEndNanos = nowNanos + AFTER_READY.toNanos();
        routesEndNanos = nowNanos + (usesDht ? WITH_DHT : AFTER_READY).toNanos();
        peersEndNanos = nowNanos + (usesDht ? WITH_DHT : FOR_PEERS).toNanos();
    }

    /** An unknown name may be outside the mesh, so it does not wait for the DHT. */
    boolean isOverForNames() {
        return Deadlines.isDue(namesEndNanos, clockNanos.getAsLong());
    }

    /** For a target that has an address in the mesh, but whose peer is not reached yet. */
    boolean isOverForPeers() {
        return Deadlines.isDue(peersEndNanos, clockNanos.getAsLong());
    }

    boolean isOverForRoutes() {
        return Deadlines.isDue(routesEndNanos, clockNanos.getAsLong());
    }
}
