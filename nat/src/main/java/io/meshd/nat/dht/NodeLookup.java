package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the nodes nearest to a target that store items.
 *
 * <p>Kademlia's usual lookup follows the nearest nodes that anybody names, so one liar can lead it among liars. Here
 * several walks go towards the target by {@code find_node}, each on the word of its own last node. Then the nearest of all
 * named nodes are asked by {@code get}. One walk without a liar is enough to name the true ones.
 */
final class NodeLookup {

    /** A walk has about five steps. If a tenth of the nodes lie, all walks meet one in one lookup of a hundred. */
    private static final int WALKS = 5;

    /** Half of the nodes are silent, so a walk asks so many at once. */
    private static final int QUERIES_OF_WALK = 2;
    private static final int QUERIES_AT_START = 8;

    /** After this time without an answer, another node is asked. The answer still counts. */
    private static final long SLOW_NANOS = 1_000_000_000L;

    /** About one in so many of the nearest nodes answers and stores items. */
    private static final int ASKED_PER_COPY = 2;

    /** After so many of the nodes that one node has named are silent, the others need the word of another. */
    private static final int SILENCES_OF_WITNESS = 4;

    private static final int STEPS_MAX = 100;
    private static final int READS_MAX = 70;

    /** Takes what the lookup finds. */
    interface Finder {

        /** Asks for the item, if the pace of queries allows it. Returns whether it did. */
        boolean read(long nowNanos, InetSocketAddress node, KrpcQueries.Handler then);
    }

    private enum Reading {
        UNASKED, ASKED, STORES, USELESS
    }

    /** A node that has answered or was named. */
    private static final class Known {

        final DhtNode node;
        final long rank;
        final List<Witness> witnesses = new ArrayList<>();
        boolean isWalked;
        boolean hasAnswered;
        /** Whether it has answered this lookup, and not only an earlier one. */
        boolean isAlive;
        boolean isLibtorrent;
        Reading reading = Reading.UNASKED;
        long askedNanos;

        Known(DhtNode node, long rank) {
            this.node = node;
            this.rank = rank;
        }
    }

    /** An answer that has named nodes. */
    private static final class Witness {

        int credit = SILENCES_OF_WITNESS;
    }

    /** One step of a walk: the nodes of one answer, of which the first that answers is followed. */
    private static final class Hop {

        final Deque<InetSocketAddress> unasked;
        final Map<InetSocketAddress, Long> asked = new HashMap<>();

        Hop(List<InetSocketAddress> nodes) {
            this.unasked = new ArrayDeque<>(nodes);
        }

        boolean isOver() {
            return unasked.isEmpty() && asked.isEmpty();
        }
    }

    private final DhtFamily family;
    private final NodeId target;
    private final DhtBudget budget;
    private final Finder finder;

    /** By address without port, so that no host gets more than one query of each kind. */
    private final Map<InetAddress, Known> known = new HashMap<>();
    private final List<Known> nearest = new ArrayList<>();
    private final Hop start;
    private final List<Hop> hops = new ArrayList<>();
    private int walks;
    private int steps;
    private int reads;

    /**
     * Prepares a lookup.
     *
     * @param starts nodes anywhere in the DHT, the best first
     * @param near   nodes that an earlier lookup has found
     */
    NodeLookup(DhtFamily family, NodeId target, List<InetSocketAddress> starts, List<DhtNode> near, DhtBudget budget,
            Finder finder) {
        this.family = family;
        this.target = target;
        this.budget = budget;
        this.finder = finder;
        this.start = new Hop(starts);
        near.forEach(node -> learn(node).hasAnswered = true);
    }

    /** Adds nodes at which walks may begin. */
    void startAlsoAt(List<InetSocketAddress> nodes) {
        nodes.reversed().forEach(start.unasked::addFirst);
    }

    /** The nodes that have answered and have at most this rank, one of each subnet. */
    List<InetSocketAddress> answeredWithin(long rank) {
        Set<Bytes> subnets = new HashSet<>();
        return nearest.stream().filter(one -> one.isAlive && one.rank <= rank).map(one -> one.node.at())
                .filter(at -> subnets.add(DhtNode.subnet(at))).limit(SlotCopies.COPIES * ASKED_PER_COPY).toList();
    }

    private Known learn(DhtNode node) {
        return known.computeIfAbsent(node.at().getAddress(), _ -> {
            Known one = new Known(node, node.rank(target));
            int at = Collections.binarySearch(nearest, one, Comparator.comparingLong(other -> other.rank));
            nearest.add(at < 0 ? -at - 1 : at, one);
            return one;
        });
    }

    /** Sends the queries that are due. Returns whether the lookup goes on. */
    boolean advance(long nowNanos) {
        if (walks < WALKS) {
            walk(nowNanos, start, QUERIES_AT_START - walks);
        }
        hops.forEach(hop -> walk(nowNanos, hop, QUERIES_OF_WALK));
        hops.removeIf(Hop::isOver);
        boolean isWalking = !hops.isEmpty() || (walks < WALKS && !start.isOver());
        boolean isNear = hops.size() < walks || !isWalking;
        return (isNear && readNearest(nowNanos, isWalking)) || isWalking;
    }

    private void walk(long nowNanos, Hop hop, int width) {
        long waiting = hop.asked.values().stream().filter(askedNanos -> nowNanos - askedNanos < SLOW_NANOS).count();
        for (Iterator<InetSocketAddress> next = hop.unasked.iterator(); waiting < width && next.hasNext();) {
            InetSocketAddress node = next.next();
            Known one = known.get(node.getAddress());
            if (steps == STEPS_MAX || (one != null && one.isWalked) || hop.asked.containsKey(node)) {
                next.remove();
            } else if (family.take(nowNanos, node)) {
                next.remove();
                // After an absence most starts are gone, which must not shorten the walks.
                steps += hop.equals(start) ? 0 : 1;
                waiting++;
                hop.asked.put(node, nowNanos);
                if (one != null) {
                    one.isWalked = true;
                }
                family.ask(nowNanos, node, Krpc.Query.findNode(target), budget,
                        (_, reply) -> stepped(hop, node, reply));
            }
        }
    }

    private void stepped(Hop hop, InetSocketAddress from, Krpc.@Nullable Reply reply) {
        hop.asked.remove(from);
        NodeId id = reply == null ? null : reply.id();
        if (reply == null || id == null) {
            Known silent = known.get(from.getAddress());
            if (silent != null && silent.reading == Reading.UNASKED) {
                silent.reading = Reading.USELESS;
            }
            return;
        }
        Known sender = learn(new DhtNode(id, from));
        sender.hasAnswered = true;
        sender.isAlive = sender.node.at().equals(from);
        sender.isWalked = true;
        boolean isStart = hop.equals(start);
        // A bootstrap node names any nodes, not nearer ones.
        List<InetSocketAddress> nearer = named(reply).stream()
                .filter(node -> isStart || node.id().distance(target) < id.distance(target))
                .sorted(Comparator.comparingLong(node -> node.id().distance(target))).map(DhtNode::at).toList();
        if (hops.remove(hop)) {
            hops.add(new Hop(nearer));
        } else if (walks < WALKS && (isStart || start.unasked.isEmpty())) {
            walks++;
            hops.add(new Hop(nearer));
        }
    }

    private List<DhtNode> named(Krpc.Reply reply) {
        Witness witness = new Witness();
        return reply.nodes().stream().map(this::learn).distinct().map(one -> {
            one.witnesses.add(witness);
            return one.node;
        }).toList();
    }

    /** Asks the nearest nodes until enough of them store items. Returns whether more must be done. */
    private boolean readNearest(long nowNanos, boolean isWalking) {
        int wanted = SlotCopies.COPIES * ASKED_PER_COPY;
        boolean isOpen = false;
        int ofLibtorrent = 0;
        for (Known one : nearest) {
            // Nodes whose IDs do not fit are the last resort.
            if (wanted <= 0 || (one.rank >= 0 && (isWalking || (isOpen && nearest.getFirst().rank < 0)))) {
                break;
            }
            if (one.reading == Reading.UNASKED && reads < READS_MAX && read(nowNanos, one)) {
                isOpen = true;
                wanted--;
            } else if (one.reading == Reading.ASKED) {
                isOpen = true;
                wanted -= nowNanos - one.askedNanos < SLOW_NANOS ? 1 : 0;
            } else if (one.reading == Reading.STORES) {
                // Some more are asked for the copies that hosts in the IgnoredNetworks need.
                boolean isSpare = !family.isV6 && one.isLibtorrent
                        && ++ofLibtorrent > SlotCopies.COPIES - IgnoredNetworks.OTHER_COPIES
                        && ofLibtorrent <= SlotCopies.COPIES + IgnoredNetworks.OTHER_COPIES;
                wanted -= isSpare ? 0 : ASKED_PER_COPY;
            }
        }
        return isOpen;
    }

    /** Returns whether the node is asked, now or when the pace allows it. */
    private boolean read(long nowNanos, Known one) {
        Witness witness = one.hasAnswered
                ? new Witness()
                : one.witnesses.stream().filter(any -> any.credit > 0).findFirst().orElse(null);
        if (witness != null && finder.read(nowNanos, one.node.at(), (_, reply) -> {
            boolean stores = reply != null && reply.token() != null && one.node.id().equals(reply.id());
            one.reading = stores ? Reading.STORES : Reading.USELESS;
            if (reply != null) {
                one.isAlive = true;
                one.isLibtorrent = reply.isLibtorrent();
                witness.credit++;
                List<DhtNode> _ = named(reply);
            }
        })) {
            witness.credit--;
            reads++;
            one.reading = Reading.ASKED;
            one.askedNanos = nowNanos;
        }
        return witness != null;
    }
}
