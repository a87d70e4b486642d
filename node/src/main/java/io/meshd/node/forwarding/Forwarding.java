package io.meshd.node.forwarding;

import io.meshd.node.peers.Neighbour;
import io.meshd.protocol.ip.AddressMapping;
import io.meshd.protocol.ip.PacketFlow;
import io.meshd.tunnel.Peer;
import io.meshd.tunnel.Routes;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps addresses to their owners for the reader threads. Immutable; the node thread publishes it.
 *
 * @param owners    every granted prefix, whether or not its owner is reachable; used to check source addresses
 * @param reachable the prefixes whose owner is reachable and claims them; used to send
 * @param sharers   all owners of every prefix; null when no prefix has several
 * @param mappings  the address mappings of peers whose networks this host sees at other addresses
 * @param destinations where the packets of peers may go
 * @param access    the policy of the mesh; null if it allows everything
 */
public record Forwarding(Routes<Neighbour> owners, Routes<Neighbour> reachable,
        @Nullable Routes<List<Neighbour>> sharers,
        Map<Peer, AddressMapping> mappings, Destinations destinations, @Nullable AccessTable access,
        DeviceRoutes ofDevices) {
    /** The value before anything is published: nobody owns any address. */
    static final Forwarding NOTHING = new Forwarding(Routes.of(List.of()), Routes.of(List.of()), null, Map.of(),
            Destinations.NONE, null, DeviceRoutes.NONE);

    /** Returns the peer that a packet wakes, because it begins a TCP connection to it while it is off; else null. */
    @Nullable
    Neighbour sleeper(byte[] packet, int offset, int length) {
        Neighbour owner = owners.destinationOwner(packet, offset);
        return owner != null && owner.isWokenByConnection && reachable.destinationOwner(packet, offset) == null
                && new PacketFlow().read(packet, offset, length) == PacketFlow.Kind.TCP_OPENING ? owner : null;
    }

    /** Returns the policy that applies to a peer, or null. */
    @Nullable
    AccessTable accessOf(Peer peer) {
        return access == null || access.isExempt(peer.key()) ? null : access;
    }

    /**
     * Returns the neighbour of the sender if it owns the source address of the packet. Otherwise the result is null or
     * another neighbour, the owner.
     */
    @Nullable
    Neighbour owner(byte[] packet, int offset, Peer sender) {
        Neighbour owner = owners.sourceOwner(packet, offset);
        return owner == null || owner.tunnel == sender
                ? owner
                : among(sharers == null ? null : sharers.sourceOwner(packet, offset), sender);
    }

    /**
     * Returns whether the host sends packets for the destination of this one to the given peer, or did so before another
     * owner of the same prefix took over.
     */
    boolean isSentTo(byte[] packet, int offset, Peer receiver) {
        Neighbour owner = owners.destinationOwner(packet, offset);
        return owner != null && !destinations.isElsewhere(packet, offset)
                && (owner.tunnel == receiver
                        || among(sharers == null ? null : sharers.destinationOwner(packet, offset), receiver) != null);
    }

    private static @Nullable Neighbour among(@Nullable List<Neighbour> all, Peer sender) {
        for (int i = 0; all != null && i < all.size(); i++) {
            if (all.get(i).tunnel == sender) {
                return all.get(i);
            }
        }
        return null;
    }
}
