package io.meshd.discovery;

import io.meshd.identity.PublicKey;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers how often each statement was passed on, and which peers already have it.
 *
 * <p>In the library, every node that learns a record starts new gossip about it. The same content therefore travels
 * under many names, and the library's own counters do not limit it. This class counts by content, as memberlist does: a
 * node passes on a statement 4·⌈log10(n+1)⌉ times, and at most as often again to those that follow it in the order
 * of keys. Outside a crowd, the limit applies only to repetitions.
 */
final class GossipHistory {
    private static final int RETRANSMIT_MULTIPLIER = 4;
    /** Limit on the remembered statements. The oldest ones are forgotten first and may then be passed on again. */
    private static final int ENTRIES_MAX = 16_384;

    private final Map<SignedStatement, Spread> entries = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<SignedStatement, Spread> eldest) {
            return size() > ENTRIES_MAX;
        }
    };

    private static final class Spread {
        private final Set<PublicKey> holders = new HashSet<>();
        private final Set<PublicKey> receivers = new HashSet<>();
        private int sent;
        private boolean isStopped;
    }

    /** How often one node may pass on one statement in a mesh of {@code members}. */
    static int limit(int members) {
        int digits = 1;
        for (int bound = 10; bound < members + 1; bound *= 10) {
            digits++;
        }
        return RETRANSMIT_MULTIPLIER * digits;
    }

    /**
     * Whether to send the statement to this peer now; if so, counts it. In a crowd, a node sends it only once to the
     * same peer.
     */
    boolean mayPassOn(SignedStatement statement, PublicKey to, ProbeTargets targets) {
        Spread entry = entries.computeIfAbsent(statement, _ -> new Spread());
        if (entry.isStopped || entry.holders.contains(to) || !isWithinLimit(entry, to, targets)) {
            return false;
        }
        entry.receivers.add(to);
        entry.sent++;
        return true;
    }

    private static boolean isWithinLimit(Spread entry, PublicKey to, ProbeTargets targets) {
        int limit = limit(targets.members());
        boolean hasRoom = entry.sent < limit || (entry.sent < 2 * limit && targets.isNext(to));
        boolean isFirst = !entry.receivers.contains(to);
        // Among few members, this node may be the only one that passes it on: the others are new, or lack the trust.
        return targets.isCrowd() ? isFirst && hasRoom : isFirst || hasRoom;
    }

    /** Notes that the peer has this statement, because it sent it. */
    void noteHolder(SignedStatement statement, PublicKey from) {
        entries.computeIfAbsent(statement, _ -> new Spread()).holders.add(from);
    }

    /** Stops passing on this statement, because all members have it. */
    void stopSpreading(SignedStatement statement) {
        entries.computeIfAbsent(statement, _ -> new Spread()).isStopped = true;
    }

    void forget(SignedStatement statement) {
        entries.remove(statement);
    }

    /** Forgets peers that are no longer trusted, and the statements about them. */
    void forget(Set<PublicKey> peers) {
        entries.keySet().removeIf(statement -> peers.contains(statement.about()));
        for (Spread entry : entries.values()) {
            entry.holders.removeAll(peers);
            entry.receivers.removeAll(peers);
        }
    }
}
