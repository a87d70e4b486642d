package io.meshd.daemon.core;

import io.meshd.identity.TunnelKey;
import io.meshd.protocol.Endpoint;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Notices two WireGuard devices with one key. The host proves each new address of a device by a handshake, so with two
 * of them the handshakes alternate between two endpoints every few seconds.
 */
final class ClonedDevices {

    /** A single phone at the edge of its Wi-Fi changes networks too, but not so often in a row at this pace. */
    private static final long APART_NANOS_MAX = 30_000_000_000L;
    private static final int TURNS = 6;

    private record Handshakes(Endpoint last, @Nullable Endpoint before, int turns, long lastNanos) {}

    private final Map<TunnelKey, Handshakes> byDevice = new HashMap<>();

    /** Notes a handshake with a device, and returns whether two devices seem to have its key. */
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
