package io.meshd.tunnel;

import io.meshd.protocol.Endpoint;
import io.meshd.protocol.time.TokenBucket;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits the handshakes that one source may cause under load: 20 a second, 5 at once (a token bucket). Any thread.
 *
 * <p>Only a source that has proved by a cookie that it receives datagrams at its address gets an entry. So nobody can
 * fill the table with forged addresses.
 */
final class SourceLimiter {
    /** Maximum number of remembered sources. Beyond it, new ones are refused until old ones are forgotten. */
    static final int SOURCES_MAX = 65_536;

    private static final int BURST = 5;
    private static final int PER_SECOND = 20;
    private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Map<Object, TokenBucket> buckets = new LinkedHashMap<>();
    private long sweptNanos;

    /** Whether this source may cause one more handshake now. */
    synchronized boolean allows(long nowNanos, Endpoint from) {
        sweep(nowNanos);
        Object source = CookieSource.bucket(from);
        TokenBucket bucket = buckets.get(source);
        if (bucket == null) {
            if (buckets.size() >= SOURCES_MAX) {
                return false;
            }
            bucket = new TokenBucket(BURST, PER_SECOND);
            buckets.put(source, bucket);
        }
        return bucket.take(nowNanos);
    }

    private void sweep(long nowNanos) {
        if (buckets.isEmpty() || nowNanos - sweptNanos >= SWEEP_NANOS) {
            buckets.values().removeIf(bucket -> bucket.isFull(nowNanos));
            sweptNanos = nowNanos;
        }
    }

    synchronized int size() {
        return buckets.size();
    }
}
