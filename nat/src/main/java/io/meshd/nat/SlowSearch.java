package io.meshd.nat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One side's part of a port search between hosts that have no third peer, and talk through the DHT.
 *
 * <p>A message takes seconds there. So the hard side holds its ports open for long, and the easy side searches when it
 * reads that. No third peer monitors the router, so both send at half the usual rate.
 */
final class SlowSearch {

    private static final long SECOND = 1_000_000_000L;
    private static final int FLOWS_A_TICK = 5;

    /** Time for the message to the other side, and for its search. */
    private static final long HOLD_NANOS = 50 * SECOND;

    /** A NAT keeps a mapping without an answer for at least 20 s, or it is useless here. */
    private static final long REPEAT_NANOS = 15 * SECOND;

    /** So many tries miss all open ports four times in 10,000. Another search would cost a minute. */
    private static final int TRIES = 2_000;
    private static final long TRY_NANOS = TRIES / FLOWS_A_TICK * Search.TICK_NANOS + SECOND;

    final PublicKey peer;
    final InetSocketAddress there;
    private final SearchSocketPool sockets;
    private final @Nullable HolePunchSockets holes;
    private final PortTries tries = new PortTries();
    private final long untilNanos;
    private long nextNanos;
    private int flows;

    /** The port in {@code there} matters only to the hard side. */
    SlowSearch(long nowNanos, PublicKey peer, SearchRole role, InetSocketAddress there, SearchSocketPool sockets) {
        this.peer = peer;
        this.there = there;
        this.sockets = sockets;
        this.holes = role == SearchRole.HARD ? new HolePunchSockets(peer, there, sockets) : null;
        this.untilNanos = nowNanos + (holes == null ? TRY_NANOS : HOLD_NANOS);
        this.nextNanos = nowNanos;
        if (holes == null) {
            tries.searchAll(TRIES);
        } else {
            holes.setCount(nowNanos, Search.HOLES, REPEAT_NANOS);
        }
    }

    /** Sends what is due. Returns whether the search goes on. */
    boolean tick(long nowNanos, RandomGenerator random, Outbox out) {
        nextNanos = nowNanos + Search.TICK_NANOS;
        flows += holes == null
                ? tries.send(peer, there.getAddress(), FLOWS_A_TICK, random, out)
                : holes.send(nowNanos, FLOWS_A_TICK, random, out);
        return !Deadlines.isDue(untilNanos, nowNanos);
    }

    long nextDeadlineNanos() {
        return nextNanos;
    }

    int flows() {
        return flows;
    }

    /** Closes its sockets, except those that a path uses. */
    void end(long nowNanos, Outbox out) {
        sockets.closeUnused(nowNanos, peer, holes == null ? List.of() : holes.open(), out);
    }
}
