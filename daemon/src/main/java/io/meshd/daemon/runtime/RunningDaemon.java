package io.meshd.daemon.runtime;

import io.meshd.config.KnownPeers;
import io.meshd.control.server.ControlServer;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.HostNetworks;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.PeerLookup;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StartException;
import io.meshd.daemon.core.StateWriter;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.kernel.KernelOffload;
import io.meshd.daemon.https.HttpsService;
import io.meshd.daemon.lan.LanSockets;
import io.meshd.daemon.members.HealthService;
import io.meshd.daemon.packets.NodeCiphers;
import io.meshd.daemon.packets.NodeSockets;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.daemon.report.HistoryKeeper;
import io.meshd.daemon.report.MetricsPort;
import io.meshd.daemon.report.PortForwardWatch;
import io.meshd.daemon.report.RemovalWatch;
import io.meshd.daemon.trust.InvitationHandler;
import io.meshd.daemon.trust.KeyRenewalHandler;
import io.meshd.daemon.trust.NewcomerPolicy;
import io.meshd.daemon.trust.TakeoverHandler;
import io.meshd.daemon.trust.TrustService;
import io.meshd.daemon.wake.WakeService;
import io.meshd.netio.BootClock;
import io.meshd.netio.dns.HostResolver;
import io.meshd.netio.netlink.NetworkTables;
import java.io.IOException;
import java.util.function.Supplier;

/** Lists and connects the {@link Part}s of one network, and takes them through start and stop. */
final class RunningDaemon {
    final Parts parts;
    final FurtherNetworks further;
    final ControlHandler control;
    private final DaemonContext context;
    private final SharedPort port;
    private final HostSetup host;
    private final NetworkEvents networkEvents;

    /** No part calls back before {@link #start}. */
    RunningDaemon(DaemonContext context, Snapshot first, SharedPort port, NetworkTables tables, HostSetup.Factory mode)
            throws IOException {
        this.context = context;
        this.port = port;
        this.parts = new Parts(first, context.cleanup());
        HostResolver resolver = new HostResolver();
        NodeSockets sockets = NodeSockets.open(context, first, port, resolver);
        addTrust();
        addNetwork(resolver);
        try {
            this.host = mode.create(surroundings(sockets), parts::add);
            this.networkEvents = new NetworkEvents(context, parts, sockets, host);
            // It checks the host after those parts have changed it.
            parts.add(new NetworkWatch(tables, host, port.number(), first.overlayRanges(), networkEvents, context.log(),
                    context.faults()));
        } finally {
            // It reads certificates at a reload, for which the firewall must not wait.
            parts.add(sockets.streams());
        }
        addFeatures();
        parts.add(new RunningNode(context, parts, sockets, host));
        // These two need a running node.
        parts.add(host);
        parts.add(new TrustWatch(context, parts::snapshot, parts.get(TrustUpdates.class)));

        this.further = new FurtherNetworks(context, port, context.sources().isWithoutTun());
        this.control = new ControlHandler(context, parts, further);
    }

    /** These come first, so that no other part delays the end of trust. */
    private void addTrust() throws IOException {
        KernelOffload offload = new KernelOffload(port, context);
        NewcomerPolicy newcomers = new NewcomerPolicy(KnownPeers.of(context.home()), context.log(),
                () -> parts.snapshot().takenNames());
        TrustUpdates updates = parts.add(new TrustUpdates(context, parts::snapshot, parts::follow,
                new Reload(context, port, offload), newcomers,
                key -> parts.get(InvitationService.class).handler().isEnded(key)));
        parts.add(context.log());
        parts.add(newcomers);
        parts.add(new TrustService(context.home(), context.clock(), context.node(), context.log(), parts::snapshot,
                updates::submit, new TrustService.Outside(HostNetworks::ofThisHost, updates, updates::rename)));
        parts.add(offload);
    }

    private void addNetwork(HostResolver resolver) throws IOException {
        if (context.isFirst()) {
            parts.add(new ProcessSettings(context.logging(), port.mapper()));
            parts.add(new PortReturn(port));
        }
        parts.add(new StateWriter(context.state(), context.faults()));
        parts.add(NodeCiphers.choose(context.bootClock()::monotonicNanos));
        parts.add(new SeedLookup(resolver, context.inbox()));
        parts.add(
                new LanSockets(port.group().next(), context.inbox(), context.node(), port.number(), context.faults()));
    }

    private HostSetup.Surroundings surroundings(NodeSockets sockets) {
        return new HostSetup.Surroundings(parts::snapshot, sockets, parts.get(KernelOffload.class),
                parts.get(NodeCiphers.class).ciphers(), () -> parts.get(NetworkWatch.class).checkSoon(),
                () -> parts.get(ReadinessCheck.class).hasDecisions());
    }

    private void addFeatures() {
        Supplier<Snapshot> snapshot = parts::snapshot;
        NodeLink node = context.node();
        EventLog log = context.log();
        BootClock clock = context.bootClock();
        TrustService trust = parts.get(TrustService.class);
        TrustUpdates updates = parts.get(TrustUpdates.class);
        parts.add(new ReadinessCheck(context, snapshot, trust, parts.get(NetworkWatch.class), host));
        PeerLookup lookup = new PeerLookup(snapshot, node);

        DaemonStatus status = parts
                .add(new DaemonStatus(context, snapshot, port, host, trust, parts.get(NodeCiphers.class)));
        NodeReports reports = parts
                .add(new NodeReports(context, snapshot, status, host, parts.get(KernelOffload.class), parts.all()));
        parts.add(new RemovalWatch(context.state(), log.removed(), context.clock()));
        parts.add(new PortForwardWatch(context.state()));
        parts.add(new MetricsPort(log, port.group(), reports::reading));
        parts.add(new HistoryService(new HistoryKeeper(context.home().state(), clock.bootNanos(), context.clock(), log,
                parts.get(StateWriter.class)::history), lookup, reports));
        parts.add(new PingService(clock, lookup, reports));

        parts.add(new TakeoverHandler(trust, node, snapshot));
        DhtService dht = parts.add(new DhtService(context, snapshot, trust, updates));
        ReachabilityCheck check = parts.add(
                new ReachabilityCheck(node, clock, snapshot, port, host, parts.get(NetworkWatch.class), dht, reports));
        InvitationHandler invitations = new InvitationHandler(context.home(), context.clock(), node, log, trust,
                snapshot,
                updates::submit);
        parts.add(new InvitationService(node, snapshot, trust, invitations, check, dht));
        parts.add(new KeyRenewalHandler(context.home(), context.clock(), node, log, snapshot, trust, invitations));

        parts.add(new HttpsService(context, snapshot, trust, host.ports()));
        parts.add(new WakeService(context, snapshot));
        HealthService health = parts.add(new HealthService(context, snapshot, trust::administrators,
                () -> reports.ask(reports::warnings)));
        parts.add(new MembersService(context.clock(), snapshot, trust, reports, health));
        if (context.isFirst() && !context.isEmbedded()) {
            parts.add(new KeyStorageWarning(snapshot.get().config().node().identityPath(), trust::isEphemeral, log));
        }
    }

    /** The node gets its decisions and the host its routes before the first packet. */
    void start() throws StartException, IOException {
        port.add(networkEvents);
        context.cleanup().add(() -> port.remove(networkEvents));
        parts.get(TrustService.class).begin(context.state().knownPeers());
        parts.get(TrustUpdates.class).begin(context.state().knownPeers());
        host.wantRoutes(parts.get(RunningNode.class).firstRoutes());
        for (Part part : parts.all()) {
            part.start();
        }
        ControlServer server = ControlServer.start(context.home().socket(), control);
        context.cleanup().add(server::close);
    }

    void ready() throws InterruptedException {
        parts.all().forEach(Part::ready);
        further.beginAll();
    }

    /** See {@link Part#tick}. */
    void tick(boolean retries) {
        for (Part part : parts.all()) {
            context.faults().guarded("the daemon did its regular work", () -> part.tick(retries)).run();
        }
    }

    /** Leaves all networks. The {@code CleanupStack} then closes the parts. */
    void stop() throws InterruptedException {
        parts.get(DaemonStatus.class).stopping();
        context.notifier().stopping();
        further.stop();
        parts.get(RunningNode.class).leave(parts.get(HistoryService.class)::finish);
        further.awaitEnd();
    }
}
