package io.meshd.node.sim;

import io.meshd.identity.Prefix;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.PathView;
import io.meshd.node.NeighbourView;
import io.meshd.node.RouteView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks what must always hold, whatever faults there are: datagrams one by one, tables after every seventh event.
 *
 * <ul>
 * <li>No pair of key and counter is used for two different messages.
 * <li>A host sends only a few handshakes and probes to an address from which nothing ever came. Where no host ever was,
 * it sends at most three times the bytes that came with that source address ({@link AmplificationCheck}).
 * <li>A host's own handshakes with a peer are at least 5 s apart.
 * <li>At most one path of a peer is chosen, and something has come from it.
 * <li>Tables are bounded.
 * <li>A route is active exactly when trust, record and presence say so.
 * <li>An inner packet arrives at most once, unchanged, and from its owner ({@link SentPackets}).
 * <li>A host is given only packets to what it offers its peers, and ICMP errors about its own packets
 * ({@link DeliveryCheck}).
 * <li>No task inside the membership library ends in an exception.
 * </ul>
 */
final class Invariants {
    private static final int CANDIDATES_MAX = 32;
    private static final int DECISIONS_MAX = 64;

    private final SimulatedNetwork network;
    private final Map<SimulatedHost, Integer> events = new HashMap<>();
    private final Map<SimulatedHost, Nonces> nonces = new HashMap<>();
    private final Map<SimulatedHost, AmplificationCheck> amplificationChecks = new HashMap<>();

    /** Events between two checks of a host's tables. Large meshes cannot afford as many checks. */
    int viewsEvery = 7;

    Invariants(SimulatedNetwork network) {
        this.network = network;
    }

    static void require(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }

    /** For checks that run so often that building the message would take longer than the check. */
    private static void require(boolean holds, Supplier<String> what) {
        if (!holds) {
            throw new AssertionError(what.get());
        }
    }

    /** Must be called when a host begins a new run: it has new keys, and no address is proven. */
    void started(SimulatedHost host) {
        nonces.put(host, new Nonces(host.name));
        amplificationChecks.put(host, new AmplificationCheck(host));
    }

    void sent(SimulatedHost host, Datagram datagram) {
        if (DatagramKind.of(datagram.payload().toArray(), 0, datagram.payload().length()) == DatagramKind.DATA) {
            of(nonces, host).used(datagram.payload());
        }
        of(amplificationChecks, host).sent(network.nowNanos(), datagram,
                network.isInhabited(host.segment(), datagram.to()));
    }

    void heard(SimulatedHost host, Datagram datagram) {
        of(amplificationChecks, host).heard(datagram);
    }

    private static <T> T of(Map<SimulatedHost, T> map, SimulatedHost host) {
        T found = map.get(host);
        if (found == null) {
            throw new IllegalStateException(host + " never started");
        }
        return found;
    }

    /** Checks a node after it has handled an event. */
    void check(SimulatedHost host, MeshNode node) {
        require(host.isExpectedToFail() || node.inspection().defects() == 0,
                () -> "a task of membership failed at " + host);
        // The rest takes longer than the event itself, and what it finds lasts for many events.
        if (events.merge(host, 1, Integer::sum) % viewsEvery == 0) {
            checkViews(host, node);
        }
    }

    private void checkViews(SimulatedHost host, MeshNode node) {
        Map<TunnelKey, NeighbourView> views = new HashMap<>();
        for (NeighbourView view : node.neighbours(host.clockNanos())) {
            views.put(view.grant().tunnelKey(), view);
            checkPaths(host, view);
        }
        require(views.size() == host.grants().size(), () -> host + " has other peers than it trusts");
        Set<Prefix> carried = new HashSet<>();
        List<RouteView> routes = node.routes();
        for (RouteView route : routes) {
            require(!route.active() || carried.add(route.prefix()),
                    () -> host + " sends by several ways: " + route.prefix());
        }
        for (RouteView route : routes) {
            NeighbourView view = views.get(route.owner());
            require(view != null && view.grant().prefixes().contains(route.prefix()),
                    () -> host + " has a route that it does not grant: " + route);
            if (route.active() || !carried.contains(route.prefix())) {
                checkRoute(host, route, view);
            }
        }
        int granted = 0;
        for (NeighbourView view : views.values()) {
            granted += view.grant().prefixes().size();
        }
        int expected = granted;
        require(routes.size() == granted,
                () -> host + " has " + routes.size() + " routes for " + expected + " granted prefixes");
    }

    private void checkPaths(SimulatedHost host, NeighbourView view) {
        Supplier<String> who = () -> host + " to " + view.grant().name();
        PathView chosen = null;
        for (PathView path : view.candidates()) {
            require(chosen == null || !path.chosen(), () -> who.get() + ": several chosen paths");
            chosen = path.chosen() ? path : chosen;
        }
        require(view.candidates().size() <= CANDIDATES_MAX, () -> who.get() + ": too many candidates");
        require(view.decisions().size() <= DECISIONS_MAX, () -> who.get() + ": too many decisions");
        if (chosen != null) {
            require(chosen.endpoint().equals(view.endpoint()), () -> who.get() + ": two opinions of the chosen path");
            require(of(amplificationChecks, host).hasHeard(chosen.endpoint()),
                    () -> who.get() + " by a path that nothing came by");
        }
    }

    private static void checkRoute(SimulatedHost host, RouteView route, @Nullable NeighbourView view) {
        if (view != null && view.grant().isStock()) {
            require(route.active(), () -> host + " to a stock device: " + route);
            return;
        }
        NodeRecord record = view == null ? null : view.record();
        boolean claimed = record != null && record.networkId().equals(host.settings().networkId())
                && record.prefixes().contains(route.prefix());
        MemberState state = view == null ? MemberState.UNKNOWN : view.state();
        boolean member = state == MemberState.ALIVE || state == MemberState.SUSPECT;
        boolean possible = claimed && (member || (view != null && view.hasSession()));
        require(route.active() ? possible : !(claimed && member), () -> "active or not without reason at " + host + ": "
                + route + ", " + state + ", claims " + claims(record));
    }

    private static List<Prefix> claims(@Nullable NodeRecord record) {
        return record == null ? List.of() : record.prefixes();
    }
}
