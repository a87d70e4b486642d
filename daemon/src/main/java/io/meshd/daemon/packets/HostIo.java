package io.meshd.daemon.packets;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Faults;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.StateWriter;
import io.meshd.daemon.lan.LanSockets;
import io.meshd.daemon.lan.PortMapper;
import io.meshd.daemon.trust.InvitationHandler;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.netio.BootClock;
import io.meshd.netio.NatOpener;
import io.meshd.netio.SendOutcome;
import io.meshd.netio.UdpSocket;
import io.meshd.netio.UdpTarget;
import io.meshd.netio.tun.PacketBatch;
import io.meshd.node.InputFault;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.RouteView;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.log.Founders;
import io.meshd.tunnel.PacketCiphers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Gives the node access to the host: sockets, interface, stored state and log. Used only by the node thread. */
public final class HostIo implements NodeEnvironment {
    private static final int PACKETS = 16;
    private static final int ARENA_BYTES = 2 * 65_536;

    private final PacketCiphers ciphers;
    private final PortSender sender;
    private final StickySources sources;
    private final BootClock clock;
    private final InterfaceWriter writer;
    private final StateWriter state;
    private final Pings pings;
    private final EventLog log;
    private final Faults faults;
    private final Consumer<List<RouteView>> routes;
    private final EphemeralPortSender ephemeral;
    private final ExtraSockets extras;
    private final DatagramStreams streams;
    private final PortMapper mapper;
    private final LanSockets lan;
    private final Consumer<NodeRecord> met;
    private final InvitationHandler invitations;
    private final TrustService trust;
    private final Consumer<KeyRenewal> renewed;
    private final Runnable offloadDoubted;
    private final Services services;
    private final NatOpener natOpener = new NatOpener();
    private final PacketBatch packets = new PacketBatch(PACKETS, ARENA_BYTES);
    private StateFiles.Timestamp reserved = StateFiles.Timestamp.NONE;
    private @Nullable Endpoint replyEndpoint;
    private @Nullable UdpTarget replyTarget;

    /** Takes the calls of {@link NodeEnvironment} with these names, and waits for nothing. */
    public interface Services {
        void received(PublicKey peer, Frame.ForHost frame);

        void called(Frame.WakeAsked connection);
    }

    public HostIo(PacketCiphers ciphers, PortSender sender, StickySources sources, BootClock clock,
            InterfaceWriter writer,
            StateWriter state, Pings pings, EventLog log, Faults faults, Consumer<List<RouteView>> routes,
            EphemeralPortSender ephemeral, ExtraSockets extras, DatagramStreams streams, PortMapper mapper,
            LanSockets lan, Consumer<NodeRecord> met, InvitationHandler invitations, TrustService trust,
            Consumer<KeyRenewal> renewed, Runnable offloadDoubted, Services services) {
        this.ciphers = ciphers;
        this.sender = sender;
        this.sources = sources;
        this.clock = clock;
        this.writer = writer;
        this.state = state;
        this.pings = pings;
        this.log = log;
        this.faults = faults;
        this.routes = routes;
        this.ephemeral = ephemeral;
        this.extras = extras;
        this.streams = streams;
        this.mapper = mapper;
        this.lan = lan;
        this.met = met;
        this.invitations = invitations;
        this.trust = trust;
        this.renewed = renewed;
        this.offloadDoubted = offloadDoubted;
        this.services = services;
    }

    @Override
    public PacketCiphers ciphers() {
        return ciphers;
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
    public void multicast(LanLink link, byte[] beacon) {
        lan.multicast(link, beacon);
    }

    @Override
    public void portChecked(MappedPort port, boolean reached) {
        mapper.checked(port, reached);
    }

    @Override
    public void deliver(byte[] packet) {
        packets.clear();
        if (packets.copy(packet, 0, packet.length)) {
            try {
                writer.write(packets);
            } catch (IOException e) {
                log.event("cannot write a packet to the interface: " + e.getMessage()
                        + ": see `meshd doctor`", Duration.ofSeconds(10));
            }
        }
    }

    @Override
    public void routesChanged(List<RouteView> plan) {
        routes.accept(plan);
    }

    @Override
    public void echoReplied(PublicKey peer, Frame.EchoReply reply, Endpoint via) {
        pings.replied(peer, reply, via, clock.bootNanos());
    }

    @Override
    public void reserveTimestamps(long seconds, int nanos) {
        reserved = new StateFiles.Timestamp(seconds, nanos);
        state.timestamp(reserved);
    }

    /** Handshake timestamps up to this one may have been used in this process. */
    public StateFiles.Timestamp reserved() {
        return reserved;
    }

    @Override
    public void failed(InputFault fault) {
        faults.caught("handling " + fault.input() + (fault.from() == null ? "" : " of " + log.name(fault.from())),
                fault.cause());
    }

    @Override
    public void newcomer(NodeRecord record) {
        met.accept(record);
    }

    @Override
    public void joining(PublicKey guest, Frame.Join join) {
        invitations.joining(guest, join);
    }

    @Override
    public void decided(DecisionStore.View decisions) {
        trust.heard(decisions);
    }

    @Override
    public void logChanged() {
        trust.settleSoon();
    }

    @Override
    public void administers(PublicKey peer, @Nullable Founders founders) {
        trust.claimed(peer, founders);
    }

    @Override
    public void keyRenewed(KeyRenewal renewal) {
        renewed.accept(renewal);
    }

    @Override
    public void introduced(PublicKey introducer, List<Introduction> introductions) {
        trust.heard(introducer, introductions);
    }

    @Override
    public void offloadDoubted() {
        offloadDoubted.run();
    }

    @Override
    public void happened(Event event) {
        if (event instanceof Event.RecordLearned(NodeRecord record)) {
            trust.learned(record);
        }
        log.happened(event);
        if (event instanceof Event.RecordLearned(NodeRecord record)) {
            met.accept(record);
        }
    }

    @Override
    public void received(PublicKey peer, Frame.ForHost frame) {
        services.received(peer, frame);
    }

    @Override
    public void called(Frame.WakeAsked connection) {
        services.called(connection);
    }
}
