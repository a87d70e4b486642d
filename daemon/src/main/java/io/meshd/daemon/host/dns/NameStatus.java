package io.meshd.daemon.host.dns;

import org.jspecify.annotations.Nullable;

/**
 * The state of the mesh's DNS names on this host.
 *
 * @param domain         null if there are no names
 * @param isUnregistered whether programs find the names only if they ask the daemon themselves
 * @param isAnnounced    whether programs find the present names, as far as they ever will
 */
public record NameStatus(@Nullable String domain, boolean isUnregistered, boolean isAnnounced) {
    public static final NameStatus NONE = new NameStatus(null, false, true);
}
