package io.meshd.node.sessions;

import io.meshd.identity.Bytes;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.forwarding.InboundSink;
import io.meshd.node.forwarding.OutboundSink;
import io.meshd.node.forwarding.PacketForwarder;
import io.meshd.protocol.Endpoint;
import io.meshd.tunnel.DataPath;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Processes single packets on the node thread: for the simulator, and for packets that were reassembled from fragments.
 * Inputs for the node itself wait in its outbox.
 */
public final class SlowPath implements OutboundSink, InboundSink {
    private static final int LARGEST = 65_535;

    private final PacketForwarder forwarder;
    private final NodeOutbox outbox;
    private final NodeEnvironment environment;
    private final LongSupplier nowNanos;
    private final byte[] room = new byte[LARGEST + DataPath.OVERHEAD_BYTES + DataPath.PADDING_BYTES];

    private final @Nullable SlowPath onward;

    public SlowPath(PacketForwarder forwarder, NodeOutbox outbox, NodeEnvironment environment, LongSupplier nowNanos) {
        this(forwarder, outbox, environment, nowNanos,
                new SlowPath(forwarder, outbox, environment, nowNanos, null));
    }

    private SlowPath(PacketForwarder forwarder, NodeOutbox outbox, NodeEnvironment environment, LongSupplier nowNanos,
            @Nullable SlowPath onward) {
        this.forwarder = forwarder;
        this.outbox = outbox;
        this.environment = environment;
        this.nowNanos = nowNanos;
        this.onward = onward;
    }

    /** Handles a datagram from the network. */
    public void inbound(byte[] datagram, Endpoint.Direct from, int trafficClass) {
        forwarder.inbound(nowNanos.getAsLong(), datagram, 0, datagram.length, from, trafficClass, this);
    }

    /** Handles an inner packet from the host. */
    public void outbound(byte[] packet) {
        forwarder.outbound(nowNanos.getAsLong(), packet, 0, packet.length, this);
        sendDue();
    }

    /** Sends the packets that were held back because their path was saturated. */
    public void sendDue() {
        forwarder.sendDue(nowNanos.getAsLong(), this);
    }

    public long nextDeadlineNanos() {
        return forwarder.nextDeadlineNanos();
    }

    /** Forwards relay data, or handles it if it is for this node. Returns false if the channel is unknown. */
    boolean relayed(byte[] packet, Peer from, Endpoint via) {
        return forwarder.relayed(nowNanos.getAsLong(), packet, 0, packet.length, from, via, 0, this);
    }

    @Override
    public byte[] room() {
        return room;
    }

    @Override
    public int at() {
        return 0;
    }

    @Override
    public void sealed(Endpoint to, @Nullable Endpoint standby, int length, int trafficClass) {
        transmit(to, length, trafficClass);
        if (standby != null) {
            transmit(standby, length, trafficClass);
        }
    }

    private void transmit(Endpoint to, int length, int trafficClass) {
        if (to instanceof Endpoint.Direct direct) {
            environment.transmit(direct, Arrays.copyOf(room, length), trafficClass);
        }
    }

    @Override
    public void stage(Peer to, byte[] packet) {
        outbox.add(new Effect.Stage(to, Bytes.copyOf(packet)));
    }

    @Override
    public void divide(Peer to, byte[] packet) {
        outbox.add(new Effect.Divide(to, Bytes.copyOf(packet)));
    }

    @Override
    public OutboundSink onward() {
        return onward == null ? this : onward;
    }

    @Override
    public void answer(byte[] packet) {
        environment.deliver(packet);
    }

    @Override
    public void opened(int length) {
        environment.deliver(Arrays.copyOf(room, length));
    }

    @Override
    public boolean frames(Peer from, Endpoint via, byte[] packet) {
        outbox.add(new Effect.TakeFrames(nowNanos.getAsLong(), from, via, Bytes.copyOf(packet)));
        return true;
    }

    // Handshakes never queue here.
    @Override
    public boolean isUnderLoad() {
        return false;
    }

    @Override
    public void cookieReply(Endpoint to, byte[] reply) {
        if (to instanceof Endpoint.Direct direct) {
            environment.transmit(direct, reply, Tunnel.HANDSHAKE_TRAFFIC_CLASS);
        }
    }

    @Override
    public boolean handshake(byte[] datagram, Endpoint from) {
        outbox.add(new Effect.TakeHandshake(Bytes.copyOf(datagram), from));
        return true;
    }

    @Override
    public boolean plain(byte[] datagram, Endpoint from) {
        outbox.add(new Effect.TakePlain(Bytes.copyOf(datagram), from));
        return true;
    }

    /** Handles an IP packet that was reassembled from fragments. */
    public void takeWhole(byte[] packet, Peer from, Endpoint via) {
        System.arraycopy(packet, 0, room, 0, packet.length);
        forwarder.accept(nowNanos.getAsLong(), room, 0, packet.length, from, via, 0, this);
    }
}
