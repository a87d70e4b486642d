package io.meshd.daemon.proxy;

import io.meshd.config.UserspaceConfig;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Remembers for which peer each connection to an exposed service was made. Thread-safe. */
final class ExposedClients {

    private static final int SWEEP_MIN = 64;

    private final Map<InetSocketAddress, Client> byLocalEnd = new HashMap<>();
    private int sweepAt = SWEEP_MIN;

    private record Client(Socket toService, InetAddress peer) {}

    /** Notes a socket before it connects, because the service may ask as soon as it has accepted. */
    synchronized void add(Socket toService, InetAddress service, InetAddress peer) throws IOException {
        if (service.isLoopbackAddress()) {
            toService.bind(new InetSocketAddress(service instanceof Inet4Address
                    ? UserspaceConfig.LOOPBACK
                    : service, 0));
            byLocalEnd.put((InetSocketAddress) toService.getLocalSocketAddress(), new Client(toService, peer));
        }
        if (byLocalEnd.size() >= sweepAt) {
            byLocalEnd.values().removeIf(client -> client.toService.isClosed());
            sweepAt = SWEEP_MIN + 2 * byLocalEnd.size();
        }
    }

    /** Null unless the service's client at this endpoint is an open connection of a peer. */
    synchronized @Nullable InetAddress peer(InetSocketAddress client) {
        Client found = byLocalEnd.get(client);
        return found == null || found.toService.isClosed() ? null : found.peer;
    }
}
