package io.meshd.daemon.runtime;

import io.meshd.control.ControlException;
import io.meshd.control.DhtReport;
import io.meshd.control.InviteReport;
import io.meshd.control.InviteRequest;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.report.DhtStatus;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.PublicKey;
import io.meshd.nat.rendezvous.DhtCheck;
import io.meshd.nat.rendezvous.InvitationSlots;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.node.dht.DhtView;
import io.meshd.node.state.Admissions;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.Warning;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.status.WarningCode;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.HostCommands;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The daemon's side of the DHT: invitations through it, its test, and its warnings. Thread-safe. */
final class DhtService implements Part {

    private static final long LOOK_MILLIS = 50;

    /** Time for the names, a first lookup from few nodes, and a second one. */
    private static final long LOOKUP_NANOS = 25_000_000_000L;

    /** Nodes that answer do so within this time. */
    private static final long SILENT_NANOS = 12_000_000_000L;

    private final DaemonContext context;
    private final NodeLink link;
    private final Supplier<Snapshot> snapshot;
    private final TrustService trust;
    private final TrustUpdates updates;

    DhtService(DaemonContext context, Supplier<Snapshot> snapshot, TrustService trust, TrustUpdates updates) {
        this.context = context;
        this.link = context.node();
        this.snapshot = snapshot;
        this.trust = trust;
        this.updates = updates;
    }

    @Override
    public List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> peers) {
        return Warning.all(WarningCode.DHT,
                DhtStatus.warnings(DhtStatus.of(snapshot.get(), node.inspection().dht(nowNanos), false),
                        peers.stream().anyMatch(peer -> peer.state() != MemberState.ALIVE)));
    }

    /** Makes an invitation with what the DHT needs. */
    interface Inviter {

        /** {@code hint} is null for an invitation without the DHT. */
        InviteReport invite(@Nullable DhtHint hint) throws ControlException;
    }

    /**
     * Finds the nodes for the invitation with this guest, and has it made. Unless the operator has asked for the DHT, it
     * is made without it if no node answers.
     */
    synchronized InviteReport invite(InviteRequest request, PublicKey guest, Inviter inviter)
            throws ControlException, InterruptedException {
        requireAllowed();
        long madeSeconds = context.clock().instant().getEpochSecond();
        tryDht(true);
        try {
            prepare(List.of(new InvitationSlots.Offered(guest, madeSeconds, Long.MAX_VALUE, true)));
            List<InetSocketAddress> nodes = awaitNodes(guest);
            DhtView view = link.ask((node, now) -> Optional.ofNullable(node.inspection().dht(now))).orElse(null);
            if (nodes.isEmpty() && request.isByDht()) {
                throw new ControlException(ControlException.Code.FAILED,
                        "no invitation was made, because the DHT is not reached"
                                + (view == null ? "" : ": " + DhtStatus.problem(view)));
            }
            InviteReport report = inviter.invite(nodes.isEmpty()
                    ? null
                    : new DhtHint(madeSeconds, snapshot.get().map().dht().turnedOff(),
                            nodes.stream().limit(DhtHint.NODES_MAX).toList()));
            boolean _ = trust.awaitApplied(NodeLink.PATIENCE_MILLIS);
            return report;
        } finally {
            prepare(List.of());
            tryDht(false);
        }
    }

    private void requireAllowed() throws ControlException {
        Snapshot now = snapshot.get();
        String refusal = now.config().dhtRefusal();
        if (refusal != null) {
            throw new ControlException(ControlException.Code.FAILED, "this host refuses the DHT: " + refusal);
        }
        if (now.node().dht() == null) {
            trust.ask((keeper, local) -> {
                new HostCommands(keeper, local).requireDhtChoice();
                return true;
            });
        }
    }

    private void prepare(List<InvitationSlots.Offered> offered) {
        link.admissions(all -> all.withByDht(Admissions.Source.PREPARED, offered));
    }

    /** Has the node use the DHT although nobody has decided that, or ends that. */
    private void tryDht(boolean isTried) {
        context.sources().tryDht(isTried);
        updates.loadSoon();
    }

    private List<InetSocketAddress> awaitNodes(PublicKey guest) throws ControlException, InterruptedException {
        long begunNanos = context.bootClock().bootNanos();
        while (true) {
            List<InetSocketAddress> nodes = link.ask((node, _) -> node.inspection().dhtNodes(guest));
            boolean isReached = link.ask((node, now) -> Optional.ofNullable(node.inspection().dht(now))
                    .filter(view -> view.state() == DhtView.State.REACHED).isPresent());
            if ((isReached && !nodes.isEmpty())
                    || context.bootClock().bootNanos() - begunNanos > (isReached ? LOOKUP_NANOS : SILENT_NANOS)) {
                return isReached ? nodes : List.of();
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    /** Begins to write a value and to read it back, if the DHT is on. */
    void beginCheck() throws ControlException, InterruptedException {
        link.run(MeshNode::checkDht);
    }

    /** Waits for the end of that. */
    DhtReport awaitCheck() throws ControlException, InterruptedException {
        long endNanos = context.bootClock().bootNanos() + DhtCheck.TIME_MAX_NANOS;
        while (true) {
            DhtReport report = link.ask((node, now) -> DhtStatus.of(snapshot.get(), node.inspection().dht(now), true));
            if (report.check() != null || report.state() == DhtReport.State.OFF
                    || report.state() == DhtReport.State.REFUSED
                    || Deadlines.isDue(endNanos, context.bootClock().bootNanos())) {
                return report;
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }
}
