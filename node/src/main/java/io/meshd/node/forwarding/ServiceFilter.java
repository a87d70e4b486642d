package io.meshd.node.forwarding;

import io.meshd.identity.ServiceRules;
import io.meshd.protocol.ip.IcmpPackets;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.ip.PacketFlow;
import io.meshd.protocol.ip.TcpReset;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a packet from a peer may pass the {@link ServiceRules}, which limit what peers may begin. Belongs to
 * one thread.
 *
 * <p>For TCP only the first segment of a connection is checked, so rules may change while it lasts. For other
 * protocols, {@link FlowTable} notes who sent first, to tell answers from new flows. This also happens without rules,
 * because some may be added later.
 */
final class ServiceFilter {
    private final FlowTable flows;
    private final PacketFlow flow = new PacketFlow();

    ServiceFilter(FlowTable flows) {
        this.flows = flows;
    }

    /** Notes that the host sends this packet, so that the peer may answer it. */
    void sent(long nowNanos, byte[] buffer, int offset, int length) {
        if (IpPacket.protocol(buffer, offset) != IpPacket.TCP
                && flow.read(buffer, offset, length) != PacketFlow.Kind.CONTINUATION) {
            flows.sent(nowNanos, flow);
        }
    }

    /** Returns whether a packet of a peer with these rules may pass. Null means that there are none. */
    boolean accepts(long nowNanos, @Nullable ServiceRules rules, byte[] buffer, int offset, int length) {
        if (rules == null && IpPacket.protocol(buffer, offset) == IpPacket.TCP) {
            return true;
        }
        return switch (flow.read(buffer, offset, length)) {
            case CONTINUATION -> true;
            case CUT_SHORT -> rules == null;
            case TCP_OPENING -> mayBegin(rules);
            case UDP, ICMP_QUERY, OTHER -> flows.mayPass(nowNanos, flow, mayBegin(rules));
        };
    }

    /** Reads a packet that is refused for another reason, for {@link #refusal}. */
    void read(byte[] buffer, int offset, int length) {
        flow.read(buffer, offset, length);
    }

    private boolean mayBegin(@Nullable ServiceRules rules) {
        return rules == null || rules.allows(protocol(), flow.destinationPort());
    }

    private ServiceRules.Protocol protocol() {
        return switch (flow.kind()) {
            case TCP_OPENING -> ServiceRules.Protocol.TCP;
            case UDP -> ServiceRules.Protocol.UDP;
            case ICMP_QUERY -> ServiceRules.Protocol.ICMP;
            case OTHER, CONTINUATION, CUT_SHORT -> ServiceRules.Protocol.ALL;
        };
    }

    /** Returns what the packet that was read last is for, as rules name it, such as {@code tcp/8080} or {@code icmp}. */
    String service() {
        int port = flow.kind() == PacketFlow.Kind.ICMP_QUERY ? 0 : flow.destinationPort();
        return port == 0 ? protocol().toString() : protocol() + "/" + port;
    }

    /**
     * Returns an answer that makes the program that sent the packet fail at once, as if nothing listened there. Null
     * when none is needed.
     */
    byte @Nullable [] refusal(byte[] buffer, int offset, int length) {
        return switch (flow.kind()) {
            case TCP_OPENING -> TcpReset.answer(buffer, offset, length);
            case UDP -> unreachable(IcmpPackets.Unreachable.PORT, buffer, offset, length);
            case ICMP_QUERY, OTHER -> unreachable(IcmpPackets.Unreachable.PROHIBITED, buffer, offset, length);
            case CONTINUATION, CUT_SHORT -> null;
        };
    }

    private static byte @Nullable [] unreachable(IcmpPackets.Unreachable reason, byte[] buffer, int offset,
            int length) {
        return IcmpPackets.unreachable(reason, buffer, offset, length, IpPacket.destination(buffer, offset));
    }

    /**
     * Remembers recent UDP and ICMP flows and whether this host or a peer began them, so that answers to this host can be
     * told from flows that peers begin. Any thread may use it; it allocates nothing.
     *
     * <p>A flow that a peer began remains the peer's while the host answers. If the host's answers counted as a new flow,
     * the peer could continue after a changed rule forbids it.
     */
    static final class FlowTable {
        private static final long SECOND_NANOS = 1_000_000_000L;

        private final Marks begunHere = new Marks();
        private final Marks begunThere = new Marks();
        private final long first;
        private final long second;

        FlowTable(RandomGenerator random) {
            this.first = random.nextLong();
            this.second = random.nextLong() | 1;
        }

        /** Notes that the host sends a packet of this flow. */
        void sent(long nowNanos, PacketFlow flow) {
            long mark = mark(flow.sourceHigh(), flow.sourceLow(), flow.sourcePort(), flow.destinationHigh(),
                    flow.destinationLow(), flow.destinationPort(), flow.protocol());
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
            long mark = mark(flow.destinationHigh(), flow.destinationLow(), flow.destinationPort(), flow.sourceHigh(),
                    flow.sourceLow(), flow.sourcePort(), flow.protocol());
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
            /** RFC 4787 section 4.3 recommends five minutes or more. */
            private static final int KEPT_SECONDS = 300;

            private final AtomicLongArray flows = new AtomicLongArray(SETS * WAYS);
            private final AtomicIntegerArray seconds = new AtomicIntegerArray(SETS * WAYS);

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
                        return now - seconds.get(at) <= KEPT_SECONDS;
                    }
                }
                return false;
            }

            private static int set(long mark) {
                return ((int) (mark >>> Integer.SIZE) & (SETS - 1)) * WAYS;
            }
        }
    }
}
