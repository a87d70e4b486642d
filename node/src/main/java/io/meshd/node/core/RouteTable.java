package io.meshd.node.core;

import io.meshd.identity.Prefix;
import io.meshd.node.HostRoutes;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.NodePlan;
import io.meshd.node.RouteView;
import io.meshd.node.forwarding.AccessTable;
import io.meshd.node.forwarding.DataPlane;
import io.meshd.node.forwarding.DeviceRoutes;
import io.meshd.node.forwarding.OffloadPolicy;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.peers.RoutePlan;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.protocol.time.Deadlines;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.Parties;
import io.meshd.tunnel.Routes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the routes of a node and publishes them to the reader threads and the host. Node thread. */
final class RouteTable {
    private final OwnRecord own;
    private final Neighbours neighbours;
    private final DataPlane dataPlane;
    private final NodeEnvironment environment;
    private final SharedPrefixes shared = new SharedPrefixes();
    private final List<Neighbour> noted = new ArrayList<>();
    /** The last published routes; null before the node starts. */
    private @Nullable List<RouteView> routes;
    /** The routes of this host; null while they are not known. */
    private @Nullable HostRoutes host;
    private @Nullable AccessTable access;
    private List<Prefix> withdrawn = List.of();
    private NodePlan.ForwardedDevices devices = NodePlan.ForwardedDevices.NONE;
    /** Computed when it is first asked for after a change. */
    private @Nullable OffloadPolicy offloadPolicy;
    /** The routes of each neighbour by its own state, regardless of other owners of the same prefix. */
    private final Map<Neighbour, List<RouteView>> rows = new HashMap<>();
    /** The result of {@link RoutePlan#closed} for each neighbour that has withdrawn networks. */
    private final Map<Neighbour, List<Prefix>> closed = new HashMap<>();

    RouteTable(OwnRecord own, Neighbours neighbours, DataPlane dataPlane, NodeEnvironment environment) {
        this.own = own;
        this.neighbours = neighbours;
        this.dataPlane = dataPlane;
        this.environment = environment;
    }

    /** Computes all routes and publishes them to the reader threads and, if they have changed, to the host. */
    void publish(long nowNanos) {
        List<SharedPrefixes.Owned> all = new ArrayList<>();
        rows.clear();
        closed.clear();
        noted.clear();
        offloadPolicy = null;
        for (Neighbour neighbour : neighbours.all()) {
            List<RouteView> ofNeighbour = RoutePlan.of(List.of(neighbour));
            rows.put(neighbour, ofNeighbour);
            if (!neighbour.grant().withdrawn().isEmpty()) {
                closed.put(neighbour, RoutePlan.closed(neighbour));
            }
            ofNeighbour.forEach(route -> all.add(new SharedPrefixes.Owned(neighbour, route)));
        }
        List<RouteView> plan = shared.choose(nowNanos, all).stream().map(SharedPrefixes.Owned::route).toList();
        dataPlane.publish(neighbours.forwarding(plan, own.settings(), withdrawn, host,
                dataPlane.forwarding().destinations(), access, deviceRoutes(plan)));
        List<RouteView> before = routes == null ? List.of() : routes;
        routes = plan;
        if (!plan.equals(before)) {
            environment.routesChanged(RouteView.ofHost(plan));
        }
    }

    /**
     * Publishes the routes after a change that concerns only this neighbour. Does nothing if its routes are unchanged,
     * as they usually are.
     */
    void publish(long nowNanos, Neighbour neighbour) {
        if (!RoutePlan.of(List.of(neighbour)).equals(rows.get(neighbour))
                || !RoutePlan.closed(neighbour).equals(closed.getOrDefault(neighbour, List.of()))) {
            publish(nowNanos);
        }
    }

    /**
     * Notes a changed neighbour for {@link #publishNoted}. Publishing waits, because one message of membership can
     * change many neighbours.
     */
    void note(Neighbour neighbour) {
        noted.add(neighbour);
    }

    void publishNoted(long nowNanos) {
        while (!noted.isEmpty()) {
            publish(nowNanos, noted.removeLast());
        }
    }

    /** Sets the policy. The reader threads get it with the next routes, so that both agree on who has an address. */
    void access(@Nullable AccessPlan plan, List<Prefix> nowWithdrawn) {
        if (!Objects.equals(plan, access == null ? null : access.plan()) || !nowWithdrawn.equals(withdrawn)) {
            withdrawn = nowWithdrawn;
            access = plan == null ? null : new AccessTable(plan);
            environment.offloadDoubted();
        }
    }

    /**
     * Returns whether the kernel can enforce the policy for a neighbour. The kernel does not filter packets to devices,
     * and cannot tell the internet from other networks.
     */
    boolean mayOffload(Neighbour neighbour) {
        if (dataPlane.forwarding().ofDevices().concern(neighbour)) {
            return false;
        }
        return access == null || access.isExempt(neighbour.tunnel.key()) || (!neighbour.isStock()
                && !access.plan().isAwaited() && own.settings().prefixes().stream().allMatch(Parties::isNetwork));
    }

    /** Returns the policy for the kernel; null if there is none. */
    @Nullable
    OffloadPolicy offloadPolicy() {
        AccessTable table = access;
        if (table != null && offloadPolicy == null) {
            offloadPolicy = OffloadPolicy.of(table.plan(),
                    Stream.concat(own.settings().addresses().stream().map(Prefix::host),
                            own.settings().prefixes().stream().filter(Parties::isNetwork)).toList(),
                    neighbours.all().stream().filter(one -> table.isExempt(one.tunnel.key()))
                            .flatMap(one -> one.grant().prefixes().stream()).filter(Parties::isNetwork).toList());
        }
        return offloadPolicy;
    }

    /** Sets the devices, which the reader threads get with the next routes. */
    void devices(NodePlan.ForwardedDevices now) {
        devices = now;
    }

    private DeviceRoutes deviceRoutes(List<RouteView> plan) {
        if (host == null || devices.keys().isEmpty()) {
            return DeviceRoutes.NONE;
        }
        List<Prefix> local = host.prefixes().entrySet().stream()
                .filter(one -> one.getValue() == HostRoutes.Network.OTHER)
                .map(Map.Entry::getKey).toList();
        Predicate<Prefix> isHidden = lan -> Parties.isNetwork(lan)
                && local.stream().anyMatch(network -> Parties.contains(lan, network))
                && own.settings().prefixes().stream().filter(Parties::isNetwork).noneMatch(lan::overlaps);
        List<Routes.Route<Neighbour>> ofDevices = new ArrayList<>();
        List<Routes.Route<Neighbour>> ofGateways = new ArrayList<>();
        devices.lans().forEach((gateway, lans) -> lans.stream().filter(lan -> local.stream().anyMatch(lan::overlaps))
                .forEach(lan -> ofGateways.add(new Routes.Route<>(lan, neighbours.of(gateway)))));
        for (RouteView route : plan) {
            Neighbour owner = route.active() ? neighbours.of(route.owner()) : null;
            if (devices.keys().contains(route.owner())
                    && route.prefix().equals(Prefix.host(route.prefix().address()))) {
                ofDevices.add(new Routes.Route<>(route.prefix(), owner));
            } else if (owner != null && !owner.isStock() && owner.mapping == null && isHidden.test(route.prefix())) {
                ofGateways.add(new Routes.Route<>(route.prefix(), owner));
            }
        }
        // The longest prefix wins here too: a prefix of another owner within such a LAN does not go to the gateway.
        List<Prefix> lans = ofGateways.stream().map(Routes.Route::prefix).toList();
        Stream.concat(plan.stream().map(RouteView::prefix), own.settings().addresses().stream().map(Prefix::host))
                .filter(inner -> !lans.contains(inner) && lans.stream().anyMatch(lan -> Parties.contains(lan, inner)))
                .distinct().forEach(inner -> ofGateways.add(new Routes.Route<>(inner, null)));
        return new DeviceRoutes(ofDevices, ofGateways);
    }

    /** Sets the routes of this host. */
    void host(long nowNanos, HostRoutes now) {
        if (!now.equals(host)) {
            host = now;
            publish(nowNanos);
        }
    }

    /** Returns every granted prefix and whether it is active. */
    List<RouteView> routes() {
        return routes == null ? RoutePlan.of(neighbours.all()) : routes;
    }

    void handleTimeout(long nowNanos) {
        if (Deadlines.isDue(shared.nextDeadlineNanos(), nowNanos)) {
            publish(nowNanos);
        }
    }

    long nextDeadlineNanos() {
        return shared.nextDeadlineNanos();
    }
}
