package io.meshd.daemon.core;

import io.meshd.netio.dns.HostResolver;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the endpoint names of WireGuard devices, in the same way as the host. No change of trust and no start waits
 * for a name server. Thread-safe.
 */
final class DeviceNames implements AutoCloseable {
    private static final long ASK_AGAIN_NANOS = 60_000_000_000L;
    /** Interval while a name has no address: a network may have come up, or /etc/hosts may have a new line. */
    private static final long TRY_AGAIN_NANOS = 5_000_000_000L;

    private final Map<String, Entry> names = new HashMap<>();
    private final HostResolver resolver = new HostResolver();
    private Runnable changed = () -> {};

    private static final class Entry {
        @Nullable
        InetAddress address;
        boolean isUnderWay;
        boolean hasFailed;
        long askedNanos;
    }

    /** Calls the listener when a name has another address, or when its lookup starts or ceases to fail. */
    void listen(Runnable listener) {
        boolean hasNews;
        synchronized (this) {
            changed = listener;
            hasNews = names.values().stream().anyMatch(entry -> entry.address != null || entry.hasFailed);
        }
        if (hasNews) {
            // Results came before there was a listener.
            listener.run();
        }
    }

    /** Returns the last known address of a name, and looks the name up again if that answer is old. */
    synchronized @Nullable InetAddress address(String host) {
        Entry entry = names.computeIfAbsent(host, _ -> new Entry());
        long restNanos = entry.hasFailed ? TRY_AGAIN_NANOS : ASK_AGAIN_NANOS;
        boolean isOld = entry.askedNanos == 0 || System.nanoTime() - entry.askedNanos > restNanos;
        if (isOld && !entry.isUnderWay) {
            entry.isUnderWay = true;
            entry.askedNanos = System.nanoTime();
            HostResolver.follow(resolver.addresses(host), (found, _) -> take(found, entry));
        }
        return entry.address;
    }

    /** Whether the last look-up found nothing. */
    synchronized boolean hasFailed(String host) {
        Entry entry = names.get(host);
        return entry != null && entry.hasFailed;
    }

    private void take(List<InetAddress> found, Entry entry) {
        Runnable listener;
        synchronized (this) {
            entry.isUnderWay = false;
            boolean failed = found.isEmpty();
            // Servers return several addresses in changing order: an address that is still in the answer stays.
            boolean moves = !failed && (entry.address == null || !found.contains(entry.address));
            listener = moves || failed != entry.hasFailed ? changed : () -> {};
            entry.hasFailed = failed;
            if (moves) {
                entry.address = found.getFirst();
            }
        }
        listener.run();
    }

    @Override
    public void close() {
        resolver.close();
    }
}
