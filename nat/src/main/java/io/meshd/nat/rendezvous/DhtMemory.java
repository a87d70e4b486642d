package io.meshd.nat.rendezvous;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.SlotSecret;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a host keeps over a restart to meet its peers through the DHT.
 *
 * @param nodes those of the DHT that have answered, the latest last
 * @param inbox the secret of its own inbox; null before the DHT was first used
 * @param peers all that may know this secret
 */
public record DhtMemory(List<InetSocketAddress> nodes, @Nullable SlotSecret inbox, List<Partner> peers) {

    public static final DhtMemory EMPTY = new DhtMemory(List.of(), null, List.of());

    public DhtMemory {
        nodes = List.copyOf(nodes);
        peers = List.copyOf(peers);
    }

    /**
     * What concerns one peer.
     *
     * @param pairs       for the last keys of this host, the present one last. A backup of the peer knows a former one
     * @param inbox       the secret of the peer's inbox, or null
     * @param isExposed   whether a host that is no longer trusted may know that secret
     * @param seenSeconds about when they last had a session, since 1970; 0 if never
     */
    public record Partner(PublicKey key, List<Pair> pairs, @Nullable SlotSecret inbox, boolean isExposed,
            long seenSeconds) {

        public Partner {
            pairs = List.copyOf(pairs);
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
