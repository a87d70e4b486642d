package io.meshd.daemon.runtime;

import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.StateWriter;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.kernel.KernelOffload;
import io.meshd.daemon.https.HttpsService;
import io.meshd.daemon.lan.LanSockets;
import io.meshd.daemon.lan.PortMapper;
import io.meshd.daemon.members.HealthService;
import io.meshd.daemon.packets.HostIo;
import io.meshd.daemon.packets.NodeCiphers;
import io.meshd.daemon.packets.NodeSockets;
import io.meshd.daemon.trust.KeyRenewalHandler;
import io.meshd.daemon.trust.TrustService;
import io.meshd.daemon.wake.WakeService;
import io.meshd.identity.PublicKey;
import io.meshd.nat.lan.LanLink;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.node.InputFault;
import io.meshd.node.RouteView;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.NodeRecord;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.log.Founders;
import io.meshd.tunnel.PacketCiphers;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The table that passes the node's frames and events to the parts. Node thread. */
final class NodeEvents extends HostIo {
    private final DaemonContext context;
    private final Parts parts;
    private final HostSetup host;
    private final PortMapper mapper;
    private final StateWriter state;
    private StateFiles.Timestamp reserved = StateFiles.Timestamp.NONE;
    private long recordsLearned;

    NodeEvents(DaemonContext context, Parts parts, NodeSockets sockets, HostSetup host) {
        super(context, sockets, host);
        this.host = host;
        this.context = context;
        this.parts = parts;
        this.mapper = sockets.port().mapper();
        this.state = parts.get(StateWriter.class);
    }

    @Override
    public void received(PublicKey peer, Frame.ForHost frame) {
        switch (frame) {
            case Frame.CertificateAsked asked -> parts.get(HttpsService.class).received(peer, asked);
            case Frame.CertificateTold told -> parts.get(HttpsService.class).received(peer, told);
            case Frame.WakeAsked asked -> parts.get(WakeService.class).received(peer, asked);
            case Frame.WakeTold told -> parts.get(WakeService.class).received(peer, told);
            case Frame.HealthAsked asked -> parts.get(HealthService.class).received(peer, asked);
            case Frame.HealthTold told -> parts.get(HealthService.class).received(peer, told);
        }
    }

    @Override
    public void called(Frame.WakeAsked connection) {
        parts.get(WakeService.class).called(connection);
    }

    @Override
    public PacketCiphers ciphers() {
        return parts.get(NodeCiphers.class).ciphers();
    }

    @Override
    public void multicast(LanLink link, byte[] beacon) {
        parts.get(LanSockets.class).multicast(link, beacon);
    }

    @Override
    public void portChecked(MappedPort port, boolean reached) {
        mapper.checked(port, reached);
    }

    @Override
    public void routesChanged(List<RouteView> routes) {
        host.wantRoutes(routes);
    }

    @Override
    public void echoReplied(PublicKey peer, Frame.EchoReply reply, Endpoint via) {
        parts.get(PingService.class).replied(peer, reply, via);
    }

    @Override
    public void newcomer(NodeRecord record) {
        parts.get(TrustUpdates.class).met(record);
    }

    @Override
    public void joining(PublicKey guest, Frame.Join join) {
        parts.get(InvitationService.class).handler().joining(guest, join);
    }

    @Override
    public void decided(DecisionStore.View decisions) {
        parts.get(TrustService.class).heard(decisions);
    }

    @Override
    public void logChanged() {
        parts.get(TrustService.class).settleSoon();
    }

    @Override
    public void administers(PublicKey peer, @Nullable Founders founders) {
        parts.get(TrustService.class).claimed(peer, founders);
    }

    @Override
    public void introduced(PublicKey introducer, List<Introduction> introductions) {
        parts.get(TrustService.class).heard(introducer, introductions);
    }

    @Override
    public void keyRenewed(KeyRenewal renewal) {
        parts.get(TrustUpdates.class).submit(renewal, () -> parts.get(KeyRenewalHandler.class).judge(renewal));
    }

    @Override
    public void offloadDoubted() {
        parts.get(KernelOffload.class).wake();
    }

    @Override
    public void happened(Event event) {
        context.log().happened(event);
        if (event instanceof Event.RecordLearned(NodeRecord record)) {
            recordsLearned++;
            parts.get(TrustService.class).learned(record);
            parts.get(TrustUpdates.class).learned(record);
            newcomer(record);
        }
    }

    @Override
    public void failed(InputFault fault) {
        context.faults().caught(
                "handling " + fault.input() + (fault.from() == null ? "" : " of " + context.log().name(fault.from())),
                fault.cause());
    }

    @Override
    public void reserveTimestamps(long seconds, int nanos) {
        reserved = new StateFiles.Timestamp(seconds, nanos);
        state.timestamp(reserved);
    }

    /** Handshake timestamps up to this one may have been used in this process. */
    StateFiles.Timestamp reserved() {
        return reserved;
    }

    long recordsLearned() {
        return recordsLearned;
    }
}
