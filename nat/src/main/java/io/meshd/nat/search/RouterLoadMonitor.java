package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a port search overloads the router, by probes to a third peer beyond it.
 *
 * <p>The router is overloaded if probes on a working path are lost or take several times as long as before. It has no
 * room for further flows if probes from new sockets are lost, provided that the third peer was ever reached from a new
 * socket. Time in which this host did not run does not count, because it says nothing about the router.
 */
final class RouterLoadMonitor {
    private static final long MILLIS = 1_000_000L;
    /** Interval between probes. Five a second cause no load, and three lost ones are noticed within a second. */
    static final long PACE_NANOS = 200 * MILLIS;
    /**
     * This many lost or slow probes in a row mean overload. At a usual loss of one in twenty, this happens by chance
     * once in 150 searches.
     */
    static final int BAD_IN_A_ROW = 3;
    /**
     * An answer is slow if it takes this many times as long as before the search, and {@link #SLOWER_LEAST_NANOS}
     * longer. That indicates queues of a busy router, not the variation of Wi-Fi.
     */
    static final int SLOWER = 4;
    private static final long SLOWER_LEAST_NANOS = 50 * MILLIS;
    /**
     * Interval between probes from new sockets. If the router takes no new flows, this is noticed within three seconds.
     */
    static final long NEW_FLOW_NANOS = 700 * MILLIS;
    private static final long TIMEOUT_MIN_NANOS = 300 * MILLIS;
    private static final long TIMEOUT_MAX_NANOS = 1_000 * MILLIS;

    private final PublicKey third;
    private final Endpoint.Direct via;
    private final long usualNanos;
    private final SearchSocketPool sockets;
    private final Map<Long, Long> pending = new LinkedHashMap<>();
    private long nextNanos;
    private long stalledUntilNanos;
    private int lostInARow;
    private int slowInARow;
    private @Nullable NewFlow newFlow;
    private long nextFlowNanos;
    private int flowsLostInARow;
    private int flows;
    /** Whether a probe from a new socket ever reached the third peer. If that peer is behind a NAT itself, none may. */
    private boolean takesNewFlows;

    /** A pending probe from a new socket. */
    private record NewFlow(int socket, long token, long sentNanos) {}

    /**
     * Starts monitoring at once.
     *
     * @param via        a working path to the third peer
     * @param usualNanos its round-trip time before the search
     */
    RouterLoadMonitor(long nowNanos, PublicKey third, Endpoint.Direct via, long usualNanos, SearchSocketPool sockets) {
        this.third = third;
        this.via = via;
        this.usualNanos = usualNanos;
        this.sockets = sockets;
        this.nextNanos = nowNanos;
        this.nextFlowNanos = nowNanos;
        this.stalledUntilNanos = nowNanos;
    }

    /** Returns the path to the third peer, which is beyond the router. */
    Endpoint.Direct via() {
        return via;
    }

    PublicKey third() {
        return third;
    }

    /** Takes the time by which this host is late for a deadline out of the age of each pending probe. */
    void discountStall(long dueNanos, long nowNanos) {
        long stallNanos = Math.min(nowNanos - dueNanos, nowNanos - stalledUntilNanos);
        if (stallNanos > 0) {
            stalledUntilNanos = nowNanos;
            pending.replaceAll((_, sentNanos) -> sentNanos + stallNanos);
            if (newFlow != null) {
                newFlow = new NewFlow(newFlow.socket, newFlow.token, newFlow.sentNanos + stallNanos);
            }
        }
    }

    /**
     * Sends the probes that are due, and counts overdue ones as lost.
     *
     * @param withNewFlows whether the search creates new flows, so that the router's room for them matters
     */
    void tick(long nowNanos, boolean withNewFlows, RandomGenerator random, Outbox out) {
        long timeoutNanos = Math.clamp(SLOWER * usualNanos, TIMEOUT_MIN_NANOS, TIMEOUT_MAX_NANOS);
        pending.values().removeIf(sentNanos -> {
            boolean isLost = nowNanos - sentNanos >= timeoutNanos;
            lostInARow += isLost ? 1 : 0;
            return isLost;
        });
        if (nowNanos - nextNanos >= 0) {
            nextNanos = nowNanos + PACE_NANOS;
            long token = random.nextLong();
            pending.put(token, nowNanos);
            out.sendVia(third, via, new Frame.PathProbe(token));
        }
        if (withNewFlows) {
            tickNewFlow(nowNanos, timeoutNanos, random, out);
        }
    }

    private void tickNewFlow(long nowNanos, long timeoutNanos, RandomGenerator random, Outbox out) {
        NewFlow underWay = newFlow;
        if (underWay != null && nowNanos - underWay.sentNanos >= timeoutNanos) {
            flowsLostInARow++;
            end();
        }
        boolean isInVain = !takesNewFlows && flows >= BAD_IN_A_ROW;
        if (newFlow == null && !isInVain && nowNanos - nextFlowNanos >= 0) {
            nextFlowNanos = nowNanos + NEW_FLOW_NANOS;
            newFlow = new NewFlow(sockets.open(), random.nextLong(), nowNanos);
            flows++;
            out.sendVia(third, new Endpoint.Direct(via.address(), newFlow.socket), new Frame.PathProbe(newFlow.token));
        }
    }

    /** Returns how many new flows the monitor itself has created. */
    int flows() {
        return flows;
    }

    /** Whether it would notice that the router has no room for further flows. */
    boolean watchesTable() {
        return takesNewFlows;
    }

    /** Stops monitoring. */
    void end() {
        if (newFlow != null) {
            sockets.close(newFlow.socket);
            newFlow = null;
        }
    }

    /** Processes an answer, and says whether it belongs to one of these probes. */
    boolean answered(long nowNanos, long token) {
        if (newFlow != null && newFlow.token == token) {
            flowsLostInARow = 0;
            takesNewFlows = true;
            end();
            return true;
        }
        Long sentNanos = pending.remove(token);
        if (sentNanos == null) {
            return false;
        }
        lostInARow = 0;
        boolean isSlow = nowNanos - sentNanos > Math.max(SLOWER * usualNanos, usualNanos + SLOWER_LEAST_NANOS);
        slowInARow = isSlow ? slowInARow + 1 : 0;
        return true;
    }

    /** Returns how the router is overloaded; null if it is not. */
    @Nullable
    String trouble() {
        if (lostInARow >= BAD_IN_A_ROW) {
            return lostInARow + " probes to " + via + " were lost";
        }
        if (takesNewFlows && flowsLostInARow >= BAD_IN_A_ROW) {
            return flowsLostInARow + " new flows to " + via + " got no answer";
        }
        return slowInARow < BAD_IN_A_ROW
                ? null
                : String.format(Locale.ROOT, "answers from %s take more than %d times the usual %.1f ms", via, SLOWER,
                        usualNanos / (double) MILLIS);
    }
}
