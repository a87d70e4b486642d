package io.meshd.tunnel;

import static io.meshd.tunnel.WireGuardConstants.KEEPALIVE_TIMEOUT_NANOS;
import static io.meshd.tunnel.WireGuardConstants.NEW_HANDSHAKE_NANOS;

import io.meshd.protocol.time.Deadlines;
import java.util.concurrent.TimeUnit;

/**
 * Decides when one peer gets a keepalive, and when its silence calls for a new handshake (WireGuard paper, section
 * 6.5). Node thread.
 *
 * <p>When a packet on the data path ends a wait, the timer of that wait is not moved. It fires, checks
 * {@link Activity}, and is set again if needed.
 */
final class Keepalives {
    private final LocalNode local;
    private final Activity activity;
    private final Deadlines<Timer> deadlines = new Deadlines<>(Timer.class);
    private long persistentNanos;

    private enum Timer {
        /** The peer has sent data and received nothing since. */
        PASSIVE,
        /** NATs on the path may soon forget the mapping. */
        PERSISTENT,
        /** Data was sent, and nothing has arrived since. */
        ANSWER
    }

    Keepalives(LocalNode local, Activity activity) {
        this.local = local;
        this.activity = activity;
    }

    /** Sets the interval of persistent keepalives; 0 for none. If it has changed, the first one is due at once. */
    void setPersistent(long nowNanos, int seconds) {
        long intervalNanos = TimeUnit.SECONDS.toNanos(seconds);
        if (intervalNanos != persistentNanos) {
            persistentNanos = intervalNanos;
            if (intervalNanos == 0) {
                deadlines.cancel(Timer.PERSISTENT);
            } else {
                deadlines.set(Timer.PERSISTENT, nowNanos);
            }
        }
    }

    /** When a timer expires next, or {@link Deadlines#NEVER}. */
    long nextNanos() {
        return deadlines.next();
    }

    /**
     * Sets timers for the waits that data-path threads have noted.
     *
     * <p>This thread clears the flag before it reads the wait. A data-path thread writes the wait before it reads the
     * flag. So at least one of them sees what the other has written.
     *
     * <p>A wait that has already ended gets a timer too, which expires before that of any later wait would. On a fast
     * path, each single packet would otherwise wake this thread.
     */
    void watch(long nowNanos) {
        if (!deadlines.isSet(Timer.PASSIVE)) {
            activity.keepaliveWatched = false;
            long peerWaitingNanos = activity.peerWaitingSinceNanos();
            if (peerWaitingNanos != Deadlines.NEVER) {
                activity.keepaliveWatched = true;
                deadlines.set(Timer.PASSIVE, peerWaitingNanos + KEEPALIVE_TIMEOUT_NANOS);
            } else if (activity.keepaliveAsked) {
                activity.keepaliveWatched = true;
                deadlines.set(Timer.PASSIVE, nowNanos + KEEPALIVE_TIMEOUT_NANOS);
            }
            activity.keepaliveAsked = false;
        }
        if (!deadlines.isSet(Timer.ANSWER)) {
            activity.answerWatched = false;
            long unansweredNanos = activity.unansweredSinceNanos();
            if (unansweredNanos != Deadlines.NEVER) {
                activity.answerWatched = true;
                deadlines.set(Timer.ANSWER, unansweredNanos + NEW_HANDSHAKE_NANOS + local.jitterNanos());
            } else if (activity.answerAsked) {
                activity.answerWatched = true;
                deadlines.set(Timer.ANSWER, nowNanos + NEW_HANDSHAKE_NANOS);
            }
            activity.answerAsked = false;
        }
    }

    /** Whether the peer has been silent for too long after data was sent. This wait then ends. */
    boolean expireAnswer(long nowNanos) {
        long unansweredNanos = activity.unansweredSinceNanos();
        boolean isOverdue = deadlines.expire(Timer.ANSWER, nowNanos) && unansweredNanos != Deadlines.NEVER
                && nowNanos - unansweredNanos >= NEW_HANDSHAKE_NANOS;
        if (isOverdue) {
            activity.heard();
        }
        return isOverdue;
    }

    /** Sends the keepalives that are due, each by one call of {@code send}. */
    void handleTimeout(long nowNanos, Runnable send) {
        if (deadlines.expire(Timer.PASSIVE, nowNanos)) {
            sendPassive(nowNanos, send);
        }
        if (deadlines.expire(Timer.PERSISTENT, nowNanos)) {
            sendPersistent(nowNanos, send);
        }
    }

    private void sendPassive(long nowNanos, Runnable send) {
        long peerWaitingNanos = activity.peerWaitingSinceNanos();
        if (peerWaitingNanos != Deadlines.NEVER && nowNanos - peerWaitingNanos >= KEEPALIVE_TIMEOUT_NANOS) {
            boolean another = activity.needsAnotherKeepalive();
            activity.endPeerWait();
            send.run();
            if (another) {
                activity.beginPeerWait(nowNanos);
            }
        }
    }

    private void sendPersistent(long nowNanos, Runnable send) {
        long passedNanos = activity.lastTraversalNanos();
        if (passedNanos != Deadlines.NEVER && nowNanos - passedNanos < persistentNanos) {
            deadlines.set(Timer.PERSISTENT, passedNanos + persistentNanos);
        } else {
            send.run();
            deadlines.set(Timer.PERSISTENT, nowNanos + persistentNanos);
        }
    }

    /** Ends the peer's wait for a keepalive, because there is no session to send one. */
    void cancelPassive() {
        deadlines.cancel(Timer.PASSIVE);
        activity.endPeerWait();
    }

    /** Stops all timers, because the peer is removed. */
    void close() {
        deadlines.cancelAll();
    }
}
