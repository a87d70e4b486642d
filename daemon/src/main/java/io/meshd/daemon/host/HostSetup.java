package io.meshd.daemon.host;

import io.meshd.control.StatusReport;
import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.kernel.KernelOffload;
import io.meshd.daemon.packets.NodeSockets;
import io.meshd.daemon.packets.PacketDevice;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.tunnel.PacketCiphers;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One {@code HostMode} in a running daemon: its packets, and all that it changes on the host, such as addresses, routes,
 * firewall and names. The defaults are those of a daemon that changes nothing.
 */
public interface HostSetup extends Part, PacketDevice {
    HostSetup NONE = new HostSetup() {};
    /** The answer to a reload does not depend on the interface and the firewall, which follow by themselves. */
    long RELOAD_PATIENCE_MILLIS = 3_500;

    /** The rest of the daemon. {@code hasDecisions} says whether this host has all decisions that a peer has. */
    record Surroundings(Supplier<Snapshot> snapshot, NodeSockets sockets, NetworkWatch watch, KernelOffload offload,
            PacketCiphers ciphers, BooleanSupplier hasDecisions) {}

    /** Creates the parts of this mode, such as names and the gateway. Called once. */
    default void addParts(Surroundings around, Consumer<Part> parts) throws IOException {}

    /** The proxy and the forwarded and exposed ports; null if the host has no address in the mesh. */
    default @Nullable ConfiguredPorts ports() {
        return null;
    }

    /** Lets peers take what programs have written, and returns the bytes that they lack. May be called twice. */
    default long finish() {
        ConfiguredPorts open = ports();
        return open == null ? 0 : open.finish();
    }

    /** The present name of the mesh's interface; null if there is none. */
    default @Nullable String interfaceName() {
        return null;
    }

    /** The numbers of that interface and of the kernel's WireGuard beside it, as far as they exist. */
    default Set<Integer> interfaces() {
        return Set.of();
    }

    /** Null unless programs use a proxy. */
    default StatusReport.@Nullable Userspace proxyStatus() {
        return null;
    }

    /** Sets the routes that the node wants; returns whether something was changed. Thread of {@link NetworkWatch}. */
    default boolean apply(List<RouteView> routes) {
        return false;
    }

    /** Restores what others have removed; returns whether that was necessary. Thread of {@link NetworkWatch}. */
    default boolean restore() throws IOException {
        return false;
    }

    /** Whether packets for the internet go through an exit node. Thread of {@link NetworkWatch}. */
    default boolean hasExitNode() {
        return false;
    }

    /** Checks whether the host has other networks, or another resolver. */
    default void lookAgain() {}

    /** Whether programs find the present names of the mesh, as far as they ever will. */
    default boolean hasAnnouncedNames() {
        return true;
    }

    /** These addresses without those that the host refuses. */
    default List<Overlay> accepted(List<Overlay> own) {
        return own;
    }

    /** The prefixes whose packets the daemon itself sends back into the mesh, without a route of the kernel. */
    default Set<Prefix> forwarded() {
        return Set.of();
    }

    /** The own addresses that the host refuses. */
    default Set<IpAddress> refused() {
        return Set.of();
    }

    /** Why the kernel has no route for a prefix; null when it has. */
    default @Nullable RouteProblem problem(Prefix prefix) {
        return new RouteProblem(RouteProblem.Cause.NO_INTERFACE, "there is no interface");
    }

    /** The domain of the mesh's names; null when there are none. */
    default @Nullable String domain() {
        return null;
    }

    /** Whether programs find these names only if they ask the daemon themselves. */
    default boolean areNamesUnregistered() {
        return false;
    }
}
