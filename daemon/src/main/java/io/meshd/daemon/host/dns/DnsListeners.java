package io.meshd.daemon.host.dns;

import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The addresses at which one DNS server listens. One thread at a time. */
public final class DnsListeners {
    private final Sockets sockets;
    private final DnsServer.Answers answers;
    private final Map<InetSocketAddress, Runnable> closers = new LinkedHashMap<>();

    /** Opens the sockets. Tests have a model of it. */
    public interface Sockets {
        /** Listens by UDP and TCP, and returns what closes both. */
        Runnable listen(InetSocketAddress address, DnsServer.Answers answers) throws IOException;

        static Sockets on(EventLoopGroup loop) {
            return (address, answers) -> DnsServer.start(address, loop, answers)::close;
        }
    }

    DnsListeners(Sockets sockets, DnsServer.Answers answers) {
        this.sockets = sockets;
        this.answers = answers;
    }

    /** Does nothing if the server listens there already. */
    void open(InetSocketAddress address) throws IOException {
        if (!closers.containsKey(address)) {
            closers.put(address, sockets.listen(address, answers));
        }
    }

    /** Closes the sockets at all other addresses. */
    void retain(Collection<InetSocketAddress> wanted) {
        for (InetSocketAddress address : addresses()) {
            if (!wanted.contains(address)) {
                Objects.requireNonNull(closers.remove(address)).run();
            }
        }
    }

    List<InetSocketAddress> addresses() {
        return List.copyOf(closers.keySet());
    }

    static InetSocketAddress at(IpAddress address, int port) {
        return new InetSocketAddress(address.toInetAddress(), port);
    }
}
