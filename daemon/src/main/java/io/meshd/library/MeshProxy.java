package io.meshd.library;

import io.meshd.config.UserspaceConfig;
import io.meshd.daemon.proxy.ProgramPorts;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.ProxySelector;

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

    /** For {@code HttpClient.Builder.proxy}. */
    public ProxySelector selector() {
        return ProxySelector.of(address());
    }

    /** The user and password that it needs on other systems than Linux. */
    public PasswordAuthentication credentials() {
        int colon = credentials.indexOf(':');
        return new PasswordAuthentication(credentials.substring(0, colon),
                credentials.substring(colon + 1).toCharArray());
    }

    /** Closes the port, and resets its connections. */
    @Override
    public void close() {
        port.closing().run();
    }
}
