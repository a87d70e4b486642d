package io.meshd.node.forwarding;

import io.meshd.identity.IpAddress;
import io.meshd.nat.relay.ByteLimit;
import io.meshd.nat.relay.ServedChannel;
import io.meshd.node.Counters;
import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.ip.IcmpPackets;
import io.meshd.protocol.ip.IpPacket;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import io.meshd.tunnel.Tunnel;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Holds the data that the node thread shares with the reader threads: the owners of addresses, and notes for each
 * other.
 *
 * <p>Each thread that moves packets creates its own {@link PacketForwarder}. The node thread publishes immutable
 * values. The other threads leave notes that it collects.
 */
public final class DataPlane {
    private final Tunnel tunnel;
    private final Counters counters;
    private final ForeignSources foreignSources = new ForeignSources();
    /**
     * Limits ICMP errors (RFC 1812 section 4.3.2.8). This is enough for a few programs; answering every packet of a
     * flood helps nobody.
     */
    private final TokenBucket icmpLimit = TokenBucket.oneEach(10_000_000L, 50);
    /**
     * Limits the answers that tell peers of refused packets. This is enough for a browser that opens many connections
     * at once.
     */
    private final TokenBucket refusalLimit = TokenBucket.oneEach(1_000_000L, 256);
    private final FlowTable flows;
    private final PacketRepeater repeater;
    private volatile Forwarding forwarding = Forwarding.NOTHING;
    private volatile RelayTable relays = RelayTable.EMPTY;
    private volatile ByteLimit relayLimit = new ByteLimit(0, 0);
    private volatile ByteLimit fallbackLimit = new ByteLimit(0, 0);
    /** The node thread sleeps, and the next packet must wake it. */
    private volatile boolean watching = true;
    private volatile boolean traffic;
    private volatile long patientUntilNanos = Deadlines.NEVER;
    /**
     * Neighbours with packets that the node thread has not counted yet. Each is in it once, or twice if two threads add
     * it at the same time.
     */
    private final Queue<Neighbour> uncounted = new ConcurrentLinkedQueue<>();

    public DataPlane(Tunnel tunnel, Counters counters, RandomGenerator random) {
        this.tunnel = tunnel;
        this.flows = new FlowTable(random);
        this.counters = counters;
        this.repeater = new PacketRepeater(counters);
    }

    /** Until then, a packet for a peer that is not known to run is dropped without an error, so its sender retries. */
    public void awaitMembers(long untilNanos) {
        patientUntilNanos = untilNanos;
    }

    boolean awaitsMembers(long nowNanos) {
        long untilNanos = patientUntilNanos;
        return untilNanos != Deadlines.NEVER && !Deadlines.isDue(untilNanos, nowNanos);
    }

    /** Creates the forwarder for one more thread that moves packets. */
    public PacketForwarder newForwarder() {
        return new PacketForwarder(this, tunnel.newDataPath(), tunnel.handshakeFilter(), new ServiceFilter(flows),
                counters);
    }

    /**
     * Returns whether the node thread must call {@code MeshNode.collect}. A reader thread asks this after each batch.
     * The answer is true once for traffic after a silence, and whenever sessions need it.
     */
    public boolean wantsCollect() {
        if (traffic) {
            traffic = false;
            watching = false;
            return true;
        }
        return repeater.hasAdded() || tunnel.wantsCollect();
    }

    /** Returns whether a handshake message or packet may be for this node. Used when several nodes share a port. */
    public boolean expects(byte[] buffer, int offset, int length) {
        return tunnel.handshakeFilter().expects(buffer, offset, length);
    }

    public PacketRepeater repeater() {
        return repeater;
    }

    public void publish(Forwarding next) {
        forwarding = next;
    }

    public Forwarding forwarding() {
        return forwarding;
    }

    public void publish(RelayTable next) {
        relays = next;
    }

    /** Sets the limits for all relayed packets, and for those that this node carries as a fallback relay. */
    public void publish(ByteLimit all, ByteLimit asFallback) {
        relayLimit = all;
        fallbackLimit = asFallback;
    }

    RelayTable relays() {
        return relays;
    }

    /** Whether the limits let this node relay so many more bytes on a channel. */
    boolean mayRelay(long nowNanos, ServedChannel channel, int bytes) {
        return (!channel.isFallback() || fallbackLimit.allows(nowNanos, bytes)) && relayLimit.allows(nowNanos, bytes);
    }

    /**
     * Requests a wake-up by the next packet: the node thread has collected everything and will not look again by
     * itself.
     */
    public void watchForTraffic() {
        watching = true;
    }

    /** Notes that a packet of this neighbour has passed and was added to its counters. */
    void note(Neighbour neighbour) {
        if (!neighbour.isUncounted) {
            neighbour.isUncounted = true;
            uncounted.add(neighbour);
        }
        if (watching && !traffic) {
            traffic = true;
        }
    }

    public boolean hasUncounted() {
        return !uncounted.isEmpty();
    }

    /** Removes and returns a neighbour whose packets must be counted; null when there is none. Node thread. */
    public @Nullable Neighbour takeUncounted() {
        Neighbour neighbour = uncounted.poll();
        if (neighbour != null) {
            // Must be cleared before the counters are read: a thread that counts a packet later then adds the neighbour
            // again.
            neighbour.isUncounted = false;
        }
        return neighbour;
    }

    /**
     * Returns the ICMP error for a packet that is larger than its path carries. Null if the packet may be fragmented or
     * the rate limit is reached.
     */
    byte @Nullable [] tooBig(long nowNanos, byte[] buffer, int offset, int length, int mtu) {
        return IpPacket.mayBeFragmented(buffer, offset) || !icmpLimit.take(nowNanos)
                ? null
                : IcmpPackets.tooBig(buffer, offset, length, source(buffer, offset), mtu);
    }

    /** Returns whether the rate limit allows telling a peer of one more refusal. */
    boolean mayAnswerRefusal(long nowNanos) {
        return refusalLimit.take(nowNanos);
    }

    /**
     * Returns the ICMP error for a packet whose destination has no reachable owner; null when the rate limit is
     * reached.
     */
    byte @Nullable [] unreachable(long nowNanos, byte[] buffer, int offset, int length) {
        return icmpLimit.take(nowNanos)
                ? IcmpPackets.unreachable(IcmpPackets.Unreachable.HOST, buffer, offset, length, source(buffer, offset))
                : null;
    }

    /**
     * Returns the source address for an ICMP error: the destination of the packet. An address of this host would not
     * do, since the kernel drops packets from it as martian when they arrive on an interface
     * ({@code fib_validate_source}). A reverse-path filter accepts only sources that are routed to the same interface.
     */
    private static IpAddress source(byte[] buffer, int offset) {
        return IpPacket.destination(buffer, offset);
    }

    public ForeignSources foreignSources() {
        return foreignSources;
    }
}
