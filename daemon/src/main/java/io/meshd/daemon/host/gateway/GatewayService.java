package io.meshd.daemon.host.gateway;

import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StateFiles;
import io.meshd.netio.firewall.HostFirewall;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.system.HostSystem;
import java.util.List;
import java.util.Set;

/** Runs {@link GatewayKeeper}. Thread-safe. */
public final class GatewayService implements Part {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final long STOP_MILLIS = 4_000;

    private final MachineRunner<GatewayKeeper> runner;
    private volatile List<String> notes = List.of();
    /** Used only by {@link #follow}. */
    private volatile GatewaySettings wanted = GatewaySettings.NOTHING;

    /** {@code device} is the name of the mesh's interface. */
    public GatewayService(MachineRunner.Factory runners, String device, HostSystem system, Nftables nftables,
            HostFirewall programs, StateFiles state) {
        this.runner = runners.create("meshd-gateway", "the forwarding of packets",
                new GatewayKeeper(device, system, nftables, programs, state));
    }

    @Override
    public void follow(Snapshot now) {
        want(GatewaySettings.of(now));
    }

    public void want(GatewaySettings settings) {
        // A step reads all routes of the host, and most changes of trust do not concern the gateway.
        if (!settings.equals(wanted)) {
            wanted = settings;
            runner.tell(GatewaySettings.class, keeper -> keeper.want(settings));
        }
    }

    /** See {@link GatewayKeeper#check}. Must be called before {@link #start}, and after each change of the network. */
    public void check(Set<Integer> own, Set<Integer> meshes) {
        runner.tell(Set.class, keeper -> keeper.check(own, meshes));
    }

    @Override
    public void start() {
        runner.start(keeper -> notes = keeper.notes());
    }

    @Override
    public List<String> notes() {
        return notes;
    }

    /** For {@link MachineRunner#settle}. */
    public MachineRunner<?> runner() {
        return runner;
    }

    @Override
    public void close() throws InterruptedException {
        if (!runner.stop(STOP_MILLIS)) {
            LOG.log(System.Logger.Level.WARNING, "the host's forwarding is restored at the next start");
        }
    }
}
