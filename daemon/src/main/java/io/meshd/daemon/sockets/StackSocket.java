package io.meshd.daemon.sockets;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;

/** A socket on the mesh. Its reader can wait without a thread, whose stack is larger than an idle connection. */
public final class StackSocket extends Socket {

    /**
     * TLS, HTTP/2 and databases say goodbye to a side that has closed already, and that answers with a reset. So few bytes
     * before a reset do not count as lost.
     */
    public static final int GOODBYE_BYTES_MAX = 256;

    private final TcpSocketImpl implementation;

    StackSocket(TcpSocketImpl implementation) throws SocketException {
        super(implementation);
        this.implementation = implementation;
    }

    /** If a read would wait, returns true, and starts {@code reader} on a virtual thread once it would not. */
    public boolean resumeWhenReadable(Runnable reader) throws IOException {
        return implementation.resumeWhenReadable(reader);
    }

    /** Waits at most this long until the peer has acknowledged all that was written. */
    public void awaitDelivery(Duration time) {
        implementation.awaitDelivery(System.nanoTime() + time.toNanos());
    }

    /** The bytes that were written, and that the peer may still acknowledge. */
    public long undeliveredBytes() {
        return implementation.undeliveredBytes();
    }

    /** Whether the connection has ended before the peer had all that was written. */
    public boolean hasLostBytes() {
        return implementation.hasLostBytes();
    }
}
