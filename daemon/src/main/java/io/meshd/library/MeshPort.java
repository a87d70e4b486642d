package io.meshd.library;

import io.meshd.daemon.proxy.ProgramPorts;

/** A port that leads into or out of a mesh. It stays open until it or its {@link MeshHost} is closed. */
public final class MeshPort implements AutoCloseable {

    private final ProgramPorts.Opened port;

    MeshPort(ProgramPorts.Opened port) {
        this.port = port;
    }

    /** Its number: in the mesh for an exposed port, and at 127.0.0.1 for a forwarded one. */
    public int number() {
        return port.number();
    }

    /**
     * Waits while peers take what was written. Then closes the port, and resets its open connections.
     *
     * @throws java.io.UncheckedIOException if written data was not delivered
     */
    @Override
    public void close() {
        MeshHost.requireDelivered(port.closing());
    }
}
