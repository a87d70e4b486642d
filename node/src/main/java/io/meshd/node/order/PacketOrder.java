package io.meshd.node.order;

import io.meshd.protocol.time.Deadlines;
import io.meshd.tunnel.Peer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the TCP segments of peers in the order in which they were sent, if the path reorders packets.
 *
 * <p>TCP takes a gap for a loss and sends more slowly, and only consecutive segments can be joined. The counters of the
 * data messages tell what is missing. Gaps remain when the missing packet does not come in time, so TCP learns of every
 * loss. A packet is held for at most {@link ReorderDelay#NANOS_MAX}.
 *
 * <p>Belongs to one thread that receives datagrams. For each message call {@link #arrived}, then {@link #hold} if it
 * contains a packet for the host. After some messages, and at the deadline, call {@link #poll} until it returns null.
 */
public final class PacketOrder {
    /** Each takes up to 40 KiB. The order is restored for the peers that sent last. */
    private static final int PEERS_MAX = 128;
    /** For all peers together, on each of the few threads that receive. */
    private static final int HELD_BYTES_MAX = 2 * ReorderBuffer.HELD_BYTES_MAX;

    private final Map<Peer, ReorderBuffer> buffers = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Peer, ReorderBuffer> eldest) {
            return size() > PEERS_MAX;
        }
    };
    /** The buffers that hold packets, also those that are no longer in the map. */
    private final List<ReorderBuffer> holding = new ArrayList<>();
    private @Nullable Peer peer;
    private @Nullable ReorderBuffer buffer;
    private int session;
    private long counter;

    /**
     * Notes an authentic message that has not arrived before, whatever it contains.
     *
     * @param index the receiver index of its session
     */
    @SuppressWarnings("ReferenceEquality")
    public void arrived(long nowNanos, Peer from, int index, long count) {
        if (from != peer) {
            peer = from;
            buffer = buffers.get(from);
        }
        session = index;
        counter = count;
        ReorderBuffer known = buffer;
        if (known != null) {
            known.arrived(nowNanos, index, count);
        }
    }

    /**
     * Takes a copy of the packet in the last message if earlier ones are missing and may still come.
     *
     * @return false if the packet must be delivered now
     */
    public boolean hold(long nowNanos, byte[] packet, int offset, int length) {
        ReorderBuffer known = buffer;
        if (known == null) {
            Peer from = peer;
            if (from != null && length >= ReorderBuffer.HELD_BYTES_MIN) {
                buffer = new ReorderBuffer(session, counter);
                buffers.put(from, buffer);
            }
            return false;
        }
        boolean wasHolding = known.isHolding();
        if (!known.hold(nowNanos, packet, offset, length)) {
            return false;
        }
        if (!wasHolding) {
            holding.add(known);
        }
        if (holding.size() > 1 && holding.stream().mapToInt(ReorderBuffer::heldBytes).sum() > HELD_BYTES_MAX) {
            known.giveUpAll();
        }
        return true;
    }

    /** Returns the next held packet that must be delivered now, or null. */
    public byte @Nullable [] poll(long nowNanos) {
        for (int i = holding.size() - 1; i >= 0; i--) {
            ReorderBuffer next = holding.get(i);
            byte[] packet = next.poll(nowNanos);
            if (!next.isHolding()) {
                holding.remove(i);
            }
            if (packet != null) {
                return packet;
            }
        }
        return null;
    }

    /** When {@link #poll} returns a packet if no message arrives until then. */
    public long nextDeadlineNanos() {
        long next = Deadlines.NEVER;
        for (ReorderBuffer held : holding) {
            next = Deadlines.earlier(next, held.nextDeadlineNanos());
        }
        return next;
    }
}
