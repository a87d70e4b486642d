package io.meshd.tunnel;

import io.meshd.identity.TunnelKey;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.time.Deadlines;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which handshake messages reach the node thread. It checks {@code mac1}, and under load also {@code mac2} and
 * the rate of each source (WireGuard paper, sections 5.3 and 5.4.4 to 5.4.7).
 *
 * <p>Any thread, and without I/O. Threads that read sockets ask this filter before they queue a message. A flood from
 * forged addresses therefore never reaches the queue, and senders that have proved their address find room there. No
 * check needs a curve operation.
 */
public final class HandshakeFilter {
    // Load comes in bursts, so the node counts as loaded for one more second, as in WireGuard.
    private static final long LOAD_LASTS_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int RECEIVER_OFFSET = 4;
    private static final int RESPONSE_RECEIVER_OFFSET = 8;
    private static final int SENDER_OFFSET = 4;
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private final IndexTable indices;
    private final CookieChecker cookies;
    private final SourceLimiter limiter = new SourceLimiter();
    private final AtomicLong loadedUntilNanos = new AtomicLong(Deadlines.NEVER);

    /** Sends a cookie reply to a sender that must first prove its address. */
    @FunctionalInterface
    public interface Challenge {
        /** Sends a cookie reply with {@link Tunnel#HANDSHAKE_TRAFFIC_CLASS}, from where the message arrived. */
        void send(Endpoint to, byte[] cookieReply);
    }

    HandshakeFilter(TunnelKey own, IndexTable indices, RandomGenerator random) {
        this.indices = indices;
        this.cookies = new CookieChecker(own, random);
    }

    /**
     * Returns why a handshake message is refused, or null if the caller may pass it to {@link Tunnel#handleAdmitted}.
     *
     * @param buffer    holds the whole datagram; neither kept nor changed
     * @param underLoad whether so many handshakes wait that the sender must first prove its address. In WireGuard this
     *                  is the case when their queue is an eighth full. The state lasts for one more second.
     */
    public @Nullable DropReason refuse(long nowNanos, byte[] buffer, int offset, int length, Endpoint from,
            boolean underLoad, Challenge challenge) {
        boolean isLoaded = isLoaded(nowNanos, underLoad);
        return switch (DatagramKind.of(buffer, offset, length)) {
            case INITIATION -> refuseUnproven(nowNanos, buffer, offset, length, from, isLoaded, challenge);
            case RESPONSE -> {
                // Anybody who knows this node's public key can compute mac1. Only receivers of its initiation know the
                // index.
                boolean awaited = indices.find((int) INT.get(buffer, offset + RESPONSE_RECEIVER_OFFSET)) != null;
                DropReason refused = refuseUnproven(nowNanos, buffer, offset, length, from, isLoaded && awaited,
                        challenge);
                yield refused != null || awaited ? refused : DropReason.NO_SESSION;
            }
            case COOKIE_REPLY -> {
                IndexTable.Entry entry = indices.find((int) INT.get(buffer, offset + RECEIVER_OFFSET));
                if (entry == null) {
                    yield DropReason.NO_SESSION;
                }
                yield entry.mayTakeCookie() ? null : DropReason.RATE_LIMITED;
            }
            case DATA, STUN, DHT, OTHER -> DropReason.MALFORMED;
        };
    }

    /**
     * Whether a message may be for this node, if several nodes share a port. It is if it contains one of this node's
     * indices, or if it is an initiation whose mac1 was made with this node's key. Two nodes can have the same index. A
     * session of one of them then loses its packets, and is replaced.
     */
    public boolean expects(byte[] buffer, int offset, int length) {
        return switch (DatagramKind.of(buffer, offset, length)) {
            case INITIATION -> cookies.hasValidMac1(buffer, offset, length);
            case RESPONSE -> isOurs(buffer, offset + RESPONSE_RECEIVER_OFFSET);
            case COOKIE_REPLY, DATA -> isOurs(buffer, offset + RECEIVER_OFFSET);
            case STUN, DHT, OTHER -> false;
        };
    }

    private boolean isOurs(byte[] buffer, int at) {
        return indices.find((int) INT.get(buffer, at)) != null;
    }

    private @Nullable DropReason refuseUnproven(long nowNanos, byte[] buffer, int offset, int length, Endpoint from,
            boolean isLoaded, Challenge challenge) {
        if (!cookies.hasValidMac1(buffer, offset, length)) {
            return DropReason.BAD_MAC;
        }
        if (!isLoaded) {
            return null;
        }
        byte[] cookie = cookies.cookie(nowNanos, from);
        if (!CookieChecker.hasValidMac2(cookie, buffer, offset, length)) {
            int sender = (int) INT.get(buffer, offset + SENDER_OFFSET);
            challenge.send(from, cookies.reply(cookie, buffer, offset, length, sender).encode());
            return DropReason.RATE_LIMITED;
        }
        return limiter.allows(nowNanos, from) ? null : DropReason.RATE_LIMITED;
    }

    private boolean isLoaded(long nowNanos, boolean underLoad) {
        if (underLoad) {
            loadedUntilNanos.set(nowNanos + LOAD_LASTS_NANOS);
            return true;
        }
        long until = loadedUntilNanos.get();
        if (until == Deadlines.NEVER) {
            return false;
        }
        if (nowNanos - until < 0) {
            return true;
        }
        // Reset, because the difference of two times is meaningless once they are centuries apart.
        loadedUntilNanos.compareAndSet(until, Deadlines.NEVER);
        return false;
    }

    void wipe() {
        cookies.wipe();
    }
}
