package io.meshd.control.plan;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.HostPort;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import io.meshd.trust.policy.Parties;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The settings in the configuration that was last printed for a device. They are stored as the comment of the device's
 * key. From them, the next printed configuration gets the same settings, and the daemon can tell whether the device's
 * configuration is out of date and whether to answer its DNS queries.
 *
 * @param hasDns   whether the operator wants this host as its name server
 * @param isChosen whether the operator chose the {@code allowedIps}; otherwise they follow the mesh
 * @param endpoint a DNS name, or an address that was this host's own; null for any other address, because this host
 *                 cannot tell whether that is still valid
 */
public record DeviceProfile(int mtu, boolean hasDns, boolean isChosen, List<Prefix> allowedIps,
        @Nullable HostPort endpoint) {
    private static final Pattern COMMENT = Pattern
            .compile("printed mtu=([0-9]{3,5})( dns)?( chosen)? allowed=(\\S+)(?: endpoint=(\\S+))?");

    public DeviceProfile {
        allowedIps = List.copyOf(allowedIps);
    }

    /** Null if the entry has another comment. */
    public static @Nullable DeviceProfile of(AuthorizedKey entry) {
        Matcher words = COMMENT.matcher(entry.comment());
        List<Prefix> allowed = words.matches() ? Prefix.parseList(words.group(4)).orNull() : null;
        return allowed == null
                ? null
                : new DeviceProfile(Integer.parseInt(words.group(1)), words.group(2) != null, words.group(3) != null,
                        allowed, words.group(5) == null ? null : HostPort.parse(words.group(5)).orNull());
    }

    public String comment() {
        return "printed mtu=" + mtu + (hasDns ? " dns" : "") + (isChosen ? " chosen" : "") + " allowed="
                + allowedIps.stream().distinct().map(Prefix::toString).collect(Collectors.joining(","))
                + (endpoint == null ? "" : " endpoint=" + endpoint);
    }

    public DeviceProfile at(@Nullable HostPort other) {
        return new DeviceProfile(mtu, hasDns, isChosen, allowedIps, other);
    }

    /** Whether the device sends packets for these addresses to this host. */
    public boolean sends(Prefix prefix) {
        return allowedIps.stream().anyMatch(allowed -> Parties.contains(allowed, prefix));
    }

    /** Those of the mesh's prefixes that the device should send here, and does not. */
    public List<Prefix> lacking(List<Prefix> mesh) {
        return mesh.stream().filter(prefix -> !isChosen && !sends(prefix)).toList();
    }

    /** Whether a peer is a device whose printed configuration names this host as its name server. */
    public static boolean asksForNames(TrustedPeer peer) {
        DeviceProfile profile = peer.isStock() ? of(peer.entry()) : null;
        return profile != null && profile.hasDns();
    }
}
