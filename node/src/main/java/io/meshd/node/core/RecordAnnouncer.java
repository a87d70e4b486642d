package io.meshd.node.core;

import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.node.sessions.Neighbours;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.DeadlineMap;
import io.meshd.protocol.time.Deadlines;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends this node's hello: its record as the first frame of every session, and again if it seems lost. Node thread.
 *
 * <p>There are no acknowledgements. But both sides send a hello: a node that gets none repeats its own, and one that
 * gets the same hello twice answers with its own, because the peer seems to lack it.
 */
final class RecordAnnouncer {
    /** When to repeat the hello, counted from the beginning of the session. */
    private static final long[] REPEATS_NANOS = {1_000_000_000L, 3_000_000_000L, 7_000_000_000L};
    /** Shortest time between two answers to repeated hellos, so that two nodes never answer each other's answers. */
    private static final long ANSWER_NANOS = 5_000_000_000L;

    private final Neighbours neighbours;
    private final FrameTransport frameTransport;
    private final OwnRecord own;
    private final Function<PublicKey, Frame.Hello> hellos;
    private final Map<Neighbour, Waiting> waiting = new HashMap<>();
    private final DeadlineMap<Neighbour> repeats = new DeadlineMap<>();

    private static final class Waiting {
        final long sinceNanos;
        int repeats;

        Waiting(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }

        long nextNanos() {
            return sinceNanos + REPEATS_NANOS[repeats];
        }
    }

    /** @param hellos makes the hello for a peer */
    RecordAnnouncer(Neighbours neighbours, FrameTransport frameTransport, OwnRecord own,
            Function<PublicKey, Frame.Hello> hellos) {
        this.hellos = hellos;
        this.neighbours = neighbours;
        this.frameTransport = frameTransport;
        this.own = own;
    }

    /**
     * Sends the first hello of a session. Called while the tunnel is still working, so that the hello precedes
     * everything else.
     */
    void begin(long nowNanos, TunnelKey peer, Endpoint via, Outbox outbox) {
        Neighbour neighbour = neighbours.of(peer);
        if (neighbour != null && !neighbour.isStock()) {
            // Uses the path that the handshake has just proven. The path in use may have failed, which may be why the
            // handshake was made.
            sendHello(nowNanos, neighbour, via, outbox);
            Waiting begun = new Waiting(nowNanos);
            waiting.put(neighbour, begun);
            repeats.set(neighbour, begun.nextNanos());
        }
    }

    /** Handles a neighbour's hello. It counts as a repetition if its record is known and no hello was expected. */
    void handleHello(long nowNanos, Neighbour from, NodeRecord record, Outbox outbox) {
        repeats.remove(from);
        boolean repeat = waiting.remove(from) == null && record.equals(from.record());
        if (repeat && (from.answeredNanos == Deadlines.NEVER || nowNanos - from.answeredNanos >= ANSWER_NANOS)) {
            from.answeredNanos = nowNanos;
            sendHello(nowNanos, from, null, outbox);
        }
    }

    private void sendHello(long nowNanos, Neighbour to, @Nullable Endpoint via, Outbox outbox) {
        PublicKey key = to.key();
        frameTransport.sendNow(nowNanos, to, via,
                key == null ? new Frame.Hello(own.current(), 0) : hellos.apply(key), outbox);
    }

    /** Stops waiting for hellos of peers that are no longer neighbours. Must be called when trust has changed. */
    void trust() {
        waiting.keySet().removeIf(neighbour -> {
            boolean isGone = neighbours.of(neighbour.tunnel.key()) != neighbour;
            if (isGone) {
                repeats.remove(neighbour);
            }
            return isGone;
        });
    }

    void handleTimeout(long nowNanos, Outbox outbox) {
        for (Neighbour due = repeats.takeDue(nowNanos); due != null; due = repeats.takeDue(nowNanos)) {
            Waiting wait = waiting.get(due);
            if (wait != null) {
                wait.repeats++;
                sendHello(nowNanos, due, null, outbox);
                if (wait.repeats == REPEATS_NANOS.length) {
                    waiting.remove(due);
                } else {
                    repeats.set(due, wait.nextNanos());
                }
            }
        }
    }

    long nextDeadlineNanos() {
        return repeats.nextNanos();
    }
}
