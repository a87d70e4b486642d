package io.meshd.nat.relay;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.RelayReason;
import io.meshd.protocol.time.Deadlines;
import org.jspecify.annotations.Nullable;

/** One channel to a peer through one relay, whether requested, open or refused. Belongs to {@link RelayClient}. */
final class ClientChannel {
    enum State {
        /** The relay was asked for the channel and has not answered. */
        ASKED,
        /** The channel is open. */
        OPEN,
        /** The relay refused or ended the channel. It may be asked again at {@link #nextNanos}. */
        REFUSED
    }

    private static final long FIRST_PAUSE_NANOS = 250_000_000L;
    private static final long LONGEST_PAUSE_NANOS = 60_000_000_000L;
    /** After a channel was open for this time, its earlier failures are forgotten. */
    private static final long LASTING_NANOS = 60_000_000_000L;

    final PublicKey relay;
    final PublicKey peer;
    final Endpoint.Relayed endpoint;
    State state = State.ASKED;
    /** Whether this node asked for the channel and keeps it open; otherwise the far end does. */
    boolean isKeptHere;
    /** The relay's number for the channel while it is open. */
    int channel;
    long openedNanos = Deadlines.NEVER;
    long askedNanos = Deadlines.NEVER;
    /** When to ask the relay next: again, to keep the channel open, or after a refusal. */
    long nextNanos = Deadlines.NEVER;
    int tries;
    /** Whether the last request said that no packets need the channel. */
    boolean wasAskedAsIdle;
    /** Why the relay last refused or ended the channel; null if it gave no reason. */
    @Nullable
    RelayReason reason;

    ClientChannel(PublicKey relay, PublicKey peer) {
        this.relay = relay;
        this.peer = peer;
        this.endpoint = new Endpoint.Relayed(relay, peer);
    }

    boolean isOpen() {
        return state == State.OPEN;
    }

    /** Records that the relay is being asked. */
    void asked(long nowNanos) {
        isKeptHere = true;
        askedNanos = nowNanos;
        nextNanos = nowNanos + pauseNanos();
        tries++;
    }

    /** Makes the next request due at once if the last one was for an idle peer, because the relay ranks those last. */
    void needed(long nowNanos) {
        if (wasAskedAsIdle) {
            wasAskedAsIdle = false;
            tries = 0;
            nextNanos = isKeptHere ? nowNanos : nextNanos;
        }
    }

    void opened(long nowNanos, int newChannel) {
        state = State.OPEN;
        channel = newChannel;
        reason = null;
        openedNanos = nowNanos;
    }

    /** Records that the channel was refused or has ended. The pause before the next request doubles each time. */
    void refused(long nowNanos, long leastPauseNanos) {
        if (isOpen() && nowNanos - openedNanos >= LASTING_NANOS) {
            tries = 0;
        }
        state = State.REFUSED;
        channel = 0;
        nextNanos = nowNanos + Math.max(leastPauseNanos, pauseNanos());
    }

    private long pauseNanos() {
        return Math.min(LONGEST_PAUSE_NANOS, FIRST_PAUSE_NANOS << Math.min(tries, Byte.SIZE));
    }
}
