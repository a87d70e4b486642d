package io.meshd.node.shaping;

import io.meshd.protocol.ip.Ecn;
import io.meshd.protocol.ip.IpPacket;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The packets that wait for one line. Flows take turns, and those without a backlog go first: FQ-CoDel, RFC 8290. */
final class FlowQueues {
    private static final int FLOWS = 1_024;
    private static final int QUANTUM_BYTES = 1_500;
    private static final int SHORT_PACKETS = 4;
    /** Bounds the wait of a flow that ignores drops and marks. */
    private static final long WAIT_NANOS_MAX = 2_000_000_000L;
    /** The search for the longest flow is made once for so many drops (RFC 8290 section 4.1). */
    private static final int OVERFLOW_PACKETS = 64;

    private static final class Flow {
        final ArrayDeque<QueuedPacket> packets = new ArrayDeque<>();
        final CoDel codel = new CoDel();
        int deficit;
        boolean isListed;
    }

    private final Line line;
    private final Consumer<QueuedPacket> discard;
    private final @Nullable Flow[] flows = new Flow[FLOWS];
    private final ArrayDeque<Flow> newFlows = new ArrayDeque<>();
    private final ArrayDeque<Flow> oldFlows = new ArrayDeque<>();
    private int size;

    FlowQueues(Line line, Consumer<QueuedPacket> discard) {
        this.line = line;
        this.discard = discard;
    }

    int size() {
        return size;
    }

    void add(int flowHash, QueuedPacket packet) {
        int index = Math.floorMod(flowHash, FLOWS);
        Flow flow = flows[index];
        if (flow == null) {
            flow = new Flow();
            flows[index] = flow;
        }
        flow.packets.add(packet);
        size++;
        if (!flow.isListed) {
            flow.isListed = true;
            flow.deficit = QUANTUM_BYTES;
            newFlows.add(flow);
        }
    }

    /** Removes the next packet to send, or returns null. Nothing is dropped without a limit. */
    @Nullable
    QueuedPacket poll(long nowNanos, @Nullable SendLimit limit) {
        while (!newFlows.isEmpty() || !oldFlows.isEmpty()) {
            boolean isNew = !newFlows.isEmpty();
            ArrayDeque<Flow> turns = isNew ? newFlows : oldFlows;
            Flow flow = turns.getFirst();
            if (flow.deficit <= 0) {
                flow.deficit += QUANTUM_BYTES;
                oldFlows.add(turns.removeFirst());
            } else if (flow.packets.isEmpty()) {
                turns.removeFirst();
                // Otherwise a flow could be new with each packet, and starve the old ones.
                flow.isListed = isNew;
                if (isNew) {
                    oldFlows.add(flow);
                }
            } else {
                QueuedPacket packet = take(flow);
                if (limit == null || passes(nowNanos, flow, packet, limit)) {
                    flow.deficit -= packet.length + Line.OVERHEAD_BYTES;
                    return packet;
                }
                drop(packet);
            }
        }
        return null;
    }

    private boolean passes(long nowNanos, Flow flow, QueuedPacket packet, SendLimit limit) {
        long waitedNanos = nowNanos - packet.queuedNanos;
        if (waitedNanos > WAIT_NANOS_MAX) {
            return false;
        }
        if (!flow.codel.drops(nowNanos, waitedNanos, flow.packets.size() < SHORT_PACKETS, limit)) {
            return true;
        }
        if (IpPacket.ecn(packet.bytes, 0) == Ecn.NOT_ECT) {
            return false;
        }
        IpPacket.setEcn(packet.bytes, 0, Ecn.CE);
        line.marked.increment();
        return true;
    }

    /** Drops the oldest packets of the longest flow, at most half of them. There must be one. */
    void shorten() {
        Flow longest = Stream.concat(oldFlows.stream(), newFlows.stream())
                .max(Comparator.comparingInt(flow -> flow.packets.size())).orElseThrow();
        for (int left = Math.clamp(longest.packets.size() / 2, 1, OVERFLOW_PACKETS); left > 0; left--) {
            drop(take(longest));
        }
    }

    private QueuedPacket take(Flow flow) {
        size--;
        return flow.packets.removeFirst();
    }

    private void drop(QueuedPacket packet) {
        line.dropped.increment();
        discard.accept(packet);
    }
}
