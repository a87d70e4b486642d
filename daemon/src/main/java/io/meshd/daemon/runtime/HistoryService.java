package io.meshd.daemon.runtime;

import io.meshd.control.ControlException;
import io.meshd.control.HistoryReport;
import io.meshd.control.HistoryRequest;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.PeerLookup;
import io.meshd.daemon.report.HistoryKeeper;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import java.util.List;

/** Records the paths and the uplink for {@code meshd history}. */
record HistoryService(HistoryKeeper keeper, PeerLookup lookup, NodeReports reports) implements Part {
    @Override
    public void inspect(MeshNode node, long nowNanos) {
        if (keeper.isDue(nowNanos)) {
            sample(node, nowNanos);
        }
    }

    private void sample(MeshNode node, long nowNanos) {
        keeper.sample(nowNanos, node.neighbours(nowNanos), reports.isReached(node, nowNanos));
    }

    /** Ends the recording, so that this host's own leaving is no outage. Node thread. */
    void finish(MeshNode node, long nowNanos) {
        sample(node, nowNanos);
        keeper.stop();
    }

    @Override
    public void attached(List<HostAddress> addresses, List<Gateway> routers) {
        keeper.surroundings().follow(addresses, routers);
    }

    HistoryReport history(HistoryRequest request) throws ControlException, InterruptedException {
        String target = request.target();
        NeighbourView peer = target == null
                ? null
                : reports.ask((node, reportBuilder) -> lookup.find(node.neighbours(reportBuilder.nowNanos()), target));
        HistoryReport report = keeper.report(request, peer == null ? null : peer.grant());
        if (report == null) {
            throw lookup.noPeer(String.valueOf(target));
        }
        return report;
    }

    @Override
    public void close() {
        keeper.stop();
    }
}
