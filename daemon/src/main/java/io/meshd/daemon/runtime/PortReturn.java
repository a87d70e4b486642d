package io.meshd.daemon.runtime;

import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.node.NeighbourView;
import io.meshd.node.PeerGrant;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.Collection;
import java.util.List;

/**
 * Takes the configured UDP port as soon as it is free, if a host in user space had to start with another. Members follow any
 * port, but WireGuard devices do not.
 */
final class PortReturn implements Part {
    private final SharedPort port;
    /** 0 if any port will do. */
    private volatile int wanted;

    PortReturn(SharedPort port) {
        this.port = port;
    }

    @Override
    public void follow(Snapshot now) {
        boolean hasDevices = now.node().grants().stream().anyMatch(PeerGrant::isStock);
        wanted = hasDevices && now.config().tun().userspace() && now.config().node().listenPort() != port.number()
                ? now.config().node().listenPort()
                : 0;
    }

    @Override
    public void tick(boolean retries) {
        int number = wanted;
        try {
            if (number != 0) {
                port.moveTo(number);
                wanted = 0;
            }
        } catch (IOException _) {
            // The warning stays.
        }
    }

    @Override
    public List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> peers) {
        int number = wanted;
        return number == 0
                ? List.of()
                : List.of(Warning.of(WarningCode.DEVICE,
                        "WireGuard devices cannot reach this host, because UDP port " + number
                                + " is taken: stop the program that has it"));
    }
}
