package io.meshd.node.forwarding;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.Frame;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.ip.PacketFlow;
import io.meshd.protocol.time.Deadlines;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;

/**
 * Keeps the SYNs for peers that are being woken, and sends them when the peer is there. Linux sends its last copy after
 * about a minute, but waits another minute for the answer. Node thread.
 */
public final class WaitingConnections {

    private static final int CONNECTIONS_MAX = 64;
    private static final long WAIT_NANOS = 70_000_000_000L;
    /** A peer that has just started may not know the way back yet. TCP ignores the copies that it does not need. */
    private static final int COPIES = 8;
    private static final long COPY_NANOS = 1_000_000_000L;

    private final DataPlane plane;
    private final NodeEnvironment environment;
    private final SequencedMap<Connection, Waiting> waiting = new LinkedHashMap<>();
    private long nextNanos;

    private record Connection(Frame.WakeAsked call, int sourcePort) {}

    private record Waiting(Bytes packet, long sinceNanos, int copies) {}

    public WaitingConnections(DataPlane plane, NodeEnvironment environment) {
        this.plane = plane;
        this.environment = environment;
    }

    /** Returns whether this packet waits here. */
    public boolean hold(long nowNanos, byte[] packet) {
        Neighbour sleeper = IpPacket.check(packet, 0, packet.length) < 0
                ? null
                : plane.forwarding().sleeper(packet, 0, packet.length);
        PublicKey key = sleeper == null ? null : sleeper.key();
        if (key == null) {
            return false;
        }
        PacketFlow flow = new PacketFlow();
        flow.read(packet, 0, packet.length);
        Frame.WakeAsked call = new Frame.WakeAsked(key, IpPacket.source(packet, 0), IpPacket.destination(packet, 0),
                Math.max(1, flow.destinationPort()));
        nextNanos = waiting.isEmpty() ? nowNanos + COPY_NANOS : nextNanos;
        waiting.putLast(new Connection(call, flow.sourcePort()), new Waiting(Bytes.copyOf(packet), nowNanos, 0));
        if (waiting.size() > CONNECTIONS_MAX) {
            waiting.pollFirstEntry();
        }
        environment.called(call);
        return true;
    }

    /** Ends connections as for any other host that is off. */
    public void refuse(long nowNanos, Frame.WakeAsked call) {
        waiting.entrySet().stream().filter(one -> one.getKey().call.equals(call))
                .map(one -> one.getValue().packet.toArray())
                .map(packet -> plane.unreachable(nowNanos, packet, 0, packet.length)).filter(Objects::nonNull)
                .forEach(environment::deliver);
        waiting.keySet().removeIf(connection -> connection.call.equals(call));
    }

    /** Returns the packets to send now. */
    public List<byte[]> handleTimeout(long nowNanos) {
        if (!Deadlines.isDue(nextDeadlineNanos(), nowNanos)) {
            return List.of();
        }
        nextNanos = nowNanos + COPY_NANOS;
        waiting.values().removeIf(one -> nowNanos - one.sinceNanos > WAIT_NANOS || one.copies == COPIES);
        List<byte[]> routable = new ArrayList<>();
        for (Map.Entry<Connection, Waiting> entry : waiting.entrySet()) {
            Waiting one = entry.getValue();
            byte[] packet = one.packet.toArray();
            if (plane.forwarding().reachable().destinationOwner(packet, 0) != null) {
                routable.add(packet);
                entry.setValue(new Waiting(one.packet, one.sinceNanos, one.copies + 1));
            }
        }
        return List.copyOf(routable);
    }

    public long nextDeadlineNanos() {
        return waiting.isEmpty() ? Deadlines.NEVER : nextNanos;
    }
}
