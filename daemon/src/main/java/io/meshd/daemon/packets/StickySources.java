package io.meshd.daemon.packets;

import io.meshd.netio.DatagramBatch;
import io.meshd.netio.UdpSocket;
import io.meshd.netio.UdpTarget;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Netlink;
import io.meshd.protocol.Endpoint;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the local address for packets to a peer: the one that the peer used last (WireGuard's sticky sockets).
 *
 * <p>Thread-safe. Remembers only addresses from which something authenticated came, and forgets them after 15 s of
 * silence, so that a changed route takes effect.
 */
public final class StickySources {
    private static final long FORGET_NANOS = 15_000_000_000L;
    /** More than all peers together have addresses in use; beyond it the kernel chooses the source. */
    private static final int REMEMBERED_MAX = 65_536;
    private static final int SWEPT_MIN = 64;

    private final ConcurrentMap<Endpoint.Direct, Remembered> remembered = new ConcurrentHashMap<>();
    private final ExtraSockets extras;
    private final ReturnPath returnPath;
    private final Nat64 nat64;
    /** Counts the changes of the host's routes. After one, each address is checked again before its next use. */
    private final AtomicInteger changes = new AtomicInteger();
    /** At this number of addresses, those that have been silent are removed. */
    private volatile int sweepAt = SWEPT_MIN;

    public StickySources(ExtraSockets extras, ReturnPath returnPath, Nat64 nat64) {
        this.extras = extras;
        this.returnPath = returnPath;
        this.nat64 = nat64;
    }

    /** Only the time is mutable, so that updates allocate nothing. */
    private static final class Remembered {
        /** Answers from the address at which the peer's last packet arrived. */
        private final UdpTarget reply;
        private final int arrivedBy;
        /** What is used: {@link #reply}, or the same without its source. */
        private final UdpTarget target;
        /** The value of {@link StickySources#changes} at the last check. */
        private final int checked;
        private volatile long heardNanos;

        private Remembered(UdpTarget reply, int arrivedBy, UdpTarget target, int checked, long heardNanos) {
            this.reply = reply;
            this.arrivedBy = arrivedBy;
            this.target = target;
            this.checked = checked;
            this.heardNanos = heardNanos;
        }
    }

    /** Notes that datagram {@code index} from {@code source} was authenticated. */
    void heard(long nowNanos, DatagramBatch batch, int index, Endpoint.Direct source) {
        Remembered known = remembered.get(source);
        if (known != null && known.reply.isReplyTo(batch, index)) {
            known.heardNanos = nowNanos;
        } else if (known != null || hasRoom(nowNanos)) {
            UdpTarget reply = by(source, UdpTarget.replyTo(batch, index));
            if (reply != null) {
                remembered.put(source, checked(reply, batch.interfaceIndex(index), nowNanos));
            }
        }
    }

    /** Checks whether answers may leave from the address at which the peer's packet arrived. */
    private Remembered checked(UdpTarget reply, int arrivedBy, long heardNanos) {
        int now = changes.get();
        InetAddress source = reply.source();
        boolean isKept = source == null || returnPath.accepts(source, arrivedBy, reply.address().getAddress());
        return new Remembered(reply, arrivedBy, isKept ? reply : reply.fromAnySource(), now, heardNanos);
    }

    /** Returns how to answer datagram {@code index}, which need not be authentic; null when its socket is closed. */
    @Nullable
    UdpTarget answerTo(DatagramBatch batch, int index, Endpoint.Direct source) {
        Remembered known = remembered.get(source);
        if (known != null && known.reply.isReplyTo(batch, index)) {
            return current(source, known).target;
        }
        UdpTarget reply = by(source, UdpTarget.replyTo(batch, index));
        return reply == null ? null : checked(reply, batch.interfaceIndex(index), 0).target;
    }

    /** Returns what is known of an endpoint, checked again if routes have changed. */
    private Remembered current(Endpoint.Direct endpoint, Remembered known) {
        if (known.checked == changes.get()) {
            return known;
        }
        Remembered again = checked(known.reply, known.arrivedBy, known.heardNanos);
        remembered.replace(endpoint, known, again);
        return again;
    }

    /**
     * Whether another address may be remembered. First removes silent ones if the number has doubled, because nobody
     * asks again for an address that its peer has left.
     */
    private boolean hasRoom(long nowNanos) {
        if (remembered.size() >= sweepAt) {
            remembered.values().removeIf(one -> nowNanos - one.heardNanos > FORGET_NANOS);
            sweepAt = Math.clamp(2L * remembered.size(), SWEPT_MIN, REMEMBERED_MAX);
        }
        return remembered.size() < REMEMBERED_MAX;
    }

    /** Returns the target with the endpoint's local socket; null when that is closed. */
    @Nullable
    UdpTarget by(Endpoint.Direct endpoint, UdpTarget target) {
        if (endpoint.isByOnePort()) {
            return target;
        }
        UdpSocket socket = extras.socket(endpoint.socket());
        return socket == null || socket.isV6() != target.address().getAddress() instanceof Inet6Address
                ? null
                : target.through(socket);
    }

    /** How to reach an endpoint now; null when its local socket is closed. */
    @Nullable
    UdpTarget to(long nowNanos, Endpoint.Direct endpoint) {
        Remembered known = remembered.get(endpoint);
        if (known != null && nowNanos - known.heardNanos <= FORGET_NANOS) {
            return current(endpoint, known).target;
        }
        if (known != null) {
            remembered.remove(endpoint, known);
        }
        return by(endpoint, UdpTarget.of(endpoint.address()));
    }

    /**
     * Returns another way to an endpoint to which this host has no route; null if there is none. Once the peer has
     * answered, {@link #to} returns it.
     */
    @Nullable
    UdpTarget beyondNat64(long nowNanos, Endpoint.Direct endpoint) {
        InetSocketAddress outer = endpoint.isByOnePort() ? nat64.wayTo(nowNanos, endpoint.address()) : null;
        return outer == null ? null : UdpTarget.of(outer);
    }

    /** Returns the address by which the node knows the sender of datagram {@code index}. */
    InetSocketAddress sender(DatagramBatch batch, int index) {
        return nat64.sender(batch.source(index));
    }

    /** Forgets the local address for an endpoint, because the host no longer has it. */
    void forget(Endpoint.Direct endpoint) {
        remembered.remove(endpoint);
    }

    /** Packets of this host may now leave by other interfaces. */
    public void routesChanged() {
        changes.incrementAndGet();
    }

    /** Forgets everything, because this host's addresses have changed. */
    public void forgetAll() {
        nat64.networkChanged();
        remembered.clear();
    }

    /**
     * Decides whether an answer may leave from the address at which a packet arrived. Thread-safe.
     *
     * <p>Stock WireGuard gives up the address when the answer leaves by another interface. meshd does so only when that
     * interface is a tunnel: a VPN drops packets with a foreign source. A host with two ordinary uplinks keeps the address,
     * since the NAT of the peer expects it.
     */
    public interface ReturnPath {
        /** Every answer leaves from the address at which the packet arrived. */
        ReturnPath ANY = (_, _, _) -> true;

        /**
         * Whether a packet to {@code peer} may leave from {@code source}.
         *
         * @param arrivedBy the interface by which a packet from there arrived at this address
         */
        boolean accepts(InetAddress source, int arrivedBy, InetAddress peer);

        /** Asks the kernel for its route. Has a connection of its own, because others may wait for long lists. */
        final class OfKernel implements ReturnPath, AutoCloseable {
            private final int mark;
            private @Nullable Netlink netlink;
            private boolean isClosed;

            /**
             * Creates a connection when it is first needed.
             *
             * @param mark the firewall mark of the packets, by which rules may choose another route
             */
            public OfKernel(int mark) {
                this.mark = mark;
            }

            @Override
            public synchronized boolean accepts(InetAddress source, int arrivedBy, InetAddress peer) {
                if (isClosed) {
                    return true;
                }
                try {
                    Netlink kernel = netlink == null ? Netlink.open() : netlink;
                    netlink = kernel;
                    int leavesBy = kernel.interfaceTo(source, peer, mark);
                    Link link = leavesBy == 0 || leavesBy == arrivedBy ? null : kernel.link(leavesBy);
                    return link == null || !link.isTunnel();
                } catch (IOException _) {
                    // Without a route, the packet fails whatever its source is.
                    return true;
                }
            }

            @Override
            public synchronized void close() {
                isClosed = true;
                if (netlink != null) {
                    netlink.close();
                }
            }
        }
    }
}
