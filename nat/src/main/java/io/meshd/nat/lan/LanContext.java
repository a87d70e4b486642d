package io.meshd.nat.lan;

import io.meshd.identity.PublicKey;
import java.util.List;

/**
 * Tells {@link LanDiscovery} about the node's other parts. Called on the owner thread; answers describe the present
 * state.
 */
public interface LanContext {
    /** Returns the trusted peers without a direct path, always in the same order. */
    List<PublicKey> missing(long nowNanos);

    /** Returns the number of trusted peers. */
    int peers();

    /** Whether this node has no session with any peer. */
    boolean isAlone(long nowNanos);
}
