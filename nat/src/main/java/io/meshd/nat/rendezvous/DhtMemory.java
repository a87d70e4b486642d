package io.meshd.nat.rendezvous;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.SlotSecret;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a host keeps over a restart to meet its peers through the DHT.
 *
 * @param nodes       those of the DHT that have answered, the latest last
 * @param isRefreshed whether this run has collected a full set of nodes; it is not saved
 * @param inbox       the secret of its own inbox; null before the DHT was first used
 * @param peers       all that may know this secret
 */
public record DhtMemory(List<InetSocketAddress> nodes, boolean isRefreshed, @Nullable SlotSecret inbox,
        List<Partner> peers) {

    public static final DhtMemory EMPTY = new DhtMemory(List.of(), null, List.of());
    /** With so many nodes, a host that restarts at once needs no bootstrap node. */
    private static final int NODES_FOR_RESTART = 8;

    public DhtMemory {
        nodes = List.copyOf(nodes);
        peers = List.copyOf(peers);
    }

    /** As it was saved. */
    public DhtMemory(List<InetSocketAddress> nodes, @Nullable SlotSecret inbox, List<Partner> peers) {
        this(nodes, false, inbox, peers);
    }

    /** A value that changes when this must be saved at once. Other changes wait, so that the host's disks can sleep. */
    public Object essence() {
        List<Partner> secrets = peers.stream()
                .map(peer -> peer.seenAt(Long.signum(peer.seenSeconds))).toList();
        return List.of(new DhtMemory(List.of(), isRefreshed, inbox, secrets),
                Math.min(nodes.size(), NODES_FOR_RESTART));
    }

    /**
     * What concerns one peer.
     *
     * @param pairs       for the last keys of this host, the present one last. A backup of the peer knows a former one
     * @param inbox       the secret of the peer's inbox, or null
     * @param isExposed   whether a host that is no longer trusted may know that secret
     * @param former      the last inboxes that the peer had before; the DHT may still show calls that name them
     * @param seenSeconds about when they last had a session, since 1970; 0 if never
     */
    public record Partner(PublicKey key, List<Pair> pairs, @Nullable SlotSecret inbox, boolean isExposed,
            List<SlotSecret> former, long seenSeconds) {
        public static final int FORMER_MAX = 4;

        public Partner {
            pairs = List.copyOf(pairs);
            former = List.copyOf(former.subList(Math.max(0, former.size() - FORMER_MAX), former.size()));
        }

        /** Whether a removed host may know this secret of the peer. */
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

    /** The secret that this host shares with a peer under one of its own keys. */
    public record Pair(PublicKey own, SlotSecret secret) {

        /** The key of the entries that one of the two writes. */
        SlotSecret from(PublicKey writer) {
            return secret.derive("entry", writer.bytes());
        }
    }
}
