package io.meshd.nat.search;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;

/**
 * Counts the flows that NAT traversal and the DHT have recently used in this host's NAT, and limits them, to leave room
 * for the other machines behind it. Carriers allow a household as few as 1,000 flows. A full table stays full until
 * flows expire, so the limits must apply before it is full.
 *
 * <p>The limits apply to the sum of all members behind the NAT. Each purpose has its own limit, so the purpose with the
 * higher limit is the first to get room that becomes free.
 *
 * <p>A NAT may still fill up, because it keeps flows longer, has a smaller table, or is busy with other machines. After
 * that, flows are counted for longer, and all limits are lower.
 */
public final class RecentFlows {
    /** Linux forgets a UDP flow after 30 s, unless traffic in both directions has continued on it. */
    private static final long TIMEOUT_NANOS = 31_000_000_000L;
    /** RFC 4787 section 4.3 requires a timeout of at least two minutes. */
    private static final long LONG_TIMEOUT_NANOS = 121_000_000_000L;
    private static final int WITH_IDLE_TRIES_MAX = 60;
    private static final int WITH_REPETITIONS_MAX = 400;
    private static final int WITH_LOOKUPS_MAX = 700;
    /** With this many tries, a search finds one of 256 open ports in 95 of 100 cases before it has to wait. */
    static final int TRIES_MAX = 780;
    private static final int WITH_URGENT_TRIES_MAX = 840;
    private static final int MAX = 880;
    /** With a lower capacity, no search could begin. */
    private static final int CAPACITY_MIN = 400;
    /**
     * The flows of one DHT lookup. Up to this many queries have the highest limit, so that a search does not block
     * them.
     */
    private static final int LOOKUP_FLOWS = 100;
    /** This many tries find an open port in two of three cases. */
    private static final int TRIES_ENOUGH = 300;
    /** A host may use this many flows whatever other members report. That is enough to poll its inbox. */
    private static final int OWN_MIN = 16;

    private record Report(int flows, long atNanos) {}

    /** When each flow was last used, the oldest first. */
    private final SequencedMap<Endpoint.Direct, Long> probes = new LinkedHashMap<>();
    private final SequencedMap<Endpoint.Direct, Long> queries = new LinkedHashMap<>();
    private final Map<PublicKey, Report> reports = new HashMap<>();
    /** The times of last use of the flows that have expired, unless the NAT has a long timeout. */
    private final Queue<Long> older = new ArrayDeque<>();
    private boolean hasFilled;
    /** The highest limit, at most {@link #MAX}. The other limits are scaled in proportion. */
    private int capacity = MAX;

    void addProbe(long nowNanos, Endpoint.Direct to) {
        add(nowNanos, probes, to);
    }

    public void addQuery(long nowNanos, Endpoint.Direct to) {
        add(nowNanos, queries, to);
    }

    private void add(long nowNanos, SequencedMap<Endpoint.Direct, Long> flows, Endpoint.Direct to) {
        expire(nowNanos, flows);
        if (to.address().getAddress() instanceof Inet4Address) {
            flows.putLast(to, nowNanos);
        }
    }

    /**
     * Records the flow count of a member behind the same NAT. It is valid until the next report, or until those flows
     * have expired.
     */
    public void reported(long nowNanos, PublicKey member, int count) {
        reports.put(member, new Report(count, nowNanos));
    }

    /** Returns the number of flows of this host alone. */
    public int own(long nowNanos) {
        expire(nowNanos, probes);
        expire(nowNanos, queries);
        return probes.size() + queries.size() + (hasFilled ? older.size() : 0);
    }

    /** Returns the number of flows of all members, assuming that the NAT has a long timeout. */
    public int atLongTimeout(long nowNanos) {
        return reportedByOthers(nowNanos) + own(nowNanos) + (hasFilled ? 0 : older.size());
    }

    /**
     * Lowers the limits, because the NAT refuses new flows. {@code accepted} is the value of {@link #atLongTimeout}
     * when the NAT last accepted one.
     */
    public void filled(int accepted) {
        capacity = Math.max(CAPACITY_MIN, Math.min(accepted, capacity) * 4 / 5);
        hasFilled = true;
    }

    /** Whether the limits are lower because of {@link #filled}. */
    public boolean hasFilled() {
        return hasFilled;
    }

    /** Returns to the usual limits. */
    public void forgetFilling() {
        capacity = MAX;
        hasFilled = false;
    }

    /** Whether there is enough room for a search that begins now to have a good chance. */
    boolean hasRoomFor(long nowNanos, SearchRole role) {
        return switch (role) {
            case EASY -> roomForTries(nowNanos, true) >= TRIES_ENOUGH;
            case HARD -> roomForHoles(nowNanos) >= Search.HOLES / 2;
            case BOTH_HARD -> roomForHoles(nowNanos) >= Search.AIMED_HOLES;
        };
    }

    /** How many ports the easy side of a search may try now. A search is urgent if the peer has no other path. */
    int roomForTries(long nowNanos, boolean isUrgent) {
        int room = room(nowNanos, isUrgent ? WITH_URGENT_TRIES_MAX : TRIES_MAX);
        return Math.clamp(TRIES_MAX - (long) probes.size(), 0, room);
    }

    /**
     * How many ports the hard side may open now. It has the highest limit, because it needs few flows, and the peer's
     * tries are wasted without them.
     */
    int roomForHoles(long nowNanos) {
        return room(nowNanos, MAX);
    }

    /**
     * Whether the hard side may replace a port by a new one. The limit leaves room for another member's search to open
     * its ports.
     */
    boolean allowsAnotherHole(long nowNanos) {
        return room(nowNanos, MAX - Search.HOLES) > 0;
    }

    /** Whether there is room for a try that nobody waits for, and that will probably fail. */
    boolean allowsIdleTry(long nowNanos) {
        return room(nowNanos, WITH_IDLE_TRIES_MAX) > 0;
    }

    /** Whether there is room to repeat a failed try from yet another source port. */
    boolean allowsRepetition(long nowNanos) {
        return room(nowNanos, WITH_REPETITIONS_MAX) > 0;
    }

    /** Whether a query to this node of the DHT may be sent now. */
    public boolean allowsQuery(long nowNanos, Endpoint.Direct to) {
        expire(nowNanos, queries);
        return room(nowNanos, queries.size() < LOOKUP_FLOWS ? MAX : WITH_LOOKUPS_MAX) > 0 || queries.containsKey(to)
                || to.address().getAddress() instanceof Inet6Address;
    }

    private int room(long nowNanos, int limit) {
        return Math.max(0, Math.max(OWN_MIN, limit * capacity / MAX - reportedByOthers(nowNanos)) - own(nowNanos));
    }

    private int reportedByOthers(long nowNanos) {
        reports.values().removeIf(report -> nowNanos - report.atNanos >= TIMEOUT_NANOS);
        return reports.values().stream().mapToInt(Report::flows).sum();
    }

    private void expire(long nowNanos, SequencedMap<Endpoint.Direct, Long> flows) {
        while (!flows.isEmpty() && nowNanos - flows.firstEntry().getValue() >= TIMEOUT_NANOS) {
            older.add(flows.pollFirstEntry().getValue());
        }
        while (!older.isEmpty() && nowNanos - older.element() >= LONG_TIMEOUT_NANOS) {
            older.remove();
        }
    }
}
