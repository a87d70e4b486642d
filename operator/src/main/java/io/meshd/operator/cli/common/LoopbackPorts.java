package io.meshd.operator.cli.common;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.ports.PortForward;
import java.io.Closeable;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import org.jspecify.annotations.Nullable;

/** Tries ports before a command writes them into the configuration. */
public final class LoopbackPorts {

    private LoopbackPorts() {}

    /** Why this user cannot listen at a port; null if it is free. */
    public static @Nullable String problem(PortForward.Port port) {
        try (Closeable _ = port.isUdp()
                ? new DatagramSocket(port.number(), UserspaceConfig.LOOPBACK)
                : new ServerSocket(port.number(), 1, UserspaceConfig.LOOPBACK)) {
            return null;
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
