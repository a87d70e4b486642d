package io.meshd.nat;

import io.meshd.protocol.time.Deadlines;
import org.jspecify.annotations.Nullable;

/**
 * Tests with one peer whether a path still lets packets in after a longer silence than before.
 *
 * <p>This node asks the peer to send nothing for that time and then to probe, and sends nothing itself. Any other
 * packet in either direction ends the trial without a result.
 */
final class BindingProbe {
    /** Tolerance for clock differences and delays. */
    private static final long TOLERANCE_NANOS = 1_000_000_000L;
    /** Packets that arrive within this time still belong to the exchange that began the trial. */
    private static final long SETTLING_NANOS = 5_000_000_000L;

    private final BindingLifetime lifetime;
    private BindingTimeouts bindingTimeouts;
    private @Nullable Path path;
    private long sinceNanos;
    private long silenceNanos;
    private boolean isOverdue;

    BindingProbe(BindingLifetime lifetime) {
        this.lifetime = lifetime;
        this.bindingTimeouts = lifetime.bindingTimeouts();
    }

    /**
     * Begins a trial if there is something to learn now. Returns how long the silence must last, or
     * {@link Deadlines#NEVER} if no trial began.
     */
    long begin(Path idle, long nowNanos, long limitNanos) {
        long next = lifetime.bindingTimeouts().nextTrialNanos(nowNanos);
        if (path != null || next == Deadlines.NEVER || next > limitNanos || !lifetime.begin()) {
            return Deadlines.NEVER;
        }
        path = idle;
        bindingTimeouts = lifetime.bindingTimeouts();
        sinceNanos = nowNanos;
        silenceNanos = next;
        isOverdue = false;
        return next;
    }

    boolean isOpen() {
        return path != null;
    }

    boolean isAbout(@Nullable Path other) {
        return path != null && path == other;
    }

    /** A packet arrived by the path in use. */
    void heard(long nowNanos) {
        if (path == null) {
            return;
        }
        long silentNanos = nowNanos - sinceNanos;
        if (isOverdue) {
            // The peer answers this node's probe, so it was there, but its own probe did not get in.
            bindingTimeouts.silenceFailed(nowNanos);
            end();
        } else if (silentNanos >= silenceNanos - TOLERANCE_NANOS) {
            bindingTimeouts.silenceSurvived(silenceNanos);
            end();
        } else if (silentNanos > SETTLING_NANOS) {
            end();
        }
    }

    /** The peer's probe did not arrive in time, so this node probes now. */
    void overdue() {
        isOverdue = true;
    }

    /** Ends the trial, if there is one, without a result. */
    void end() {
        if (path != null) {
            path = null;
            lifetime.end();
        }
    }
}
