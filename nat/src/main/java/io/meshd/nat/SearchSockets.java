package io.meshd.nat;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.time.Deadlines;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tells the paths of a peer which extra sockets belong to its port searches, and which third peer helped. */
public final class SearchSockets {
    /** A peer that uses a path sends something within this time. */
    static final long IN_USE_NANOS = 5_000_000_000L;
    private final Set<Integer> sockets = new HashSet<>();
    /**
     * After a search, its third peer still counts as helper for this time. Two ports may be hit at once, and packets
     * for the second then arrive after the end of the search.
     */
    static final long AFTERWARDS_NANOS = 30_000_000_000L;

    private @Nullable PublicKey helper;
    private long untilNanos = Deadlines.NEVER;
    private boolean leadsToStandbyRelay;

    /** Sets whether the peer is a standby relay, through which this node reaches others. Its socket is closed last. */
    public void leadToStandbyRelay(boolean leads) {
        leadsToStandbyRelay = leads;
    }

    public boolean leadsToStandbyRelay() {
        return leadsToStandbyRelay;
    }

    /** A port search for the peer begins. A path that it finds counts as found with the help of {@code third}. */
    public void begin(@Nullable PublicKey third) {
        helper = third;
        untilNanos = Deadlines.NEVER;
    }

    public void end(long nowNanos) {
        untilNanos = nowNanos + AFTERWARDS_NANOS;
    }

    /** Packets of the peer may arrive at this extra socket. */
    public void opened(int socket) {
        sockets.add(socket);
    }

    /** The socket is closed. */
    void closed(int socket) {
        sockets.remove(socket);
    }

    /**
     * Whether the peer can be reached through the local socket of an endpoint. Packets that arrive at sockets of other
     * searches create no path.
     */
    boolean isOpen(Endpoint endpoint) {
        return !(endpoint instanceof Endpoint.Direct direct) || direct.isByOnePort() || direct.isByStream()
                || sockets.contains(direct.socket());
    }

    /** Returns the third peer with whose help a new endpoint of the peer was found; null if there is none. */
    @Nullable
    PublicKey helper(long nowNanos) {
        if (untilNanos != Deadlines.NEVER && Deadlines.isDue(untilNanos, nowNanos)) {
            helper = null;
        }
        return helper;
    }

    static boolean isBy(Path path, int socket) {
        return path.endpoint() instanceof Endpoint.Direct direct && direct.socket() == socket;
    }
}
