package io.meshd.nat.search;

import java.net.InetSocketAddress;

/**
 * Opens and closes the local sockets other than the node's main UDP port. Each has a number that is never used twice.
 */
public interface LocalSockets {
    /** Opens a socket with this number. If there is no room for it, datagrams sent through it are lost. */
    void open(int number);

    /** Like {@link #open(int)}, at this port. If another program has the port, the datagrams are lost too. */
    void open(int number, int port);

    /**
     * Sends a datagram that makes this host's NAT accept packets from {@code towards}. The datagram passes
     * {@code routers} Linux routers. The next one drops it without creating a NAT entry.
     */
    void openNat(int number, InetSocketAddress towards, int routers);

    /** Closes the socket with this number. */
    void close(int number);
}
