package io.meshd.daemon.core;

import io.meshd.identity.TunnelKey;
import io.meshd.protocol.Endpoint;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Notices two WireGuard devices with one key. Each gets no answers while the other has the session, and begins a
 * handshake after 15 s (WireGuard paper section 6.5), so handshakes alternate between two endpoints. One device that
 * changes its network keeps its session.
 */
final class ClonedDevices {

    /** A device renews its session after 120 s, so handshakes at this pace have another cause. */
    private static final long APART_NANOS_MAX = 60_000_000_000L;
    /** A third handshake from the first endpoint could be a phone that returns to its Wi-Fi. */
    private static final int TURNS = 4;

    private record Handshakes(Endpoint last, @Nullable Endpoint before, int turns, long lastNanos) {}

    private final Map<TunnelKey, Handshakes> byDevice = new HashMap<>();

    /** Notes a handshake that a device has begun, and returns whether two devices seem to have its key. */
    boolean isCloned(long nowNanos, TunnelKey device, Endpoint from) {
        Handshakes known = byDevice.get(device);
        Handshakes next;
        if (known == null || nowNanos - known.lastNanos > APART_NANOS_MAX) {
            next = new Handshakes(from, null, 1, nowNanos);
        } else if (from.equals(known.last)) {
            next = known;
        } else {
            next = new Handshakes(from, known.last, from.equals(known.before) ? known.turns + 1 : 2, nowNanos);
        }
        byDevice.put(device, next);
        return next.turns >= TURNS;
    }

    void retain(Set<TunnelKey> devices) {
        byDevice.keySet().retainAll(devices);
    }
}
