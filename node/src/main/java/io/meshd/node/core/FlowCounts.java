package io.meshd.node.core;

import io.meshd.identity.PublicKey;
import io.meshd.nat.AddressScope;
import io.meshd.nat.search.RecentFlows;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.util.List;
import java.util.Objects;

/**
 * Exchanges the counts of {@link RecentFlows} with the peers in the local network, which use the same NAT. Node thread.
 */
final class FlowCounts {
    /** The count is sent when it has changed by this much. The polls of an idle host stay below this number. */
    private static final int STEP = 24;
    private static final long CHECK_NANOS = 1_000_000_000L;
    /** An unchanged count is sent again after this time, because frames get lost. */
    private static final long REPEAT_NANOS = 10_000_000_000L;
    /** A network with more peers is not a home network, and its NAT has room. Sharing would only slow them down. */
    private static final int PEERS_MAX = 7;

    private final RecentFlows flows;
    private final Neighbours neighbours;
    private int sentCount;
    private long sentNanos;
    private long checkNanos = Deadlines.NEVER;

    FlowCounts(RecentFlows flows, Neighbours neighbours) {
        this.flows = flows;
        this.neighbours = neighbours;
    }

    void handle(long nowNanos, Neighbour from, Frame.FlowCount count) {
        PublicKey key = from.key();
        if (key != null && isLocal(from)) {
            flows.reported(nowNanos, key, count.flows());
        }
    }

    /** Must follow the timeouts of signalling and of the DHT, in which all flows begin. */
    void handleTimeout(long nowNanos, Outbox outbox) {
        int own = flows.own(nowNanos);
        if (Math.abs(own - sentCount) >= STEP || (sentCount >= STEP && nowNanos - sentNanos >= REPEAT_NANOS)) {
            sentCount = own;
            sentNanos = nowNanos;
            List<PublicKey> peers = neighbours.all().stream()
                    .filter(one -> one.hasCapability(Capability.COUNTS_FLOWS) && isLocal(one))
                    .map(Neighbour::key).filter(Objects::nonNull).limit(PEERS_MAX + 1).toList();
            if (peers.size() <= PEERS_MAX) {
                peers.forEach(peer -> outbox.send(peer, new Frame.FlowCount(own)));
            }
        }
        checkNanos = sentCount >= STEP ? nowNanos + CHECK_NANOS : Deadlines.NEVER;
    }

    private static boolean isLocal(Neighbour one) {
        return one.paths != null && one.paths.isAliveAt(at -> AddressScope.of(at) == AddressScope.PRIVATE);
    }

    long nextDeadlineNanos() {
        return checkNanos;
    }
}
