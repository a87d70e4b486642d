package io.meshd.nat.dht;

import io.meshd.nat.search.RecentFlows;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Paces the queries to both DHTs, and matches answers to them. No query is sent twice. */
final class KrpcQueries {

    private static final long SECOND = 1_000_000_000L;

    static final long TIMEOUT_NANOS = 3 * SECOND;

    /** Most queries begin a new flow in the router, and some routers slow down at 100 a second. */
    private static final int QUERIES_A_SECOND = 30;

    /**
     * At most seven queries in 10 s to one address. libtorrent ignores an address for five minutes after 50, and hosts
     * behind one NAT share that.
     */
    private static final int BURST_OF_NODE = 4;
    private static final long PAUSE_OF_NODE_NANOS = 3 * SECOND;

    private static final int HEADER_BYTES_V4 = 28;
    private static final int HEADER_BYTES_V6 = 48;

    /** Takes the result of a query. */
    interface Handler {

        /** {@code reply} is null if none came in time. */
        void replied(long nowNanos, Krpc.@Nullable Reply reply);
    }

    private record Pending(InetSocketAddress to, long untilNanos, DhtBudget budget, Handler handler) {}

    private final RandomGenerator random;
    private final DhtClient.Sender sender;
    private final RecentFlows flows;
    private final TokenBucket rate = new TokenBucket(QUERIES_A_SECOND, QUERIES_A_SECOND);

    /** The least recently asked first. */
    private final SequencedMap<InetAddress, TokenBucket> rates = new LinkedHashMap<>();

    /** The oldest first. */
    private final SequencedMap<Integer, Pending> pending = new LinkedHashMap<>();

    private NodeId self;
    private long bytes;
    private boolean hasRefused;

    KrpcQueries(RandomGenerator random, RecentFlows flows, DhtClient.Sender sender) {
        this.flows = flows;
        this.random = random;
        this.sender = sender;
        this.self = NodeId.generate(random);
    }

    /** Takes another ID, so that nodes cannot follow this host by it. */
    void changeId() {
        self = NodeId.generate(random);
    }

    /** Whether a query may be sent there now. If so, {@link #ask} must follow. */
    boolean take(long nowNanos, InetSocketAddress to) {
        while (!rates.isEmpty() && rates.firstEntry().getValue().isFull(nowNanos)) {
            rates.pollFirstEntry();
        }
        TokenBucket ofNode = rates.computeIfAbsent(to.getAddress(),
                _ -> TokenBucket.oneEach(PAUSE_OF_NODE_NANOS, BURST_OF_NODE));
        if (!ofNode.hasToken(nowNanos) || !flows.allowsQuery(nowNanos, new Endpoint.Direct(to))
                || !rate.take(nowNanos)) {
            hasRefused = true;
            return false;
        }
        rates.putLast(to.getAddress(), ofNode);
        return ofNode.take(nowNanos);
    }

    /** Whether a query had to wait since the last call. */
    boolean takeRefusal() {
        boolean was = hasRefused;
        hasRefused = false;
        return was;
    }

    void ask(long nowNanos, Endpoint.Direct to, Krpc.Query query, DhtBudget budget, Handler handler) {
        int transaction = random.nextInt();
        while (pending.containsKey(transaction)) {
            transaction = random.nextInt();
        }
        pending.put(transaction, new Pending(to.address(), nowNanos + TIMEOUT_NANOS, budget, handler));
        byte[] datagram = query.encode(self, transaction);
        count(nowNanos, datagram, to.address(), budget);
        flows.addQuery(nowNanos, to);
        sender.send(to, datagram);
    }

    private void count(long nowNanos, byte[] datagram, InetSocketAddress node, DhtBudget budget) {
        int packetBytes = datagram.length + (DhtNode.isV6(node) ? HEADER_BYTES_V6 : HEADER_BYTES_V4);
        budget.spend(nowNanos, packetBytes);
        bytes += packetBytes;
    }

    /** Passes an answer to its handler. Returns whether a query to this address waited for it. */
    boolean handle(long nowNanos, byte[] datagram, InetSocketAddress from) {
        Krpc.Reply reply = pending.isEmpty() ? null : Krpc.decode(datagram, DhtNode.isV6(from));
        Pending query = reply == null ? null : pending.get(reply.transaction());
        if (reply == null || query == null || !query.to.equals(from)) {
            return false;
        }
        pending.remove(reply.transaction());
        count(nowNanos, datagram, from, query.budget);
        query.handler.replied(nowNanos, reply);
        return true;
    }

    void handleTimeout(long nowNanos) {
        while (Deadlines.isDue(nextDeadlineNanos(), nowNanos)) {
            pending.pollFirstEntry().getValue().handler.replied(nowNanos, null);
        }
    }

    long nextDeadlineNanos() {
        return pending.isEmpty() ? Deadlines.NEVER : pending.firstEntry().getValue().untilNanos;
    }

    /** All that was sent and received, with IP and UDP headers. */
    long bytes() {
        return bytes;
    }
}
