package io.meshd.node;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.status.RouteProblem;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A granted prefix and whether packets for it are sent.
 *
 * @param prefix the range
 * @param peer   the local name of its owner
 * @param owner  the owner's key in the tunnel
 * @param active whether the owner is present and claims the prefix
 * @param reason why the prefix is inactive; null when active
 * @param wakes  whether the node needs packets for an inactive prefix too, because a connection wakes its owner
 */
public record RouteView(Prefix prefix, String peer, TunnelKey owner, boolean active, @Nullable RouteProblem reason,
        boolean wakes) {
    /** Returns this route as inactive for the given reason. */
    public RouteView inactive(RouteProblem why) {
        return new RouteView(prefix, peer, owner, false, why, wakes);
    }

    /** Returns the routes that the host needs. If several peers own a prefix, only the one in use is among them. */
    public static List<RouteView> ofHost(List<RouteView> routes) {
        Map<Prefix, RouteView> one = new LinkedHashMap<>();
        routes.forEach(route -> one.merge(route.prefix(), route, (first, other) -> other.active ? other : first));
        return List.copyOf(one.values());
    }
}
