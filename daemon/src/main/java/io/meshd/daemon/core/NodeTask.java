package io.meshd.daemon.core;

import io.meshd.node.core.MeshNode;

/** A task for the node thread. */
@FunctionalInterface
public interface NodeTask {
    void run(MeshNode node, long nowNanos);
}
