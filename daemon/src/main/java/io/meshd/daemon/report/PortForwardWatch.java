package io.meshd.daemon.report;

import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.core.StateFiles;
import io.meshd.identity.IpAddress;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.node.core.MeshNode;
import io.meshd.node.diagnosis.RouterView;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers at which local address WireGuard devices reach this host through its router, and warns when the host has
 * another one, as after a restore on a new machine. Members find other paths, so nothing else would show it.
 */
public final class PortForwardWatch implements Part {

    private static final int LOOK_EVERY = 5;

    private final StateFiles state;

    private volatile boolean hasDevices;
    private volatile @Nullable IpAddress forwardedTo;
    private @Nullable IpAddress saved;
    private int inspections;

    public PortForwardWatch(StateFiles state) {
        this.state = state;
        this.saved = state.forwardedTo();
        this.forwardedTo = saved;
    }

    @Override
    public void follow(Snapshot now) {
        hasDevices = now.node().grants().stream().anyMatch(PeerGrant::isStock);
    }

    @Override
    public void inspect(MeshNode node, long nowNanos) {
        if (hasDevices && inspections++ % LOOK_EVERY == 0) {
            look(node.inspection().reachedByDevices(nowNanos));
        }
    }

    private void look(@Nullable IpAddress reachedAt) {
        forwardedTo = reachedAt == null ? forwardedTo : reachedAt;
    }

    @Override
    public List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> peers) {
        if (!hasDevices) {
            return List.of();
        }
        look(node.inspection().reachedByDevices(nowNanos));
        IpAddress former = forwardedTo;
        RouterView router = former == null ? null : node.inspection().router(nowNanos);
        // A mapping follows the address by itself.
        if (router == null || node.inspection().mappedPorts().containsValue(true)) {
            return List.of();
        }
        IpAddress present = IpAddress.of(router.local().getAddress());
        return present.equals(former)
                ? List.of()
                : List.of(new Warning(Warning.Kind.OTHER,
                        "WireGuard devices reached this host through the router at its former address " + former
                                + ", and none has done so at " + present,
                        "let the router forward UDP port " + router.local().getPort() + " to " + present
                                + ". This warning ends when a device connects from outside",
                        null, WarningCode.PORT_FORWARD));
    }

    @Override
    public synchronized void tick(boolean retries) {
        IpAddress now = forwardedTo;
        if (now != null && !now.equals(saved)) {
            state.writeForwardedTo(now);
            saved = now;
        }
    }
}
