package io.meshd.daemon.report;

import io.meshd.control.StatusReport;
import io.meshd.control.services.AppReport;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.RecordExtension;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What keeps a connection from working in user space, although the peer is reached and a rule allows it. */
public final class UserspaceLimits {

    private UserspaceLimits() {}

    /** Says if this host's WireGuard app does not route an address; else null. */
    public static @Nullable String ofApp(StatusReport.@Nullable Userspace userspace, boolean routesLans,
            String target) {
        AppReport app = userspace == null ? null : userspace.wireguardApp();
        IpAddress address = IpAddress.parse(target).orNull();
        if (app == null || address == null) {
            return null;
        }
        Predicate<String> hasTarget = route -> Prefix.parse(route).orThrow().contains(address);
        if (app.connected() && !app.current() && app.routes().stream().anyMatch(hasTarget)) {
            return "the WireGuard app of this host has an outdated file, which may lack the route to " + target
                    + ": see `meshd status`";
        }
        String lan = app.otherLans().stream().filter(hasTarget).findFirst().orElse(null);
        return lan == null
                ? null
                : "the WireGuard app of this host does not route " + lan + ", so programs reach " + target
                        + " only through the proxy" + (routesLans
                                ? ": `meshd wireguard-app --out mesh.conf` says why"
                                : ". To route it, run `meshd wireguard-app --lans --out mesh.conf`, and import that file");
    }

    /** Says if a peer answers only on the ports that it exposes, which this host does not know; else null. */
    public static @Nullable String ofPeer(NeighbourView peer, String target) {
        IpAddress address = IpAddress.parse(target).orNull();
        boolean isOwn = address == null || peer.grant().prefixes().contains(Prefix.host(address));
        String name = peer.grant().name();
        return isOwn && RecordExtension.platform(peer.record()).isInUserspace()
                ? name + " runs in user space, so it answers only on the ports that it exposes: `meshd expose` on "
                        + name + " lists them, and `meshd expose PORT` there adds one"
                : null;
    }
}
