package io.meshd.daemon.packets;

import io.meshd.daemon.sockets.SharedStack;
import io.meshd.netio.tun.PacketBatch;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Writes packets to the host's network interface. Each thread has its own writer. */
@FunctionalInterface
public interface InterfaceWriter {
    /** For a daemon without an interface, which only relays and takes part in discovery. */
    InterfaceWriter NOWHERE = packets -> {};

    void write(PacketBatch packets) throws IOException;

    /** A writer to the one that this host has. */
    static InterfaceWriter of(@Nullable MeshInterface tun, @Nullable SharedStack stack) {
        return tun != null ? tun.newWriter() : stack != null ? stack::write : NOWHERE;
    }
}
