package io.meshd.daemon.packets;

import io.meshd.daemon.core.Inbox;
import io.meshd.netio.SendOutcome;
import io.meshd.netio.UdpTarget;
import io.meshd.node.forwarding.OutboundSink;
import io.meshd.protocol.Endpoint;
import io.meshd.tunnel.Peer;
import org.jspecify.annotations.Nullable;

/**
 * Collects the encrypted datagrams of a reader thread, and sends those for one address in one system call.
 *
 * <p>Used only by that thread. A run is datagrams of one size, of which only the last may be shorter (UDP_SEGMENT).
 */
final class OutboundBatch implements OutboundSink {
    private static final int RUN_DATAGRAMS_MAX = 64;
    private static final int RUN_BYTES_MAX = 65_507;
    /** Room for a whole run and for one datagram more, of any size. */
    private static final int ARENA_BYTES = 2 * 65_536 + 64;

    private final PortSender sender;
    private final StickySources sources;
    private final DatagramStreams streams;
    private final Inbox inbox;
    private final Consumer answers;
    private final byte[] arena = new byte[ARENA_BYTES];
    private long nowNanos;
    private int runStart;
    private int runEnd;
    private int segment;
    private int datagrams;
    private boolean closedRun;
    private @Nullable Endpoint to;
    private @Nullable Endpoint standby;
    private int trafficClass;

    /** Receives ICMP errors for the host. */
    interface Consumer {
        void accept(byte[] packet);
    }

    OutboundBatch(PortSender sender, StickySources sources, DatagramStreams streams, Inbox inbox, Consumer answers) {
        this.sender = sender;
        this.sources = sources;
        this.streams = streams;
        this.inbox = inbox;
        this.answers = answers;
    }

    /** Starts a new batch. */
    void begin(long now) {
        nowNanos = now;
    }

    @Override
    public byte[] room() {
        return arena;
    }

    @Override
    public int at() {
        return runEnd;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void sealed(Endpoint where, @Nullable Endpoint copyTo, int length, int outerClass) {
        // The node thread publishes the same object until the path changes. An equal one would only cost a system call
        // more.
        boolean joins = datagrams > 0 && !closedRun && datagrams < RUN_DATAGRAMS_MAX && length <= segment
                && runEnd - runStart + length <= RUN_BYTES_MAX && where == to && copyTo == standby
                && outerClass == trafficClass;
        if (!joins) {
            moveAfterRun(length);
            to = where;
            standby = copyTo;
            trafficClass = outerClass;
            segment = length;
        }
        closedRun = length < segment;
        runEnd += length;
        datagrams++;
    }

    /** Sends the present run, and moves the datagram behind it to the start of the next one. */
    private void moveAfterRun(int length) {
        int start = runEnd;
        flush();
        if (start != runEnd) {
            System.arraycopy(arena, start, arena, runEnd, length);
        }
    }

    /** Sends the datagrams that wait; called after each batch. */
    void flush() {
        if (datagrams > 0) {
            transmit(to);
            transmit(standby);
        }
        runStart = 0;
        runEnd = 0;
        datagrams = 0;
        closedRun = false;
    }

    private void transmit(@Nullable Endpoint where) {
        if (where instanceof Endpoint.Direct direct && direct.isByStream()) {
            streams.send(direct.socket(), arena, runStart, runEnd - runStart, segment);
        } else if (where instanceof Endpoint.Direct direct) {
            UdpTarget target = sources.to(nowNanos, direct);
            if (target == null) {
                return;
            }
            SendOutcome outcome = sender.send(target, arena, runStart, runEnd - runStart, segment, trafficClass, false);
            if (outcome == SendOutcome.SENT_FROM_OTHER_SOURCE) {
                sources.forget(direct);
            } else if (outcome == SendOutcome.UNREACHABLE) {
                UdpTarget other = sources.beyondNat64(nowNanos, direct);
                var _ = other == null
                        ? outcome
                        : sender.send(other, arena, runStart, runEnd - runStart, segment, trafficClass, false);
            }
        }
    }

    @Override
    public void stage(Peer peer, byte[] packet) {
        // If the queue is full, the node thread is far behind, and the packet is lost.
        boolean _ = inbox.offerPacket((node, now) -> node.stage(now, peer, packet));
    }

    @Override
    public void divide(Peer peer, byte[] packet) {
        boolean _ = inbox.offerPacket((node, now) -> node.divide(now, peer, packet));
    }

    @Override
    public void answer(byte[] packet) {
        answers.accept(packet);
    }
}
