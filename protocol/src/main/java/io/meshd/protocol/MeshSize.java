package io.meshd.protocol;

/**
 * Tells a small mesh from a crowd.
 *
 * <p>In a small mesh, a node opens all sessions and measures all paths at once. This work grows with the square of the
 * number of hosts. In a crowd it would make answers late, and late answers cause more of it. There a node is sparing with
 * everything for which no packet of its host waits, also while it has time itself, because its peers may have none.
 */
public final class MeshSize {

    /** A host with a tenth of a core needs some seconds for the first probes of this many peers. */
    private static final int SMALL_PEERS_MAX = 16;

    private MeshSize() {}

    /** Whether a node that trusts this many others is in a crowd. */
    public static boolean isCrowd(int peers) {
        return peers > SMALL_PEERS_MAX;
    }
}
