package io.meshd.nat.search;

import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Measures which port this node's NAT assigned last, and the step from one port to the next. Several new sockets send a
 * probe each, and a third peer reports the outside port of each probe.
 */
final class PortMeasurement {
    /** Three sockets give two steps. If both agree, the ports are in order. */
    static final int SOCKETS = 3;
    /** An answer after this time is too old to predict the next port. */
    static final long ANSWER_TIMEOUT_NANOS = 1_000_000_000L;

    private final List<Integer> sockets;
    private final long untilNanos;
    /** The socket of each unanswered probe, by token. */
    private final Map<Long, Integer> pending = new HashMap<>();
    private final PortSequence sequence = new PortSequence();

    /** Sends a probe from each of these open sockets. */
    PortMeasurement(long nowNanos, List<Integer> sockets, RouterLoadMonitor routerLoad, RandomGenerator random,
            Outbox out) {
        this.sockets = List.copyOf(sockets);
        this.untilNanos = nowNanos + ANSWER_TIMEOUT_NANOS;
        for (int socket : sockets) {
            long token = random.nextLong();
            pending.put(token, socket);
            out.sendVia(routerLoad.third(), new Endpoint.Direct(routerLoad.via().address(), socket),
                    new Frame.PathProbe(token));
        }
    }

    List<Integer> sockets() {
        return sockets;
    }

    /** Processes an answer, and returns whether it belongs to one of these probes. */
    boolean answered(long token, @Nullable InetSocketAddress seen) {
        Integer socket = pending.remove(token);
        if (socket != null && seen != null) {
            // The socket numbers give the order in which the sockets were opened, and so that of their mappings.
            sequence.seen(socket, seen.getPort());
        }
        return socket != null;
    }

    boolean isOver(long nowNanos) {
        return pending.isEmpty() || nowNanos - untilNanos >= 0;
    }

    /** Returns the difference from each port to the next; 0 if they are not in order. */
    int step() {
        return sequence.step();
    }

    /** Returns the port that the NAT assigned last. */
    int last() {
        return sequence.ports().getLast();
    }
}
