package io.meshd.node.order;

import io.meshd.protocol.ip.TcpSegment;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Holds TCP segments of one peer back while earlier segments of their connections may still come.
 *
 * <p>Everything else passes at once: other protocols, segments without a gap before them, and small ones, because keys
 * and short answers come alone.
 */
final class ReorderBuffer {
    /** Smallest packet that is held back, unless a larger one of its connection is. */
    static final int HELD_BYTES_MIN = 576;
    /** More than {@link MissingMessages#WINDOW} packets of the usual size. */
    static final int HELD_BYTES_MAX = 2 << 20;

    /** More connections than carry bulk data at the same time. The order of further ones is not restored. */
    private static final int FLOWS_MAX = 256;

    private final ReorderDelay delay = new ReorderDelay();
    private final TcpSegment segment = new TcpSegment();
    private final Map<Long, TcpFlow> flows = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, TcpFlow> eldest) {
            return size() > FLOWS_MAX;
        }
    };
    /** The flows that hold packets, also those that are no longer in the map. */
    private final List<TcpFlow> holding = new ArrayList<>();
    /** The held packets in the order of their arrival, with some that are already delivered. */
    private final Deque<HeldPacket> byAge = new ArrayDeque<>();
    /** Messages of the session that began last. */
    private MissingMessages current;
    /** Messages of the session before, which may still arrive. */
    private MissingMessages former;
    /** The session and counter of the last message. */
    private MissingMessages session;
    private long counter;
    private int heldBytes;

    /** Begins with a message that has just arrived. */
    ReorderBuffer(int session, long counter) {
        this.current = new MissingMessages(delay, session, 0, counter);
        this.former = current;
        this.session = current;
        this.counter = counter;
    }

    /** Notes a message of the peer, whatever it contains. */
    void arrived(long nowNanos, int index, long count) {
        counter = count;
        if (index == current.session) {
            session = current;
        } else if (index == former.session) {
            session = former;
        } else {
            former.giveUpAll();
            former = current;
            current = new MissingMessages(delay, index, former.number + 1, count);
            session = current;
            return;
        }
        session.arrived(nowNanos, count);
    }

    /** Takes a copy of the packet in the last message if it must wait; returns false if it must be delivered now. */
    boolean hold(long nowNanos, byte[] buffer, int offset, int length) {
        if (!delay.pays() && holding.isEmpty()) {
            flows.clear();
            return false;
        }
        if (!segment.read(buffer, offset, length) || segment.length() == 0) {
            return false;
        }
        int sequence = segment.sequence();
        int end = sequence + segment.length();
        TcpFlow flow = flows.get(segment.flow());
        if (flow == null || segment.begins()) {
            flows.put(segment.flow(), new TcpFlow(end));
            return false;
        }
        HeldPacket packet = new HeldPacket(flow, session, counter, sequence, end, nowNanos);
        if (!flow.isHolding() && length < HELD_BYTES_MIN) {
            flow.delivered(packet);
            return false;
        }
        if (!flow.mustWait(packet)) {
            return false;
        }
        if (!flow.isHolding()) {
            holding.add(flow);
        }
        byte[] content = new byte[length];
        System.arraycopy(buffer, offset, content, 0, length);
        packet.keep(content);
        flow.hold(packet);
        byAge.add(packet);
        heldBytes += length;
        if (heldBytes > HELD_BYTES_MAX) {
            giveUpAll();
        }
        return true;
    }

    /** Waits for nothing any more: {@link #poll} then returns all packets. */
    void giveUpAll() {
        current.giveUpAll();
        former.giveUpAll();
    }

    /** Returns the next packet that need not wait any more, or null. */
    byte @Nullable [] poll(long nowNanos) {
        if (holding.isEmpty()) {
            return null;
        }
        current.giveUp(nowNanos);
        former.giveUp(nowNanos);
        HeldPacket packet = pollFlows();
        if (packet == null) {
            packet = pollOverdue(nowNanos);
        }
        if (packet == null) {
            return null;
        }
        if (!packet.flow.isHolding()) {
            holding.remove(packet.flow);
        }
        byte[] content = packet.take();
        heldBytes -= content == null ? 0 : content.length;
        return content;
    }

    private @Nullable HeldPacket pollFlows() {
        for (TcpFlow flow : holding) {
            HeldPacket packet = flow.poll();
            if (packet != null) {
                return packet;
            }
        }
        return null;
    }

    /** Removes and returns a packet after the longest wait. */
    private @Nullable HeldPacket pollOverdue(long nowNanos) {
        HeldPacket oldest = oldest();
        if (oldest == null || nowNanos - oldest.arrivedNanos < delay.holdNanosMax()) {
            return null;
        }
        oldest.session.giveUpOvertakenBefore(oldest.counter);
        HeldPacket packet = pollFlows();
        if (packet == null) {
            // It came much earlier than its neighbours, which need not lose their order for it.
            packet = oldest;
            packet.flow.remove(packet);
        }
        return packet;
    }

    private @Nullable HeldPacket oldest() {
        HeldPacket oldest = byAge.peek();
        while (oldest != null && oldest.isTaken()) {
            byAge.remove();
            oldest = byAge.peek();
        }
        return oldest;
    }

    boolean isHolding() {
        return !holding.isEmpty();
    }

    int heldBytes() {
        return heldBytes;
    }

    /** When {@link #poll} returns a packet if no message arrives until then. */
    long nextDeadlineNanos() {
        HeldPacket oldest = oldest();
        return oldest == null
                ? Deadlines.NEVER
                : Deadlines.earliest(oldest.arrivedNanos + delay.holdNanosMax(), current.nextDeadlineNanos(),
                        former.nextDeadlineNanos());
    }
}
