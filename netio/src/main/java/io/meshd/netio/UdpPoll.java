package io.meshd.netio;

import java.io.IOException;
import java.util.List;

/**
 * Waits for datagrams on many sockets at once.
 *
 * <p>Only the reader thread may wait; any thread may wake it. A socket that is closed during a wait keeps its
 * descriptor until the wait ends. The thread that closes a socket must therefore call {@link #wakeup}.
 */
public sealed interface UdpPoll extends AutoCloseable permits LinuxUdpPoll, JdkUdpPoll {
    /** Creates a poll for at most {@code socketsMax} sockets at a time. */
    static UdpPoll open(int socketsMax) throws IOException {
        return EventLoops.isEpoll() ? new LinuxUdpPoll(socketsMax) : new JdkUdpPoll();
    }

    /**
     * Waits until a socket is readable or another thread calls {@link #wakeup}.
     *
     * @param timeoutMillis -1 for no limit
     * @return the readable sockets; none after a wakeup or a timeout
     */
    List<UdpSocket> await(List<UdpSocket> sockets, int timeoutMillis) throws IOException;

    /** Ends the current or the next wait immediately. */
    void wakeup();

    @Override
    void close();
}
