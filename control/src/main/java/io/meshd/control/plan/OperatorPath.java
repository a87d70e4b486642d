package io.meshd.control.plan;

import io.meshd.identity.IpAddress;
import io.meshd.identity.TrustedPeer;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of the operator's SSH connection to this host, from {@code SSH_CONNECTION}.
 *
 * @param from the source address of the operator's packets
 * @param to   the address of this host that the operator connected to; null if it is unknown
 */
public record OperatorPath(IpAddress from, @Nullable IpAddress to) {
    /** The peer through which the operator is connected; null if the connection does not use the mesh. */
    public @Nullable String peer(ComparedSetup running) {
        TrustedPeer owner = running.ownerOf(from);
        return owner == null ? null : owner.name();
    }

    /**
     * Returns a sentence about why the new setup would cut the operator's connection; null if it would not.
     *
     * @param isRelayed whether packets to that peer go through a relay now
     */
    public @Nullable String danger(ComparedSetup running, ComparedSetup next, boolean isRelayed) {
        TrustedPeer before = running.ownerOf(from);
        TrustedPeer after = next.ownerOf(from);
        if (before == null) {
            return after == null ? null : captured(after);
        }
        if (after == null) {
            return "you are connected through " + before.name() + " from " + from
                    + ", which no peer would own any more: your connection would be cut";
        }
        if (!before.tunnelKey().equals(after.tunnelKey())) {
            return "you are connected through " + before.name() + " from " + from + ", which would belong to "
                    + (before.name().equals(after.name()) ? "another key with that name" : after.name())
                    + ": your connection would be cut";
        }
        if (to != null && running.hasAddress(to) && !next.hasAddress(to)) {
            return "you are connected to " + to
                    + ", which the interface would lose: your connection would be cut";
        }
        if (isRelayed && running.config().policy().allowRelay() && !next.config().policy().allowRelay()) {
            return "you are connected through " + before.name()
                    + ", which is reached by a relay, and policy.allow_relay"
                    + " would be false: your connection would be cut";
        }
        return null;
    }

    private String captured(TrustedPeer by) {
        return "you are connected from " + from + ", which would belong to " + by.name()
                + ": replies to you would go into the mesh, and your connection would be cut";
    }
}
