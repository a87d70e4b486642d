package io.meshd.daemon.runtime;

import io.meshd.control.ControlException;
import io.meshd.daemon.core.CleanupStack;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.NodeTask;
import io.meshd.daemon.core.NodeThread;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.StateWriter;
import io.meshd.daemon.host.HostSetup;
import io.meshd.daemon.packets.NodeSockets;
import io.meshd.daemon.packets.ReaderThreads;
import io.meshd.daemon.report.ReportBuilder;
import io.meshd.discovery.KnownPeer;
import io.meshd.netio.BootClock;
import io.meshd.netio.PromptThreads;
import io.meshd.node.RouteView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs the node with its thread and the reader threads, and replaces it if it fails. */
final class RunningNode implements Part, NodeThread.NodeReplacement {
    private static final String RELAY_FULL = "this relay refuses peers, because it serves as many as relay.max_peers "
            + "allows: raise that setting to the number of members, and run `meshd reload`";
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final long LEAVE_MILLIS_MAX = 3_500;
    private static final long REMEMBER_NANOS = TimeUnit.SECONDS.toNanos(30);
    /** With fewer, each new peer is saved at once: after a power cut, or in a backup, it may be the only way back. */
    private static final int FEW_PEERS = 16;

    private final DaemonContext context;
    private final Parts parts;
    private final NodeSockets sockets;
    private final HostSetup host;
    private final PromptThreads prompt;
    private final OverloadWarning overload;
    private final StateWriter memory;
    private final NodeEvents events;
    private final NodeFactory factory;
    private final List<RouteView> firstRoutes;
    private final NodeThread thread;
    /** These are used only by the node thread. */
    private List<KnownPeer> lastKnown = List.of();
    private @Nullable String relayFull;
    private long rememberNanos;
    private long recordsRemembered;

    RunningNode(DaemonContext context, Parts parts, NodeSockets sockets, HostSetup host) {
        this.context = context;
        this.parts = parts;
        this.sockets = sockets;
        this.host = host;
        this.prompt = new PromptThreads(!context.isEmbedded());
        this.overload = new OverloadWarning(context.log());
        this.memory = parts.get(StateWriter.class);
        this.events = new NodeEvents(context, parts, sockets, host);
        this.factory = new NodeFactory(context.state(), context.clock(), context.bootClock(), events);
        this.rememberNanos = context.bootClock().bootNanos() + REMEMBER_NANOS;
        MeshNode first = factory.first(parts.snapshot());
        this.firstRoutes = RouteView.ofHost(first.routes());
        this.thread = new NodeThread(first, this, this::doHousekeeping, context.inbox(), context.bootClock(),
                context.faults());
        context.node().afterChanges(MeshNode::start);
    }

    @Override
    public void start() throws IOException {
        CleanupStack cleanup = context.cleanup();
        ReaderThreads readers = new ReaderThreads(context, sockets, host, prompt, thread::dataPlane, events);
        cleanup.add(readers::close);
        cleanup.add(sockets.extras()::close);
        sockets.extras().begin(sockets.port().group(), sockets.mark(), readers::startExtras);
        // Closes port and interface before the readers are waited for; closing them twice does no harm.
        cleanup.add(this::endReading);
        cleanup.add(thread::stop);
        thread.start();
        readers.start();
    }

    private void endReading() {
        finishTransfers();
        if (context.isFirst()) {
            sockets.port().udp().close();
        }
        host.closeDevice();
    }

    private void finishTransfers() {
        long missing = host.finish();
        if (missing > 0) {
            LOG.log(System.Logger.Level.WARNING, "at least {0} bytes were not delivered in time", missing);
        }
    }

    /** The routes of the first node before its start. */
    List<RouteView> firstRoutes() {
        return firstRoutes;
    }

    /** The node thread also sends the watchdog signal, because a disk that hangs is no reason to end the daemon. */
    private void doHousekeeping(MeshNode node, long now) {
        prompt.check(now);
        overload.check(now, node.inspection().isOverloaded());
        String wasFull = relayFull;
        relayFull = node.inspection().isRelayFull(now) ? RELAY_FULL : null;
        context.log().replace(WarningCode.RELAY_FULL, wasFull, relayFull);
        context.notifier().nodeLives(now, () -> ReportBuilder.line(node.neighbours(now)));
        factory.followClock(node, now);
        factory.rememberDht(node, memory);
        parts.all().forEach(part -> part.inspect(node, now));
        if (Deadlines.isDue(rememberNanos, now)
                || (lastKnown.size() < FEW_PEERS && events.recordsLearned() != recordsRemembered)) {
            recordsRemembered = events.recordsLearned();
            rememberNanos = now + REMEMBER_NANOS;
            remember(node);
        }
    }

    private void remember(MeshNode node) {
        lastKnown = node.knownPeers();
        memory.knownPeers(lastKnown);
        factory.rememberDht(node, memory);
    }

    @Override
    public void end(MeshNode failed, boolean remembers) {
        lastKnown = NodeFactory.known(failed, remembers, lastKnown, context.faults());
        context.faults().add(failed.inspection().membershipFailures());
        failed.shutdown();
        sockets.extras().closeAll();
        parts.all().forEach(Part::nodeFailed);
    }

    @Override
    public MeshNode next() {
        MeshNode next = context.node().replace(
                plan -> factory.next(parts.snapshot(), plan, events.reserved(), lastKnown),
                context.bootClock()::bootNanos);
        LOG.log(System.Logger.Level.WARNING, "the daemon has recovered from a failure, and opens its sessions again");
        return next;
    }

    /** Runs a last task, tells the peers that this node leaves, and waits until that is done or has taken too long. */
    void leave(NodeTask last) throws InterruptedException {
        finishTransfers();
        BootClock clock = context.bootClock();
        try {
            context.node().ask((node, now) -> {
                remember(node);
                last.run(node, now);
                node.leave(now);
                return true;
            }, LEAVE_MILLIS_MAX);
            long end = clock.bootNanos() + TimeUnit.MILLISECONDS.toNanos(LEAVE_MILLIS_MAX);
            while (clock.bootNanos() - end < 0 && !context.node().ask((node, _) -> node.hasLeft(), LEAVE_MILLIS_MAX)) {
                TimeUnit.MILLISECONDS.sleep(20);
            }
        } catch (ControlException _) {
            LOG.log(System.Logger.Level.WARNING, "could not tell the peers in time that this host stops");
        }
    }
}
