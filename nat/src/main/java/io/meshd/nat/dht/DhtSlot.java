package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** A list of entries in both DHTs, which all holders of its secret can read and write. {@link DhtClient} opens it. */
public final class DhtSlot {

    /** While IPv4 works, the DHT of IPv6 is needed only for hosts without it, and is polled so many times less. */
    private static final int V6_SLOWDOWN = 3;

    private static final int HEARD_MAX = 256;

    /**
     * How a slot is used.
     *
     * @param pollNanos    the time from the poll of one node to that of the next; {@link Deadlines#NEVER} for no polls
     * @param refreshNanos the time from one lookup to the next
     * @param isEager      whether entries go to all nodes at once, and not to each when it is polled
     * @param budget       pays for the queries, which wait while it is spent
     */
    public record Pace(long pollNanos, long refreshNanos, boolean isEager, DhtBudget budget) {}

    /** Reads a slot. */
    public interface Listener {

        /** Takes an entry that this host has neither read nor written before. It may be old. */
        void heard(long nowNanos, Bytes entry);
    }

    final SlotKey key;
    final DhtClient client;
    private final Listener listener;
    private final List<SlotCopies> families;
    private final SequencedSet<Bytes> heard = new LinkedHashSet<>();
    private Pace pace;
    private List<Bytes> entries = List.of();
    private Predicate<Bytes> isObsolete = _ -> false;
    private boolean isClosed;

    DhtSlot(DhtClient client, SlotKey key, Pace pace, Listener listener, RandomGenerator random) {
        this.client = client;
        this.key = key;
        this.pace = pace;
        this.listener = listener;
        this.families = client.families().stream()
                .map(family -> new SlotCopies(this, family, client.bootstrap(), random))
                .toList();
    }

    public long day() {
        return key.day();
    }

    Pace pace() {
        return pace;
    }

    public void pace(long nowNanos, Pace next) {
        if (!next.equals(pace)) {
            pace = next;
            client.wake(nowNanos);
        }
    }

    /**
     * Keeps these entries in the slot from now on, as far as there is room. The oldest of other writers make way.
     *
     * @param replaced the entries that a write removes
     */
    public void write(long nowNanos, List<Bytes> own, Predicate<Bytes> replaced) {
        boolean isNew = !entries.containsAll(own);
        entries = List.copyOf(own);
        isObsolete = replaced;
        own.forEach(this::note);
        if (isNew && pace.isEager) {
            readAll(nowNanos);
        }
    }

    /** Reads all copies now, which also renews the vote on this host's address. */
    public void readAll(long nowNanos) {
        families.forEach(SlotCopies::visitAll);
        client.wake(nowNanos);
    }

    /** Looks for the nearest nodes again, unless a lookup has ended within this time. */
    public void lookAgain(long nowNanos, long withinNanos) {
        families.forEach(copies -> copies.lookAgain(nowNanos - withinNanos));
        client.wake(nowNanos);
    }

    /** Whether a lookup runs or waits. One DHT is enough, because the other one may never answer. */
    public boolean isLooking() {
        return families.stream().anyMatch(SlotCopies::isLooking)
                && families.stream().noneMatch(copies -> !copies.isLooking() && !copies.nodes().isEmpty());
    }

    /** Whether a lookup runs or waits in any DHT that answers. */
    boolean isLookingInReached() {
        return !isClosed && families.stream().anyMatch(copies -> copies.family.isReached() && copies.isLooking());
    }

    /** The nodes that store the slot, the nearest of each DHT first. */
    public List<InetSocketAddress> nodes() {
        return families.stream().flatMap(copies -> copies.nodes().stream()).map(DhtNode::at).toList();
    }

    /** How many nodes have taken the entries of this host. */
    public int written() {
        return families.stream().mapToInt(SlotCopies::written).sum();
    }

    /** Ends all queries. The entries stay on the nodes for some hours. */
    public void close() {
        isClosed = true;
    }

    boolean isClosed() {
        return isClosed;
    }

    List<Bytes> entries() {
        return entries;
    }

    /** The entries of this host, followed by those that stay of a copy. */
    List<Bytes> added(List<Bytes> present) {
        return Stream.concat(entries.stream(), present.stream().filter(isObsolete.negate())).distinct().toList();
    }

    void heard(long nowNanos, List<Bytes> read) {
        for (Bytes entry : read.reversed()) {
            if (note(entry) && !isClosed) {
                listener.heard(nowNanos, entry);
            }
        }
    }

    private boolean note(Bytes entry) {
        boolean isNew = !heard.contains(entry);
        heard.addLast(entry);
        if (heard.size() > HEARD_MAX) {
            heard.removeFirst();
        }
        return isNew;
    }

    /** Its copies in the DHTs for which this host has an address. */
    List<SlotCopies> usable() {
        return families.stream().filter(copies -> copies.family.isUsable()).toList();
    }

    long pollNanos(SlotCopies copies) {
        return copies.family.isV6 && pace.pollNanos != Deadlines.NEVER && families.getFirst().family.isReached()
                ? V6_SLOWDOWN * pace.pollNanos
                : pace.pollNanos;
    }
}
