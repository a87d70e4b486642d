package io.meshd.nat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.RelayHeader;
import io.meshd.protocol.TransportHeader;
import io.meshd.protocol.time.Deadlines;
import io.meshd.protocol.time.TokenBucket;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Measures the MTU of the paths of one peer that are in use, and answers the peer's own measurements. */
final class MtuProber {
    private static final int RELAY_BYTES = RelayHeader.BYTES + TransportHeader.OVERHEAD_BYTES;

    private final PublicKey peer;
    private final IntSupplier largest;
    private final RandomGenerator random;
    /** Whether packets flowed at the last check. */
    private boolean wasActive;
    private boolean isPaused;
    /** The size limit that the last logged decision named; 0 for no limit. */
    private int narrowBytes;
    private final TokenBucket answers = new TokenBucket(PathTimings.ANSWER_BURST, PathTimings.ANSWER_RATE);

    /** Creates the prober of one peer. {@code largest} is the MTU of this host's own interface, in bytes. */
    MtuProber(PublicKey peer, IntSupplier largest, RandomGenerator random) {
        this.peer = peer;
        this.largest = largest;
        this.random = random;
    }

    /** Sets whether own probes wait. Frames fit every path without them. */
    void pause(boolean pauses) {
        isPaused = pauses;
    }

    /** Packets flow now, so probes that waited for this are due. */
    void markActive() {
        wasActive = true;
    }

    /**
     * Sends the probes that are due on a path in use.
     *
     * @param slowdown the factor for timeouts, also while packets flow: too small an MTU would cost yet more processor time
     */
    void sendDue(@Nullable Path path, long nowNanos, boolean isActive, int slowdown, Outbox out) {
        wasActive = isActive;
        if (path == null || !isMeasured(path)) {
            return;
        }
        for (PathMtu.Probe probe : path.mtu().due(nowNanos, largest(path), slowdown * path.roundTrip().timeoutNanos(),
                isActive, random)) {
            out.sendVia(peer, path.endpoint(), new Frame.MtuProbe(false, probe.token(), probe.bytes()));
        }
    }

    long nextDeadlineNanos(@Nullable Path path) {
        return path != null && isMeasured(path) ? path.mtu().nextDeadlineNanos(wasActive) : Deadlines.NEVER;
    }

    /** Large probes go only to addresses at which the peer has proved to be. */
    private boolean isMeasured(Path path) {
        return !isPaused && path.isUsable() && path.credit() == null;
    }

    /** Answers a probe of the peer, or processes the peer's answer to an own probe. */
    void handle(Frame.MtuProbe probe, @Nullable Path path, Endpoint from, long nowNanos, Outbox out) {
        if (!probe.isAnswer()) {
            if (answers.take(nowNanos)) {
                out.sendVia(peer, from, new Frame.MtuProbe(true, probe.token(), probe.bytes()));
            }
        } else if (path != null) {
            boolean _ = path.mtu().answered(probe.token());
        }
    }

    /** Returns the largest inner packet, in bytes, that fits the chosen path and the standby path, if there are any. */
    int bytes(@Nullable Path chosen, @Nullable Path standby) {
        int most = largest.getAsInt();
        if (chosen != null) {
            most = Math.min(most, chosen.mtu().bytes(largest(chosen)));
        }
        return standby == null ? most : Math.min(most, standby.mtu().bytes(largest(standby)));
    }

    /** Logs a decision when the largest packet size of the path in use has changed. */
    void note(PathChoice choice, long nowNanos) {
        Path chosen = choice.chosen();
        if (chosen == null) {
            return;
        }
        int most = largest(chosen);
        int bytes = chosen.mtu().bytes(most);
        int narrow = bytes < most ? bytes : 0;
        // No answer proves the minimum, so it counts once the path has carried something else.
        boolean isProven = narrow != PathMtu.BASE_BYTES || chosen.mtu().wasFoundBefore(chosen.heardNanos());
        if (narrow != narrowBytes && isProven) {
            choice.note(narrow == 0
                    ? "the path in use carries packets of all sizes"
                    : "the path in use carries no packets above " + narrow + " bytes", nowNanos);
            narrowBytes = narrow;
        }
    }

    /** Through a relay, the message is itself encrypted inside a frame. */
    private int largest(Path path) {
        return path.isDirect() ? largest.getAsInt() : largest.getAsInt() - RELAY_BYTES;
    }
}
