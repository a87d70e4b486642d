package io.meshd.daemon.host.routes;

import io.meshd.daemon.core.Overlay;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.protocol.status.RouteProblem;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of the mesh's interface and its routes.
 *
 * @param interfaceName its present name, which somebody may have changed; null if there is no interface
 * @param refused       the own addresses that the host refuses, because it has no IPv6
 * @param ofAll         the problem that affects every route; null if there is none
 * @param problems      why the kernel has no route for a prefix
 * @param hasExitNode   whether packets for the internet go through an exit node, or would if it were available
 */
public record RouteStatus(@Nullable String interfaceName, Set<IpAddress> refused, @Nullable RouteProblem ofAll,
        Map<Prefix, RouteProblem> problems, boolean hasExitNode) {
    public static final RouteStatus NO_INTERFACE = new RouteStatus(null, Set.of(),
            new RouteProblem(RouteProblem.Cause.NO_INTERFACE, "there is no interface"), Map.of(), false);
    /** A host in user space needs no routes of the kernel. */
    public static final RouteStatus NOT_NEEDED = new RouteStatus(null, Set.of(), null, Map.of(), false);

    public RouteStatus {
        refused = Set.copyOf(refused);
        problems = Map.copyOf(problems);
    }

    /** Why the kernel has no route for a prefix; null when it has. */
    public @Nullable RouteProblem problem(Prefix prefix) {
        return ofAll != null ? ofAll : problems.get(prefix);
    }

    /** These addresses without those that the host refuses. */
    public List<Overlay> accepted(List<Overlay> own) {
        return own.stream().filter(overlay -> !refused.contains(overlay.address())).toList();
    }
}
