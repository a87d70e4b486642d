package io.meshd.tunnel;

import io.meshd.identity.TunnelKey;
import java.util.LinkedHashMap;
import java.util.OptionalLong;
import java.util.SequencedMap;

/**
 * Remembers when keys that are no peers last tried a handshake. Members often call a host that has just joined before it
 * has learned their keys, so a key no longer counts once it is a peer. Node thread.
 */
final class RefusedKeys {
    /** Anybody can send any key. Only the latest refusal is asked for, so the oldest ones can go. */
    private static final int KEYS_MAX = 256;

    private final SequencedMap<TunnelKey, Long> refusedNanos = new LinkedHashMap<>();

    void add(long nowNanos, TunnelKey key) {
        refusedNanos.putLast(key, nowNanos);
        if (refusedNanos.size() > KEYS_MAX) {
            refusedNanos.pollFirstEntry();
        }
    }

    void remove(TunnelKey key) {
        refusedNanos.remove(key);
    }

    OptionalLong lastNanos() {
        return refusedNanos.isEmpty() ? OptionalLong.empty() : OptionalLong.of(refusedNanos.lastEntry().getValue());
    }
}
