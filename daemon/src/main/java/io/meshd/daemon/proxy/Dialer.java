package io.meshd.daemon.proxy;

import io.meshd.config.ProxySetting;
import io.meshd.daemon.sockets.MeshSockets;
import io.meshd.identity.HostPort;
import io.meshd.nat.AddressScope;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Connects to targets, in the mesh or by the host's own network. Thread-safe. */
final class Dialer {

    private static final System.Logger LOG = System.getLogger(Dialer.class.getName());
    static final int CONNECT_MILLIS = 30_000;
    /** For an address after which the name has further ones. */
    static final int NEXT_MILLIS = 8_000;

    private static final long AGAIN_NANOS = 100_000_000L;

    private final StartPeriod start;
    private final MeshSockets sockets;
    private final MeshResolver resolver;
    private final HostDialer host = new HostDialer();
    private volatile UpstreamProxy upstream = UpstreamProxy.NONE;

    /**
     * A connection for the proxy.
     *
     * @param upstream the proxy at its other end, which expects a request; null if the target is there
     */
    record Dialed(Socket socket, @Nullable ProxySetting upstream) {}

    /** Where a target may be. */
    enum Scope {
        MESH,
        /** Also in a gateway's LAN while this host is there. Not for datagrams, whose flow would outlast the stay. */
        MESH_OR_LAN,
        /** In the mesh, or else outside. Not on loopback, whose services would take the client for the daemon's user. */
        PROXY
    }

    Dialer(MeshSockets sockets, MeshResolver resolver, StartPeriod start) {
        this.start = start;
        this.sockets = sockets;
        this.resolver = resolver;
    }

    void follow(UpstreamProxy now) {
        upstream = now;
    }

    /** Connects for a client of the proxy that wants a tunnel. */
    Socket tunnel(HostPort target) throws IOException {
        Dialed dialed = proxy(target, false);
        if (dialed.upstream != null) {
            try {
                dialed.socket.setSoTimeout(CONNECT_MILLIS);
                UpstreamProxy.tunnel(dialed.socket, dialed.upstream, target);
            } catch (IOException e) {
                dialed.socket.close();
                LOG.log(System.Logger.Level.INFO, "the proxy {0}", failure(target, e));
                throw e;
            }
        }
        return dialed.socket;
    }

    /** Connects to a target for a client of the proxy, or to the company's proxy if that leads there. */
    Dialed proxy(HostPort target, boolean isPlainHttp) throws IOException {
        ProxySetting by;
        try {
            List<InetAddress> found = find(target, Scope.PROXY);
            boolean isInMesh = found.stream().anyMatch(resolver::isInMesh) || resolver.isOfMesh(target.host());
            by = isInMesh
                    ? null
                    : choose(target, isPlainHttp, AddressScope.of(found.getFirst()) == AddressScope.GLOBAL);
            if (by == null) {
                return new Dialed(reach(found, target.port(), Scope.PROXY), null);
            }
        } catch (IOException e) {
            // Behind a proxy, often only that can look names up.
            by = e instanceof UnknownHostException && !resolver.carriesAll() && !resolver.isOfMesh(target.host())
                    ? choose(target, isPlainHttp, target.host().contains("."))
                    : null;
            if (by == null) {
                LOG.log(resolver.isOfMesh(target.host()) ? System.Logger.Level.INFO : System.Logger.Level.DEBUG,
                        "the proxy {0}", failure(target, e));
                throw e;
            }
        }
        try {
            return new Dialed(host.connect(by.address(), HostDialer::direct), by);
        } catch (IOException e) {
            String text = "the proxy " + by + " is not reached: " + reason(e);
            LOG.log(System.Logger.Level.INFO, "{0}", text);
            throw new IOException(text, e);
        }
    }

    /** A container's variables may name this daemon by the container's name, and it would ask itself without end. */
    private @Nullable ProxySetting choose(HostPort target, boolean isPlainHttp, boolean isInternet) {
        ProxySetting by = upstream.choose(target, isPlainHttp, isInternet);
        if (by == null || by.address().port() != upstream.ownPort()) {
            return by;
        }
        try {
            for (InetAddress address : host.addresses(by.address())) {
                if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
                    return null;
                }
            }
        } catch (IOException _) {
            // The connection to it fails, and says why.
        }
        return by;
    }

    Socket connect(HostPort target, Scope scope) throws IOException {
        return reach(find(target, scope), target.port(), scope);
    }

    private List<InetAddress> find(HostPort target, Scope scope) throws IOException {
        return patiently(start::isOverForRoutes, () -> addresses(target, scope));
    }

    private Socket reach(List<InetAddress> addresses, int port, Scope scope) throws IOException {
        return patiently(start::isOverForPeers, () -> connect(addresses, port, scope));
    }

    interface Attempt<T> {
        T make() throws IOException;
    }

    private static <T> T patiently(BooleanSupplier isOver, Attempt<T> attempt) throws IOException {
        while (true) {
            // Asked first, because the route may appear while a slow attempt fails.
            boolean isLast = isOver.getAsBoolean();
            try {
                return attempt.make();
            } catch (NoRouteToHostException e) {
                if (isLast || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LockSupport.parkNanos(AGAIN_NANOS);
            }
        }
    }

    private Socket connect(List<InetAddress> addresses, int port, Scope scope)
            throws IOException {
        IOException first = null;
        InetAddress silent = null;
        for (InetAddress address : addresses) {
            boolean isDirect = switch (scope) {
                case MESH -> false;
                case MESH_OR_LAN -> !resolver.isInMesh(address) && resolver.isInSameLan(address);
                case PROXY -> !resolver.isInMesh(address);
            };
            Socket socket = isDirect ? HostDialer.direct() : sockets.socket();
            try {
                socket.connect(new InetSocketAddress(address, port),
                        address.equals(addresses.getLast()) ? CONNECT_MILLIS : NEXT_MILLIS);
                return socket;
            } catch (IOException e) {
                socket.close();
                first = first == null ? e : first;
                if (e instanceof SocketTimeoutException) {
                    silent = address;
                } else if (silent != null && address.equals(addresses.getLast())) {
                    // The host is there, so the line may have failed only for a while.
                    return connect(List.of(silent), port, scope);
                }
            }
        }
        throw Objects.requireNonNull(first);
    }

    /** Where datagrams for a target in the mesh go. */
    InetSocketAddress datagramTarget(HostPort target) throws IOException {
        return new InetSocketAddress(addresses(target, Scope.MESH).getFirst(), target.port());
    }

    private List<InetAddress> addresses(HostPort target, Scope scope) throws IOException {
        List<InetAddress> found = sockets.resolve(target.host()).stream()
                .filter(address -> !address.isLoopbackAddress() && !address.isAnyLocalAddress()
                        && (scope == Scope.PROXY || resolver.isInMesh(address)
                                || (scope == Scope.MESH_OR_LAN && resolver.isInSameLan(address))))
                .toList();
        if (found.isEmpty()) {
            throw scope != Scope.PROXY
                    ? new NoRouteToHostException("it is not in the mesh")
                    : new SocketException("the proxy does not lead to loopback: add it to no_proxy");
        }
        resolver.requireCarried(target.host(), found);
        return found;
    }

    /** Says why a target was not reached. */
    static String failure(HostPort target, IOException cause) {
        return "cannot reach " + target + ": " + reason(cause);
    }

    private static @Nullable String reason(IOException cause) {
        return cause instanceof UnknownHostException ? "the name is unknown" : cause.getMessage();
    }
}
