package io.meshd.tunnel;

import io.meshd.protocol.time.Deadlines;
import java.util.concurrent.atomic.LongAdder;

/**
 * Records when this node and one peer exchanged data, and how much, for timers and status.
 *
 * <p>Any thread writes; the node thread reads. Threads do not move a timer for each packet. A packet that begins a wait
 * (for an answer, or for a keepalive) notifies the node thread, unless it watches such a wait already. The end of a
 * wait is only recorded, and the node thread sees it when the timer fires. If two threads write at the same moment, a
 * wait can begin or end one packet late, which does not matter for timers of seconds.
 */
final class Activity {
    /** Datagrams and their bytes, without outer headers. */
    final LongAdder packetsSent = new LongAdder();
    final LongAdder packetsReceived = new LongAdder();
    final LongAdder bytesSent = new LongAdder();
    final LongAdder bytesReceived = new LongAdder();

    /** Whether the node thread has a timer for this wait. Only the node thread writes these fields. */
    volatile boolean answerWatched;
    volatile boolean keepaliveWatched;
    /** Whether a thread has asked for that timer. The node thread resets these fields. */
    volatile boolean answerAsked;
    volatile boolean keepaliveAsked;

    private volatile long lastSentNanos = Deadlines.NEVER;
    private volatile long lastHeardNanos = Deadlines.NEVER;
    private volatile long unansweredSinceNanos = Deadlines.NEVER;
    private volatile long peerWaitingSinceNanos = Deadlines.NEVER;
    private volatile boolean needsAnotherKeepalive;

    /**
     * Records a sent datagram.
     *
     * @param data whether it carries a packet of the host, and not a handshake, a keepalive or frames
     * @return whether the node thread must begin to wait for an answer
     */
    boolean sent(long nowNanos, int bytes, boolean data) {
        packetsSent.increment();
        bytesSent.add(bytes);
        if (lastSentNanos != nowNanos) {
            lastSentNanos = nowNanos;
        }
        endPeerWait();
        return data && awaitAnswer(nowNanos);
    }

    /**
     * Begins to wait for an answer, unless a wait is in progress. Returns whether the node thread must set a timer for
     * it.
     */
    boolean awaitAnswer(long nowNanos) {
        if (unansweredSinceNanos != Deadlines.NEVER) {
            return false;
        }
        unansweredSinceNanos = nowNanos;
        if (answerWatched) {
            return false;
        }
        answerAsked = true;
        return true;
    }

    /**
     * Records an authenticated datagram that arrived.
     *
     * @param data whether it carries a packet of the host, and not a handshake, a keepalive or frames
     * @return whether the node thread must set a timer for a keepalive
     */
    boolean received(long nowNanos, int bytes, boolean data) {
        packetsReceived.increment();
        bytesReceived.add(bytes);
        if (lastHeardNanos != nowNanos) {
            lastHeardNanos = nowNanos;
        }
        heard();
        if (!data) {
            return false;
        }
        if (peerWaitingSinceNanos == Deadlines.NEVER) {
            peerWaitingSinceNanos = nowNanos;
            if (keepaliveWatched) {
                return false;
            }
            keepaliveAsked = true;
            return true;
        }
        if (!needsAnotherKeepalive) {
            needsAnotherKeepalive = true;
        }
        return false;
    }

    /** Records a repeated handshake message, which does not affect timers. */
    void repeated(int bytes) {
        packetsSent.increment();
        bytesSent.add(bytes);
    }

    /** Ends the wait for an answer. */
    void heard() {
        if (unansweredSinceNanos != Deadlines.NEVER) {
            unansweredSinceNanos = Deadlines.NEVER;
        }
    }

    /** Ends the peer's wait for a message from this node. */
    void endPeerWait() {
        if (peerWaitingSinceNanos != Deadlines.NEVER) {
            peerWaitingSinceNanos = Deadlines.NEVER;
            needsAnotherKeepalive = false;
        }
    }

    /** Whether more data arrived after the data that began the peer's wait. */
    boolean needsAnotherKeepalive() {
        return needsAnotherKeepalive;
    }

    /** Begins another wait of the peer for a message from this node. */
    void beginPeerWait(long nowNanos) {
        peerWaitingSinceNanos = nowNanos;
    }

    /** Time since which sent data has had no response of any kind, or {@link Deadlines#NEVER}. */
    long unansweredSinceNanos() {
        return unansweredSinceNanos;
    }

    /** Time since which the peer has waited for a message from this node, or {@link Deadlines#NEVER}. */
    long peerWaitingSinceNanos() {
        return peerWaitingSinceNanos;
    }

    /** Time at which the last authenticated message arrived, or {@link Deadlines#NEVER}. */
    long lastHeardNanos() {
        return lastHeardNanos;
    }

    /** Time of the last authenticated message in either direction, or {@link Deadlines#NEVER}. */
    long lastTraversalNanos() {
        long sent = lastSentNanos;
        long heard = lastHeardNanos;
        if (sent == Deadlines.NEVER || heard == Deadlines.NEVER) {
            return sent == Deadlines.NEVER ? heard : sent;
        }
        return sent - heard >= 0 ? sent : heard;
    }
}
