package io.meshd.daemon.host.exit;

import io.meshd.daemon.core.HostMachine;
import io.meshd.daemon.core.StateFiles;
import io.meshd.daemon.core.WarningSet;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.system.HostSystem;
import io.meshd.node.RouteView;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the nftables rules that an exit node needs besides its routes: those of {@link ExitForwarding} and of
 * {@link ExitQueries}. They stay when the daemon stops, as long as the exit node is granted.
 */
public final class ExitFirewall implements HostMachine {
    private final HostSystem system;
    private final Nftables nftables;
    private final Firewall firewall;
    private final SavedGrant saved;
    private final WarningSet warnings = new WarningSet();
    private final ExitForwarding forwarding;
    private final ExitQueries queries;
    /** Null while no exit node is granted. */
    private @Nullable Wanted wanted;
    /**
     * Whether this daemon or its last run may have loaded the tables. All daemons of a host share them, so they are
     * otherwise removed only when no daemon uses an exit node.
     */
    private boolean mayHaveRules;
    private long steppedNanos;

    /**
     * The exit node whose routes are in place.
     *
     * @param device name of the mesh's interface
     * @param index  its number
     * @param plan   all routes of the mesh
     */
    public record Wanted(String device, int index, List<RouteView> plan, ExitSettings settings) {}

    ExitFirewall(HostSystem system, Nftables nftables, StateFiles state, SavedGrant saved) {
        this.system = system;
        this.nftables = nftables;
        this.firewall = new Firewall(nftables);
        this.saved = saved;
        this.mayHaveRules = saved.mayBeLeft() || state.queriesExit() != null;
        this.forwarding = new ExitForwarding(system.sysctls(), nftables, firewall, warnings);
        this.queries = new ExitQueries(system, firewall, state, warnings, mayHaveRules);
    }

    void want(@Nullable Wanted next) {
        wanted = next;
    }

    /** The part that asks {@link ExitProbe}, and takes its answers. */
    ExitQueries queries() {
        return queries;
    }

    @Override
    public Result step(long nowNanos) {
        steppedNanos = nowNanos;
        try {
            boolean isDone = wanted == null ? remove() : keep(nowNanos, wanted);
            warnings.set(ExitFirewall.class, null);
            return isDone ? Result.DONE : Result.FAILED;
        } catch (IOException e) {
            warnings.set(ExitFirewall.class, WarningCode.EXIT_NODE,
                    "cannot check the firewall rules for the exit node: " + e.getMessage());
            return Result.FAILED;
        }
    }

    private boolean keep(long nowNanos, Wanted exit) throws IOException {
        mayHaveRules = true;
        saved.rules(true);
        // Queries come first, because they leak until their rules are loaded.
        boolean isDone = queries.keep(nowNanos, exit);
        forwarding.keep(nowNanos, exit.device, exit.plan.stream().map(RouteView::prefix).toList());
        return isDone;
    }

    private boolean remove() throws IOException {
        forwarding.reset();
        queries.reset();
        boolean isGone = !(mayHaveRules || InternetAccess.hasUnusedTables(nftables, system.routing()))
                || InternetAccess.removeTables(firewall);
        mayHaveRules &= !isGone;
        // Also after a failure: otherwise the next boot would block the internet without an exit node.
        saved.rules(false);
        return isGone;
    }

    @Override
    public long nextDeadlineNanos(long nowNanos) {
        return queries.nextProbeNanos();
    }

    @Override
    public List<Warning> warnings() {
        return warnings.all();
    }

    @Override
    public void stop() throws IOException {
        if (!saved.isGranted()) {
            boolean _ = remove();
        } else {
            queries.leaveClosed(steppedNanos);
        }
    }
}
