package io.meshd.daemon.runtime;

import io.meshd.control.ControlException;
import io.meshd.control.CountersReport;
import io.meshd.control.DevicesReport;
import io.meshd.control.DhtReport;
import io.meshd.control.ExitsReport;
import io.meshd.control.Overview;
import io.meshd.control.PeersReport;
import io.meshd.control.RouterReport;
import io.meshd.control.RoutesReport;
import io.meshd.control.SessionsReport;
import io.meshd.control.SnapshotReport;
import io.meshd.control.StatusReport;
import io.meshd.control.WatchReport;
import io.meshd.control.WhyReport;
import io.meshd.control.plan.Devices;
import io.meshd.control.policy.AccessReport;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.PeerLookup;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.host.kernel.KernelOffload;
import io.meshd.daemon.metrics.MetricsSnapshot;
import io.meshd.daemon.report.DeviceEndpoints;
import io.meshd.daemon.report.DeviceStatus;
import io.meshd.daemon.report.DhtStatus;
import io.meshd.daemon.report.ExitNodes;
import io.meshd.daemon.report.OverviewBuilder;
import io.meshd.daemon.report.ReportBuilder;
import io.meshd.daemon.report.StatusWarnings;
import io.meshd.daemon.report.UserspaceLimits;
import io.meshd.daemon.report.WhyReportBuilder;
import io.meshd.discovery.SeedStatus;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.nat.mapping.MappedPort;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.node.NeighbourView;
import io.meshd.node.RouteView;
import io.meshd.node.core.MeshNode;
import io.meshd.node.diagnosis.RouterView;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reports on the node. All values of one are of one moment, because the node thread collects them in one task. */
final class NodeReports implements Part {
    private final DaemonContext context;
    private final Supplier<Snapshot> snapshot;
    private final DaemonStatus daemon;
    private final HostSetup host;
    private final KernelOffload offload;
    private final List<Part> parts;
    private final EventLog log;
    private final PeerLookup lookup;

    NodeReports(DaemonContext context, Supplier<Snapshot> snapshot, DaemonStatus daemon, HostSetup host,
            KernelOffload offload, List<Part> parts) {
        this.context = context;
        this.snapshot = snapshot;
        this.daemon = daemon;
        this.host = host;
        this.offload = offload;
        this.parts = parts;
        this.log = context.log();
        this.lookup = new PeerLookup(snapshot, context.node());
    }

    <T> T ask(BiFunction<MeshNode, ReportBuilder, T> question) throws ControlException, InterruptedException {
        return context.node().ask((node, now) -> question.apply(node, reports(now)));
    }

    @Override
    public List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> peers) {
        Snapshot now = snapshot.get();
        ReportBuilder reportBuilder = reports(nowNanos);
        return Stream
                .of(StatusWarnings.ownExpiry(now, context.clock().instant()).stream()
                        .map(text -> Warning.about(WarningCode.TRUST, Warning.EXPIRED, text)).toList(),
                        Warning.all(WarningCode.DEVICE, devices().warnings()),
                        Warning.all(WarningCode.DEVICE, deviceEndpoints(node, reportBuilder).warnings(peers)))
                .flatMap(List::stream).toList();
    }

    /** Whether {@code status} would call a peer reached. Node thread. */
    Predicate<NeighbourView> isReached(MeshNode node, long nowNanos) {
        ReportBuilder reportBuilder = reports(nowNanos);
        return new OverviewBuilder(reportBuilder, new WhyReportBuilder(node, reportBuilder),
                deviceEndpoints(node, reportBuilder))::isReached;
    }

    private ReportBuilder reports(long nowNanos) {
        return new ReportBuilder(log::name, snapshot.get()::isNewcomer, offload::isCarrying,
                new ReportBuilder.Moments(nowNanos, context.clock().instant()));
    }

    StatusReport status(MeshNode node, ReportBuilder reportBuilder) {
        return status(node, reportBuilder, devices().members());
    }

    private StatusReport status(MeshNode node, ReportBuilder reportBuilder, List<DevicesReport.Device> devices) {
        Collection<NeighbourView> neighbours = snapshot.get().withoutHeld(node.neighbours(reportBuilder.nowNanos()));
        RoutesReport routes = routes(node, reportBuilder);
        int installed = (int) routes.routes().stream().filter(RoutesReport.Route::installed).count();
        OwnEndpoints own = node.inspection().ownEndpoints();
        Map<MappedPort, Boolean> mapped = node.inspection().mappedPorts();
        Set<InetSocketAddress> unconfirmed = mapped.entrySet().stream().filter(entry -> !entry.getValue())
                .map(entry -> entry.getKey().external()).collect(Collectors.toSet());
        WhyReportBuilder why = new WhyReportBuilder(node, reportBuilder);
        StatusReport.PeerCounts peers = new StatusReport.PeerCounts(neighbours.size(),
                (int) neighbours.stream().filter(view -> view.state() == MemberState.ALIVE).count(),
                count(neighbours, PathClass.DIRECT), count(neighbours, PathClass.SIGNALING_THEN_DIRECT),
                count(neighbours, PathClass.RELAY),
                (int) neighbours.stream().filter(reportBuilder::isByKernel).count());
        Overview overview = new OverviewBuilder(reportBuilder, why, deviceEndpoints(node, reportBuilder)).build(
                neighbours, node.routes(),
                snapshot.get().exits(), log.removed().list(), devices,
                log.present().stream().flatMap(one -> StatusWarnings.ownNetworks(one).stream()).toList(),
                snapshot.get().map().withdrawn(),
                snapshot.get().map().isAdministrator()
                        ? OverviewBuilder.olderThan(node.plan().settings().release(), neighbours)
                        : List.of(),
                this::isOfDevices);
        DhtReport ofDht = DhtStatus.of(snapshot.get(), node.inspection().dht(reportBuilder.nowNanos()), false);
        List<Warning> warnings = warnings(node, reportBuilder, neighbours);
        return new StatusReport(daemon.program(), daemon.node(),
                own.publicEndpoints(reportBuilder.nowNanos()).stream()
                        .filter(seen -> !unconfirmed.contains(seen.endpoint()))
                        .map(seen -> new Endpoint.Direct(seen.endpoint()).toString()).toList(),
                new StatusReport.Nat(own.mapping(), mapped.containsValue(true), ofDht, router(node, reportBuilder)),
                daemon.files(),
                daemon.uptimeSeconds(), peers, new StatusReport.RouteCounts(routes.routes().size(), installed),
                node.inspection().seedStatus().stream().map(seed -> seed(seed, reportBuilder)).toList(),
                daemon.ciphers().report(),
                warnings.stream().map(Warning::text).toList(), warnings, context.home().network(), List.of(), overview,
                snapshot.get().map().exceptions(), parts.stream().flatMap(part -> part.notes().stream()).toList());
    }

    /** Those of {@link #status}, without the cost of the rest. */
    List<Warning> warnings(MeshNode node, ReportBuilder reportBuilder) {
        return warnings(node, reportBuilder, snapshot.get().withoutHeld(node.neighbours(reportBuilder.nowNanos())));
    }

    private List<Warning> warnings(MeshNode node, ReportBuilder reportBuilder, Collection<NeighbourView> neighbours) {
        return StatusWarnings.of(node, reportBuilder, neighbours, log.present(), parts.stream()
                .flatMap(part -> part.warnings(node, reportBuilder.nowNanos(), neighbours).stream()).toList());
    }

    private static @Nullable RouterReport router(MeshNode node, ReportBuilder reportBuilder) {
        RouterView router = node.inspection().router(reportBuilder.nowNanos());
        return router == null
                ? null
                : new RouterReport(IpAddress.of(router.local().getAddress()).toString(), router.forwards(),
                        router.needsForward(), router.beside());
    }

    private StatusReport.Seed seed(SeedStatus seed, ReportBuilder reportBuilder) {
        return new StatusReport.Seed(seed.source().text(), seed.address(),
                seed.peer() == null ? null : log.name(seed.peer()),
                seed.state().name().toLowerCase(Locale.ROOT),
                reportBuilder.time(seed.lastAttemptNanos()), seed.lastError());
    }

    private static int count(Collection<NeighbourView> neighbours, PathClass pathClass) {
        return (int) neighbours.stream()
                .filter(view -> view.pathClass() == pathClass && view.state() != MemberState.LEFT).count();
    }

    PeersReport peers(MeshNode node, ReportBuilder reportBuilder) {
        WhyReportBuilder why = new WhyReportBuilder(node, reportBuilder);
        return new PeersReport(
                reportBuilder.peers(snapshot.get().withoutHeld(node.neighbours(reportBuilder.nowNanos())),
                        why::whyNot, why::isIdle).peers(),
                devices().members());
    }

    private DeviceEndpoints deviceEndpoints(MeshNode node, ReportBuilder reportBuilder) {
        return new DeviceEndpoints(snapshot.get(), node.inspection().ownEndpoints(), reportBuilder.nowNanos());
    }

    DeviceStatus devices() {
        return new DeviceStatus(snapshot.get(), log::name);
    }

    RoutesReport routes(MeshNode node, ReportBuilder reportBuilder) {
        Set<String> blocks = node.routes().stream().map(RouteView::prefix)
                .filter(this::isOfDevices)
                .map(Prefix::toString).collect(Collectors.toSet());
        return new RoutesReport(reportBuilder.routes(node.routes(), node.neighbours(reportBuilder.nowNanos()),
                host.status().routes()::problem).routes().stream()
                .map(route -> blocks.contains(route.prefix()) ? route.toDevices() : route).toList());
    }

    /** Whether this is a block of addresses for WireGuard devices. */
    private boolean isOfDevices(Prefix prefix) {
        return prefix.length() < prefix.address().bits()
                && Devices.isAccepted(snapshot.get().config().tun().deriveFrom(), prefix);
    }

    ExitsReport exits(MeshNode node, ReportBuilder reportBuilder) {
        return exits(node, reportBuilder, peers(node, reportBuilder));
    }

    private ExitsReport exits(MeshNode node, ReportBuilder reportBuilder, PeersReport peers) {
        PublicKey exit = snapshot.get().config().gateway().exit();
        return ExitNodes.report(node.neighbours(reportBuilder.nowNanos()), peers, node.routes(),
                exit == null ? null : snapshot.get().setup().store().present(exit));
    }

    static SessionsReport sessions(MeshNode node, ReportBuilder reportBuilder) {
        return reportBuilder.sessions(node.neighbours(reportBuilder.nowNanos()));
    }

    CountersReport counters(MeshNode node, ReportBuilder reportBuilder) {
        return ReportBuilder.counters(node.counters(), node.inspection().stunCounters(),
                node.inspection().lanCounters(), node.inspection().pathCounters(), offload.bytes());
    }

    SnapshotReport snapshot() throws ControlException, InterruptedException {
        return ask(this::snapshot);
    }

    private SnapshotReport snapshot(MeshNode node, ReportBuilder reportBuilder) {
        return new SnapshotReport(status(node, reportBuilder), peers(node, reportBuilder), routes(node, reportBuilder),
                sessions(node, reportBuilder), counters(node, reportBuilder),
                node.inspection().secondsSinceRejectedHandshake(reportBuilder.nowNanos()));
    }

    /** Leaves out the devices of the mesh and their groups, because {@code meshd web --listen} passes it to peers. */
    WatchReport watch(MeshNode node, ReportBuilder reportBuilder) {
        PeersReport peers = new PeersReport(peers(node, reportBuilder).peers());
        return new WatchReport(context.clock().instant(), status(node, reportBuilder, List.of()), peers,
                routes(node, reportBuilder),
                exits(node, reportBuilder, peers));
    }

    WhyReport why(String typed) throws ControlException, InterruptedException {
        String target = lookup.resolved(typed);
        DevicesReport.Device device = devices().remote(target);
        String peer = device == null ? target : device.homeText();
        Optional<WhyReport> report = ask((node, reportBuilder) -> {
            NeighbourView view = lookup.find(node.neighbours(reportBuilder.nowNanos()), peer);
            return Optional.ofNullable(view).map(found -> deviceEndpoints(node, reportBuilder).amend(found,
                    new WhyReportBuilder(node, reportBuilder).why(found)));
        });
        if (report.isEmpty()) {
            throw lookup.noPeer(peer);
        }
        WhyReport why = device == null ? withBlock(report.get()) : devices().why(device, report.get());
        String unrouted = unrouted(target);
        if (unrouted != null) {
            why = adding(why, "But " + unrouted + ".");
        }
        boolean isDevice = why.peerId() == null;
        for (Warning warning : isDevice ? ask(this::status).warningDetails() : List.<Warning>of()) {
            if (warning.code() == WarningCode.PORT_FORWARD
                    || (warning.code() == WarningCode.CLONED_DEVICE && why.peer().equals(warning.subject()))) {
                why = adding(why, "But " + warning.text() + ".");
            }
        }
        return why;
    }

    private static WhyReport adding(WhyReport report, String sentence) {
        WhyReport.Verdict way = report.verdict();
        return report.with(new WhyReport.Verdict(way.cause(), way.text() + " " + sentence, way.remedy()));
    }

    /** Adds to what the rules say about a source, a destination and ports what user space changes about that. */
    AccessReport withLimits(List<String> words, AccessReport access) {
        String target = resolvedOrSame(words.get(1));
        NeighbourView peer = lookup.find(context.node().peers(), target);
        return new AccessReport(access.from(), access.to(), access.ports(), access.closed(), access.pairs(),
                access.obstacles(),
                Stream.concat(access.notes().stream(),
                        Stream.of(words.getFirst().isEmpty() ? unrouted(target) : null,
                                peer == null ? null : UserspaceLimits.ofPeer(peer, target)).filter(Objects::nonNull))
                        .toList());
    }

    private @Nullable String unrouted(String target) {
        return UserspaceLimits.ofApp(daemon.proxy(host.status()),
                snapshot.get().config().userspace().app().routesLans(),
                target);
    }

    private String resolvedOrSame(String typed) {
        try {
            return lookup.resolved(typed);
        } catch (ControlException _) {
            // It stands for this host.
            return typed;
        }
    }

    /** A blocked host keeps its tunnel, by which the decision that admits it can arrive. */
    private WhyReport withBlock(WhyReport report) {
        WhyReport.Verdict way = report.verdict();
        return snapshot.get().map().blocked().hosts().stream().noneMatch(key -> key.peerId().equals(report.peerId()))
                ? report
                : report.with(
                        new WhyReport.Verdict(way.cause(), report.peer() + " is blocked on this host. " + way.text(),
                                "`meshd status` says why, and which command admits it."));
    }

    /** Returns the values for the metrics port. */
    MetricsSnapshot reading() throws ControlException, InterruptedException {
        return ask(
                (node, reportBuilder) -> new MetricsSnapshot(context.clock().instant(), snapshot(node, reportBuilder),
                        context.inbox().size(), node.inspection().newcomers(),
                        context.faults().count() + node.inspection().membershipFailures(), snapshot.get().expiries()));
    }
}
