package io.meshd.daemon.packets;

import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.Inbox;
import io.meshd.netio.BootClock;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.node.forwarding.InboundSink;
import io.meshd.node.forwarding.OutboundSink;
import io.meshd.node.forwarding.PacketForwarder;
import io.meshd.protocol.Endpoint;
import io.meshd.tunnel.Peer;
import java.io.IOException;

/** Handles datagrams that came over TCP, as {@link InboundBatch} does with those of UDP. Used by one thread only. */
final class StreamInbound implements InboundSink {
    private static final int LARGEST_BYTES = 65_536;

    private final PacketForwarder forwarder;
    private final Inbox inbox;
    private final DatagramStreams streams;
    private final OutboundBatch onward;
    private final InterfaceWriter writer;
    private final BootClock clock;
    private final Faults faults;
    private final byte[] room = new byte[2 * LARGEST_BYTES];
    private final PacketBatch packets = PacketBatch.view(1);

    StreamInbound(PacketForwarder forwarder, Inbox inbox, DatagramStreams streams, OutboundBatch onward,
            InterfaceWriter writer, BootClock clock, Faults faults) {
        this.forwarder = forwarder;
        this.inbox = inbox;
        this.streams = streams;
        this.onward = onward;
        this.writer = writer;
        this.clock = clock;
        this.faults = faults;
    }

    /** Returns whether the datagram was data of a peer, authentic and new. */
    boolean take(byte[] buffer, int offset, int length, Endpoint.Direct from) {
        boolean isAuthentic = false;
        long now = clock.bootNanos();
        onward.begin(now);
        packets.borrow(room);
        try {
            isAuthentic = forwarder.inbound(now, buffer, offset, length, from, 0, this);
            if (!packets.isEmpty()) {
                writer.write(packets);
            }
        } catch (IOException e) {
            // The interface is gone, and its reader replaces it.
            packets.borrow(room);
        } catch (RuntimeException | Error e) {
            // Only this datagram is lost.
            faults.caught("a datagram was handled", e);
        }
        onward.flush();
        return isAuthentic;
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
        boolean _ = packets.add(0, length);
    }

    @Override
    public boolean frames(Peer from, Endpoint via, byte[] packet) {
        long arrivedNanos = clock.bootNanos();
        return inbox.offerFrames(from.key(), packet.length,
                (node, now) -> node.frames(now, arrivedNanos, from, via, packet));
    }

    @Override
    public boolean isUnderLoad() {
        return inbox.isUnderLoad();
    }

    @Override
    public void cookieReply(Endpoint to, byte[] reply) {
        if (to instanceof Endpoint.Direct direct) {
            streams.sendCookie(direct.socket(), reply);
        }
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
        // An answer would contain the address of the TCP connection, which is of no use to anybody.
        return true;
    }
}
