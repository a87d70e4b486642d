package io.meshd.nat.dht;

import io.meshd.protocol.time.Deadlines;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** What this host knows of one of the two DHTs, that of IPv4 or that of IPv6 (BEP 32). */
public final class DhtFamily {

    /** If a tenth are left after weeks, that is enough. */
    static final int REMEMBERED_MAX = 96;

    /** Lookups begin at random ones of the latest nodes, which probably still run. */
    private static final int LATEST = 32;

    /** After this many queries in a row without an answer, the DHT counts as out of reach. */
    private static final int SILENCES_MAX = 8;

    final boolean isV6;
    final AddressVote vote = new AddressVote();
    private final KrpcQueries queries;

    /**
     * The nodes that were nearest to a target, the latest last. Other nodes of a lookup are not kept: liars name only
     * liars, so their share would grow with each lookup.
     */
    private final SequencedSet<InetSocketAddress> remembered = new LinkedHashSet<>();

    private boolean isUsable;
    private long repliedNanos = Deadlines.NEVER;
    private int silences;

    DhtFamily(boolean isV6, KrpcQueries queries) {
        this.isV6 = isV6;
        this.queries = queries;
    }

    /** Whether this host has an address of the family. */
    public boolean isUsable() {
        return isUsable;
    }

    void usable(boolean hasAddress) {
        isUsable = hasAddress;
    }

    /** Whether nodes have answered, and have not fallen silent since. */
    public boolean isReached() {
        return isUsable && repliedNanos != Deadlines.NEVER && silences < SILENCES_MAX;
    }

    /** Whether many queries in a row were not answered. */
    public boolean isSilent() {
        return silences >= SILENCES_MAX;
    }

    /** When a node last answered, or {@link Deadlines#NEVER}. */
    public long repliedNanos() {
        return repliedNanos;
    }

    /** The outside endpoint of this host; null if the nodes have not told it lately, or disagree. */
    public AddressVote.@Nullable Majority outside(long nowNanos) {
        return vote.majority(nowNanos);
    }

    /** See {@link KrpcQueries#take}. */
    boolean take(long nowNanos, InetSocketAddress to) {
        return queries.take(nowNanos, to);
    }

    void ask(long askedNanos, InetSocketAddress to, Krpc.Query query, DhtBudget budget, KrpcQueries.Handler handler) {
        queries.ask(askedNanos, to, query, budget, (nowNanos, reply) -> {
            if (reply != null) {
                repliedNanos = nowNanos;
                silences = 0;
                InetSocketAddress seen = reply.seen();
                if (seen != null) {
                    vote.add(nowNanos, to, seen);
                }
            } else if (hasRepliedSince(askedNanos)) {
                // While nobody answers, the fault is probably that of this host's line.
                remembered.remove(to);
            } else {
                silences++;
            }
            handler.replied(nowNanos, reply);
        });
    }

    boolean hasRepliedSince(long sinceNanos) {
        return repliedNanos != Deadlines.NEVER && repliedNanos - sinceNanos >= 0;
    }

    void remember(InetSocketAddress node) {
        if (DhtNode.isV6(node) == isV6 && DhtNode.mayBeAt(node)) {
            remembered.addLast(node);
        }
        if (remembered.size() > REMEMBERED_MAX) {
            remembered.removeFirst();
        }
    }

    /** The remembered nodes, the latest last. */
    public List<InetSocketAddress> nodes() {
        return List.copyOf(remembered);
    }

    /** The remembered nodes in the order in which a lookup tries them. */
    List<InetSocketAddress> starts(RandomGenerator random) {
        List<InetSocketAddress> starts = new ArrayList<>(remembered.reversed());
        int latest = Math.min(LATEST, starts.size());
        Collections.shuffle(starts.subList(0, latest), random);
        Collections.shuffle(starts.subList(latest, starts.size()), random);
        return starts;
    }
}
