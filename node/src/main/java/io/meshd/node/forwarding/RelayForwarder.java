package io.meshd.node.forwarding;

import io.meshd.node.Counters;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.peers.RelayHop;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.RelayHeader;
import io.meshd.protocol.ip.Ecn;
import io.meshd.tunnel.DataPath;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives packets through relays, and forwards those of others if this node is a relay. Such packets have
 * an inner layer of encryption between the ends, and an outer one that the relay replaces. Part of one
 * thread's {@link PacketForwarder}.
 */
public final class RelayForwarder {
    /** Bytes by which a relay's frame reduces the size of inner packets: its header and the second encryption. */
    public static final int OVERHEAD_BYTES = RelayHeader.BYTES + DataPath.OVERHEAD_BYTES;

    private static final int DATAGRAM_BYTES_MAX = 65_507;

    private final DataPlane plane;
    private final DataPath path;
    private final Counters counters;
    /** Holds a message with room for a frame header before it. Must be neither the source nor the target buffer. */
    private final byte[] message = new byte[RelayHeader.BYTES + DATAGRAM_BYTES_MAX + DataPath.OVERHEAD_BYTES
            + DataPath.PADDING_BYTES];

    RelayForwarder(DataPlane plane, DataPath path, Counters counters) {
        this.plane = plane;
        this.path = path;
        this.counters = counters;
    }

    /**
     * Sends an inner packet of which at least one copy goes through a relay. Returns false without a session.
     *
     * @param isRepeated whether {@link PacketRepeater} sends it again
     */
    boolean outbound(long nowNanos, Neighbour owner, Endpoint to, @Nullable Endpoint standby, byte[] buffer, int offset,
            int length, int trafficClass, boolean isRepeated, OutboundSink sink) {
        int sealed = path.seal(nowNanos, owner.tunnel, buffer, offset, length, message, RelayHeader.BYTES,
                owner.tunnel.mtuBytes());
        if (sealed < 0) {
            return false;
        }
        if (isRepeated) {
            plane.repeater().add(nowNanos, owner, message, RelayHeader.BYTES, sealed, trafficClass);
        }
        boolean isRelayed = dispatch(nowNanos, owner, to, sealed, trafficClass, sink);
        if (standby != null) {
            isRelayed |= dispatch(nowNanos, owner, standby, sealed, trafficClass, sink);
        }
        // Counts one packet, even if several relays carry a copy.
        if (isRelayed) {
            counters.relayUsage.increment();
        }
        return true;
    }

    /** Sends one copy. Returns whether a relay carries it. */
    private boolean dispatch(long nowNanos, Neighbour owner, Endpoint to, int sealed, int trafficClass,
            OutboundSink sink) {
        return switch (to) {
            case Endpoint.Direct _ -> {
                Endpoint allowed = owner.tunnel.wayTo(to, sealed);
                if (allowed != null) {
                    System.arraycopy(message, RelayHeader.BYTES, sink.room(), sink.at(), sealed);
                    sink.sealed(allowed, null, sealed, trafficClass);
                }
                yield false;
            }
            case Endpoint.Relayed relayed -> wrap(nowNanos, owner.hop(relayed), sealed, trafficClass, sink);
        };
    }

    private boolean wrap(long nowNanos, @Nullable RelayHop hop, int sealed, int trafficClass, OutboundSink sink) {
        Endpoint at = hop == null ? null : hop.relay().tunnel.endpoint();
        int length = RelayHeader.BYTES + sealed;
        if (hop == null || !(at instanceof Endpoint.Direct) || length + DataPath.OVERHEAD_BYTES > DATAGRAM_BYTES_MAX) {
            counters.dropped(DropReason.NO_SESSION);
            return false;
        }
        Neighbour relay = hop.relay();
        RelayHeader.write(message, 0, false, hop.channel(), sealed);
        int wrapped = path.seal(nowNanos, relay.tunnel, message, 0, length, sink.room(), sink.at(),
                relay.tunnel.mtuBytes(), relay.opensPartial);
        if (wrapped < 0) {
            counters.dropped(DropReason.NO_SESSION);
            return false;
        }
        return send(relay, relay.packetsOut, at, wrapped, trafficClass, sink);
    }

    /**
     * Sends the encrypted datagram in the sink by a neighbour's own path, and by its standby path. Returns false if the
     * own path has not answered yet and has used up its bytes, and there is no standby path.
     */
    private boolean send(Neighbour to, LongAdder count, Endpoint at, int length, int trafficClass, OutboundSink sink) {
        Endpoint allowed = to.tunnel.wayTo(at, length);
        Endpoint standby = to.channelStandby;
        Endpoint first = allowed == null ? standby : allowed;
        if (first == null) {
            counters.dropped(DropReason.RATE_LIMITED);
            return false;
        }
        count.increment();
        plane.note(to);
        sink.sealed(first, allowed == null ? null : standby, length, trafficClass);
        return true;
    }

    /**
     * Handles a decrypted packet if it is a relay data frame of a known channel and arrived by a direct path from a
     * relay or an end of the channel. Returns false if the node thread must handle it.
     *
     * @param forwarder processes messages that are for this node
     */
    boolean inbound(long nowNanos, byte[] inner, int at, int padded, Peer sender, Endpoint from, int trafficClass,
            InboundSink sink, PacketForwarder forwarder) {
        int length = RelayHeader.messageLength(inner, at, padded);
        if (length < 0 || !(from instanceof Endpoint.Direct)) {
            return false;
        }
        int word = RelayHeader.wordAt(inner, at);
        RelayTable.Destination destination = plane.relays().find(sender, word);
        if (destination == null) {
            return false;
        }
        if (length > DATAGRAM_BYTES_MAX || !RelayHeader.isMessage(inner, at + RelayHeader.BYTES, length)) {
            counters.dropped(DropReason.MALFORMED);
            return true;
        }
        switch (destination) {
            case RelayTable.Onward onward ->
                forward(nowNanos, onward, inner, at, length, from, trafficClass, sink.onward());
            case RelayTable.Arrival arrival ->
                receive(nowNanos, arrival, inner, at, length, from, trafficClass, sink, forwarder);
        }
        return true;
    }

    private void forward(long nowNanos, RelayTable.Onward onward, byte[] inner, int at, int length, Endpoint from,
            int trafficClass, OutboundSink sink) {
        heard(onward.from(), from);
        Peer to = onward.to().tunnel;
        Endpoint endpoint = to.endpoint();
        if (!(endpoint instanceof Endpoint.Direct)) {
            counters.dropped(DropReason.NO_SESSION);
            return;
        }
        int frame = RelayHeader.BYTES + length;
        if (!plane.mayRelay(nowNanos, onward.channel(), frame)) {
            counters.dropped(DropReason.RATE_LIMITED);
            return;
        }
        RelayHeader.write(inner, at, true, onward.channel().channel(), length);
        int sealed = path.seal(nowNanos, to, inner, at, frame, sink.room(), sink.at(), to.mtuBytes(),
                onward.to().opensPartial);
        if (sealed < 0) {
            counters.dropped(DropReason.NO_SESSION);
            return;
        }
        onward.channel().used(nowNanos);
        // Passes on congestion marks from the first half of the path.
        if (send(onward.to(), onward.to().forwardedOut, endpoint, sealed, Ecn.outer(trafficClass), sink)) {
            onward.from().relayedBytes.add(length);
            counters.relayedForOthers.increment();
        }
    }

    private void receive(long nowNanos, RelayTable.Arrival arrival, byte[] inner, int at, int length, Endpoint from,
            int trafficClass, InboundSink sink, PacketForwarder forwarder) {
        heard(arrival.relay(), from);
        // The message must be copied first, because the decrypted packet is written where it is now.
        System.arraycopy(inner, at + RelayHeader.BYTES, message, 0, length);
        forwarder.arrived(nowNanos, message, 0, length, arrival, trafficClass, sink);
    }

    /** Sends a cookie reply through the relay that forwarded the handshake. */
    void answer(long nowNanos, RelayTable.Arrival arrival, byte[] reply, OutboundSink sink) {
        System.arraycopy(reply, 0, message, RelayHeader.BYTES, reply.length);
        boolean _ = wrap(nowNanos, arrival.far().hop(arrival.via()), reply.length, Tunnel.HANDSHAKE_TRAFFIC_CLASS,
                sink);
    }

    /** Counts a packet for the path to the neighbour: relayed data proves that this path works. */
    private void heard(Neighbour neighbour, Endpoint from) {
        neighbour.packetsIn.increment();
        neighbour.relayedIn.increment();
        neighbour.lastFrom = from;
        plane.note(neighbour);
    }
}
