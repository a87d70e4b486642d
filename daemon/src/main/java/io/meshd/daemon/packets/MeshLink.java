package io.meshd.daemon.packets;

import java.io.IOException;

/** The interface of the mesh, as its routes and rules see it. {@link MeshInterface} is the real one. Thread-safe. */
public interface MeshLink {
    /** The configured name. */
    String name();

    /** The kernel's number, which changes if the interface is created again. */
    int index();

    boolean isClosed();

    /** Changes the MTU of the interface, also for a device that replaces this one. */
    void mtu(int bytes) throws IOException;

    /**
     * Sets whether the interface remains, with its addresses and routes, when this program ends, also if it is killed.
     * Packets for the mesh then take no other route.
     */
    void setPersistent(boolean persistent) throws IOException;
}
