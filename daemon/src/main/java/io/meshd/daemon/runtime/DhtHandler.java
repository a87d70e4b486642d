package io.meshd.daemon.runtime;

import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.report.DhtStatus;
import io.meshd.identity.PublicKey;
import io.meshd.nat.rendezvous.DhtCheck;
import io.meshd.nat.rendezvous.InvitationSlots;
import io.meshd.node.MeshNode;
import io.meshd.node.dht.DhtView;
import io.meshd.node.dht.NodeDht;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.DhtReport;
import io.meshd.operator.control.InviteReport;
import io.meshd.operator.control.InviteRequest;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.HostCommands;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Answers the parts of the operator's requests that wait for the DHT. Thread-safe. */
final class DhtHandler {

    private static final long PATIENCE_MILLIS = 3_000;
    private static final long LOOK_MILLIS = 50;

    /** Time for the names, a first lookup from few nodes, and a second one. */
    private static final long LOOKUP_NANOS = 25_000_000_000L;

    /** Nodes that answer do so within this time. */
    private static final long SILENT_NANOS = 12_000_000_000L;

    private final RunningDaemon daemon;

    DhtHandler(RunningDaemon daemon) {
        this.daemon = daemon;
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
        long madeSeconds = daemon.now().getEpochSecond();
        daemon.tryDht(true);
        try {
            prepare(List.of(new InvitationSlots.Offered(guest, madeSeconds, Long.MAX_VALUE, true)));
            List<InetSocketAddress> nodes = awaitNodes(guest);
            DhtView view = ask((node, now) -> Optional.ofNullable(node.inspection().dht(now))).orElse(null);
            if (nodes.isEmpty() && request.isByDht()) {
                throw new ControlException(ControlException.Code.FAILED,
                        "no invitation was made, because the DHT is not reached"
                                + (view == null ? "" : ": " + DhtStatus.problem(view)));
            }
            InviteReport report = inviter.invite(nodes.isEmpty()
                    ? null
                    : new DhtHint(madeSeconds, daemon.snapshot().map().dht().turnedOff(),
                            nodes.stream().limit(DhtHint.NODES_MAX).toList()));
            boolean _ = daemon.trust().awaitApplied(PATIENCE_MILLIS);
            return report;
        } finally {
            prepare(List.of());
            daemon.tryDht(false);
        }
    }

    private void requireAllowed() throws ControlException {
        Snapshot now = daemon.snapshot();
        String refusal = now.config().dhtRefusal();
        if (refusal != null) {
            throw new ControlException(ControlException.Code.FAILED, "this host refuses the DHT: " + refusal);
        }
        if (now.node().dht() == null) {
            daemon.trust().ask((keeper, local) -> {
                new HostCommands(keeper, local).requireDhtChoice();
                return true;
            });
        }
    }

    private void prepare(List<InvitationSlots.Offered> offered) throws ControlException, InterruptedException {
        boolean _ = ask((node, now) -> {
            node.inviteThroughDht(now, NodeDht.Source.PREPARED, offered);
            return true;
        });
    }

    private List<InetSocketAddress> awaitNodes(PublicKey guest) throws ControlException, InterruptedException {
        long begunNanos = daemon.nowNanos();
        while (true) {
            List<InetSocketAddress> nodes = ask((node, _) -> node.inspection().dhtNodes(guest));
            boolean isReached = ask((node, now) -> Optional.ofNullable(node.inspection().dht(now))
                    .filter(view -> view.state() == DhtView.State.REACHED).isPresent());
            if ((isReached && !nodes.isEmpty())
                    || daemon.nowNanos() - begunNanos > (isReached ? LOOKUP_NANOS : SILENT_NANOS)) {
                return isReached ? nodes : List.of();
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    /** Begins to write a value and to read it back, if the DHT is on. */
    void beginCheck() throws ControlException, InterruptedException {
        boolean _ = ask((node, now) -> {
            node.checkDht(now);
            return true;
        });
    }

    /** Waits for the end of that. */
    DhtReport awaitCheck() throws ControlException, InterruptedException {
        long endNanos = daemon.nowNanos() + DhtCheck.TIME_MAX_NANOS;
        while (true) {
            DhtReport report = ask((node, now) -> DhtStatus.of(daemon.snapshot(), node.inspection().dht(now), true));
            if (report.check() != null || report.state() == DhtReport.State.OFF
                    || report.state() == DhtReport.State.REFUSED
                    || Deadlines.isDue(endNanos, daemon.nowNanos())) {
                return report;
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    private <T> T ask(BiFunction<MeshNode, Long, T> question) throws ControlException, InterruptedException {
        try {
            return daemon.thread().ask(question, PATIENCE_MILLIS);
        } catch (TimeoutException _) {
            throw new ControlException(ControlException.Code.TIMEOUT, "the daemon did not answer in time: try again");
        }
    }
}
