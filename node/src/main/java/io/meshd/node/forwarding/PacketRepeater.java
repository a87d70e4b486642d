package io.meshd.node.forwarding;

import io.meshd.node.Counters;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.peers.RepeatBudget;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Sends small packets again on paths that lose some.
 *
 * <p>The copy is the same encrypted datagram, so the receiver's replay window drops whichever arrives second. Reader
 * threads add packets, within the {@link RepeatBudget}, and the node thread sends them.
 */
public final class PacketRepeater {
    /** Time from the packet to its first copy, which replaces single lost packets. */
    static final long FIRST_NANOS = 2_000_000L;
    /** Time from the packet to its second copy, for faults of a radio link that last some milliseconds. */
    static final long SECOND_NANOS = 15_000_000L;

    private final Counters counters;
    private final Queue<Packet> added = new ConcurrentLinkedQueue<>();
    private final ArrayDeque<Packet> first = new ArrayDeque<>();
    private final ArrayDeque<Packet> second = new ArrayDeque<>();
    private volatile boolean isEnabled = true;

    /** An encrypted packet that was sent at this time. */
    private static final class Packet {
        final Neighbour to;
        final byte[] datagram;
        final int trafficClass;
        final long sentNanos;

        Packet(Neighbour to, byte[] datagram, int trafficClass, long sentNanos) {
            this.to = to;
            this.datagram = datagram;
            this.trafficClass = trafficClass;
            this.sentNanos = sentNanos;
        }
    }

    PacketRepeater(Counters counters) {
        this.counters = counters;
    }

    public void enable(boolean isOn) {
        isEnabled = isOn;
    }

    /** Adds an encrypted packet that is being sent now, if the budget allows a copy. Any thread. */
    void add(long nowNanos, Neighbour to, byte[] buffer, int offset, int length, int trafficClass) {
        if (isEnabled && to.repeatBudget.take(nowNanos, to.tunnel.bytesSent(), length, 0)) {
            added.add(new Packet(to, Arrays.copyOfRange(buffer, offset, offset + length), trafficClass, nowNanos));
        }
    }

    /** Whether the node thread must call {@link #send}. Any thread. */
    boolean hasAdded() {
        return !added.isEmpty();
    }

    /** Sends the copies that are due. Node thread. */
    public void send(long nowNanos, Outbox outbox) {
        for (Packet packet = added.poll(); packet != null; packet = added.poll()) {
            first.add(packet);
        }
        for (Packet packet = due(first, FIRST_NANOS, nowNanos); packet != null; packet = due(first, FIRST_NANOS,
                nowNanos)) {
            send(nowNanos, packet, true, outbox);
            second.add(packet);
        }
        for (Packet packet = due(second, SECOND_NANOS, nowNanos); packet != null; packet = due(second, SECOND_NANOS,
                nowNanos)) {
            Neighbour to = packet.to;
            if (to.repeatBudget.take(nowNanos, to.tunnel.bytesSent(), packet.datagram.length,
                    RepeatBudget.BYTES_MAX / 2)) {
                send(nowNanos, packet, false, outbox);
            }
        }
    }

    private static @Nullable Packet due(ArrayDeque<Packet> packets, long afterNanos, long nowNanos) {
        Packet next = packets.peek();
        return next != null && nowNanos - next.sentNanos >= afterNanos ? packets.poll() : null;
    }

    private void send(long nowNanos, Packet packet, boolean isFirst, Outbox outbox) {
        Neighbour to = packet.to;
        Endpoint other = isFirst && to.paths != null ? to.paths.alternative(nowNanos) : null;
        Endpoint at = other == null ? to.chosen() : other;
        // After a change of the session, the datagram may no longer be sent.
        Endpoint allowed = at != null && isEnabled && to.tunnel.isOfPresentSession(packet.datagram, nowNanos)
                ? to.wayTo(at, packet.datagram.length)
                : null;
        if (allowed != null) {
            outbox.transmit(allowed, packet.datagram, packet.trafficClass);
            counters.packetsRepeated.increment();
        }
    }

    /** Returns when to call {@link #send} again, if nothing is added. Node thread. */
    public long nextDeadlineNanos() {
        Packet one = first.peek();
        Packet two = second.peek();
        return Deadlines.earlier(one == null ? Deadlines.NEVER : one.sentNanos + FIRST_NANOS,
                two == null ? Deadlines.NEVER : two.sentNanos + SECOND_NANOS);
    }
}
