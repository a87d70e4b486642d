package io.meshd.daemon.host.exit;

import io.meshd.config.ExitGrants;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.exit.DefaultRoutes;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the operator has decided about exit nodes.
 *
 * @param grants         the default routes that are granted, also if their peer is no longer trusted
 * @param trusted        the default routes of trusted peers; the node adds them to its plan a moment later
 * @param successor      the name of the peer that has replaced the chosen exit node; null if none has
 * @param expectsWgQuick see {@link DefaultRoutes#expectWgQuick}
 * @param sendsQueries   whether DNS queries go to the exit node too
 * @param addresses      those of each peer in the mesh
 */
public record ExitSettings(ExitGrants grants, List<Prefix> trusted, @Nullable String successor, boolean expectsWgQuick,
        boolean sendsQueries, Map<TunnelKey, List<IpAddress>> addresses) {
    public static final ExitSettings NONE = new ExitSettings(ExitGrants.NONE, List.of(), null, true, true, Map.of());

    public static ExitSettings of(Snapshot now) {
        PublicKey chosen = now.config().gateway().exit();
        PublicKey successor = chosen == null ? null : now.map().successors().get(chosen);
        return new ExitSettings(now.exits(),
                now.node().grants().stream().flatMap(grant -> grant.prefixes().stream()).filter(Prefix::isDefaultRoute)
                        .toList(),
                successor == null ? null : now.names().get(successor), now.config().gateway().wgQuickBypass(),
                now.config().names().throughExit(), now.addresses());
    }

    /** The file that grants the default route of a family; null if none does. */
    @Nullable
    String source(boolean isV6) {
        return grants.sources().entrySet().stream().filter(grant -> grant.getKey().address().isV6() == isV6)
                .map(Map.Entry::getValue).findFirst().orElse(null);
    }

    boolean isGranted() {
        return !grants.sources().isEmpty();
    }
}
