package io.meshd.identity;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Collects the configured prefixes of all peers and of this node, and finds prefixes that contradict each other. */
final class PrefixOwners {
    /**
     * A prefix and its owner: null for this node. {@code order} is the position in the order in which prefixes were
     * added.
     */
    record Owned(Prefix prefix, @Nullable TrustEntry owner, int order) {
        String ownerName() {
            return owner == null ? "this host" : owner.key().name() + " (" + owner.source() + ")";
        }
    }

    /** Receives contradictions. The earlier entry is null when the prefix belongs to this node. */
    interface Report {
        void conflict(Trust.ConflictKind kind, @Nullable TrustEntry earlier, TrustEntry later, String message);
    }

    private record Contradiction(Owned earlier, Owned later) {}

    private final List<Owned> all = new ArrayList<>();
    /**
     * Prefixes that no other contains, except default routes. Once {@link #contradictions} has found nothing, they are
     * disjoint, and all prefixes inside one of them have the same owner.
     */
    private final TreeMap<Prefix, Owned> outermost = new TreeMap<>();

    void add(Prefix prefix, @Nullable TrustEntry owner) {
        all.add(new Owned(prefix, owner, all.size()));
    }

    /**
     * Reports all pairs of overlapping prefixes with different owners, except when their metrics decide which owner
     * carries the packets. Default routes may overlap all other prefixes, and a stock device may own a part of this
     * node's own prefix.
     *
     * <p>In the order of {@link Prefix#compareTo}, a prefix follows all that contain it. One pass with a stack of
     * containing prefixes therefore finds every pair.
     */
    void contradictions(Report report) {
        List<Contradiction> found = new ArrayList<>();
        Deque<Owned> containing = new ArrayDeque<>();
        for (Owned owned : all.stream().sorted(Comparator.comparing(Owned::prefix)).toList()) {
            while (!containing.isEmpty() && !containing.peek().prefix().overlaps(owned.prefix())) {
                containing.pop();
            }
            for (Owned outer : containing) {
                boolean exempt = (outer.prefix().isDefaultRoute() && !owned.prefix().isDefaultRoute())
                        || isOwnLeaf(outer, owned) || isInOrder(outer, owned);
                if (!exempt && !Objects.equals(outer.owner(), owned.owner())) {
                    found.add(outer.order() < owned.order()
                            ? new Contradiction(outer, owned)
                            : new Contradiction(owned, outer));
                }
            }
            if (!owned.prefix().isDefaultRoute() && containing.stream().allMatch(outer -> outer.prefix()
                    .isDefaultRoute())) {
                outermost.put(owned.prefix(), owned);
            }
            containing.push(owned);
        }
        found.sort(Comparator.comparingInt((Contradiction pair) -> pair.later().order())
                .thenComparingInt(pair -> pair.earlier().order()));
        for (Contradiction pair : found) {
            TrustEntry later = pair.later().owner();
            if (later != null) {
                boolean defaultRoute = pair.later().prefix().isDefaultRoute();
                report.conflict(defaultRoute ? Trust.ConflictKind.SECOND_DEFAULT_ROUTE : Trust.ConflictKind.OVERLAP,
                        pair.earlier().owner(), later, message(pair, later));
            }
        }
    }

    /**
     * Whether a stock device owns a part of this node's own prefix, but not all of it. For other members the address
     * belongs to this node, so they need no grant for each device; on this node the longest prefix decides.
     */
    private static boolean isOwnLeaf(Owned outer, Owned owned) {
        return outer.owner() == null && owned.owner() != null && owned.owner().key() instanceof AuthorizedKey.Stock
                && outer.prefix().length() < owned.prefix().length();
    }

    private static boolean isInOrder(Owned one, Owned other) {
        return one.owner() != null && other.owner() != null && one.prefix().equals(other.prefix())
                && one.owner().key().isInOrderWith(other.owner().key());
    }

    private static String message(Contradiction pair, TrustEntry later) {
        Prefix mine = pair.later().prefix();
        Prefix theirs = pair.earlier().prefix();
        return "prefix " + mine + " of " + later.key().name() + (mine.equals(theirs)
                ? " belongs to "
                : " overlaps "
                        + theirs + " of ")
                + pair.earlier().ownerName();
    }

    /** The outermost prefix that contains the address, or null. Default routes do not count. */
    @Nullable
    Owned holding(IpAddress address) {
        Map.Entry<Prefix, Owned> nearest = outermost.floorEntry(Prefix.host(address));
        return nearest != null && nearest.getKey().contains(address) ? nearest.getValue() : null;
    }
}
