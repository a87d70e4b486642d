package io.meshd.nat.search;

import io.meshd.protocol.MappingBehaviour;
import org.jspecify.annotations.Nullable;

/** The role of a node in a port search, which depends on how the NATs of both ends assign ports. */
enum SearchRole {
    /** This node's NAT assigns another port for each destination, so this node sends from many ports. */
    HARD,
    /** Everybody sees this node at the same port, or it has no NAT. It searches for the port of the other side. */
    EASY,
    /**
     * Both NATs assign another port for each destination. Both sides must predict ports, which works only if both NATs
     * assign them in order. Random tries cannot work, because each try also gets a new source port.
     */
    BOTH_HARD;

    /**
     * Returns the role of the node with the mapping {@code own}; null if ordinary hole punching is enough, or too
     * little is known.
     */
    static @Nullable SearchRole of(MappingBehaviour own, MappingBehaviour other) {
        if (own.isDependent()) {
            return other.isDependent() ? BOTH_HARD : HARD;
        }
        return other.isDependent() ? EASY : null;
    }

    /**
     * Returns the likely role if only one mapping is known; else null. A host needs two observers to learn its mapping.
     * Behind a symmetric NAT it reaches only public hosts, and a mesh may have just one.
     */
    static @Nullable SearchRole guess(MappingBehaviour own, MappingBehaviour other) {
        if (own == MappingBehaviour.UNKNOWN && other == MappingBehaviour.ENDPOINT_INDEPENDENT) {
            return HARD;
        }
        return own == MappingBehaviour.ENDPOINT_INDEPENDENT && other == MappingBehaviour.UNKNOWN ? EASY : null;
    }
}
