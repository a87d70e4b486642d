package io.meshd.library;

import io.meshd.config.UserspaceConfig;
import io.meshd.daemon.proxy.ProgramPorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;

/**
 * A proxy for HTTP and SOCKS5 at 127.0.0.1, which leads into a mesh and knows its names. On Linux it serves the programs
 * of this user without a password. It stays open until it or its {@link MeshHost} is closed.
 */
public final class MeshProxy implements AutoCloseable {

    private final ProgramPorts.Opened port;
    private final String credentials;

    MeshProxy(ProgramPorts.Opened port, String credentials) {
        this.port = port;
        this.credentials = credentials;
    }

    /** Where it listens. */
    public InetSocketAddress address() {
        return new InetSocketAddress(UserspaceConfig.LOOPBACK, port.number());
    }

    /** For {@code HttpClient.Builder.proxy}. It passes by the proxy for loopback, to which that does not lead. */
    public ProxySelector selector() {
        return new ProxySelector() {
            @Override
            public List<Proxy> select(URI target) {
                return List.of(String.valueOf(target.getHost()).matches("(?i)localhost|127\\.[0-9.]+|\\[::1]")
                        ? Proxy.NO_PROXY
                        : new Proxy(Proxy.Type.HTTP, address()));
            }

            @Override
            public void connectFailed(URI target, SocketAddress proxy, IOException cause) {}
        };
    }

    /** The user and password that it needs on other systems than Linux. */
    public PasswordAuthentication credentials() {
        int colon = credentials.indexOf(':');
        return new PasswordAuthentication(credentials.substring(0, colon),
                credentials.substring(colon + 1).toCharArray());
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
