package io.meshd.node.forwarding;

import io.meshd.protocol.ip.PacketFlow;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.random.RandomGenerator;

/**
 * Remembers recent UDP and ICMP flows and whether this host or a peer began them, so that answers to this host can be
 * told from flows that peers begin. Any thread may use it; it allocates nothing.
 *
 * <p>A flow that a peer began remains the peer's while the host answers. If the host's answers counted as a new flow,
 * the peer could continue after a changed rule forbids it.
 *
 * <p>TCP connections are not listed: they may be idle for days, and outlive the daemon. The table remembers which ports
 * have accepted connections. For others it assumes that the port outside the usual range of clients is the service.
 */
final class FlowTable {
    private static final long SECOND_NANOS = 1_000_000_000L;
    /** RFC 4787 section 4.3 recommends five minutes or more. */
    private static final int KEPT_SECONDS = 300;
    /** The beginning of the range from which Linux takes the ports of clients; that of other systems is within it. */
    private static final int CLIENT_PORT_MIN = 32_768;

    private final Marks begunHere = new Marks(KEPT_SECONDS);
    private final Marks begunThere = new Marks(KEPT_SECONDS);
    /** The TCP ports that have accepted a connection from an address, and the clients that look like such a port. */
    private final Marks services = new Marks(Integer.MAX_VALUE);
    private final Marks lowClients = new Marks(Integer.MAX_VALUE);
    private final long first;
    private final long second;

    FlowTable(RandomGenerator random) {
        this.first = random.nextLong();
        this.second = random.nextLong() | 1;
    }

    /** Notes that the host sends a packet of this flow. */
    void sent(long nowNanos, PacketFlow flow) {
        long mark = ofSource(flow, flow.destinationPort());
        int now = second(nowNanos);
        if (!begunThere.has(mark, now)) {
            begunHere.add(mark, now);
        }
    }

    /**
     * Returns whether a packet from a peer may pass: always if it answers the host, otherwise only if it
     * {@code mayBegin} a flow.
     */
    boolean mayPass(long nowNanos, PacketFlow flow, boolean mayBegin) {
        long mark = ofDestination(flow, flow.sourcePort());
        int now = second(nowNanos);
        if (begunHere.has(mark, now)) {
            begunHere.add(mark, now);
            return true;
        }
        if (mayBegin) {
            begunThere.add(mark, now);
        }
        return mayBegin;
    }

    /** Whether a packet of the host belongs to a flow that the peer began. */
    boolean isAnswer(long nowNanos, PacketFlow flow) {
        return begunThere.has(ofSource(flow, flow.destinationPort()), second(nowNanos));
    }

    /** Notes which end is the service, if a TCP segment opens or accepts a connection. */
    void connects(long nowNanos, PacketFlow flow) {
        if (flow.isSynAck()) {
            services.add(ofSource(flow, 0), second(nowNanos));
        } else if (flow.kind() == PacketFlow.Kind.TCP_OPENING) {
            services.remove(ofSource(flow, 0));
            if (looksLikeService(flow.sourcePort(), flow.destinationPort())) {
                lowClients.add(ofSource(flow, flow.destinationPort()), second(nowNanos));
            }
        }
    }

    /** Whether a TCP segment goes to the end that accepted the connection. */
    boolean isToService(long nowNanos, PacketFlow flow) {
        return services.has(ofDestination(flow, 0), second(nowNanos))
                || (looksLikeService(flow.destinationPort(), flow.sourcePort())
                        && !lowClients.has(ofDestination(flow, flow.sourcePort()), second(nowNanos)));
    }

    private static boolean looksLikeService(int port, int otherPort) {
        return port < CLIENT_PORT_MIN && otherPort >= CLIENT_PORT_MIN;
    }

    private long ofSource(PacketFlow flow, int otherPort) {
        return mark(flow.sourceHigh(), flow.sourceLow(), flow.sourcePort(), flow.destinationHigh(),
                flow.destinationLow(),
                otherPort, flow.protocol());
    }

    private long ofDestination(PacketFlow flow, int otherPort) {
        return mark(flow.destinationHigh(), flow.destinationLow(), flow.destinationPort(), flow.sourceHigh(),
                flow.sourceLow(), otherPort, flow.protocol());
    }

    private static int second(long nowNanos) {
        return (int) (nowNanos / SECOND_NANOS);
    }

    /** Hashes a flow. Never returns 0, which marks a free entry. */
    private long mark(long localHigh, long localLow, int localPort, long farHigh, long farLow, int farPort,
            int protocol) {
        long mark = mixed(first ^ localHigh, second ^ localLow);
        mark = mixed(mark ^ farHigh, second ^ farLow);
        mark = mixed(mark ^ ((long) localPort << Short.SIZE | farPort), second ^ protocol);
        return mark == 0 ? 1 : mark;
    }

    private static long mixed(long a, long b) {
        return a * b ^ Math.multiplyHigh(a, b);
    }

    /**
     * A set of flow hashes under a secret key, each with the second of its last packet. Four entries share one bucket.
     * In a full bucket, a new flow replaces the oldest one, which is added again with its next packet.
     */
    private static final class Marks {
        private static final int WAYS = 4;
        private static final int SETS = 1 << 11;

        private final AtomicLongArray flows = new AtomicLongArray(SETS * WAYS);
        private final AtomicIntegerArray seconds = new AtomicIntegerArray(SETS * WAYS);
        private final int keptSeconds;

        Marks(int keptSeconds) {
            this.keptSeconds = keptSeconds;
        }

        void remove(long mark) {
            for (int at = set(mark); at < set(mark) + WAYS; at++) {
                flows.compareAndSet(at, mark, 0);
            }
        }

        void add(long mark, int now) {
            int set = set(mark);
            int slot = set;
            for (int at = set; at < set + WAYS; at++) {
                if (flows.get(at) == mark) {
                    slot = at;
                    break;
                }
                boolean isFree = flows.get(at) == 0;
                if (isFree || now - seconds.get(at) > now - seconds.get(slot)) {
                    slot = at;
                }
            }
            if (seconds.get(slot) != now) {
                seconds.set(slot, now);
            }
            if (flows.get(slot) != mark) {
                flows.set(slot, mark);
            }
        }

        boolean has(long mark, int now) {
            int set = set(mark);
            for (int at = set; at < set + WAYS; at++) {
                if (flows.get(at) == mark) {
                    return now - seconds.get(at) <= keptSeconds;
                }
            }
            return false;
        }

        private static int set(long mark) {
            return ((int) (mark >>> Integer.SIZE) & (SETS - 1)) * WAYS;
        }
    }
}
