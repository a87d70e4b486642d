package io.meshd.node.forwarding;

import io.meshd.identity.IpAddress;
import io.meshd.identity.TunnelKey;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Remembers which peers send packets from addresses that are not granted to them. Any thread. */
public final class ForeignSources {
    private static final long RECENT_NANOS = 9_000_000_000L;
    /** More than a person reads. */
    private static final int PEERS_MAX = 16;

    private final Map<TunnelKey, Seen> last = new LinkedHashMap<>();

    private record Seen(long atNanos, IpAddress source) {}

    synchronized void add(long nowNanos, TunnelKey peer, IpAddress source) {
        last.remove(peer);
        last.put(peer, new Seen(nowNanos, source));
        if (last.size() > PEERS_MAX) {
            last.remove(last.keySet().iterator().next());
        }
    }

    /** Returns such an address that the peer has used in the last seconds; null if there is none. */
    public synchronized @Nullable IpAddress of(long nowNanos, TunnelKey peer) {
        Seen seen = last.get(peer);
        return seen == null || nowNanos - seen.atNanos > RECENT_NANOS ? null : seen.source;
    }
}
