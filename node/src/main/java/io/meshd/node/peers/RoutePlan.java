package io.meshd.node.peers;

import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.node.RouteView;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.status.RouteProblem;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which granted prefixes are active.
 *
 * <p>A prefix is active when the local trust grants it, the owner's signed record for this network claims it, and the
 * owner is present. For a stock WireGuard device trust alone decides, because it has no record.
 */
public final class RoutePlan {
    private RoutePlan() {}

    public static List<RouteView> of(Collection<Neighbour> neighbours) {
        List<RouteView> plan = new ArrayList<>();
        for (Neighbour neighbour : neighbours) {
            for (Prefix prefix : neighbour.grant().prefixes()) {
                RouteProblem reason = inactiveReason(neighbour, prefix);
                plan.add(
                        new RouteView(prefix, neighbour.name(), neighbour.grant().tunnelKey(), reason == null, reason,
                                neighbour.isWokenByConnection));
            }
        }
        return plan;
    }

    private static @Nullable RouteProblem inactiveReason(Neighbour neighbour, Prefix prefix) {
        if (neighbour.isStock()) {
            return null;
        }
        if (neighbour.framesOnly) {
            return new RouteProblem(RouteProblem.Cause.OTHER_MESH, "its owner is of another network");
        }
        NodeRecord record = neighbour.record();
        if (!neighbour.isPresent()) {
            return record == null
                    ? RouteProblem.of("not seen yet")
                    : new RouteProblem(RouteProblem.Cause.OWNER_GONE, "its owner is gone");
        }
        if (record == null) {
            return RouteProblem.of("its owner's record is not known yet");
        }
        return record.prefixes().contains(PrefixMapping.there(prefix, neighbour.grant().traffic().mappings()))
                ? null
                : new RouteProblem(RouteProblem.Cause.UNCLAIMED, "not claimed by its owner");
    }

    /**
     * Returns the networks that the operator has withdrawn from a neighbour and that the neighbour may still claim. A
     * network that is no longer claimed is left out, because its addresses may now belong to anybody on the internet.
     */
    public static List<Prefix> closed(Neighbour neighbour) {
        NodeRecord record = neighbour.record();
        return neighbour.grant().withdrawn().stream().filter(network -> record == null
                || record.prefixes().stream().anyMatch(claim -> !claim.isDefaultRoute() && claim.overlaps(network)))
                .toList();
    }
}
