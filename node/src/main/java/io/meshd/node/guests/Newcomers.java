package io.meshd.node.guests;

import io.meshd.identity.KeyCheck;
import io.meshd.identity.TunnelKey;
import io.meshd.node.Counters;
import io.meshd.node.NodeEnvironment;
import io.meshd.node.sessions.FrameTransport;
import io.meshd.node.sessions.OwnRecord;
import io.meshd.protocol.DropReason;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.time.TokenBucket;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Tunnel;
import io.meshd.tunnel.UnknownInitiators;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Holds the hosts that have a session with an open node but are not trusted yet, until they are trusted or their time
 * is over. Node thread.
 *
 * <p>A newcomer owns no prefix and is no member, and the node accepts only its first hello. The signature in it proves
 * that the newcomer has the Ed25519 key that belongs to the X25519 key of the session. {@link NodeEnvironment#newcomer}
 * decides whether to admit that key. An admitted newcomer becomes a neighbour and keeps its session.
 */
public final class Newcomers implements UnknownInitiators {
    static final int NEWCOMERS_MAX = 256;
    /** Time limit for a newcomer to send its hello and for the decision to admit it. */
    static final long PATIENCE_NANOS = 10_000_000_000L;

    private final FrameTransport frameTransport;
    private final OwnRecord own;
    private final Counters counters;
    private final NodeEnvironment environment;
    /** Limits new sessions. Each costs the rest of a handshake and, after a hello, a signature check. */
    private final TokenBucket rate = TokenBucket.oneEach(50_000_000L, 64);
    private final UntrustedPeers<ReceivedHello> untrustedPeers;
    private final List<Newcomer> adopted = new ArrayList<>();
    private boolean isOpen;

    /** What a newcomer has sent. */
    private static final class ReceivedHello {
        @Nullable
        NodeRecord record;
        @Nullable
        Endpoint via;
    }

    /**
     * A newcomer that was admitted.
     *
     * @param record the record that it proved to be its own; null when it has not sent a hello
     * @param via    the path by which its hello came
     */
    public record Newcomer(Peer tunnel, @Nullable NodeRecord record, @Nullable Endpoint via) {}

    Newcomers(Tunnel tunnel, FrameTransport frameTransport, OwnRecord own, Counters counters,
            NodeEnvironment environment, RandomGenerator random) {
        this.frameTransport = frameTransport;
        this.own = own;
        this.counters = counters;
        this.environment = environment;
        this.untrustedPeers = new UntrustedPeers<>(tunnel, random, "a newcomer", NEWCOMERS_MAX, PATIENCE_NANOS);
    }

    /** Sets whether unknown hosts may have a session. When they no longer may, the waiting ones are removed. */
    void open(boolean open) {
        isOpen = open;
        if (!open) {
            untrustedPeers.forget(_ -> true);
        }
    }

    @Override
    public boolean mayEnter(TunnelKey key) {
        return isOpen;
    }

    @Override
    public boolean admit(long nowNanos, TunnelKey key) {
        if (untrustedPeers.isFull(nowNanos) || !rate.take(nowNanos)) {
            return false;
        }
        untrustedPeers.add(nowNanos, key, new ReceivedHello());
        return true;
    }

    /** Handles frames from a peer that is no neighbour. */
    void handle(long nowNanos, Peer from, Endpoint via, byte[] packet) {
        UntrustedPeers.UntrustedPeer<ReceivedHello> newcomer = untrustedPeers.of(from);
        if (newcomer == null) {
            return;
        }
        if (newcomer.state().record != null) {
            // The decision about this newcomer is pending. It will repeat frames that matter.
            counters.dropped(DropReason.UNAUTHORIZED_PEER);
            return;
        }
        for (Frame frame : frameTransport.read(nowNanos, newcomer.frameState(), packet,
                _ -> counters.dropped(DropReason.UNAUTHORIZED_SOURCE))) {
            if (newcomer.state().record == null && untrustedPeers.of(from) != null
                    && frame instanceof Frame.Hello(var record, _, _)) {
                handleHello(from, newcomer.state(), record, via);
            } else {
                counters.dropped(DropReason.UNAUTHORIZED_PEER);
            }
        }
    }

    private void handleHello(Peer from, ReceivedHello hello, NodeRecord record, Endpoint via) {
        if (!own.isCompatible(record)) {
            counters.claimsWrongNetwork.increment();
            forget(from.key());
        } else if (!isTrue(from, record)) {
            counters.claimsNotTrusted.increment();
            forget(from.key());
        } else {
            hello.record = record;
            hello.via = via;
            environment.newcomer(record);
        }
    }

    /** Makes the cheap checks first, so that each session causes one signature check at most. */
    private static boolean isTrue(Peer from, NodeRecord record) {
        return KeyCheck.weakness(record.node()) == null
                && record.node().tunnelKey().equals(from.key())
                && record.verify();
    }

    /** Hands over the {@link Peer} of a newcomer that is trusted now. Returns null when there is none. */
    @Nullable
    Peer adopt(TunnelKey key) {
        UntrustedPeers.UntrustedPeer<ReceivedHello> newcomer = untrustedPeers.release(key);
        if (newcomer == null) {
            return null;
        }
        adopted.add(new Newcomer(newcomer.tunnel(), newcomer.state().record, newcomer.state().via));
        return newcomer.tunnel();
    }

    /** Returns the newcomers that were handed over since the last call. */
    List<Newcomer> takeAdopted() {
        List<Newcomer> taken = List.copyOf(adopted);
        adopted.clear();
        return taken;
    }

    /** Forgets a newcomer and its session. */
    void forget(TunnelKey key) {
        untrustedPeers.forget(key);
    }

    /** Returns how many newcomers wait. */
    int size() {
        return untrustedPeers.size();
    }

    void handleTimeout(long nowNanos) {
        untrustedPeers.handleTimeout(nowNanos);
    }

    long nextDeadlineNanos() {
        return untrustedPeers.nextDeadlineNanos();
    }
}
