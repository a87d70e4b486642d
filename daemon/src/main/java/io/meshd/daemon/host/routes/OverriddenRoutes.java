package io.meshd.daemon.host.routes;

import io.meshd.config.SameNetwork;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RoutingConfiguration;
import io.meshd.node.RouteView;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Explains why packets for a peer's prefix take another route of the host, and what to do. */
final class OverriddenRoutes {
    private final RoutingConfiguration routing;
    private @Nullable Trust trust;

    OverriddenRoutes(RoutingConfiguration routing) {
        this.routing = routing;
    }

    void follow(Trust now) {
        trust = now;
    }

    String reason(Route other) throws IOException {
        String name = routing.links().stream().filter(link -> link.index() == other.interfaceIndex()).map(Link::name)
                .findFirst().orElse("another interface");
        return "this host has its own route for " + prefix(other) + " on " + name;
    }

    /** {@code taken} has prefixes that are no alternative. */
    Warning warning(RouteView view, String reason, List<Prefix> taken) throws IOException {
        return new Warning(Warning.Kind.OWN_NETWORK,
                "the route to " + view.prefix() + " of " + view.peer() + " is not used, because " + reason
                        + ". This is right if both lead to the same network; otherwise " + remedy(view, taken),
                null, view.prefix().toString());
    }

    private String remedy(RouteView view, List<Prefix> taken) throws IOException {
        Trust now = trust;
        TrustedPeer peer = now == null ? null : now.peer(view.owner());
        if (peer == null) {
            return "change the addresses of one of the two networks";
        }
        List<Prefix> all = new ArrayList<>(taken);
        routing.routes(RouteFilter.table(Route.MAIN_TABLE).where(route -> !route.isDefault()))
                .forEach(route -> all.add(prefix(route)));
        return SameNetwork.remedy(peer, view.prefix(), all);
    }

    private static Prefix prefix(Route route) {
        return Prefix.around(IpAddress.of(route.destination()), route.length());
    }
}
