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
 * <p>The router is overloaded if probes on a working path are lost or take several times as long as before. Its NAT
 * table is full if probes from new sockets are lost, provided that such a probe has reached the third peer before. Time
 * in which this host's own process was stalled does not count, because the router did not cause it.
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
     * An answer is slow if it takes this many times as long as before the search, and at least
     * {@link #SLOWER_LEAST_NANOS} longer. Such a delay comes from a busy router's queues, not from Wi-Fi jitter.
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
    private final long usualRttNanos;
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
    /**
     * Whether a probe from a new socket has ever reached the third peer. A NAT in front of that peer may drop them all.
     */
    private boolean hasAnsweredNewFlow;

    /** A pending probe from a new socket. */
    private record NewFlow(int socket, long token, long sentNanos) {}

    /**
     * Starts monitoring at once.
     *
     * @param via           a working path to the third peer
     * @param usualRttNanos its round-trip time before the search
     */
    RouterLoadMonitor(long nowNanos, PublicKey third, Endpoint.Direct via, long usualRttNanos,
            SearchSocketPool sockets) {
        this.third = third;
        this.via = via;
        this.usualRttNanos = usualRttNanos;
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

    /** Subtracts the time by which this host has missed a deadline from the age of each pending probe. */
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
        long timeoutNanos = Math.clamp(SLOWER * usualRttNanos, TIMEOUT_MIN_NANOS, TIMEOUT_MAX_NANOS);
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
        NewFlow pendingFlow = newFlow;
        if (pendingFlow != null && nowNanos - pendingFlow.sentNanos >= timeoutNanos) {
            flowsLostInARow++;
            end();
        }
        boolean isUnreachable = !hasAnsweredNewFlow && flows >= BAD_IN_A_ROW;
        if (newFlow == null && !isUnreachable && nowNanos - nextFlowNanos >= 0) {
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

    /** Whether the monitor would detect a full NAT table. */
    boolean detectsFullTable() {
        return hasAnsweredNewFlow;
    }

    /** Stops monitoring. */
    void end() {
        if (newFlow != null) {
            sockets.close(newFlow.socket);
            newFlow = null;
        }
    }

    /** Processes an answer, and returns whether it belongs to one of these probes. */
    boolean answered(long nowNanos, long token) {
        if (newFlow != null && newFlow.token == token) {
            flowsLostInARow = 0;
            hasAnsweredNewFlow = true;
            end();
            return true;
        }
        Long sentNanos = pending.remove(token);
        if (sentNanos == null) {
            return false;
        }
        lostInARow = 0;
        boolean isSlow = nowNanos - sentNanos > Math.max(SLOWER * usualRttNanos, usualRttNanos + SLOWER_LEAST_NANOS);
        slowInARow = isSlow ? slowInARow + 1 : 0;
        return true;
    }

    /** Describes the signs of overload; null if the router is not overloaded. */
    @Nullable
    String overloadReason() {
        if (lostInARow >= BAD_IN_A_ROW) {
            return lostInARow + " probes to " + via + " were lost";
        }
        if (hasAnsweredNewFlow && flowsLostInARow >= BAD_IN_A_ROW) {
            return flowsLostInARow + " new flows to " + via + " got no answer";
        }
        return slowInARow < BAD_IN_A_ROW
                ? null
                : String.format(Locale.ROOT, "answers from %s take more than %d times the usual %.1f ms", via, SLOWER,
                        usualRttNanos / (double) MILLIS);
    }
}
