package io.meshd.control;

import io.meshd.protocol.PathClass;
import io.meshd.protocol.status.RouteProblem;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The prefixes of the peers, and whether the host has routes to them.
 *
 * @param routes by prefix
 */
public record RoutesReport(List<Route> routes) {
    public RoutesReport {
        routes = List.copyOf(routes);
    }

    /**
     * A prefix that a peer owns.
     *
     * @param prefix    such as "10.42.1.0/24"
     * @param peer      the owner's name
     * @param peerId    the owner's key; null for a WireGuard device
     * @param pathClass how its packets travel
     * @param installed whether the host's routing table contains it
     * @param reason    why it does not; null if it does
     * @param cause     the same in one word; also null if the daemon is older than this field
     * @param ofDevices whether the prefix is the block of addresses of the peer's WireGuard devices, and no network
     */
    public record Route(String prefix, String peer, @Nullable String peerId, PathClass pathClass,
            boolean installed,
            @Nullable String reason, RouteProblem.@Nullable Cause cause, boolean ofDevices) {

        public Route(String prefix, String peer, @Nullable String peerId, PathClass pathClass, boolean installed,
                @Nullable String reason, RouteProblem.@Nullable Cause cause) {
            this(prefix, peer, peerId, pathClass, installed, reason, cause, false);
        }

        /** The same route, marked as one to devices. */
        public Route toDevices() {
            return new Route(prefix, peer, peerId, pathClass, installed, reason, cause, true);
        }
        public static Route of(String prefix, String peer, @Nullable String peerId, PathClass pathClass,
                @Nullable RouteProblem problem) {
            return problem == null
                    ? new Route(prefix, peer, peerId, pathClass, true, null, null)
                    : new Route(prefix, peer, peerId, pathClass, false, problem.text(), problem.cause());
        }
    }
}
