package io.meshd.daemon.sockets;

import io.meshd.identity.IpAddress;
import io.meshd.stack.FourTuple;
import io.meshd.stack.UdpBinding;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocketImpl;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.PortUnreachableException;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketOption;
import java.net.StandardSocketOptions;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.Nullable;

/** A UDP port of the stack, behind a {@link DatagramSocket}. Thread-safe. */
final class UdpSocketImpl extends DatagramSocketImpl {
    /** For all sockets, because a program may use one packet with several. */
    private static final Map<DatagramPacket, Filled> FILLED = Collections.synchronizedMap(new WeakHashMap<>());

    private final SharedStack shared;
    private final Condition changed;
    private final StoredOptions options = new StoredOptions();

    private @Nullable UdpBinding binding;

    private record Filled(int length, int room) {}

    UdpSocketImpl(SharedStack shared) {
        this.shared = shared;
        this.changed = shared.newCondition();
    }

    @Override
    protected void create() {}

    @Override
    protected void bind(int port, InetAddress own) throws SocketException {
        try (var _ = shared.locked()) {
            shared.requireOwn(own);
            binding = shared.stack.bind(port);
            if (binding == null) {
                throw new BindException("UDP port " + port + " of this host is already in use in the mesh");
            }
            binding.onChange(changed::signalAll);
            localPort = binding.port();
        }
    }

    private UdpBinding bound() throws SocketException {
        if (binding == null) {
            throw new SocketException("Socket closed");
        }
        return binding;
    }

    @Override
    protected void connect(InetAddress host, int port) throws SocketException {
        try (var _ = shared.locked()) {
            IpAddress remote = IpAddress.of(host);
            bound().connect(new FourTuple(shared.sourceFor(remote), localPort, remote, port));
        }
    }

    @Override
    protected void disconnect() {
        try (var _ = shared.locked()) {
            if (binding != null) {
                binding.connect(null);
            }
        }
    }

    @Override
    protected void send(DatagramPacket packet) throws IOException {
        if (packet.getLength() > UdpBinding.DATA_BYTES_MAX) {
            throw new SocketException("Message too long");
        }
        IpAddress to = IpAddress.of(packet.getAddress());
        try (var _ = shared.locked()) {
            while (!bound().send(shared.sourceFor(to), to, packet.getPort(), packet.getData(), packet.getOffset(),
                    packet.getLength())) {
                shared.awaitSent();
            }
        }
    }

    @Override
    protected void receive(DatagramPacket packet) throws IOException {
        fill(packet, next(true));
    }

    @Override
    protected int peekData(DatagramPacket packet) throws IOException {
        fill(packet, next(false));
        return packet.getPort();
    }

    @Override
    protected int peek(InetAddress unused) throws IOException {
        return next(false).tuple().remotePort();
    }

    private UdpBinding.Received next(boolean removes) throws IOException {
        long endNanos = options.deadline();
        try (var _ = shared.locked()) {
            while (true) {
                UdpBinding.Received next = removes ? bound().receive() : bound().peek();
                if (next != null) {
                    return next;
                }
                if (bound().takeFailure() != null) {
                    throw new PortUnreachableException("The datagram was refused, or has no route in the mesh");
                }
                shared.await(changed, endNanos, "Receive");
            }
        }
    }

    /** Only the JDK can set the length of a packet without its room, so this remembers the room for the next use. */
    private static void fill(DatagramPacket packet, UdpBinding.Received received) {
        Filled last = FILLED.get(packet);
        int room = last != null && last.length == packet.getLength() ? last.room : packet.getLength();
        int length = Math.min(received.data().length(), Math.min(room, packet.getData().length - packet.getOffset()));
        FILLED.put(packet, new Filled(length, room));
        System.arraycopy(received.data().toArray(), 0, packet.getData(), packet.getOffset(), length);
        packet.setLength(length);
        packet.setAddress(received.tuple().remote().toInetAddress());
        packet.setPort(received.tuple().remotePort());
    }

    @Override
    protected void close() {
        try (var _ = shared.locked()) {
            if (binding != null) {
                binding.close();
                binding = null;
            }
            changed.signalAll();
        }
    }

    @Override
    public void setOption(int id, Object value) {
        options.set(id, value);
        followBuffer();
    }

    /** As in the kernel, the getter tells if the buffer is smaller than was asked for. */
    private void followBuffer() {
        int bytes = Math.min(options.get(StandardSocketOptions.SO_RCVBUF), UdpBinding.QUEUE_BYTES_MAX);
        options.set(StandardSocketOptions.SO_RCVBUF, bytes);
        try (var _ = shared.locked()) {
            if (binding != null) {
                binding.limitQueue(Math.max(bytes, UdpBinding.QUEUE_BYTES));
            }
        }
    }

    @Override
    protected <T> void setOption(SocketOption<T> option, T value) {
        options.set(option, value);
        followBuffer();
    }

    @Override
    public Object getOption(int id) {
        return options.get(id);
    }

    @Override
    protected <T> T getOption(SocketOption<T> option) {
        return options.get(option);
    }

    @Override
    protected Set<SocketOption<?>> supportedOptions() {
        return StoredOptions.supported();
    }

    private static SocketException noMulticast() {
        return new SocketException("The mesh has no multicast");
    }

    @Override
    protected void join(InetAddress group) throws SocketException {
        throw noMulticast();
    }

    @Override
    protected void leave(InetAddress group) throws SocketException {
        throw noMulticast();
    }

    @Override
    protected void joinGroup(SocketAddress group, NetworkInterface link) throws SocketException {
        throw noMulticast();
    }

    @Override
    protected void leaveGroup(SocketAddress group, NetworkInterface link) throws SocketException {
        throw noMulticast();
    }

    @Override
    protected void setTimeToLive(int ttl) throws SocketException {
        throw noMulticast();
    }

    @Override
    protected int getTimeToLive() throws SocketException {
        throw noMulticast();
    }

    @Override
    @SuppressWarnings("removal")
    protected void setTTL(byte ttl) throws SocketException {
        throw noMulticast();
    }

    @Override
    @SuppressWarnings("removal")
    protected byte getTTL() throws SocketException {
        throw noMulticast();
    }
}
