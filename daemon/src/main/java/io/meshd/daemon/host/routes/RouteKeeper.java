package io.meshd.daemon.host.routes;

import io.meshd.daemon.core.HostMachine;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.WarningSet;
import io.meshd.daemon.host.exit.ExitFirewall;
import io.meshd.daemon.host.exit.ExitRoutes;
import io.meshd.daemon.host.exit.ExitSettings;
import io.meshd.daemon.host.exit.SavedGrant;
import io.meshd.daemon.packets.MeshLink;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.Trust;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.netio.system.HostSystem;
import io.meshd.node.RouteView;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the interface of the mesh, its addresses and its routes as they are wanted, even if other programs change them.
 * It runs no program, so a slow nft cannot delay a route.
 */
public final class RouteKeeper implements HostMachine {
    /** Worse than what network tools give to routes of local networks, which therefore win against a peer's prefix. */
    static final int METRIC = 9_000;
    /** The routes into the kernel's WireGuard win against those into the TUN. */
    public static final int KERNEL_METRIC = METRIC - 1;

    private static final System.Logger LOG = System.getLogger("io.meshd.netio");

    private final RoutingConfiguration routing;
    private final MeshLink link;
    private final StateFiles state;
    private final WarningSet warnings = new WarningSet();
    private final ExitRoutes exits;
    private final InterfaceAddresses addresses;
    private final PeerRoutes peers;
    private int index;
    private String interfaceName;

    /** Input that the next step applies; null if there is none. */
    private @Nullable ExitSettings nextExit;
    private @Nullable InterfaceSettings nextSettings;
    /**
     * Null until the node has said which routes it wants. Until then, the routes that a killed daemon has left keep
     * packets from leaking.
     */
    private @Nullable List<RouteView> plan;
    private List<Integer> tunnelPorts = List.of();
    private boolean isPlanDue;
    private boolean isCheckDue;

    private Map<Prefix, RouteProblem> problems = Map.of();
    // What the last step has done.
    private boolean hasChangedRoutes;
    private boolean hasAppliedPlan;
    private @Nullable InterfaceSettings appliedSettings;

    /** The subjects of the warnings about steps that have failed. */
    private enum Failure {
        SETTINGS, INTERFACE, ROUTES
    }

    /** What a reload can change about the interface. */
    public record InterfaceSettings(List<Overlay> addresses, int mtu) {}

    /**
     * What the last step has done.
     *
     * @param hasChangedRoutes whether the node's plan has changed a route
     * @param hasAppliedPlan   whether the routes are in place, so that the rules for an exit node can follow
     * @param settings         the settings that the interface has got; null if it has got none
     */
    record Effects(boolean hasChangedRoutes, boolean hasAppliedPlan, @Nullable InterfaceSettings settings) {}

    RouteKeeper(HostSystem system, MeshLink link, StateFiles state, SavedGrant saved) {
        this.routing = system.routing();
        this.link = link;
        this.state = state;
        this.exits = new ExitRoutes(system, saved, warnings);
        this.addresses = new InterfaceAddresses(routing, exits, warnings);
        this.peers = new PeerRoutes(routing, addresses, state, warnings);
        this.index = link.index();
        this.interfaceName = link.name();
    }

    /** Gives the interface its addresses, switches it on, and turns on the kill switch. Precedes the first step. */
    void bringUp(List<Overlay> overlays, ExitSettings exit) throws IOException {
        boolean _ = exits.follow(exit);
        link.setPersistent(exits.isUsed());
        addresses.takeOver(index, overlays);
        routing.setUp(index, true);
        blockInternet();
    }

    // Input.

    void wantExit(ExitSettings exit) {
        nextExit = exit;
    }

    void follow(Trust trust) {
        peers.follow(trust);
    }

    void configure(InterfaceSettings settings) {
        nextSettings = settings;
    }

    void wantRoutes(List<RouteView> routes) {
        plan = List.copyOf(routes);
        isPlanDue = true;
    }

    /** Sets the UDP ports from which the tunnels send, from the next {@link #check} on. */
    void tunnelsUse(List<Integer> ports) {
        tunnelPorts = ports;
    }

    /** Makes the next step restore what others have removed. */
    void check() {
        isCheckDue = true;
    }

    @Override
    public Result step(long nowNanos) {
        hasChangedRoutes = false;
        hasAppliedPlan = false;
        appliedSettings = null;
        if (nextExit != null) {
            isPlanDue |= exits.follow(nextExit);
            nextExit = null;
            blockInternet();
        }
        if (nextSettings != null) {
            applySettings(nextSettings);
        }
        if (isPlanDue) {
            isPlanDue = false;
            hasChangedRoutes = applyPlan();
        }
        if (isCheckDue && !link.isClosed() && restore()) {
            LOG.log(System.Logger.Level.WARNING,
                    "another program removed addresses or routes of the mesh, which were restored");
        }
        // After a failure, the next step restores addresses and routes.
        isCheckDue = Stream.of(Failure.values()).anyMatch(failure -> warnings.get(failure) != null);
        return isCheckDue ? Result.FAILED : Result.DONE;
    }

    /** Turns on the kill switch if an exit node is granted, without waiting for the node. */
    private void blockInternet() {
        if (!exits.isUsed()) {
            return;
        }
        try {
            link.setPersistent(true);
            exits.blockInternet(link.name(), index);
        } catch (IOException e) {
            routesFailed(e);
        }
    }

    private void routesFailed(IOException e) {
        warnings.set(Failure.ROUTES, WarningCode.ROUTE, "cannot set the routes of the mesh: " + e.getMessage());
    }

    private void applySettings(InterfaceSettings settings) {
        try {
            link.mtu(settings.mtu);
            addresses.want(settings.addresses);
            if (addresses.apply(index)) {
                blockInternet();
                isPlanDue = true;
            }
            nextSettings = null;
            appliedSettings = settings;
            warnings.set(Failure.SETTINGS, null);
        } catch (IOException e) {
            warnings.set(Failure.SETTINGS, WarningCode.INTERFACE, cannotChange(e));
        }
    }

    /** The warning for an interface that has not taken new settings. */
    public static String cannotChange(IOException e) {
        return "cannot change the interface: " + e.getMessage() + ": `meshd reload` tries again";
    }

    /** Makes the kernel's routes match the plan, and returns whether something was changed. */
    private boolean applyPlan() {
        List<RouteView> routes = plan;
        if (routes == null) {
            return false;
        }
        Map<Prefix, RouteProblem> found = new HashMap<>();
        boolean changed = false;
        try {
            do {
                found.clear();
                changed |= peers.install(routes, index, tunnelPorts, found);
                changed |= exits.apply(routes, index, found);
                OlderMark.renew(routing);
                link.setPersistent(exits.isUsed());
                hasAppliedPlan = true;
                peers.removeSurplus();
            } while (peers.findOverridden(routes, index, found));
            warnings.set(Failure.ROUTES, null);
        } catch (IOException e) {
            routesFailed(e);
        }
        problems = found;
        return changed;
    }

    /** Restores what others have removed, and returns whether there was anything. */
    private boolean restore() {
        peers.invalidate();
        boolean changed = index != link.index();
        index = link.index();
        try {
            changed |= addresses.apply(index);
            changed |= switchOn();
            changed |= addresses.restoreRanges(index);
            warnings.set(Failure.INTERFACE, null);
        } catch (IOException e) {
            warnings.set(Failure.INTERFACE, WarningCode.ROUTE,
                    "cannot set up the interface of the mesh: " + e.getMessage());
            return false;
        }
        return applyPlan() || changed;
    }

    private boolean switchOn() throws IOException {
        Link present = routing.link(index);
        if (present != null) {
            interfaceName = present.name();
        }
        if (present != null && present.isUp()) {
            return false;
        }
        routing.setUp(index, true);
        return true;
    }

    public static Prefix prefix(Route route) {
        return Prefix.around(IpAddress.of(route.destination()), route.length());
    }

    // Output.

    Effects effects() {
        return new Effects(hasChangedRoutes, hasAppliedPlan, appliedSettings);
    }

    /** See {@link ExitRoutes#firewall}. */
    ExitFirewall.@Nullable Wanted exitFirewall() {
        return exits.firewall(link.name(), index, Objects.requireNonNullElse(plan, List.of()));
    }

    RouteStatus status() {
        Warning broken = warnings.get(Failure.INTERFACE);
        return new RouteStatus(interfaceName, addresses.refused(),
                broken == null ? null : RouteProblem.of(broken.text()), problems, exits.isUsed());
    }

    @Override
    public List<Warning> warnings() {
        return warnings.all();
    }

    /** Removes what does not disappear with the interface. With an exit node, the interface and its rules stay. */
    @Override
    public void stop() throws IOException {
        try {
            exits.stop(link.name(), index);
        } finally {
            peers.removeAll(index);
        }
        // After a failure the prefixes stay saved, and the next start removes their routes.
        state.writeRoutes(Set.of());
    }
}
