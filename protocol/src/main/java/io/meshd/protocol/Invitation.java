package io.meshd.protocol;

import io.meshd.identity.HostPort;
import io.meshd.identity.NodeName;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an invitation grants, and what it tells about the inviter. Only {@code InvitationToken} has the secret.
 *
 * @param inviter         the node that made the invitation
 * @param guest           the key of a temporary identity, with which the newcomer connects to the inviter once
 * @param networkId       the mesh
 * @param inviterName     the inviter's own name
 * @param inviterPrefixes the inviter's configured prefixes; empty for its derived addresses
 * @param inviterRelays   whether the inviter serves as a relay
 * @param ranges          the ranges of derived addresses; empty for the default ranges
 * @param name            the newcomer's name; empty when the newcomer may choose it
 * @param prefixes        the newcomer's prefixes; empty for its derived addresses
 * @param relay           whether peers may send packets through the newcomer
 * @param expiresSeconds  the first second since 1970 at which the invitation is no longer valid
 * @param endpoints       possible addresses of the inviter, best first
 * @param meeting         how both connect when the newcomer cannot reach the inviter; null when it can
 */
public record Invitation(PublicKey inviter, PublicKey guest, String networkId, String inviterName,
        List<Prefix> inviterPrefixes, boolean inviterRelays, List<Prefix> ranges, String name, List<Prefix> prefixes,
        boolean relay, long expiresSeconds, List<HostPort> endpoints, @Nullable Meeting meeting) {
    /** Most prefixes of each list: as many as a node record may claim. */
    public static final int PREFIXES_MAX = NodeRecord.PREFIXES_MAX;
    /** Most endpoints of the inviter: its own in both families, those of port mappings, and those that others see. */
    public static final int ENDPOINTS_MAX = 16;
    /** One range for each address family. */
    public static final int RANGES_MAX = 2;

    /**
     * Checks all fields.
     *
     * @throws IllegalArgumentException when a field breaks its rule; decoders check before
     */
    public Invitation {
        inviterPrefixes = List.copyOf(inviterPrefixes);
        ranges = List.copyOf(ranges);
        prefixes = List.copyOf(prefixes);
        endpoints = List.copyOf(endpoints);
        require(NetworkId.isValid(networkId), "a network id matches " + NetworkId.RULE);
        require(NodeName.isValid(inviterName) && (name.isEmpty() || NodeName.isValid(name)),
                "a name matches " + NodeName.RULE);
        require(inviterPrefixes.size() <= PREFIXES_MAX && prefixes.size() <= PREFIXES_MAX,
                "at most " + PREFIXES_MAX + " prefixes");
        require(OverlayAddresses.of(ranges).orNull() != null, "one range a family, from which addresses are derived");
        require(endpoints.size() <= ENDPOINTS_MAX, "at most " + ENDPOINTS_MAX + " endpoints");
        require(expiresSeconds >= 0 && expiresSeconds <= EXPIRES_MAX, "an expiry of this calendar");
    }

    /** An invitation by an inviter that the newcomer can reach. */
    public Invitation(PublicKey inviter, PublicKey guest, String networkId, String inviterName,
            List<Prefix> inviterPrefixes, boolean inviterRelays, List<Prefix> ranges, String name,
            List<Prefix> prefixes, boolean relay, long expiresSeconds, List<HostPort> endpoints) {
        this(inviter, guest, networkId, inviterName, inviterPrefixes, inviterRelays, ranges, name, prefixes, relay,
                expiresSeconds, endpoints, null);
    }

    /** The year 9999: RFC 3339 has no form for later times. */
    public static final long EXPIRES_MAX = 253_402_300_799L;

    private static void require(boolean holds, String rule) {
        if (!holds) {
            throw new IllegalArgumentException("invitation: " + rule);
        }
    }

    /** The same invitation as if this other administrator had made it. */
    public Invitation by(Contact other) {
        return new Invitation(other.key(), guest, networkId, other.name(), other.prefixes(), other.relay(), ranges,
                name, prefixes, relay, expiresSeconds, other.endpoints(), meeting);
    }

    /** Whether it is no longer valid. */
    public boolean isExpired(long epochSeconds) {
        return epochSeconds >= expiresSeconds;
    }
}
