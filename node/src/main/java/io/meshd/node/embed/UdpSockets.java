package io.meshd.node.embed;

import io.meshd.protocol.Endpoint;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The UDP sockets of an embedded node. Only the node thread may use them, except for {@link #wakeUp}. */
final class UdpSockets implements Closeable {
    private static final int DATAGRAM_BYTES_MAX = 65_535;
    /** Limit for datagrams of one socket before the node does other work. */
    private static final int DATAGRAMS_IN_A_ROW = 256;
    private static final long MILLI_NANOS = 1_000_000L;

    private final Selector selector;
    private final DatagramChannel port;
    private final InetSocketAddress address;
    private final Map<Integer, DatagramChannel> extras = new HashMap<>();
    private final ByteBuffer buffer = ByteBuffer.allocate(DATAGRAM_BYTES_MAX);

    UdpSockets(InetSocketAddress at) throws IOException {
        selector = Selector.open();
        try {
            port = open(at, Endpoint.ONE_PORT);
            address = (InetSocketAddress) port.getLocalAddress();
        } catch (IOException | RuntimeException e) {
            selector.close();
            throw e;
        }
    }

    private DatagramChannel open(InetSocketAddress at, int number) throws IOException {
        DatagramChannel channel = DatagramChannel.open();
        try {
            channel.bind(at).configureBlocking(false).register(selector, SelectionKey.OP_READ, number);
            return channel;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    InetSocketAddress address() {
        return address;
    }

    /** Returns the endpoints of the port: its own address, or all addresses of the host if it is bound to all. */
    List<InetSocketAddress> endpoints() throws IOException {
        if (!address.getAddress().isAnyLocalAddress()) {
            return List.of(address);
        }
        List<InetSocketAddress> endpoints = new ArrayList<>();
        for (NetworkInterface link : NetworkInterface.networkInterfaces().toList()) {
            if (link.isUp() && !link.isLoopback()) {
                link.inetAddresses().filter(own -> !own.isLinkLocalAddress())
                        .forEach(own -> endpoints.add(new InetSocketAddress(own, address.getPort())));
            }
        }
        return List.copyOf(endpoints);
    }

    /** Opens an extra IPv4 socket. If there is no room for it, datagrams sent by it are lost. */
    void openExtra(int number) {
        try {
            extras.put(number, open(new InetSocketAddress(InetAddress.ofLiteral("0.0.0.0"), 0), number));
        } catch (IOException _) {
            // The node continues without it.
        }
    }

    void closeExtra(int number) {
        close(extras.remove(number));
    }

    void closeExtras() {
        extras.values().forEach(UdpSockets::close);
        extras.clear();
    }

    private static void close(@Nullable DatagramChannel channel) {
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException _) {
                // The socket is not needed any more.
            }
        }
    }

    /** Sends a datagram. One that cannot be sent is lost, as any datagram may be. */
    void send(Endpoint.Direct to, byte[] datagram) {
        DatagramChannel by = to.isByOnePort() ? port : extras.get(to.socket());
        if (by != null) {
            send(by, to.address(), datagram);
        }
    }

    /** Sends a datagram from a port that is not used again. */
    void sendAside(InetSocketAddress to, byte[] datagram) {
        try (DatagramChannel once = DatagramChannel.open()) {
            send(once, to, datagram);
        } catch (IOException _) {
            // The datagram is lost.
        }
    }

    private static void send(DatagramChannel by, InetSocketAddress to, byte[] datagram) {
        try {
            int _ = by.send(ByteBuffer.wrap(datagram), to);
        } catch (IOException | UnsupportedAddressTypeException _) {
            // The datagram is lost.
        }
    }

    /** Waits for datagrams, at most for this time. */
    void await(long patienceNanos) throws IOException {
        if (patienceNanos <= 0) {
            int _ = selector.selectNow();
        } else {
            int _ = selector.select(Math.ceilDiv(patienceNanos, MILLI_NANOS));
        }
    }

    /** Passes on all datagrams that have arrived. */
    void take(BiConsumer<Endpoint.Direct, byte[]> taker) throws IOException {
        List<SelectionKey> ready = List.copyOf(selector.selectedKeys());
        selector.selectedKeys().clear();
        for (SelectionKey key : ready) {
            for (int i = 0; i < DATAGRAMS_IN_A_ROW && key.isValid() && take(key, taker); i++) {
                // The condition reads the datagrams.
            }
        }
    }

    private boolean take(SelectionKey key, BiConsumer<Endpoint.Direct, byte[]> taker) throws IOException {
        SocketAddress from = ((DatagramChannel) key.channel()).receive(buffer.clear());
        if (!(from instanceof InetSocketAddress sender)) {
            return false;
        }
        byte[] datagram = new byte[buffer.flip().remaining()];
        buffer.get(datagram);
        taker.accept(new Endpoint.Direct(sender, (int) key.attachment()), datagram);
        return true;
    }

    /** Ends the present or next wait. Any thread may call this. */
    void wakeUp() {
        Selector _ = selector.wakeup();
    }

    @Override
    public void close() throws IOException {
        close(port);
        closeExtras();
        selector.close();
    }
}
