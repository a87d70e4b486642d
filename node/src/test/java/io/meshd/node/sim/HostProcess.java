package io.meshd.node.sim;

import io.meshd.node.core.LanEvent;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Endpoint;
import java.util.function.Consumer;

/** Decides when one run of a node gets its input, on a {@link SimulatedHost} whose work takes time. */
interface HostProcess {

    /** Takes a datagram from the network. */
    void receive(byte[] datagram, Endpoint.Direct from, int trafficClass);

    /** Takes a beacon of local discovery. */
    void hear(LanEvent beacon);

    /** Takes a task of the host itself. */
    void offer(Consumer<MeshNode> task);

    /** Sends a datagram when the work that made it is done. */
    void transmit(Runnable sending);
}
