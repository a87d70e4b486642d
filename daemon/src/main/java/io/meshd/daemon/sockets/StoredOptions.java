package io.meshd.daemon.sockets;

import java.net.InetSocketAddress;
import java.net.SocketOption;
import java.net.SocketOptions;
import java.net.StandardSocketOptions;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The options of a socket. Only the timeout and a linger time of 0 have an effect: the stack sizes its buffers itself,
 * sends short segments at once, and always sends keepalives. Libraries set the others, so they are kept. Thread-safe.
 */
final class StoredOptions {
    private static final int BUFFER_BYTES = 128 << 10;
    private static final Map<SocketOption<?>, Integer> IDS = Map.of(
            StandardSocketOptions.SO_LINGER, SocketOptions.SO_LINGER,
            StandardSocketOptions.SO_KEEPALIVE, SocketOptions.SO_KEEPALIVE,
            StandardSocketOptions.SO_REUSEADDR, SocketOptions.SO_REUSEADDR,
            StandardSocketOptions.SO_RCVBUF, SocketOptions.SO_RCVBUF,
            StandardSocketOptions.SO_SNDBUF, SocketOptions.SO_SNDBUF,
            StandardSocketOptions.TCP_NODELAY, SocketOptions.TCP_NODELAY,
            StandardSocketOptions.IP_TOS, SocketOptions.IP_TOS);

    private final Map<Integer, Object> values = new ConcurrentHashMap<>(2);

    static Set<SocketOption<?>> supported() {
        return IDS.keySet();
    }

    static int id(SocketOption<?> option) {
        Integer id = IDS.get(option);
        if (id == null) {
            throw new UnsupportedOperationException("a socket of the mesh has no option " + option);
        }
        return id;
    }

    void set(int id, Object value) {
        values.put(id, id == SocketOptions.SO_LINGER && value instanceof Boolean ? -1 : value);
    }

    Object get(int id) {
        return values.getOrDefault(id, switch (id) {
            case SocketOptions.SO_TIMEOUT, SocketOptions.IP_TOS -> 0;
            case SocketOptions.SO_LINGER -> -1;
            case SocketOptions.SO_RCVBUF, SocketOptions.SO_SNDBUF -> BUFFER_BYTES;
            case SocketOptions.SO_BINDADDR -> new InetSocketAddress(0).getAddress();
            default -> id == SocketOptions.TCP_NODELAY || id == SocketOptions.SO_KEEPALIVE;
        });
    }

    /** When a call that begins now times out. */
    long deadline() {
        return SharedStack.deadline((Integer) get(SocketOptions.SO_TIMEOUT));
    }
}
