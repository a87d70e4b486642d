package io.meshd.node.decisions;

import io.meshd.identity.PublicKey;
import io.meshd.node.peers.Neighbour;
import io.meshd.node.sessions.Neighbours;
import io.meshd.protocol.Capability;
import io.meshd.protocol.NodeRecord;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The peers with which a node exchanges decisions and new keys. */
public interface DecisionPeers {
    boolean isTrusted(PublicKey peer);

    boolean hasSession(long nowNanos, PublicKey peer);

    /** Those with a session. */
    List<PublicKey> partners(long nowNanos);

    /** Whether the node with this record exchanges decisions and new keys. */
    static boolean isPartner(@Nullable NodeRecord record) {
        return record != null && (record.capabilities() & Capability.DECISIONS) != 0;
    }

    /** The neighbours of a node. */
    record OfNode(Neighbours neighbours) implements DecisionPeers {
        @Override
        public boolean isTrusted(PublicKey peer) {
            return neighbours.of(peer) != null;
        }

        @Override
        public boolean hasSession(long nowNanos, PublicKey peer) {
            Neighbour neighbour = neighbours.of(peer);
            return neighbour != null && neighbour.tunnel.hasSession(nowNanos);
        }

        @Override
        public List<PublicKey> partners(long nowNanos) {
            return neighbours.all().stream()
                    .filter(one -> isPartner(one.record()) && one.tunnel.hasSession(nowNanos)).map(Neighbour::key)
                    .filter(Objects::nonNull).toList();
        }
    }
}
