package io.meshd.node.forwarding;

import io.meshd.node.peers.Neighbour;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Routes;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects this host's WireGuard devices with the gateways of LANs whose addresses this host has in a network of its own.
 * The kernel would send their packets into that network, which nobody has opened to the mesh here, and which may be another
 * LAN with the same addresses. So these packets go from tunnel to tunnel. Immutable, so any thread may use it.
 */
public final class DeviceRoutes {
    public static final DeviceRoutes NONE = new DeviceRoutes(List.of(), List.of());

    private final Routes<Neighbour> devices;
    private final Routes<Neighbour> gateways;
    private final Set<Neighbour> ends;

    public DeviceRoutes(List<Routes.Route<Neighbour>> devices, List<Routes.Route<Neighbour>> gateways) {
        this.devices = Routes.of(devices);
        this.gateways = Routes.of(gateways);
        this.ends = Stream.concat(devices.stream(), gateways.stream()).filter(_ -> !gateways.isEmpty())
                .map(Routes.Route::owner).filter(Objects::nonNull).collect(Collectors.toSet());
    }

    /** Whether some packets of this neighbour take these routes. */
    public boolean concern(Neighbour neighbour) {
        return ends.contains(neighbour);
    }

    /** Returns the sender if the packet comes from its end of such a route; else null. */
    @Nullable
    Neighbour source(byte[] packet, int offset, Peer sender) {
        Neighbour owner = (sender.isStock() ? devices : gateways).sourceOwner(packet, offset);
        return owner != null && owner.tunnel == sender ? owner : null;
    }

    /** Returns the other end if a packet of this sender takes such a route; else null. */
    @Nullable
    Neighbour nextHop(byte[] packet, int offset, Peer sender) {
        return ends.isEmpty() || source(packet, offset, sender) == null
                ? null
                : (sender.isStock() ? gateways : devices).destinationOwner(packet, offset);
    }

    /** Whether a packet of the sender takes such a route to this receiver. */
    boolean lead(byte[] packet, int offset, Peer sender, Peer receiver) {
        Neighbour next = nextHop(packet, offset, sender);
        return next != null && next.tunnel == receiver;
    }
}
