package io.meshd.node.core;

import io.meshd.identity.TunnelKey;
import io.meshd.node.InputFault;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.sessions.Effect;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.NodeOutbox;
import io.meshd.protocol.Frame;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Catches exceptions that an input causes, so that only this input is lost. Suspends a peer whose input causes many.
 * Node thread.
 */
final class InputFaults {
    /** This many faults within {@link #FORGIVEN_NANOS} suspend a peer. */
    static final int FAULTS_MAX = 8;
    static final long FORGIVEN_NANOS = 60_000_000_000L;
    /** How long a peer is suspended the first time. Each further suspension is twice as long, up to 64 minutes. */
    static final long SUSPENDED_NANOS = 60_000_000_000L;
    private static final long SUSPENDED_NANOS_MAX = 64 * SUSPENDED_NANOS;

    private final Tunnel tunnel;
    private final NodeEnvironment environment;
    private final NodeOutbox outbox;
    private final Consumer<Effect> effects;
    private final Map<TunnelKey, Tally> tallies = new HashMap<>();
    private long count;

    private static final class Tally {
        long sinceNanos;
        int faults;
        long suspendNanos = SUSPENDED_NANOS;
    }

    /** {@code effects} carries out the effects that wait in the outbox. */
    InputFaults(Tunnel tunnel, NodeEnvironment environment, NodeOutbox outbox, Consumer<Effect> effects) {
        this.tunnel = tunnel;
        this.environment = environment;
        this.outbox = outbox;
        this.effects = effects;
    }

    /** Processes an input or one of its effects. */
    interface Step {
        void run();
    }

    /**
     * Processes a frame. A peer is blamed only for what it says itself, not for what it passes on. Otherwise one member
     * could get all others suspended.
     */
    void contain(long nowNanos, Frame frame, Peer from, Step step) {
        boolean isOfOthers = frame instanceof Frame.Membership || frame instanceof Frame.Signal;
        contain(nowNanos, isOfOthers ? "a frame that a peer passed on" : "a frame", isOfOthers ? null : from, step);
    }

    /**
     * Processes an input and all effects that it causes. If one of these steps fails, the others still run.
     *
     * @param input what the input is
     * @param from  the peer to blame for faults; null if nobody is
     */
    void contain(long nowNanos, String input, @Nullable Peer from, Step step) {
        attempt(nowNanos, input, from, step);
        for (Effect effect = outbox.take(); effect != null; effect = outbox.take()) {
            Effect next = effect;
            attempt(nowNanos, "an effect of " + input, null, () -> effects.accept(next));
        }
    }

    private void attempt(long nowNanos, String input, @Nullable Peer from, Step step) {
        try {
            step.run();
        } catch (RuntimeException | AssertionError | StackOverflowError e) {
            count++;
            environment.failed(new InputFault(input, from == null ? null : from.key(), e));
            if (from != null) {
                blame(nowNanos, from);
            }
        }
    }

    private void blame(long nowNanos, Peer peer) {
        Tally tally = tallies.computeIfAbsent(peer.key(), _ -> new Tally());
        if (tally.faults == 0 || nowNanos - tally.sinceNanos > FORGIVEN_NANOS) {
            tally.faults = 0;
            tally.sinceNanos = nowNanos;
        }
        tally.faults++;
        if (tally.faults >= FAULTS_MAX) {
            tally.faults = 0;
            tunnel.suspend(nowNanos, peer, nowNanos + tally.suspendNanos, outbox);
            tally.suspendNanos = Math.min(2 * tally.suspendNanos, SUSPENDED_NANOS_MAX);
        }
    }

    /** Forgets peers that are no longer neighbours. Must be called when trust has changed. */
    void trust(Neighbours neighbours) {
        tallies.keySet().removeIf(key -> neighbours.of(key) == null);
    }

    /** Returns the number of faults. */
    long count() {
        return count;
    }
}
