package io.meshd.node.sim;

import io.meshd.daemon.core.Inbox;
import io.meshd.node.forwarding.InboundSink;
import io.meshd.node.forwarding.OutboundSink;
import io.meshd.protocol.Endpoint;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The reader thread of a {@link SimulatedDaemon}: decrypts, forwards as a relay, and fills the inbox. */
final class SimulatedReader implements InboundSink {

    private static final int ROOM_BYTES = 66_000;

    private final SimulatedHost host;
    private final Inbox inbox;
    private final byte[] room = new byte[ROOM_BYTES];
    private final OutboundSink onward = new Onward();

    /** When the present datagram reached the host. */
    long arrivedNanos;

    SimulatedReader(SimulatedHost host, Inbox inbox) {
        this.host = host;
        this.inbox = inbox;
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
    public void opened(int length) {
        host.deliver(Arrays.copyOf(room, length));
    }

    @Override
    public boolean frames(Peer from, Endpoint via, byte[] packet) {
        long sinceNanos = arrivedNanos;
        return inbox.offerFrames(from.key(), packet.length,
                (node, now) -> node.frames(now, sinceNanos, from, via, packet));
    }

    @Override
    public boolean isUnderLoad() {
        return inbox.isUnderLoad();
    }

    @Override
    public void cookieReply(Endpoint to, byte[] reply) {
        transmit(to, reply, Tunnel.HANDSHAKE_TRAFFIC_CLASS);
    }

    @Override
    public boolean handshake(byte[] datagram, Endpoint from) {
        return inbox.offerHandshake((node, now) -> node.handshake(now, datagram, from));
    }

    @Override
    public OutboundSink onward() {
        return onward;
    }

    @Override
    public boolean plain(byte[] datagram, Endpoint from) {
        return inbox.offerStun((node, now) -> node.plain(now, datagram, from));
    }

    private void transmit(@Nullable Endpoint to, byte[] datagram, int trafficClass) {
        if (to instanceof Endpoint.Direct direct) {
            host.transmit(direct, datagram, trafficClass);
        }
    }

    private final class Onward implements OutboundSink {
        private final byte[] sealed = new byte[ROOM_BYTES];

        @Override
        public byte[] room() {
            return sealed;
        }

        @Override
        public int at() {
            return 0;
        }

        @Override
        public void sealed(Endpoint to, @Nullable Endpoint standby, int length, int trafficClass) {
            byte[] datagram = Arrays.copyOf(sealed, length);
            transmit(to, datagram, trafficClass);
            transmit(standby, datagram, trafficClass);
        }

        @Override
        public void stage(Peer to, byte[] packet) {
            inbox.offerPacket((node, now) -> node.stage(now, to, packet));
        }

        @Override
        public void divide(Peer to, byte[] packet) {
            inbox.offerPacket((node, now) -> node.divide(now, to, packet));
        }

        @Override
        public void answer(byte[] packet) {
            host.deliver(packet);
        }
    }
}
