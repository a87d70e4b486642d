package io.meshd.daemon.packets;

import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.EventLog;
import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.netio.BootClock;
import io.meshd.netio.NatOpener;
import io.meshd.netio.SendOutcome;
import io.meshd.netio.UdpSocket;
import io.meshd.netio.UdpTarget;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.node.NodeEnvironment;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The half of the node's environment that sends its datagrams and delivers its packets. Node thread. */
public abstract class HostIo implements NodeEnvironment {
    private static final int PACKETS = 16;
    private static final int ARENA_BYTES = 2 * 65_536;

    private final PortSender sender;
    private final StickySources sources;
    private final BootClock clock;
    private final InterfaceWriter writer;
    private final EventLog log;
    private final EphemeralPortSender ephemeral;
    private final ExtraSockets extras;
    private final DatagramStreams streams;
    private final NatOpener natOpener = new NatOpener();
    private final PacketBatch packets = new PacketBatch(PACKETS, ARENA_BYTES);
    private @Nullable Endpoint replyEndpoint;
    private @Nullable UdpTarget replyTarget;

    protected HostIo(DaemonContext context, NodeSockets sockets, PacketDevice device) {
        this.sender = sockets.port().udp().newSender(0);
        this.sources = sockets.sources();
        this.clock = context.bootClock();
        this.writer = device.newWriter();
        this.log = context.log();
        this.ephemeral = new EphemeralPortSender(sockets.port().group(), sockets.mark());
        this.extras = sockets.extras();
        this.streams = sockets.streams();
    }

    /**
     * Handles a handshake message. The answer leaves from the local address at which the message arrived, because this
     * host may have several and the sender expects that one. The address is not remembered, because nothing is
     * authenticated yet.
     */
    void answering(Endpoint to, @Nullable UdpTarget target, Runnable action) {
        replyEndpoint = to;
        replyTarget = target;
        try {
            action.run();
        } finally {
            replyEndpoint = null;
            replyTarget = null;
        }
    }

    @Override
    public void transmit(Endpoint.Direct to, byte[] datagram, int trafficClass) {
        if (to.isByStream()) {
            streams.send(to.socket(), datagram, 0, datagram.length, datagram.length);
            return;
        }
        UdpTarget answered = replyTarget;
        UdpTarget target = answered != null && to.equals(replyEndpoint) ? answered : sources.to(clock.bootNanos(), to);
        if (target == null) {
            return;
        }
        // A datagram that cannot be sent counts as lost; timers and paths handle that.
        SendOutcome outcome = send(target, datagram, trafficClass);
        if (outcome == SendOutcome.SENT_FROM_OTHER_SOURCE) {
            sources.forget(to);
        } else if (outcome == SendOutcome.UNREACHABLE) {
            UdpTarget other = sources.beyondNat64(clock.bootNanos(), to);
            var _ = other == null ? outcome : send(other, datagram, trafficClass);
        }
    }

    private SendOutcome send(UdpTarget target, byte[] datagram, int trafficClass) {
        return sender.send(target, datagram, 0, datagram.length, datagram.length, trafficClass & ~Outbox.DONT_FRAGMENT,
                (trafficClass & Outbox.DONT_FRAGMENT) != 0);
    }

    @Override
    public void openSocket(int number) {
        extras.open(number);
    }

    @Override
    public void openSocket(int number, int port) {
        extras.open(number, port);
    }

    @Override
    public void openNat(int number, InetSocketAddress towards, int routers) {
        UdpSocket socket = number == Endpoint.ONE_PORT ? sender.ipv4() : extras.socket(number);
        if (socket != null) {
            natOpener.send(socket, towards, routers);
        }
    }

    @Override
    public void closeSocket(int number) {
        if (number < Endpoint.ONE_PORT) {
            streams.close(number);
        } else {
            extras.close(number);
        }
    }

    @Override
    public void openStream(PublicKey relay, HostPort place) {
        streams.open(relay, place);
    }

    @Override
    public void transmitAside(InetSocketAddress to, byte[] datagram) {
        ephemeral.send(to, datagram);
    }

    @Override
    public void deliver(byte[] packet) {
        packets.clear();
        if (packets.copy(packet, 0, packet.length)) {
            try {
                writer.write(packets);
            } catch (IOException e) {
                log.event(WarningCode.INTERFACE, "cannot write a packet to the interface: " + e.getMessage()
                        + ": see `meshd doctor`", Duration.ofSeconds(10));
            }
        }
    }
}
