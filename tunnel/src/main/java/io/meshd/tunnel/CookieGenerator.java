package io.meshd.tunnel;

import io.meshd.identity.TunnelKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.HandshakeMessage.CookieReply;
import io.meshd.protocol.HandshakeMessage;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Adds {@code mac1} and {@code mac2} to handshake messages for one peer, and keeps the cookies for {@code mac2}. Node
 * thread.
 *
 * <p>A cookie is bound to this node's address as the peer sees it. That address differs between paths, so there is one
 * cookie for each endpoint of the peer. A stock peer has a single endpoint, which moves, and therefore one cookie.
 */
final class CookieGenerator {
    // The receiver changes its secret after 120 s. The other 5 s are for the transit (COOKIE_SECRET_LATENCY).
    private static final long COOKIE_MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(120 - 5);

    // Room for all present endpoints of a peer and as many earlier ones.
    private static final int SLOTS_MAX = 2 * Peer.ENDPOINTS_MAX;

    private final byte[] mac1Key;
    private final byte[] cookieKey;
    private final boolean stock;
    private final Slot only = new Slot();
    private final Map<Endpoint, Slot> slots = new LinkedHashMap<>();

    private static final class Slot {
        private byte @Nullable [] cookie;
        private long receivedNanos;
        /** When a message was last sent there, or a cookie came from there. */
        private long usedNanos;
        private byte @Nullable [] unansweredMac1;
    }

    CookieGenerator(TunnelKey peer, boolean stock) {
        this.mac1Key = CookieChecker.mac1Key(peer.bytes());
        this.cookieKey = CookieChecker.cookieKey(peer.bytes());
        this.stock = stock;
    }

    /** Writes both MACs at the end of a message to this endpoint. */
    void writeMacs(long nowNanos, byte[] message, Endpoint to) {
        Slot slot = slot(nowNanos, to);
        slot.usedNanos = nowNanos;
        int mac1Offset = message.length - 2 * HandshakeMessage.MAC_BYTES;
        int mac2Offset = message.length - HandshakeMessage.MAC_BYTES;
        byte[] mac1 = Blake2s.mac(mac1Key, message, 0, mac1Offset);
        System.arraycopy(mac1, 0, message, mac1Offset, mac1.length);
        slot.unansweredMac1 = mac1;
        byte[] mac2 = slot.cookie == null || nowNanos - slot.receivedNanos >= COOKIE_MAX_AGE_NANOS
                ? new byte[HandshakeMessage.MAC_BYTES]
                : Blake2s.mac(slot.cookie, message, 0, mac2Offset);
        System.arraycopy(mac2, 0, message, mac2Offset, mac2.length);
    }

    /**
     * Stores the cookie from a reply to the last message to this endpoint. Returns false if the reply does not match,
     * or if that message was answered before.
     */
    boolean accept(long nowNanos, CookieReply reply, Endpoint from) {
        Slot slot = stock ? only : slots.get(from);
        if (slot == null || slot.unansweredMac1 == null) {
            return false;
        }
        byte[] cookie = HandshakeCipher.openExtended(cookieKey, reply.nonce().toArray(), slot.unansweredMac1,
                reply.encryptedCookie().toArray());
        if (cookie == null) {
            return false;
        }
        slot.cookie = cookie;
        slot.receivedNanos = nowNanos;
        slot.usedNanos = nowNanos;
        slot.unansweredMac1 = null;
        return true;
    }

    private Slot slot(long nowNanos, Endpoint to) {
        if (stock) {
            return only;
        }
        // Each attempt to reach an absent peer may use another local port, and so other endpoints.
        slots.values().removeIf(slot -> nowNanos - slot.usedNanos >= COOKIE_MAX_AGE_NANOS);
        if (slots.size() >= SLOTS_MAX && !slots.containsKey(to)) {
            slots.remove(slots.keySet().iterator().next());
        }
        return slots.computeIfAbsent(to, _ -> new Slot());
    }
}
