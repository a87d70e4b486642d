package io.meshd.daemon.host;

import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.host.kernel.KernelOffload;
import io.meshd.daemon.packets.NodeSockets;
import io.meshd.daemon.packets.PacketDevice;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.node.RouteView;
import io.meshd.tunnel.PacketCiphers;
import java.io.IOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One {@code HostMode} in a running daemon: its packets, and all that it changes on the host, such as addresses, routes,
 * firewall and names. The defaults are those of a daemon that changes nothing. Thread-safe.
 */
public interface HostSetup extends Part, PacketDevice {
    HostSetup NONE = () -> HostStatus.NONE;
    /** The answer to a reload does not depend on the interface, which follows by itself. */
    long RELOAD_PATIENCE_MILLIS = 3_500;

    /**
     * The rest of the daemon.
     *
     * @param checkNetwork asks for a {@link NetworkCheck}
     * @param hasDecisions whether this host has all decisions that a peer has
     */
    record Surroundings(Supplier<Snapshot> snapshot, NodeSockets sockets, KernelOffload offload, PacketCiphers ciphers,
            Runnable checkNetwork, BooleanSupplier hasDecisions) {}

    /** Creates the setup of a mode. */
    interface Factory {
        /** {@code parts} takes the parts of that mode, such as the gateway. */
        HostSetup create(Surroundings daemon, Consumer<Part> parts) throws IOException;
    }

    HostStatus status();

    /** Sets the routes that the node wants, without waiting for the kernel. */
    default void wantRoutes(List<RouteView> routes) {}

    /** Restores what other programs have removed, and returns when the routes are back. Precedes each network check. */
    default void repair() throws InterruptedException {}

    /** Waits until programs can use the present routes and names, and returns whether that took at most this long. */
    default boolean settle(long patienceMillis) throws InterruptedException {
        return true;
    }

    /** The proxy and the forwarded and exposed ports; null if the host has no address in the mesh. */
    default @Nullable ConfiguredPorts ports() {
        return null;
    }

    /** Lets peers take what programs have written, and returns the bytes that they lack. May be called twice. */
    default long finish() {
        ConfiguredPorts open = ports();
        return open == null ? 0 : open.finish();
    }
}
