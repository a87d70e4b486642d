package io.meshd.daemon.host.routes;

import io.meshd.daemon.core.CleanupStack;
import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.host.exit.ExitService;
import io.meshd.daemon.host.exit.ExitSettings;
import io.meshd.daemon.host.exit.SavedGrant;
import io.meshd.daemon.packets.MeshLink;
import io.meshd.identity.Trust;
import io.meshd.netio.system.HostSystem;
import io.meshd.node.RouteView;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;

/** Runs {@link RouteKeeper}, and lets the rules for an exit node follow its routes. Thread-safe. */
public final class RouteService {
    private static final long STOP_MILLIS = 6_000;

    private final MachineRunner<RouteKeeper> runner;
    private final ExitService exit;
    private volatile RouteStatus status;

    /** Learns of changes, on the thread of the routes. */
    public interface Listener {
        /** A plan of the node has changed routes. */
        void routesChanged();

        /** The interface has taken new settings. These omit the addresses that the host refuses. */
        void configured(RouteKeeper.InterfaceSettings settings);
    }

    private RouteService(MachineRunner<RouteKeeper> runner, ExitService exit, RouteStatus status) {
        this.runner = runner;
        this.exit = exit;
        this.status = status;
    }

    /**
     * Brings up the interface. With an exit node, that blocks internet traffic before anything else can fail.
     *
     * @param cleanup gets the steps that undo everything, also if this method fails
     */
    public static RouteService open(MachineRunner.Factory runners, HostSystem system, MeshLink link, StateFiles state,
            Function<SavedGrant, ExitService> exits, List<Overlay> addresses, ExitSettings settings,
            CleanupStack cleanup) throws IOException {
        SavedGrant saved = new SavedGrant(state);
        ExitService exit = exits.apply(saved);
        cleanup.add(exit::stop);
        RouteKeeper keeper = new RouteKeeper(system, link, state, saved);
        MachineRunner<RouteKeeper> runner = runners.create("meshd-routes", "the control of the mesh's routes", keeper);
        cleanup.add(() -> runner.stop(STOP_MILLIS));
        keeper.bringUp(addresses, settings);
        return new RouteService(runner, exit, keeper.status());
    }

    /** {@code tunnelPorts} are the UDP ports from which the tunnels send. */
    public void start(List<Integer> tunnelPorts, Listener listener) {
        runner.tell("ports", keeper -> keeper.tunnelsUse(tunnelPorts));
        exit.start();
        runner.start(keeper -> {
            RouteStatus present = keeper.status();
            status = present;
            RouteKeeper.Effects effects = keeper.effects();
            if (effects.hasAppliedPlan()) {
                exit.want(keeper.exitFirewall());
            }
            RouteKeeper.InterfaceSettings settings = effects.settings();
            if (settings != null) {
                listener.configured(
                        new RouteKeeper.InterfaceSettings(present.accepted(settings.addresses()), settings.mtu()));
            }
            if (effects.hasChangedRoutes()) {
                listener.routesChanged();
            }
        });
    }

    public void configure(RouteKeeper.InterfaceSettings settings) {
        runner.tell("settings", keeper -> keeper.configure(settings));
    }

    public void follow(Trust trust) {
        runner.tell("trust", keeper -> keeper.follow(trust));
    }

    public void wantExit(ExitSettings settings) {
        runner.tell("exit", keeper -> keeper.wantExit(settings));
    }

    public void wantRoutes(List<RouteView> plan) {
        runner.tell("plan", keeper -> keeper.wantRoutes(plan));
    }

    /** Restores what other programs have removed. */
    public void check(List<Integer> tunnelPorts) {
        runner.tell("check", keeper -> {
            keeper.tunnelsUse(tunnelPorts);
            keeper.check();
        });
    }

    public RouteStatus status() {
        return status;
    }

    /** For {@link MachineRunner#settle}. */
    public MachineRunner<?> runner() {
        return runner;
    }

    public ExitService exit() {
        return exit;
    }
}
