package io.meshd.node.forwarding;

import java.util.concurrent.TimeUnit;

/**
 * Keeps a flood of handshakes from filling the socket, which the packets of all sessions share. A cookie reply costs
 * far more than the datagram that asks for it, so a reader that is behind skips most handshakes until it has caught up.
 * A full socket would lose about as many, and other packets with them. Each instance belongs to one thread.
 */
final class HandshakeBacklog {
    private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** About what the node thread can answer. A reader that is late for another reason thus skips none. */
    private static final int LATE_A_SECOND = 1_024;
    /** Of those beyond, one in so many is examined, so that peers still get through in a flood of any rate. */
    private static final int SHARE = 16;

    private long sinceNanos;
    private int late;

    /** Whether to drop, without a look, a handshake message that has waited so long in the socket. */
    boolean skips(long nowNanos, long waitedNanos) {
        if (waitedNanos < LATE_NANOS) {
            return false;
        }
        if (late == 0 || nowNanos - sinceNanos >= SECOND_NANOS) {
            sinceNanos = nowNanos;
            late = 0;
        }
        late++;
        return late > LATE_A_SECOND && late % SHARE != 0;
    }
}
