package io.meshd.netio.netlink;

import io.meshd.netio.Errno;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.SystemCallException;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the interfaces, addresses and routes of this host. */
public interface NetworkTables extends AutoCloseable {
    /** Asks by netlink, or else the JDK. */
    static NetworkTables open() throws IOException {
        try {
            return NativeAccess.isAvailable() ? Netlink.open() : new JdkNetworkTables();
        } catch (SystemCallException e) {
            // Sandboxes refuse netlink with one of these.
            if (e.errno() == Errno.EAFNOSUPPORT || e.errno() == Errno.EPERM || e.errno() == Errno.EACCES) {
                return new JdkNetworkTables();
            }
            throw e;
        }
    }

    List<Link> links() throws IOException;

    List<LocalAddress> addresses() throws IOException;

    /** The routes that pass a filter, except cached ones; none for a table or an interface that does not exist. */
    List<Route> routes(RouteFilter filter) throws IOException;

    List<RoutingRule> rules() throws IOException;

    /** The route that a packet to an address takes now; null if there is none, or if it is unknown. */
    @Nullable
    Route routeTo(InetAddress destination) throws IOException;

    /** Starts to notice changes. */
    Monitor monitor() throws IOException;

    @Override
    void close();

    /** Reports the changes since it was made. */
    interface Monitor extends AutoCloseable {
        /** Delivers events on the calling thread until {@link #close()}. */
        void run(Consumer<NetworkEvent> sink) throws IOException;

        @Override
        void close();
    }
}
