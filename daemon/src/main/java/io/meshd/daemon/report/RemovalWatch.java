package io.meshd.daemon.report;

import io.meshd.control.Overview;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.RemovedPeers;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StateFiles;
import io.meshd.identity.PublicKey;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** Keeps the {@link UnconfirmedRemovals} of an administrator host current, and saves them. */
public final class RemovalWatch implements Part {
    private final StateFiles state;
    private final RemovedPeers removed;
    private final InstantSource clock;
    private final UnconfirmedRemovals unconfirmed;
    private volatile boolean isAdministrator;
    private String saved;

    public RemovalWatch(StateFiles state, RemovedPeers removed, InstantSource clock) {
        this.state = state;
        this.removed = removed;
        this.clock = clock;
        this.saved = state.unconfirmedRemovals();
        this.unconfirmed = new UnconfirmedRemovals(saved);
    }

    @Override
    public void follow(Snapshot now) {
        isAdministrator = now.map().isAdministrator();
        Set<PublicKey> trusted = now.names().keySet();
        unconfirmed.forget(host -> trusted.contains(host) || trusted.contains(now.setup().store().present(host)));
    }

    @Override
    public void inspect(MeshNode node, long nowNanos) {
        List<Overview.Removed> lately = isAdministrator ? removed.ofThisRun() : List.of();
        if (unconfirmed.isOpen(lately)) {
            unconfirmed.update(lately,
                    new UnconfirmedRemovals.Peers(node.neighbours(nowNanos), node.exchanges()::hasReceivedDecisions,
                            node.inspection()::calledNanos, new ReportBuilder.Moments(nowNanos, clock.instant())));
        }
    }

    @Override
    public List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> peers) {
        inspect(node, nowNanos);
        return isAdministrator ? Warning.all(WarningCode.TRUST, unconfirmed.warnings(peers)) : List.of();
    }

    @Override
    public void tick(boolean retries) {
        save();
    }

    @Override
    public void close() {
        save();
    }

    private synchronized void save() {
        String text = unconfirmed.text();
        if (!text.equals(saved)) {
            state.writeUnconfirmedRemovals(text);
            saved = text;
        }
    }
}
