package io.meshd.netio;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The destination of datagrams and, optionally, the local address and interface to send them from.
 *
 * <p>Create one for each path and keep it, so that sending allocates nothing. Immutable.
 */
public final class UdpTarget {
    final boolean isV6;
    final long high;
    final long low;
    final int port;
    final int scope;
    final boolean hasSource;
    final long sourceHigh;
    final long sourceLow;
    final int interfaceIndex;
    /** The socket to send by; null for the sender's own socket of this family. */
    final @Nullable UdpSocket socket;
    private final InetSocketAddress address;

    private UdpTarget(InetSocketAddress address, boolean hasSource, long sourceHigh, long sourceLow,
            int interfaceIndex, @Nullable UdpSocket socket) {
        InetAddress host = address.getAddress();
        if (host == null) {
            throw new IllegalArgumentException("unresolved destination " + address);
        }
        this.address = address;
        this.isV6 = SocketAddresses.isV6(host);
        this.high = SocketAddresses.high(host);
        this.low = SocketAddresses.low(host);
        this.port = address.getPort();
        this.scope = host instanceof Inet6Address v6 ? v6.getScopeId() : 0;
        this.hasSource = hasSource;
        this.sourceHigh = sourceHigh;
        this.sourceLow = sourceLow;
        this.interfaceIndex = interfaceIndex;
        this.socket = socket;
    }

    /** Sends to this address; the kernel chooses the source. */
    public static UdpTarget of(InetSocketAddress address) {
        return new UdpTarget(address, false, 0, 0, 0, null);
    }

    /**
     * Sends to {@code address} from {@code source}.
     *
     * @param source         an address of this host, of the same family
     * @param interfaceIndex the outgoing interface; 0 lets the routing table choose
     */
    public static UdpTarget from(InetAddress source, int interfaceIndex, InetSocketAddress address) {
        UdpTarget target = new UdpTarget(address, true, SocketAddresses.high(source), SocketAddresses.low(source),
                interfaceIndex, null);
        if (target.isV6 != SocketAddresses.isV6(source)) {
            throw new IllegalArgumentException("no datagram goes from " + source + " to " + address);
        }
        return target;
    }

    /**
     * Replies to datagram {@code index}, from the address that it was sent to. The routing table chooses the outgoing
     * interface, which may differ from the one where the datagram arrived.
     */
    public static UdpTarget replyTo(DatagramBatch batch, int index) {
        return new UdpTarget(batch.source(index), batch.hasLocal(index), batch.localHigh(index),
                batch.localLow(index), replyInterface(batch, index), null);
    }

    /** Only link-local addresses need the interface, because no route says on which link they are. */
    private static int replyInterface(DatagramBatch batch, int index) {
        boolean isLinkLocal = SocketAddresses.isLinkLocal(batch.isV6(index), batch.sourceHigh(index),
                batch.sourceLow(index))
                || SocketAddresses.isLinkLocal(batch.isV6(index), batch.localHigh(index), batch.localLow(index));
        return isLinkLocal ? batch.interfaceIndex(index) : 0;
    }

    /** The same destination and socket, but the kernel chooses the source. */
    public UdpTarget fromAnySource() {
        return new UdpTarget(address, false, 0, 0, 0, socket);
    }

    /** Whether {@link #replyTo} would make an equal target; allocates nothing. */
    public boolean isReplyTo(DatagramBatch batch, int index) {
        return isFrom(batch, index) && hasSource == batch.hasLocal(index) && sourceHigh == batch.localHigh(index)
                && sourceLow == batch.localLow(index) && interfaceIndex == replyInterface(batch, index);
    }

    /** Whether datagram {@code index} came from this target's address and port; allocates nothing. */
    public boolean isFrom(DatagramBatch batch, int index) {
        return low == batch.sourceLow(index) && high == batch.sourceHigh(index) && port == batch.sourcePort(index)
                && isV6 == batch.isV6(index) && scope == batch.sourceScope(index);
    }

    /**
     * The same destination, but sends by this socket instead of the one of the sender's port. The family must be the
     * same.
     */
    public UdpTarget through(UdpSocket other) {
        if (other.isV6() != isV6) {
            throw new IllegalArgumentException("no datagram goes to " + address + " by a socket of the other family");
        }
        return new UdpTarget(address, hasSource, sourceHigh, sourceLow, interfaceIndex, other);
    }

    /** Whether {@link #through} has set another socket. */
    public boolean isThroughOtherSocket() {
        return socket != null;
    }

    /** The destination. */
    public InetSocketAddress address() {
        return address;
    }

    /** The local address to send from; null if the kernel chooses. */
    public @Nullable InetAddress source() {
        return hasSource ? SocketAddresses.address(isV6, sourceHigh, sourceLow, 0) : null;
    }

    /** The outgoing interface; 0 if the kernel chooses. */
    public int interfaceIndex() {
        return interfaceIndex;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof UdpTarget target && target.address.equals(address) && target.hasSource == hasSource
                && target.sourceHigh == sourceHigh && target.sourceLow == sourceLow
                && target.interfaceIndex == interfaceIndex && target.socket == socket;
    }

    @Override
    public int hashCode() {
        return 31 * address.hashCode() + Long.hashCode(sourceLow);
    }

    @Override
    public String toString() {
        return hasSource ? address + " from " + source() + " dev #" + interfaceIndex : address.toString();
    }
}
