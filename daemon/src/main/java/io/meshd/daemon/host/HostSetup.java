package io.meshd.daemon.host;

import io.meshd.daemon.core.Overlay;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.packets.MeshInterface;
import io.meshd.daemon.packets.SharedPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.netio.tun.TunDevice;
import io.meshd.node.RouteView;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All that the daemon changes on its host: interface, addresses, routes, firewall and names. The defaults are those of
 * a daemon that changes nothing.
 */
public interface HostSetup extends Part {
    HostSetup NONE = new HostSetup() {};

    /** The interface of the mesh; null if there is none. */
    default @Nullable MeshInterface device() {
        return null;
    }

    /**
     * Creates the parts that need the port. Called once, before {@link #follow}.
     *
     * @param interfaces returns the interfaces of this mesh
     */
    default void connect(Snapshot first, SharedPort port, NetworkWatch watch, KernelOffload offload,
            Supplier<Set<Integer>> interfaces) {}

    @Override
    default void follow(Snapshot now) {}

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

    /** Creates the interface again after another program has removed it. */
    default void reopen(TunDevice gone) throws IOException {}

    /** Checks whether the host has other networks, or another resolver. */
    default void lookAgain() {}

    /** Waits until the firewall has followed the last snapshot; returns whether it has in time. */
    default boolean settle(long patienceMillis) throws InterruptedException {
        return true;
    }

    /** Whether programs find the present names of the mesh, as far as they ever will. */
    default boolean hasAnnouncedNames() {
        return true;
    }

    /** These addresses without those that the host refuses. */
    default List<Overlay> accepted(List<Overlay> own) {
        return own;
    }

    /** The own addresses that the host refuses. */
    default Set<IpAddress> refused() {
        return Set.of();
    }

    /** Why the kernel has no route for a prefix; null when it has. */
    default @Nullable String problem(Prefix prefix) {
        return "there is no interface";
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
