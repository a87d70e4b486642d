package io.meshd.daemon.core;

import io.meshd.control.ControlException;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.util.Collection;
import java.util.List;

/**
 * One feature of the daemon, with its whole life. {@code RunningDaemon} lists the parts, and each method is called on all
 * of them in that order, except {@link #close}.
 */
public interface Part {

    /**
     * Follows each reading of the configuration, also if that is the same as before: a reload repeats what failed, and
     * reads other files again. Precedes {@link #follow}, whose rules apply.
     */
    default void configure(Snapshot now) {}

    /**
     * Follows the newest decisions: the first ones before {@link #start}, others after a reload or a change of trust.
     * Must not wait for disks, other hosts or programs, because the next change may be the end of trust in a peer. One
     * thread at a time.
     */
    default void follow(Snapshot now) {}

    /** Waits until what a reload has begun is done, so that its command finds the result. The caller holds no lock. */
    default void awaitReload() throws ControlException, InterruptedException {}

    default void start() throws StartException, IOException {}

    /** All parts have started, and the operator has been told. */
    default void ready() {}

    /** Called each second, by one thread. {@code retries} is true every 30 s, for what is costly or has failed. */
    default void tick(boolean retries) {}

    /** Called about once a second on the node thread, so it must wait for nothing. */
    default void inspect(MeshNode node, long nowNanos) {}

    /** Takes the host's addresses outside the mesh and its default routers, after each check of its network. */
    default void attached(List<HostAddress> addresses, List<Gateway> routers) {}

    /** The warnings for {@code status} that depend on the node's present state. Node thread. */
    default List<Warning> warnings(MeshNode node, long nowNanos, Collection<NeighbourView> peers) {
        return List.of();
    }

    /** What {@code status} says without alarm, although the operator may act on it. */
    default List<String> notes() {
        return List.of();
    }

    /** The node has failed with all its sessions. The next one gets the state from {@link NodeLink}. Node thread. */
    default void nodeFailed() {}

    /** Called in reverse order, also after a start that has failed. */
    default void close() throws IOException, InterruptedException {}
}
