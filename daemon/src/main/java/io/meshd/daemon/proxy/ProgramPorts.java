package io.meshd.daemon.proxy;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.ports.PortForward;
import io.meshd.netio.netlink.SocketOwner;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The ports that a program opens by the library. They are not in the configuration, and end with it. Thread-safe. */
public final class ProgramPorts {

    /** For how long a close waits while no peer takes any of the data that was written. */
    public static final Duration PATIENCE = Duration.ofSeconds(30);
    /** An open connection ends before Kubernetes kills a program, after 30 s. */
    private static final Upload.Patience WAIT = new Upload.Patience(PATIENCE, Duration.ofSeconds(20),
            Duration.ofDays(1));

    private final PortOpener opener;
    private final ExposedClients clients = new ExposedClients(SocketOwner.isKnown());
    private final Set<OpenPort> open = new HashSet<>();
    private boolean isClosed;

    /** A port with its number, and what closes it. That returns the bytes that peers did not take. */
    public record Opened(int number, LongSupplier closing) {}

    private interface Opening {
        OpenPort open() throws IOException;
    }

    ProgramPorts(PortOpener opener) {
        this.opener = opener;
    }

    public Opened expose(PortForward forward) throws IOException {
        return add(() -> opener.exposer.expose(forward, opener.exposer.listener.addresses().getFirst(), clients));
    }

    public Opened forward(PortForward forward, boolean isShared) throws IOException {
        if (!isShared && !SocketOwner.isKnown()) {
            throw new IOException("this system does not tell which user connects to a port: use forwardForAllUsers, "
                    + "or the proxy");
        }
        return add(() -> opener.forward(forward, isShared));
    }

    public Opened proxy() throws IOException {
        return add(() -> opener.proxy(new InetSocketAddress(UserspaceConfig.LOOPBACK, 0), false));
    }

    /** USER:PASSWORD of the proxy. */
    public String credentials() throws IOException {
        return opener.password().credentials();
    }

    /** The address of the peer for which an exposed service has this client; null if it is none. */
    public @Nullable InetAddress peer(InetSocketAddress client) {
        return clients.peer(client);
    }

    private synchronized Opened add(Opening opening) throws IOException {
        if (isClosed) {
            throw new SocketException("This host of the mesh has stopped");
        }
        OpenPort port = opening.open();
        open.add(port);
        return new Opened(port.number(), () -> {
            long missing = OpenPort.deliver(List.of(port), WAIT);
            close(port);
            return missing;
        });
    }

    /** Waits while peers take what programs have written to these ports, and returns the bytes that they lack. */
    public long deliver() {
        return OpenPort.deliver(all(), WAIT);
    }

    synchronized List<OpenPort> all() {
        return List.copyOf(open);
    }

    private synchronized void close(OpenPort port) {
        open.remove(port);
        port.close();
    }

    /** Resets the connections that are still open. */
    public synchronized void closeAll() {
        isClosed = true;
        List.copyOf(open).forEach(this::close);
    }
}
