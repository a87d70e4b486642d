package io.meshd.nat.dht;

import io.meshd.identity.HostPort;
import io.meshd.nat.search.RecentFlows;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Reads and writes slots in the Mainline DHT. It stores nothing for others and answers nobody, and sends nothing while no
 * slot is open.
 *
 * <p>Has no clock or socket of its own; one thread owns it. Only {@link #handleTimeout}, {@link AddressSurvey} and
 * {@link NatTableCheck} send.
 */
public final class DhtClient {

    /** While a lookup runs or a query waits for its turn. */
    private static final long TICK_NANOS = 50_000_000L;

    /** While a budget is spent. */
    private static final long SPENT_NANOS = 5_000_000_000L;

    private static final long ID_NANOS = 3_600_000_000_000L;

    /** Sends datagrams. The main port is the one whose outside endpoint the nodes shall report. */
    public interface Sender {

        void send(Endpoint.Direct to, byte[] datagram);
    }

    private final RandomGenerator random;
    private final KrpcQueries queries;
    private final List<DhtFamily> families;
    private final BootstrapNodes bootstrap = new BootstrapNodes();
    private final List<DhtSlot> slots = new ArrayList<>();
    private long nextNanos = Deadlines.NEVER;
    private long idUntilNanos = Deadlines.NEVER;

    /** {@code random} must be cryptographically strong, except in tests. */
    public DhtClient(RandomGenerator random, RecentFlows flows, Sender sender) {
        this.random = random;
        this.queries = new KrpcQueries(random, flows, sender);
        this.families = List.of(new DhtFamily(false, queries), new DhtFamily(true, queries));
    }

    /** The DHT of IPv4, and that of IPv6. */
    public List<DhtFamily> families() {
        return families;
    }

    /** Sets in which families this host can send. */
    public void usable(long nowNanos, boolean v4, boolean v6) {
        if (families.getFirst().isUsable() != v4 || families.getLast().isUsable() != v6) {
            families.getFirst().usable(v4);
            families.getLast().usable(v6);
            retry(nowNanos);
        }
    }

    /** Must be called when this host has other addresses or routes, or has slept. */
    public void networkChanged(long nowNanos) {
        forgetOutside();
        bootstrap.networkChanged();
        queries.changeId();
        retry(nowNanos);
    }

    /** Begins a new vote on this host's outside endpoints, because its router may have another address. */
    public void forgetOutside() {
        families.forEach(family -> family.vote.clear());
    }

    private void retry(long nowNanos) {
        slots.forEach(slot -> slot.usable().forEach(SlotCopies::retry));
        wake(nowNanos);
    }

    public void bootstrap(List<HostPort> nodes) {
        bootstrap.configure(nodes);
    }

    public BootstrapNodes bootstrap() {
        return bootstrap;
    }

    /** Takes the addresses of a name in {@link BootstrapNodes#unresolved}; none if the lookup has failed. */
    public void resolved(long nowNanos, String host, List<InetAddress> addresses) {
        if (bootstrap.resolved(host, addresses)) {
            retry(nowNanos);
        }
    }

    /** Adds nodes of an earlier run, an invitation or a peer, the latest last. */
    public void remember(List<InetSocketAddress> nodes) {
        families.forEach(family -> nodes.forEach(family::remember));
    }

    /** The nodes to remember across a restart. */
    public List<InetSocketAddress> nodes() {
        return families.stream().flatMap(family -> family.nodes().stream()).toList();
    }

    /** Begins to look for the nodes of a slot. Lookups of earlier slots have priority. */
    public DhtSlot open(long nowNanos, SlotKey key, DhtSlot.Pace pace, DhtSlot.Listener listener) {
        DhtSlot slot = new DhtSlot(this, key, pace, listener, random);
        slots.add(slot);
        wake(nowNanos);
        return slot;
    }

    boolean isLooking() {
        return slots.stream().anyMatch(DhtSlot::isLookingInReached);
    }

    /** Whether nodes of one of the DHTs answer. */
    public boolean isReached() {
        return families.stream().anyMatch(DhtFamily::isReached);
    }

    /** Whether queries were sent, and neither DHT answers them. */
    public boolean isSilent() {
        return !isReached() && families.stream().anyMatch(DhtFamily::isSilent);
    }

    /** Whether a lookup has ended without a node to ask, because none is remembered and no bootstrap name has an address. */
    public boolean isWithoutNodes() {
        return !slots.isEmpty() && bootstrap.hasFailed() && nodes().isEmpty() && !isReached();
    }

    /** All that was sent and received, with IP and UDP headers. */
    public long bytes() {
        return queries.bytes();
    }

    /** Handles a datagram. Returns whether it answers a query of this client. */
    public boolean handle(long nowNanos, byte[] datagram, InetSocketAddress from) {
        boolean isAnswer = queries.handle(nowNanos, datagram, from);
        if (isAnswer) {
            wake(nowNanos);
        }
        return isAnswer;
    }

    void wake(long nowNanos) {
        nextNanos = Deadlines.earlier(nextNanos, nowNanos);
    }

    /** Sends all queries that are due: those for known nodes first, then those of lookups. */
    public void handleTimeout(long nowNanos) {
        if (!Deadlines.isDue(nextNanos, nowNanos)) {
            return;
        }
        if (idUntilNanos == Deadlines.NEVER || Deadlines.isDue(idUntilNanos, nowNanos)) {
            idUntilNanos = nowNanos + ID_NANOS;
            queries.changeId();
        }
        queries.handleTimeout(nowNanos);
        slots.removeIf(DhtSlot::isClosed);
        for (DhtSlot slot : slots) {
            if (!slot.pace().budget().isSpent(nowNanos)) {
                slot.usable().forEach(copies -> copies.poll(nowNanos, slot.pollNanos(copies)));
            }
        }
        slots.forEach(slot -> slot.usable().forEach(copies -> copies.look(nowNanos)));
        nextNanos = Deadlines.earlier(queries.nextDeadlineNanos(),
                queries.takeRefusal() ? nowNanos + TICK_NANOS : Deadlines.NEVER);
        for (DhtSlot slot : slots) {
            for (SlotCopies copies : slot.usable()) {
                nextNanos = Deadlines.earlier(nextNanos, nextNanos(nowNanos, slot, copies));
            }
        }
    }

    private static long nextNanos(long nowNanos, DhtSlot slot, SlotCopies copies) {
        if (copies.hasLookup()) {
            return nowNanos + TICK_NANOS;
        }
        long dueNanos = slot.pace().budget().isSpent(nowNanos)
                ? nowNanos + SPENT_NANOS
                : Deadlines.earlier(copies.nextLookupNanos(nowNanos),
                        copies.nextPollNanos(nowNanos, slot.pollNanos(copies)));
        return Deadlines.isDue(dueNanos, nowNanos) ? nowNanos + TICK_NANOS : dueNanos;
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        return nextNanos;
    }
}
