package io.meshd.netio.netlink;

import java.io.IOException;
import java.util.function.Consumer;

/**
 * Reports changes to the host's links, addresses, routes and rules as they happen.
 *
 * <p>{@link Netlink} reads the present state. Open the monitor before you read it, so that no change is missed.
 */
public final class NetworkMonitor implements NetworkTables.Monitor {
    /** Room for the messages when an interface with many routes is removed. Beyond it the kernel reports an overrun. */
    private static final int RECEIVE_BUFFER_BYTES = 1 << 20;
    private static final int FOR_EVER = -1;

    private final NetlinkSocket socket;

    private NetworkMonitor(NetlinkSocket socket) {
        this.socket = socket;
    }

    /** Starts to listen. {@link #run} delivers the changes from now on. */
    public static NetworkMonitor open() throws IOException {
        NetlinkSocket socket = new NetlinkSocket(Rtnetlink.ALL_GROUPS);
        try {
            socket.receiveBufferBytes(RECEIVE_BUFFER_BYTES);
            return new NetworkMonitor(socket);
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Delivers events on the calling thread until {@link #close()}. If events were lost, it delivers
     * {@link NetworkEvent.Resync} in their place.
     */
    @Override
    public void run(Consumer<NetworkEvent> sink) throws IOException {
        while (!socket.isClosed()) {
            int length;
            try {
                length = socket.receive(FOR_EVER);
                if (length < 0) {
                    discardQueue();
                }
            } catch (IOException e) {
                if (socket.isClosed()) {
                    return;
                }
                throw e;
            }
            if (length < 0) {
                sink.accept(new NetworkEvent.Resync());
            } else {
                deliver(new NetlinkMessage(socket.reply.buffer, length), sink);
            }
        }
    }

    /**
     * The kernel reports an overrun once, and then drops all events without a report until the queue is empty
     * (NETLINK_S_CONGESTED). A state that is read before then can miss a change.
     */
    private void discardQueue() throws IOException {
        int length;
        do {
            length = socket.receive(0);
        } while (length != 0);
    }

    private static void deliver(NetlinkMessage message, Consumer<NetworkEvent> sink) {
        while (message.next()) {
            NetworkEvent event = NetlinkParser.event(message);
            if (event != null) {
                sink.accept(event);
            }
        }
    }

    /** Ends {@link #run}. */
    @Override
    public void close() {
        socket.close();
    }
}
