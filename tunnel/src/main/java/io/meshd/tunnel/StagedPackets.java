package io.meshd.tunnel;

import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.ip.IpPacket;
import java.util.ArrayDeque;

/**
 * Sends the inner packets of the node thread to one peer, and queues them while there is no session (WireGuard's staged
 * queue). Node thread.
 */
final class StagedPackets {
    /** Maximum number of packets that wait for one peer, as in WireGuard. */
    static final int STAGED_MAX = 128;

    private static final byte[] KEEPALIVE = new byte[0];

    private final LocalNode local;
    private final Peer peer;
    private final ArrayDeque<byte[]> staged = new ArrayDeque<>();

    StagedPackets(LocalNode local, Peer peer) {
        this.local = local;
        this.peer = peer;
    }

    /** Queues a packet. If the queue is full, drops the oldest one. */
    void stage(byte[] inner, Outbox out) {
        if (staged.size() >= STAGED_MAX) {
            staged.removeFirst();
            out.emit(new Event.Dropped(DropReason.OVERFLOW));
        }
        staged.addLast(inner);
    }

    /**
     * Sends all waiting packets. Returns false if some must still wait, for a session or until the peer's address is
     * proven.
     */
    boolean flush(long nowNanos, Outbox out) {
        while (!staged.isEmpty()) {
            if (!transmit(nowNanos, staged.getFirst(), out)) {
                return false;
            }
            staged.removeFirst();
        }
        return true;
    }

    /** Sends the waiting packets, or an empty one if none wait. Returns false if nothing can be sent. */
    boolean flushOrKeepalive(long nowNanos, Outbox out) {
        return (!staged.isEmpty() && flush(nowNanos, out)) || transmit(nowNanos, KEEPALIVE, out);
    }

    private boolean transmit(long nowNanos, byte[] inner, Outbox out) {
        Keypair current = peer.keypairs.current();
        return current != null && transmit(nowNanos, peer.keypairs.toSealWith(current, nowNanos), inner, out);
    }

    /** Sends an empty packet with the keys of this session, even if it is not the current one. */
    void keepalive(long nowNanos, Keypair session, Outbox out) {
        boolean _ = transmit(nowNanos, session, KEEPALIVE, out);
    }

    /**
     * Sends an inner packet with the keys of this session, even if it is not the current one. Returns false if nothing
     * can be sent.
     */
    boolean transmit(long nowNanos, Keypair session, byte[] inner, Outbox out) {
        Endpoint endpoint = peer.endpoint();
        if (endpoint == null) {
            return false;
        }
        int padding = DataPath.padding(inner.length, peer.mtuBytes());
        byte[] datagram = new byte[inner.length + padding + DataPath.OVERHEAD_BYTES];
        Endpoint to = session.sealer.isUsable(nowNanos) ? peer.wayTo(endpoint, datagram.length) : null;
        if (to == null) {
            return false;
        }
        int length = session.sealer.seal(nowNanos, local.cipher, inner, 0, inner.length, padding, datagram, 0);
        if (length < 0) {
            return false;
        }
        Keypair current = peer.keypairs.current();
        peer.noteSent(current == null ? session : current, nowNanos, length,
                DataPath.isData(inner, 0, inner.length));
        out.transmit(to, datagram, ecn(inner));
        return true;
    }

    /** Drops all waiting packets and reports each. */
    void drop(Outbox out) {
        for (int i = staged.size(); i > 0; i--) {
            out.emit(new Event.Dropped(DropReason.NO_SESSION));
        }
        staged.clear();
    }

    /** Drops all waiting packets without a report, because the peer is removed. */
    void clear() {
        staged.clear();
    }

    /**
     * The ECN bits, the only part of the inner header that the outer one inherits (RFC 6040); 0 if this is no IP
     * packet.
     */
    static int ecn(byte[] packet) {
        return IpPacket.check(packet, 0, packet.length) < 0 ? 0 : IpPacket.ecn(packet, 0);
    }
}
