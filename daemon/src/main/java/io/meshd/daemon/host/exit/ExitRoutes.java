package io.meshd.daemon.host.exit;

import io.meshd.daemon.core.WarningSet;
import io.meshd.identity.Prefix;
import io.meshd.netio.exit.DefaultRoutes;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.netio.system.HostSystem;
import io.meshd.node.RouteView;
import io.meshd.protocol.status.RouteProblem;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Routes packets for the internet into the mesh as long as the operator's trust grants a default route, whether or not
 * the exit node is online. The daemon's own datagrams bypass the mesh, so it still finds the exit node.
 *
 * <p>Packets that the exit node does not carry are dropped. This kill switch also holds after the daemon has ended: the
 * interface remains, and the next start continues with it. A part of {@code RouteKeeper}.
 */
public final class ExitRoutes {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");

    private enum Family {
        V4, V6;

        boolean isV6() {
            return this == V6;
        }

        boolean hasAsDefault(Prefix prefix) {
            return prefix.isDefaultRoute() && prefix.address().isV6() == isV6();
        }
    }

    private final HostSystem system;
    private final DefaultRoutes routes;
    private final SavedGrant saved;
    private final WarningSet warnings;
    private ExitSettings settings = ExitSettings.NONE;
    /** Families that have, or may have, a default route over the mesh in the kernel. */
    private final Set<Family> installed = EnumSet.noneOf(Family.class);

    public ExitRoutes(HostSystem system, SavedGrant saved, WarningSet warnings) {
        this.system = system;
        this.routes = new DefaultRoutes(system.routing());
        this.saved = saved;
        this.warnings = warnings;
        if (saved.mayBeLeft()) {
            installed.addAll(EnumSet.allOf(Family.class));
        }
    }

    /** Takes the operator's decisions, and saves them. Returns whether a default route has lost its grant. */
    public boolean follow(ExitSettings next) {
        boolean hasLostGrant = !next.grants().sources().keySet().containsAll(settings.grants().sources().keySet());
        settings = next;
        routes.expectWgQuick(next.expectsWgQuick());
        saved.follow(next);
        return hasLostGrant;
    }

    /** Whether packets for the internet go through an exit node, or would if it were available. */
    public boolean isUsed() {
        return settings.isGranted();
    }

    /**
     * Whether the family's default route belongs into the mesh. With an exit node for IPv4, IPv6 must not bypass it. An
     * exit node for IPv6 alone does not affect IPv4.
     */
    private boolean isRouted(Family family) {
        return settings.source(family.isV6()) != null || settings.source(false) != null;
    }

    /** Turns on the kill switch for the granted families. It does not depend on the node's plan. */
    public void blockInternet(String device, int interfaceIndex) throws IOException {
        for (Family family : Family.values()) {
            if (isRouted(family)) {
                installed.add(family);
                boolean _ = routes.install(family.isV6(), interfaceIndex);
            }
        }
        if (isUsed()) {
            keepRoutesWithoutCarrier(device);
            routes.removeBootInterface();
        }
    }

    /**
     * Makes IPv6 use the interface's routes while no daemon runs. The kernel looks up a missing route again with an
     * address outside the mesh, so a packet would bypass the mesh if the next daemon started in between.
     */
    private void keepRoutesWithoutCarrier(String device) {
        String setting = "ipv6/conf/" + device + "/ignore_routes_with_linkdown";
        try {
            if (system.sysctls().read(setting) > 0) {
                system.sysctls().write(setting, 0);
            }
        } catch (IOException e) {
            LOG.log(System.Logger.Level.WARNING,
                    "a packet can bypass the exit node when the daemon restarts: cannot clear " + e.getMessage());
        }
    }

    /** Must be called before the addresses of the interface change. {@link #blockInternet} must follow. */
    public void pause(int interfaceIndex) throws IOException {
        if (!installed.isEmpty()) {
            routes.pause(interfaceIndex);
        }
    }

    /**
     * Makes the kernel's default routes match the plan.
     *
     * @param problems receives what does not work, by prefix
     * @return whether something was changed
     */
    public boolean apply(List<RouteView> plan, int interfaceIndex, Map<Prefix, RouteProblem> problems)
            throws IOException {
        boolean changed = false;
        for (Family family : Family.values()) {
            RouteView planned = defaultRoute(plan, family);
            String problem = null;
            if (isRouted(family)) {
                try {
                    installed.add(family);
                    changed |= routes.install(family.isV6(), interfaceIndex);
                    problem = planned == null
                            ? withoutExitNode(family, plan, interfaceIndex)
                            : carriesOnlyV4(planned, plan) ? blockedV6(plan, interfaceIndex) : unavailable(planned);
                } catch (IOException e) {
                    problem = "packets to the internet do not go through the exit node: " + e.getMessage();
                    if (planned != null) {
                        problems.put(planned.prefix(), RouteProblem.of(String.valueOf(e.getMessage())));
                    }
                }
            } else {
                changed |= remove(family, interfaceIndex);
            }
            warnings.set(family, WarningCode.EXIT_NODE, problem);
        }
        if (!isUsed()) {
            saved.routesRemoved();
        }
        ExitBypasses.Warnings bypasses = isUsed()
                ? ExitBypasses.read(system, interfaceIndex, isRouted(Family.V4))
                : ExitBypasses.Warnings.NONE;
        warnings.set(EarlierRules.class, WarningCode.EXIT_NODE, bypasses.ofRules());
        warnings.set(ExitBypasses.class, WarningCode.EXIT_NODE, bypasses.ofRoutes());
        return changed;
    }

    /** The wanted state of {@link ExitFirewall} once this plan is applied; null if no exit node is granted. */
    public ExitFirewall.@Nullable Wanted firewall(String device, int interfaceIndex, List<RouteView> plan) {
        return isUsed() ? new ExitFirewall.Wanted(device, interfaceIndex, plan, settings) : null;
    }

    private static @Nullable RouteView defaultRoute(List<RouteView> plan, Family family) {
        return plan.stream().filter(view -> family.hasAsDefault(view.prefix())).findFirst().orElse(null);
    }

    /** Whether this is the IPv6 route of an exit node that is online and carries only IPv4. */
    private static boolean carriesOnlyV4(RouteView planned, List<RouteView> plan) {
        RouteView v4 = defaultRoute(plan, Family.V4);
        return Family.V6.hasAsDefault(planned.prefix()) && !planned.active() && v4 != null && v4.active()
                && v4.owner().equals(planned.owner());
    }

    /** The warning for an exit node that is not available; null if it is. */
    static @Nullable String unavailable(RouteView planned) {
        return planned.active()
                ? null
                : "no connection to the internet, because the exit node " + planned.peer() + " is not available ("
                        + planned.prefix() + ": " + Objects.requireNonNull(planned.reason()).text()
                        + "). To use this host's own connection instead, run `meshd exit off`";
    }

    /** The warning for a family that is blocked and has no exit node. */
    private @Nullable String withoutExitNode(Family family, List<RouteView> plan, int interfaceIndex)
            throws IOException {
        if (settings.trusted().stream().anyMatch(family::hasAsDefault)) {
            return null;
        }
        String source = settings.source(family.isV6());
        if (source != null && settings.successor() != null) {
            return "no connection to the internet, because the exit node was replaced by a new machine. To use that one, "
                    + "run `meshd exit " + settings.successor()
                    + "`. To use this host's own connection instead, run `meshd exit off`";
        }
        return source == null
                ? blockedV6(plan, interfaceIndex)
                : "no connection to the internet, because the exit node in " + source + " is no longer trusted: it "
                        + "was removed or has expired, or its trust file is not valid. `meshd exit` shows "
                        + "other exit nodes. To use this host's own connection instead, run `meshd exit off`, and "
                        + "correct or delete an invalid trust file";
    }

    /** The warning for a host with IPv6 whose exit node carries only IPv4. */
    private @Nullable String blockedV6(List<RouteView> plan, int interfaceIndex) throws IOException {
        RouteView exit = defaultRoute(plan, Family.V4);
        return exit == null || !routes.hasPublicV6(interfaceIndex)
                ? null
                : "IPv6 to the internet is blocked, because " + exit.peer() + " carries only IPv4, and IPv6 would "
                        + "bypass it. To use IPv6, run `meshd claim ::/0` on " + exit.peer() + ", then `meshd exit "
                        + exit.peer() + "` here";
    }

    /** Prepares the end of the daemon. Internet traffic stays blocked as long as an exit node is granted. */
    public void stop(String device, int interfaceIndex) throws IOException {
        for (Family family : Family.values()) {
            if (isRouted(family)) {
                routes.leave(family.isV6(), interfaceIndex);
            } else {
                boolean _ = remove(family, interfaceIndex);
            }
        }
        if (isUsed()) {
            keepRoutesWithoutCarrier(device);
            LOG.log(System.Logger.Level.WARNING, InternetAccess.CLOSED);
        } else {
            saved.routesRemoved();
        }
    }

    private boolean remove(Family family, int interfaceIndex) throws IOException {
        if (!installed.contains(family)) {
            return false;
        }
        routes.remove(family.isV6(), interfaceIndex);
        if (installed.size() == 1) {
            routes.removeBootInterface();
        }
        installed.remove(family);
        return true;
    }
}
