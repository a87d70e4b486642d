package io.meshd.daemon.host;

import io.meshd.daemon.core.EventLog;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.kernel.KernelOffload;
import io.meshd.daemon.host.routes.RouteKeeper;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Gives the interfaces of the mesh their addresses and their MTU while the daemon runs. */
final class InterfaceSettings implements Part {
    private final MeshInterface device;
    private final RouteKeeper keeper;
    private final KernelOffload offload;
    private final NetworkWatch watch;
    private final EventLog log;
    /** Why the last change failed; null if it did not. Used only by the thread that acts on the host's network. */
    private @Nullable String problem;

    InterfaceSettings(MeshInterface device, RouteKeeper keeper, KernelOffload offload, NetworkWatch watch,
            EventLog log) {
        this.device = device;
        this.keeper = keeper;
        this.offload = offload;
        this.watch = watch;
        this.log = log;
    }

    @Override
    public void configure(Snapshot now) {
        watch.later(() -> apply(now));
    }

    private void apply(Snapshot now) {
        String found = null;
        try {
            int mtu = now.config().tun().mtu();
            device.mtu(mtu);
            keeper.readdress(now.overlays());
            offload.change(keeper.accepted(now.overlays()), mtu);
        } catch (IOException e) {
            found = "cannot change the interface: " + e.getMessage() + ": `meshd reload` tries again";
        }
        log.replace(WarningCode.INTERFACE, problem, found);
        problem = found;
    }
}
