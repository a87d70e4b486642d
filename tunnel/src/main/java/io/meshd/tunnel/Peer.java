package io.meshd.tunnel;

import io.meshd.identity.TunnelKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.TransportHeader;
import io.meshd.protocol.time.AmplificationLimit;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.net.Inet6Address;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A peer with its sessions, endpoint and traffic counters, as all threads see it.
 *
 * <p>Created by {@link Tunnel#add}. Only the node thread may call setters. Any thread may read everything else, but
 * values read one after the other may not belong together. After a peer is removed, nothing can be encrypted for it or
 * decrypted from it.
 */
public final class Peer {
    /** Maximum number of endpoints to which one initiation is sent. */
    public static final int ENDPOINTS_MAX = 32;
    /** Default MTU of the tunnel to a peer: WireGuard's 1420 bytes. */
    public static final int MTU_BYTES_DEFAULT = 1420;

    /**
     * For a stock peer at an IPv6 address. It answers no probes of the path MTU, IPv6 routers do not fragment, and their
     * ICMP messages do not count, because anybody can forge them. Paths of 1360 bytes and more carry this size.
     */
    private static final int STOCK_IPV6_MTU_BYTES = 1280;

    // Addresses noted until the node thread reads them. Further ones are noted when their next packet arrives.
    private static final int HEARD_FROM_MAX = 8;

    final Activity activity = new Activity();
    final Keypairs keypairs;
    final PeerStateMachine machine;
    final AtomicBoolean isPending = new AtomicBoolean();
    @Nullable
    Peer nextPending;

    /** Set by data-path threads, cleared by the node thread when it acts on them. */
    volatile boolean wantsRekey;
    /**
     * Credit of the new address of a stock peer for which the last test handshake began. Belongs to the node thread.
     */
    volatile @Nullable AmplificationLimit asked;
    volatile @Nullable Keypair confirmed;
    /** The session of the last message that arrived. */
    volatile @Nullable Keypair receiving;

    private final TunnelKey key;
    private final boolean stock;
    private final PendingPeers pendingPeers;
    private final AtomicReferenceArray<@Nullable HeardFrom> heardFrom = new AtomicReferenceArray<>(HEARD_FROM_MAX);
    private final AtomicReference<PeerEndpoint> peerEndpoint = new AtomicReference<>(PeerEndpoint.UNKNOWN);
    private volatile List<Endpoint> otherEndpoints = List.of();
    private volatile int mtuBytes = MTU_BYTES_DEFAULT;
    /** See {@link #setChainsKeys}. */
    boolean chainsKeys;

    /** See {@link #setSparing}. Node thread. */
    boolean isSparing;
    private volatile long endpointHeardNanos = Deadlines.NEVER;
    private volatile long lastHandshakeNanos = Deadlines.NEVER;
    private volatile long ignoredUntilNanos = Deadlines.NEVER;
    /** See {@link #provenAt()}. */
    private volatile @Nullable Endpoint provenAt;

    /**
     * An address other than the endpoint from which the peer was heard. The entry is kept after the node thread has
     * read it, so that a flow from this address allocates only once.
     */
    private static final class HeardFrom {
        final Endpoint from;
        final AtomicLong bytes;
        final AtomicBoolean isNews = new AtomicBoolean(true);
        /** The two directions of a transfer can use different paths. Not every batch may then wake the node thread. */
        final TokenBucket reports = TokenBucket.oneEach(20_000_000L, 32);

        HeardFrom(Endpoint from, int bytes) {
            this.from = from;
            this.bytes = new AtomicLong(bytes);
        }
    }

    Peer(LocalNode local, PeerSettings settings) {
        this.key = settings.key();
        this.stock = settings.stock();
        this.pendingPeers = local.pendingPeers;
        this.keypairs = new Keypairs(local.indices);
        this.machine = new PeerStateMachine(local, this);
    }

    /** The peer's public key. */
    public TunnelKey key() {
        return key;
    }

    /** Whether it is a plain WireGuard device. */
    public boolean isStock() {
        return stock;
    }

    /**
     * The address to which data is sent, or null if unknown. For a stock peer, it follows the source of the peer's
     * packets.
     */
    public @Nullable Endpoint endpoint() {
        return peerEndpoint.get().endpoint();
    }

    /**
     * Returns where to send a datagram of this size that is meant for this endpoint of the peer. As long as the
     * endpoint is unproven, this can be the previous endpoint, or null if the datagram may not be sent. Callers must
     * ask for every datagram to the endpoint. For a proven address this costs one read. Any thread.
     */
    public @Nullable Endpoint wayTo(Endpoint to, int bytes) {
        return peerEndpoint.get().wayTo(to, bytes);
    }

    /** The limit for bytes to this endpoint, or null if there is none here. */
    public @Nullable AmplificationLimit credit(Endpoint to) {
        PeerEndpoint now = peerEndpoint.get();
        return to.equals(now.endpoint()) ? now.credit() : null;
    }

    /** The address that the last completed handshake has proven to receive datagrams; null if it proved none. */
    public @Nullable Endpoint provenAt() {
        return provenAt;
    }

    /** Further endpoints to which initiations are sent. */
    public List<Endpoint> otherEndpoints() {
        return otherEndpoints;
    }

    /**
     * Sets the endpoints of the peer. Node thread. Call {@link Tunnel#connect} afterwards to use new endpoints at once.
     *
     * @param chosen the endpoint for data from now on, or null if no path is left
     * @param others further endpoints for initiations, best first; those beyond {@link #ENDPOINTS_MAX} are ignored, and
     *               for a stock peer all
     */
    public void setPaths(@Nullable Endpoint chosen, List<Endpoint> others) {
        setPaths(chosen, null, others);
    }

    /**
     * Like {@link #setPaths(Endpoint, List)}, for a path that is not yet known to work.
     *
     * @param credit limits the bytes that may be sent to the chosen endpoint; null for no limit
     */
    @SuppressWarnings("ReferenceEquality")
    public void setPaths(@Nullable Endpoint chosen, @Nullable AmplificationLimit credit, List<Endpoint> others) {
        PeerEndpoint now = peerEndpoint.get();
        if (chosen == null || !chosen.equals(now.endpoint())) {
            endpointHeardNanos = Deadlines.NEVER;
        }
        otherEndpoints = stock ? List.of() : List.copyOf(others.subList(0, Math.min(others.size(), ENDPOINTS_MAX)));
        if (chosen != now.endpoint() || credit != now.credit() || now.before() != null) {
            peerEndpoint.set(new PeerEndpoint(chosen, credit, null));
        }
    }

    /** MTU of the tunnel to this peer in bytes. Packets are not padded beyond it. */
    public int mtuBytes() {
        return stock && endpoint() instanceof Endpoint.Direct at && at.address().getAddress() instanceof Inet6Address
                ? Math.min(mtuBytes, STOCK_IPV6_MTU_BYTES)
                : mtuBytes;
    }

    /** Sets the MTU of the tunnel to this peer. Node thread. */
    public void setMtuBytes(int bytes) {
        mtuBytes = bytes;
    }

    /** Sets whether the peer accepts chained offers of hybrid keys. Node thread. */
    public void setChainsKeys(boolean accepts) {
        chainsKeys = accepts;
    }

    /**
     * Sets whether initiations are repeated half as often and without copies, because no packets need this peer, and a
     * crowd may be calling it. Node thread.
     */
    public void setSparing(boolean spares) {
        isSparing = spares;
    }

    /** Whether there is a session with which data can be sent now. */
    public boolean hasSession(long nowNanos) {
        Keypair current = keypairs.current();
        return current != null && current.sealer.isUsable(nowNanos);
    }

    /** Whether a datagram was encrypted with the keys that are in use now. */
    public boolean isOfPresentSession(byte[] datagram, long nowNanos) {
        Keypair current = keypairs.current();
        return current != null && keypairs.toSealWith(current, nowNanos).sealer.receiver == TransportHeader
                .receiver(datagram, 0);
    }

    /** The cipher suite for data to this peer; null without a session. */
    public @Nullable CipherSuite cipher(long nowNanos) {
        Keypair current = keypairs.current();
        return current == null ? null : keypairs.toSealWith(current, nowNanos).sealer.suite();
    }

    /** Whether data to this peer is encrypted with hybrid keys (X25519 and ML-KEM-768). */
    public boolean hasHybridKeys(long nowNanos) {
        Keypair current = keypairs.current();
        return current != null && keypairs.toSealWith(current, nowNanos) != current;
    }

    /** Time at which the last session came into use, or {@link Deadlines#NEVER}. */
    public long lastHandshakeNanos() {
        return lastHandshakeNanos;
    }

    /** Time at which the last authenticated message arrived, on any path, or {@link Deadlines#NEVER}. */
    public long lastHeardNanos() {
        return activity.lastHeardNanos();
    }

    /**
     * Time at which the last authenticated message that was no duplicate arrived from the chosen endpoint, or
     * {@link Deadlines#NEVER}.
     */
    public long endpointHeardNanos() {
        return endpointHeardNanos;
    }

    /** Time since which data has been sent to the peer without any response, or {@link Deadlines#NEVER}. */
    public long unansweredSinceNanos() {
        return activity.unansweredSinceNanos();
    }

    /** Number of authenticated datagrams received, including handshakes and keepalives. */
    public long packetsReceived() {
        return activity.packetsReceived.sum();
    }

    /** Bytes of the received datagrams, without outer headers. */
    public long bytesReceived() {
        return activity.bytesReceived.sum();
    }

    /**
     * Number of datagrams created for this peer, including handshakes and keepalives. Copies of one encrypted datagram
     * count once.
     */
    public long packetsSent() {
        return activity.packetsSent.sum();
    }

    /** Bytes of the created datagrams, without outer headers. */
    public long bytesSent() {
        return activity.bytesSent.sum();
    }

    /**
     * Drops all messages from this peer until the given time, before they are decrypted. For a peer that sends more
     * than this node handles, so that it does not use up the time of others. Any thread.
     */
    public void ignoreUntil(long untilNanos) {
        long until = ignoredUntilNanos;
        if (until == Deadlines.NEVER || until - untilNanos < 0) {
            ignoredUntilNanos = untilNanos;
        }
    }

    boolean isIgnored(long nowNanos) {
        long until = ignoredUntilNanos;
        if (until == Deadlines.NEVER) {
            return false;
        }
        if (until - nowNanos > 0) {
            return true;
        }
        // Reset, because the difference of two times is meaningless once they are centuries apart.
        ignoredUntilNanos = Deadlines.NEVER;
        return false;
    }

    /** Records a datagram created with this session. Any thread. */
    void noteSent(Keypair keypair, long nowNanos, int bytes, boolean data) {
        boolean asks = activity.sent(nowNanos, bytes, data);
        if (keypair.wantsRekeyAfterSend(nowNanos)) {
            wantsRekey = true;
            asks = true;
        }
        if (asks) {
            pendingPeers.add(this);
        }
    }

    /** Records a data message that was authenticated and no duplicate. Any thread. */
    void noteReceived(Keypair keypair, long nowNanos, Endpoint from, int bytes, boolean data) {
        if (receiving != keypair) {
            receiving = keypair;
        }
        boolean asks = keypairs.isNext(keypair) && confirm(keypair, nowNanos, from, bytes);
        asks |= noteHeardFrom(nowNanos, from, bytes);
        Keypair current = keypairs.current();
        if (current != null && current.wantsRekeyAfterReceive(nowNanos)) {
            wantsRekey = true;
            asks = true;
        }
        asks |= activity.received(nowNanos, bytes, data);
        if (asks) {
            pendingPeers.add(this);
        }
    }

    // Without an earlier session, the source of this packet is the best known endpoint.
    private boolean confirm(Keypair keypair, long nowNanos, Endpoint from, int bytes) {
        boolean adopts = endpoint() == null || !hasSession(nowNanos);
        if (!keypairs.confirm(keypair)) {
            return false;
        }
        if (bytes > DataPath.OVERHEAD_BYTES) {
            // A peer that still has the hybrid keys of the previous session begins with an empty packet. This one may
            // have restarted.
            keypairs.forgetFormer();
        }
        // Only a receiver of the response could create this packet. If the response went to several addresses, any of
        // them may be that receiver's.
        boolean proves = from.equals(keypair.answeredTo);
        if (adopts) {
            peerEndpoint.set(new PeerEndpoint(from, proves ? null : new AmplificationLimit(), null));
        }
        proved(proves ? from : null);
        keypair.confirmedVia = from;
        confirmed = keypair;
        return true;
    }

    /**
     * Records the source of an authenticated message that was no duplicate. The endpoint of a stock peer moves there;
     * the paths of a meshd peer are chosen elsewhere. Any thread. Allocates only for a new address.
     *
     * @return whether the node thread must be notified
     */
    boolean noteHeardFrom(long nowNanos, Endpoint from, int bytes) {
        PeerEndpoint known = peerEndpoint.get();
        if (from.equals(known.endpoint())) {
            if (endpointHeardNanos != nowNanos) {
                endpointHeardNanos = nowNanos;
            }
            AmplificationLimit credit = known.credit();
            if (credit != null) {
                credit.received(bytes);
            }
            return credit != null && stock && credit != asked;
        }
        if (stock) {
            peerEndpoint.compareAndSet(known, known.heardAt(from, bytes));
            endpointHeardNanos = nowNanos;
        }
        return remember(nowNanos, from, bytes);
    }

    private boolean remember(long nowNanos, Endpoint from, int bytes) {
        int free = -1;
        for (int i = 0; i < HEARD_FROM_MAX; i++) {
            HeardFrom noted = heardFrom.get(i);
            if (noted != null && from.equals(noted.from)) {
                noted.bytes.addAndGet(bytes);
                return !noted.isNews.get() && noted.reports.take(nowNanos) && noted.isNews.compareAndSet(false, true);
            }
            free = free < 0 && (noted == null || !noted.isNews.get()) ? i : free;
        }
        if (free < 0) {
            return false;
        }
        heardFrom.set(free, new HeardFrom(from, bytes));
        return true;
    }

    /** Returns the recorded addresses one at a time, then null. Node thread. */
    @Nullable
    Endpoint takeHeardFrom() {
        for (int i = 0; i < HEARD_FROM_MAX; i++) {
            HeardFrom noted = heardFrom.get(i);
            if (noted != null && noted.isNews.compareAndSet(true, false)) {
                return noted.from;
            }
        }
        return null;
    }

    /** Returns and resets the number of authenticated bytes from an address other than the endpoint. Node thread. */
    public long takeBytesFrom(Endpoint from) {
        long bytes = 0;
        for (int i = 0; i < HEARD_FROM_MAX; i++) {
            HeardFrom noted = heardFrom.get(i);
            if (noted != null && from.equals(noted.from)) {
                bytes += noted.bytes.getAndSet(0);
            }
        }
        return bytes;
    }

    /** Makes this address the chosen endpoint. Node thread. */
    void adopt(long nowNanos, Endpoint from, boolean proven) {
        peerEndpoint.set(new PeerEndpoint(from, proven ? null : new AmplificationLimit(), null));
        endpointHeardNanos = nowNanos;
    }

    /** Records which address a completed handshake has proven to receive datagrams; null if none. */
    void proved(@Nullable Endpoint at) {
        provenAt = at;
        if (at != null) {
            peerEndpoint.updateAndGet(known -> known.provenAt(at));
        }
    }

    /** The limit for bytes to the present endpoint while it is unproven, else null. */
    @Nullable
    AmplificationLimit unproven() {
        return peerEndpoint.get().credit();
    }

    void setLastHandshakeNanos(long nowNanos) {
        lastHandshakeNanos = nowNanos;
    }

    @Override
    public String toString() {
        return "Peer " + key;
    }

    /**
     * The address to which datagrams for a peer are sent. It is one immutable value, so that no thread combines an endpoint
     * with the limit of another.
     *
     * @param endpoint the peer's presumed address, or null if unknown
     * @param credit   limits the bytes that may be sent to the endpoint; null if datagrams are known to arrive there, or if
     *                 another part limits them
     * @param before   the previous endpoint, which gets the datagrams that exceed the credit; null if it is not known to
     *                 work
     */
    private record PeerEndpoint(@Nullable Endpoint endpoint, @Nullable AmplificationLimit credit,
            @Nullable Endpoint before) {
        static final PeerEndpoint UNKNOWN = new PeerEndpoint(null, null, null);

        /** Returns the new value after {@code bytes} bytes from the peer have arrived from another address. */
        PeerEndpoint heardAt(Endpoint from, int bytes) {
            if (from.equals(before)) {
                return new PeerEndpoint(from, null, null);
            }
            AmplificationLimit fresh = new AmplificationLimit();
            fresh.received(bytes);
            return new PeerEndpoint(from, fresh, credit == null ? endpoint : before);
        }

        /** Returns the new value after it was proven that datagrams sent to this address arrive. */
        PeerEndpoint provenAt(Endpoint at) {
            return credit != null && at.equals(endpoint) ? new PeerEndpoint(endpoint, null, null) : this;
        }

        /** Returns where to send a datagram of this size that is meant for {@code to}; null if it may not be sent yet. */
        @Nullable
        Endpoint wayTo(Endpoint to, int bytes) {
            return credit == null || !to.equals(endpoint) || credit.take(bytes) ? to : before;
        }
    }
}
