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
 * Counts the flows that NAT traversal and the DHT have lately begun in this host's NAT, so that they leave room for the
 * other machines behind it. Carriers allow a household as few as 1,000 flows. A full table stays full until flows expire,
 * so it would be too late to stop only then.
 *
 * <p>The limits are for all members behind the NAT together. The purpose with the higher limit gets the room that becomes
 * free.
 *
 * <p>A NAT may fill up nevertheless, because it keeps flows longer, is smaller, or is busy with other machines. Then flows
 * count for longer, and all limits shrink.
 */
public final class RecentFlows {
    /** Linux forgets a UDP flow after 30 s, unless it has become a stream. */
    private static final long LIFE_NANOS = 31_000_000_000L;
    /** RFC 4787 section 4.3 demands two minutes. */
    private static final long LONG_LIFE_NANOS = 121_000_000_000L;
    private static final int WITH_REPETITIONS_MAX = 400;
    private static final int WITH_LOOKUPS_MAX = 700;
    /** A search alone then finds one of 256 open ports in 95 of 100 cases before it has to wait. */
    private static final int TRIES_MAX = 780;
    private static final int WITH_URGENT_TRIES_MAX = 840;
    private static final int MAX = 880;
    /** With less, no search could begin. */
    private static final int CAPACITY_MIN = 400;
    /** The flows of one lookup, which a search must not hold up. */
    private static final int OF_LOOKUP = 100;
    /** So many tries find an open port in two of three cases. */
    private static final int TRIES_ENOUGH = 300;
    /** Whatever others report, a host may use so many, which is enough for the polls of its inbox. */
    private static final int OWN_MIN = 16;

    private record Report(int flows, long atNanos) {}

    /** When each was last used, the oldest first. */
    private final SequencedMap<Endpoint.Direct, Long> probes = new LinkedHashMap<>();
    private final SequencedMap<Endpoint.Direct, Long> queries = new LinkedHashMap<>();
    private final Map<PublicKey, Report> reports = new HashMap<>();
    /** When the flows were last used that only a NAT with a long timeout still has. */
    private final Queue<Long> older = new ArrayDeque<>();
    private boolean hasFilled;
    /** Takes the place of {@link #MAX}. The other limits keep their proportion to it. */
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

    /** Takes the count of a member behind the same NAT. It holds until the next one, or until those flows have expired. */
    public void reported(long nowNanos, PublicKey member, int count) {
        reports.put(member, new Report(count, nowNanos));
    }

    /** The flows of this host alone. */
    public int own(long nowNanos) {
        expire(nowNanos, probes);
        expire(nowNanos, queries);
        return probes.size() + queries.size() + (hasFilled ? older.size() : 0);
    }

    /** The flows of all members that a NAT with a long timeout has now. */
    public int atLongTimeout(long nowNanos) {
        return ofOthers(nowNanos) + own(nowNanos) + (hasFilled ? 0 : older.size());
    }

    /** The NAT refuses new flows. It still took some when {@link #atLongTimeout} was {@code accepted}. */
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

    /** Whether a search that begins now has a good chance. */
    boolean hasRoomFor(long nowNanos, SearchRole role) {
        return switch (role) {
            case EASY -> roomForTries(nowNanos, true) >= TRIES_ENOUGH;
            case HARD -> roomForHoles(nowNanos) >= Search.HOLES / 2;
            case BOTH_HARD -> roomForHoles(nowNanos) >= Search.AIMED_HOLES;
        };
    }

    /** How many ports the easy side of a search may try now. It is urgent if the peer has no other path. */
    int roomForTries(long nowNanos, boolean isUrgent) {
        int room = room(nowNanos, isUrgent ? WITH_URGENT_TRIES_MAX : TRIES_MAX);
        return Math.clamp(TRIES_MAX - (long) probes.size(), 0, room);
    }

    /** How many ports the hard side may open now. They are few, and the peer's tries are lost without them. */
    int roomForHoles(long nowNanos) {
        return room(nowNanos, MAX);
    }

    /** Whether the hard side may exchange a port for a new one. That leaves room for another member's first ports. */
    boolean allowsAnotherHole(long nowNanos) {
        return room(nowNanos, MAX - Search.HOLES) > 0;
    }

    /** Whether there is room to repeat, from yet another port, what has failed. */
    boolean allowsRepetition(long nowNanos) {
        return room(nowNanos, WITH_REPETITIONS_MAX) > 0;
    }

    /** Whether a query to this node of the DHT may be sent now. */
    public boolean allowsQuery(long nowNanos, Endpoint.Direct to) {
        expire(nowNanos, queries);
        return room(nowNanos, queries.size() < OF_LOOKUP ? MAX : WITH_LOOKUPS_MAX) > 0 || queries.containsKey(to)
                || to.address().getAddress() instanceof Inet6Address;
    }

    private int room(long nowNanos, int limit) {
        return Math.max(0, Math.max(OWN_MIN, limit * capacity / MAX - ofOthers(nowNanos)) - own(nowNanos));
    }

    private int ofOthers(long nowNanos) {
        reports.values().removeIf(report -> nowNanos - report.atNanos >= LIFE_NANOS);
        return reports.values().stream().mapToInt(Report::flows).sum();
    }

    private void expire(long nowNanos, SequencedMap<Endpoint.Direct, Long> flows) {
        while (!flows.isEmpty() && nowNanos - flows.firstEntry().getValue() >= LIFE_NANOS) {
            older.add(flows.pollFirstEntry().getValue());
        }
        while (!older.isEmpty() && nowNanos - older.element() >= LONG_LIFE_NANOS) {
            older.remove();
        }
    }
}
