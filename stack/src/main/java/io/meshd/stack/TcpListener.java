package io.meshd.stack;

import io.meshd.identity.IpAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A TCP port that accepts connections at all addresses of the host. */
public final class TcpListener {
    static final int HALF_OPEN_MAX = 256;
    /** Connections that the program has not accepted yet. Further handshakes wait. */
    static final int BACKLOG_MAX = 1_024;

    private final TcpLayer layer;
    private final int port;
    /** By their source, the oldest first. */
    private final Map<IpAddress, List<TcpConnection>> halfOpen = new LinkedHashMap<>();
    private final ArrayDeque<TcpConnection> complete = new ArrayDeque<>();
    private int halfOpenCount;
    private Runnable changed = () -> {};

    TcpListener(TcpLayer layer, int port) {
        this.layer = layer;
        this.port = port;
    }

    public int port() {
        return port;
    }

    /** Sets who is told of a new connection. It must not call the stack. */
    public void onChange(Runnable observer) {
        changed = observer;
    }

    /** The next connection, or null. */
    public @Nullable TcpConnection accept() {
        return complete.poll();
    }

    /** Frees the port, and resets the connections that were not accepted. */
    public void close() {
        layer.remove(this);
        Stream.concat(halfOpen.values().stream().flatMap(List::stream), complete.stream()).toList()
                .forEach(TcpConnection::abort);
        complete.clear();
    }

    /**
     * Notes a SYN. A peer cannot forge the addresses of others, so in a flood the source with the most handshakes loses
     * its oldest one, and cookies are not needed.
     */
    void begin(TcpConnection connection) {
        if (halfOpenCount == HALF_OPEN_MAX) {
            Collections.max(halfOpen.values(), Comparator.comparingInt(List::size)).getFirst()
                    .end(SocketFailure.ABORTED);
        }
        halfOpen.computeIfAbsent(connection.tuple().remote(), _ -> new ArrayList<>()).add(connection);
        halfOpenCount++;
    }

    /** Whether a SYN of this source may be answered. One that has half of the room must wait for its handshakes. */
    boolean hasRoom(IpAddress source) {
        return complete.size() < BACKLOG_MAX && halfOpen.getOrDefault(source, List.of()).size() < HALF_OPEN_MAX / 2;
    }

    /** Notes the end of a handshake. Returns false if there is no room for it. */
    boolean complete(TcpConnection connection) {
        if (complete.size() == BACKLOG_MAX) {
            return false;
        }
        forget(connection);
        complete.add(connection);
        changed.run();
        return true;
    }

    void forget(TcpConnection connection) {
        halfOpen.computeIfPresent(connection.tuple().remote(), (_, ofSource) -> {
            halfOpenCount -= ofSource.remove(connection) ? 1 : 0;
            return ofSource.isEmpty() ? null : ofSource;
        });
    }
}
