package io.meshd.daemon.sockets;

import java.net.InetSocketAddress;
import java.net.SocketOption;
import java.net.SocketOptions;
import java.net.StandardSocketOptions;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The options of a socket. Only the timeout, the linger time and the receive buffer of UDP have an effect: TCP sizes its
 * buffers itself, sends short segments at once, and always sends keepalives. Libraries set the others, so they are kept.
 * Thread-safe.
 */
final class StoredOptions {
    private static final int BUFFER_BYTES = 128 << 10;
    private static final Map<SocketOption<?>, Integer> IDS = Map.of(
            StandardSocketOptions.SO_LINGER, SocketOptions.SO_LINGER,
            StandardSocketOptions.SO_KEEPALIVE, SocketOptions.SO_KEEPALIVE,
            StandardSocketOptions.SO_REUSEADDR, SocketOptions.SO_REUSEADDR,
            StandardSocketOptions.SO_BROADCAST, SocketOptions.SO_BROADCAST,
            StandardSocketOptions.SO_RCVBUF, SocketOptions.SO_RCVBUF,
            StandardSocketOptions.SO_SNDBUF, SocketOptions.SO_SNDBUF,
            StandardSocketOptions.TCP_NODELAY, SocketOptions.TCP_NODELAY,
            StandardSocketOptions.IP_TOS, SocketOptions.IP_TOS);
    /** Those of {@code jdk.net} with the values of the stack, by name, because a runtime may lack that module. */
    private static final Map<String, Object> EXTENDED = Map.of("TCP_KEEPIDLE", 600, "TCP_KEEPINTERVAL", 60,
            "TCP_KEEPCOUNT", 15, "TCP_QUICKACK", true);

    /** By the number of an option, or the name of one that has none. */
    private final Map<Object, Object> values = new ConcurrentHashMap<>(2);

    static Set<SocketOption<?>> supported() {
        return IDS.keySet();
    }

    private static Object key(SocketOption<?> option) {
        Integer id = IDS.get(option);
        if (id == null && !EXTENDED.containsKey(option.name())) {
            throw new UnsupportedOperationException("a socket of the mesh has no option " + option);
        }
        return id == null ? option.name() : id;
    }

    <T> void set(SocketOption<T> option, T value) {
        values.put(key(option), value);
    }

    void set(int id, Object value) {
        values.put(id, id == SocketOptions.SO_LINGER && value instanceof Boolean ? -1 : value);
    }

    <T> T get(SocketOption<T> option) {
        return option.type().cast(key(option) instanceof Integer id
                ? get(id)
                : values.getOrDefault(option.name(), Objects.requireNonNull(EXTENDED.get(option.name()))));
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

    /** Negative if it is off. */
    int lingerSeconds() {
        return (Integer) get(SocketOptions.SO_LINGER);
    }

    /** When a call that begins now times out. */
    long deadline() {
        return SharedStack.deadline((Integer) get(SocketOptions.SO_TIMEOUT));
    }
}
