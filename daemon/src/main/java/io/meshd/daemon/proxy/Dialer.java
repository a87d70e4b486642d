package io.meshd.daemon.proxy;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.ports.PortForward;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.identity.HostPort;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Proxy;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;

/** Connects to targets, in the mesh or by the host's own network. Thread-safe. */
final class Dialer {

    private static final int CONNECT_MILLIS = 30_000;
    /** For an address after which the name has further ones. */
    private static final int NEXT_MILLIS = 8_000;

    /** Scripts connect as soon as the daemon is ready, which is before it has found its peers. */
    private static final long START_NANOS = 10_000_000_000L;
    private static final long AGAIN_NANOS = 100_000_000L;

    private final long startedNanos = System.nanoTime();
    private final MeshSockets sockets;
    private final MeshResolver resolver;

    /** Where a target may be. */
    enum Scope {
        MESH,
        /** Outside the mesh, loopback included. */
        HOST,
        /** In the mesh, or else outside. Not on loopback, whose services would take the client for the daemon's user. */
        PROXY
    }

    Dialer(MeshSockets sockets, MeshResolver resolver) {
        this.sockets = sockets;
        this.resolver = resolver;
    }

    Socket connect(HostPort target, Scope scope) throws IOException {
        List<InetAddress> addresses = addresses(target, scope);
        while (true) {
            try {
                return connect(addresses, target.port(), scope);
            } catch (NoRouteToHostException e) {
                if (System.nanoTime() - startedNanos > START_NANOS || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LockSupport.parkNanos(AGAIN_NANOS);
            }
        }
    }

    private Socket connect(List<InetAddress> addresses, int port, Scope scope) throws IOException {
        IOException first = null;
        for (InetAddress address : addresses) {
            Socket socket = scope == Scope.MESH || (scope == Scope.PROXY && resolver.isInMesh(address))
                    ? sockets.socket()
                    : new Socket(Proxy.NO_PROXY);
            try {
                socket.connect(new InetSocketAddress(address, port),
                        address.equals(addresses.getLast()) ? CONNECT_MILLIS : NEXT_MILLIS);
                return socket;
            } catch (IOException e) {
                socket.close();
                first = first == null ? e : first;
            }
        }
        throw Objects.requireNonNull(first);
    }

    DatagramSocket datagrams(HostPort target, Scope scope) throws IOException {
        InetAddress address = addresses(target, scope).getFirst();
        DatagramSocket socket = scope == Scope.MESH ? sockets.datagrams(0) : new DatagramSocket();
        try {
            socket.connect(new InetSocketAddress(address, target.port()));
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private List<InetAddress> addresses(HostPort target, Scope scope) throws IOException {
        if (scope == Scope.HOST) {
            return target.host().equals(PortForward.LOCALHOST)
                    ? List.of(UserspaceConfig.LOOPBACK, InetAddress.ofLiteral("::1"))
                    : resolver.askHost(target.host());
        }
        List<InetAddress> found = sockets.resolve(target.host()).stream()
                .filter(address -> !address.isLoopbackAddress() && !address.isAnyLocalAddress()
                        && (scope == Scope.PROXY || resolver.isInMesh(address)))
                .toList();
        if (found.isEmpty()) {
            throw new NoRouteToHostException(
                    scope == Scope.MESH ? "it is not in the mesh" : "the proxy does not lead to loopback");
        }
        return found;
    }

    /** Says why a target was not reached. */
    static String failure(HostPort target, IOException cause) {
        return "cannot reach " + target + ": "
                + (cause instanceof UnknownHostException ? "the name is unknown" : cause.getMessage());
    }
}
