package io.meshd.daemon.report;

import io.meshd.config.ExitGrants;
import io.meshd.control.DevicesReport;
import io.meshd.control.Overview;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrafficOptions;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.node.RouteView;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.RecordExtension.Release;
import io.meshd.trust.replay.WithdrawnNetworks;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Builds the first lines of {@code status}. */
public final class OverviewBuilder {
    /** Leaves room for another gateway in between. */
    private static final int METRIC_STEP = 10;

    private final ReportBuilder reportBuilder;
    private final WhyReportBuilder why;
    private final DeviceEndpoints deviceEndpoints;

    public OverviewBuilder(ReportBuilder reportBuilder, WhyReportBuilder why, DeviceEndpoints deviceEndpoints) {
        this.deviceEndpoints = deviceEndpoints;
        this.reportBuilder = reportBuilder;
        this.why = why;
    }

    /** {@code ownNetworks} are granted, and left out because this host is in them. So they are no offers. */
    public Overview build(Collection<NeighbourView> neighbours, List<RouteView> routes, ExitGrants exits,
            List<Overview.Removed> removed, List<DevicesReport.Device> devices, List<Prefix> ownNetworks,
            WithdrawnNetworks withdrawn, List<Overview.Older> older, Predicate<Prefix> isOfDevices) {
        List<String> reached = new ArrayList<>();
        List<Overview.Missing> notReached = new ArrayList<>();
        List<Overview.Offer> offers = new ArrayList<>();
        for (NeighbourView view : neighbours.stream()
                .sorted(Comparator.comparing((NeighbourView each) -> each.grant().name())).toList()) {
            String name = view.grant().name();
            if (isReached(view) || mayBePausing(view)) {
                reached.add(name);
            } else {
                notReached.add(new Overview.Missing(name, reportBuilder.time(ReportBuilder.lastSeen(view))));
            }
            List<Prefix> offered = view.state() == MemberState.ALIVE
                    ? view.ungranted().stream().filter(prefix -> !ownNetworks.contains(prefix)).toList()
                    : List.of();
            if (!offered.isEmpty()) {
                List<Prefix> closed = withdrawn.among(view.grant().key(), offered);
                offers.add(new Overview.Offer(name, offered.stream().map(Prefix::toString).toList(),
                        closed.stream().map(Prefix::toString).toList(), withdrawn.isOnlyOwn(view.grant().key()),
                        failoverMetric(view.grant(), offered.stream().filter(one -> !closed.contains(one)).toList(),
                                neighbours.stream().map(NeighbourView::grant).toList()),
                        offered.stream().filter(isOfDevices).map(Prefix::toString).toList()));
            }
        }
        return new Overview(reached, notReached, exit(routes, exits), offers, removed,
                devices.stream().filter(device -> device.via() != null).toList(), older, why.relayedPairs());
    }

    /** See {@link Overview.Offer#failoverMetric}. Gateways with the same network need different metrics. */
    static @Nullable Integer failoverMetric(PeerGrant gateway, List<Prefix> offered, List<PeerGrant> all) {
        List<Integer> taken = all.stream()
                .filter(other -> !other.isStock() && !other.tunnelKey().equals(gateway.tunnelKey())
                        && other.prefixes().stream()
                                .anyMatch(prefix -> offered.contains(prefix) || gateway.prefixes().contains(prefix)))
                .map(other -> other.traffic().metric()).toList();
        return taken.contains(gateway.traffic().metric())
                ? Integer.valueOf(Math.min(Collections.max(taken) + METRIC_STEP, TrafficOptions.METRIC_MAX))
                : null;
    }

    /** The peers whose version is older than this one. */
    public static List<Overview.Older> olderThan(Release own, Collection<NeighbourView> neighbours) {
        List<Overview.Older> older = new ArrayList<>();
        for (NeighbourView view : neighbours) {
            Release release = view.record() == null ? Release.UNTOLD : RecordExtension.release(view.record());
            if (release == null || release.isOlderThan(own)) {
                older.add(new Overview.Older(view.grant().name(), release == null ? null : release.toString()));
            }
        }
        older.sort(Comparator.comparing(Overview.Older::name));
        return older;
    }

    /** A living peer without a path counts as reached if nothing is wrong: a path is found when it is needed. */
    public boolean isReached(NeighbourView view) {
        return !deviceEndpoints.isCutOff(view) && switch (view.state()) {
            case ALIVE -> view.pathClass() != PathClass.NONE || why.whyNot(view) == null;
            case SUSPECT -> view.pathClass() != PathClass.NONE || why.needsNoPath(view);
            case DEAD, LEFT, UNKNOWN -> false;
        };
    }

    /** A moment without answers must not send people looking for a fault. */
    private static boolean mayBePausing(NeighbourView view) {
        return (view.state() == MemberState.ALIVE || view.state() == MemberState.SUSPECT)
                && view.candidates().stream().anyMatch(path -> path.chosen() && path.hasJustFailed());
    }

    /** The owner of the default route, first of one that is in use. */
    private static Overview.@Nullable Exit exit(List<RouteView> routes, ExitGrants exits) {
        return routes.stream().filter(route -> exits.sources().containsKey(route.prefix()))
                .min(Comparator.comparing((RouteView route) -> !route.active()))
                .map(route -> new Overview.Exit(route.peer(), route.active())).orElse(null);
    }
}
