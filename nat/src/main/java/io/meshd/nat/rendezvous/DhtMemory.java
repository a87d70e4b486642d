package io.meshd.nat.rendezvous;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.SlotSecret;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state that a host saves, so that it finds its peers through the DHT after a restart.
 *
 * @param nodes       the DHT nodes that have answered, the latest last
 * @param isRefreshed whether this run has collected a full set of nodes; it is not saved
 * @param inbox       the secret of this host's inbox; null before the DHT was first used
 * @param peers       all peers that may know this secret
 */
public record DhtMemory(List<InetSocketAddress> nodes, boolean isRefreshed, @Nullable SlotSecret inbox,
        List<Partner> peers) {

    public static final DhtMemory EMPTY = new DhtMemory(List.of(), null, List.of());
    /** With this many saved nodes, a host that restarts at once needs no bootstrap node. */
    private static final int NODES_FOR_RESTART = 8;

    public DhtMemory {
        nodes = List.copyOf(nodes);
        peers = List.copyOf(peers);
    }

    /** Creates the state from its saved fields. */
    public DhtMemory(List<InetSocketAddress> nodes, @Nullable SlotSecret inbox, List<Partner> peers) {
        this(nodes, false, inbox, peers);
    }

    /**
     * Returns a value that changes when this state must be saved at once. Other changes are saved later, so that the
     * host's disks can sleep.
     */
    public Object essence() {
        List<Partner> secrets = peers.stream()
                .map(peer -> peer.seenAt(Long.signum(peer.seenSeconds))).toList();
        return List.of(new DhtMemory(List.of(), isRefreshed, inbox, secrets),
                Math.min(nodes.size(), NODES_FOR_RESTART));
    }

    /**
     * The saved state for one peer.
     *
     * @param pairs       the pair secrets for this host's latest keys, the current one last. A peer that is restored
     *                    from a backup may know only a former key
     * @param inbox       the secret of the peer's inbox, or null
     * @param isExposed   whether a host that is no longer trusted may know that secret
     * @param former      the peer's previous inboxes; the DHT may still return calls that name them
     * @param seenSeconds the approximate time of the last session with the peer, since 1970; 0 if there was none
     */
    public record Partner(PublicKey key, List<Pair> pairs, @Nullable SlotSecret inbox, boolean isExposed,
            List<SlotSecret> former, long seenSeconds) {
        public static final int FORMER_MAX = 4;

        public Partner {
            pairs = List.copyOf(pairs);
            former = List.copyOf(former.subList(Math.max(0, former.size() - FORMER_MAX), former.size()));
        }

        /** Whether a removed host may know this inbox secret of the peer. */
        boolean isSuspect(SlotSecret secret) {
            return former.contains(secret) || (isExposed && secret.equals(inbox));
        }

        Partner withInbox(@Nullable SlotSecret next) {
            return new Partner(key, pairs, next, false, Stream.concat(former.stream(), Stream.ofNullable(inbox))
                    .filter(one -> !one.equals(next)).toList(), seenSeconds);
        }

        Partner exposed() {
            return new Partner(key, pairs, inbox, true, former, seenSeconds);
        }

        Partner seenAt(long seconds) {
            return seconds == seenSeconds ? this : new Partner(key, pairs, inbox, isExposed, former, seconds);
        }
    }

    /** The secret of a pair slot, with the key of this host from which it was derived. */
    public record Pair(PublicKey own, SlotSecret secret) {

        /** Returns the secret that seals the entries of {@code writer}, which is one of the two hosts. */
        SlotSecret entrySecret(PublicKey writer) {
            return secret.derive("entry", writer.bytes());
        }
    }
}
