package io.meshd.node.sessions;

import io.meshd.node.Counters;
import io.meshd.node.forwarding.RelayForwarder;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.fragment.Fragmenter;
import io.meshd.protocol.fragment.ReassemblyResult;
import io.meshd.protocol.ip.Ecn;
import io.meshd.tunnel.DataPath;
import io.meshd.tunnel.Tunnel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Carries frames inside sessions: encodes, fragments, encrypts and reassembles them. Node thread.
 *
 * <p>Only this class would change if frames used another carrier than meshd's own tunnel.
 */
public final class FrameTransport {
    /**
     * Size limit in bytes of an inner packet that carries frames. Such a packet fits unfragmented into an IPv6 path
     * with an MTU of 1280 bytes, which loses 40 bytes to IPv6, 8 to UDP and 32 to the data message. It also fits
     * through a relay, whose frame and second encryption take another 40 bytes and padding.
     */
    static final int PACKET_BYTES_MAX = 1_280 - 40 - 8 - 32 - RelayForwarder.OVERHEAD_BYTES - 8;

    private final Tunnel tunnel;
    private final DataPath path;
    private final Counters counters;

    public FrameTransport(Tunnel tunnel, Counters counters) {
        this.tunnel = tunnel;
        this.path = tunnel.newDataPath();
        this.counters = counters;
    }

    /**
     * Sends a frame by {@code via}, or by the chosen path if that is null. Drops the frame without a session or path.
     */
    public void sendNow(long nowNanos, Neighbour to, @Nullable Endpoint via, Frame frame, Outbox outbox) {
        Endpoint endpoint = via != null ? via : to.chosen();
        if (endpoint == null) {
            endpoint = to.tunnel.endpoint();
        }
        if (endpoint == null) {
            counters.dropped(DropReason.NO_SESSION);
            return;
        }
        if (frame instanceof Frame.MtuProbe(boolean isAnswer, long _, int bytes) && !isAnswer) {
            // The probe must have exactly this size, even if the known MTU is smaller, because it tests whether the
            // path carries it.
            byte[] packet = Arrays.copyOf(FrameCodec.encode(frame), bytes);
            boolean _ = send(nowNanos, to, endpoint, false, packet, bytes, Outbox.DONT_FRAGMENT, outbox);
            return;
        }
        if (frame instanceof Frame.PathProbe) {
            // The code that created the probe has already decided that it may be sent.
            byte[] datagram = seal(nowNanos, to, FrameCodec.encode(frame));
            if (datagram != null) {
                exceptIfOnOtherPath(to, endpoint, datagram);
                outbox.transmit(endpoint, datagram, Ecn.NOT_ECT);
            }
            return;
        }
        for (byte[] packet : packets(to, frame)) {
            if (!send(nowNanos, to, endpoint, via == null, packet, to.tunnel.mtuBytes(), Ecn.NOT_ECT, outbox)) {
                return;
            }
        }
    }

    /** Sends an IP packet of the node itself. Drops it without a session or path. */
    public void sendPacket(long nowNanos, Neighbour to, byte[] packet, Outbox outbox) {
        Endpoint endpoint = to.tunnel.endpoint();
        if (endpoint != null) {
            boolean _ = send(nowNanos, to, endpoint, false, packet, to.tunnel.mtuBytes(), Ecn.NOT_ECT, outbox);
        }
    }

    /**
     * Encrypts and sends a packet; returns false without a session.
     *
     * @param mayWait whether the packet may take the standby path or be sent later, if this path has not answered yet
     *                and has reached its limit of bytes
     */
    private boolean send(long nowNanos, Neighbour to, Endpoint endpoint, boolean mayWait, byte[] packet, int mtuBytes,
            int trafficClass, Outbox outbox) {
        byte[] datagram = seal(nowNanos, to, packet, mtuBytes);
        if (datagram == null) {
            return false;
        }
        if (trafficClass == Outbox.DONT_FRAGMENT) {
            to.loss.except(datagram);
        } else {
            exceptIfOnOtherPath(to, endpoint, datagram);
        }
        Endpoint standby = to.standby;
        Endpoint allowed = to.wayTo(endpoint, datagram.length);
        if (allowed != null) {
            outbox.transmit(allowed, datagram, trafficClass);
        } else if (mayWait && standby != null) {
            outbox.transmit(standby, datagram, trafficClass);
        } else if (mayWait) {
            tunnel.stage(nowNanos, to.tunnel, packet, outbox);
        } else {
            counters.dropped(DropReason.RATE_LIMITED);
        }
        return true;
    }

    /** Excludes a datagram from the loss statistics if it does not take the path in use. */
    private static void exceptIfOnOtherPath(Neighbour to, Endpoint endpoint, byte[] datagram) {
        if (!endpoint.equals(to.chosen())) {
            to.loss.except(datagram);
        }
    }

    /**
     * Returns the datagram that carries an inner packet to a neighbour. Without a session, counts a drop and returns
     * null.
     */
    byte @Nullable [] seal(long nowNanos, Neighbour to, byte[] packet) {
        return seal(nowNanos, to, packet, to.tunnel.mtuBytes());
    }

    private byte @Nullable [] seal(long nowNanos, Neighbour to, byte[] packet, int mtuBytes) {
        byte[] datagram = new byte[packet.length + DataPath.OVERHEAD_BYTES + DataPath.PADDING_BYTES];
        int length = path.seal(nowNanos, to.tunnel, packet, 0, packet.length, datagram, 0, mtuBytes);
        if (length < 0) {
            counters.dropped(DropReason.NO_SESSION);
            return null;
        }
        return Arrays.copyOf(datagram, length);
    }

    /** Keeps a frame until there is a session, and requests one. */
    void stage(long nowNanos, Neighbour to, Frame frame, Outbox outbox) {
        for (byte[] packet : packets(to, frame)) {
            tunnel.stage(nowNanos, to.tunnel, packet, outbox);
        }
    }

    /**
     * Splits an inner packet that is too large for its path and sends the fragments. Drops the packet without a session
     * or path.
     */
    void divide(long nowNanos, Neighbour to, byte[] packet, Outbox outbox) {
        Endpoint endpoint = to.tunnel.endpoint();
        if (endpoint == null) {
            counters.dropped(DropReason.NO_SESSION);
            return;
        }
        for (byte[] piece : pieces(to, packet)) {
            if (!send(nowNanos, to, endpoint, true, piece, to.tunnel.mtuBytes(), Ecn.NOT_ECT, outbox)) {
                return;
            }
        }
        if (endpoint instanceof Endpoint.Relayed) {
            counters.relayUsage.increment();
        }
    }

    private static List<byte[]> packets(Neighbour to, Frame frame) {
        byte[] whole = FrameCodec.encode(frame);
        return whole.length <= PACKET_BYTES_MAX ? List.of(whole) : pieces(to, whole);
    }

    private static List<byte[]> pieces(Neighbour to, byte[] whole) {
        if (whole.length > Fragmenter.MESSAGE_BYTES_MAX) {
            throw new IllegalArgumentException("a frame of " + whole.length + " bytes");
        }
        List<byte[]> pieces = new ArrayList<>();
        for (Frame.Fragment fragment : to.fragmenter.split(whole, PACKET_BYTES_MAX)) {
            pieces.add(FrameCodec.encode(fragment));
        }
        return pieces;
    }

    /** Returns the frames of an inner packet, including those of a fragmented message that the packet completes. */
    public List<Frame> read(long nowNanos, Neighbour from, byte[] packet, PacketTaker taker) {
        List<Frame> frames = new ArrayList<>();
        for (Frame frame : decode(packet)) {
            if (frame instanceof Frame.Fragment fragment) {
                switch (from.reassembler.accept(nowNanos, fragment)) {
                    case ReassemblyResult.Complete(var message) -> complete(message.toArray(), frames, taker);
                    case ReassemblyResult.Incomplete _ -> {}
                    case ReassemblyResult.Refused(DropReason reason) -> counters.dropped(reason);
                }
            } else {
                frames.add(frame);
            }
        }
        return frames;
    }

    private void complete(byte[] message, List<Frame> frames, PacketTaker taker) {
        if (!FrameCodec.isFrames(message[0])) {
            taker.take(message);
            return;
        }
        for (Frame frame : decode(message)) {
            if (frame instanceof Frame.Fragment) {
                // Refuses nested fragments, because they would let a few bytes cause much work.
                counters.dropped(DropReason.MALFORMED);
            } else {
                frames.add(frame);
            }
        }
    }

    private List<Frame> decode(byte[] packet) {
        return switch (FrameCodec.decode(packet, 0, packet.length)) {
            case Decoded.Message<List<Frame>>(var frames) -> frames;
            case Decoded.Malformed<List<Frame>>(DropReason reason) -> {
                counters.dropped(reason);
                yield List.of();
            }
        };
    }

    /** Takes an IP packet that arrived in fragments. */
    public interface PacketTaker {
        void take(byte[] packet);
    }
}
