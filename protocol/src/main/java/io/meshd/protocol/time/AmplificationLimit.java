package io.meshd.protocol.time;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits how much this node sends to an address that a peer has not confirmed: three times the bytes that came from
 * there (RFC 9000 sections 8.1 and 9.3).
 *
 * <p>No key protects the source address of a datagram, so anybody on the path can replace it. An authentic datagram
 * proves who sent it, but not from where. Any thread may use this.
 */
public final class AmplificationLimit {
    private static final int FACTOR = 3;

    private final AtomicLong leftBytes = new AtomicLong();

    /** Counts authentic datagrams that came from the address. */
    public void received(long bytes) {
        leftBytes.addAndGet(FACTOR * bytes);
    }

    /** Whether a datagram of this size may go to the address now. */
    public boolean covers(int bytes) {
        return leftBytes.get() >= bytes;
    }

    /** Subtracts the size of a datagram from the limit, or returns false when too little is left. */
    public boolean take(int bytes) {
        while (true) {
            long left = leftBytes.get();
            if (left < bytes) {
                return false;
            }
            if (leftBytes.compareAndSet(left, left - bytes)) {
                return true;
            }
        }
    }
}
