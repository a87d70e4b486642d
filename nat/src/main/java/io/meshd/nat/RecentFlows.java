package io.meshd.nat;

import io.meshd.protocol.Endpoint;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Counts the flows that port searches and the DHT have lately begun in this host's NAT, so that they leave room for the
 * other machines behind it. Carriers allow a household as few as 1,000 flows. A full table stays full until flows
 * expire, so it would be too late to stop only then.
 */
public final class RecentFlows {
    /** Linux forgets a UDP flow after 30 s, unless it has become a stream. */
    private static final long LIFE_NANOS = 31_000_000_000L;
    /** A search alone then finds one of 256 open ports in 95 of 100 cases before it has to wait. */
    private static final int WITH_SEARCH_MAX = 780;
    /** The difference is room for one lookup, which a search must not hold up. */
    private static final int WITH_DHT_MAX = 880;

    /** When each was last used, the oldest first. */
    private final SequencedMap<Endpoint.Direct, Long> flows = new LinkedHashMap<>();

    public void add(long nowNanos, Endpoint.Direct to) {
        expire(nowNanos);
        if (to.address().getAddress() instanceof Inet4Address) {
            flows.putLast(to, nowNanos);
        }
    }

    /** How many flows a search may begin now. */
    int roomForSearch(long nowNanos) {
        expire(nowNanos);
        return Math.max(0, WITH_SEARCH_MAX - flows.size());
    }

    /** Whether a query to this node of the DHT may be sent now. */
    public boolean allowsQuery(long nowNanos, Endpoint.Direct to) {
        expire(nowNanos);
        return flows.size() < WITH_DHT_MAX || flows.containsKey(to)
                || to.address().getAddress() instanceof Inet6Address;
    }

    private void expire(long nowNanos) {
        while (!flows.isEmpty() && nowNanos - flows.firstEntry().getValue() >= LIFE_NANOS) {
            flows.pollFirstEntry();
        }
    }
}
