package io.meshd.trust;

import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.Trust;
import io.meshd.protocol.Capability;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the configuration and the running node say, as far as trust depends on it.
 *
 * @param facts        how this host describes itself as an administrator
 * @param domain       of the mesh's names
 * @param accept       the port rules for the peers that have none of their own
 * @param capabilities of the peers whose records are known
 * @param invited      the keys that have joined by this host's invitations
 * @param guests       the keys of its invitations, which nobody may trust
 */
public record ThisHost(Facts facts, String networkId, String domain, Trust.Self self, Networks networks,
        ServiceRules accept, Map<PublicKey, Long> capabilities, Set<PublicKey> invited, Set<PublicKey> guests) {
    public ThisHost {
        capabilities = Map.copyOf(capabilities);
        invited = Set.copyOf(invited);
        guests = Set.copyOf(guests);
    }

    /** Reads the host's own networks, which administrators cannot grant to others; see {@link GrantLimits}. */
    public interface Networks {
        List<Prefix> read() throws IOException;
    }

    public PublicKey key() {
        return facts.key();
    }

    public OverlayAddresses ranges() {
        return self.ranges();
    }

    /** Whether a peer is known to have a version without the log. */
    public boolean isEarlier(PublicKey peer) {
        return (capabilities.getOrDefault(peer, Capability.LOG) & Capability.LOG) == 0;
    }
}
